//! The file that tells a torn commit from a corrupted one.
//!
//! redb and the journal drop a last commit whose checksums fail. That is right for a torn
//! commit, and loses data if the commit was acknowledged. The mark names the last commit, and is
//! written before it and after its sync. It has no sync of its own, so it may be old or torn after
//! a power loss, but it never claims too much.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::error::{At, Result, StorageError};
use super::records::{State, after, seal, unseal};
use super::volume::{File, Volume};

pub(super) const MARK: &str = "mark";
/// The size of the file. It is constant, so a write needs no new space.
const LEN: usize = 32;

pub(super) struct Mark {
    file: Box<dyn File>,
    path: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Record {
    commit: u64,
    next_index: u64,
    synced: bool,
}

impl Mark {
    pub(super) fn open(volume: &dyn Volume) -> Result<Self> {
        let path = volume.path().join(MARK);
        let file = volume.open(MARK).at(&path)?;
        Ok(Self { file, path })
    }

    pub(super) fn is_empty(&self) -> Result<bool> {
        Ok(self.file.len().at(&self.path)? == 0)
    }

    pub(super) fn write(&self, state: &State, synced: bool) -> Result<()> {
        let (commit, next_index) = (state.commit, after(state.last));
        let mut bytes = seal(&Record {
            commit,
            next_index,
            synced,
        });
        bytes.resize(LEN, 0);
        match self.file.write(0, &bytes).at(&self.path) {
            // A copy-on-write file system needs space even here. The old mark stays true.
            Err(StorageError::Full { .. }) => Ok(()),
            other => other,
        }
    }

    pub(super) fn sync(&self) -> Result<()> {
        self.file.sync().at(&self.path)
    }

    /// Fails if the log has lost a synced commit. Returns true if it has lost an unfinished one.
    pub(super) fn check(&self, state: &State, volume: &Path) -> Result<bool> {
        let bytes = self.file.head(LEN).at(&self.path)?;
        let Some((mark, _)) = unseal::<Record>(&bytes) else {
            return Ok(false);
        };
        let synced = mark.commit.saturating_sub(u64::from(!mark.synced));
        if state.commit < synced {
            let damage = format!(
                "the tail of its log is lost: write {synced} was acknowledged, but write {} is \
                 the last intact one, and the log ends before index {} instead of {}",
                state.commit,
                after(state.last),
                mark.next_index,
            );
            return Err(StorageError::corrupt(volume, damage));
        }
        Ok(state.commit < mark.commit)
    }
}
