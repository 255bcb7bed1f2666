//! The error of a child or a worker that did not start offers the exit reason.

use crate::executors;
use std::error::Error;

use zctor::prelude::*;
use zctor::{ChildError, ExitReason, ResizeError};

#[actor]
enum Lamp {
    On,
}

struct LampState;

#[handlers]
impl LampActor for LampState {
    fn on(&mut self) {}
}

#[test]
fn exit_reason_is_the_source() {
    let system = executors::system();
    let label = Lamp::spawn(&system, LampState).label();
    let child = ChildError::NotStarted {
        supervisor: label.clone(),
        child: "lamp".into(),
        actor: label.clone(),
        reason: Box::new(ExitReason::Killed),
    };
    let worker = ResizeError::NotStarted {
        pool: label.clone(),
        worker: "lamp".into(),
        actor: label,
        reason: Box::new(ExitReason::Killed),
    };
    assert!(child.source().unwrap().is::<ExitReason>());
    assert!(worker.source().unwrap().is::<ExitReason>());
}
