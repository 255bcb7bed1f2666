//! The names that generated code uses, as `zctor_cluster::__private`.

pub use core::default::Default;
pub use core::primitive::u8;

pub use serde::de::DeserializeOwned;
pub use serde::{Deserialize, Deserializer, Serialize, Serializer};
pub use zctor_codec::__private::{
    Compact, Evolvable, Logged, Reader, Tags, Writer, fallible_reply, field, reply,
};
pub use zctor_codec::{CodecError, PortSink, PortSource, Remote, ReplyCodec, Schema};

pub use crate::actors::handles::{deserialize_handle, serialize_handle};
