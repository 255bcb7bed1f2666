//! The tables of a comparison.

use crate::load::{Figures, Row};

const BASELINES: [&str; 3] = ["restate", "transaction", "group commit"];

pub struct Column {
    pub name: &'static str,
    /// One for each row.
    pub cells: Vec<Figures>,
}

/// Returns NaN if there are no values.
pub fn percentile(values: impl IntoIterator<Item = f64>, percent: usize) -> f64 {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    let value = values.get(values.len() * percent / 100).or(values.last());
    value.copied().unwrap_or(f64::NAN)
}

pub fn rates(rows: &[Row], columns: &[Column]) {
    let names = Vec::from_iter(columns.iter().map(|column| column.name));
    println!("\nrequests/s (the first server's divided by it); p50, p99 in ms\n");
    println!("| request | keys | clients | {} |", names.join(" | "));
    for (index, row) in rows.iter().enumerate() {
        print!("| {} | {} | {} |", row.name(), row.keys, row.clients);
        let mut first = None;
        for column in columns {
            let figures = &column.cells[index];
            let rate = figures.per_second;
            let ratio = *first.get_or_insert(rate) / rate;
            let [p50, p99] = [figures.p50, figures.p99].map(|time| time.as_secs_f64() * 1e3);
            print!(" {rate:.0} ({ratio:.2}); {p50:.1}, {p99:.1} |");
        }
        println!();
    }
}

pub fn ratios(rows: &[Row], columns: &[Column]) {
    let rate = |name: &str, index: usize| {
        let column = columns.iter().find(|column| column.name == name)?;
        Some(column.cells[index].per_second)
    };
    println!("\nzctor's rate divided by each baseline's, with 256 clients\n");
    println!("| server | request | keys | {} |", BASELINES.join(" | "));
    let names = columns.iter().map(|column| column.name);
    for name in names.filter(|name| name.starts_with("zctor")) {
        for (index, row) in rows.iter().enumerate() {
            let Some(own) = rate(name, index).filter(|_| row.clients == 256) else {
                continue;
            };
            print!("| {name} | {} | {} |", row.name(), row.keys);
            for baseline in BASELINES {
                match rate(baseline, index).map(|other| own / other) {
                    Some(ratio) => print!(" {ratio:.2} |"),
                    None => print!(" not run |"),
                }
            }
            println!();
        }
    }
}
