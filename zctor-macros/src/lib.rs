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
// thousand lines for each type of key). With this the crate has 385,000 lines of LLVM IR instead of
// 573,000.
//
// A message generates a declaration, a handler, a method of the handle and a check of the parameter
// names: some seventy bodies for an actor with ten messages. The largest is `call_handler`, which
// `expand::handler_match` splits.

#![forbid(unsafe_code)]
#![deny(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing
)]

mod diag;
mod editor;
mod expand;
mod handlers;
mod manifest;
mod model;
mod parse;
mod pipeline;
mod syntax;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_catalogue;
#[cfg(test)]
mod tests_editor;
#[cfg(test)]
mod tests_remote;
#[cfg(test)]
mod tests_robust;
#[cfg(test)]
mod tests_supervisor;
mod tokens;
mod validate;
mod wording;

use proc_macro::TokenStream;

/// Makes an enum the protocol of an actor: its variants are the messages.
///
/// For an enum `Counter`, it generates these items, with the enum's visibility and generics:
///
/// - the trait `CounterActor`, which the actor's state implements with [`macro@handlers`] or by
///   hand. It has a method for each variant, in snake case, and the hooks `on_start`, `on_restart`,
///   `on_stop` and `ready`.
/// - the struct `CounterHandle`, which sends messages to the actor. It also has a method for each
///   variant.
/// - the enum `CounterKind`: the variants without their fields.
///
/// An enum has at most 2,000 variants.
///
/// # Options of the enum
///
/// | option | meaning |
/// |---|---|
/// | `mailbox = unbounded` | an unbounded mailbox, the default |
/// | `mailbox = 1024` | a bounded mailbox with this capacity: a number, or the path of a constant |
/// | `mailbox = lock_free` | an unbounded mailbox with a lock-free queue: see [below](#a-mailbox-without-a-lock) |
/// | `mailbox = lock_free(1024)` | a bounded mailbox with a lock-free queue |
/// | `overflow = wait` | the sender waits while the mailbox is full (backpressure); the default of a bounded mailbox |
/// | `overflow = reject` | a full mailbox returns the message to the sender |
/// | `overflow = drop_newest` | a full mailbox drops the new message, and counts it |
/// | `overflow = drop_oldest` | a full mailbox drops the oldest message, and counts it |
/// | `timeout = "5s"` | the time limit of all asks without `#[timeout]` |
/// | `thread = shared` | the actor runs on the workers of its system, and its handlers must not block; the default |
/// | `thread = dedicated` | the actor runs on an OS thread of its own, which its handlers may block, also with `.wait()` |
/// | `handle = Name`, `trait = Name` | other names for the handle and the trait |
/// | `crate = path` | the path to zctor, if it is renamed or re-exported |
/// | `double`, `double = Name` | also generates a test double with scripted answers, `CounterDouble`: see [below](#doubles) |
/// | `remote` | other nodes can reach the actor, through the crate `zctor-cluster`. Fields and replies are serde types. `remote(crate = path)` gives the path to that crate, if it is re-exported |
/// | `remote, evolvable` | fields are sent with their names, so that old and new nodes understand each other. A field that was not sent is `None`, or the value of its `#[default]` or `#[default(value)]` |
/// | `replicated` | the state is replicated on several nodes, through the crate `zctor-raft`: see [below](#replication). `replicated(crate = path)` gives the path to that crate, if it is re-exported |
///
/// # Attributes of variants
///
/// | attribute | meaning |
/// |---|---|
/// | `#[reply(T)]` | an ask: its handler returns a `T`, which the caller receives |
/// | `#[reply(T, error = E)]` | an ask that can fail: its handler returns a `Result<T, E>` |
/// | `#[reply(T, deferred)]` | its handler gets a parameter `reply: Reply<T>` after the fields, to answer later or to pass on. Can be combined with `error = E` |
/// | `#[timeout("100ms")]` | the time limit of this ask |
/// | `#[breaker(failures = 5, recovery = "30s", successes = 3)]` | a [circuit breaker](#circuit-breakers) for this ask |
/// | `#[limit(100, per = "1s")]` | a [rate limit](#rate-limits) for this message |
/// | `#[batch(max = 100, within = "10ms")]` | its handler gets many messages at a time: see [batches](#batches) |
/// | `#[latest]`, `#[latest(by = field)]` | a new message replaces an older one that is [still queued](#the-latest-of-its-kind) |
/// | `#[priority(high)]` | handled before ordinary messages, and not subject to the mailbox's capacity and policy |
/// | `#[idempotent]` | an ask that may be handled twice: its method returns an `IdempotentAsk`, which has `.retry(Retry::times(3))` |
/// | `#[every("1s")]` | a message without fields that the actor sends to itself with this period. The handle has its method as well, unless it is internal |
/// | `#[internal]` | a message that the actor sends to itself: the handle has no method for it (`handle.tell(Enum::Variant)` still sends it) |
/// | `#[method(name)]` | another name for its methods |
/// | `#[query]` | with `replicated`: an ask that reads the latest state, and is not written to the log. Its handler takes `&self` |
/// | `#[query(stale)]` | a query that the local replica answers, also without a quorum. Its state may be behind |
/// | `#[tag("Name")]` | with `remote`: its name for other nodes, to keep it after a rename. Also for fields, and for the enum |
///
/// Messages of high priority have a queue of their own. They are handled before all ordinary
/// messages and in order among themselves, and no overflow policy drops them. Their methods return
/// at once, also under `overflow = wait`. Ordinary messages wait until none of high priority is
/// queued, so reserve the attribute for rare messages. A kill needs no priority, since it does not
/// wait for queued messages. A stop does wait for them.
///
/// # Replication
///
/// With `replicated`, each variant without `#[query]` is a command of a Raft log, and each replica
/// runs its handler. The enum gets the functions `replicate`, `replicate_checked` and `connect`.
/// Fields and replies are serde types, with `#[tag]` and `#[default]` as for `remote, evolvable`.
/// `mailbox = 1024` bounds the unanswered messages of a handle and its clones.
///
/// Replicas must compute the same, so these do not compile: async handlers, hooks, `deferred`,
/// `#[batch]`, `#[latest]`, `#[priority]`, `#[every]`, `#[internal]`, `thread = dedicated`, the
/// policies that drop messages, and all methods of the context but `time`, `random` and `name`.
/// The manual is `docs/replication.md`.
///
/// # Circuit breakers
///
/// An ask with `#[breaker]` fails at once with `AskError::CircuitOpen` while its breaker is open.
/// The breaker opens after repeated failures: `Failed`, `Crashed`, `NoReply` and `Timeout`. A
/// stopped actor, a full mailbox and a dropped ask do not count as failures.
///
/// All handles share the breaker, and it is kept across restarts.
/// `handle.breaker(CounterKind::Get)` returns it, and each change of its state is an event of the
/// system. Messages that are sent with `handle.tell(…)` or through a recipient do not pass it. A
/// call ends when its answer is read, so an ask that was sent with `.send()` should be awaited or
/// dropped.
///
/// | option | meaning |
/// |---|---|
/// | `failures = 5` | opens after this many failures in a row |
/// | `calls = 20` | instead, opens by the share of failures in a window of this many calls |
/// | `time = "60s"` | instead, opens by the share of failures in a window of this time |
/// | `rate = 50` | the share of failures in the window that opens it, in percent |
/// | `minimum = 10` | the number of calls that the window needs before the breaker opens. By default a window of calls has to be full |
/// | `slow = "2s"` | calls that take this long are slow. They count as failures, or in a window have a share of their own |
/// | `slow_rate = 100` | the share of slow calls in the window that opens it, in percent |
/// | `recovery = "30s"` | the time that it stays open. Then it is half-open, and admits trial calls |
/// | `successes = 3` | the number of successful trial calls that closes it. A failed trial opens it again |
/// | `trials = 1` | the number of trial calls at a time |
/// | `ignore = is_harmless` | a `fn(&AskError<E>) -> bool` that returns true for errors which do not count |
///
/// # Rate limits
///
/// `#[limit(100, per = "1s")]` admits 100 messages per second, by a token bucket that is full at
/// first and is refilled evenly. All handles share it. Messages that are sent with
/// `handle.tell(…)`, through a recipient, or by the actor to itself do not pass it.
///
/// | option | meaning |
/// |---|---|
/// | `per = "1s"` | the time for this number of messages |
/// | `burst = 10` | the size of the bucket: the number of messages at once after a quiet time. By default the whole number |
/// | `overflow = reject` | a message without a permit is returned, and an ask fails with `Limited`; the default |
/// | `overflow = wait` | a message without a permit waits for one, in the order of arrival; the method of a tell returns a lazy `Tell`. `.try_now()` and `.send()` do not wait |
///
/// A circuit breaker is checked before the rate limit, so no ask waits for a permit while the
/// breaker is open.
///
/// # Batches
///
/// The handler of a message with `#[batch]` gets a `Batch<Item>`, an iterator over owned items. An
/// item is the field of the message, or a tuple of its fields; for an ask, a pair of this and its
/// `Reply`. A batch is never empty. It is handled when it has `max` messages (by default 100), or
/// when `within` (by default `"10ms"`) has passed since the actor received the first of them. It is
/// handled earlier when
///
/// - a message of another kind is received, which is handled after the batch to keep the order. A
///   message of high priority is handled first, and does not end the batch;
/// - `handle.flush_…()` is called, for the messages that were sent before;
/// - the actor stops, or its last handle is dropped;
/// - the actor is notified that another one has ended, since that is handled after the mail.
///
/// `handle.configure_…(max, within)` changes both settings while the actor runs.
///
/// Collected messages count as queued, but not toward the mailbox's capacity. The hook `ready` is
/// called when a message is received, and again before the batch is handled, but not between its
/// items. Messages that the actor sends to itself, also by timers, can be batched; they cannot be
/// cancelled any more then, and end with the state. A crash loses the batch that was being handled.
/// A batch that was being collected is kept for the next state, with its age.
///
/// # The latest of its kind
///
/// At most one message of a variant with `#[latest]` is queued; with `#[latest(by = field)]`, one
/// for each value of this field, which must be `Clone + Eq + Hash` (`by = 0` in a tuple variant). A
/// new message replaces the queued one, with all its fields, and needs no free place in the
/// mailbox. The replaced message is dropped and counted. A message that the actor has already
/// received, also into a batch, is not replaced.
///
/// # Ticks
///
/// The ticks of `#[every]` start after `on_start`, with the first one a period later, and again in
/// each new state after a restart. They are due at multiples of the period. At most one is queued,
/// and missed ones are skipped. Ticks do not keep the actor alive.
///
/// # Doubles
///
/// `#[actor(double)]` also generates the struct `CounterDouble`: an actor for tests with the same
/// protocol. It has `new(&system)`, `handle()`, `child()` for the factories of supervisors,
/// `verify()`, and two methods for each message. These take a closure with the parameters and the
/// result of the handler, without the context:
///
/// | method | meaning |
/// |---|---|
/// | `double.on_get(\|\| 42)` | answers any number of these messages |
/// | `double.expect_get(\|\| 42)` | answers one message, which must come. Expected messages of one kind are answered in order, before `on_get` is used |
///
/// A message without a script crashes the double, and its caller gets `Crashed`. Then the test
/// fails with the names of the messages, when `double.verify().wait()` is called or the double is
/// dropped. It also fails if an expected message has not come.
///
/// The double exists in every build, unless the whole attribute is conditional. Exactly one of
/// these two lines applies, so each needs all other options as well:
///
/// ```text
/// #[cfg_attr(test, actor(mailbox = 64, double))]
/// #[cfg_attr(not(test), actor(mailbox = 64))]
/// pub enum Counter { … }
/// ```
///
/// # Hooks
///
/// Hooks are in the same impl as the handlers. All but `ready` may be `fn` or `async fn`, with or
/// without the context:
///
/// | hook | called |
/// |---|---|
/// | `on_start(&mut self, ctx)` | before the first message. An error or a panic ends the actor, and `started()` returns it |
/// | `on_restart(&mut self, previous: Exit, ctx)` | in the new state after a restart by the supervisor, before `on_start`. `previous` tells how the old state ended |
/// | `on_stop(&mut self, ctx)` | after the last message when the actor stops, but not after a crash or a kill |
/// | `fn ready(&self, next: CounterKind) -> bool` | before a message is handled. If it returns false, the message stays queued |
///
/// Durations are strings with a unit: `ns`, `us`, `ms`, `s`, `m` or `h`, or a sum such as
/// `"1m 30s"`.
///
/// The documentation, `#[cfg]` and `#[deprecated]` of a variant also apply to the generated items,
/// and the documentation of fields becomes a list of parameters. `#[non_exhaustive]` also applies
/// to the enum of the kinds. Lifetime parameters are an error, since messages own their data.
///
/// # A mailbox without a lock
///
/// By default, the queue of a mailbox is protected by a lock. `lock_free` behaves the same, and
/// differs only in time and memory. The page `speed` of the guide has the measured figures, which
/// give this advice:
///
/// - **bounded**: use `lock_free(1024)` for a busy mailbox. It allocates nothing after the spawn,
///   but has the memory for all places from the start, each with the size of a message and 8 bytes.
///   If that is more than 1 MiB, it grows with the messages instead.
/// - **unbounded**: use the default. It hands the whole queue to the actor under a single lock,
///   which costs less than any work per message. `lock_free` is for senders that must not sleep on
///   a lock, and perhaps for machines with many cores: run the benchmark there. It allocates once
///   in 31 messages, and frees the memory as they are handled.
///
/// Only the queue is lock-free. Waking an idle actor and waiting for a free place are the same for
/// both, and messages with `#[priority(high)]`, `#[latest]` or `#[limit]` take a lock as always.
/// The module `zctor::queue` has the queues for use without actors, and documents their guarantees.
/// Read it before you use them in a thread with a real-time priority.
#[proc_macro_attribute]
pub fn actor(options: TokenStream, item: TokenStream) -> TokenStream {
    pipeline::actor(options.into(), item.into()).into()
}

