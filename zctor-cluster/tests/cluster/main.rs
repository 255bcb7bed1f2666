//! Tests of the cluster, with a module for each topic.

#[path = "../../../tests/support/disguise.rs"]
mod disguise;
#[path = "../../../tests/support/executors.rs"]
mod executors;
#[path = "../../../tests/rig/src/port.rs"]
mod port;
#[path = "../../../tests/support/mod.rs"]
mod support;

mod actors;
mod codec;
mod exploration;
#[cfg(feature = "inspector")]
mod inspector;
mod joining;
mod links;
mod namesakes;
#[cfg(all(target_os = "linux", feature = "nats"))]
mod partitions;
#[cfg(unix)]
mod processes;
mod releases;
mod strangers;
