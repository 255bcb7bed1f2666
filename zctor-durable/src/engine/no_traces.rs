//! Replaces `traces.rs` without the feature `tracing`.

#[derive(Default)]
pub(crate) struct Traces(());

impl Traces {
    pub(crate) fn stamp(&self, _: &mut Vec<u8>, _: u8) {}

    pub(crate) fn pass_on(&self, _: &[u8], _: &mut Vec<u8>) {}

    pub(crate) fn hops(&self, _: &[u8]) -> u8 {
        0
    }

    pub(crate) fn receive<T>(&self, _: &str, _: &[u8], _: bool, queue: impl FnOnce() -> T) -> T {
        queue()
    }

    pub(crate) fn job<F>(&self, _: &str, _: &[u8], attempt: F) -> F {
        attempt
    }

    pub(crate) fn failed(&self) {}
}
