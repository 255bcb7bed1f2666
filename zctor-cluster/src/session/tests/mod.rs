//! Tests of the state machines: one session by itself, and several nodes on a model of a network.

mod lost_nodes;
mod model;
mod namesakes;
mod one_session;
mod several_nodes;

/// Returns the seeds to try: a tenth of `full`, or a multiple of it with `ZCTOR_LONG_TESTS`.
fn seeds(full: u64) -> std::ops::Range<u64> {
    0..std::env::var("ZCTOR_LONG_TESTS").map_or(full / 10, |it| full * it.parse::<u64>().unwrap())
}
