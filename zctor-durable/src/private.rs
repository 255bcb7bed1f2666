//! The names that generated code uses, as `zctor_durable::__private`.

pub use core::default::Default;
pub use core::primitive::u8;

pub use serde::Serialize;
pub use serde::de::DeserializeOwned;
pub use zctor_codec::__private::*;
pub use zctor_codec::{CodecError, PortSink, PortSource, Remote, Schema};
pub use zctor_keyed as keyed;
