//! Prints the results as a table.

use crate::arguments::{Measure, Plan};
use crate::figures::median;
use crate::rows::Figures;
use crate::valgrind::Event;

pub fn print(all: &[Figures], plan: &Plan, workers: usize) {
    let Some(first) = all.first() else { return };
    let (rounds, subject) = (plan.rounds, plan.libraries[0].name);
    let unit = match plan.measure {
        Measure::Time => "ns",
        Measure::Count(Event::Instruction) => "instr.",
        Measure::Count(Event::Atomic) => "atomics",
        Measure::Count(Event::CacheMiss) => "misses",
        Measure::Wakes => "wakes",
    };
    println!("\nworkers: {workers} (actix: 1; arbiters: actix on {workers})");
    if plan.measure == Measure::Wakes {
        println!("voluntary context switches for each 1000 repetitions");
    }
    println!("medians of {rounds} rounds in turn; behind it, {subject}'s part of a rival's\n");
    print!("| {:<34} |", "work");
    first
        .of
        .iter()
        .for_each(|(library, _)| print!(" {library:>14} |"));
    print!("\n|{:-<36}|", "");
    first.of.iter().for_each(|_| print!("{:->15}:|", ""));
    println!();
    for figures in all {
        print!(
            "| {:<34} |",
            figures.row.what.replace(", ns", &format!(", {unit}"))
        );
        for (library, of) in &figures.of {
            let ratio = figures
                .ratio(subject, library)
                .filter(|_| *library != subject);
            let ratio = ratio.map_or(String::new(), |ratio| format!("{ratio:.2}"));
            print!(
                " {:>8} {ratio:>5} |",
                median(of).map_or(String::new(), short)
            );
        }
        println!();
    }
}

fn short(figure: f64) -> String {
    if figure < 10.0 {
        format!("{figure:.2}")
    } else {
        format!("{figure:.0}")
    }
}
