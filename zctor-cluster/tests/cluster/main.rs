//! Tests of the cluster, with a module for each topic.

mod actors;
mod codec;
mod exploration;
mod joining;
mod links;
#[cfg(all(target_os = "linux", feature = "nats"))]
mod partitions;
#[cfg(unix)]
mod processes;
