//! The library behind `zctor-top`, which shows zctor's inspector in a terminal. The program reads
//! the inspector's JSON API, and does not depend on zctor. [The manual] has its options.
//!
//! [The manual]: https://docs.rs/zctor-inspector/latest/zctor_inspector/guide/inspector/index.html#zctor-top
//!
//! [`App`] does no I/O. It handles key presses, describes the data that it needs in a [`Request`],
//! and applies the [`Update`] that a [`Client`] fetches. The module `view` renders the app's state
//! as lines of text, for a window or for a pipe. [`run`] connects an app and a client to a
//! terminal. For example, this program prints the same text as `zctor-top --once`:
//!
//! ```no_run
//! use zctor_top::{App, Client};
//!
//! # fn main() -> Result<(), zctor_top::Error> {
//! let client = Client::new("127.0.0.1:7070", None)?;
//! let mut app = App::default();
//! let update = app.request().fetch(&client)?;
//! app.apply(Ok(update));
//! print!("{}", app.plain_text());
//! # Ok(()) }
//! ```

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![warn(missing_docs)]

mod api;
mod app;
mod client;
mod error;
mod request;
mod state;
mod terminal;
mod text;
mod view;

pub use app::App;
pub use client::Client;
pub use error::Error;
pub use request::{Request, Update};
pub use terminal::run;
