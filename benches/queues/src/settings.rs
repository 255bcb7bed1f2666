//! The command line. ../../README.md explains the settings.

use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, Copy)]
pub struct Settings {
    pub concurrency: usize,
    pub batch: usize,
    pub fetchers: usize,
    pub delay: Duration,
    pub poll: Duration,
    pub pool: u32,
    pub may_scan: bool,
    pub has_generic_plans: bool,
}

impl Settings {
    pub fn read() -> Settings {
        let list = option("--settings");
        let pairs = list.split(',').map(|pair| pair.split_once('='));
        let mut values = BTreeMap::from_iter(pairs.map(|pair| pair.expect("expected NAME=NUMBER")));
        let mut take = |name, usual: u32| values.remove(name).map_or(usual, |n| n.parse().unwrap());
        let fetchers = take("fetchers", 1);
        let settings = Settings {
            concurrency: option("--concurrency").parse().unwrap(),
            batch: take("batch", 100) as usize,
            fetchers: fetchers as usize,
            delay: Duration::from_millis(take("delay", 5).into()),
            poll: Duration::from_millis(take("poll", 100).into()),
            pool: take("pool", 3 * fetchers + 2),
            may_scan: take("seqscan", 0) == 1,
            has_generic_plans: take("generic", 0) == 1,
        };
        assert!(values.is_empty(), "unknown settings: {values:?}");
        settings
    }
}

/// Returns the value of `--name=value` or of `--name value`.
pub fn option(name: &str) -> String {
    let mut arguments = std::env::args();
    while let Some(word) = arguments.next() {
        match word.split_once('=') {
            Some((option, value)) if option == name => return value.to_owned(),
            None if word == name => return arguments.next().unwrap_or_default(),
            _ => {}
        }
    }
    panic!("the option `{name}` is missing");
}
