//! `ctx.ask` and `ctx.job`: requests that are stored, and whose outcomes come back as messages.

use std::borrow::BorrowMut;
use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{self, Poll};
use std::time::Duration;

use zctor::protocols::Protocol;
use zctor::{Context, extend};
use zctor_keyed::{AsKey, KeyedActor};

use super::outcome::{NoError, Outcome};
use crate::actor::cancel;
use crate::actor::context::{send, staged};
use crate::actor::outgoing::{Encoded, Outgoing, Purpose};
use crate::actor::traits::{DurableActor, Stored};
use crate::store::Store;
use crate::watch::stream::WatchedKey;

/// The methods by which the handler of a durable actor takes a step of a workflow.
///
/// The request is committed with the handler's changes, and the handler does not wait for it. The
/// [guide](crate::guide::workflows) has the guarantees.
///
/// The returned value borrows the context. So read `ctx.key()` or `ctx.time()` into a variable first, if
/// the message needs it.
///
/// Import this trait, but do not implement it, because it may gain methods.
///
/// # Examples
///
/// A refund credits the `Wallet` of the [crate's example](crate), and then has a worker send a mail:
///
/// ```
#[doc = include_str!("../../hidden_wallet.txt")]
/// use zctor_durable::Outcome;
///
/// #[actor(durable, worker)]
/// enum Mailer { Notify { balance: u64 } }
/// # struct MailerState;
/// # #[handlers]
/// # impl MailerActor for MailerState { async fn notify(&self, balance: u64) { println!("{balance}") } }
///
/// #[actor(durable, key = u64)]
/// enum Refund {
///     Grant { to: String, cents: u64 },
///     #[internal]
///     Credited(Outcome<u64>),
///     #[query]
///     #[reply(String)]
///     Status,
/// }
///
/// #[derive(Default, Serialize, Deserialize)]
/// struct RefundState { status: String }
///
/// #[handlers]
/// impl RefundActor for RefundState {
///     fn grant(&mut self, to: String, cents: u64, ctx: &mut Context<Refund>) {
///         ctx.ask::<Wallet>(to).deposit(cents).then(Refund::Credited);
///     }
///     fn credited(&mut self, outcome: Outcome<u64>, ctx: &mut Context<Refund>) {
///         match outcome.into_result() {
///             Ok(balance) => {
///                 self.status = "paid".to_owned();
///                 ctx.job::<Mailer>().notify(balance).detach();
///             }
///             Err(error) => self.status = error.to_string(),
///         }
///     }
///     fn status(&self) -> String { self.status.clone() }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// Mailer::worker(&store, MailerState).await?;
/// let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// let refunds = Refund::durable(&store, |_| RefundState::default()).await?;
///
/// refunds.get(7).grant("alice".to_owned(), 30).await?;
/// assert_eq!(refunds.watch(7).status().until(|status| !status.is_empty()).await?, "paid");
/// assert_eq!(wallets.get("alice").balance().await?, 30);
/// # system.shutdown().await
/// # }
/// ```
pub trait WorkflowContext<P: Protocol> {
    /// Begins an ask to the durable actor with this key. Call the method of a message on the result, and
    /// then [`then`](StoredAsk::then): `ctx.ask::<Event>(7).hold(2).then(Order::Held)`.
    ///
    /// Asks and tells from one key to another are handled in order.
    fn ask<Q: Askable>(&mut self, key: impl AsKey<Q::Key>) -> Q::Methods<'_, P>
    where
        P: DurableActor;

    /// In the handler of a job, names the delay before the next attempt, for a response with `Retry-After`. It takes
    /// effect if the handler then returns an undeclared error.
    ///
    /// Such an attempt does not count for [`max_attempts`](crate::WorkerBuilder::max_attempts) during the job's first
    /// day. The job gives up if the delay ends after its [`within`](Job::within) or its worker's
    /// [`retry_for`](crate::WorkerBuilder::retry_for). The delay is kept between 50 ms and 31 days, and gets up to a
    /// tenth of jitter on top.
    #[doc(alias = "snooze")]
    fn retry_after(&mut self, delay: Duration)
    where
        P: DurableWorker,
        Self: BorrowMut<Context<P>>,
    {
        let ctx: &mut Context<P> = self.borrow_mut();
        if extend::direct_call(ctx).is_none() {
            staged(ctx).changes.retry_after = Some(delay);
        }
    }

