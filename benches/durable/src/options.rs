//! The command line.

use std::str::FromStr;

const USAGE: &str = "usage: zctor-durable-benches [SERVER…] [--quick] [--rounds N]
       zctor-durable-benches postgres [SERVER…] [--quick] [--rounds N] [--pool CONNECTIONS]
       zctor-durable-benches nodes [--quick] [--rounds N]
       zctor-durable-benches growth [--minutes N] [--rate PER_SECOND] [--keep-receipts SECONDS]
       zctor-durable-benches scale";

#[derive(Default)]
pub struct Options {
    /// The mode, and its other arguments.
    pub words: Vec<String>,
    pub is_quick: bool,
    rounds: Option<usize>,
    pub pool: Option<usize>,
    pub minutes: Option<f64>,
    pub rate: Option<u32>,
    pub keep_receipts: Option<u64>,
}

impl Options {
    pub fn read() -> Options {
        let (mut options, mut arguments) = (Options::default(), std::env::args().skip(1));
        while let Some(word) = arguments.next() {
            match word.as_str() {
                "--quick" => options.is_quick = true,
                "--rounds" => options.rounds = Some(positive(&word, arguments.next())),
                "--pool" => options.pool = Some(positive(&word, arguments.next())),
                "--minutes" => options.minutes = Some(positive(&word, arguments.next())),
                "--rate" => options.rate = Some(positive(&word, arguments.next())),
                "--keep-receipts" => {
                    options.keep_receipts = Some(positive(&word, arguments.next()));
                }
                _ if word.starts_with('-') => refuse(&format!("`{word}` is not an option")),
                _ => options.words.push(word),
            }
        }
        options
    }

    pub fn rounds_or(&self, default: usize) -> usize {
        let default = if self.is_quick { 1 } else { default };
        self.rounds.unwrap_or(default)
    }
}

fn positive<T: FromStr + PartialOrd + Default>(option: &str, value: Option<String>) -> T {
    let number = value.and_then(|value| value.parse().ok());
    let number = number.filter(|number| *number > T::default());
    number.unwrap_or_else(|| refuse(&format!("`{option}` needs a number above 0")))
}

fn refuse(reason: &str) -> ! {
    eprintln!("{reason}\n{USAGE}");
    std::process::exit(2)
}
