//! [`Proxy`]: passes to a route the messages that its closed mailbox has refused.

use std::any::Any;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Poll, Waker, ready};

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    AnyActor, Caller, Command, Commands, Core, FailureKind, MessageEnd, Outstanding, Refused,
    RelayReply, Remote, RouteError, made,
};
use zctor_runtime::{DropReason, EventKinds, Overflow};

use crate::cells::credit_window::CreditWindow;
use crate::cells::feed::Feed;

/// A `Route` of any protocol, since the code of senders is not generic.
pub(crate) trait AnyRoute: Commands {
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

    fn key(&self) -> Option<String>;

    /// Returns the typed route.
    fn as_any(&self) -> &dyn Any;
}

/// The state that makes a cell a proxy.
pub(crate) struct Proxy {
    pub(crate) route: Arc<dyn AnyRoute>,
    /// The number of lost tells that no sender was told of, and the last reason.
    lost: Mutex<(u64, String)>,
    has_lost: AtomicBool,
    /// The supervised child that passes its mail to this proxy, and counts its losses.
    pub(crate) relay: OnceLock<Weak<dyn AnyActor>>,
    pub(crate) feed: Feed,
    /// None unless the senders wait for the mailbox of the actor.
    pub(crate) window: Option<Arc<CreditWindow>>,
}

impl Proxy {
    pub(crate) fn new(route: Arc<dyn AnyRoute>, window: Option<Arc<CreditWindow>>) -> Proxy {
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

    /// Like [`send`](Remote::send), but leaves the sending to the caller.
    pub(crate) fn open_route(
        &self,
        core: &Core,
        refused: Refused,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<&Arc<dyn AnyRoute>, Refused>> {
        match refused {
            Refused::Closed => {}
            // The window is full, and this sender cannot wait.
            Refused::Full if self.window.is_some() && !self.has_overdrawn(core) => {}
            _ => return Poll::Ready(Err(refused)),
        }
        let may_wait = core.overflow == Overflow::Wait || matches!(caller, Caller::Relays(_));
        let waker = waker.filter(|_| may_wait);
        match self.admit(core, caller, waker) {
            Err(Refused::Full) if waker.is_some() => Poll::Pending,
            admitted => Poll::Ready(admitted.map(|()| &self.route)),
        }
    }

    fn has_overdrawn(&self, core: &Core) -> bool {
        self.window.as_ref().is_some_and(|it| it.refuses()) && !core.is_ending()
    }

    fn spend_credit(&self) {
        if let Some(window) = &self.window {
            window.spend();
        }
    }
}

impl Remote for Proxy {
    fn key(&self) -> Option<String> {
        self.route.key()
    }

    fn commands(&self) -> &dyn Commands {
        &*self.route
    }

    fn lacks_credit(&self, core: &Core) -> bool {
        self.window.as_ref().is_some_and(|it| it.is_full()) && !core.is_ending()
    }

    fn send(
        &self,
        core: &Core,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>> {
        let route = ready!(self.open_route(core, refused, caller, waker))?;
        let ask = route.send(slot, caller)?;
        self.spend_credit();
        let ask = ask.filter(|_| matches!(caller, Caller::Asks(_)));
        let outstanding = |ask| Outstanding {
            route: Arc::clone(route) as _,
            ask,
        };
        Poll::Ready(Ok(ask.map(outstanding)))
    }

    fn admit_tell(&self, core: &Core) -> Result<(), Refused> {
        match self.has_overdrawn(core) {
            true => Err(Refused::Full),
            false => self.admit(core, Caller::Tells, None),
        }
    }

    fn send_admitted(&self, core: &Core, message: &'static str, slot: &mut dyn Any) {
        core.count_forwarded(message);
        if let Err(problem) = self.route.send(slot, Caller::Tells) {
            let kind = problem.failure_kind();
            self.route
                .command(Command::Lost(message, kind, &problem.to_string()));
        }
        self.spend_credit();
    }
}

/// The methods of a cell that may be a proxy.
pub(crate) trait MaybeProxy {
    /// Sends a command that has an answer. Returns None if the route gives none.
    fn ask_route(
        &self,
        command: fn(RelayReply) -> Command<'static>,
    ) -> impl Future<Output = Option<usize>> + Send;

    fn proxy(&self) -> Option<&Proxy>;

    /// Lets the next tell to this proxy fail, because earlier ones were lost. The senders of a relay get no error.
    fn fail_next_tell(&self, count: u64, reason: &str);

    /// Counts and records tells that did not reach the mailbox on the other node. Without a `reason` the tells came
    /// from a third node, which counts them as failed requests.
    fn record_lost(
        &self,
        message: &'static str,
        count: u64,
        kind: FailureKind,
        reason: Option<&str>,
    );
}

impl MaybeProxy for Core {
    async fn ask_route(&self, command: fn(RelayReply) -> Command<'static>) -> Option<usize> {
        let (sender, answer) = oneshot::async_channel();
        self.command_remote(command(RelayReply::new(|it| drop(sender.send(it)))));
        answer.await.ok()
    }

    #[inline]
    fn proxy(&self) -> Option<&Proxy> {
        (self.remote()? as &dyn Any).downcast_ref()
    }

    fn fail_next_tell(&self, count: u64, reason: &str) {
        if let Some(proxy) = self.proxy().filter(|proxy| proxy.relay().is_none()) {
            let mut lost = lock(&proxy.lost);
            *lost = (lost.0 + count, reason.to_owned());
            proxy.has_lost.store(true, Release);
        }
    }

    fn record_lost(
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
        self.record(EventKinds::DROPS, || {
            made::dropped(message, DropReason::Lost, count)
        });
    }
}
