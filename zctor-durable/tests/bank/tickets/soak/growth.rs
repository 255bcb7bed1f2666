//! Decides which series grow, by comparing two stretches that have the same load and the same faults.

use std::collections::BTreeMap;
use std::ops::Range;

/// Periods of the plan. By their beginning, node `a` has met each kind of fault.
const COMPARED: [Range<usize>; 2] = [10..16, 16..22];
/// A shorter run is still filling its memory with states, and its tables with receipts.
pub const LEAST_MINUTES: u32 = 60;
/// A series that is proportional to the age of node `a` rises by 60% between the two stretches.
const TOLERANCE: f64 = 0.1;

/// The periods and values of each series.
pub type Series = BTreeMap<String, Vec<(usize, f64)>>;

/// Prints the medians of both stretches, and returns the series that have grown.
pub fn find(series: &Series) -> Vec<&str> {
    let mut grown = Vec::new();
    println!("{:32} {:>10} {:>10}", "median", "earlier", "later");
    for (name, points) in series {
        // A series that lacks a stretch must not pass.
        let earlier = median(points, &COMPARED[0]).unwrap_or(0.0);
        let later = median(points, &COMPARED[1]).unwrap_or(f64::INFINITY);
        println!("{name:32} {earlier:10.2} {later:10.2}");
        if later > earlier * (1.0 + TOLERANCE) + noise(name) {
            grown.push(&**name);
        }
    }
    grown
}

/// Returns by how much a small series can differ by chance, in its own unit.
fn noise(name: &str) -> f64 {
    match name.split_once('.').unwrap().0 {
        // Latencies depend on the machine's other work, so a person has to judge their plot.
        "p99" => f64::INFINITY,
        // indexes.rs judges them.
        "indexes" => f64::INFINITY,
        // Each open request has a descriptor.
        "descriptors" => 5.0,
        "tables" => 0.25,
        _ => 1.0,
    }
}

fn median(points: &[(usize, f64)], periods: &Range<usize>) -> Option<f64> {
    let within = points.iter().filter(|(period, _)| periods.contains(period));
    let mut values = Vec::from_iter(within.map(|(_, value)| *value));
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

#[test]
fn leak_is_found_but_warming_up_and_a_spike_are_not() {
    let series = |name: &str, value: fn(u8) -> u8| {
        let points = (0..24).map(|period| (period.into(), value(period).into()));
        (name.to_owned(), points.collect())
    };
    let all = Series::from([
        series("memory.leak", |period| 30 + period),
        series("memory.warming", |period| 30 + 5 * period.min(9)),
        series("memory.spike", |period| if period == 18 { 200 } else { 30 }),
    ]);
    assert_eq!(find(&all), ["memory.leak"]);
}
