//! The disk of a simulated node, and its files.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;

use crate::sim::models::disk::{DiskState, Faults};
use crate::sim::nodes::node::SimNode;
use crate::sim::nodes::process::Process;

/// The simulated disk of a node. Its files are identified by name, and survive a restart of the
/// node.
///
/// A [crash](SimNode::crash) keeps the writes that were [synced](DiskFile::sync). For each unsynced
/// write the seed decides whether the write is kept, lost or torn, so a write may survive although
/// an earlier one is lost. A torn write is cut at any byte, or lacks any of its sectors of 512
/// bytes, and may leave zeros or garbage where it has grown the file. Bytes that no unsynced write
/// covers are unchanged.
///
/// Creating, renaming and removing a file are atomic, and durable after [`Disk::sync`]. Before the
/// sync, a crash may undo any of these changes. Only changes to the same name keep their order.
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
/// All calls fail once the process that opened the file has exited. They fail with `NotFound` once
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
    /// If the node's process has exited.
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
    /// If there is no such file, or the node's process has exited.
    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.operation(|disk| disk.rename(from, to))
    }

    /// Removes a file.
    ///
    /// # Errors
    /// If there is no such file, or the node's process has exited.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        self.operation(|disk| disk.remove(name))
    }

    /// Like [`DiskFile::sync`], but for the directory: makes the names of files durable,
    /// and not their contents.
    pub async fn sync(&self) -> io::Result<()> {
        let process = self.0.calling_process();
        let last = process.wait_for_sync().await?;
        process.disk_operation(|disk| disk.sync_directory(last))
    }

    /// Like [`sync`](Disk::sync), but completes immediately.
    pub fn sync_now(&self) -> io::Result<()> {
        self.operation(|disk| disk.sync_directory(u64::MAX))
    }

    /// Returns the number of operations so far: the calls that create, rename, remove,
    /// resize, write or sync.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.with_state(|disk| disk.operations)
    }

    /// Allows this number of further [operations](Disk::operations), and then
    /// [crashes](SimNode::crash) the node instead of performing the next operation, which returns
    /// an error. The calling task finishes its poll, but can no longer reach the disk or the
    /// network. The count continues across restarts.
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

    /// Makes the next write return an error, after it has written a random number of its bytes.
    pub fn fail_next_write(&self) {
        self.with_state(|disk| disk.faults.fail_write = true);
    }

    /// Makes the next sync return an error. The writes that the failed sync covers stay visible
    /// until a crash. On the disk each of them is kept, lost or torn, and a later sync does not
    /// repair the damage. Changes to file names stay unsynced.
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

    /// Sets the capacity of the disk, which limits the total size of its files. The default is 1
    /// GiB. The simulation keeps each file in memory twice, and keeps removed files until the next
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

    fn operation(&self, work: impl FnOnce(&mut DiskState) -> io::Result<()>) -> io::Result<()> {
        self.0.calling_process().disk_operation(work)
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

    /// Truncates the file, or extends it with zeros. Like a write, the change is durable only after
    /// a sync.
    ///
    /// # Errors
    /// Fails with `StorageFull` if the disk is full.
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

    /// Writes all bytes at `offset`. If `offset` is past the end of the file, the gap is filled
    /// with zeros.
    ///
    /// # Errors
    /// Fails with `StorageFull` if the disk is full. The bytes that fit are still written.
    pub fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.process
            .disk_operation(|disk| disk.write(self.file, clamped(offset), bytes))
    }

    /// Waits for the [delay](Disk::set_sync_delay) of the disk, and then makes durable all writes
    /// that preceded the future's first poll. If the future is dropped earlier, it makes no write
    /// durable.
    pub async fn sync(&self) -> io::Result<()> {
        let last = self.process.wait_for_sync().await?;
        self.process
            .disk_operation(|disk| disk.sync_file(self.file, last))
    }

    /// Makes all writes durable immediately, for storage libraries that cannot await.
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
