//! The attribute macros of zctor.
//!
//! Use them through the crate `zctor`, which re-exports them together with the runtime that the
//! generated code needs.

// # Compile time
//
// Each user compiles the macros, without optimization, and most of the cost is generic code. So
// `tokens` joins token streams in a few plain loops (each type of iterator that is collected into a
// stream costs more than a thousand lines of LLVM IR), templates name lists of attributes as a
// whole (`model::attributes`), and short lists are searched linearly (a map or a set costs some ten
// thousand lines for each type of key). A visitor that enters expressions is compiled for the whole
// grammar, so only `syntax::Ungroup` does.
//
// A message generates a declaration, a handler, a method of the handle and a check of the parameter
// names: some seventy bodies for an actor with ten messages. The largest is `call_handler`, which
// `expand::handler_match` splits.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![deny(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing
)]

mod diag;
mod editor;
mod expand;
mod features;
mod handlers;
mod model;
mod parse;
mod pipeline;
#[cfg(any(test, feature = "durable"))]
mod row;
mod syntax;
#[cfg(test)]
mod tests;

mod tokens;
mod validate;
mod wording;

use proc_macro::TokenStream;

// The example that begins the page is on the re-export in `zctor`, where a doc test can use the runtime.
/// Generates an actor's trait and handle from the enum of its messages.
///
/// For an enum `Counter`, the attribute generates these items, with the enum's visibility and
/// generics:
///
/// - the trait `CounterActor`, which the actor's state implements with [`macro@handlers`] or by
///   hand. The trait has a method for each variant, in snake case, and the hooks `on_start`,
///   `on_restart`, `on_stop` and `ready`.
/// - the struct `CounterHandle`, which sends messages to the actor. The handle also has a method
///   for each variant.
/// - the enum `CounterKind`: the variants without their fields.
///
/// An enum has at most 2,000 variants.
///
/// The sections up to [doubles](#doubles) need only the crate `zctor`. The options for
/// [keyed](#an-actor-for-each-key), [durable](#durable-actors), [remote](#remote-actors) and
/// [replicated](#replication) actors come last, and each needs another crate.
///
/// # Options of the enum
///
/// Write them in the attribute, as in `#[actor(mailbox = 64, timeout = "5s")]`.
///
/// | option of the enum | meaning |
/// |---|---|
/// | `mailbox = unbounded` | an unbounded mailbox, the default |
/// | `mailbox = 1024` | a bounded mailbox with this capacity: a number, the path of a constant, or arithmetic on these such as `4 * SHARDS` |
/// | `mailbox = lock_free` | an unbounded mailbox with a lock-free queue: see [below](#a-mailbox-without-a-lock) |
/// | `mailbox = lock_free(1024)` | a bounded mailbox with a lock-free queue |
/// | `overflow = wait` | the sender waits while the mailbox is full (backpressure); the default of a bounded mailbox |
/// | `overflow = reject` | a full mailbox returns the message to the sender |
/// | `overflow = drop_newest` | a full mailbox drops the new message, and counts it |
/// | `overflow = drop_oldest` | a full mailbox drops the oldest message, and counts it |
/// | `timeout = "5s"` | the [timeout](#timeouts) of all asks that have no `#[timeout]` |
/// | `thread = shared` | the actor runs on the workers of its system, and its handlers must not block; the default |
/// | `thread = dedicated` | the actor runs on a dedicated OS thread, so its handlers may block, for example with `.wait()` |
/// | `thread = local` | like `dedicated`, and the state need not be `Send`: see [threads](#threads) |
/// | `on_error = resume` | if a handler returns an error that its variant does not declare, the error is reported, and the actor keeps its state and continues. The default is `crash`. Not for a durable or replicated actor |
/// | `handle = Name`, `trait = Name` | other names for the handle and the trait |
/// | `crate = path` | the path to zctor, if it is renamed or re-exported |
/// | `double`, `double = Name` | also generates a test double with scripted replies, `CounterDouble`: see [below](#doubles) |
///
/// # Attributes of variants
///
/// A variant without `#[reply]` is a *tell*: its sender does not wait for the handler. A variant with
/// `#[reply]` is an *ask*.
///
/// | attribute of a variant | meaning |
/// |---|---|
/// | `#[reply(T)]` | an ask: its handler returns a `T`, which the caller receives |
/// | `#[reply(T, error = E)]` | an ask that can fail: its handler returns a `Result<T, E>` |
/// | `#[reply(T, deferred)]` | its handler gets a parameter `reply: Reply<T>` after the fields, to reply later or to pass to another actor. Can be combined with `error = E` |
/// | `#[timeout("100ms")]` | the [timeout](#timeouts) of this ask |
/// | `#[breaker(failures = 5, recovery = "30s", successes = 3)]` | a [circuit breaker](#circuit-breakers) for this ask |
/// | `#[limit(100, per = "1s")]` | a [rate limit](#rate-limits) for this message |
/// | `#[batch(max = 100, within = "10ms")]` | its handler gets many messages at a time: see [batches](#batches) |
/// | `#[latest]`, `#[latest(by = field)]` | a new message replaces an older one that is [still queued](#keeping-only-the-latest-message) |
/// | `#[priority(high)]` | [handled before](#priority) ordinary messages, and not subject to the mailbox's capacity and overflow policy |
/// | `#[idempotent]` | an ask that is safe to handle twice, and so to retry: its method returns an `IdempotentAsk`, which has `.retry(Retry::times(3))` |
/// | `#[every("1s")]` | a message without fields that the actor sends to itself [with this period](#ticks). The handle also has a method for it, unless it is `#[internal]` |
/// | `#[internal]` | a message that the actor sends to itself: the handle has no method for it (`handle.tell(Enum::Variant)` still sends it) |
/// | `#[method(name)]` | another name for the variant's handler and handle method |
/// | `#[part(Name)]` | its handler is in the trait `Name`, so that it can have an `impl` in another file: `#[handlers(Counter)] impl Name for CounterState` |
/// | `#[on_error(resume)]`, `#[on_error(crash)]` | replaces the `on_error` of the enum for this message |
///
/// Durations are strings with a unit: `ns`, `us`, `ms`, `s`, `m` or `h`, or a sum such as
/// `"1m 30s"`. The path of a `Duration` constant works too, as in `#[every(BEAT)]`.
///
/// The documentation, `#[cfg]`, `#[allow]` and `#[deprecated]` of a variant also apply to the generated items,
/// and the documentation of fields becomes a list of parameters. `#[non_exhaustive]` also applies
/// to `CounterKind`. Lifetime parameters are an error, because messages own their data.
///
/// # Hooks
///
/// Write hooks in the same impl as the handlers. Each hook except `ready` may be a `fn` or an
/// `async fn`, with or without the context:
///
/// | hook | called |
/// |---|---|
/// | `on_start(&mut self, ctx)` | before the first message. An error or a panic crashes the actor, and `started()` returns the cause |
/// | `on_restart(&mut self, previous: Exit, ctx)` | in the new state after a restart by the supervisor, before `on_start`. `previous` says how the previous incarnation exited |
/// | `on_stop(&mut self, ctx)` | after the last message when the actor stops, but not after a crash or a kill |
/// | `fn ready(&self, next: CounterKind) -> bool` | before a message is handled. If it returns false, the message stays queued |
///
/// # Mailboxes
///
/// A mailbox is unbounded by default, so a sender that is faster than the actor fills memory. For
/// backpressure, write `mailbox = 64`. The method of a tell then returns a lazy `Tell`, which you send
/// with `.await`, `.wait()` or `.try_now()`. With any other `overflow` policy, the method sends
/// immediately and returns a `Result`. The guide has [an example](https://docs.rs/zctor/latest/zctor/guide/messages/index.html#mailboxes).
///
/// ## Priority
///
/// High-priority messages have a separate queue. They are handled before all ordinary messages and
/// in order among themselves, and no overflow policy drops them. Their methods return immediately,
/// even with `overflow = wait`. Reserve the attribute for rare messages, because ordinary messages
/// wait as long as any high-priority message is queued. A kill needs no priority, because it does
/// not wait for queued messages. A stop does wait for them.
///
/// ## Keeping only the latest message
///
/// Use `#[latest]` if only the newest value matters, for example a current price. At most one
/// message of such a variant is queued. With `#[latest(by = field)]`, one message is queued for
/// each value of the field, which must be `Clone + Eq + Hash` (write `by = 0` in a tuple variant).
///
/// A new message replaces the queued one, with all its fields, and needs no free slot in the
/// mailbox. The replaced message is dropped and counted. A message that the actor has already
/// received, even into a batch, is not replaced.
///
/// The new message keeps the position of the old one, so it can overtake messages that were sent between
/// the two. The items of an attached stream replace one another too, and so do the messages of `ctx.send`.
///
/// ## A mailbox without a lock
///
/// By default, a lock protects the queue of a mailbox. A `lock_free` mailbox behaves the same, and
/// differs only in speed and memory use. [The measurements](https://docs.rs/zctor/latest/zctor/guide/speed/index.html#mailboxes-without-a-lock)
/// lead to this advice:
///
/// - **bounded**: use `lock_free(1024)` for a busy mailbox. It allocates nothing after the spawn,
///   because it allocates all slots up front, each the size of a message plus 8 bytes. If the slots
///   would need more than 1 MiB, or the enum is `remote`, the queue grows on demand instead.
/// - **unbounded**: use `lock_free` for senders that must not sleep on a lock. It is slower than the
///   default for a single sender, and allocates a segment for every 31 messages.
///
/// The option affects only the queue. Waking an idle actor and waiting for a free slot work the same in
/// both kinds of mailbox, and messages with `#[priority(high)]`, `#[latest]` or `#[limit]` take a
/// lock either way. The module `zctor::queue` has the queues for use without actors, and documents
/// their guarantees. Read those guarantees before you use the queues in a thread with a real-time
/// priority.
///
/// # Timeouts
///
/// An ask has no timeout by default. Set one for the enum with `timeout = "5s"`, for a variant with
/// `#[timeout("100ms")]`, or for one call with `.timeout(duration)`. The most specific setting wins.
///
/// A timeout ends the caller's wait with `AskError::Timeout`. The actor skips the message if it is
/// still queued, but does not interrupt a handler that has begun. So after a timeout the message may
/// or may not have taken effect: repeat it only if it is safe to handle twice.
///
/// # Circuit breakers
///
/// `#[breaker(failures = 5, recovery = "30s", successes = 3)]` protects an ask whose handler calls
/// something that can be down. After 5 failures in a row the breaker *opens*, and asks fail
/// immediately with `AskError::CircuitOpen`. After 30 seconds it admits one trial call at a time, and
/// 3 successes close it. These numbers are the defaults. The guide has
/// [an example](https://docs.rs/zctor/latest/zctor/guide/flow_control/index.html#circuit-breakers).
///
/// | option | meaning |
/// |---|---|
/// | `failures = 5` | opens after this many failures in a row |
/// | `calls = 20` | instead, opens by the failure rate in a window of this many calls |
/// | `time = "60s"` | instead, opens by the failure rate in a window of this duration |
/// | `rate = 50` | the failure rate in the window at which the breaker opens, in percent |
/// | `minimum = 10` | the number of calls that the window needs before the breaker opens. By default a window of calls has to be full, and a window of time needs 10 calls |
/// | `slow = "2s"` | calls that take this long are slow. Without a window they count as failures; with a window, `slow_rate` applies to them |
/// | `slow_rate = 100` | the share of slow calls in the window at which the breaker opens, in percent |
/// | `recovery = "30s"` | how long the breaker stays open. Then it is half-open, and admits trial calls |
/// | `successes = 3` | the number of successful trial calls that closes the breaker. A failed trial opens it again |
/// | `trials = 1` | the number of concurrent trial calls |
/// | `ignore = is_harmless` | a `fn(&AskError<E>) -> bool` that returns true for errors which do not count |
/// | `shared` | all actors of this enum in a system have one breaker, for example all workers of a pool or all keys. Its events have the ID of the first of these actors |
///
/// All handles of an actor share the breaker, and the breaker keeps its state across restarts.
/// `handle.breaker(CounterKind::Get)` returns it, and each change of its state is a system event.
/// `System::configure_breaker` changes its settings at run time.
///
/// The handle's generated methods check the breaker, and so do `send` and `ask` of a `Recipient`.
/// `handle.tell(…)`, `recipient.tell(…)` and topics bypass it. The breaker is checked again before
/// the handler starts, so it also refuses the asks that were queued before it opened.
///
/// ## Which calls fail
///
/// A breaker counts the errors `Failed`, `HandlerFailed`, `Crashed`, `NoReply` and `Timeout` as
/// failures, and also `Unavailable`, `OutcomeUnknown` and `Rejected`. If the handler forwards the ask,
/// any error of that other ask is a failure. Otherwise a stopped actor, a full mailbox, a wait for a
/// rate limit and a dropped ask are no failures. If one run of a handler fails many asks, as in a
/// batch, that is one failure.
///
/// The breaker measures the handler and not the queue, so that a backlog in front of a healthy service
/// does not open it:
///
/// - Once its handler has started, a call is counted once, by the handler's result and duration. It
///   fails as soon as the handler has run for the ask's timeout. That is so even if the caller has
///   dropped the ask, although the breaker's metrics then show the call as ignored.
/// - An ask that times out in the mailbox is a failure only if, since it was sent, no call through the
///   breaker has succeeded or has returned an ignored error. On the same condition, an ask that is
///   dropped after it has waited for `slow` is a slow call.
///
/// Await each ask that you send with `.send()`. An ask that gets no reply is counted only when its
/// caller reads the timeout or drops the ask. With `ignore`, the errors `Crashed` and `NoReply` are
/// also counted only when the caller reads them.
///
/// # Rate limits
///
/// `#[limit(100, per = "1s")]` admits 100 messages per second on average. Each message takes a *permit*
/// from a token bucket that starts full and is refilled evenly. The guide has
/// [an example](https://docs.rs/zctor/latest/zctor/guide/flow_control/index.html#rate-limits).
///
/// | option | meaning |
/// |---|---|
/// | `per = "1s"` | the period in which that many messages are admitted |
/// | `burst = 10` | the size of the bucket: how many messages can pass together after an idle period. By default the whole limit, here 100 |
/// | `overflow = reject` | a message without a permit is returned, and an ask fails with `Limited`; the default |
/// | `overflow = wait` | a message without a permit waits for one, in the order of arrival; the method of a tell returns a lazy `Tell`. `.try_now()` and `.send()` do not wait |
/// | `shared` | all actors of this enum in a system take their permits from one bucket, for example all workers of a pool or all keys |
///
/// **One period can admit up to `burst` messages more than the limit**, because the bucket is refilled
/// while it is used. So `#[limit(100, per = "1h")]` admits 199 messages in its first hour. To stay
/// within a provider's quota of 100 in any hour, split the quota between the rate and the burst:
/// `#[limit(90, per = "1h", burst = 10, shared)]`. The bucket is in memory, so each start of your
/// process gets a new burst.
///
/// All handles of an actor share the bucket. Messages that are sent with `handle.tell(…)`, with
/// `recipient.tell(…)`, through a topic, or by the actor to itself bypass the limit.
/// `System::configure_limit` changes the rate and the burst at run time.
///
/// A permit is spent only on a message that gets into the mailbox. A circuit breaker is checked before
/// the rate limit, so no ask waits for a permit while the breaker is open.
///
/// With `overflow = wait`, an actor gets no further permits while `burst` admitted messages still wait
/// for their handler. So when a stalled actor continues, it handles at most twice `burst` messages
/// together: the waiting ones, and a full bucket. A message no longer counts as waiting once a batch
/// has collected it, or once it was sent to another node. If the actor itself is waiting for the
/// sender, only the rate applies to that sender, because otherwise the two would deadlock.
///
/// # Batches
///
/// The handler of a message with `#[batch]` gets a `Batch<Item>`, an iterator over owned items. An
/// item is the field of the message, or a tuple of its fields; for an ask, the item is a pair of
/// that value and the `Reply`.
///
/// A batch is never empty. It is handled when it has `max` messages (by default 100), or when
/// `within` (by default `"10ms"`) has passed since the actor received the first message. It is
/// handled earlier when
///
/// - a message of another variant is received. That message is handled after the batch, to keep the
///   order. A high-priority message is handled first, and does not end the batch;
/// - `handle.flush_…()` is called, which flushes the messages that were sent before the call;
/// - the actor stops, or its last handle is dropped;
/// - the actor is notified of another actor's exit, because that notification is handled after the
///   messages that were queued before it.
///
/// `handle.configure_…(max, within)` changes both settings while the actor runs. A keyed actor
/// keeps the new settings only while it is active or you hold its handle.
///
/// Messages in an unfinished batch count as queued, but not toward the mailbox's capacity. The hook
/// `ready` is called when a message is received, and again before the batch is handled, but not
/// between its items. Messages that the actor sends to itself, including those from timers, can be
/// batched too. Once in a batch they can no longer be cancelled, and they are dropped with the
/// state.
///
/// A crash loses the batch that was being handled. A batch that was still being collected is kept
/// for the restarted actor, and its `within` does not start again.
///
/// # Ticks
///
/// The timer of `#[every]` starts after `on_start`, and its first tick comes one period later.
/// After a restart the timer starts again. Ticks are due at multiples of the period. At most one
/// tick is queued, and missed ticks are skipped. Ticks do not keep the actor alive.
///
/// # Threads
///
/// By default all actors share the worker threads of their system, so a handler must not block. With
/// `thread = dedicated` the actor has a separate OS thread, which its handlers may block.
///
/// With `thread = local`, in addition, neither the state nor the futures of handlers need be `Send`.
/// Use it for a Lua engine, an `Rc` or the handle of a C library. The enum gets its own `spawn_from`,
/// `builder_from`, `child_from`, `pool_from`, `pool_builder_from`, `keyed_from` and `local_state`, which
/// make the state on the actor's thread. That thread has no `LocalSet` of tokio, so a library that
/// needs its own current-thread runtime, such as deno_core, cannot run there. The guide has
/// [an example](https://docs.rs/zctor/latest/zctor/guide/local_states/index.html).
///
/// # Doubles
///
/// `#[actor(double)]` also generates the struct `CounterDouble`: a mock actor with the same
/// protocol, for tests. It has `new(&system)`, `handle()`, `child()` for the factories of
/// supervisors, `verify()`, and two methods for each message. Both methods take a closure with the
/// handler's parameters and return type, but without the context:
///
/// | method | meaning |
/// |---|---|
/// | `double.on_get(\|\| 42)` | answers any number of these messages |
/// | `double.expect_get(\|\| 42)` | answers one message, which must arrive. Expected messages of one variant are answered in order, before `on_get` is used |
///
/// A message without a script crashes the double, and its caller gets `Crashed`. The test then
/// fails, naming those messages, when `double.verify().wait()` is called or the double is dropped.
/// The test also fails if an expected message has not arrived.
///
/// The double exists in every build, unless you make the whole attribute conditional. Exactly one
/// of these two lines applies in a build, so repeat any other options in both:
///
/// ```text
/// #[cfg_attr(test, actor(mailbox = 64, double))]
/// #[cfg_attr(not(test), actor(mailbox = 64))]
/// pub enum Counter { … }
/// ```
///
/// # An actor for each key
///
/// With `#[actor(key = String)] enum Room`, `Room::keyed(&system, factory)` returns all rooms, and
/// `rooms.get("lobby")` the handle of one. The first message to a key starts its actor, and handlers
/// read the key with `ctx.key()`. Add the crate `zctor-keyed`, and import `zctor_keyed::prelude::*`.
///
/// | option of the enum | meaning |
/// |---|---|
/// | `key = Type` | an actor for each key of this type, through the crate `zctor-keyed` |
/// | `idle = "2m"` | with `key`: an actor stops after this time without a message. By default it keeps running |
/// | `max_active = 10_000` | with `key`: the most keys that have a state at the same time: a number or a constant expression, not zero. By default there is no limit |
///
/// A key is `Clone + Eq + Hash + Debug + Send + Sync + 'static`, for example a `String`, a `Uuid` or
/// a tuple. Set `idle` or `max_active` if keys come from requests, because otherwise each new key
/// keeps its memory. An actor loses its state when it stops. A stopped key stays in memory, beyond
/// `max_active`, while its rate limit or breaker has something to remember, unless that limit or
/// breaker is `shared`.
///
/// Keyed actors live in one process, so `key` cannot be combined with `remote` or `replicated`. The
/// manual is in [zctor-keyed](https://docs.rs/zctor-keyed).
///
/// # Durable actors
///
/// With `#[actor(durable, key = String)] enum Wallet`, handling a message is a transaction: the new
/// state, the tells and the timers are committed together, and no reply leaves before that.
/// `Wallet::durable(&store, factory)` returns all wallets. Add the crate `zctor-durable`, and import
/// `zctor_durable::prelude::*`.
///
/// | option of the enum | meaning |
/// |---|---|
/// | `durable` | with `key`: the state survives the process, through the crate `zctor-durable`. `durable(crate = path)` gives the path to that crate, if it is re-exported |
/// | `appends(Step, …)` | with `durable` and `key`: the types with `#[derive(Row)]` that handlers write with `ctx.append(row)` |
/// | `unknown_fields = keep` | with `durable` and `key`: a release keeps the fields of a stored state that it does not know, so you can add a field, use it and still roll back |
/// | `durable, worker` | without `key`: each message is a stored job, and the handlers take `&self` and run at the same time |
///
/// | attribute of a variant | meaning |
/// |---|---|
/// | `#[query]` | an ask that reads the latest state, and writes nothing. Its handler takes `&self` |
/// | `#[view]` | with `key`: a query without fields whose reply is kept in a table |
/// | `#[view(version = 2)]` | a view whose handler has changed, so that its rows are computed again. The default is 1 |
/// | `#[tag("Name")]` | the name under which the variant is stored, so that you can rename it. Also allowed on fields and on the enum |
///
/// A variant without `#[reply]` becomes an ask with the reply `()`, so that its caller learns when
/// the change is stored. The defaults are `idle = "2m"`, `max_active = 100_000`, `mailbox = 1024` and
/// `timeout = "30s"`.
///
/// The key, the state, the replies and all fields are serde types, including the fields of
/// `#[internal]` variants. A stored message may be read by a later version of your program. So keep
/// the old name of a renamed enum, variant or field with `#[tag("Name")]`, and make an added field an
/// `Option` or give it a `#[default]`.
///
/// A handler gets the reply of another durable actor with `ctx.ask::<Wallet>(key)`, and has slow work done
/// by an `#[actor(durable, worker)]` with `ctx.job::<Payments>()`. Both have a method for each message.
///
/// Rows of tables are committed with the state. For a history, declare `appends(Step)`, and call
/// `ctx.append(step)`. For a list across keys, add a `#[view]` with `#[reply(Option<R>)]` or
/// `#[reply(Vec<R>)]`, where `R` derives `Row` and, like each reply, serde's traits. Its handler is a plain
/// `fn(&self)` without a context, because it also runs on stored states. A view can be called and watched
/// like any query, unless it is `#[internal]`.
///
/// Work that cannot be part of a transaction does not compile:
///
/// | instead of | use |
/// |---|---|
/// | `spawn`, `child`, `keyed` and their other forms | `durable`, in tests with `Store::memory` |
/// | hooks | the factory, and `ctx.resource()` |
/// | `#[every]`, `ctx.set_receive_timeout` | `ctx.timer(name)` |
/// | `#[idempotent]` | `.id(…)` on the ask |
/// | `deferred`, `ctx.pipe`, `ctx.spawn`, `ctx.spawn_blocking` | a job, or an `async fn` handler |
/// | streams, children, monitors and links | an ordinary actor that calls the durable one |
/// | `ctx.fail`, `ctx.shut_down` | an undeclared `Err`, `ctx.stop()` or `ctx.delete()` |
/// | `#[batch]`, `#[latest]`, `#[priority]`, the policies that drop messages | nothing: each message is handled, in order |
///
/// `cargo check` reports a refused method of the context that a handler calls directly. Only
/// `cargo build` reports the functions in the first row, and calls in a helper function, in a generic
/// impl, or in and after most macros. The manual is in [zctor-durable](https://docs.rs/zctor-durable).
///
/// # Remote actors
///
/// With `#[actor(remote)]`, other nodes of a cluster can send the actor messages. Add the crate
/// `zctor-cluster`. The manual is in [zctor-cluster](https://docs.rs/zctor-cluster).
///
/// | option of the enum | meaning |
/// |---|---|
/// | `remote` | other nodes can reach the actor, through the crate `zctor-cluster`. Fields and replies are serde types. `remote(crate = path)` gives the path to that crate, if it is re-exported |
/// | `remote, evolvable` | fields are sent with their names, so that old and new nodes understand each other. A field that was not sent is `None`, or the value of its `#[default]` or `#[default(value)]` |
///
/// | attribute of a variant | meaning |
/// |---|---|
/// | `#[tag("Name")]` | the name by which other nodes know the variant, so that you can rename it. Also allowed on fields and on the enum |
///
/// # Replication
///
/// With `replicated`, each variant without `#[query]` is a command: it is written to a Raft log,
/// and every replica runs its handler. The enum gets the functions `replicate`, `replicate_checked`
/// and `connect`. Fields and replies are serde types, with `#[tag]` and `#[default]` as for
/// `remote, evolvable`. `mailbox = 1024` bounds the unanswered messages of a handle and its clones.
///
/// | option of the enum | meaning |
/// |---|---|
/// | `replicated` | the state is replicated on several nodes, through the crate `zctor-raft`. `replicated(crate = path)` gives the path to that crate, if it is re-exported |
///
/// | attribute of a variant | meaning |
/// |---|---|
/// | `#[query]` | an ask that reads the latest state, and writes nothing. Its handler takes `&self` |
/// | `#[query(stale)]` | a query that the local replica answers, even without a quorum. It may see an old state |
///
/// All replicas must reach the same state, so the following do not compile: async handlers, hooks,
/// `deferred`, `#[batch]`, `#[latest]`, `#[priority]`, `#[every]`, `#[internal]`,
/// `thread = dedicated`, the policies that drop messages, and all methods of the context except
/// `time`, `random` and `name`. `cargo check` reports the same calls as for a durable actor, but only
/// `cargo build` reports the methods with `&self`, such as `ctx.now()`. The manual is in
/// [zctor-raft](https://docs.rs/zctor-raft).
#[proc_macro_attribute]
pub fn actor(options: TokenStream, item: TokenStream) -> TokenStream {
    pipeline::actor(options.into(), item.into()).into()
}

