//! The file of a backup: a header, and the data of a snapshot. All calls block.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::error::{At, Result, StorageError};
use super::records::{MAX_HEADER, SnapshotMetaRecord, header, parse_header};
use super::snapshot::{SnapshotWriter, StoredSnapshot};
use super::volume::sync_parent;

/// The last version that changed backups, so that older releases can restore them.
const FORMAT: u32 = 1;
const KIND: &str = "zctor-raft backup";

#[derive(Serialize, Deserialize)]
struct Header {
    meta: SnapshotMetaRecord,
    len: u64,
    checksum: u32,
}

/// Writes a backup under a name with `random` in it, and then replaces the file at `path`.
pub(super) fn write(
    path: &Path,
    random: u64,
    meta: SnapshotMetaRecord,
    snapshot: &StoredSnapshot,
) -> Result<()> {
    let unfinished = path.with_added_extension(format!("{random:016x}.new"));
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options
        .write(true)
        .create_new(true)
        .open(&unfinished)
        .at(path)?;
    let (len, checksum) = (snapshot.len(), snapshot.checksum());
    let write = || {
        file.write_all(&header(
            KIND,
            FORMAT,
            &Header {
                meta,
                len,
                checksum,
            },
        ))?;
        io::copy(&mut snapshot.reader(), &mut file)?;
        file.sync_all()?;
        fs::rename(&unfinished, path)?;
        sync_parent(path)
    };
    write()
        .inspect_err(|_| drop(fs::remove_file(&unfinished)))
        .at(path)
}

/// Copies the data of a backup to `writer`, and verifies it.
pub(super) fn read(
    path: &Path,
    mut writer: SnapshotWriter,
) -> Result<(SnapshotMetaRecord, StoredSnapshot)> {
    let (file, mut head) = (File::open(path).at(path)?, Vec::new());
    (&file)
        .take(MAX_HEADER as u64)
        .read_to_end(&mut head)
        .at(path)?;
    let (header, _, start) = parse_header::<Header>(KIND, &head, path)?;
    let mut data = head[start..].chain(file).take(header.len);
    let len = io::copy(&mut data, &mut writer).at(path)?;
    if len < header.len {
        let damage = format!(
            "the file is cut short, after {len} of {} bytes of data",
            header.len
        );
        return Err(StorageError::corrupt(path, damage));
    }
    let snapshot = writer.finish_blocking()?;
    if snapshot.checksum() != header.checksum {
        return Err(StorageError::corrupt(path, "its data is damaged"));
    }
    Ok((header.meta, snapshot))
}
