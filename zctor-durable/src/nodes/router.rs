//! Takes each call to the owner of its key, and repeats it until it has an outcome.
//!
//! A call to a key of this node goes into the mailbox on its caller's thread. All other calls, and
//! all repetitions, are futures of one task, which begins them in the order in which they came. A later
//! call can overtake one that is repeated.
//!
//! The deadlock detector sees a call as a wait for the key's actor from an attempt on this node until
//! one that goes elsewhere. That includes the pause after a refusal, for example by a full mailbox,
//! because a shard does not leave while one of its handlers runs. It also includes the wait for a
//! commit, because an async handler does not begin before the earlier replies of its key are released.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use zctor::AskError;
use zctor::extend::RouteError;
use zctor::extend::guard::lock;
use zctor::extend::remote::Actor;

use super::directory::Directory;
use super::node::Node;
use super::retries::OpenCall;
use super::status::Comparison;
use super::wire::{GatewayHandle, Request};
use crate::backend::roster::Member;
use crate::base::time::millis;
use crate::engine::call::route::{Attempt, Call, CallId, CallRouter, Doubt, Inbox, Miss, Replier};
use crate::engine::queue::Queue;
use crate::engine::tenure::{Tenure, Term};

pub(super) struct Router {
    node: Arc<Node>,
    /// The calls that the router's task has not begun. A call whose last attempt has failed comes with the cause.
    queue: Queue<(OpenCall, Option<String>)>,
    numbers: AtomicU64,
}

impl CallRouter for Router {
    fn host(&self, kind: Arc<str>, version: u32, inbox: Arc<dyn Inbox>) {
        lock(&self.node.versions).insert(Arc::clone(&kind), version);
        lock(&self.node.hosted).insert(kind, inbox);
        self.node.review.notify_one();
    }

    fn prepare(&self, kind: Arc<str>) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        lock(&self.node.called).insert(Arc::clone(&kind));
        Box::pin(async move { self.node.until_reachable(&kind).await })
    }

    fn admit(&self, bytes: usize) -> Result<(), RouteError> {
        self.node.counts.open.admit(bytes).map_err(|load| {
            RouteError::Unavailable(format!(
                "{load} on this node, which is the limit; try again later"
            ))
        })
    }

    fn serving_term(&self) -> Result<Arc<Term>, String> {
        let status = lock(&self.node.status);
        if matches!(status.comparison, Comparison::Passed { .. }) {
            return Ok(Arc::clone(&status.term));
        }
        let joining = || "this node is joining the store again".to_owned();
        Err(status.refusal().unwrap_or_else(joining))
    }

    fn send(self: Arc<Self>, call: Call) {
        let number = self.numbers.fetch_add(1, Relaxed);
        let open = OpenCall::new(Arc::clone(&self.node), call, number);
        if let Some(reason) = open.refusal() {
            return open.finish(Err(Miss::Retryable(reason)));
        }
        if let Some(open) = self.try_here(open) {
            self.enqueue(open, None);
        }
    }
}

impl Router {
    pub(super) fn new(node: Arc<Node>) -> Router {
        Router {
            node,
            queue: Queue::default(),
            numbers: AtomicU64::new(0),
        }
    }

    fn enqueue(&self, open: OpenCall, cause: Option<String>) {
        if let Err((open, _)) = self.queue.try_push((open, cause), 0) {
            open.finish(Err(Miss::Retryable(self.node.engine.end().to_string())));
        }
    }

    /// Puts a call into the mailbox of its key. Returns the call if the key is not on this node.
    fn try_here(self: &Arc<Self>, mut open: OpenCall) -> Option<OpenCall> {
        let (engine, to) = (&self.node.engine, open.call.to.clone());
        let owned = engine.owned.of(&to.kind);
        let tenure = owned.tenure(open.shard);
        // A closed shard stays until its last handler has finished, so the call may wait for the key's
        // actor. The inbox shows that to the deadlock detector, and refuses the attempt.
        let stays = |tenure: &&Arc<Tenure>| !tenure.is_closed() || tenure.is_busy();
        let tenure = tenure.filter(|tenure| stays(tenure) && !tenure.term.has_ended());
        let (Some(tenure), Some(inbox)) = (tenure, self.node.inbox(&to.kind)) else {
            open.waits_for(None);
            return Some(open);
        };
        open.begin_attempt();
        let at = engine.system.now();
        let attempt = Attempt {
            tenure: Arc::clone(tenure),
            id: open.id(false),
            doubt: open.doubt().map(|age| Doubt { age, at }),
            body: Arc::clone(&open.call.body),
            caller: Some(Box::new(Here(Arc::clone(self), Some(open)))),
        };
        inbox.attempt(&to.key, attempt, None);
        None
    }

    pub(super) async fn run(self: Arc<Self>) {
        let _closes = Closes(&self);
        let mut travelling = FuturesUnordered::new();
        poll_fn(|cx| {
            while let Poll::Ready(calls) = self.queue.poll_all(cx) {
                travelling.extend(calls.into_iter().map(|(it, cause)| self.carry(it, cause)));
            }
            while let Poll::Ready(Some(())) = travelling.poll_next_unpin(cx) {}
            Poll::<()>::Pending
        })
        .await;
    }

