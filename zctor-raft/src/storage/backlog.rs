//! The file of redb, with the operations that a full disk has refused.
//!
//! After any I/O error redb refuses reads until it is opened again, which writes. So it never
//! sees a full disk: the refused operation and all later ones wait here in their order, and reads
//! see them. A commit is durable only once `drain` has succeeded.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::{fmt, io};

use redb::{BackendError, StorageBackend};
use zctor::extend::guard::lock;

use super::error::is_full;
use super::volume::File;

#[derive(Clone)]
pub(super) struct Backlog {
    file: Arc<dyn File>,
    waiting: Arc<Mutex<VecDeque<Operation>>>,
}

enum Operation {
    Write(u64, Vec<u8>),
    SetLen(u64),
    Sync,
}

impl Backlog {
    pub(super) fn new(file: Box<dyn File>) -> Self {
        Self {
            file: file.into(),
            waiting: Arc::default(),
        }
    }

    /// Carries out the waiting operations. It can be called again after `StorageFull`.
    pub(super) fn drain(&self) -> io::Result<()> {
        let mut waiting = lock(&self.waiting);
        while let Some(operation) = waiting.front() {
            match operation {
                Operation::Write(offset, bytes) => self.file.write(*offset, bytes)?,
                Operation::SetLen(len) => self.file.set_len(*len)?,
                Operation::Sync => self.file.sync_without_retry()?,
            }
            waiting.pop_front();
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        lock(&self.waiting).is_empty()
    }

    fn change(
        &self,
        now: impl FnOnce() -> io::Result<()>,
        later: impl FnOnce() -> Operation,
    ) -> Result<(), BackendError> {
        // Not locked during `now`, so that reads do not wait for a sync.
        if self.is_empty() {
            match now() {
                Err(error) if is_full(&error) => {}
                done => return Ok(done?),
            }
        }
        lock(&self.waiting).push_back(later());
        Ok(())
    }
}

impl StorageBackend for Backlog {
    fn len(&self) -> Result<u64, BackendError> {
        let waiting = lock(&self.waiting);
        Ok(waiting
            .iter()
            .fold(self.file.len()?, |len, operation| match operation {
                Operation::Write(offset, bytes) => len.max(offset + bytes.len() as u64),
                Operation::SetLen(len) => *len,
                Operation::Sync => len,
            }))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let waiting = lock(&self.waiting);
        if waiting.is_empty() {
            drop(waiting);
            return Ok(self.file.read(offset, out)?);
        }
        let len = out.len() as u64;
        let place = |position: u64| position.saturating_sub(offset).min(len) as usize;
        out.fill(0);
        self.file
            .read(offset, &mut out[..place(self.file.len()?)])?;
        for operation in waiting.iter() {
            match operation {
                Operation::Write(at, bytes) => {
                    let overlap = &mut out[place(*at)..place(at + bytes.len() as u64)];
                    let skipped = offset.saturating_sub(*at).min(bytes.len() as u64) as usize;
                    overlap.copy_from_slice(&bytes[skipped..][..overlap.len()]);
                }
                Operation::SetLen(end) => out[place(*end)..].fill(0),
                Operation::Sync => {}
            }
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.change(|| self.file.set_len(len), || Operation::SetLen(len))
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.change(|| self.file.sync_without_retry(), || Operation::Sync)
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> Result<(), BackendError> {
        self.change(
            || self.file.write(offset, bytes),
            || Operation::Write(offset, bytes.into()),
        )
    }
}

impl fmt::Debug for Backlog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Backlog")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_on_a_full_disk_see_the_waiting_operations() {
        for seed in 0..20 {
            let sim = zctor::sim::Sim::new(seed);
            let below = |limit: usize| sim.system().random() as usize % limit;
            let disk = sim.system().node("a").disk();
            disk.set_capacity(50);
            let backlog = Backlog::new(Box::new(disk.open("file").unwrap()));
            let mut model = Vec::new();
            for byte in 1..30 {
                let (at, len) = (below(80), below(20));
                if len < 4 {
                    backlog.set_len(at as u64).unwrap();
                    model.resize(at, 0);
                } else {
                    backlog.write(at as u64, &vec![byte; len]).unwrap();
                    model.resize(model.len().max(at + len), 0);
                    model[at..at + len].fill(byte);
                }
                assert_eq!(backlog.len().unwrap(), model.len() as u64);
                let start = below(model.len() + 1);
                let mut read = vec![99; below(model.len() - start + 1)];
                backlog.read(start as u64, &mut read).unwrap();
                assert!(model[start..].starts_with(&read));
            }
            assert!(is_full(&backlog.drain().unwrap_err()));
            disk.set_capacity(100);
            backlog.drain().unwrap();
            assert_eq!(backlog.file.head(100).unwrap(), model);
        }
    }
}
