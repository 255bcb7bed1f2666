//! [`Spool`]: a saved state in memory, on its way to the disk.

use std::io::{self, Write};

/// The capacity of the first chunk, which is enough for most states.
const FIRST_CHUNK: usize = 64 << 10;
/// The capacity of the other chunks. glibc returns a block to the operating system for certain
/// only if it has more than 32 MiB. The unused rest of a chunk is never resident.
const CHUNK: usize = 33 << 20;

/// Bytes in chunks. A single `Vec` would need its memory twice whenever the allocator moves it to
/// let it grow.
#[derive(Default)]
pub(super) struct Spool(Vec<Vec<u8>>);

impl Spool {
    /// Writes all bytes, and frees each chunk as soon as it is written.
    pub(super) fn drain_to(self, out: &mut dyn Write) -> io::Result<()> {
        let mut chunks = self.0.into_iter();
        chunks.try_for_each(|chunk| out.write_all(&chunk))
    }
}

impl Write for Spool {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.0.last() {
            Some(chunk) if chunk.len() < chunk.capacity() => {}
            Some(_) => self.0.push(Vec::with_capacity(CHUNK)),
            None => self.0.push(Vec::with_capacity(FIRST_CHUNK)),
        }
        let chunk = self.0.last_mut().expect("the last chunk has capacity");
        let count = bytes.len().min(chunk.capacity() - chunk.len());
        chunk.extend_from_slice(&bytes[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
