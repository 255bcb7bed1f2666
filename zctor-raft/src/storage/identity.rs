//! The file that names the format and the owner of a storage. It is the last one to be created.

use serde::{Deserialize, Serialize};

use super::error::{At, Result, StorageError};
use super::records::{FORMAT, MAX_HEADER, header, parse_header};
use super::volume::Volume;

pub(super) const IDENTITY: &str = "identity";
const UNFINISHED: &str = "identity.new";
const KIND: &str = "zctor-raft replica";

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) member: u64,
    pub(super) group: String,
    pub(super) node: String,
}

impl Identity {
    /// Creates the file atomically.
    pub(super) fn write(&self, volume: &dyn Volume) -> Result<()> {
        let write = || {
            let file = volume.open(UNFINISHED)?;
            file.set_len(0)?;
            file.write(0, &header(KIND, FORMAT, self))?;
            file.sync()?;
            volume.sync()?;
            volume.rename(UNFINISHED, IDENTITY)
        };
        write().at(&volume.path().join(IDENTITY))
    }

    /// Returns the stored member id and format, if the stored names are those of `self`.
    pub(super) fn stored(&self, volume: &dyn Volume) -> Result<(u64, u32)> {
        let path = volume.path().join(IDENTITY);
        let bytes = volume
            .open(IDENTITY)
            .and_then(|file| file.head(MAX_HEADER))
            .at(&path)?;
        let (
            Self {
                member,
                group,
                node,
            },
            format,
            _,
        ) = parse_header(KIND, &bytes, &path)?;
        if group != self.group || node != self.node {
            let path = volume.path().into();
            return Err(StorageError::OtherReplica { path, group, node });
        }
        Ok((member, format))
    }
}
