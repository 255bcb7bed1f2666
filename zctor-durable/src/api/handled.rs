//! The stored effects of a handler that a test has called directly.

use zctor::extend::DirectCall;
use zctor::extend::guard::lock;
use zctor_codec::Remote;

use crate::actor::cancel::Cancelled;
use crate::actor::outgoing::{Deleted, Outgoing, Purpose};
use crate::actor::traits::DurableActor;
use crate::api::workflow::ask::DurableWorker;
use crate::format::{json, messages};
use crate::rows::convert::row::Row;

/// The methods that `zctor::test::Handled` gains for the handler of a durable actor.
///
/// `Order::handle(&mut state, message)` calls one handler without a store. Nothing is sent, so look at
/// the messages here, and at the timers with `Handled::timers`. A failed handler is not rolled back, and
/// the callbacks of `ctx.after_commit` do not run. It needs zctor's feature `test`.
///
/// # Examples
///
/// This tests the `Wallet` of the [crate's example](crate). The [guide](crate::guide::durable_testing) tests timers
/// and jobs.
///
/// ```
#[doc = include_str!("../hidden_wallet.txt")]
/// use zctor::test::Direct;
///
/// # fn main() {
/// let mut state = WalletState { cents: 100 };
/// let mut handled = Wallet::handle(&mut state, Wallet::Transfer { to: "bob".to_owned(), cents: 30 });
///
/// assert_eq!(state.cents, 70);
/// let tells = handled.take_tells::<Wallet>();
/// assert!(matches!(&tells[..], [(to, Wallet::Deposit { cents: 30 })] if to == "bob"));
/// assert!(!handled.is_deleted());
/// # }
/// ```
pub trait DurableHandled: AsRef<DirectCall> {
    /// Takes the keys and the messages of the tells to the enum `Q`, in order. Those of `ctx.send` are in
    /// `Handled::sent`.
    fn take_tells<Q: DurableActor>(&mut self) -> Vec<(Q::Key, Q)> {
        with_keys(take(self.as_ref(), Purpose::Tell, Q::KIND))
    }

    /// Takes the keys and the messages of the asks to the enum `Q`, in order.
    fn take_asks<Q: DurableActor>(&mut self) -> Vec<(Q::Key, Q)> {
        with_keys(take(self.as_ref(), Purpose::Ask, Q::KIND))
    }

    /// Takes the jobs for the worker `W`, in order, except those that the handler has cancelled again.
    fn take_jobs<W: DurableWorker>(&mut self) -> Vec<W> {
        let jobs = take(self.as_ref(), Purpose::Job, W::KIND);
        jobs.iter().map(message).collect()
    }

    /// Takes the names that the handler has passed to `ctx.cancel_job::<W>`, in order.
    fn take_cancelled_jobs<W: DurableWorker>(&mut self) -> Vec<String> {
        take_cancelled(self.as_ref(), W::KIND)
    }

    /// Takes the rows of this type that the handler has appended, in order.
    fn take_rows<R: Row>(&mut self) -> Vec<R> {
        let mut records = lock(&self.as_ref().records);
        let taken = records.extract_if(.., |record| record.is::<R>());
        taken
            .filter_map(|row| Some(*row.downcast().ok()?))
            .collect()
    }

    /// Returns true if the handler has called `ctx.delete()`.
    fn is_deleted(&self) -> bool {
        let records = lock(&self.as_ref().records);
        records.iter().any(|record| record.is::<Deleted>())
    }
}

impl<H: AsRef<DirectCall>> DurableHandled for H {}

fn take(call: &DirectCall, purpose: Purpose, kind: &str) -> Vec<Outgoing> {
    let is_wanted = |sent: &Outgoing| sent.purpose == purpose && *sent.kind == *kind;
    let mut records = lock(&call.records);
    let taken = records.extract_if(.., |it| it.downcast_ref().is_some_and(is_wanted));
    taken.filter_map(|it| Some(*it.downcast().ok()?)).collect()
}

fn take_cancelled(call: &DirectCall, kind: &str) -> Vec<String> {
    let is_wanted = |cancelled: &Cancelled| cancelled.kind == kind;
    let mut records = lock(&call.records);
    let taken = records.extract_if(.., |it| it.downcast_ref().is_some_and(is_wanted));
    taken
        .filter_map(|it| Some(it.downcast::<Cancelled>().ok()?.name))
        .collect()
}

fn with_keys<Q: DurableActor>(sent: Vec<Outgoing>) -> Vec<(Q::Key, Q)> {
    let key = |sent: &Outgoing| json::decode_key(&sent.key).expect("a key was read back before");
    sent.iter().map(|sent| (key(sent), message(sent))).collect()
}

fn message<Q: Remote>(sent: &Outgoing) -> Q {
    let decoded = messages::decode::<Q>(&sent.message, None);
    Q::open(decoded.expect("a message was read back before").0)
}
