//! An actor for each key, such as one for each customer, session or chat room.
//!
//! The first message to a key starts its actor, and the actor stops again when it is idle. A handle
//! keeps working across those stops and across crashes. Other libraries call this *virtual actors*,
//! *grains* or *entities*.
//!
//! ```
//! use zctor::prelude::*;
//! use zctor_keyed::prelude::*;
//!
//! #[actor(key = String, idle = "2m")]
//! enum Room {
//!     Say(String),
//!     #[reply(Vec<String>)]
//!     History,
//! }
//!
//! #[derive(Default)]
//! struct RoomState {
//!     lines: Vec<String>,
//! }
//!
//! #[handlers]
//! impl RoomActor for RoomState {
//!     fn say(&mut self, line: String, ctx: &mut Context<Room>) {
//!         self.lines.push(format!("{}: {line}", ctx.key()));
//!     }
//!     fn history(&self) -> Vec<String> {
//!         self.lines.clone()
//!     }
//! }
//!
//! # fn main() -> zctor::Result<()> {
//! let system = System::new()?;
//! let rooms: Keyed<Room> = Room::keyed(&system, |_name| RoomState::default());
//!
//! rooms.get("lobby").say("hello".to_owned())?;
//! assert_eq!(rooms.get("lobby").history().wait()?, ["lobby: hello"]);
//! assert!(rooms.get("kitchen").history().wait()?.is_empty());
//! # system.shutdown().wait() }
//! ```
//!
//! [`Keyed`] has the guarantees, and [`KeyedBuilder`] the settings. Keyed actors live in one
//! process, and lose their state when they stop.

// Begin with `activation.rs`, which has the life of one key. `directory.rs` finds the actor of a
// key, and `residents.rs` decides which actors start and stop. The runtime's `extend::OnDemand`
// keeps the messages in order meanwhile.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]

// Generated code names the crate, also inside it.
extern crate self as zctor_keyed;

mod activation;
mod backoff;
mod builder;
mod busiest;
mod common;
mod context;
mod directory;
#[cfg(any(doc, doctest))]
pub mod guide;
mod health;
mod if_keyed;
mod kept;
mod key;
mod keyed;
mod line;
mod residents;
mod starts;

pub use builder::{KeyedBuilder, SpawnKeyed};
pub use context::KeyedContext;
#[doc(hidden)]
pub use if_keyed::IfKeyed;
#[doc(hidden)]
pub use key::text as key_text;
pub use key::{AsKey, Key, KeyedActor};
pub use keyed::Keyed;

/// The names that a program with keyed actors imports.
pub mod prelude {
    pub use crate::{Keyed, KeyedContext as _, SpawnKeyed as _};
}
