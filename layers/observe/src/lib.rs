//! The module [`observe`] of zctor, which re-exports it.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]

pub mod observe;

mod actor_snapshot;
mod backtraces;
mod control;
mod keys;
mod meters;
mod metrics;
mod read_actor;
mod snapshot;
mod state;
mod system;
mod traffic;
mod watch;

#[allow(unused_imports, reason = "links in the documentation use these names")]
use crate::observe::*;
