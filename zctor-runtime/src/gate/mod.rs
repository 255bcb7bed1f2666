//! The values of circuit breakers and rate limits: their settings, which are in the table of variants, what errors and
//! events say about them, and the [`Pass`](pass::Pass) of a message. `messaging/gate.rs` has the seam that applies them.

pub(crate) mod breaker_settings;
pub(crate) mod call;
pub(crate) mod pass;
pub(crate) mod rate;
pub(crate) mod refusals;
