//! The write-ahead log of the commits that redb does not have yet.
//!
//! A commit of redb writes some eight pages in several places. A journal commit overwrites the
//! next sectors of a file of constant size, so its sync has one page to write and no metadata. When
//! the file is full, a *checkpoint* moves its commits into redb, and it is used again from the start.
//!
//! Each sector has the number of its commit and a checksum. So a sector of an earlier pass is never
//! taken for a new one, whatever its payload, and intact commits are found behind a damaged one.

use std::path::PathBuf;

use super::error::{At, Result, StorageError};
use super::records::{Change, State, seal, unseal};
use super::volume::{File, Volume};

pub(super) const JOURNAL: &str = "journal";
const SECTOR: usize = 512;
/// The bytes of a sector between its number and its checksum.
const PAYLOAD: usize = SECTOR - size_of::<u64>() - size_of::<u32>();
/// The size of one write when the file is created. After larger ones Linux may cache it in larger
/// units than pages, and each sync has more to do.
pub(super) const PAGE: usize = 4096;
/// The most bytes that are read of a file, which is far more than a release writes.
const MAX_LEN: usize = 64 << 20;

pub(super) struct Journal {
    file: Box<dyn File>,
    path: PathBuf,
    len: u64,
    /// The offset of the next commit.
    end: u64,
    /// The changes since the last checkpoint.
    changes: Vec<Change>,
}

/// Returns the number and the payload of a sector. None if it is damaged or unused.
fn parse(sector: &[u8]) -> Option<(u64, &[u8])> {
    let (covered, checksum) = sector.split_last_chunk()?;
    let (commit, payload) = covered.split_first_chunk()?;
    (crc32fast::hash(covered).to_le_bytes() == *checksum)
        .then_some((u64::from_le_bytes(*commit), payload))
}

fn to_sectors(commit: u64, record: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(record.len().div_ceil(PAYLOAD) * SECTOR);
    for payload in record.chunks(PAYLOAD) {
        let start = bytes.len();
        bytes.extend(commit.to_le_bytes());
        bytes.extend(payload);
        bytes.resize(bytes.len() + PAYLOAD - payload.len(), 0);
        bytes.extend(crc32fast::hash(&bytes[start..]).to_le_bytes());
    }
    bytes
}

impl Journal {
    /// Creates an empty journal. It is filled with zeros, so that commits need no new space.
    pub(super) fn create(volume: &dyn Volume) -> Result<()> {
        let create = || {
            let file = volume.open(JOURNAL)?;
            file.set_len(0)?;
            for offset in (0..volume.journal_bytes()).step_by(PAGE) {
                file.write(offset, &[0; PAGE])?;
            }
            file.sync()
        };
        let free_space = |_: &_| drop(volume.remove(JOURNAL));
        create()
            .inspect_err(free_space)
            .at(&volume.path().join(JOURNAL))
    }

    pub(super) fn open(volume: &dyn Volume) -> Result<Self> {
        let path = volume.path().join(JOURNAL);
        let file = volume.open(JOURNAL).at(&path)?;
        // A killed process may have left a commit that is readable, and not yet durable.
        file.sync().at(&path)?;
        let len = file.len().at(&path)?;
        if len < volume.journal_bytes() || len > MAX_LEN as u64 {
            return Err(StorageError::corrupt(&path, format!("it has {len} bytes")));
        }
        Ok(Self {
            file,
            path,
            len,
            end: 0,
            changes: Vec::new(),
        })
    }

    /// Reads the commits that follow `state`, which becomes that of the last one. Returns the
    /// offsets of the sectors of an unfinished commit.
    pub(super) fn replay(&mut self, state: &mut State) -> Result<Vec<u64>> {
        let bytes = self.file.head(MAX_LEN).at(&self.path)?;
        let sectors: Vec<_> = bytes
            .as_chunks::<SECTOR>()
            .0
            .iter()
            .map(|it| parse(it))
            .collect();
        loop {
            let rest = sectors.iter().skip(self.end as usize / SECTOR);
            let parts: Vec<_> = rest
                .map_while(|sector| Some(sector.filter(|it| it.0 == state.commit + 1)?.1))
                .collect();
            let Some(((changes, next), _)) = unseal::<(Vec<Change>, State)>(&parts.concat()) else {
                break;
            };
            self.end += (parts.len() * SECTOR) as u64;
            self.changes.extend(changes);
            *state = next;
        }
        let (mut unfinished, lost) = (Vec::new(), state.commit + 1);
        for (offset, sector) in (0..).step_by(SECTOR).zip(sectors) {
            match sector {
                Some((commit, _)) if commit > lost => {
                    let damage = format!(
                        "it has write {commit}, but write {lost} is damaged here or in the database"
                    );
                    return Err(StorageError::corrupt(&self.path, damage));
                }
                Some((commit, _)) if commit == lost => unfinished.push(offset),
                _ => {}
            }
        }
        Ok(unfinished)
    }

    /// Erases the sectors of an unfinished commit, whose number the next one gets.
    pub(super) fn erase(&mut self, offsets: &[u64]) -> Result<()> {
        for offset in offsets {
            match self.file.write(*offset, &[0; SECTOR]).at(&self.path) {
                // The next commit is a checkpoint then, which outdates the sectors.
                Err(StorageError::Full { .. }) => self.end = self.len,
                written => written?,
            }
        }
        self.file.sync_without_retry().at(&self.path)
    }

    /// Commits with one sync. Returns false if there is no room, so that a checkpoint is due.
    pub(super) fn append(&mut self, changes: &[Change], state: &State) -> Result<bool> {
        let room = self.len - self.end;
        if changes.iter().map(Change::size).sum::<u64>() > room {
            return Ok(false);
        }
        let bytes = to_sectors(state.commit, &seal(&(changes, state)));
        if bytes.len() as u64 > room {
            return Ok(false);
        }
        match self.file.write(self.end, &bytes).at(&self.path) {
            // A copy-on-write file system needs space even here.
            Err(StorageError::Full { .. }) => return Ok(false),
            written => written?,
        }
        self.file.sync_without_retry().at(&self.path)?;
        self.end += bytes.len() as u64;
        self.changes.extend_from_slice(changes);
        Ok(true)
    }

    /// Returns true if redb has all commits.
    pub(super) fn is_empty(&self) -> bool {
        self.end == 0
    }

    /// Returns the index of the first entry that redb does not have.
    pub(super) fn first_index(&self) -> Option<u64> {
        self.changes.iter().find_map(|change| match change {
            Change::Append(entry) => Some(entry.id.index),
            Change::RemoveFrom(_) => None,
        })
    }

    /// Takes the changes for a checkpoint, which must be durable before the next `append`.
    pub(super) fn take_changes(&mut self) -> Vec<Change> {
        self.end = 0;
        std::mem::take(&mut self.changes)
    }
}
