//! Batches, as handles see them: flushing one, and changing its size and age.

use std::fmt;
use std::time::Duration;

use crate::cell::route::calls::Command;
use crate::failure::RefusedByStop;
use crate::id::ActorLabel;
use crate::mailbox::batch_settings::{BatchPlan, InvalidBatch};
use crate::messaging::handle::Handle;
use crate::protocol::{Kind, Protocol};

/// Hands the batch that is being collected over to its handler, without waiting for more messages.
///
/// # Errors
/// If the actor has ended.
pub fn flush<P: Protocol>(handle: &Handle<P>, kind: P::Kind) -> Result<(), FlushError> {
    if !handle.is_alive() {
        return Err(FlushError {
            actor: handle.label(),
            message: kind.name(),
        });
    }
    let cell = handle.cell();
    if !cell.command_remote(Command::Flush(kind.name())) {
        // The actor handles the batch with the messages that were sent before.
        cell.batches().ask_flush(kind.index());
        cell.wake();
    }
    Ok(())
}

/// Changes the size and age of batches.
///
/// # Errors
/// If the size or the age is zero.
pub fn configure<P: Protocol>(
    handle: &Handle<P>,
    kind: P::Kind,
    max: usize,
    within: Duration,
) -> Result<(), InvalidBatch> {
    let plan = BatchPlan::new(max, within);
    plan.check()?;
    let cell = handle.cell();
    cell.batches().set_plan(kind.index(), plan);
    cell.wake();
    cell.command_remote(Command::Configure(kind.name(), max, within));
    Ok(())
}

/// The error of a flush on an actor that has exited. For example, `flush_write` returns it for a
/// variant `Write` with `#[batch]`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::Batch;
///
/// #[actor]
/// enum Disk { #[batch] Write(Vec<u8>) }
/// struct DiskState;
/// #[handlers]
/// impl DiskActor for DiskState { fn write(&mut self, batch: Batch<Vec<u8>>) { drop(batch) } }
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let disk = Disk::spawn(&system, DiskState);
/// disk.write(vec![1, 2, 3])?;
/// disk.flush_write()?;
/// disk.stop();
/// disk.stopped().wait()?;
/// let error = disk.flush_write().unwrap_err();
/// assert_eq!(error.to_string(), "`Write` was not flushed: the actor Disk#1 has stopped");
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FlushError {
    actor: ActorLabel,
    message: &'static str,
}

impl FlushError {
    /// Returns the actor.
    #[must_use]
    pub fn actor(&self) -> &ActorLabel {
        &self.actor
    }
}

impl fmt::Display for FlushError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FlushError { actor, message } = self;
        write!(
            f,
            "`{message}` was not flushed: the actor {actor} has stopped"
        )
    }
}

impl std::error::Error for FlushError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&RefusedByStop)
    }
}
