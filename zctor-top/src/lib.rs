//! The parts of `zctor-top`, the inspector of zctor in a terminal. The program reads the
//! inspector's JSON API, and does not depend on zctor. [The manual](guide::top) has its options
//! and keys.
//!
//! [`App`] does no I/O. It takes keys, names the data that it needs in a [`Request`], and takes
//! the [`Update`] that a [`Client`] fetches. `view` turns its `state` into lines of text, for a
//! window or for a pipe. [`run`] connects them to a terminal.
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
#![warn(missing_docs)]

mod api;
mod app;
mod client;
mod error;
#[cfg(any(doc, doctest))]
pub mod guide;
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
