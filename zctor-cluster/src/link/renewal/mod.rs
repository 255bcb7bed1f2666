//! Certificates and credentials that are renewed under a running node.
//!
//! `text.rs` reads their files, and a [`Source`] has the value that is in use. Its task reads the
//! files again each second. `watch.rs` decides whether to use them, and `expiry.rs` when to warn.
//! `health.rs` shows the result to zctor-health.
//!
//! The files are compared by content. Kubernetes renews a Secret by swapping a symbolic link to
//! its folder, which events and times of single files do not show reliably.

mod expiry;
mod health;
mod source;
mod text;
mod watch;

pub(super) use expiry::{Validity, span};
pub(super) use source::{Owner, Source};
pub(super) use text::{BEGIN_IN_BASE64, Role, Text};
pub(super) use watch::Renewable;
