//! Replaces `traces.rs` without the feature `tracing`.

use zctor::extend::remote::Actor;

#[derive(Default)]
pub(crate) struct Traces(());

impl Traces {
    pub(super) fn current(&self) -> Option<(String, u8)> {
        None
    }

    pub(super) fn receive<T>(
        &self,
        _: Option<(&str, u8)>,
        _: &Actor,
        _: &[u8],
        deliver: impl FnOnce() -> T,
    ) -> T {
        deliver()
    }
}