// The example is on the re-export in `zctor`.
/// Generates a supervisor from the enum of its children. It behaves like Erlang/OTP's `supervisor`.
///
/// Each variant with `#[child]` declares a child: the variant's first field is the enum of an actor
/// or of another supervisor, `PoolOf<Worker>` for a pool, or `Task` for a future such as a web server.
/// Children are started in the order of declaration and stopped in reverse order. In that order, a
/// dynamic child has the position of its declaration. Other variants are messages, with the
/// attributes of [`macro@actor`].
///
/// For an enum `Shop` with the children `#[child] Stock(Stock)`,
/// `#[child(count = 4)] Packer(Packer)` and `#[child(dynamic)] Visit(Visit, TcpStream)` the
/// attribute generates the items of `#[actor]`, and also:
///
/// - the trait `ShopChildren`, which the state implements. It has a factory for each child, which
///   is called at each start and restart: `fn stock(&mut self, shop: &ShopHandle) -> Child<Stock>`.
///   With `count`, the factory also gets an `index: usize`. The factory of a dynamic child also
///   gets the start arguments.
/// - the accessors `stock()`, `packer(index)`, `packers()` and `visits()`, and the method
///   `start_visit(stream)` on `ShopHandle`. The handles that they return are valid even before the
///   children have started, and stay valid across restarts. A child's handle does not keep the
///   supervisor alive: the supervisor stops with its children when the last `ShopHandle` is
///   dropped. Every supervisor also has the functions of OTP: `which_children`, `count_children`,
///   `restart_child`, `terminate_child`, `delete_child` and `start_child`.
/// - the enum `ShopChild`, which names a child for these functions.
/// - the trait `ShopContext`, by which handlers start dynamic children: `ctx.start_visit(stream)`.
///
/// The trait `ShopActor` exists only if the enum has messages. Its handlers cannot be async,
/// because the supervisor could not restart children while a handler waits. The child variants are
/// removed from the enum.
///
/// # Options of the enum
///
/// | option | meaning |
/// |---|---|
/// | `strategy = one_for_one` | restarts only the child that has exited; the default |
/// | `strategy = one_for_all` | stops all children and starts them again |
/// | `strategy = rest_for_one` | restarts the child that has exited, and the children that were declared after it |
/// | `max_restarts = 3` | the supervisor gives up and exits if it needs more restarts than this in the window `within`. A number, a constant, or arithmetic on these |
/// | `max_restarts = unlimited` | the supervisor never gives up. It needs a `backoff` |
/// | `within = "60s"` | the length of the sliding window in which restarts are counted |
/// | `auto_shutdown = never` | the supervisor exits only when it is stopped, or after too many restarts; the default |
/// | `auto_shutdown = any_significant` | the supervisor exits when a significant child has exited and is not restarted |
/// | `auto_shutdown = all_significant` | the supervisor exits when all significant children have exited and are not restarted |
/// | `backoff(min = "200ms", max = "10s")` | delays restarts. The delay doubles with each consecutive restart, and has jitter. By default there is no delay, and `backoff` alone has these two values. `Child::backoff` replaces it for one child |
///
/// A supervisor also takes the options `mailbox`, `overflow`, `timeout`, `thread`, `on_error`, `handle`,
/// `trait` and `crate` of [`macro@actor`], except for `thread = local`.
///
/// # Options of a child
///
/// | option | meaning |
/// |---|---|
/// | `restart = permanent` | the child is always restarted; the default |
/// | `restart = transient` | the child is restarted after a crash or a kill. A dynamic child that exits in another way is removed |
/// | `restart = temporary` | the child is never restarted, and is removed when it has exited; the default for dynamic children |
/// | `shutdown = "5s"` | the shutdown timeout: how long the child may take to stop before it is killed; the default for actors |
/// | `shutdown = brutal` | the child is killed immediately |
/// | `shutdown = infinity` | the child has no shutdown timeout; the default for supervisors |
/// | `significant` | the child's exit can shut down the supervisor: see `auto_shutdown` |
/// | `retry_start` | if the child's first start fails, the supervisor starts anyway, and restarts the child as after a crash |
/// | `count = 4` | starts this many children, each with its index; at most 100,000 |
/// | `mailbox = 64` | the capacity of the child's mailbox, or for a pool of each worker's mailbox: a number, a constant, or arithmetic on these. The default capacity and all other mailbox settings come from the child's enum |
/// | `dynamic` | the child is not started with the supervisor, but by `start_…`, any number of times |
///
/// Start arguments must be `Clone`, because each restart needs them again. The arguments of a
/// temporary child need not be.
///
/// # Restarts
///
/// A restarted actor gets a new state from its factory, and keeps its mailbox. So handles stay
/// valid, and the new state handles the queued messages, but not the message that caused the crash.
/// The hook `on_restart` runs before `on_start`. The timers, pipes, monitors and links of the old
/// state are removed, and the children that the old state had spawned have exited.
///
/// A supervisor that has been told to stop restarts a child only under `one_for_one`, after a crash
/// of a handler, and for messages that are queued or that later children may still send. Its state
/// is therefore dropped only when the children that may need its factories have exited.
///
/// If several children are restarted together, each running child finishes its current message, and
/// keeps its queued messages. A child that is stopped without a restart handles all its queued
/// messages, within its shutdown timeout. If a child that is stopping for a restart asks a
/// child that has already stopped, its ask fails with `Stopped`, because otherwise the two children
/// would wait for each other. The asks of all other callers wait for the restart. That includes the
/// requests of a web server, which run in separate tasks, so do not put a server into one group with
/// the actors that it asks. Restarting a supervisor keeps all mailboxes in its tree.
///
/// After `terminate_child`, or if a child has exited without a restart, a later start creates a new
/// actor: old handles stay dead, and the accessor returns a handle to the new actor. The same
/// applies to a child that was killed but still blocks its thread.
///
/// # Kills
///
/// Killing a supervisor kills its whole tree immediately: no child handles its queued messages or
/// runs `on_stop`, and the `shutdown` timeouts do not apply. If the supervisor is restarted, so are
/// its children, which keep their queued messages. A supervisor that does not stop within its own
/// shutdown timeout is killed in the same way.
///
/// # Differences from OTP
///
/// - A supervisor gives up after more than 3 restarts in 60 seconds by default; in OTP, after more
///   than 1 in 5 seconds. For OTP's default, write
///   `#[supervisor(max_restarts = 1, within = "5s")]`.
/// - A supervisor handles its messages while children start, stop and are restarted.
/// - A supervisor does not wait for the start of a dynamic child, or of a child that `start_child` adds,
///   except in a restart by `one_for_all` or `rest_for_one`. The caller that has added the child does wait.
/// - Under `one_for_one`, a supervisor restarts other children while `terminate_child` or `restart_child` waits.
/// - If an ask with `.retry(…)` crashes a child in each attempt, only one in four of these crashes counts
///   toward `max_restarts`. That includes crashes in the asks, background work and timers that its handler starts.
/// - Dynamic children have the position of their declaration among the other children. The dynamic
///   children of one declaration are told to stop together, the last one first, and each has its
///   own shutdown timeout, as under a `simple_one_for_one` supervisor. All other children stop one
///   by one, unless they are made with `Child::stops_concurrently`.
/// - Killing a supervisor kills its whole tree. In OTP the children receive an exit signal; those
///   that trap exits, such as nested supervisors, stop within their shutdown timeouts.
/// - In a restart by `one_for_all` or `rest_for_one`, temporary children are stopped without a restart,
///   and handle their queued messages.
/// - `backoff` does not exist in OTP. With a backoff, a restart is counted when the child exits,
///   not when the delay expires.
/// - Restarts are counted with the precision of the clock, not in whole seconds.
/// - A supervisor cannot wait for a child that blocks its thread and ignores a kill. After a grace
///   period the child is considered dead, and can be started again.
/// - Starting a child has no timeout. Stopping the supervisor ends a pending start, within the
///   child's shutdown timeout.
#[proc_macro_attribute]
pub fn supervisor(options: TokenStream, item: TokenStream) -> TokenStream {
    pipeline::supervisor(options.into(), item.into()).into()
}

