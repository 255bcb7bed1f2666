//! The disk of a node: its directory, files, capacity and planned faults.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::sim::models::directory::{Directory, NameChange};
use crate::sim::models::file::{Change, File};
use crate::sim::models::{draw, up_to};

/// The most lost or torn changes that one line of the trace lists.
const MAX_LISTED: usize = 16;

pub(crate) struct DiskState {
    directory: Directory,
    files: BTreeMap<u64, File>,
    /// The latest number that a file or a change was given.
    pub(crate) sequence: u64,
    pub(crate) capacity: usize,
    used: usize,
    pub(crate) sync_delay: RangeInclusive<Duration>,
    pub(crate) faults: Faults,
    pub(crate) operations: u64,
    /// Lines for the caller to add to the trace.
    pub(crate) notes: Vec<String>,
    random: fastrand::Rng,
}

#[derive(Default)]
pub(crate) struct Faults {
    /// The value of `operations` at which the next operation cuts the power.
    pub(crate) crash_at: Option<u64>,
    pub(crate) fail_write: bool,
    pub(crate) fail_sync: bool,
}

impl DiskState {
    pub(crate) fn new(random: fastrand::Rng) -> DiskState {
        DiskState {
            directory: Directory::default(),
            files: BTreeMap::new(),
            sequence: 0,
            capacity: 1 << 30,
            used: 0,
            sync_delay: Duration::from_millis(1)..=Duration::from_millis(5),
            faults: Faults::default(),
            operations: 0,
            notes: Vec::new(),
            random,
        }
    }

    /// Counts an operation, or returns false if the power is cut in its place.
    pub(crate) fn begin_operation(&mut self) -> bool {
        let goes_on = self
            .faults
            .crash_at
            .take_if(|at| *at == self.operations)
            .is_none();
        self.operations += u64::from(goes_on);
        goes_on
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.directory.visible.keys().cloned().collect()
    }

    pub(crate) fn find(&self, name: &str) -> io::Result<u64> {
        let missing = || io::Error::new(ErrorKind::NotFound, format!("there is no file {name:?}"));
        self.directory
            .visible
            .get(name)
            .copied()
            .ok_or_else(missing)
    }

    pub(crate) fn create(&mut self, name: &str) -> u64 {
        let file = self.sequence + 1;
        self.files.insert(file, File::default());
        self.change_name(NameChange::Create(name.into(), file));
        file
    }

    pub(crate) fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.find(from)?;
        self.change_name(NameChange::Rename(from.into(), to.into()));
        Ok(())
    }

    pub(crate) fn remove(&mut self, name: &str) -> io::Result<()> {
        self.find(name)?;
        self.change_name(NameChange::Remove(name.into()));
        Ok(())
    }

    fn change_name(&mut self, change: NameChange) {
        self.sequence += 1;
        let removed = self.directory.change(self.sequence, change);
        if let Some(file) = removed.and_then(|file| self.files.get_mut(&file)) {
            file.removed = true;
            self.used -= std::mem::take(&mut file.visible).len();
        }
    }

    fn file(&mut self, file: u64) -> io::Result<&mut File> {
        let removed = || io::Error::new(ErrorKind::NotFound, "the file was removed");
        self.files
            .get_mut(&file)
            .filter(|file| !file.removed)
            .ok_or_else(removed)
    }

    pub(crate) fn bytes(&mut self, file: u64) -> io::Result<&[u8]> {
        Ok(&self.file(file)?.visible)
    }

    /// Returns the size to which a file can grow.
    fn size_limit(&mut self, file: u64) -> io::Result<usize> {
        Ok(self.bytes(file)?.len() + self.capacity.saturating_sub(self.used))
    }

    pub(crate) fn write(&mut self, file: u64, offset: usize, bytes: &[u8]) -> io::Result<()> {
        self.file(file)?;
        if std::mem::take(&mut self.faults.fail_write) {
            let count = up_to(&mut self.random, bytes.len());
            self.notes
                .push(format!("a write at {offset} fails after {count} bytes"));
            self.write(file, offset, &bytes[..count])?;
            return Err(io::Error::other("the simulated disk has failed to write"));
        }
        let fits = self
            .size_limit(file)?
            .saturating_sub(offset)
            .min(bytes.len());
        if fits > 0 {
            self.change(file, Change::Write(offset, bytes[..fits].to_vec()))?;
        }
        match fits == bytes.len() {
            true => Ok(()),
            false => Err(ErrorKind::StorageFull.into()),
        }
    }

    pub(crate) fn resize(&mut self, file: u64, size: usize) -> io::Result<()> {
        if size > self.size_limit(file)? {
            return Err(ErrorKind::StorageFull.into());
        }
        self.change(file, Change::Resize(size))
    }

    fn change(&mut self, file: u64, change: Change) -> io::Result<()> {
        self.sequence += 1;
        let (number, others) = (self.sequence, self.used - self.bytes(file)?.len());
        let file = self.file(file)?;
        file.change(number, change);
        self.used = others + file.visible.len();
        Ok(())
    }

    pub(crate) fn draw_sync_delay(&mut self) -> Duration {
        draw(&mut self.random, &self.sync_delay)
    }

    /// Makes the changes of a file durable, up to the one with the number `last`.
    pub(crate) fn sync_file(&mut self, file: u64, last: u64) -> io::Result<()> {
        self.file(file)?;
        if let Err(error) = self.check_sync() {
            let random = &mut self.random.fork();
            let damage = self.file(file)?.sync_partly(last, random);
            self.note("the failed sync", damage);
            return Err(error);
        }
        self.file(file)?.sync(last);
        Ok(())
    }

    /// Like `sync_file`, but for the changes of names.
    pub(crate) fn sync_directory(&mut self, last: u64) -> io::Result<()> {
        self.check_sync()?;
        for file in self.directory.sync(last) {
            self.files.remove(&file);
        }
        Ok(())
    }

    fn check_sync(&mut self) -> io::Result<()> {
        if !std::mem::take(&mut self.faults.fail_sync) {
            return Ok(());
        }
        self.notes.push("a sync fails".into());
        Err(io::Error::other("the simulated disk has failed to sync"))
    }

    pub(crate) fn lose_power(&mut self) {
        let damage = self.directory.lose_power(&mut self.random);
        self.note("the directory", damage);
        let mut files = std::mem::take(&mut self.files);
        for (name, id) in self.directory.visible.clone() {
            let mut file = files
                .remove(&id)
                .expect("a file stays until its removal is durable");
            file.removed = false;
            let damage = file.lose_power(&mut self.random);
            self.note(&format!("the file {name:?}"), damage);
            self.files.insert(id, file);
        }
        self.used = self.files.values().map(|file| file.visible.len()).sum();
    }

    fn note(&mut self, subject: &str, mut damage: Vec<String>) {
        if damage.len() > MAX_LISTED {
            let more = damage.drain(MAX_LISTED..).count();
            damage.push(format!("and {more} more"));
        }
        if !damage.is_empty() {
            self.notes.push(format!("{subject} {}", damage.join(", ")));
        }
    }
}
