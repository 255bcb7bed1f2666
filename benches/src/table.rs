//! Prints the results as a table.

use crate::arguments::{Measure, Plan};
use crate::figures::{median, spread};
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
    println!(
        "medians of {rounds} rounds in turn; behind it, {subject}'s part of a rival's, with its least and greatest\n"
    );
    print!("| {:<34} |", "work");
    first
        .of
        .iter()
        .for_each(|(library, _)| print!(" {library:>26} |"));
    print!("\n|{:-<36}|", "");
    first.of.iter().for_each(|_| print!("{:->27}:|", ""));
    println!();
    for figures in all {
        print!(
            "| {:<34} |",
            figures.row.what.replace(", ns", &format!(", {unit}"))
        );
        for (library, of) in &figures.of {
            let ratios = figures
                .ratios(subject, library)
                .filter(|_| *library != subject);
            let ratio = ratios.and_then(|it| median(&it).zip(spread(&it)));
            let ratio = ratio.map_or(String::new(), |(ratio, (least, most))| {
                format!("({ratio:.2}, {least:.2}–{most:.2})")
            });
            print!(
                " {:>8} {ratio:>17} |",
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
