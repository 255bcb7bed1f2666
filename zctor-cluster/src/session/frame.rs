//! The encoding of frames. Decoding takes time and memory linear in the length of the frame.
//!
//! Stamp and kind are at the end of a frame, so that a payload becomes a frame where it is.

use std::time::Duration;

use zctor::extend::guard::plain;

use super::end::{Refusal, Violation};
use super::limits::{self, FAILURE_TIMEOUTS, MAX_MESSAGE, MAX_PEERS, MAX_TEXT, Timing, VERSION};
use super::node::Node;
use crate::link::MAX_FRAME;

/// The first bytes of a hello. They and the version behind them stay in all versions.
const MAGIC: &[u8] = b"zctor";
const TRAILER: usize = 6;
const _: () = assert!(MAX_PEERS * (2 * (MAX_TEXT + 1) + 8) + TRAILER <= MAX_FRAME);

/// The first frame in each direction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hello {
    pub(crate) node: Node,
    pub(crate) address: String,
    pub(crate) timing: Timing,
    pub(crate) message_limit: usize,
    pub(crate) cluster: Option<String>,
    /// The version of the sender's zctor. `release.rs` explains a hello without one.
    pub(crate) release: Option<String>,
    /// True if this node refuses peers that name no cluster. It is not sent.
    pub(crate) requires_cluster: bool,
}

/// The name of a node, and the address at which it listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(super) name: String,
    pub(super) address: String,
    /// The number that the node drew at its start.
    pub(super) instance: u64,
}

/// The fields that each frame after the hello has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) number: u32,
    /// The time since the sender last heard the receiver, in 256ths of the failure timeout.
    pub(super) silence: u8,
}

/// A frame after the hello.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Frame<'a> {
    /// A whole payload, or its last part.
    Payload(&'a [u8]),
    Part(&'a [u8]),
    Heartbeat,
    Accept,
    Refuse(Refusal),
    Peers(Vec<Contact>),
    Ping(u64),
    Pong(u64),
    Goodbye,
    Abort(String),
}

impl Hello {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        out.extend(VERSION.to_le_bytes());
        out.extend(self.node.instance().to_le_bytes());
        out.extend((self.timing.0.as_nanos() as u64).to_le_bytes());
        out.extend((self.message_limit as u32).to_le_bytes());
        put_text(&mut out, self.node.name());
        put_text(&mut out, &self.address);
        put_text(&mut out, self.cluster.as_deref().unwrap_or_default());
        if let Some(release) = &self.release {
            put_text(&mut out, release);
        }
        out
    }

    /// Decodes a hello. Bytes after the known fields are left to later releases.
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Violation> {
        let mut reader = Reader(bytes.strip_prefix(MAGIC).ok_or(Violation::NoHello)?);
        let version = u16::from_le_bytes(reader.array()?);
        if version != VERSION {
            return Err(Violation::Version(version));
        }
        let instance = u64::from_le_bytes(reader.array()?);
        let timeout = Duration::from_nanos(u64::from_le_bytes(reader.array()?));
        let message_limit = u32::from_le_bytes(reader.array()?) as usize;
        let name = reader.text("node name", limits::is_name)?;
        let address = reader.text("address", limits::is_address)?;
        // Each release that is admitted sends a cluster name, even if that is empty.
        if reader.0.is_empty() {
            return Err(Violation::Outdated { node: name });
        }
        let is_cluster = |text: &str| text.is_empty() || limits::is_name(text);
        let cluster = Some(reader.text("cluster name", is_cluster)?).filter(|it| !it.is_empty());
        let release = (!reader.0.is_empty()).then(|| reader.text("release", limits::is_address));
        let release = release.transpose()?;
        if !FAILURE_TIMEOUTS.contains(&timeout) {
            return Err(Violation::Invalid("failure timeout"));
        }
        if !(1..=MAX_MESSAGE).contains(&message_limit) {
            return Err(Violation::Invalid("message limit"));
        }
        Ok(Self {
            node: Node::new(name, instance),
            address,
            timing: Timing(timeout),
            message_limit,
            cluster,
            release,
            requires_cluster: false,
        })
    }

    pub(super) fn contact(&self) -> Contact {
        Contact {
            name: self.node.name().to_owned(),
            address: self.address.clone(),
            instance: self.node.instance(),
        }
    }
}

