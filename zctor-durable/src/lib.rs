//! Actors whose state survives the process, with one actor for each key.
//!
//! **Handling a message is a transaction.** The new state, the tells, the timers and the fact that
//! the message was handled are committed together, and no reply leaves before that. There is no
//! call to save.
//!
//! ```
//! use serde::{Deserialize, Serialize};
//! use zctor::prelude::*;
//! use zctor_durable::prelude::*;
//!
//! #[actor(durable, key = String)]
//! enum Wallet {
//!     #[reply(u64)]
//!     Deposit { cents: u64 },
//!     #[reply(u64, error = Overdrawn)]
//!     Transfer { to: String, cents: u64 },
//! }
//!
//! #[derive(Debug, Serialize, Deserialize)]
//! struct Overdrawn;
//!
//! #[derive(Default, Serialize, Deserialize)]
//! struct WalletState {
//!     cents: u64,
//! }
//!
//! #[handlers]
//! impl WalletActor for WalletState {
//!     fn deposit(&mut self, cents: u64) -> u64 {
//!         self.cents += cents;
//!         self.cents
//!     }
//!     fn transfer(&mut self, to: String, cents: u64, ctx: &mut Context<Wallet>) -> Result<u64, Overdrawn> {
//!         self.cents = self.cents.checked_sub(cents).ok_or(Overdrawn)?;
//!         // Committed with the debit, and handled exactly once.
//!         ctx.tell(to, Wallet::Deposit { cents });
//!         Ok(self.cents)
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> zctor::Result<()> {
//!     let system = System::on_tokio()?;
//!     // In production: `Store::open(&system, "wallets.db").await?`
//!     let store = Store::memory(&system);
//!     let wallets = Wallet::durable(&store, |_key| WalletState::default()).await?;
//!
//!     let alice = wallets.get("alice");
//!     alice.deposit(100).await?;
//!     for _retry in 0..2 {
//!         assert_eq!(alice.transfer("bob".to_owned(), 30).id("request-1").await?, 70);
//!     }
//!     system.shutdown().await
//! }
//! ```
//!
//! [`Store`] is the database, [`Durable`] has the actors of one enum, and [`DurableContext`] has the
//! methods that handlers gain. The [guide](guide::durable) has the guarantees and the limits. For
//! [workflows](guide::workflows), [`WorkflowContext`] adds stored asks and jobs. A [`Watch`] follows a
//! key from any node, and [rows](guide::rows) put lists and histories into real tables.

// internals/places.md has the map of the folders. Begin with `actor/entity.rs`, which turns one message into one
// transaction.

#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]
// The lower layers have parts that only `nodes/` uses.
#![cfg_attr(not(feature = "postgres"), allow(dead_code))]

// Generated code names the crate, also inside it.
extern crate self as zctor_durable;

// Rustdoc lists methods in the order of their modules, and this one has the constructors of `Store`.
mod store;

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
mod actor;
mod api;
mod backend;
mod base;
mod changes;
mod engine;
mod format;
#[cfg(any(doc, doctest))]
pub mod guide;
#[cfg(feature = "postgres")]
mod nodes;
mod ops;
mod rows;
pub mod sim;
mod watch;
mod work;

pub use actor::context::DurableContext;
pub use actor::request_id::DurableAsk;
pub use actor::traits::DurableActor;
pub use api::append::RowContext;
pub use api::builder::{DurableBuilder, SpawnDurable};
pub use api::durable::Durable;
pub use api::handled::DurableHandled;
#[cfg(feature = "postgres")]
pub use api::postgres;
pub use api::workflow::ask::{DurableWorker, Job, StoredAsk, WorkflowContext};
pub use api::workflow::enqueue::Enqueue;
pub use api::workflow::outcome::{NoError, Outcome, OutcomeError};
pub use api::workflow::worker::builder::{SpawnWorker, WorkerBuilder};
pub use base::error::{ErrorKind, Pending, StoreError};
pub use changes::check::report::CheckReport;
#[cfg(feature = "tracing")]
pub use engine::traces::TracePropagator;
pub use format::bounds::{DurableKey, DurableState};
pub use ops::admin::letters::DeadLetter;
#[cfg(feature = "postgres")]
#[doc(hidden)]
pub use ops::admin::offline::{read_causes, read_failing_jobs, read_key};
pub use ops::admin::report::{
    DeadLetterCause, DeadLetterCauses, KeyReport, MessageRole, Purged, StoredKey, StoredMessage,
    StoredState,
};
pub use rows::convert::row::{Index, Row};
pub use rows::read::{Page, Rows, StoredRow};
/// The JSON library whose `Value` an [upgrade](DurableBuilder::version) gets.
pub use serde_json;
pub use store::{Store, StoreBuilder};
pub use watch::stream::{Until, Watch};
pub use zctor_keyed::{AsKey, KeyedActor, KeyedContext};
pub use zctor_macros::Row;

/// The names that a program with durable actors imports.
pub mod prelude {
    pub use crate::{
        Durable, DurableAsk as _, DurableContext as _, DurableHandled as _, KeyedContext as _,
        RowContext as _, SpawnDurable as _, SpawnWorker as _, Store, WorkflowContext as _,
    };
}
