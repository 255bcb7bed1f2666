//! The lines of the mode `workflows`.

use super::contender::Round;
use crate::load::Figures;

/// A server's name, and its round with the median rate. In a slice, zctor's comes first.
pub type Median<'a> = (&'a str, Round);

pub fn head(millis: Option<u64>) {
    match millis {
        Some(millis) => println!("\nPostgreSQL {millis} ms away, through the proxy\n"),
        None => println!("\nPostgreSQL on loopback, without the proxy\n"),
    }
    println!(
        "| clients | server | orders/s (zctor's divided by it) | p50, p99 in ms | statements for each order |"
    );
}

pub fn rows(clients: usize, medians: &[Median]) {
    for (name, round) in medians {
        let rate = round.figures.per_second;
        let ratio = medians[0].1.figures.per_second / rate;
        let [p50, p99] = [round.figures.p50, round.figures.p99].map(|t| t.as_secs_f64() * 1e3);
        let statements = round.statements.map(|count| format!("{count:.2} "));
        let statements = statements.unwrap_or_default();
        println!(
            "| {clients} | {name} | {rate:.0} ({ratio:.2}) | {p50:.1}, {p99:.1} | {statements}|"
        );
    }
}

/// Compares zctor with the best settings of each rival.
pub fn ratios(clients: usize, medians: &[Median]) {
    let own = &medians[0].1.figures;
    let of = |rival: &str| -> Vec<&Figures> {
        let found = medians.iter().filter(|(name, _)| name.starts_with(rival));
        found.map(|(_, round)| &round.figures).collect()
    };
    if clients == 1 {
        let best = of("durare").iter().map(|figures| figures.p50).min();
        let ratio = best.map(|best| own.p50.div_duration_f64(best));
        let ratio = describe(ratio);
        return println!("1 client: zctor's p50 divided by durare's: {ratio}");
    }
    for rival in ["durare", "restate"] {
        let rates = of(rival).into_iter().map(|figures| figures.per_second);
        let ratio = rates.reduce(f64::max).map(|best| own.per_second / best);
        let ratio = describe(ratio);
        println!("{clients} clients: zctor's rate divided by {rival}'s: {ratio}");
    }
}

fn describe(ratio: Option<f64>) -> String {
    match ratio {
        Some(ratio) => format!("{ratio:.2}"),
        None => "not run".to_owned(),
    }
}
