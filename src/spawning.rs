//! Spawning actors with options, and identifying the actors that run.
//!
//! Most programs need only [`Spawn::spawn`](crate::Spawn::spawn). Begin with [`ActorBuilder`] to
//! give an actor a name or a dedicated thread, and with [`Reserve`] if you need the handle before
//! the state exists. [`Actors`] lists the live actors of a system, each with its [`ActorId`]. The
//! guide explains the [lifecycle](crate::guide::lifecycle) of an actor.

pub use zctor_runtime::{
    ActorBuilder, ActorId, ActorInfo, ActorLabel, Actors, NotSpawned, Reserve, Seat, SpawnError,
    StartError, Started,
};
