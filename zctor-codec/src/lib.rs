//! Encodes the messages and replies of zctor's actors as bytes.
//!
//! This crate is for libraries that add a kind of actor, for example one that stores its messages.
//! It compiles neither tokio nor TLS. To call actors on other machines, use `zctor-cluster`.
//!
//! - [`Remote`] encodes and decodes the messages of an enum. The port of an ask, through which the
//!   caller gets its reply, cannot be encoded. So the sender keeps the port in a [`PortSink`], the
//!   receiver gets a new port from a [`PortSource`], and both get the [`ReplyCodec`].
//! - [`WaitingCaller`] keeps the port for a sender that only needs to pass the encoded reply on.
//! - [`Schema`] and [`Vocabulary`] compare two versions of an enum.
//! - [`encode_value`], [`decode_value`] and [`decode_stored`] are for other values, such as a state.
//!
//! ```
//! use serde::{Deserialize, Serialize};
//! use zctor::extend::Envelope;
//! use zctor_codec::{CodecError, Remote, decode_stored, encode_value};
//!
//! /// Encodes a message of any remote actor.
//! fn to_bytes<P: Remote>(message: &Envelope<P>) -> Result<Vec<u8>, CodecError> {
//!     let mut bytes = Vec::new();
//!     P::encode(message, &mut bytes)?;
//!     Ok(bytes)
//! }
//!
//! #[derive(Debug, PartialEq, Serialize, Deserialize)]
//! struct CartState {
//!     items: Vec<String>,
//! }
//!
//! let state = CartState { items: vec!["tea".to_owned()] };
//! let mut bytes = Vec::new();
//! encode_value(&state, &mut bytes)?;
//! assert_eq!(decode_stored::<CartState>(&bytes)?, state);
//! # Ok::<(), CodecError>(())
//! ```
//!
//! Encoding and decoding call the `Serialize` and `Deserialize` of your users' types, which may
//! panic. Hold no lock during these calls, and wrap them in [`zctor::extend::guard::catch`].

// Begin with `remote.rs`: the trait that `#[actor(remote)]` implements. Generated code lists the
// variants and their fields, and `message.rs` lays them out. Each value is in one of the two
// formats of `format.rs`; it is encoded through `lossless.rs` and decoded through `bounded.rs`.
// `stream.rs` does the same for a large state, without holding its bytes in memory.
// `description.rs` and `read_back.rs` find the values that would arrive changed.
// Nodes compare their enums by `schema.rs`, and replicas theirs by `vocabulary.rs` and
// `conformance.rs`. The tests are in `zctor-cluster/tests/cluster/codec/`, because
// `#[actor(remote)]` needs that crate.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![warn(missing_docs)]

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
mod bounded;
mod budget;
mod conformance;
mod description;
mod digest;
mod error;
mod fingerprint;
mod format;
mod held_reply;
mod lossless;
mod message;
mod msgpack;
#[doc(hidden)]
pub mod packed;
mod probe;
#[cfg(feature = "tracing")]
mod propagator;
mod read_back;
mod remote;
mod schema;
mod splice;
mod stream;
mod tracestate;
mod type_names;
mod values;
mod variant;
mod vocabulary;
mod waiting_caller;

#[doc(hidden)]
pub use digest::fields_of;
pub use digest::{digest, tag_of};
pub use error::CodecError;
pub use format::{decode_stored, decode_value, encode_value};
#[doc(hidden)]
pub use held_reply::HeldReply;
#[doc(hidden)]
pub use message::skipping_unknown_fields;
#[cfg(feature = "tracing")]
pub use propagator::TracePropagator;
#[doc(hidden)]
pub use read_back::{Unchecked, checking, sealing};
pub use remote::{PortSink, PortSource, Remote, tags};
pub use schema::Schema;
#[doc(hidden)]
pub use splice::replace_value;
#[doc(hidden)]
pub use stream::{read_stored, write_stored};
#[doc(hidden)]
pub use tracestate::shorten_tracestate;
#[doc(hidden)]
pub use type_names::{TypeNames, note_handle, record_type_names};
pub use values::ReplyCodec;
pub use vocabulary::Vocabulary;
pub use waiting_caller::WaitingCaller;
