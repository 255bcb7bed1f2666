//! The medians as a Markdown table, with ratios to the first column.

use crate::caller::median;
use crate::round::Samples;

/// The title of each row, and true if it is a rate.
const ROWS: [(&str, bool); 5] = [
    ("ask, µs", false),
    ("64 asks in flight, 1000/s", true),
    ("one-way messages, 1000/s", true),
    ("notice a killed node, ms", false),
    ("serve again, ms", false),
];

pub fn print(columns: &mut [(&str, Samples)]) {
    let names: Vec<_> = columns.iter().map(|(name, _)| *name).collect();
    println!(
        "| | {} |\n|---|{}",
        names.join(" | "),
        "---|".repeat(names.len())
    );
    for (row, (title, is_rate)) in ROWS.into_iter().enumerate() {
        let first = median(&mut columns[0].1[row]);
        print!("| {title} | {first:.2} |");
        for (_, samples) in &mut columns[1..] {
            let figure = median(&mut samples[row]);
            let ratio = if is_rate {
                first / figure
            } else {
                figure / first
            };
            print!(" {figure:.2} ({ratio:.2}×) |");
        }
        println!();
    }
    println!("\nAbove 1×, {} is ahead by this factor.", names[0]);
    if let Some(bare) = names.iter().position(|name| *name == "bare") {
        let bare = median(&mut columns[bare].1[0]);
        for (name, samples) in columns
            .iter_mut()
            .filter(|(name, _)| name.starts_with("zctor"))
        {
            println!(
                "An ask of {name} takes {:.2} times the bare loop's time.",
                median(&mut samples[0]) / bare
            );
        }
    }
}
