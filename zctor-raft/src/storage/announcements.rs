//! The file with what the other members have last announced about their versions. All calls block.
//!
//! Safety does not depend on it: a file that is missing or torn counts as empty.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::error::{At, Result};
use super::records::{seal, unseal};
use super::volume::Volume;
use crate::types::MemberId;

pub(super) const VERSIONS: &str = "versions";
const UNFINISHED: &str = "versions.new";
/// The size of the largest file that is read. 32 members with large enums take a few MiB.
const LIMIT: usize = 64 << 20;

pub(crate) type Announcements = BTreeMap<MemberId, Bytes>;

pub(super) fn read(volume: &dyn Volume) -> Result<Announcements> {
    let path = volume.path();
    if !volume.names().at(path)?.iter().any(|it| it == VERSIONS) {
        return Ok(Announcements::new());
    }
    let bytes = volume
        .open(VERSIONS)
        .and_then(|it| it.head(LIMIT))
        .at(path)?;
    Ok(unseal(&bytes).map(|(all, _)| all).unwrap_or_default())
}

pub(super) fn write(volume: &dyn Volume, announcements: &Announcements) -> Result<()> {
    let bytes = seal(announcements);
    let write = || {
        let file = volume.open(UNFINISHED)?;
        file.write(0, &bytes)?;
        file.set_len(bytes.len() as u64)?;
        file.sync()?;
        drop(file);
        volume.rename(UNFINISHED, VERSIONS)?;
        volume.sync()
    };
    write().at(&volume.path().join(VERSIONS))
}
