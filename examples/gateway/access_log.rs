//! The access log: a line in a file for each answer.

use std::fmt::{self, Write as _};
use std::fs::File;
use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use zctor::Batch;
use zctor::bumpalo::collections::String as Text;
use zctor::prelude::*;

/// When 1024 lines are queued, senders wait (backpressure). Writing may block, so the actor has a
/// thread of its own.
#[actor(mailbox = 1024, thread = dedicated)]
pub(crate) enum AccessLog {
    #[batch(max = 256, within = "20ms")]
    Note(Entry),
    /// Answers when all lines that were sent before are written.
    #[reply(Written)]
    Written,
}

pub(crate) struct Entry {
    pub(crate) path: String,
    pub(crate) status: u16,
    pub(crate) bytes: usize,
    pub(crate) took: Duration,
}

/// The number of lines, and of write calls.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Written {
    pub(crate) lines: u64,
    pub(crate) writes: u64,
}

#[derive(Debug)]
pub(crate) struct LogWriter {
    file: Arc<File>,
    written: Written,
}

impl LogWriter {
    pub(crate) fn new(file: &Arc<File>) -> LogWriter {
        LogWriter {
            file: Arc::clone(file),
            written: Written::default(),
        }
    }
}

#[handlers(inspect)]
impl AccessLogActor for LogWriter {
    /// Writes all lines of a batch with a single call. Their text is in the message's arena, whose
    /// memory is reused for the next batch.
    fn note(&mut self, batch: Batch<Entry>, ctx: &mut Context<AccessLog>) -> Result<(), Failure> {
        self.written.lines += batch.len() as u64;
        self.written.writes += 1;
        let arena = ctx.arena();
        let mut text = Text::new_in(&arena);
        for entry in batch {
            writeln!(text, "{entry}")?;
        }
        (&*self.file).write_all(text.as_bytes())?;
        Ok(())
    }

    fn written(&self) -> Written {
        self.written
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Entry {
            path,
            status,
            bytes,
            took,
        } = self;
        write!(f, "GET {path} {status} {bytes} {}", took.as_micros())
    }
}
