//! The files of a node. Each has the bytes that reads see, the bytes that are durable, and the
//! changes between the two.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::testing::sim::models::{draw, up_to};

pub(crate) struct DiskState {
    pub(crate) names: BTreeMap<String, u64>,
    files: BTreeMap<u64, File>,
    /// The latest number that a file or a change was given.
    pub(crate) sequence: u64,
    pub(crate) capacity: usize,
    used: usize,
    pub(crate) sync_delay: RangeInclusive<Duration>,
    random: fastrand::Rng,
}

#[derive(Default)]
struct File {
    visible: Vec<u8>,
    durable: Vec<u8>,
    unsynced: VecDeque<(u64, Change)>,
}

enum Change {
    Write(usize, Vec<u8>),
    Resize(usize),
}

impl Change {
    fn apply(&self, file: &mut Vec<u8>) {
        match self {
            Change::Resize(size) => file.resize(*size, 0),
            Change::Write(offset, bytes) => {
                let end = offset + bytes.len();
                file.resize(file.len().max(end), 0);
                file[*offset..end].copy_from_slice(bytes);
            }
        }
    }

    /// Applies the bytes of a write before or behind a random one.
    fn tear(self, file: &mut Vec<u8>, random: &mut fastrand::Rng) {
        let Change::Write(offset, mut head) = self else {
            return;
        };
        if random.bool() {
            // The size reached the disk before the data.
            file.resize(file.len().max(offset + head.len()), 0);
        }
        let tail = head.split_off(up_to(random, head.len()));
        match random.u8(..4) {
            0 => Change::Write(offset + head.len(), tail).apply(file),
            _ => Change::Write(offset, head).apply(file),
        }
    }
}

impl DiskState {
    pub(crate) fn new(random: fastrand::Rng) -> DiskState {
        DiskState {
            names: BTreeMap::new(),
            files: BTreeMap::new(),
            sequence: 0,
            capacity: 1 << 30,
            used: 0,
            sync_delay: Duration::from_millis(1)..=Duration::from_millis(5),
            random,
        }
    }

    pub(crate) fn open(&mut self, name: &str) -> u64 {
        *self.names.entry(name.to_owned()).or_insert_with(|| {
            self.sequence += 1;
            self.files.insert(self.sequence, File::default());
            self.sequence
        })
    }

    /// Gives a file another name, or removes it.
    pub(crate) fn rename(&mut self, from: &str, to: Option<&str>) -> io::Result<()> {
        let missing = || io::Error::new(ErrorKind::NotFound, format!("there is no file {from:?}"));
        let file = self.names.remove(from).ok_or_else(missing)?;
        let removed = to.map_or(Some(file), |to| self.names.insert(to.to_owned(), file));
        if let Some(removed) = removed.and_then(|file| self.files.remove(&file)) {
            self.used -= removed.visible.len();
        }
        Ok(())
    }

    fn file(&mut self, file: u64) -> io::Result<&mut File> {
        let removed = || io::Error::new(ErrorKind::NotFound, "the file was removed");
        self.files.get_mut(&file).ok_or_else(removed)
    }

    pub(crate) fn bytes(&mut self, file: u64) -> io::Result<&[u8]> {
        Ok(&self.file(file)?.visible)
    }

    /// Returns the size to which a file can grow.
    fn size_limit(&mut self, file: u64) -> io::Result<usize> {
        Ok(self.bytes(file)?.len() + self.capacity.saturating_sub(self.used))
    }

    pub(crate) fn write(&mut self, file: u64, offset: usize, bytes: &[u8]) -> io::Result<()> {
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
        change.apply(&mut file.visible);
        file.unsynced.push_back((number, change));
        self.used = others + file.visible.len();
        Ok(())
    }

    pub(crate) fn draw_sync_delay(&mut self) -> Duration {
        draw(&mut self.random, &self.sync_delay)
    }

    /// Makes the changes of a file durable, up to the one with the number `last`.
    pub(crate) fn sync(&mut self, file: u64, last: u64) -> io::Result<()> {
        let file = self.file(file)?;
        while let Some((_, change)) = file.unsynced.pop_front_if(|(number, _)| *number <= last) {
            change.apply(&mut file.durable);
        }
        Ok(())
    }

    /// Keeps the first unsynced changes of each file, and loses, tears or keeps the later ones.
    pub(crate) fn lose_power(&mut self) {
        let random = &mut self.random;
        for file in self
            .files
            .values_mut()
            .filter(|file| !file.unsynced.is_empty())
        {
            let count = file.unsynced.len();
            let whole = up_to(random, count);
            let (whole, begun) = match random.u8(..3) {
                0 => (0, 0),
                1 => (whole, whole + 1),
                _ => (whole, count),
            };
            for (place, (_, change)) in file.unsynced.drain(..).take(begun).enumerate() {
                if place < whole || (place > whole && random.bool()) {
                    change.apply(&mut file.durable);
                } else if random.bool() {
                    change.tear(&mut file.durable, random);
                }
            }
            file.visible.clone_from(&file.durable);
        }
        self.used = self.files.values().map(|file| file.visible.len()).sum();
    }
}
