//! Ends a read whose caller has gone, so that it does not delay the reads behind it.

use std::mem;
use std::sync::{Arc, Mutex};

use rusqlite::{Connection, Error, InterruptHandle, Result, ffi};
use zctor::extend::guard::lock;

#[derive(Default)]
enum Phase {
    #[default]
    Idle,
    Running(InterruptHandle),
    Abandoned,
}

/// Dropping it interrupts the read, or keeps it from starting.
pub(super) struct Caller(Arc<Mutex<Phase>>);

pub(super) struct Interruptible(Arc<Mutex<Phase>>);

pub(super) fn pair() -> (Caller, Interruptible) {
    let phase = Arc::default();
    (Caller(Arc::clone(&phase)), Interruptible(phase))
}

impl Drop for Caller {
    fn drop(&mut self) {
        // While this lock is held, the connection cannot pass to another read.
        let mut phase = lock(&self.0);
        if let Phase::Running(handle) = mem::replace(&mut *phase, Phase::Abandoned) {
            handle.interrupt();
        }
    }
}

impl Interruptible {
    /// The read must happen before the result is dropped. SQLite ignores an interrupt between two statements.
    pub(super) fn begin(self, connection: &Connection) -> Result<Reading<'_>> {
        let mut phase = lock(&self.0);
        if matches!(*phase, Phase::Abandoned) {
            let interrupted = ffi::Error::new(ffi::SQLITE_INTERRUPT);
            return Err(Error::SqliteFailure(interrupted, None));
        }
        *phase = Phase::Running(connection.get_interrupt_handle());
        drop(phase);
        Ok(Reading {
            phase: self.0,
            connection,
        })
    }
}

pub(super) struct Reading<'a> {
    phase: Arc<Mutex<Phase>>,
    connection: &'a Connection,
}

impl Drop for Reading<'_> {
    fn drop(&mut self) {
        let phase = mem::take(&mut *lock(&self.phase));
        // If the interrupt has hit the read's own rollback, later reads would get its old snapshot.
        if matches!(phase, Phase::Abandoned) && !self.connection.is_autocommit() {
            let _ = self.connection.execute_batch("ROLLBACK");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_caller_ends_only_its_own_read() {
        let file = Connection::open_in_memory().unwrap();
        let (caller, read) = pair();
        drop(caller);
        assert!(read.begin(&file).is_err());

        let (earlier, read) = pair();
        drop(read.begin(&file).unwrap());
        let (caller, read) = pair();
        let reading = read.begin(&file).unwrap();
        file.execute_batch("BEGIN").unwrap();
        let mut select = file.prepare("VALUES (1), (2), (3)").unwrap();
        let mut rows = select.raw_query();
        rows.next().unwrap();
        drop(earlier);
        rows.next().unwrap();
        drop(caller);
        assert!(rows.next().is_err());
        drop((rows, reading));
        assert!(file.is_autocommit());
        select.raw_query().next().unwrap();
    }
}
