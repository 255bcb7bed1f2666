//! [`OpenCall`]: one call with all of its attempts, and the decision whether to make another.
//!
//! A handler that overflows its stack or runs out of memory ends its process, and so would each
//! repetition. So this finds the owners that were lost without an answer, for `poison/calls.rs`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use zctor::AskError;
use zctor::extend::guard::plain;
use zctor::extend::remote::Actor;
use zctor::extend::{LogEntry, RouteError, Services, Unanswered};

use super::directory::Directory;
use super::node::Node;
use super::wire::GatewayHandle;
use crate::backend::roster::Member;
use crate::base::backoff::Backoff;
use crate::base::ids::NodeId;
use crate::engine::call::route::{Call, CallId, Miss, Replier, answer};
use crate::format::json::shard_of;
use crate::work::poison::calls::MAX_LOST_OWNERS;

/// A call without a timeout is repeated for this time.
const LONGEST: Duration = Duration::from_secs(60);

/// A call that cannot be delivered fails at most this time before its timeout, so that its caller
/// learns the cause, and that nothing was applied.
const MARGIN: Duration = Duration::from_millis(250);

const BACKOFF: Backoff = Backoff::new(Duration::from_millis(5), Duration::from_secs(1));

/// An owner that may have got an attempt, and has not answered it.
struct SilentOwner {
    member: Member,
    /// The node's table drops the gateway of a process that leaves the roster.
    gateway: GatewayHandle,
}

impl SilentOwner {
    fn is_in(&self, directory: &Directory) -> bool {
        let is_same = |member: &Member| member.contact.process == self.member.contact.process;
        directory.members.iter().any(is_same)
    }

    /// Returns true if its process has shut down in order, or still runs, as one does that was taken
    /// over because it had no database. The cluster ends the wait if the process is dead.
    async fn has_survived(&self, asker: NodeId, limit: Duration) -> bool {
        match self.gateway.standing(asker).timeout(limit).await {
            Ok(_) => true,
            Err(AskError::Stopped {
                reason: Some(reason),
                ..
            }) => reason.is_orderly(),
            Err(_) => !self.gateway.is_alive() && self.gateway.stopped().await.is_orderly(),
        }
    }
}

pub(super) struct OpenCall {
    node: Arc<Node>,
    pub(super) call: Call,
    pub(super) shard: u8,
    /// Unique in this process.
    number: u64,
    begun: Instant,
    /// The time at which the latest attempt was sent.
    sent: Instant,
    /// The time at which the first attempt of unknown outcome was sent.
    doubt: Option<Instant>,
    pause: Option<Duration>,
    /// The time that another node took for its last answer.
    round_trip: Duration,
    /// One for each process, until it is known to have outlived its attempt.
    silent: Vec<SilentOwner>,
}

impl OpenCall {
    pub(super) fn new(node: Arc<Node>, call: Call, number: u64) -> OpenCall {
        node.counts.open.add(call.body.len());
        let begun = node.engine.system.now();
        OpenCall {
            shard: shard_of(&call.to.key),
            node,
            call,
            number,
            begun,
            sent: begun,
            doubt: None,
            pause: None,
            round_trip: Duration::ZERO,
            silent: Vec::new(),
        }
    }

    /// Returns the time for which the caller still waits.
    pub(super) fn time_left(&self) -> Option<Duration> {
        let timeout = self.call.timeout?;
        Some(timeout.saturating_sub(self.node.engine.since(self.begun)))
    }

    pub(super) fn is_withdrawn(&self) -> bool {
        self.call.caller.as_ref().is_some_and(Replier::is_withdrawn)
    }

    /// Shows the deadlock detector the actor of this node that holds the call up, if there is one.
    pub(super) fn waits_for(&self, actor: Option<&Actor>) {
        if let Some(caller) = &self.call.caller {
            caller.waits_for(actor);
        }
    }

    /// Returns the age of the first attempt of unknown outcome.
    pub(super) fn doubt(&self) -> Option<Duration> {
        self.doubt.map(|sent| self.node.engine.since(sent))
    }

    /// Returns the ID of a command. An attempt on this node needs no receipt for an automatic ID,
    /// because this node learns the outcome of its own commits.
    pub(super) fn id(&self, is_forwarded: bool) -> Option<CallId> {
        if self.call.variant.is_query() {
            return None;
        }
        // No ID of a user's has this process's random number.
        let automatic = || format!("~{:x}-{:x}", self.node.contact.process.0, self.number).into();
        Some(match &self.call.id {
            Some(id) => CallId::Given(Arc::clone(id)),
            None if is_forwarded || self.doubt.is_some() => CallId::Automatic(automatic()),
            None => CallId::Unrecorded(automatic()),
        })
    }

    pub(super) fn begin_attempt(&mut self) {
        self.sent = self.node.engine.system.now();
    }

    pub(super) fn note_answer(&mut self, owner: &Member) {
        self.round_trip = self.node.engine.since(self.sent);
        self.forget(owner);
    }

    /// Notes that an attempt has ended with its link, or with the fence of its owner.
    pub(super) fn note_silence(&mut self, owner: &Member, gateway: GatewayHandle) {
        self.forget(owner);
        let member = owner.clone();
        self.silent.push(SilentOwner { member, gateway });
    }

    fn forget(&mut self, owner: &Member) {
        let process = owner.contact.process;
        self.silent
            .retain(|silent| silent.member.contact.process != process);
    }

