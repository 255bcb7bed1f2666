//! Times of single asks to a counter at zero. Each ask begins when the one before has ended.

use std::time::{Duration, Instant};

use super::{Trial, Unit, share, warm_up};

/// Warms up, and returns the trial's quantile of the times that `round` returns.
pub fn figure(trial: &Trial, mut round: impl FnMut(u64) -> Vec<Duration>) -> f64 {
    round(warm_up(trial.times));
    // Workers differ in their load, and an asker stays on one for a round.
    let rounds = trial.times.div_ceil(100);
    let times = (0..rounds).flat_map(|index| round(share(trial.times, rounds, index)));
    quantile(trial, times.collect())
}

pub fn quantile(trial: &Trial, mut times: Vec<Duration>) -> f64 {
    let Unit::Quantile { per_mille } = trial.unit else {
        unreachable!("single times need a quantile")
    };
    times.sort_unstable();
    times[(times.len() * per_mille).div_ceil(1000) - 1].as_nanos() as f64
}

pub fn of_call(ask: impl Fn() -> u64) -> Duration {
    let begun = Instant::now();
    assert_eq!(ask(), 0);
    begun.elapsed()
}

pub fn of_calls(times: u64, ask: impl Fn() -> u64) -> Vec<Duration> {
    (0..times).map(|_| of_call(&ask)).collect()
}

pub async fn of_futures<F: Future<Output = u64>>(times: u64, ask: impl Fn() -> F) -> Vec<Duration> {
    let mut all = Vec::with_capacity(times as usize);
    for _ in 0..times {
        let begun = Instant::now();
        assert_eq!(ask().await, 0);
        all.push(begun.elapsed());
    }
    all
}
