//! Prepares a storage for the restart of a replica that has failed in this process.
//!
//! After a failed sync the kernel keeps the pages, marks them as clean, and reports success for the next sync. So
//! the files can show writes that the disk does not have, and a replica that opened them again would acknowledge
//! those. A copy that is synced has on the disk whatever was read.

use std::io;

use zctor::System;

use super::blocking::Io;
use super::database::{COPY, LOG, lock_log};
use super::error::{At, Result, StorageError};
use super::identity::{IDENTITY, Identity};
use super::journal::{JOURNAL, PAGE};
use super::location::Storage;
use super::volume::{File, Volume};
use crate::types::MemberId;

const CHUNK: u64 = 1 << 20;

/// Checks that `storage` still belongs to `member`, so that no empty one is created in its place. If a sync may have failed,
/// it also replaces the journal and the log by copies.
pub(crate) async fn renew(
    storage: &Storage,
    system: &System,
    (group, node, member): (&str, &str, MemberId),
    had_io_error: bool,
) -> Result<()> {
    let (system, volume) = (system.unowned(), storage.volume(group));
    let (group, node) = (group.to_owned(), node.to_owned());
    let (io, identity) = (
        Io {
            system,
            volume: volume.clone(),
        },
        Identity {
            member,
            group,
            node,
        },
    );
    io.run(move || {
        check_owner(&*volume, &identity)?;
        if had_io_error {
            let path = volume.path();
            let claim = volume.claim().at(path)?;
            let _claim = claim.ok_or_else(|| StorageError::InUse { path: path.into() })?;
            let log = lock_log(&*volume)?;
            let journal = volume.open(JOURNAL).at(&path.join(JOURNAL))?;
            replace(&*volume, JOURNAL, journal)?;
            // It comes last, because the volume refuses all calls once its log is replaced.
            replace(&*volume, LOG, log)?;
        }
        Ok(())
    })
    .await
}

fn check_owner(volume: &dyn Volume, identity: &Identity) -> Result<()> {
    let names = volume.names().at(volume.path())?;
    let has = |name: &str| names.iter().any(|it| it == name);
    if has(IDENTITY) && has(LOG) && has(JOURNAL) && identity.stored(volume)?.0 == identity.member {
        return Ok(());
    }
    let text = "the directory no longer has the files of this replica. Move them back, or replace the member";
    Err(io::Error::other(text)).at(volume.path())
}

fn replace(volume: &dyn Volume, name: &str, file: Box<dyn File>) -> Result<()> {
    let copy = || {
        let (copy, len) = (volume.open(COPY)?, file.len()?);
        copy.set_len(0)?;
        for offset in (0..len).step_by(CHUNK as usize) {
            let mut bytes = vec![0; CHUNK.min(len - offset) as usize];
            file.read(offset, &mut bytes)?;
            // The copy is written page by page, like a new journal. After larger writes Linux may cache the file in
            // larger units, which makes each later sync slower.
            for (at, page) in (offset..).step_by(PAGE).zip(bytes.chunks(PAGE)) {
                copy.write(at, page)?;
            }
        }
        copy.sync()?;
        drop((copy, file));
        volume.sync()?;
        volume.rename(COPY, name)
    };
    let free_space = |_: &_| drop(volume.remove(COPY));
    copy().inspect_err(free_space).at(&volume.path().join(name))
}