    /// Makes attempts until the call has an outcome, or is in a mailbox of this node.
    async fn carry(self: &Arc<Self>, mut open: OpenCall, mut cause: Option<String>) {
        let node = &*self.node;
        let mut changed = pin!(node.changed.notified());
        loop {
            if let Some(cause) = cause {
                if !self.has_hope(&open) {
                    return open.finish(Err(Miss::Retryable(cause)));
                }
                let pause = open.next_pause();
                let _ = node.engine.system.timeout(pause, changed.as_mut()).await;
                if open.is_withdrawn() {
                    return;
                }
                if open.is_late() {
                    return open.finish(Err(Miss::Retryable(cause)));
                }
            }
            // Before the look at the shards, so that no later change is missed.
            changed.set(node.changed.notified());
            // `lost_owners` and `forward` must see the same owners. Otherwise the call could go to a new owner
            // before the loss of the previous owner is counted.
            let directory = node.directory();
            if let Some(owners) = open.lost_owners(&directory).await {
                return open.give_up(&owners);
            }
            let Some(mut away) = self.try_here(open) else {
                return;
            };
            let result = self.forward(&mut away, &directory).await;
            let Some((again, why)) = away.conclude(result, true) else {
                return;
            };
            (open, cause) = (again, Some(why));
        }
    }

    /// Returns false if this node shuts down, and no other can take the key.
    fn has_hope(&self, open: &OpenCall) -> bool {
        let is_other = |host: &Member| !self.node.is(host) && self.node.reaches(host);
        !self.node.engine.system.is_shutting_down()
            || self
                .node
                .directory()
                .hosts(&open.call.to.kind)
                .any(is_other)
    }

    /// Returns the owner of a key, its gateway, and the request for it.
    fn address<'a>(
        &self,
        open: &OpenCall,
        directory: &'a Directory,
    ) -> Result<(&'a Member, GatewayHandle, Request), String> {
        let to = &open.call.to;
        let (owner, epoch, gateway) = self.node.route(directory, &to.kind, open.shard)?;
        let id = open.id(true);
        let body = Bytes::from_owner(Arc::clone(&open.call.body));
        let request = Request {
            is_id_automatic: matches!(id, Some(CallId::Automatic(_))),
            id: id.map(|id| id.text().to_string()),
            is_tell: open.call.caller.is_none(),
            doubt: open.doubt().map(|age| millis(age).unsigned_abs()),
            ..Request::new(to, (owner.node, epoch), body)
        };
        Ok((owner, gateway, request))
    }

    /// Makes one attempt on another node.
    async fn forward(&self, open: &mut OpenCall, directory: &Directory) -> Result<(), Miss> {
        let (owner, gateway, request) = self.address(open, directory).map_err(Miss::Retryable)?;
        let replaced = pin!(self.node.replaced(request.node));
        self.node.counts.forwarded.fetch_add(1, Relaxed);
        open.begin_attempt();
        // The ask has no deadline, which the owner would convert by its estimate of this node's clock.
        // If that clock is slow or was paused, the owner would drop each call as expired.
        let (left, system) = (open.time_left(), &self.node.engine.system);
        let ask = system.timeout(left.unwrap_or(Duration::MAX), gateway.call(request));
        let unanswered = || Miss::Unknown("the node of its key has not answered".to_owned());
        let reply = match select(pin!(ask), replaced).await {
            Either::Left((Err(_), _)) => return Err(unanswered()),
            Either::Left((Ok(Ok(answer)), _)) => {
                open.note_answer(owner);
                answer.into_result()?
            }
            Either::Left((Ok(Err(error)), _)) => {
                return Err(match (&error, error.may_have_been_handled()) {
                    (AskError::Encoding { .. }, true) => {
                        Miss::of(RouteError::Encoding(error.to_string()))
                    }
                    (AskError::Encoding { .. }, false) => {
                        Miss::of(RouteError::MessageEncoding(error.to_string()))
                    }
                    (_, true) => {
                        open.note_silence(owner, gateway);
                        unanswered()
                    }
                    (_, false) => {
                        Miss::Retryable("the node of its key cannot be reached".to_owned())
                    }
                });
            }
            Either::Right(_) => {
                open.note_silence(owner, gateway);
                return Err(Miss::Unknown(
                    "the node of its key was taken over".to_owned(),
                ));
            }
        };
        let held = open.call.caller.as_mut().map(|it| it.hold(&reply));
        held.unwrap_or(Ok(())).map_err(|error| {
            let reason = format!("it was handled, but its reply cannot be decoded: {error}");
            Miss::of(RouteError::Encoding(reason))
        })
    }
}

/// Fails the calls that come after the task has ended with its system.
struct Closes<'a>(&'a Router);

impl Drop for Closes<'_> {
    fn drop(&mut self) {
        for (open, cause) in self.0.queue.close() {
            self.0.enqueue(open, cause);
        }
    }
}

/// The caller of an attempt on this node.
struct Here(Arc<Router>, Option<OpenCall>);

impl Here {
    fn conclude(&mut self, result: Result<(), Miss>) {
        let again = self.1.take().and_then(|it| it.conclude(result, false));
        if let Some((open, cause)) = again {
            self.0.enqueue(open, Some(cause));
        }
    }
}

impl Replier for Here {
    fn is_withdrawn(&self) -> bool {
        self.1.as_ref().is_none_or(OpenCall::is_withdrawn)
    }

    fn is_tell(&self) -> bool {
        self.1.as_ref().is_some_and(|it| it.call.caller.is_none())
    }

    fn waits_for(&self, actor: &Actor) {
        if let Some(open) = &self.1 {
            open.waits_for(Some(actor));
        }
    }

    fn hold(&mut self, reply: &[u8]) -> Result<(), String> {
        let caller = self.1.as_mut().and_then(|it| it.call.caller.as_mut());
        caller.map_or(Ok(()), |caller| caller.hold(reply))
    }

    fn settle(mut self: Box<Self>, result: Result<(), Miss>) {
        self.conclude(result);
    }
}

impl Drop for Here {
    fn drop(&mut self) {
        if self.1.is_some() {
            self.conclude(Err(Miss::dropped()));
        }
    }
}
