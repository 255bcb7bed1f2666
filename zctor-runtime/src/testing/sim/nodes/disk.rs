//! The disk of a simulated node, and its files.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use crate::executor::Executor;
use crate::executor::deadline::Deadline;
use crate::testing::sim::models::disk::{DiskState, Faults};
use crate::testing::sim::nodes::node::SimNode;
use crate::testing::sim::nodes::process::Process;

/// The disk of a node: files by name, which outlast its process.
///
/// A [crash](SimNode::crash) keeps the writes that were [synced](DiskFile::sync). For
/// each later write the seed decides: it is kept, lost, or torn, so a later write may
/// survive an earlier one. A torn write is cut at any byte, or lacks any of its sectors of
/// 512 bytes, and may leave zeros or garbage where it has grown the file. Bytes that no
/// such write covers stay as they are.
///
/// Creating, renaming and removing a file are atomic, and durable after [`Disk::sync`].
/// Before that, a crash may undo any of them; only the changes of one name keep their order.
///
/// ```
/// use zctor::sim;
///
/// sim::explore(0..10, |system| async move {
///     let node = system.node("a");
///     let log = node.disk().open("log")?;
///     node.disk().sync().await?;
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
        self.sim.with_disk(self.id.node, work)
    }

    /// Like `disk`, but for a call that `crash_after` counts.
    fn disk_operation<T>(
        &self,
        work: impl FnOnce(&mut DiskState) -> io::Result<T>,
    ) -> io::Result<T> {
        if !self.disk(|disk| Ok(disk.begin_operation()))? {
            self.sim.cut_power(self.id.node);
            // The caller may hold locks that the destructors of the node's other tasks need. So
            // in a task of the node, the executor ends the process after the poll.
            if !self.runs_this_thread() {
                self.sim.kill_node(self.id.node);
            }
        }
        self.disk(work)
    }

    /// Waits for the duration of a sync. Returns the number of the last change before the wait.
    async fn wait_for_sync(&self) -> io::Result<u64> {
        let (last, delay) = self.disk(|disk| Ok((disk.sequence, disk.draw_sync_delay())))?;
        Deadline::new(Arc::new(self.clone()), self.now().checked_add(delay)).await;
        Ok(last)
    }
}

impl SimNode {
    /// Returns the disk of the node.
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
        let process = self.0.calling_process();
        let file = process
            .disk(|disk| disk.find(name))
            .or_else(|_| process.disk_operation(|disk| Ok(disk.create(name))))?;
        Ok(DiskFile { process, file })
    }

    /// Renames a file, and replaces any file that has the new name.
    ///
    /// # Errors
    /// If there is no such file, or the process of the node has ended.
    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.0
            .calling_process()
            .disk_operation(|disk| disk.rename(from, to))
    }

    /// Removes a file.
    ///
    /// # Errors
    /// If there is no such file, or the process of the node has ended.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        self.0
            .calling_process()
            .disk_operation(|disk| disk.remove(name))
    }

    /// Like [`DiskFile::sync`], but for the directory: makes the names of files durable,
    /// and not their contents.
    pub async fn sync(&self) -> io::Result<()> {
        let process = self.0.calling_process();
        let last = process.wait_for_sync().await?;
        process.disk_operation(|disk| disk.sync_directory(last))
    }

    /// Like [`sync`](Disk::sync), but in no time.
    pub fn sync_now(&self) -> io::Result<()> {
        self.0
            .calling_process()
            .disk_operation(|disk| disk.sync_directory(u64::MAX))
    }

    /// Returns the number of operations so far: the calls that create, rename, remove,
    /// resize, write or sync.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.with_state(|disk| disk.operations)
    }

    /// Lets so many more [operations](Disk::operations) pass, and [crashes](SimNode::crash)
    /// the node in place of the next one, which returns an error. The calling task finishes
    /// its poll without disk and network. The count goes on across restarts.
    ///
    /// ```
    /// let sim = zctor::sim::Sim::new(1);
    /// let node = sim.system().node("a");
    /// let log = node.disk().open("log")?;
    /// node.disk().crash_after(1);
    /// log.write_at(0, b"at risk")?;
    /// assert!(log.sync_now().is_err() && !node.is_alive());
    /// # std::io::Result::Ok(())
    /// ```
    pub fn crash_after(&self, operations: u64) {
        self.0.note(format_args!(
            "will crash after {operations} operations of its disk"
        ));
        self.with_state(|disk| disk.faults.crash_at = disk.operations.checked_add(operations));
    }

    /// Makes the next write return an error, after any number of its bytes.
    pub fn fail_next_write(&self) {
        self.with_state(|disk| disk.faults.fail_write = true);
    }

    /// Makes the next sync return an error. The writes that it covers stay visible until a
    /// crash, but are kept, lost or torn on the disk, and no later sync repairs that.
    /// Changes of names stay unsynced.
    pub fn fail_next_sync(&self) {
        self.with_state(|disk| disk.faults.fail_sync = true);
    }

    /// Cancels the planned crash and failures that have not happened yet.
    pub fn heal(&self) {
        self.0.note(format_args!("its disk heals"));
        self.with_state(|disk| disk.faults = Faults::default());
    }

    /// Returns the names of all files, sorted.
    #[must_use]
    pub fn files(&self) -> Vec<String> {
        self.with_state(|disk| disk.names())
    }

    /// Sets the size of all files together beyond which none can grow: 1 GiB by
    /// default. Files are kept in memory, twice, and removed ones until the next
    /// [`sync`](Disk::sync).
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
        self.0.sim.with_disk(self.0.index, work)
    }
}

impl DiskFile {
    /// Returns the size of the file in bytes.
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
            .disk_operation(|disk| disk.resize(self.file, clamped(bytes)))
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
            .disk_operation(|disk| disk.write(self.file, clamped(offset), bytes))
    }

    /// Waits for the [delay](Disk::set_sync_delay) of the disk, and then makes the
    /// writes durable that came before its first poll. If it is cancelled, none are.
    pub async fn sync(&self) -> io::Result<()> {
        let last = self.process.wait_for_sync().await?;
        self.process
            .disk_operation(|disk| disk.sync_file(self.file, last))
    }

    /// Makes all writes durable in no time, for storage libraries that cannot await.
    pub fn sync_now(&self) -> io::Result<()> {
        self.process
            .disk_operation(|disk| disk.sync_file(self.file, u64::MAX))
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
