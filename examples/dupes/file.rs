//! A file in the pipeline.

use std::io;
use std::path::{Path, PathBuf};

use walkdir::Metadata;

/// A file that was found.
#[derive(Debug)]
pub(crate) struct File {
    /// A number for each file, not for each name: a hard link has the number of its file.
    pub(crate) number: usize,
    pub(crate) path: PathBuf,
    pub(crate) size: u64,
}

/// An identifier that all names of a file share.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Identity(#[cfg(unix)] (u64, u64), #[cfg(not(unix))] PathBuf);

impl Identity {
    /// Device and inode.
    #[cfg(unix)]
    pub(crate) fn of(_: &Path, metadata: &Metadata) -> io::Result<Identity> {
        use walkdir::os::unix::MetadataExt;
        Ok(Identity((metadata.dev(), metadata.ino())))
    }

    /// The canonical path. Hard links count as different files.
    #[cfg(not(unix))]
    pub(crate) fn of(path: &Path, _: &Metadata) -> io::Result<Identity> {
        Ok(Identity(path.canonicalize()?))
    }
}
