//! Prometheus text, the dashboard and the `metrics` facade.

mod added;
mod alerts;
#[cfg(feature = "metrics")]
mod facade;
mod real_prometheus;
mod text;

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use zctor::Metrics;
use zctor::prelude::*;

const DASHBOARD: &str = include_str!("../../../grafana/zctor.json");
const AWKWARD_NAME: &str = "a \"b\" \\ {c=1},\n# ü";

#[actor]
enum Oven {
    #[reply(())]
    Bake,
    #[reply((), error = std::fmt::Error)]
    #[breaker(failures = 1, recovery = "3600s")]
    Burn,
    Hang,
    Light,
}

struct Stone;

#[handlers]
impl OvenActor for Stone {
    fn bake(&self) {
        thread::sleep(Duration::from_millis(2));
    }
    fn burn(&self) -> Result<(), std::fmt::Error> {
        Err(std::fmt::Error)
    }
    async fn hang(&mut self) {
        std::future::pending::<()>().await;
    }
    fn light(&self) {}
}

/// Another enum with the same name, and a variant with the same name.
mod namesake {
    use zctor::prelude::*;

    #[actor]
    pub enum Oven {
        #[reply(())]
        Bake,
    }

    pub struct Steel;

    #[handlers]
    impl OvenActor for Steel {
        fn bake(&self) {}
    }
}

fn system(name: &str, metrics: Metrics) -> System {
    System::builder()
        .name(name)
        .workers(2)
        .metrics(metrics)
        .build()
        .unwrap()
}

/// Returns the values of a text by their series, none of which may occur twice.
fn samples(text: &str) -> BTreeMap<String, f64> {
    let mut samples = BTreeMap::new();
    for line in text.lines().filter(|line| !line.starts_with('#')) {
        let (series, value) = line.rsplit_once(' ').unwrap();
        assert!(
            samples
                .insert(series.to_owned(), value.parse().unwrap())
                .is_none(),
            "twice: {series}"
        );
    }
    samples
}

#[track_caller]
fn eventually(what: &str, mut holds: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < Duration::from_secs(90), "never: {what}");
        thread::sleep(Duration::from_millis(50));
    }
}
