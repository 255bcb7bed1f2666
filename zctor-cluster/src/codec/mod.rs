//! Messages and replies as bytes.
//!
//! Begin with `remote.rs`: the trait that `#[actor(remote)]` implements. Generated code lists the
//! variants and their fields, and `message.rs` lays them out. Each value is in one of the two
//! formats of `format.rs`, and is decoded through `bounded.rs`, which limits depth and memory.
//! Nodes compare their enums by `schema.rs`. The folder uses nothing else of the crate.

mod bounded;
mod budget;
mod error;
mod fingerprint;
mod format;
mod message;
mod probe;
mod remote;
mod schema;
mod values;

pub use error::CodecError;
pub use format::{Compact, Evolvable};
pub(crate) use format::{decode_value, encode_value};
pub use message::{Reader, Writer};
pub use remote::{PortSink, PortSource, Remote};
pub use schema::Schema;
pub use values::{ReplyCodec, fallible_reply, field, reply};
