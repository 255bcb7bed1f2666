//! Actors as enums: typed handles, handlers that the compiler checks, and
//! supervision as in Erlang/OTP.
//!
//! An actor owns a state and handles one message at a time. Its messages are the
//! variants of an enum:
//!
//! ```
//! use zctor::prelude::*;
//!
//! /// A running total.
//! #[actor]
//! pub enum Counter {
//!     /// Adds `by` to the total.
//!     Add { by: i64 },
//!     /// The total so far.
//!     #[reply(i64)]
//!     Get,
//! }
//!
//! struct CounterState(i64);
//!
//! #[handlers]
//! impl CounterActor for CounterState {
//!     fn add(&mut self, by: i64) { self.0 += by }
//!     fn get(&self) -> i64 { self.0 }
//! }
//!
//! fn main() -> zctor::Result<()> {
//!     let system = System::new()?;
//!     let counter = Counter::spawn(&system, CounterState(0));
//!     counter.add(5)?;
//!     assert_eq!(counter.get().wait()?, 5);
//!     system.shutdown().wait()
//! }
//! ```
//!
//! # A short tour
//!
//! - **Messages.** [`#[actor]`](macro@actor) generates the trait `CounterActor`, which the state
//!   implements, and `CounterHandle`, which sends the messages. `add` is a *tell*: it queues the
//!   message and returns. `get` has a reply, so it is an *ask*: a future that you can await on any
//!   runtime. In synchronous code, call `.wait()` on it.
//! - **Handlers** are a `fn` or an `async fn`. Add a last parameter `ctx: &mut Context<Counter>` to
//!   set timers, start background work or get the actor's own handle: see [`Context`].
//! - **Mailboxes** are unbounded by default. With `#[actor(mailbox = 64)]` a sender waits while 64
//!   messages are queued, which gives you backpressure.
//! - **Errors** name the actor and the message. If a handler panics, or returns an error that its
//!   variant does not declare, only that actor crashes, and the caller gets [`AskError::Crashed`].
//! - **Supervisors** restart crashed actors with a new state. Handles and queued messages survive:
//!   see [supervision](guide::supervision).
//! - **Shutdown.** An actor stops when its last handle is dropped. A system stops when you call
//!   [`shutdown`](System::shutdown) or drop its last clone. A shutdown lets the actors finish their
//!   work, or returns an error that says what it has lost: see [the guide](guide::lifecycle#shutdown).
//!
//! # Where to look
//!
//! The crate root has the items that most programs use, and the modules have the others, by topic.
//! The [`guide`] has a page for each topic, with tables and examples.
//!
//! | to | items | page of the guide |
//! |---|---|---|
//! | declare messages and their options | [`#[actor]`](macro@actor), [`#[handlers]`](macro@handlers) | [messages and mailboxes](guide::messages) |
//! | send messages | [`Handle`], [`Recipient`], [`sending`] | [tells and asks](guide::messages#tells-and-asks) |
//! | work in a handler: timers, background work, children | [`Context`], [`timers`] | [timers and background work](guide::timers) |
//! | start and stop actors | [`Spawn`], [`System`], [`SystemBuilder`], [`spawning`], [`stopping`] | [lifecycle](guide::lifecycle) |
//! | restart actors that crash | [`#[supervisor]`](macro@supervisor), [`Supervisor`], [`Child`], [`supervising`] | [supervision](guide::supervision) |
//! | have an actor for each customer, session or room | `#[actor(key = …)]`, with the crate [zctor-keyed](https://docs.rs/zctor-keyed) | [keyed actors](https://docs.rs/zctor-keyed/latest/zctor_keyed/guide/keyed/index.html) |
//! | keep states, messages and timers across a restart of the process | `#[actor(durable, key = …)]`, with the crate [zctor-durable](https://docs.rs/zctor-durable) | [durable actors](https://docs.rs/zctor-durable/latest/zctor_durable/guide/durable/index.html) |
//! | share a load among actors, or publish to subscribers | [`ActorPool`] and [`Topic`] in [`pools_and_topics`] | [routing](guide::routing) |
//! | protect a busy or failing actor | [`CircuitBreaker`], [`RateLimiter`], [`Retry`] and [`Batch`] in [`flow_control`] | [flow control](guide::flow_control) |
//! | see a running system | [`events`], [`observe`]; the crate `zctor-inspector` | [metrics](https://docs.rs/zctor-inspector/latest/zctor_inspector/guide/metrics/index.html), [snapshots](https://docs.rs/zctor-inspector/latest/zctor_inspector/guide/inspector/index.html#snapshots) |
//! | use tokio | `System::on_tokio` | [tokio](guide::tokio) |
//! | reuse memory | [`objects`] | [memory](guide::memory) |
//! | handle errors | [`AskError`], [`TellError`], [`Failure`] | [errors](guide::errors) |
//! | write code that is generic over actors | [`Protocol`] in [`protocols`] | |
//! | understand a compile error | | [common mistakes](guide::common_mistakes) |
//! | test | [`doubles`]; `sim` and `test` with the feature `test` | [testing and simulation](guide::testing) |
//!
//! The root also re-exports the items that examples often name, such as [`Backoff`].
//!
//! # Features
//!
//! Only the first three are on by default. A program links their code only if it uses it, so turning them
//! off saves only compile time.
//!
//! | feature | what it adds |
//! |---|---|
//! | `flow-control` | [breakers, limits and retries](guide::flow_control). `extend` includes it |
//! | `supervision` | [supervisors](guide::supervision), `Task`, [pools and topics](guide::routing). `observe`, `signals` and `extend` include it |
//! | `observe` | the module `observe`: snapshots, metrics, and the control of actors by their IDs |
//! | `tokio` | handlers can use [tokio](guide::tokio), and `System::on_tokio` runs actors on your runtime |
//! | `signals` | `System::shutdown_on_signal` [stops a service](guide::lifecycle#stopping-on-a-signal) at SIGTERM or Ctrl-C; includes `tokio` |
//! | `anyhow`, `eyre` | `?` converts a [`Failure`] into their errors |
//! | `arena` | [memory](guide::memory) for the duration of a message or a request |
//! | `extend` | the module `extend`, for crates that add a [kind of actor](guide::concepts) |
//! | `test` | [simulation, probes, test clocks](guide::testing); for dev-dependencies; includes `observe` |
//! | `proptest` | random messages, compared with a model; includes `test` |
//! | `tracing` | a [span](guide::tracing) for each handled message; counts of messages between actors |

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]

