//! Puts stored messages, the attempts of calls and the queries of watches into the mailboxes of their actors.

use std::sync::Arc;
use std::task::{Context, Waker};

use zctor::extend::guard::catch;
use zctor::extend::remote::{Actor, Inlet};
use zctor::extend::{self, RouteError};
use zctor_keyed::Keyed;

use super::actor::DurableActor;
use super::input::Input;
use super::ports;
use super::queued::QueuedIds;
use crate::body::Body;
use crate::engine::call::{Attempt, CallId, Inbox, Miss};
use crate::engine::dispatch::turn::{Fate, Ticket};
use crate::engine::shared::Engine;
use crate::engine::tenure::MOVING;
use crate::json;
use crate::watch::owner::run::{Run, Runner};
use crate::watch::protocol::{Content, Query};

pub(super) struct KeyedInbox<P: DurableActor> {
    pub(super) actors: Keyed<P>,
    pub(super) engine: Arc<Engine>,
    pub(super) queued: Arc<QueuedIds>,
}

impl<P: DurableActor> KeyedInbox<P> {
    fn find(&self, key: &str) -> Result<P::Handle, String> {
        let find = || json::decode_key::<P::Key>(key).map(|key| self.actors.get(key));
        let found = catch(find).flatten();
        found.map_err(|error| format!("its key cannot be decoded: {error}"))
    }

    fn set_aside(&self, ticket: &Ticket, error: &str) {
        ticket.end(Fate::Unreadable);
        self.engine.report_unreadable(&ticket.message.lane, error);
    }

    /// Calls `queue` when the mailbox has a free slot.
    fn with_capacity(
        self: Arc<Self>,
        actor: P::Handle,
        queue: impl FnOnce(&Self, &P::Handle) + Send + 'static,
    ) {
        let mut capacity = Box::pin(Inlet::of(&actor).credit());
        let cx = &mut Context::from_waker(Waker::noop());
        if capacity.as_mut().poll(cx).is_ready() {
            return queue(&self, &actor);
        }
        // It waits in line with the callers, or they could keep the mailbox full for ever.
        let system = self.engine.system.clone();
        system.spawn(async move {
            capacity.await;
            queue(&self, &actor);
        });
    }

    fn queue(&self, actor: &P::Handle, tickets: Vec<Ticket>) {
        for ticket in tickets.into_iter().filter(Ticket::is_untouched) {
            let (bytes, is_timer) = (
                Arc::clone(&ticket.message.body),
                ticket.message.lane.is_timer,
            );
            let body = Body::parse(&bytes);
            match ports::decode_stored::<P>(&body, || Actor::of(actor)) {
                Ok((mut envelope, take_reply)) => {
                    Input::Stored(ticket, take_reply).attach::<P>(&mut envelope);
                    let deliver = || extend::deliver(actor, envelope);
                    // A message that is refused is dropped here, which is the user's code.
                    if catch(|| {
                        self.engine
                            .traces
                            .receive(P::NAME, body.message, is_timer, deliver)
                    }) != Ok(true)
                    {
                        return;
                    }
                }
                Err(error) => self.set_aside(&ticket, &error),
            }
        }
    }
}

impl<P: DurableActor> Inbox for KeyedInbox<P> {
    fn deliver(self: Arc<Self>, tickets: Vec<Ticket>) {
        let Some(first) = tickets.first() else {
            return;
        };
        let actor = match self.find(&first.message.lane.to.key) {
            Ok(actor) => actor,
            Err(error) => {
                return tickets
                    .iter()
                    .for_each(|ticket| self.set_aside(ticket, &error));
            }
        };
        self.with_capacity(actor, |inbox, actor| inbox.queue(actor, tickets));
    }

    fn attempt(&self, key: &str, attempt: Attempt, receiver: Option<&str>) {
        let decode = match receiver {
            Some(_) => ports::decode_forwarded::<P>,
            None => ports::decode::<P>,
        };
        let decoded = self.find(key).and_then(|actor| {
            let target = Actor::of(&actor);
            if let Some(caller) = &attempt.caller {
                caller.waits_for(&target);
            }
            let (envelope, take_reply) = decode(&attempt.body, Some(target))?;
            Ok((actor, envelope, take_reply))
        });
        match decoded {
            // The actor would refuse it too, but only after an activation or a handler that runs.
            Ok((_, envelope, _)) if attempt.tenure.is_closed() => {
                extend::guard::dispose(envelope);
                if let Some(caller) = attempt.caller {
                    caller.settle(Err(Miss::Retryable(MOVING.to_owned())));
                }
            }
            Ok((actor, mut envelope, take_reply)) => {
                let queued = match &attempt.id {
                    Some(CallId::Given(id)) => Some(self.queued.add(key, id)),
                    _ => None,
                };
                let body = Arc::clone(&attempt.body);
                Input::Routed(attempt, take_reply, queued).attach::<P>(&mut envelope);
                // If the message is refused, the drop of the attempt tells its caller.
                let deliver = || extend::deliver(&actor, envelope);
                let _ = catch(|| self.engine.traces.receive(P::NAME, &body, false, deliver));
            }
            Err(error) => {
                if let Some(caller) = attempt.caller {
                    caller.settle(Err(unreadable(&error, receiver)));
                }
            }
        }
    }
}

impl<P: DurableActor> Runner for KeyedInbox<P> {
    fn run(self: Arc<Self>, run: Run) {
        let decode = match self.engine.owned.sole {
            Some(_) => ports::decode::<P>,
            None => ports::decode_forwarded::<P>,
        };
        let Query { to, body } = &*run.due.query;
        let decoded =
            self.find(&to.key)
                .and_then(|actor| match decode(body, Some(Actor::of(&actor)))? {
                    (envelope, Some(take_reply)) if extend::variant::<P>(&envelope).is_query() => {
                        Ok((actor, envelope, take_reply))
                    }
                    (envelope, _) => {
                        extend::guard::dispose(envelope);
                        Err("it is not a `#[query]` there".to_owned())
                    }
                });
        match decoded {
            Ok((actor, mut envelope, take_reply)) => {
                Input::Watched(run, take_reply).attach::<P>(&mut envelope);
                // If the message is refused, the drop of the run tells its watchers.
                self.with_capacity(actor, |_, actor| {
                    _ = catch(|| extend::deliver(actor, envelope))
                });
            }
            // After an upgrade, the next owner can read it.
            Err(error) => run.settle(Content::Lost(format!(
                "the node of its key has a version that cannot read it: {error}"
            ))),
        }
    }
}

fn unreadable(error: &str, receiver: Option<&str>) -> Miss {
    match receiver {
        // After an upgrade, the next owner can read it.
        Some(name) => Miss::Retryable(format!(
            "its key is on the node `{name}`, whose version cannot read it: {error}"
        )),
        None => Miss::Final(RouteError::MessageEncoding(format!(
            "the message cannot be decoded: {error}"
        ))),
    }
}
