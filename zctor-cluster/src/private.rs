//! The names that generated code uses, as `zctor_cluster::__private`.

pub use core::default::Default;
pub use core::primitive::u8;

pub use serde::de::DeserializeOwned;
pub use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use crate::actors::handles::{deserialize_handle, serialize_handle};
pub use crate::codec::{
    CodecError, Compact, Evolvable, PortSink, PortSource, Reader, Remote, ReplyCodec, Schema, Tags,
    Writer, fallible_reply, field, reply,
};