/// Removes names and clauses that only the compiler needs from generated impls, for rustdoc.
#[doc(hidden)]
#[proc_macro_attribute]
pub fn __documented(_: TokenStream, item: TokenStream) -> TokenStream {
    expand::documented(item.into()).into()
}

// The example is on the re-export in `zctor`.
/// Turns the functions of an `impl CounterActor for CounterState` into the handlers of the actor `Counter`.
///
/// A handler is a `fn` or an `async fn`. Its parameters are `&self` or `&mut self`, then the fields
/// of the message (with the same names, if the fields have names), and optionally the context last,
/// as `ctx: &mut Context<Counter>`. Type parameters of the actor need no `Send + 'static` bound,
/// because it is implied.
///
/// While an async handler awaits, its actor handles no other message. Other actors keep running.
///
/// # Replies and errors
///
/// The handler of a tell returns nothing, and the handler of an ask returns the reply. Either may
/// return a `Result`. If the variant declares the error with `#[reply(T, error = E)]`, the caller gets
/// it as `AskError::Failed`. Any other `Err` crashes the actor, as a panic does. With
/// `on_error = resume`, such an error is reported instead, and the actor continues.
///
/// # Hooks
///
/// The same impl can have the hooks `on_start`, `on_restart` and `on_stop`, which [`macro@actor`] describes.
///
/// The hook `fn ready(&self, next: CounterKind) -> bool` says which variants the state can handle
/// now, for example no queries until a connection is open. Without the hook, the state handles all
/// variants. The hook is called once for each variant, not for each message.
///
/// Messages that are not ready stay queued, and their callers keep waiting. After each handled
/// message they are offered again, in the order of arrival. They count toward the capacity of a
/// bounded mailbox. When the actor stops, messages are offered until none is ready, and the rest
/// are dropped and counted.
///
/// # Arguments
///
/// | argument | meaning |
/// |---|---|
/// | none | the actor of `impl CounterActor for CounterState` is `Counter` |
/// | `#[handlers(Counter)]` | names the actor's enum, if the trait is a `#[part]` or has another name |
/// | `#[handlers(crate = path)]` | the path to zctor, if it is renamed or re-exported |
/// | `#[handlers(inspect)]` | lets `System::state_of` and the inspector read the state, formatted with `{:#?}` |
/// | `#[handlers(inspect = path)]` | like `inspect`, but formats the state with a `fn(&State, &mut dyn fmt::Write) -> fmt::Result`, which can leave secrets out |
///
/// Arguments combine in any order: `#[handlers(Counter, inspect)]`.
#[proc_macro_attribute]
pub fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    pipeline::handlers(arguments.into(), item.into()).into()
}

