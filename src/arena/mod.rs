//! Arenas: memory that lives for the duration of a message or of a request. They need the feature
//! `arena`.
//!
//! A handler that parses a request needs many small allocations, all of which live until the
//! handler returns. An arena takes them from one chunk by moving a pointer, frees them together,
//! and keeps the chunk for the next message. So after the first few messages nothing is allocated
//! any more. The allocator and its collections are those of the crate [`bumpalo`].
//!
//! | | |
//! |---|---|
//! | [`ctx.arena()`](crate::arena::Arenas::arena) | the arena of a message. It ends with its handler, and nothing that is allocated in it can be kept, sent or returned |
//! | [`ctx.split_arena()`](crate::arena::Arenas::split_arena) | like `ctx.arena()`, but returns the context as well: `let (arena, ctx) = ctx.split_arena();` |
//! | [`ctx.set_arena_limit(bytes)`](crate::arena::Arenas::set_arena_limit) | limits the memory that is kept from one message to the next |
//! | [`Arena`] | the arena of a request: it travels from actor to actor and back, as a field of the request's messages |
//!
//! ```
//! use zctor::bumpalo::{self, collections::Vec};
//! use zctor::prelude::*;
//!
//! #[actor]
//! enum Greeter { #[reply(usize)] Greet(String) }
//! struct GreeterState { letters: usize }
//!
//! #[handlers]
//! impl GreeterActor for GreeterState {
//!     fn greet(&mut self, names: String, ctx: &mut Context<Greeter>) -> usize {
//!         let arena = ctx.arena();
//!         let mut greetings = Vec::new_in(&arena);
//!         for name in names.split(',') {
//!             greetings.push(bumpalo::format!(in &arena, "hello, {}", name.trim()));
//!         }
//!         self.letters += greetings.iter().map(|greeting| greeting.len()).sum::<usize>();
//!         greetings.len()
//!     } // here all of it is freed
//! }
//!
//! # fn main() -> zctor::Result<()> {
//! let system = System::new()?;
//! let greeter = Greeter::spawn(&system, GreeterState { letters: 0 });
//! assert_eq!(greeter.greet("Ada, Bob".to_owned()).wait()?, 2);
//! # system.shutdown().wait() }
//! ```
//!
//! # What it saves
//!
//! An arena can replace all allocations of a handler, except for data that it keeps, sends or
//! returns. The example `arena`, which answers small HTTP requests, saves 18 allocations per
//! request. An arena itself costs about as much as one small allocation, so a handler that makes
//! one or two gains nothing.
//!
//! # When it is reset
//!
//! The arena of a message is a local value of its handler, and is reset when it is dropped: at the
//! end of its scope, or by `drop(arena)`. The reset happens even if the handler returns an error,
//! panics, or is cancelled at an `.await` because its actor is killed. The actor keeps one chunk of
//! the memory, and frees the chunk when it exits or restarts, so a crash leaves nothing to the next
//! incarnation. Hooks can use arenas just like handlers.
//!
//! # Why a request stores, and does not borrow
//!
//! A value that owns memory together with references into it needs `unsafe`, and this library has
//! none. So the data of a request is found by handles ([`Stored`]), which are checked: the wrong
//! handle is an error, and never returns other data. If you prefer references, make a type that
//! owns a [`Bump`] and the data that borrows from it, with a crate such as
//! [`self_cell`](https://docs.rs/self_cell). It is `Send` as long as it holds slices and strings
//! and no collections, so a message can carry it.

mod columns;
mod context;
mod handle;
mod of_message;
mod of_request;
mod store;

pub use crate::arena::columns::Storable;
pub use crate::arena::context::Arenas;
pub use crate::arena::handle::{ArenaError, Stored};
pub use crate::arena::of_message::MessageArena;
pub use crate::arena::of_request::Arena;
pub use crate::arena::store::Store;
pub use bumpalo::Bump;
