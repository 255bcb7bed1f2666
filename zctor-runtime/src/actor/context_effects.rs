//! Passes the timers and self-sends of a context to its [`Effects`].

use std::time::{Duration, SystemTime};

use crate::actor::context::Context;
use crate::actor::effects::{Effects, Timer};
use crate::actor::timer_name::AnyTimerName;
use crate::actor::timers::TimerKey;
use crate::protocol::Protocol;

impl<P: Protocol> Context<P> {
    pub(crate) fn effects(&mut self) -> Option<&mut dyn Effects<P>> {
        Some(&mut **self.parts_if_any()?.1.effects.as_mut()?)
    }

    /// Passes a timer to the hook, which must be installed.
    pub(super) fn redirect_timer(
        &mut self,
        name: Option<AnyTimerName>,
        (delay, at): (Duration, Option<SystemTime>),
        repeats: bool,
        message: P,
    ) -> TimerKey {
        let timer = Timer {
            name: name.map(|name| name.to_string()),
            delay,
            at,
            repeats,
        };
        let now = self.cell().system.executor.now();
        let effects = self.effects().expect("the caller has checked");
        TimerKey::numbered(now, effects.set_timer(timer, message))
    }
}