/// Returns the item unchanged. Replaces `#[diagnostic::on_unimplemented]` in a crate whose own
/// module `diagnostic` hides it.
#[doc(hidden)]
#[proc_macro_attribute]
pub fn on_unimplemented(_: TokenStream, item: TokenStream) -> TokenStream {
    item
}

/// Describes a table of durable actors, with a column for each field of a struct.
///
/// ```text
/// #[derive(Row)]
/// #[row(table = "orders", index = [customer, placed])]
/// struct OrderRow {
///     customer: String,
///     placed: SystemTime,
///     coupon: Option<String>,
/// }
/// ```
///
/// The fields are serde types, and the trait `Row` lists their columns. An enum writes the table with
/// `appends(…)` or with a `#[view]`.
///
/// | option of `#[row(…)]` | meaning |
/// |---|---|
/// | `table = "orders"` | the name of the table; required. It cannot begin with `zctor_`, `sqlite_` or `pg_` |
/// | `index = [customer, placed]` | an index on up to 8 fields, and the constant `BY_CUSTOMER_PLACED` for typed reads. Repeat it for each index |
/// | `crate = path` | the path to zctor-durable, if it is re-exported |
///
/// The names of the table and its fields have at most 63 lowercase ASCII letters, digits and `_`, and may be
/// keywords of SQL. A row has at most 90 fields. Each table also has the columns `key` and `seq`, so no field
/// can have those names, or the name of a system column of PostgreSQL, such as `xmin`.
///
/// `index(customer, placed)` means the same as `index = [customer, placed]`. Prefer the brackets, because
/// Clippy warns of a name that is repeated in parentheses.
#[cfg(any(test, feature = "durable"))]
#[proc_macro_derive(Row, attributes(row))]
pub fn row(item: TokenStream) -> TokenStream {
    row::derive(item.into()).into()
}