    /// Begins a job for a worker. Call the method of a message on the result, and then
    /// [`then`](Job::then) or [`detach`](Job::detach):
    /// `ctx.job::<Payments>().charge(450).then(Order::Charged)`.
    ///
    /// A job runs at least once, on any node that has started the worker. Jobs have no order.
    #[doc(alias = "activity")]
    #[doc(alias = "task")]
    #[doc(alias = "enqueue")]
    fn job<W: DurableWorker>(&mut self) -> W::Methods<'_, P>
    where
        P: DurableActor;

    /// Cancels the jobs for the worker `W` that this key has [named](Job::named) so before this call. That is
    /// committed with this handler's changes, and does nothing if there is no such job.
    ///
    /// A waiting job never runs. A running one is dropped at an `.await` when its node notices, so it may have
    /// acted. The outcome is [`GaveUp`](crate::OutcomeError::GaveUp), whose text says if an attempt may have begun.
    /// A detached job leaves no dead letter, even if it had become one before.
    /// A job whose result is already stored keeps that result.
    ///
    /// After the handler, the key waits for its earlier commits, and for a search among its own jobs and their letters.
    #[doc(alias = "abort")]
    fn cancel_job<W: DurableWorker>(&mut self, name: impl AsRef<str>)
    where
        P: DurableActor,
        Self: BorrowMut<Context<P>>,
    {
        let (ctx, name): (&mut Context<P>, _) = (self.borrow_mut(), name.as_ref());
        match extend::direct_call(ctx) {
            Some(call) => cancel::record(call, W::KIND, name),
            None => staged(ctx).cancel_job(W::KIND, name),
        }
    }
}

impl<P: Protocol> WorkflowContext<P> for Context<P> {
    fn ask<Q: Askable>(&mut self, key: impl AsKey<Q::Key>) -> Q::Methods<'_, P>
    where
        P: DurableActor,
    {
        let key = Q::ENCODE_KEY(&key.into_key());
        Q::methods(Receiver::new(self, key))
    }

    fn job<W: DurableWorker>(&mut self) -> W::Methods<'_, P>
    where
        P: DurableActor,
    {
        let key = Ok(Arc::default());
        W::methods(Receiver::new(self, key))
    }
}

/// The enum of a durable actor, with the types that have a method for each of its messages.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a durable actor with a key",
    label = "only such an actor can get a stored ask",
    note = "for a worker, write `ctx.job::<{Self}>()`",
    note = "for an ordinary actor, get its handle from `ctx.resource()`, and await the ask in an `async fn` handler or in a job"
)]
pub trait Askable: KeyedActor {
    /// Is [`key_of_ask`]. With `DurableActor` as a supertrait, a field without serde would be reported twice.
    const ENCODE_KEY: EncodeKey<Self>;

    /// Has a method for each message that is not `#[internal]`.
    type Methods<'a, P: Protocol>;

    /// Wraps the receiver.
    fn methods<P: Protocol>(to: Receiver<'_, P>) -> Self::Methods<'_, P>;

    /// Has a method for each query, which returns its watch.
    type Watches;

    /// Wraps the key.
    fn watches(key: WatchedKey) -> Self::Watches;
}

/// The enum of a worker. `#[actor(durable, worker)]` implements this trait, so use it only as a bound.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a worker",
    label = "this needs an enum whose messages are jobs",
    note = "write `#[actor(durable, worker)]` on the enum",
    note = "for a durable actor with a key, use `ctx.ask::<{Self}>(key)`, and start it with `durable`"
)]
pub trait DurableWorker: Stored {
    /// The name under which its jobs are stored: the enum's name, or its `#[tag]`.
    const KIND: &'static str;

    #[doc(hidden)]
    type Methods<'a, P: Protocol>;

    #[doc(hidden)]
    fn methods<P: Protocol>(to: Receiver<'_, P>) -> Self::Methods<'_, P>;

    #[doc(hidden)]
    type ZctorEnqueues;

    #[doc(hidden)]
    fn zctor_enqueues(to: JobStore) -> Self::ZctorEnqueues;
}

/// The store of a job that has no message yet.
#[derive(Debug)]
pub struct JobStore(pub(super) Store);

/// The type of [`key_of_ask`].
pub type EncodeKey<Q> = fn(&<Q as KeyedActor>::Key) -> Result<Arc<str>, String>;

/// Encodes the key of an ask.
///
/// # Errors
///
/// Returns the reason why the key cannot be stored.
pub fn key_of_ask<Q: DurableActor>(key: &Q::Key) -> Result<Arc<str>, String> {
    Purpose::Ask.encode_key::<Q>(key)
}

/// The receiver of a request that has no message yet.
pub struct Receiver<'a, P: Protocol> {
    asker: AskingContext<'a, P>,
    key: Encoded<Arc<str>>,
}