// Rustdoc shows each of these examples before the reference that the macro has in `zctor-macros`.

/// Makes an enum the protocol of an actor: its variants are the messages.
///
/// ```
/// use zctor::prelude::*;
///
/// #[derive(Debug)]
/// struct Overdrawn;
///
/// #[actor(mailbox = 64, timeout = "5s")]
/// enum Counter {
///     /// A tell: the sender does not wait for the handler.
///     Add { by: u64 },
///     /// An ask: the caller gets a reply.
///     #[reply(u64)]
///     Get,
///     /// An ask that can fail, with a rate limit.
///     #[reply(u64, error = Overdrawn)]
///     #[limit(100, per = "1s")]
///     Subtract { by: u64 },
/// }
///
/// struct CounterState(u64);
///
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: u64) { self.0 += by }
///     fn get(&self) -> u64 { self.0 }
///     fn subtract(&mut self, by: u64) -> Result<u64, Overdrawn> {
///         self.0 = self.0.checked_sub(by).ok_or(Overdrawn)?;
///         Ok(self.0)
///     }
/// }
///
/// #[tokio::main]
/// async fn main() -> zctor::Result<()> {
/// #   #[cfg(not(feature = "tokio"))] let system = System::new()?;
/// #   #[cfg(feature = "tokio")]
///     let system = System::on_tokio()?; // needs the feature `tokio`
///     let counter: CounterHandle = Counter::spawn(&system, CounterState(0));
///
///     counter.add(5).await?; // waits only while the mailbox is full
///     assert_eq!(counter.get().await?, 5);
///     assert!(matches!(counter.subtract(9).await, Err(AskError::Failed(Overdrawn))));
///     system.shutdown().await
/// }
/// ```
pub use zctor_macros::actor;

