//! The files of snapshots: blocks of opaque data, each with a checksum.
//!
//! They are outside of the database, so that writing one does not delay the log.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::{fmt, io};

use super::blocking::Io;
use super::error::{At, Result, StorageError, is_corrupt};
use super::records::SnapshotFileRecord;
use super::volume::File;

const PREFIX: &str = "snapshot-";
const BLOCK: u64 = 64 << 10;
const CHECKSUM: u64 = 4;
/// The number of blocks between two syncs. One large sync at the end would delay those of the log.
const SYNC_EVERY: u64 = 128;

/// A file that is removed with its last user unless it is kept. Only its writer and its readers hold
/// it open, so that an idle replica needs no descriptor for it.
struct SnapshotFile {
    io: Io,
    number: u64,
    path: PathBuf,
    kept: AtomicBool,
    /// The error of the first read that has failed.
    damage: OnceLock<StorageError>,
}

fn name(number: u64) -> String {
    format!("{PREFIX}{number:016x}")
}

pub(super) fn is_name(name: &str) -> bool {
    name.strip_prefix(PREFIX).is_some_and(|number| {
        number.len() == 16 && number.bytes().all(|digit| digit.is_ascii_hexdigit())
    })
}

fn block_checksum(block: u64, data: &[u8]) -> [u8; 4] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&block.to_le_bytes());
    hasher.update(data);
    hasher.finalize().to_le_bytes()
}

impl SnapshotFile {
    fn new(io: Io, number: u64, kept: bool) -> Arc<Self> {
        let path = io.volume.path().join(name(number));
        Arc::new(Self {
            io,
            number,
            path,
            kept: kept.into(),
            damage: OnceLock::new(),
        })
    }

    fn open_to_read(&self) -> Result<Box<dyn File>> {
        let (volume, name) = (&self.io.volume, name(self.number));
        // `open` would create it.
        if !volume.names().at(&self.path)?.contains(&name) {
            return Err(StorageError::corrupt(&self.path, "the file is missing"));
        }
        volume.open(&name).at(&self.path)
    }
}

impl Drop for SnapshotFile {
    fn drop(&mut self) {
        if !*self.kept.get_mut() {
            let (volume, name) = (Arc::clone(&self.io.volume), name(self.number));
            // If this fails, the next start removes the file.
            drop(self.io.system.spawn_blocking(move || volume.remove(&name)));
        }
    }
}

/// A snapshot that is being written. Its `io::Write` blocks. Drop it after an error.
#[derive(Clone)]
pub(crate) struct SnapshotWriter {
    open: Option<Arc<dyn File>>,
    file: Arc<SnapshotFile>,
    block: Vec<u8>,
    written: u64,
    checksum: crc32fast::Hasher,
}

impl SnapshotWriter {
    pub(super) fn new(io: Io) -> Self {
        let number = io.system.random();
        let file = SnapshotFile::new(io, number, false);
        Self {
            open: None,
            file,
            block: Vec::new(),
            written: 0,
            checksum: crc32fast::Hasher::new(),
        }
    }

    pub(crate) async fn append(&mut self, data: Vec<u8>) -> Result<()> {
        let mut writer = self.clone();
        let write = move || {
            io::Write::write_all(&mut writer, &data).at(&writer.file.path)?;
            Ok(writer)
        };
        *self = self.file.io.run(write).await?;
        Ok(())
    }

    /// Makes the file durable.
    pub(crate) async fn finish(self) -> Result<StoredSnapshot> {
        let io = self.file.io.clone();
        if let Some(delay) = io.volume.delay() {
            delay.await.at(&self.file.path)?;
        }
        io.run(move || self.finish_blocking()).await
    }

    pub(super) fn finish_blocking(mut self) -> Result<StoredSnapshot> {
        if !self.block.is_empty() {
            self.write_block()?;
        }
        self.with_file(|file| file.sync())?;
        self.file.io.volume.sync().at(&self.file.path)?;
        Ok(StoredSnapshot {
            file: self.file,
            len: self.written,
            checksum: self.checksum.finalize(),
        })
    }

    /// Creates the file at the first call.
    fn with_file(&mut self, work: impl FnOnce(&dyn File) -> io::Result<()>) -> Result<()> {
        let file = &self.file;
        let open = match &mut self.open {
            Some(open) => open,
            none => {
                let created = file.io.volume.open(&name(file.number));
                none.insert(created.at(&file.path)?.into())
            }
        };
        work(&**open).at(&file.path)
    }

    fn write_block(&mut self) -> Result<()> {
        let block = self.written / BLOCK;
        let bytes = [&self.block[..], &block_checksum(block, &self.block)].concat();
        self.with_file(|file| file.write(block * (BLOCK + CHECKSUM), &bytes))?;
        if (block + 1).is_multiple_of(SYNC_EVERY) {
            self.with_file(|file| file.sync())?;
        }
        self.checksum.update(&self.block);
        self.written += self.block.len() as u64;
        self.block.clear();
        Ok(())
    }
}

