//! The file of a backup: a header, and the data of a snapshot. All calls block.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use super::announcements::VERSIONS;
use super::database::LOG;
use super::error::{At, Result, StorageError};
use super::identity::IDENTITY;
use super::journal::JOURNAL;
use super::mark::MARK;
use super::records::{MAX_HEADER, SnapshotMetaRecord, header, parse_header};
use super::snapshot::{self, SnapshotWriter, StoredSnapshot};
use super::volume::{LOCK, sync_parent};

/// The last version that changed backups, so that older releases can restore them.
const FORMAT: u32 = 1;
const KIND: &str = "zctor-raft backup";
/// The age at which the leftover of a backup with another name is removed. A younger one may be
/// written by another machine, whose lock is not seen on every file system.
const ABANDONED_AFTER: Duration = Duration::from_secs(3600);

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
    now: SystemTime,
    meta: SnapshotMetaRecord,
    snapshot: &StoredSnapshot,
) -> Result<()> {
    check_not_of_replica(path).at(path)?;
    remove_leftovers(path, now);
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".{random:016x}.new"));
    let unfinished = path.with_file_name(name);
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options
        .write(true)
        .create_new(true)
        .open(&unfinished)
        .at(path)?;
    // Before the first byte, for `remove_leftovers`.
    let _ = file.try_lock();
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
        replace(&unfinished, path, || sync_parent(path))
    };
    write()
        .inspect_err(|_| drop(fs::remove_file(&unfinished)))
        .at(path)
}

/// Refuses a path at which the backup would replace a file of a replica.
fn check_not_of_replica(path: &Path) -> io::Result<()> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_reserved = [IDENTITY, JOURNAL, LOCK, LOG, MARK, VERSIONS].contains(&&*name)
        || snapshot::is_name(&name);
    if is_reserved && path.with_file_name(LOG).exists() {
        let text = "it is a file of a replica: give the backup another name";
        return Err(io::Error::new(io::ErrorKind::InvalidInput, text));
    }
    Ok(())
}