/// Implements an actor's trait with plain functions.
///
/// ```
/// use std::num::ParseIntError;
/// use std::time::Duration;
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Counter {
///     #[reply(i64, error = ParseIntError)]
///     Add { text: String },
///     #[reply(())]
///     Save,
///     Reset,
/// }
///
/// struct CounterState(i64);
///
/// #[handlers]
/// impl CounterActor for CounterState {
///     // A hook. Like a handler, it can take the context as its last parameter.
///     fn on_start(&mut self, ctx: &mut Context<Counter>) {
///         ctx.send_after(Duration::from_secs(60), Counter::Reset);
///     }
///
///     // The variant declares this error, so the caller gets it.
///     fn add(&mut self, text: String) -> Result<i64, ParseIntError> {
///         self.0 += text.parse::<i64>()?;
///         Ok(self.0)
///     }
///
///     // The variant does not declare this error, so it crashes the actor.
///     async fn save(&self) -> std::io::Result<()> {
///         write_to_database(self.0).await
///     }
///
///     fn reset(&mut self) { self.0 = 0 }
/// }
/// # async fn write_to_database(_: i64) -> std::io::Result<()> { Ok(()) }
///
/// #[tokio::main]
/// async fn main() -> zctor::Result<()> {
/// #   #[cfg(not(feature = "tokio"))] let system = System::new()?;
/// #   #[cfg(feature = "tokio")]
///     let system = System::on_tokio()?; // needs the feature `tokio`
///     let counter = Counter::spawn(&system, CounterState(0));
///
///     assert_eq!(counter.add("5".to_owned()).await?, 5);
///     assert!(matches!(counter.add("five".to_owned()).await, Err(AskError::Failed(_))));
///     counter.save().await?;
///     system.shutdown().await
/// }
/// ```
pub use zctor_macros::handlers;

/// Makes an enum a supervisor: an actor that starts other actors, its children, restarts them when
/// they exit, and stops them in order.
///
/// ```
/// use zctor::prelude::*;
///
/// #[supervisor(strategy = one_for_one, max_restarts = 3, within = "60s")]
/// enum Shop {
///     #[child]
///     Stock(Stock),
/// }
///
/// struct ShopState { boxes: u32 }
///
/// impl ShopChildren for ShopState {
///     // The factory: it makes the child's state, at the start and for each restart.
///     fn stock(&mut self, _: &ShopHandle) -> Child<Stock> {
///         Stock::child(StockState { boxes: self.boxes })
///     }
/// }
///
/// #[actor]
/// enum Stock {
///     #[reply(u32)]
///     Take { boxes: u32 },
/// }
///
/// struct StockState { boxes: u32 }
///
/// #[handlers]
/// impl StockActor for StockState {
///     fn take(&mut self, boxes: u32) -> u32 {
///         self.boxes = self.boxes.checked_sub(boxes).expect("too few boxes");
///         self.boxes
///     }
/// }
///
/// #[tokio::main]
/// async fn main() -> zctor::Result<()> {
/// #   #[cfg(not(feature = "tokio"))] let system = System::new()?;
/// #   #[cfg(feature = "tokio")]
///     let system = System::on_tokio()?; // needs the feature `tokio`
///     let shop = Shop::start(&system, ShopState { boxes: 10 }).await?;
///     let stock: StockHandle = shop.stock();
///
///     assert_eq!(stock.take(3).await?, 7);
///     assert!(matches!(stock.take(99).await, Err(AskError::Crashed { .. })));
///     assert_eq!(stock.take(1).await?, 9); // the same handle reaches the new state
///     system.shutdown().await
/// }
/// ```
pub use zctor_macros::supervisor;

#[cfg(feature = "arena")]
pub mod arena;
pub mod doubles;
pub mod events;
pub mod flow_control;
pub mod objects;
#[cfg(feature = "supervision")]
pub mod pools_and_topics;
pub mod protocols;
pub mod queue;
pub mod sending;
pub mod spawning;
pub mod stopping;
pub mod supervising;
pub mod timers;

#[allow(missing_docs)]
mod checks;

pub use zctor_runtime::{
    AskError, Child, Context, Exit, Failure, Handle, Recipient, Reply, Result, Spawn, System,
    SystemBuilder, TellError,
};
#[cfg(feature = "supervision")]
pub use zctor_supervision::Supervisor;

// The names that examples import from the root, or that the compiler often prints. Their pages are in the modules.
#[doc(no_inline)]
pub use crate::{
    events::{Event, EventKind, EventKinds, Events},
    flow_control::{
        Batch, BreakerSettings, CircuitChange, CircuitState, InvalidBatch, InvalidBreaker,
        InvalidRate, Rate,
    },
    objects::{Pool, PoolError, Pooled},
    protocols::{HandleOf, HandledBy, Output, Overflow, Protocol, Thread, Variant},
    sending::{Ask, NotSent, Tell, wait},
    spawning::{ActorId, NotSpawned},
    stopping::{ExitReason, ShutdownError, Stopped},
    supervising::{Backoff, ChildName, Patience},
    timers::{Blocking, BlockingError, Stream, TimedOut, TimerName},
};
#[cfg(feature = "supervision")]
#[doc(no_inline)]
pub use crate::{
    pools_and_topics::{ActorPool, PoolOf, ResizeError, Slow, Subscription, Topic},
    supervising::{ChildError, Strategy},
};

#[cfg(feature = "flow-control")]
#[doc(no_inline)]
pub use crate::flow_control::{CircuitBreaker, GuardedError, RateLimiter, Retry};
#[cfg(feature = "observe")]
#[doc(no_inline)]
pub use crate::observe::Metrics;
#[cfg(feature = "arena")]
pub use bumpalo;
#[cfg(feature = "extend")]
pub use zctor_extend::extend;
#[cfg(feature = "observe")]
pub use zctor_observe::observe;
#[cfg(feature = "proptest")]
pub use zctor_testing::proptest;
#[cfg(feature = "test")]
pub use zctor_testing::{sim, test_kit as test};

/// The items that generated code uses.
#[doc(hidden)]
pub mod __private {
    #[cfg(feature = "flow-control")]
    #[doc(no_inline)]
    pub use zctor_flow::private::*;
    #[doc(no_inline)]
    pub use zctor_kinds::private::*;
    #[doc(no_inline)]
    pub use zctor_macros::__documented as documented;
    #[doc(no_inline)]
    pub use zctor_runtime::private::*;
    #[cfg(feature = "supervision")]
    #[doc(no_inline)]
    pub use zctor_supervision::private::*;
    #[cfg(feature = "test")]
    #[doc(no_inline)]
    pub use zctor_testing::private::*;

    pub use crate::__with_tests as with_tests;
    pub use crate::checks::*;
}

/// Compiles items only with the feature `test`.
#[cfg(feature = "test")]
#[doc(hidden)]
#[macro_export]
macro_rules! __with_tests {
    ($($item:tt)*) => { $($item)* };
}

/// Compiles items only with the feature `test`.
#[cfg(not(feature = "test"))]
#[doc(hidden)]
#[macro_export]
macro_rules! __with_tests {
    ($($item:tt)*) => {};
}

/// The names that nearly every program imports from zctor.
///
/// ```
/// use zctor::prelude::*;
/// # let _ = System::builder();
/// ```
pub mod prelude {
    #[doc(hidden)]
    pub use zctor_runtime::habits::*;

    #[cfg(feature = "arena")]
    #[doc(no_inline)]
    pub use crate::arena::Arenas as _;
    #[cfg(feature = "extend")]
    #[doc(no_inline)]
    pub use crate::extend::Services as _;
    #[cfg(feature = "flow-control")]
    #[doc(no_inline)]
    pub use crate::flow_control::{HandleGuards as _, SystemGuards as _};
    #[cfg(feature = "observe")]
    #[doc(no_inline)]
    pub use crate::observe::Observe as _;
    #[cfg(feature = "supervision")]
    #[doc(no_inline)]
    pub use crate::{
        Supervisor as _, pools_and_topics::SpawnPool as _, supervising::SupervisorExt as _,
        supervising::SystemExt as _,
    };

    #[doc(no_inline)]
    pub use crate::{
        AskError, Child, Context, Exit, Failure, Handle, Recipient, Reply, Spawn as _, System,
        TellError, actor, flow_control::Batch, handlers, protocols::Kind as _, protocols::Protocol,
        sending::OrDrop as _, spawning::Reserve as _, supervisor,
    };
}

/// Support for enums in or below a module with `#![no_implicit_prelude]`.
///
/// In such a module the compiler knows no tool attributes, so it rejects the `#[diagnostic::…]`
/// attributes that give the generated traits their error messages. This import replaces those
/// attributes, and the compiler then uses its default messages:
///
/// ```
/// #![no_implicit_prelude]
/// use ::zctor::{actor, handlers, without_prelude::diagnostic};
///
/// #[actor]
/// enum Counter {
///     Add(i64),
/// }
///
/// struct CounterState(i64);
///
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) {
///         self.0 += by;
///     }
/// }
/// # fn main() {}
/// ```
///
/// The import also helps if something else is named `diagnostic`, because the compiler then looks
/// for the attribute there. The import takes precedence over a crate of that name. If you have a
/// module of that name, re-export the replacement from it:
///
/// ```
/// mod diagnostic {
///     pub use zctor::without_prelude::diagnostic::*;
/// }
/// # #[zctor::actor] enum Counter { Add(i64) }
/// # fn main() {}
/// ```
pub mod without_prelude {
    /// See [the module](super::without_prelude).
    pub mod diagnostic {
        pub use zctor_macros::on_unimplemented;
    }
}

/// The manual, with one topic on each page.
#[cfg(any(doc, doctest))]
pub mod guide {
    // Links between the files are relative. Here these definitions go before
    // those at the end of each file.
    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/messages.md"))]
    pub mod messages {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/timers.md"))]
    pub mod timers {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/lifecycle.md"))]
    pub mod lifecycle {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/supervision.md"))]
    pub mod supervision {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "signals"), doc = include_str!("../docs/actors/web-service.md"))]
    pub mod web_service {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "signals"), doc = include_str!("../docs/actors/tcp-service.md"))]
    pub mod tcp_service {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/routing.md"))]
    pub mod routing {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/flow-control.md"))]
    pub mod flow_control {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/plain-recipes.md"))]
    pub mod plain_recipes {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/local-states.md")]
    pub mod local_states {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/browser.md")]
    pub mod browser {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/tokio.md"))]
    pub mod tokio {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "test"), doc = include_str!("../docs/actors/testing.md"))]
    pub mod testing {}

    #[cfg_attr(any(not(doctest), all(feature = "arena", feature = "tokio")), doc = include_str!("../docs/actors/memory.md"))]
    pub mod memory {}

    #[cfg_attr(any(not(doctest), feature = "tracing"), doc = include_str!("../docs/observing/tracing.md"))]
    pub mod tracing {}

    #[doc = include_str!("guide/links.md")]
    #[cfg_attr(any(not(doctest), feature = "tokio"), doc = include_str!("../docs/actors/errors.md"))]
    pub mod errors {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/common-mistakes.md")]
    pub mod common_mistakes {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/durable/platforms.md")]
    pub mod platforms {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/production.md")]
    pub mod production {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/upgrading.md")]
    pub mod upgrading {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/speed.md")]
    pub mod speed {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/concepts.md")]
    pub mod concepts {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/actors/coming-from.md")]
    pub mod coming_from {}

    #[doc = include_str!("guide/links.md")]
    #[doc = include_str!("../docs/glossary.md")]
    pub mod glossary {}
}

/// The programs in README.md, as doc tests. They need the feature `signals`.
#[cfg(all(doctest, feature = "signals"))]
#[doc = include_str!("../README.md")]
struct Readme;

/// The program on crates.io, as a doc test.
#[cfg(doctest)]
#[doc = include_str!("crates-io.md")]
struct CratesIo;

/// Uses of the macros in each edition of Rust.
#[cfg(doctest)]
#[doc = include_str!("editions.md")]
struct Editions;
