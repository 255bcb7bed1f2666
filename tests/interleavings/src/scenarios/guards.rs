//! Rate limits and circuit breakers.

use zctor::prelude::*;

use crate::actors::{Limited, State, one};
use crate::ledger::Act::Nothing;
use crate::plot::Op::{Ask, AskAndLeave, AskInTime, Tell, TellAndLeave};
use crate::plot::Plot;
use crate::scenarios::Scenario;
use crate::scenarios::mailboxes::{ANY, PLAIN};
use crate::stage::Clock;

pub(super) const ALL: &[Scenario] = &[("limit", || LIMIT.run())];

const LIMIT: Plot = Plot {
    spawn: |system| one(Limited::spawn(system, State::new(0))),
    ops: &[
        Tell,
        Tell,
        TellAndLeave,
        Ask,
        AskAndLeave,
        AskInTime(Nothing),
    ],
    clock: Clock::Moves,
    events: ANY,
    ..PLAIN
};
