//! Puts stored messages, the attempts of calls and the queries of watches into the mailboxes of their actors.

use std::sync::Arc;
use std::task::{Context, Waker};

use zctor::Variant;
use zctor::extend::RouteError;
use zctor::extend::guard::catch;

use super::input::Input;
use super::mailbox::{Mailbox, Mailboxes};
use super::poisoned;
use super::shared::KindState;
use super::undecoded::Undecoded;
use crate::backend::records::Message;
use crate::engine::call::route::{Attempt, CallId, Inbox, Miss};
use crate::engine::tenure::MOVING;
use crate::format::body::Body;
use crate::format::messages;
use crate::watch::owner::run::{QueryRunner, Run};
use crate::watch::owner::screening::screen;
use crate::watch::protocol::{Content, Query};
use crate::work::delivery::turn::{Ticket, TicketSink};
use crate::work::jobs::handoff::{Askers, Handoff};

pub(super) struct KeyedInbox {
    pub(super) protocol: &'static str,
    pub(super) mailboxes: Box<dyn Mailboxes>,
    pub(super) is_async: fn(&'static Variant) -> bool,
    pub(super) kind: Arc<KindState>,
}

impl KeyedInbox {
    fn find(&self, key: &str) -> Result<Box<dyn Mailbox>, String> {
        let found = catch(|| self.mailboxes.find(key)).flatten();
        found.map_err(|error| format!("its key cannot be decoded: {error}"))
    }

    /// Calls `queue` when the mailbox has a free slot.
    fn with_capacity(
        self: Arc<Self>,
        mut mailbox: Box<dyn Mailbox>,
        queue: impl FnOnce(&Self, &mut dyn Mailbox) + Send + 'static,
    ) {
        let mut capacity = mailbox.capacity();
        let cx = &mut Context::from_waker(Waker::noop());
        if capacity.as_mut().poll(cx).is_ready() {
            return queue(&self, &mut *mailbox);
        }
        // It waits in line with the callers, or they could keep the mailbox full for ever.
        let system = self.kind.engine.system.clone();
        system.spawn(async move {
            capacity.await;
            queue(&self, &mut *mailbox);
        });
    }

    /// Delivers within the trace of the message. A panic counts as a refusal.
    fn receive(&self, message: &[u8], is_timer: bool, deliver: impl FnOnce() -> bool) -> bool {
        let traces = &self.kind.engine.traces;
        catch(|| traces.receive(self.protocol, message, is_timer, deliver)) == Ok(true)
    }