/// Renames a file durably. After an error, `path` has its earlier content.
fn replace(new: &Path, path: &Path, mut sync: impl FnMut() -> io::Result<()>) -> io::Result<()> {
    // Finds a folder that cannot be synced at all, which may have no hard links either.
    sync()?;
    let earlier = new.with_extension("zctor-old");
    let linked = fs::hard_link(path, &earlier);
    let replaced = fs::rename(new, path).and_then(|()| {
        sync().inspect_err(|_| match &linked {
            Ok(()) => drop(fs::rename(&earlier, path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => drop(fs::remove_file(path)),
            Err(_) => {}
        })
    });
    let _ = fs::remove_file(earlier);
    replaced
}

/// Removes the files that backups have left in the folder of `path` when their process was killed.
fn remove_leftovers(path: &Path, now: SystemTime) {
    let folder = std::path::absolute(path).ok();
    let Some(Ok(files)) = folder.as_deref().and_then(Path::parent).map(fs::read_dir) else {
        return;
    };
    for file in files.flatten() {
        let name = file.file_name();
        let Some(target) = name.to_str().and_then(target_of) else {
            continue;
        };
        let is_ours = path.file_name().is_some_and(|it| it == target);
        // The link to an earlier backup has that file's age, and no lock.
        let may_judge = is_ours || name.as_encoded_bytes().ends_with(b".new");
        if may_judge && is_abandoned(&file, is_ours, now).unwrap_or(false) {
            let _ = fs::remove_file(file.path());
        }
    }
}

/// Returns the name of the backup for which `write` or `replace` makes a file of this name.
fn target_of(name: &str) -> Option<&str> {
    let stem = name
        .strip_suffix(".new")
        .or(name.strip_suffix(".zctor-old"))?;
    let (target, random) = stem.rsplit_once('.')?;
    (random.len() == 16 && random.bytes().all(|it| it.is_ascii_hexdigit())).then_some(target)
}

fn is_abandoned(entry: &fs::DirEntry, is_ours: bool, now: SystemTime) -> io::Result<bool> {
    let metadata = entry.metadata()?;
    let age = now.duration_since(metadata.modified()?).unwrap_or_default();
    // An empty file may be about to be locked.
    let is_due = age > ABANDONED_AFTER || is_ours && metadata.len() > 0;
    if !metadata.is_file() || !is_due {
        return Ok(false);
    }
    let (mut file, mut start) = (File::open(entry.path())?, [0; KIND.len()]);
    if !is_ours {
        file.read_exact(&mut start)?;
    }
    let is_locked = matches!(file.try_lock_shared(), Err(fs::TryLockError::WouldBlock));
    Ok(!is_locked && (is_ours || start == KIND.as_bytes()))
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

#[cfg(test)]
mod tests {
    use super::super::tests::Scratch;
    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let files = fs::read_dir(folder).unwrap();
        let name = |it: io::Result<fs::DirEntry>| it.unwrap().file_name().into_string().unwrap();
        let mut names: Vec<_> = files.map(name).collect();
        names.sort();
        names
    }

    #[test]
    fn failed_sync_of_the_folder_keeps_the_earlier_file() {
        for (failing, earlier) in [1, 2, 3]
            .map(|it| [(it, None), (it, Some("earlier"))])
            .concat()
        {
            let scratch = Scratch::new();
            fs::create_dir(&scratch.0).unwrap();
            let (new, path) = (scratch.0.join("backup.1.new"), scratch.0.join("backup"));
            fs::write(&new, "new").unwrap();
            earlier.inspect(|it| fs::write(&path, it).unwrap());
            let mut syncs = 0;
            let result = replace(&new, &path, || {
                syncs += 1;
                match syncs == failing {
                    true => Err(io::Error::other("the disk has failed")),
                    false => Ok(()),
                }
            });
            assert_eq!(result.is_ok(), failing == 3);
            let expected = result.map_or(earlier, |()| Some("new"));
            assert_eq!(fs::read_to_string(&path).ok().as_deref(), expected);
            assert!(!names(&scratch.0).iter().any(|it| it.ends_with(".old")));
        }
    }

    #[test]
    fn only_abandoned_leftovers_are_removed() {
        let scratch = Scratch::new();
        fs::create_dir(&scratch.0).unwrap();
        let now = SystemTime::now();
        let create = |name: &str, content: &str, hours: u32| {
            let mut file = File::create(scratch.0.join(name)).unwrap();
            file.write_all(content.as_bytes()).unwrap();
            file.set_modified(now - ABANDONED_AFTER * hours).unwrap();
            file
        };
        let kept = [
            ("b", KIND, 2),
            ("b.000000000000000a.new", "", 0),
            ("b.1.new", KIND, 2),
            ("b.1759000000000000.old", KIND, 2),
            ("monday.000000000000000b.new", KIND, 0),
            (
                "notes.000000000000000c.new",
                "the notes of another program",
                2,
            ),
        ];
        for (name, content, hours) in kept {
            create(name, content, hours);
        }
        create("b.000000000000000d.new", KIND, 0);
        create("b.000000000000000e.zctor-old", KIND, 0);
        create("sunday.000000000000000f.new", KIND, 2);
        let in_use = create("b.0000000000000000.new", KIND, 0);
        in_use.lock().unwrap();
        remove_leftovers(&scratch.0.join("b"), now);
        assert_eq!(names(&scratch.0).len(), kept.len() + 1);
        // Closing is not enough while another test forks. On Windows `unlock` makes two calls, and
        // Wine fails the second with an unexpected code, so the removal below checks the result.
        let _ = in_use.unlock();
        drop(in_use);
        remove_leftovers(&scratch.0.join("b"), now);
        assert_eq!(names(&scratch.0), kept.map(|it| it.0));
    }
}