impl io::Write for SnapshotWriter {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        if self.block.len() == BLOCK as usize {
            self.write_block()?;
        }
        let count = data.len().min(BLOCK as usize - self.block.len());
        self.block.extend_from_slice(&data[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A complete snapshot. It stays readable after a newer one has become the current one.
#[derive(Clone)]
pub(crate) struct StoredSnapshot {
    file: Arc<SnapshotFile>,
    len: u64,
    checksum: u32,
}

impl StoredSnapshot {
    /// Verifies the current snapshot, and removes the files of all others. It blocks.
    pub(super) fn recover(io: &Io, current: Option<SnapshotFileRecord>) -> Result<Option<Self>> {
        let path = io.volume.path();
        let mut others = io.volume.names().at(path)?;
        let current = current.map(
            |SnapshotFileRecord {
                 number,
                 len,
                 checksum,
             }| {
                let file = SnapshotFile::new(io.clone(), number, true);
                Self {
                    file,
                    len,
                    checksum,
                }
            },
        );
        if let Some(current) = &current {
            let (name, path) = (name(current.file.number), &current.file.path);
            others.retain(|other| *other != name);
            let file = current.file.open_to_read()?;
            let mut whole = crc32fast::Hasher::new();
            for block in 0..current.len.div_ceil(BLOCK) {
                whole.update(&current.read_block(&*file, block)?);
            }
            if whole.finalize() != current.checksum {
                return Err(StorageError::corrupt(
                    path,
                    "it has blocks of another snapshot",
                ));
            }
        }
        for name in others.iter().filter(|name| is_name(name)) {
            // The previous user of the storage may be removing it too.
            let _ = io.volume.remove(name);
        }
        Ok(current)
    }

    pub(crate) fn len(&self) -> u64 {
        self.len
    }

    /// Returns the CRC-32 of the data.
    pub(crate) fn checksum(&self) -> u32 {
        self.checksum
    }

    /// Returns the error of a read that has failed.
    pub(crate) fn damage(&self) -> Option<StorageError> {
        self.file.damage.get().cloned()
    }

    /// Reads `max_len` bytes, or all up to the end.
    pub(crate) async fn read_at(&self, offset: u64, max_len: usize) -> Result<Vec<u8>> {
        let (reader, path) = (self.reader_at(offset), self.file.path.clone());
        let read = move || {
            let mut data = Vec::new();
            io::copy(&mut io::Read::take(reader, max_len as u64), &mut data).at(&path)?;
            Ok(data)
        };
        self.file.io.run(read).await
    }

    /// Returns a buffered reader of all data, which blocks.
    pub(crate) fn reader(&self) -> impl io::Read + io::Seek + Send + use<> {
        self.reader_at(0)
    }

    fn reader_at(&self, offset: u64) -> Reader {
        Reader {
            snapshot: self.clone(),
            open: None,
            offset,
            block: None,
        }
    }

    /// Returns this snapshot if it is on the volume of `io`, or else a copy that is.
    pub(super) async fn on(&self, io: &Io) -> Result<Self> {
        if Arc::ptr_eq(&self.file.io.volume, &io.volume) {
            return Ok(self.clone());
        }
        let (mut reader, mut writer) = (self.reader(), SnapshotWriter::new(io.clone()));
        let copy = move || {
            io::copy(&mut reader, &mut writer).at(&writer.file.path)?;
            writer.finish_blocking()
        };
        io.run(copy).await
    }

    pub(super) fn record(&self) -> SnapshotFileRecord {
        SnapshotFileRecord {
            number: self.file.number,
            len: self.len,
            checksum: self.checksum,
        }
    }

    /// Lets the file outlive its users, as it must while the database may refer to it.
    pub(super) fn keep(&self, kept: bool) {
        self.file.kept.store(kept, Ordering::Relaxed);
    }

    fn read_block(&self, file: &dyn File, block: u64) -> Result<Vec<u8>> {
        let (at, len) = (
            block * (BLOCK + CHECKSUM),
            BLOCK.min(self.len - block * BLOCK),
        );
        let mut data = vec![0; (len + CHECKSUM) as usize];
        file.read(at, &mut data).at(&self.file.path)?;
        if data.split_off(len as usize) != block_checksum(block, &data) {
            let damage = format!("the block at byte {at} is damaged");
            return Err(StorageError::corrupt(&self.file.path, damage));
        }
        Ok(data)
    }
}

impl fmt::Debug for StoredSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("StoredSnapshot")
            .field(&self.file.path)
            .finish()
    }
}

struct Reader {
    open: Option<Box<dyn File>>,
    snapshot: StoredSnapshot,
    offset: u64,
    block: Option<(u64, Vec<u8>)>,
}

impl io::Seek for Reader {
    fn seek(&mut self, position: io::SeekFrom) -> io::Result<u64> {
        let offset = match position {
            io::SeekFrom::Start(offset) => Some(offset),
            io::SeekFrom::Current(distance) => self.offset.checked_add_signed(distance),
            io::SeekFrom::End(distance) => self.snapshot.len.checked_add_signed(distance),
        };
        self.offset = offset.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.offset)
    }
}

impl io::Read for Reader {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.offset >= self.snapshot.len {
            return Ok(0);
        }
        let wanted = self.offset / BLOCK;
        let note = |error: &StorageError| drop(self.snapshot.file.damage.set(error.clone()));
        // A process that is out of file descriptors has no damaged file.
        let note_loss = |error: &StorageError| {
            if is_corrupt(error) {
                note(error);
            }
        };
        let file = match &mut self.open {
            Some(file) => file,
            none => none.insert(self.snapshot.file.open_to_read().inspect_err(note_loss)?),
        };
        let data = match &mut self.block {
            Some((block, data)) if *block == wanted => data,
            other => {
                let data = self
                    .snapshot
                    .read_block(&**file, wanted)
                    .inspect_err(note)?;
                &mut other.insert((wanted, data)).1
            }
        };
        let count = (&data[(self.offset % BLOCK) as usize..]).read(out)?;
        self.offset += count as u64;
        Ok(count)
    }
}
