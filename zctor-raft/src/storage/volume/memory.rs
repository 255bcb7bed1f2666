//! Files in memory.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read};
use std::path::Path;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;

use super::{Claim, File, Volume};

#[derive(Default)]
pub(crate) struct Memory {
    files: Mutex<BTreeMap<String, MemoryFile>>,
    in_use: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Clone, Default)]
struct MemoryFile(Arc<Mutex<Vec<u8>>>);

impl Volume for Memory {
    fn path(&self) -> &Path {
        Path::new("(memory)")
    }

    fn claim(&self) -> io::Result<Option<Claim>> {
        let guard = Arc::clone(&self.in_use).try_lock_owned().ok();
        Ok(guard.map(|guard| Box::new(guard) as _))
    }

    fn names(&self) -> io::Result<Vec<String>> {
        Ok(lock(&self.files).keys().cloned().collect())
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(
            lock(&self.files).entry(name.into()).or_default().clone(),
        ))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut files = lock(&self.files);
        let file = files.remove(from).ok_or(ErrorKind::NotFound)?;
        files.insert(to.into(), file);
        Ok(())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        lock(&self.files).remove(name).ok_or(ErrorKind::NotFound)?;
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        Ok(())
    }
}

fn position(offset: u64) -> io::Result<usize> {
    offset.try_into().map_err(|_| ErrorKind::OutOfMemory.into())
}

impl File for MemoryFile {
    fn len(&self) -> io::Result<u64> {
        Ok(lock(&self.0).len() as u64)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let mut file = lock(&self.0);
        file.resize(position(len)?, 0);
        file.shrink_to_fit();
        Ok(())
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        lock(&self.0)
            .get(position(offset)?..)
            .unwrap_or_default()
            .read_exact(out)
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut file = lock(&self.0);
        let mut cursor = io::Cursor::new(&mut *file);
        cursor.set_position(offset);
        io::Write::write_all(&mut cursor, bytes)
    }

    fn sync(&self) -> io::Result<()> {
        Ok(())
    }
}