    fn queue(&self, mailbox: &mut dyn Mailbox, tickets: Vec<Ticket>) {
        let mut undecoded = Undecoded::new(&self.kind);
        for ticket in tickets.into_iter().filter(Ticket::is_untouched) {
            let bytes = Arc::clone(&ticket.message.body);
            let is_timer = ticket.message.lane.is_timer;
            let body = Body::parse(&bytes);
            match mailbox.decode(body.message, Some(mailbox.actor()), true) {
                Ok(reply) => {
                    let input = Input::Stored(ticket, reply);
                    let deliver = || mailbox.deliver(input);
                    // A message that is refused is dropped here, which is the user's code.
                    if !self.receive(body.message, is_timer, deliver) {
                        break;
                    }
                }
                Err(error) => undecoded.set_aside(ticket, error),
            }
        }
        undecoded.remove_obsolete();
    }
}

impl TicketSink for KeyedInbox {
    fn deliver(self: Arc<Self>, mut tickets: Vec<Ticket>) {
        poisoned::divert(&self.kind, &mut tickets);
        let Some(first) = tickets.first() else {
            return;
        };
        let mailbox = match self.find(&first.message.lane.to.key) {
            Ok(mailbox) => mailbox,
            Err(error) => {
                let mut undecoded = Undecoded::new(&self.kind);
                for ticket in tickets.into_iter().filter(Ticket::is_untouched) {
                    undecoded.set_aside(ticket, error.clone());
                }
                return undecoded.remove_obsolete();
            }
        };
        self.with_capacity(mailbox, |inbox, mailbox| inbox.queue(mailbox, tickets));
    }
}

impl Askers for KeyedInbox {
    fn hand_off(&self, outcome: Message, handoff: Handoff) {
        let Ok(mut mailbox) = self.find(&outcome.lane.to.key) else {
            return;
        };
        let bytes = Arc::clone(&outcome.body);
        let message = Body::parse(&bytes).message;
        let cx = &mut Context::from_waker(Waker::noop());
        if mailbox.capacity().as_mut().poll(cx).is_ready()
            && let Ok(reply) = mailbox.decode(message, Some(mailbox.actor()), true)
            // An async handler acts on the world, so it must see no outcome that may be taken back.
            && !mailbox.variant().is_some_and(self.is_async)
        {
            self.receive(message, false, || {
                mailbox.deliver(Input::Step(outcome, handoff, reply))
            });
        }
    }
}

impl Inbox for KeyedInbox {
    fn attempt(&self, key: &str, attempt: Attempt, receiver: Option<&str>) {
        let decoded = self.find(key).and_then(|mut mailbox| {
            let target = mailbox.actor();
            if let Some(caller) = &attempt.caller {
                caller.waits_for(&target);
            }
            // Only a call from another node has a limit on its memory.
            let reply = mailbox.decode(&attempt.body, Some(target), receiver.is_none())?;
            Ok((mailbox, reply))
        });
        match decoded {
            // The actor would refuse it too, but only after an activation or a handler that runs.
            Ok((mailbox, _)) if attempt.tenure.is_closed() => {
                drop(mailbox);
                if let Some(caller) = attempt.caller {
                    caller.settle(Err(Miss::Retryable(MOVING.to_owned())));
                }
            }
            Ok((mut mailbox, reply)) => {
                let queued = match &attempt.id {
                    Some(CallId::Given(id)) => Some(self.kind.queued.add(key, id)),
                    _ => None,
                };
                let body = Arc::clone(&attempt.body);
                let input = Input::Routed(attempt, reply, queued);
                // If the message is refused, the drop of the attempt tells its caller.
                let deliver = || mailbox.deliver(input);
                self.receive(&body, false, deliver);
            }
            Err(error) => {
                if let Some(caller) = attempt.caller {
                    caller.settle(Err(unreadable(&error, receiver)));
                }
            }
        }
    }
}

impl QueryRunner for KeyedInbox {
    fn run(self: Arc<Self>, run: Run) {
        let inbox = Arc::clone(&self);
        screen(&self.kind.errands, run, |run| inbox.queue_query(run));
    }
}

impl KeyedInbox {
    fn queue_query(self: Arc<Self>, run: Run) {
        let Query { to, body } = &*run.due.query;
        let is_local = !self.kind.engine.is_shared();
        let decoded = self.find(&to.key).and_then(|mut mailbox| {
            match mailbox.decode(body, Some(mailbox.actor()), is_local)? {
                Some(reply) if mailbox.variant().is_some_and(Variant::is_query) => {
                    Ok((mailbox, reply))
                }
                _ => Err("it is not a `#[query]` there".to_owned()),
            }
        });
        match decoded {
            Ok((mailbox, reply)) => {
                let input = Input::Watched(run, messages::take_later(reply));
                // If the message is refused, the drop of the run tells its watchers.
                self.with_capacity(mailbox, |_, mailbox| _ = catch(|| mailbox.deliver(input)));
            }
            // `Lost` makes the watcher subscribe again, because after an upgrade the key's next owner can read the
            // query.
            Err(error) => run.settle(Content::Lost(format!(
                "the node of its key has a version that cannot read it: {error}"
            ))),
        }
    }
}

fn unreadable(error: &str, receiver: Option<&str>) -> Miss {
    match receiver {
        // A call from another node is repeated, because after an upgrade the key's next owner can read it.
        Some(name) => Miss::Retryable(format!(
            "its key is on the node `{name}`, whose version cannot read it: {error}"
        )),
        None => Miss::of(RouteError::MessageEncoding(format!(
            "the message cannot be decoded: {error}"
        ))),
    }
}
