//! [`UpgradePause`]: keeps an upgrade that ends the process from doing so at each start.
//!
//! A pass upgrades states that no call would load. If a process exits uncleanly during a pass, the next owner of
//! its shards fills only the states of the present version for a while.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::backend::records::StateRow;
use crate::backend::table::layout::Table;
use crate::engine::exits::follows_unclean_exit;
use crate::engine::shared::Engine;
use crate::error::StoreError;
use crate::ids::IdClock;

/// Kubernetes restarts a process without a delay if it has run for this long.
const PAUSE: Duration = Duration::from_secs(10 * 60);

pub(super) const PAUSED: &str = "its upgrade waits for 10 minutes, because a process has exited during the filling \
    without a shutdown. No action is needed unless an upgrade has caused the exit";

pub(super) struct UpgradePause {
    version: u32,
    until: Option<Instant>,
}

impl UpgradePause {
    pub(super) fn new(view: &Table) -> UpgradePause {
        UpgradePause {
            version: view.host.as_ref().map_or(1, |host| host.state_version),
            until: None,
        }
    }

    pub(super) async fn before_pass(
        &mut self,
        engine: &Engine,
        kind: &Arc<str>,
        was_interrupted: bool,
    ) -> Result<(), StoreError> {
        if self.version <= 1 {
            return Ok(());
        }
        if engine.is_shared() {
            // The commit of the marks stores the clock, which dates a loss of this node.
            engine.ids.pass(IdClock::at(engine.now()));
        }
        if was_interrupted && follows_unclean_exit(engine, kind).await? {
            self.until = Some(engine.system.now() + PAUSE);
        }
        Ok(())
    }

    pub(super) fn delays(&self, engine: &Engine, state: &StateRow) -> bool {
        state.version < self.version && self.until.is_some_and(|until| engine.system.now() < until)
    }
}