/// The context of a durable actor. With these functions `then` and `detach` need no bound, so an actor
/// that is not durable gets one error, at `ctx.ask`.
struct AskingContext<'a, P: Protocol> {
    ctx: &'a mut Context<P>,
    send: fn(&mut Context<P>, Encoded<Outgoing>),
    continued_by: fn(Outgoing, u64, P) -> Encoded<Outgoing>,
}

impl<'a, P: Protocol> Receiver<'a, P> {
    fn new(ctx: &'a mut Context<P>, key: Encoded<Arc<str>>) -> Self
    where
        P: DurableActor,
    {
        let asker = AskingContext {
            ctx,
            send,
            continued_by: Outgoing::continued_by,
        };
        Receiver { asker, key }
    }

    /// Encodes the message of an ask.
    pub fn ask<Q: DurableActor, T, E>(self, message: Q) -> StoredAsk<'a, P, T, E> {
        let outgoing = Outgoing::new(Purpose::Ask, Q::KIND.into(), self.key, message);
        StoredAsk(Request(self.asker, outgoing), PhantomData)
    }

    /// Encodes the message of a job.
    pub fn job<W: DurableWorker, T, E>(self, message: W) -> Job<'a, P, T, E> {
        let outgoing = Outgoing::new(Purpose::Job, W::KIND.into(), self.key, message);
        Job(Request(self.asker, outgoing), PhantomData)
    }
}

struct Request<'a, P: Protocol>(AskingContext<'a, P>, Encoded<Outgoing>);

impl<P: Protocol> Request<'_, P> {
    fn within(mut self, limit: Duration) -> Self {
        if let Ok(outgoing) = &mut self.1 {
            outgoing.within = Some(limit);
        }
        self
    }

    fn then<T, E>(self, continuation: impl FnOnce(Outcome<T, E>) -> P) {
        let Request(asker, outgoing) = self;
        let mark = asker.ctx.random();
        let message = continuation(Outcome::empty(mark));
        let outgoing = outgoing.and_then(|it| (asker.continued_by)(it, mark, message));
        (asker.send)(asker.ctx, outgoing);
    }
}

/// An ask from one durable actor to another. [`ctx.ask`](WorkflowContext::ask) begins it, and
/// [`then`](StoredAsk::then) stores it. [`WorkflowContext`] has an example.
#[must_use = "nothing is sent without `.then(…)`; to discard the reply, use `ctx.tell`"]
pub struct StoredAsk<'a, P: Protocol, T, E = NoError>(Request<'a, P>, PhantomData<fn() -> (T, E)>);

impl<P: Protocol, T, E> StoredAsk<'_, P, T, E> {
    /// Lets no attempt begin later than `limit` from now. The outcome is then
    /// [`GaveUp`](crate::OutcomeError::GaveUp).
    ///
    /// Only the receiver decides that, so this does not limit when the outcome arrives. To stop waiting
    /// at a certain time, set a timer.
    #[doc(alias = "deadline")]
    #[doc(alias = "timeout")]
    pub fn within(self, limit: Duration) -> Self {
        StoredAsk(self.0.within(limit), PhantomData)
    }

    /// Stores the ask with this handler's changes. Later this actor gets exactly one message with the
    /// outcome, unless it calls `ctx.delete()` before.
    ///
    /// `continuation` is any `FnOnce(Outcome<T, E>) -> P`: a variant such as `Order::Held`, or a closure
    /// that adds further fields. It is called now, with an outcome that is still empty, and its message is
    /// stored.
    ///
    /// If the key or one of the messages cannot be encoded, or if the receiver has reached its
    /// [`max_backlog`](crate::DurableBuilder::max_backlog), this handler's transaction fails when the
    /// handler returns.
    pub fn then(self, continuation: impl Continuation<P, T, E>) {
        self.0.then(continuation);
    }

    #[doc(hidden)]
    pub fn detach(self)
    where
        P: DetachesAsks,
    {
    }
}

/// A job for a worker. [`ctx.job`](WorkflowContext::job) begins it, and [`then`](Job::then) or
/// [`detach`](Job::detach) stores it. [`WorkflowContext`] has an example.
#[must_use = "nothing is sent without `.then(…)` or `.detach()`"]
pub struct Job<'a, P: Protocol, T, E = NoError>(Request<'a, P>, PhantomData<fn() -> (T, E)>);

