//! Links carry frames between nodes.
//!
//! A [`Link`] is a configuration. A node listens on it and gets an [`Endpoint`], which opens and
//! accepts lanes. A [`Lane`] is one connection: it delivers frames in order, or ends.

mod error;
mod traits;

pub use error::{LinkError, LinkErrorKind};
pub use traits::{Endpoint, Lane, Link, MAX_FRAME, Opening};