/// Makes an enum a supervisor: an actor that starts other actors, its children, restarts them when
/// they end, and stops them in order. The semantics are those of Erlang/OTP's `supervisor`.
///
/// Each variant with `#[child]` declares a child: its first field is the enum of an actor or of
/// another supervisor. Children are started in the order of declaration and stopped in reverse
/// order; for this, a dynamic child has the place of its declaration. Other variants are messages,
/// with the attributes of [`macro@actor`].
///
/// For an enum `Shop` with the children `#[child] Stock(Stock)`,
/// `#[child(count = 4)] Packer(Packer)` and `#[child(dynamic)] Visit(Visit, TcpStream)` it
/// generates, besides the items of `#[actor]`:
///
/// - the trait `ShopChildren`, which the state implements. It has a factory for each child, called
///   at each start: `fn stock(&mut self, shop: &ShopHandle) -> Child<Stock>`. With `count`, it also
///   gets the `index: usize`; for a dynamic child, the start arguments.
/// - the accessors `stock()`, `packer(index)`, `packers()` and `visits()`, and the method
///   `start_visit(stream)` on `ShopHandle`. They return valid handles even before the children have
///   started, and across restarts. These handles do not keep the supervisor alive: it stops with
///   its children when the last `ShopHandle` is dropped. Every supervisor also has the functions of
///   OTP: `which_children`, `count_children`, `restart_child`, `terminate_child`, `delete_child`
///   and `start_child`.
/// - the enum `ShopChild`, which names a child for these functions.
/// - the trait `ShopContext`, by which handlers start dynamic children: `ctx.start_visit(stream)`.
///
/// The trait `ShopActor` exists only if there are messages. Its handlers are not async, since the
/// supervisor could not restart children while a handler waits. The child variants are removed from
/// the enum.
///
/// # Options of the enum
///
/// | option | meaning |
/// |---|---|
/// | `strategy = one_for_one` | restarts only the child that has ended; the default |
/// | `strategy = one_for_all` | stops all children and starts them again |
/// | `strategy = rest_for_one` | stops the children that were declared after it, and starts them again with it |
/// | `max_restarts = 3` | the number of restarts within the time of `within`: a number, or the path of a constant. One more ends the supervisor |
/// | `within = "60s"` | the length of the sliding window in which restarts are counted |
/// | `auto_shutdown = never` | the supervisor ends only when it is stopped, or after too many restarts; the default |
/// | `auto_shutdown = any_significant` | it ends when a significant child has ended and is not restarted |
/// | `auto_shutdown = all_significant` | it ends when this is true for all significant children |
/// | `backoff(min = "200ms", max = "10s")` | delays restarts, with a delay that doubles with each restart in a row, and jitter. By default there is no delay |
///
/// # Options of a child
///
/// | option | meaning |
/// |---|---|
/// | `restart = permanent` | it is always restarted; the default |
/// | `restart = transient` | it is restarted after a crash or a kill. A dynamic child that ends in another way is removed |
/// | `restart = temporary` | it is never restarted, and removed when it has ended; the default of dynamic children |
/// | `shutdown = "5s"` | the time that it gets to stop before it is killed; the default of actors |
/// | `shutdown = brutal` | it is killed at once |
/// | `shutdown = infinity` | it may take any time; the default of supervisors |
/// | `significant` | its end can end the supervisor: see `auto_shutdown` |
/// | `count = 4` | starts this many children, each with its index |
/// | `mailbox = 64` | the capacity of its mailbox, a number or the path of a constant; for a pool, that of each worker's. All other settings of the mailbox are those of its enum, and so is the default capacity |
/// | `dynamic` | it is not started with the supervisor, but by `start_…`, any number of times |
///
/// Start arguments are `Clone` unless the child is temporary.
///
/// # Restarts
///
/// A restarted actor has a new state from its factory, and keeps its mailbox: handles stay valid,
/// and the new state handles the queued messages, but not the one that crashed. Its hook
/// `on_restart` runs before `on_start`. Timers, pipes, monitors and links of the old state are
/// removed, and the children that it had spawned have ended.
///
/// If several children are restarted together, each one that runs finishes its current message, and
/// keeps the queued ones. A child that is stopped without a restart handles all queued messages,
/// within its time limit. While children stop for a restart, an ask to one that is stopped already
/// fails with `Stopped`: otherwise both would wait for each other. The restart of a supervisor
/// keeps all mailboxes in its tree.
///
/// After `terminate_child`, or if a child has ended without a restart, a later start creates a new
/// actor: old handles stay dead, and the accessor returns the new one. The same applies to a child
/// that was killed but keeps its thread blocked.
///
/// # Kills
///
/// A kill of a supervisor kills its whole tree at once: no child handles queued messages or runs
/// `on_stop`, and the time limits of `shutdown` do not apply. If the supervisor is restarted, so
/// are its children, with the messages that were queued. A supervisor that does not stop within its
/// own time limit is killed in the same way.
///
/// # Differences from OTP
///
/// - A supervisor ends after more than 3 restarts in 60 seconds by default; in OTP, after more than
///   1 in 5 seconds: `#[supervisor(max_restarts = 1, within = "5s")]`.
/// - A supervisor handles its messages while children start, stop and are restarted.
/// - Dynamic children have the place of their declaration among the others. Those of one
///   declaration are told to stop at the same time, the last one first, each with its own time
///   limit, like those of a `simple_one_for_one` supervisor. All others stop one after the other,
///   unless they are made with `Child::stops_concurrently`.
/// - A kill of a supervisor kills its whole tree. In OTP the children receive an exit signal; those
///   that trap exits, such as nested supervisors, stop within their time limits.
/// - When a group is restarted, its temporary children are stopped without a restart, and handle
///   their queued messages.
/// - `backoff` does not exist in OTP. With it, a restart is counted when the child has ended, and
///   not when the delay is over.
/// - Restarts are counted with the precision of the clock, not in whole seconds.
/// - A supervisor cannot wait for a child that blocks its thread and ignores a kill. After a grace
///   period the child counts as dead, and can be started again.
/// - A start has no time limit. A stop of the supervisor ends it, within the child's time limit.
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

