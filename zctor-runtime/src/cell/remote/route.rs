//! The functions by which a sender that a closed mailbox has refused takes the route of a proxy.
//! `route_off.rs` replaces this file without the feature `extend`.

use std::any::Any;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Poll, Waker, ready};

use crate::cell::Core;
use crate::cell::remote::credit_window::CreditWindow;
use crate::cell::remote::feed::Feed;
use crate::cell::remote::role::Role;
use crate::cell::remote::route_calls::RelayReply;
pub(crate) use crate::cell::remote::route_calls::{Caller, Command};
use crate::lifecycle::event::{DropReason, EventKind};
use crate::lifecycle::event_kinds::EventKinds;
use crate::mailbox::refused::Refused;
use crate::mailbox::route_error::RouteError;
use crate::meter::FailureKind;
use crate::meter::MessageEnd;
use crate::protocol::Overflow;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// A `Route` of any protocol, since the code of senders is not generic.
pub trait AnyRoute: Send + Sync {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError>;

    /// Takes the message out of `slot`, an `Option` of the envelope, and sends it. After an error
    /// the message is still in `slot`.
    fn send(&self, slot: &mut dyn Any, caller: Caller) -> Result<Option<u64>, RouteError>;

    /// Like `send`, for a relay. `kept` is an `Option` for the result of `Route::send_kept`.
    fn send_kept(
        &self,
        slot: &mut dyn Any,
        caller: Caller,
        kept: &mut dyn Any,
    ) -> Result<(), RouteError>;

    fn command(&self, command: Command<'_>);

    fn key(&self) -> Option<String>;

    /// Returns the typed route.
    fn as_any(&self) -> &dyn Any;
}

/// The state that makes a cell a proxy.
pub struct Proxy {
    pub route: Arc<dyn AnyRoute>,
    /// The number of lost tells that no sender was told of, and the last reason.
    lost: Mutex<(u64, String)>,
    has_lost: AtomicBool,
    /// The supervised child that passes its mail to this proxy, and counts its losses.
    pub relay: OnceLock<Weak<dyn AnyActor>>,
    pub feed: Feed,
    /// None unless the senders wait for the mailbox of the actor.
    pub window: Option<Arc<CreditWindow>>,
}

/// An ask that a route has taken. Its drop cancels the ask, unless that is answered.
pub struct Outstanding {
    route: Arc<dyn AnyRoute>,
    ask: u64,
}

impl Drop for Outstanding {
    fn drop(&mut self) {
        self.route.command(Command::Cancel(self.ask));
    }
}

impl Proxy {
    pub fn new(route: Arc<dyn AnyRoute>, window: Option<Arc<CreditWindow>>) -> Proxy {
        Proxy {
            route,
            lost: Mutex::default(),
            has_lost: AtomicBool::new(false),
            relay: OnceLock::new(),
            feed: Feed::default(),
            window,
        }
    }

    pub(super) fn relay(&self) -> Option<Arc<dyn AnyActor>> {
        self.relay.get()?.upgrade()
    }

    /// Checks that a message can be sent now.
    fn admit(&self, core: &Core, caller: Caller, waker: Option<&Waker>) -> Result<(), Refused> {
        let room = self.route.has_room(waker)?;
        // A relay has its own view of the mailbox, and considers a proxy's refusal final.
        let window = self
            .window
            .as_ref()
            .filter(|_| !matches!(caller, Caller::Relays(_)));
        if core.is_ending() || window.is_some_and(|it| it.is_closed()) {
            return Err(Refused::Closed);
        }
        if caller == Caller::Tells && self.has_lost.load(Acquire) {
            let mut lost = lock(&self.lost);
            self.has_lost.store(false, Release);
            if let (count @ 1.., reason) = std::mem::take(&mut *lost) {
                return Err(RouteError::Lost { count, reason }.into());
            }
        }
        room.then_some(()).ok_or(Refused::Full)
    }
}

impl Core {
    pub fn proxy(&self) -> Option<&Proxy> {
        match self.role()? {
            Role::Proxy(proxy) => Some(proxy),
            _ => None,
        }
    }

    pub fn is_proxy(&self) -> bool {
        self.proxy().is_some()
    }

    /// Sends `command` if this is a proxy. Returns false for a local actor.
    pub fn command_remote(&self, command: Command<'_>) -> bool {
        let proxy = self.proxy();
        proxy.map(|it| it.route.command(command)).is_some()
    }

    /// Sends a command that has an answer. Returns None if the route gives none.
    pub async fn ask_route(&self, command: fn(RelayReply) -> Command<'static>) -> Option<usize> {
        let (sender, answer) = oneshot::async_channel();
        self.command_remote(command(RelayReply::new(|it| drop(sender.send(it)))));
        answer.await.ok()
    }

