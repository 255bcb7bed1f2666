//! One file: the bytes that reads see, the bytes that are durable, and the changes between the two.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;

use crate::sim::models::up_to;

const SECTOR: usize = 512;

#[derive(Default)]
pub(super) struct File {
    pub(super) visible: Vec<u8>,
    /// True if the file has no name. It is kept while a crash can bring a name back.
    pub(super) removed: bool,
    durable: Vec<u8>,
    unsynced: VecDeque<(u64, Change)>,
}

pub(super) enum Change {
    Write(usize, Vec<u8>),
    Resize(usize),
}

impl File {
    pub(super) fn change(&mut self, number: u64, change: Change) {
        change.apply(&mut self.visible);
        self.unsynced.push_back((number, change));
    }

    /// Makes the changes durable, up to the one with the number `last`.
    pub(super) fn sync(&mut self, last: u64) {
        let count = self.unsynced.partition_point(|(number, _)| *number <= last);
        for (_, change) in self.unsynced.drain(..count) {
            change.apply(&mut self.durable);
        }
    }

    /// Like `sync`, but keeps the first changes, and loses, tears or keeps the later ones. Returns
    /// a phrase for each change that was not kept.
    pub(super) fn sync_partly(&mut self, last: u64, random: &mut fastrand::Rng) -> Vec<String> {
        let count = self.unsynced.partition_point(|(number, _)| *number <= last);
        let whole = up_to(random, count);
        let (whole, begun) = match random.u8(..3) {
            0 => (0, 0),
            1 => (whole, whole + 1),
            _ => (whole, count),
        };
        let mut damage = Vec::new();
        for (position, (_, change)) in self.unsynced.drain(..count).enumerate() {
            if position < whole || (position > whole && position < begun && random.bool()) {
                change.apply(&mut self.durable);
            } else if let Change::Write(offset, bytes) = &change
                && position < begun
                && random.bool()
            {
                tear(&mut self.durable, *offset, bytes, random);
                damage.push(format!("tears {change}"));
            } else {
                damage.push(format!("loses {change}"));
            }
        }
        damage
    }

    pub(super) fn lose_power(&mut self, random: &mut fastrand::Rng) -> Vec<String> {
        let damage = self.sync_partly(u64::MAX, random);
        self.visible.clone_from(&self.durable);
        damage
    }
}

impl Change {
    fn apply(&self, file: &mut Vec<u8>) {
        match self {
            Change::Resize(size) => file.resize(*size, 0),
            Change::Write(offset, bytes) => write(file, *offset, bytes),
        }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Change::Resize(size) => write!(f, "the size {size}"),
            Change::Write(at, bytes) => write!(f, "the write at {at}..{}", at + bytes.len()),
        }
    }
}

fn write(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset + bytes.len();
    file.resize(file.len().max(end), 0);
    file[offset..end].copy_from_slice(bytes);
}

/// Applies some sectors of a write, or its bytes before or behind a random one.
fn tear(file: &mut Vec<u8>, offset: usize, bytes: &[u8], random: &mut fastrand::Rng) {
    let end = offset + bytes.len();
    if file.len() < end && random.bool() {
        // The size reached the disk before the data.
        let grown = file.len().max(offset);
        file.resize(end, 0);
        if random.bool() {
            file[grown..].fill_with(|| random.u8(..));
        }
    }
    let mut keep = |part: Range<usize>| {
        write(
            file,
            part.start,
            &bytes[part.start - offset..part.end - offset],
        );
    };
    let sectors = offset / SECTOR..end.div_ceil(SECTOR);
    if sectors.len() > 1 && random.bool() {
        let odds = 2 + up_to(random, sectors.len() - 2) as u64;
        for sector in sectors.filter(|_| random.u64(..odds) > 0) {
            keep(offset.max(sector * SECTOR)..end.min((sector + 1) * SECTOR));
        }
        return;
    }
    let cut = offset + up_to(random, bytes.len());
    match random.u8(..4) {
        0 => keep(cut..end),
        _ => keep(offset..cut),
    }
}