/// Implements an actor's trait with plain functions.
///
/// A handler is a `fn` or an `async fn`. Its parameters are `&self` or `&mut self`, then the fields
/// of the message (with the same names, if the fields have names), and optionally the context last,
/// as `ctx: &mut Context<Counter>`. The handler of a tell returns nothing, and that of an ask
/// returns the answer. Both may return a `Result` with an error that ends the actor. Type
/// parameters of the actor need no bound `Send + 'static`, which is implied.
///
/// The hook `fn ready(&self, next: CounterKind) -> bool` tells which kinds of messages the state
/// handles at the moment; without the hook, all. Other messages stay queued, with their replies,
/// and are offered again in the order of arrival after each handled message. The hook is called
/// once for each kind, not for each message. These messages count toward the capacity of a bounded
/// mailbox. When the actor stops, messages are offered until none is ready; the rest is dropped and
/// counted.
///
/// | argument | meaning |
/// |---|---|
/// | none | the actor of `impl CounterActor for State` is `Counter` |
/// | `#[handlers(Counter)]` | names the actor's enum, if the trait has another name |
/// | `#[handlers(crate = path)]` | the path to zctor, if it is renamed or re-exported |
/// | `#[handlers(inspect)]` | lets `System::state_of` and the inspector read the state, by `{:#?}` |
/// | `#[handlers(inspect = path)]` | likewise, by a `fn(&State, &mut dyn fmt::Write) -> fmt::Result`, which can leave secrets out |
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
