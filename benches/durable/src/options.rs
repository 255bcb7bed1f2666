//! The command line.

use std::path::PathBuf;
use std::str::FromStr;

const USAGE: &str = "usage: zctor-durable-benches [SERVER…] [--quick] [--rounds N]
       zctor-durable-benches postgres [SERVER…] [--quick] [--rounds N] [--pool CONNECTIONS]
       zctor-durable-benches network [REQUEST…] [--quick] [--rounds N] [--millis N]
       zctor-durable-benches workflows [--quick] [--rounds N]
       zctor-durable-benches jobs [backlog] [latency] [depth] [pile] [zctor] [graphile] [apalis]
           [--quick] [--rounds N] [--jobs N] [--keys N] [--nodes N] [--millis N] [--concurrency N]
           [--settings LIST]
       zctor-durable-benches intake [jobs] [tells] [--quick] [--keys N]
       zctor-durable-benches waiting [postgres] [--quick] [--rounds N]
       zctor-durable-benches watches [latency] [hot] [idle] [kill] [--quick] [--rounds N] [--keys N]
       zctor-durable-benches rows [deposits] [pages] [fill] [soak] [--quick] [--rounds N] [--keys N]
       zctor-durable-benches chores [sqlite] [postgres] [--quick] [--keys N]
       zctor-durable-benches nodes [--quick] [--rounds N]
       zctor-durable-benches links [--quick] [--rounds N]
       zctor-durable-benches growth [--minutes N] [--rate PER_SECOND] [--keep-receipts SECONDS]
       zctor-durable-benches old [postgres] [--quick]
       zctor-durable-benches scale";

#[derive(Default)]
pub struct Options {
    /// The mode, and its other arguments.
    pub words: Vec<String>,
    pub is_quick: bool,
    rounds: Option<usize>,
    pub pool: Option<usize>,
    /// The largest size. For the mode `serve`, the limit of active keys.
    pub keys: Option<u64>,
    pub jobs: Option<u64>,
    pub nodes: Option<usize>,
    /// The round trip to PostgreSQL.
    pub millis: Option<u64>,
    pub concurrency: Option<usize>,
    /// The settings to try for a rival queue, separated by spaces.
    pub settings: Option<String>,
    pub minutes: Option<f64>,
    pub rate: Option<u32>,
    pub keep_receipts: Option<u64>,
    /// Only for the mode `serve`: a file, or the URL of a PostgreSQL database.
    pub store: Option<String>,
    /// Only for the mode `serve`.
    pub listen: Option<String>,
    /// Only for the mode `serve`: the folder with the node's certificate.
    pub tls: Option<PathBuf>,
}

impl Options {
    pub fn read() -> Options {
        let (mut options, mut arguments) = (Options::default(), std::env::args().skip(1));
        while let Some(word) = arguments.next() {
            match word.as_str() {
                "--quick" => options.is_quick = true,
                "--rounds" => options.rounds = Some(positive(&word, arguments.next())),
                "--pool" => options.pool = Some(positive(&word, arguments.next())),
                "--keys" => options.keys = Some(positive(&word, arguments.next())),
                "--jobs" => options.jobs = Some(positive(&word, arguments.next())),
                "--nodes" => options.nodes = Some(positive(&word, arguments.next())),
                "--concurrency" => options.concurrency = Some(positive(&word, arguments.next())),
                "--millis" => {
                    let millis = arguments.next().and_then(|value| value.parse().ok());
                    options.millis = millis.or_else(|| refuse("`--millis` needs a whole number"));
                }
                "--settings" => options.settings = arguments.next(),
                "--minutes" => options.minutes = Some(positive(&word, arguments.next())),
                "--rate" => options.rate = Some(positive(&word, arguments.next())),
                "--keep-receipts" => {
                    options.keep_receipts = Some(positive(&word, arguments.next()));
                }
                "--tls" => options.tls = arguments.next().map(PathBuf::from),
                "--store" => options.store = arguments.next(),
                _ if let Some(address) = word.strip_prefix("--listen=") => {
                    options.listen = Some(address.to_owned());
                }
                // The rig passes it to each node, but the figures are without an inspector.
                _ if word.starts_with("--inspect=") => {}
                _ if word.starts_with('-') => refuse(&format!("`{word}` is not an option")),
                _ => options.words.push(word),
            }
        }
        options
    }

    /// Returns the parts that are named after the mode, or else the `usual` ones.
    pub fn parts<'a>(&'a self, usual: &[&'a str], others: &[&str]) -> Vec<&'a str> {
        let named = Vec::from_iter(self.words[1..].iter().map(String::as_str));
        for part in &named {
            if !usual.contains(part) && !others.contains(part) {
                refuse(&format!("`{part}` is not a part of `{}`", self.words[0]));
            }
        }
        if named.is_empty() {
            usual.to_vec()
        } else {
            named
        }
    }

    /// Returns the `names` that are on the command line, or all if none is.
    pub fn named_or_all<'a>(&self, names: &[&'a str]) -> Vec<&'a str> {
        let mut named = names.to_vec();
        named.retain(|name| self.words.iter().any(|word| word == name));
        if named.is_empty() {
            names.to_vec()
        } else {
            named
        }
    }

    /// Returns `first` and each tenfold of it, and last the value of `--keys`, or else `largest`.
    pub fn sizes(&self, first: u64, largest: u64) -> Vec<u64> {
        let last = self
            .keys
            .unwrap_or(if self.is_quick { largest / 10 } else { largest });
        let sizes = std::iter::successors(Some(first), |size| size.checked_mul(10));
        sizes
            .take_while(|size| *size < last)
            .chain([last])
            .collect()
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
