//! The module [`extend`] of zctor, which re-exports it.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]

// Begin with `proxy.rs`, and with `cells/` for the senders' side.

pub mod extend;

mod activation;
mod applier;
mod cells;
mod context;
mod envelope;
pub mod guard;
mod handler;
mod on_demand;
mod pending;
mod proxy;
pub mod remote;
mod replies;
mod service;
mod system_services;

#[allow(unused_imports, reason = "links in the documentation use these names")]
use crate::extend::*;