    /// Returns the names of the lost owners, if they are too many for another attempt.
    pub(super) async fn lost_owners(&mut self, directory: &Directory) -> Option<Vec<String>> {
        let kind = &self.call.to.kind;
        let owner = directory.owner(kind, self.shard);
        let owner = owner.filter(|(owner, _)| owner.kinds.contains(kind));
        let owner = owner.map(|(owner, _)| owner.node);
        // A process that has released the shard, joined again or begun to shut down has outlived its
        // attempt, or is leaving for another reason.
        self.silent
            .retain(|silent| !silent.is_in(directory) || owner == Some(silent.member.node));
        let is_gone = |silent: &SilentOwner| !silent.is_in(directory);
        if self.silent.iter().filter(|silent| is_gone(silent)).count() < MAX_LOST_OWNERS {
            return None;
        }
        let mut names = Vec::new();
        for silent in std::mem::take(&mut self.silent) {
            if is_gone(&silent) {
                let (asker, limit) = (self.node.term().node, self.patience());
                if silent.has_survived(asker, limit).await {
                    continue;
                }
                names.push(plain(&silent.member.contact.name));
            }
            self.silent.push(silent);
        }
        (names.len() >= MAX_LOST_OWNERS).then_some(names)
    }

    /// Returns the reason why this call gets no attempt at all.
    pub(super) fn refusal(&self) -> Option<String> {
        self.node.quarantine.refusal(&self.call, self.begun)
    }

    /// Fails and logs a call whose `owners` were lost.
    pub(super) fn give_up(mut self, owners: &[String]) {
        let reason = format!(
            "the nodes `{}` were lost one after the other without answering it, so it is not \
             repeated; this call may be what ends them, for example by a stack overflow or by \
             running out of memory in its handler",
            owners.join("` and `")
        );
        let (to, name) = (&self.call.to, self.call.variant.name());
        let text = format_args!("the call `{name}` to {to} has an unknown outcome: {reason}");
        let system = &self.node.engine.system;
        system.report(LogEntry::error("durable"), text);
        self.call.metered.end(true);
        (self.node.quarantine).failed(&self.call, self.begun, system.now());
        if let Some(caller) = self.call.caller.take() {
            answer(caller, Err(Miss::Unknown(reason)));
        }
    }

    /// Takes the result of an attempt. Returns the call and the cause if it needs another.
    pub(super) fn conclude(
        mut self,
        result: Result<(), Miss>,
        is_forwarded: bool,
    ) -> Option<(OpenCall, String)> {
        match result {
            Err(Miss::Retryable(cause)) => return Some((self, cause)),
            Err(Miss::Unknown(cause)) if self.call.variant.is_query() => {
                return Some((self, cause));
            }
            Err(Miss::Unknown(cause))
                if !matches!(self.id(is_forwarded), Some(CallId::Unrecorded(_))) =>
            {
                let first = *self.doubt.get_or_insert(self.sent);
                if self.node.engine.since(first) < LONGEST {
                    return Some((self, cause));
                }
                self.finish(Err(Miss::Unknown(cause)));
            }
            result => self.finish(result),
        }
        None
    }

    /// Returns the time in which another attempt may begin.
    fn patience(&self) -> Duration {
        // An attempt that outlasts the timeout would turn a known cause into an unknown outcome.
        let margin = |timeout| {
            (2 * self.round_trip)
                .clamp(timeout / 10, timeout / 3)
                .min(MARGIN)
        };
        let limit = self
            .call
            .timeout
            .map_or(LONGEST, |timeout| timeout - margin(timeout));
        limit.saturating_sub(self.node.engine.since(self.begun))
    }

    pub(super) fn is_late(&self) -> bool {
        self.patience().is_zero()
    }

    /// Returns the time to wait before the next attempt.
    pub(super) fn next_pause(&mut self) -> Duration {
        let pause = *self.pause.insert(BACKOFF.after(self.pause));
        pause.min(self.patience())
    }

    pub(super) fn finish(mut self, result: Result<(), Miss>) {
        self.call.metered.end(result.is_err());
        if matches!(
            result,
            Ok(()) | Err(Miss::Final(RouteError::Rejected(_), _))
        ) {
            self.node.quarantine.passed(&self.call);
        }
        let result = result.map_err(|error| match error {
            Miss::Retryable(cause)
            | Miss::Final(RouteError::Unavailable(cause) | RouteError::MessageEncoding(cause), _)
                if self.doubt.is_some() =>
            {
                Miss::Unknown(format!("an attempt got no answer, and then {cause}"))
            }
            error => error,
        });
        match (self.call.caller.take(), result) {
            (Some(caller), result) => answer(caller, result),
            // The owner has logged the failure of a handler.
            (None, Ok(()) | Err(Miss::Final(RouteError::Rejected(_), _))) => {}
            (None, Err(miss)) => {
                let error = RouteError::from(miss);
                let (to, name) = (&self.call.to, self.call.variant.name());
                let text = format_args!("the tell `{name}` to {to} has failed: {error}");
                self.node
                    .engine
                    .system
                    .report(LogEntry::error("durable"), text);
            }
        }
    }
}

impl Drop for OpenCall {
    fn drop(&mut self) {
        self.node.counts.open.remove(self.call.body.len());
        // The router's task has ended with its system, perhaps while an attempt was under way.
        if let Some(caller) = self.call.caller.take() {
            let reason = "the system has shut down before the call was answered".to_owned();
            caller.settle(Err(Unanswered::Route(match self.call.variant.is_query() {
                true => RouteError::Unavailable(reason),
                false => RouteError::OutcomeUnknown(reason),
            })));
        }
    }
}
