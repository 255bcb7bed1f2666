//! The data of a snapshot: the length of the header (`u64`, little-endian), the header, the
//! user's state, and the state's seal if it has one.

use std::io::{self, Read, Write};

use serde::{Deserialize, Serialize};
use zctor::extend::guard::plain;

use super::application::Saver;
use super::format::{SessionId, decode, encode};
use super::sessions::Session;

#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) protocol: String,
    pub(super) nanos: u64,
    /// The index of the last entry with a new command.
    pub(super) changed: u64,
    pub(super) sessions: Vec<(SessionId, Session)>,
}

/// A machine at one index, which is written while the machine goes on.
pub(crate) struct Capture {
    pub(super) header: Header,
    pub(super) state: Saver,
}

impl Capture {
    pub(crate) fn write(self, out: &mut dyn Write) -> io::Result<()> {
        let seal = self.write_unsealed(out)?;
        out.write_all(&seal)
    }

    /// Writes the part that is the same in each release, and returns the rest.
    pub(crate) fn write_unsealed(self, out: &mut dyn Write) -> io::Result<Vec<u8>> {
        let header = encode(&self.header);
        out.write_all(&(header.len() as u64).to_le_bytes())?;
        out.write_all(&header)?;
        (self.state)(out)
    }
}

pub(super) fn read_header(input: &mut dyn Read, protocol: &str) -> io::Result<Header> {
    let (mut length, mut bytes) = ([0; 8], Vec::new());
    input.read_exact(&mut length)?;
    input
        .take(u64::from_le_bytes(length))
        .read_to_end(&mut bytes)?;
    let problem = match decode::<Header>(&bytes) {
        Ok(header) if header.protocol == protocol => return Ok(header),
        Ok(other) => format!(
            "the snapshot is of a `{0}`, not of a `{protocol}`; a renamed enum needs `#[tag(\"{0}\")]`",
            plain(&other.protocol)
        ),
        Err(error) => format!("the snapshot cannot be decoded: {error}"),
    };
    Err(io::Error::new(io::ErrorKind::InvalidData, problem))
}
