//! Tests of the cluster, with a module for each topic.

mod codec;
mod links;
