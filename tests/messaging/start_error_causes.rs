//! The error of a child or a worker that did not start offers the exit reason.

use crate::executors;
use crate::timeouts_in_turn::{Sleeper, SleeperState};
use std::error::Error;

use zctor::prelude::*;
use zctor::{ChildError, ExitReason, ResizeError};

#[test]
fn exit_reason_is_the_source() {
    let system = executors::system();
    let label = Sleeper::spawn(&system, SleeperState).label();
    let child = ChildError::NotStarted {
        supervisor: label.clone(),
        child: "sleeper".into(),
        actor: label.clone(),
        reason: Box::new(ExitReason::Killed),
    };
    let worker = ResizeError::NotStarted {
        pool: label.clone(),
        worker: "sleeper".into(),
        actor: label,
        reason: Box::new(ExitReason::Killed),
    };
    assert!(child.source().unwrap().is::<ExitReason>());
    assert!(worker.source().unwrap().is::<ExitReason>());
}
