//! The disk of a simulated node, and its files.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use crate::executor::Executor;
use crate::executor::deadline::Deadline;
use crate::testing::sim::models::disk::DiskState;
use crate::testing::sim::nodes::node::SimNode;
use crate::testing::sim::nodes::process::Process;

/// The disk of a node: files by name, which outlast its process.
///
/// A [crash](SimNode::crash) keeps the writes that were [synced](DiskFile::sync). For
/// each later write the seed decides: it is kept, lost, or torn at any byte, so a later
/// write may survive an earlier one. Bytes that no such write covers stay as they are.
/// Creating, renaming and removing a file are atomic and durable at once, and do not
/// sync its contents.
///
/// ```
/// use zctor::sim;
///
/// sim::explore(0..10, |system| async move {
///     let node = system.node("a");
///     let log = node.disk().open("log")?;
///     log.write_at(0, b"safe")?;
///     log.sync().await?;
///     log.write_at(4, b"at risk")?;
///     node.restart();
///
///     let mut bytes = [0; 11];
///     let count = node.disk().open("log")?.read_at(0, &mut bytes)?;
///     assert!(bytes[..count].starts_with(b"safe"));
///     std::io::Result::Ok(())
/// });
/// ```
#[derive(Debug, Clone)]
pub struct Disk(SimNode);

/// An open file of a [`Disk`]. A clone is the same file.
///
/// All calls fail once the process that opened it has ended, and with `NotFound` once
/// the file is removed or replaced.
#[derive(Clone)]
pub struct DiskFile {
    process: Process,
    file: u64,
}

impl Process {
    fn disk<T>(&self, work: impl FnOnce(&mut DiskState) -> io::Result<T>) -> io::Result<T> {
        self.check_alive()?;
        work(&mut self.sim.state().machines[self.id.node].disk)
    }
}

impl SimNode {
    /// Returns its disk.
    #[must_use]
    pub fn disk(&self) -> Disk {
        Disk(self.clone())
    }
}

impl Disk {
    /// Opens a file, and creates it if there is none with this name.
    ///
    /// # Errors
    /// If the process of the node has ended.
    pub fn open(&self, name: &str) -> io::Result<DiskFile> {
        let process = self.0.process();
        let file = process.disk(|disk| Ok(disk.open(name)))?;
        Ok(DiskFile { process, file })
    }

    /// Renames a file, and replaces any file that has the new name.
    ///
    /// # Errors
    /// If there is no such file, or the process of the node has ended.
    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.0.process().disk(|disk| disk.rename(from, Some(to)))
    }

    /// Removes a file.
    ///
    /// # Errors
    /// If there is no such file, or the process of the node has ended.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        self.0.process().disk(|disk| disk.rename(name, None))
    }

    /// Returns the names of all files, sorted.
    #[must_use]
    pub fn files(&self) -> Vec<String> {
        self.with_state(|disk| disk.names.keys().cloned().collect())
    }

    /// Sets the size of all files together beyond which none can grow: 1 GiB by
    /// default. Files are kept in memory, twice.
    pub fn set_capacity(&self, bytes: u64) {
        self.0.note(format_args!("its disk holds {bytes} bytes"));
        self.with_state(|disk| disk.capacity = clamped(bytes));
    }

    /// Sets the range from which the duration of each later [`sync`](DiskFile::sync) is
    /// drawn: 1 to 5 ms by default. Reads and writes take no time.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn set_sync_delay(&self, delay: RangeInclusive<Duration>) {
        assert!(!delay.is_empty(), "the range of delays {delay:?} is empty");
        self.0.note(format_args!("its disk syncs in {delay:?}"));
        self.with_state(|disk| disk.sync_delay = delay);
    }

    fn with_state<T>(&self, work: impl FnOnce(&mut DiskState) -> T) -> T {
        work(&mut self.0.sim.state().machines[self.0.index].disk)
    }
}

impl DiskFile {
    /// Returns its size in bytes.
    pub fn size(&self) -> io::Result<u64> {
        self.process
            .disk(|disk| Ok(disk.bytes(self.file)?.len() as u64))
    }

    /// Truncates the file, or extends it with zeros. This needs a sync, like a write.
    ///
    /// # Errors
    /// `StorageFull` if the disk has no room.
    pub fn set_size(&self, bytes: u64) -> io::Result<()> {
        self.process
            .disk(|disk| disk.resize(self.file, clamped(bytes)))
    }

    /// Reads from `offset` until `buffer` is full or the file ends. Returns the number
    /// of bytes.
    pub fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.process.disk(|disk| {
            let mut rest = disk
                .bytes(self.file)?
                .get(clamped(offset)..)
                .unwrap_or_default();
            io::Read::read(&mut rest, buffer)
        })
    }

    /// Writes all bytes at `offset`. A gap behind the end is filled with zeros.
    ///
    /// # Errors
    /// `StorageFull` if the disk has no room. The bytes that fit are written.
    pub fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.process
            .disk(|disk| disk.write(self.file, clamped(offset), bytes))
    }

    /// Waits for the [delay](Disk::set_sync_delay) of the disk, and then makes the
    /// writes durable that came before its first poll. If it is cancelled, none are.
    pub async fn sync(&self) -> io::Result<()> {
        let process = &self.process;
        let (last, delay) = process.disk(|disk| Ok((disk.sequence, disk.draw_sync_delay())))?;
        Deadline::new(Arc::new(process.clone()), process.now().checked_add(delay)).await;
        process.disk(|disk| disk.sync(self.file, last))
    }

    /// Makes all writes durable in no time, for storage libraries that cannot await.
    pub fn sync_now(&self) -> io::Result<()> {
        self.process.disk(|disk| disk.sync(self.file, u64::MAX))
    }
}

fn clamped(bytes: u64) -> usize {
    bytes.try_into().unwrap_or(usize::MAX)
}

impl fmt::Debug for DiskFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("DiskFile").field(&self.file).finish()
    }
}
