//! The medians of the rounds as a Markdown table, with the ratio to etcd's better figure.

use std::time::Duration;

use crate::measure::Load;

#[derive(Default)]
pub struct Table(Vec<Row>);

struct Row {
    title: String,
    is_rate: bool,
    columns: [Vec<f64>; 3],
}

impl Table {
    pub fn add_load(&mut self, column: usize, clients: u16, load: &Load) {
        let clients = format!("{clients} client{}", if clients == 1 { "" } else { "s" });
        self.row(format!("{clients}, writes/s"), true)[column].push(load.per_second);
        for rank in [50, 99] {
            self.row(format!("{clients}, p{rank}, ms"), false)[column]
                .extend(percentile(&load.latencies, rank));
        }
    }

    pub fn add_failover(&mut self, column: usize, pause: Duration) {
        self.row("leader killed to next write, s".into(), false)[column].push(pause.as_secs_f64());
    }

    fn row(&mut self, title: String, is_rate: bool) -> &mut [Vec<f64>; 3] {
        let known = self.0.iter().position(|row| row.title == title);
        let index = known.unwrap_or_else(|| {
            self.0.push(Row {
                title,
                is_rate,
                columns: Default::default(),
            });
            self.0.len() - 1
        });
        &mut self.0[index].columns
    }

    pub fn print(&self) {
        println!("| | zctor | etcd | etcd, one connection | ratio |\n|---|---:|---:|---:|---:|");
        for row in &self.0 {
            let medians = row.columns.each_ref().map(|it| percentile(it, 50));
            let digits = if row.is_rate { 0 } else { 2 };
            let cells = medians.map(|it| it.map_or(String::new(), |it| format!("{it:.digits$}")));
            let pairs = medians[1..].iter().filter_map(|etcd| medians[0].zip(*etcd));
            let ratio = pairs
                .map(|(ours, etcd)| {
                    if row.is_rate {
                        ours / etcd
                    } else {
                        etcd / ours
                    }
                })
                .fold(f64::INFINITY, f64::min);
            println!("| {} | {} | {ratio:.2}× |", row.title, cells.join(" | "));
        }
        println!("\nAbove 1×, zctor is ahead of etcd's better figure by this factor.");
    }
}

fn percentile(samples: &[f64], rank: usize) -> Option<f64> {
    let mut sorted = samples.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() * rank / 100).copied()
}
