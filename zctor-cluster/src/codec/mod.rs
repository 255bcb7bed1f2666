//! Messages and replies as bytes.
//!
//! Begin with `remote.rs`: the trait that `#[actor(remote)]` implements. Generated code lists the
//! variants and their fields, and `message.rs` lays them out. Each value is in one of the two
//! formats of `format.rs`; it is encoded through `lossless.rs` and decoded through `bounded.rs`.
//! Nodes compare their enums by `schema.rs`, and replicas theirs by `vocabulary.rs` and
//! `conformance.rs`. Of the crate, the folder uses only `guard.rs`.

mod bounded;
mod budget;
mod conformance;
mod error;
mod fingerprint;
mod format;
mod lossless;
mod message;
mod probe;
mod remote;
mod schema;
mod values;
mod variant;
mod vocabulary;

pub use error::CodecError;
pub(crate) use format::decode_value;
pub use format::{Compact, Evolvable, Logged, decode_stored, encode_value};
pub use message::{Reader, Writer};
pub use remote::{PortSink, PortSource, Remote, Tags};
pub use schema::Schema;
pub use values::{ReplyCodec, fallible_reply, field, reply};
pub use vocabulary::Vocabulary;