    /// Returns true if this is a proxy whose senders must wait for the mailbox of its actor.
    pub(crate) fn lacks_credit(&self) -> bool {
        self.window().is_some_and(|window| window.is_full()) && !self.is_ending()
    }

    fn has_overdrawn(&self) -> bool {
        self.window().is_some_and(|window| window.refuses()) && !self.is_ending()
    }

    fn window(&self) -> Option<&Arc<CreditWindow>> {
        self.proxy()?.window.as_ref()
    }

    fn spend_credit(&self) {
        if let Some(window) = self.window() {
            window.spend();
        }
    }

    /// Sends a message that the mailbox has `refused` if this is a proxy, and else returns the
    /// refusal. Pending only with a `waker`, for a sender that may wait for room.
    pub(crate) fn send_remote(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>> {
        let route = ready!(self.open_route(refused, caller, waker))?;
        let ask = route.send(slot, caller)?;
        self.spend_credit();
        let ask = ask.filter(|_| matches!(caller, Caller::Asks(_)));
        let outstanding = |ask| Outstanding {
            route: Arc::clone(route),
            ask,
        };
        Poll::Ready(Ok(ask.map(outstanding)))
    }

    /// Like [`send_remote`](Core::send_remote), but leaves the sending to the caller.
    pub fn open_route(
        &self,
        refused: Refused,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<&Arc<dyn AnyRoute>, Refused>> {
        let proxy = match (&refused, self.proxy()) {
            (Refused::Closed, Some(proxy)) => proxy,
            // The window is full, and this sender cannot wait.
            (Refused::Full, Some(proxy)) if proxy.window.is_some() && !self.has_overdrawn() => {
                proxy
            }
            _ => return Poll::Ready(Err(refused)),
        };
        let may_wait = self.overflow == Overflow::Wait || matches!(caller, Caller::Relays(_));
        let waker = waker.filter(|_| may_wait);
        match proxy.admit(self, caller, waker) {
            Err(Refused::Full) if waker.is_some() => Poll::Pending,
            admitted => Poll::Ready(admitted.map(|()| &proxy.route)),
        }
    }

    /// Like [`send_remote`](Core::send_remote), but never waits.
    pub fn send_remote_now(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
    ) -> Result<Option<Outstanding>, Refused> {
        match self.send_remote(refused, slot, caller, None) {
            Poll::Ready(sent) => sent,
            Poll::Pending => Err(Refused::Full),
        }
    }

    /// Checks that a tell that is not made yet can be sent, although the mailbox has `refused` it.
    pub(crate) fn admit_remote(&self, refused: Refused) -> Result<&Proxy, Refused> {
        let proxy = self.proxy().ok_or(refused)?;
        if self.has_overdrawn() {
            return Err(Refused::Full);
        }
        proxy.admit(self, Caller::Tells, None)?;
        Ok(proxy)
    }

    /// Sends an admitted tell. It cannot be given back, so it is lost if it cannot be encoded.
    pub(crate) fn send_admitted(&self, to: &Proxy, message: &'static str, slot: &mut dyn Any) {
        self.count_forwarded(message);
        if let Err(problem) = to.route.send(slot, Caller::Tells) {
            let kind = problem.failure_kind();
            self.command_remote(Command::Lost(message, kind, &problem.to_string()));
        }
        self.spend_credit();
    }

    /// Lets the next tell to this proxy fail, because earlier ones were lost. The senders of a relay get no error.
    pub fn fail_next_tell(&self, count: u64, reason: &str) {
        if let Some(proxy) = self.proxy().filter(|proxy| proxy.relay().is_none()) {
            let mut lost = lock(&proxy.lost);
            *lost = (lost.0 + count, reason.to_owned());
            proxy.has_lost.store(true, Release);
        }
    }

    /// Counts and records tells that did not reach the mailbox on the other node. Without a `reason` the tells came
    /// from a third node, which counts them as failed requests.
    pub fn record_lost(
        &self,
        message: &'static str,
        count: u64,
        kind: FailureKind,
        reason: Option<&str>,
    ) {
        if let Some(relay) = self.proxy().and_then(Proxy::relay) {
            return relay.record_lost(message, count, kind, reason);
        }
        if let Some(reason) = reason {
            self.count_failures(
                Some(message),
                kind,
                count,
                &format_args!("`{message}` to {} was lost: {reason}", self.label()),
            );
        }
        for _ in 0..count {
            self.count_end(Some(message), MessageEnd::Lost);
        }
        self.record(EventKinds::DROPS, || EventKind::Dropped {
            message,
            reason: DropReason::Lost,
            count,
        });
    }
}
