//! Decides whether children were lost together, so that their restarts are charged once.
//!
//! A node may have any number of a supervisor's children, and a supervisor that is cut off loses all nodes.

use std::time::Duration;

use zctor_executor::util::platform::Instant;

/// The time in which the losses of one fault are noticed. Each connection has its own heartbeats.
const TOGETHER: Duration = Duration::from_secs(5);

/// The time of the last loss that was charged.
#[derive(Default)]
pub(super) struct NodeLosses(Option<Instant>);

impl NodeLosses {
    /// Notes that a child was lost with its node. Returns true if that is part of a loss that was charged.
    pub(super) fn is_repeated(&mut self, last_restart: Option<Instant>, now: Instant) -> bool {
        let is_repeated = self.0.is_some_and(|first| {
            now - first < TOGETHER && last_restart.is_none_or(|restart| restart < first)
        });
        if !is_repeated {
            self.0 = Some(now);
        }
        is_repeated
    }
}