impl<'a> Frame<'a> {
    /// Appends the frame to `out`.
    pub(super) fn encode(&self, stamp: Stamp, out: &mut Vec<u8>) {
        match self {
            Self::Payload(bytes) | Self::Part(bytes) => out.extend_from_slice(bytes),
            Self::Heartbeat | Self::Accept | Self::Goodbye => {}
            Self::Refuse(refusal) => out.push(*refusal as u8),
            Self::Peers(contacts) => {
                for contact in contacts {
                    put_text(out, &contact.name);
                    put_text(out, &contact.address);
                    out.extend(contact.instance.to_le_bytes());
                }
            }
            Self::Ping(probe) | Self::Pong(probe) => out.extend(probe.to_le_bytes()),
            Self::Abort(reason) => out.extend(plain(reason).bytes()),
        }
        out.extend(stamp.number.to_le_bytes());
        out.extend([stamp.silence, self.kind()]);
    }

    pub(super) fn kind(&self) -> u8 {
        match self {
            Self::Payload(_) => 0,
            Self::Part(_) => 1,
            Self::Heartbeat => 2,
            Self::Accept => 3,
            Self::Refuse(_) => 4,
            Self::Peers(contacts) if contacts.is_empty() => 5,
            Self::Peers(_) => 10,
            Self::Ping(_) => 6,
            Self::Pong(_) => 7,
            Self::Goodbye => 8,
            Self::Abort(_) => 9,
        }
    }

    pub(super) fn decode(bytes: &'a [u8]) -> Result<(Stamp, Self), Violation> {
        if bytes.len() > MAX_FRAME {
            return Err(Violation::LongFrame(bytes.len()));
        }
        let split = bytes.split_last_chunk::<TRAILER>();
        let (body, &[number @ .., silence, kind]) = split.ok_or(Violation::Truncated)?;
        let mut reader = Reader(body);
        let frame = match kind {
            0 => Self::Payload(reader.rest()),
            1 => Self::Part(reader.rest()),
            2 => Self::Heartbeat,
            3 => Self::Accept,
            4 => Self::Refuse(Refusal::from_code(u8::from_le_bytes(reader.array()?))?),
            5 => Self::Peers(Vec::new()),
            6 => Self::Ping(u64::from_le_bytes(reader.array()?)),
            7 => Self::Pong(u64::from_le_bytes(reader.array()?)),
            8 => Self::Goodbye,
            9 => Self::Abort(plain(&String::from_utf8_lossy(reader.rest()))),
            10 => Self::Peers(reader.contacts()?),
            _ => return Err(Violation::UnknownKind(kind)),
        };
        if !reader.0.is_empty() {
            return Err(Violation::Invalid("length"));
        }
        let number = u32::from_le_bytes(number);
        Ok((Stamp { number, silence }, frame))
    }
}

/// Appends a string of at most `MAX_TEXT` bytes.
fn put_text(out: &mut Vec<u8>, text: &str) {
    out.push(text.len() as u8);
    out.extend_from_slice(text.as_bytes());
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn rest(&mut self) -> &'a [u8] {
        std::mem::take(&mut self.0)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Violation> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or(Violation::Truncated)?;
        self.0 = rest;
        Ok(*bytes)
    }

    fn text(&mut self, field: &'static str, valid: fn(&str) -> bool) -> Result<String, Violation> {
        let [length] = self.array()?;
        let bytes = self.0.split_off(..usize::from(length));
        match str::from_utf8(bytes.ok_or(Violation::Truncated)?) {
            Ok(text) if valid(text) => Ok(text.to_owned()),
            _ => Err(Violation::Invalid(field)),
        }
    }

    fn contact(&mut self) -> Result<Contact, Violation> {
        Ok(Contact {
            name: self.text("node name", limits::is_name)?,
            address: self.text("address", limits::is_address)?,
            instance: u64::from_le_bytes(self.array()?),
        })
    }

    fn contacts(&mut self) -> Result<Vec<Contact>, Violation> {
        let mut contacts = Vec::new();
        while !self.0.is_empty() {
            if contacts.len() == MAX_PEERS {
                return Err(Violation::Invalid("number of peers"));
            }
            contacts.push(self.contact()?);
        }
        Ok(contacts)
    }
}
