//! The file with what the other members have last announced about their versions.
//!
//! Safety does not depend on it: a file that is missing or torn counts as empty.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::error::{At, Result};
use super::records::{seal, unseal};
use super::store::Store;
use crate::types::MemberId;

pub(super) const VERSIONS: &str = "versions";
const UNFINISHED: &str = "versions.new";
/// The size of the largest file that is read. 32 members with large enums take a few MiB.
const LIMIT: usize = 64 << 20;

pub(crate) type Announcements = BTreeMap<MemberId, Bytes>;

impl Store {
    pub(crate) async fn announcements(&self) -> Announcements {
        let io = &self.0.shared.io;
        let volume = io.volume.clone();
        let bytes = io.run(move || {
            let path = volume.path();
            if !volume.names().at(path)?.iter().any(|name| name == VERSIONS) {
                return Ok(Vec::new());
            }
            volume.open(VERSIONS).and_then(|it| it.head(LIMIT)).at(path)
        });
        let bytes = bytes.await.unwrap_or_default();
        unseal(&bytes).map(|(all, _)| all).unwrap_or_default()
    }

    pub(crate) async fn set_announcements(&self, announcements: &Announcements) -> Result<()> {
        let io = &self.0.shared.io;
        let (volume, bytes) = (io.volume.clone(), seal(announcements));
        io.run(move || {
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
        })
        .await
    }
}