impl<P: Protocol, T, E> Job<'_, P, T, E> {
    /// Lets no attempt begin later than `limit` from now, like [`StoredAsk::within`]. An attempt that has
    /// begun runs to its end. A job that still waits then gives up within about a second, even behind a backlog, if
    /// any node runs its worker.
    #[doc(alias = "deadline")]
    #[doc(alias = "timeout")]
    pub fn within(self, limit: Duration) -> Self {
        Job(self.0.within(limit), PhantomData)
    }

    /// Gives the job a name for [`ctx.cancel_job`](WorkflowContext::cancel_job). Several jobs can share a name:
    /// unlike a timer, a job replaces no other.
    ///
    /// If the name has more than 255 bytes or a NUL, this handler's transaction fails when the handler returns.
    pub fn named(mut self, name: impl AsRef<str>) -> Self {
        Outgoing::set_name(&mut self.0.1, name.as_ref());
        self
    }

    /// Stores the job with this handler's changes, and sends its outcome to this actor, like
    /// [`StoredAsk::then`].
    pub fn then(self, continuation: impl Continuation<P, T, E>) {
        self.0.then(continuation);
    }

    /// Stores the job with this handler's changes, and discards its reply. If it gives up or returns its declared
    /// error, it becomes a [dead letter](crate::Store::dead_letters), whose retry has no deadline.
    pub fn detach(self) {
        let Request(asker, outgoing) = self.0;
        (asker.send)(asker.ctx, outgoing);
    }
}

/// A function that puts an outcome into a message of `P`.
#[diagnostic::on_unimplemented(
    message = "`then` needs a variant of `{P}` whose only field is an `Outcome<{T}, {E}>`",
    label = "this does not turn that outcome into a message of `{P}`",
    note = "add `#[internal] Done(Outcome<{T}, {E}>)` to `{P}`, and write `.then({P}::Done)`",
    note = "the two types are those in the `#[reply]` of the request; `NoError` can be left out",
    note = "for a variant with more fields, write a closure: `.then(|outcome| {P}::Done(item, outcome))`"
)]
pub trait Continuation<P, T, E>: FnOnce(Outcome<T, E>) -> P {}

#[diagnostic::do_not_recommend]
impl<F: FnOnce(Outcome<T, E>) -> P, P, T, E> Continuation<P, T, E> for F {}

/// No type implements it.
pub trait Never {}

// This impl never applies. With only one impl, the compiler would report a wrong signature in its own
// words, and advise a closure. `?Sized` keeps the two apart while the compiler checks this one.
#[diagnostic::do_not_recommend]
impl<F: ?Sized + FnOnce(Outcome<T, E>) -> P, P, T, E> Continuation<P, T, E> for F where
    Outcome<T, E>: Never
{
}

/// No type implements it. It only gives `.detach()` on an ask a message.
#[diagnostic::on_unimplemented(
    message = "a stored ask cannot be detached",
    label = "only a job has `detach`",
    note = "to discard the reply, write `ctx.tell(key, message)` in place of `ctx.ask`",
    note = "to get it, write `.then({Self}::Variant)`"
)]
pub trait DetachesAsks {}

/// No type implements it. It only gives `.await` on a request a message.
#[diagnostic::on_unimplemented(
    message = "a stored ask or a job cannot be awaited",
    label = "the request is only sent after this handler has returned",
    note = "write `.then({Self}::Variant)`, and continue in the handler of that variant, which has an `Outcome` as its field"
)]
pub trait AwaitsStoredRequests {}

macro_rules! common_traits {
    ($($name:ident),*) => {$(
        // With `IntoFuture`, the compiler would not name the bound that is missing.
        #[doc(hidden)]
        impl<P: Protocol + AwaitsStoredRequests, T, E> Future for $name<'_, P, T, E> {
            type Output = Result<T, E>;

            fn poll(self: Pin<&mut Self>, _: &mut task::Context<'_>) -> Poll<Self::Output> {
                unreachable!("no enum implements the bound")
            }
        }

        impl<P: Protocol, T, E> fmt::Debug for $name<'_, P, T, E> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($name)).finish_non_exhaustive()
            }
        }
    )*};
}
common_traits!(StoredAsk, Job);

impl<P: Protocol> fmt::Debug for Receiver<'_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Receiver").finish_non_exhaustive()
    }
}
