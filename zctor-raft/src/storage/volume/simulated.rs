//! The files of one group on the disk of a simulated node.

use std::io;
use std::path::Path;

use futures_util::future::BoxFuture;
use zctor::extend::Services;
use zctor::sim::{DiskFile, SimNode};

use super::{Claim, File, Volume};

pub(crate) struct Simulated {
    node: SimNode,
    prefix: String,
}

impl Simulated {
    pub(crate) fn new(node: &SimNode, group: &str) -> Self {
        let (node, prefix) = (node.clone(), format!("{group}/"));
        Self { node, prefix }
    }

    fn name(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }
}

impl Volume for Simulated {
    fn path(&self) -> &Path {
        Path::new(&self.prefix)
    }

    fn claim(&self) -> io::Result<Option<Claim>> {
        // Like the lock of a file, a name in the node's system ends with the process.
        let reserved = self.node.system().reserve_service_name(&self.name("lock"));
        Ok(reserved.map(|name| Box::new(name) as _))
    }

    fn names(&self) -> io::Result<Vec<String>> {
        let all = self.node.disk().files();
        let ours = all
            .iter()
            .filter_map(|name| name.strip_prefix(&self.prefix));
        Ok(ours.map(String::from).collect())
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(self.node.disk().open(&self.name(name))?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.node.disk().rename(&self.name(from), &self.name(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.node.disk().remove(&self.name(name))
    }

    fn sync(&self) -> io::Result<()> {
        self.node.disk().sync_now()
    }

    fn delay(&self) -> Option<BoxFuture<'static, io::Result<()>>> {
        // The sync of an empty file takes the disk's time, and makes nothing durable.
        let empty = self.node.disk().open(&self.name("lock"));
        Some(Box::pin(async move { empty?.sync().await }))
    }

    /// Returns a small size, so that short runs also read entries from the disk.
    fn cache_bytes(&self) -> u64 {
        2048
    }

    /// Returns a small size, so that short runs have checkpoints.
    fn journal_bytes(&self) -> u64 {
        4096
    }
}

impl File for DiskFile {
    fn len(&self) -> io::Result<u64> {
        self.size()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.set_size(len)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        match self.read_at(offset, out)? == out.len() {
            true => Ok(()),
            false => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.write_at(offset, bytes)
    }

    fn sync(&self) -> io::Result<()> {
        self.sync_now()
    }
}
