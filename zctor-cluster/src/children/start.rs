//! Starts the actor of a remote child: on one node, or on the first of a pool's nodes that can start it.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use serde::Serialize;
use zctor::extend::remote::{Actor, NoTarget};
use zctor::{Failure, Handle};
use zctor_codec::Remote;

use crate::children::placement::{Placement, Seat};
use crate::children::site::NodeSite;
use crate::error::ClusterError;
use crate::events::ClusterEvent;
use crate::names::directory::Directory;
use crate::names::kinds::SHUT_DOWN;

/// The time for which a start waits for a node with its kind. It outlasts the restart of a pod, and a short
/// partition with the reconnect after it.
const PATIENCE: Duration = Duration::from_secs(15);
/// The least time after which a worker's start is also tried on the next node.
const OVERDUE: Duration = Duration::from_secs(5);
const FIRST_PAUSE: Duration = Duration::from_millis(20);
/// The longest pause between two attempts. The wait is reported when its pauses have grown to this.
const MAX_PAUSE: Duration = Duration::from_millis(500);

/// Returns true if the error says only that no node offers the kind now.
fn is_absence(error: &ClusterError) -> bool {
    match error {
        ClusterError::UnknownKind { .. }
        | ClusterError::Unreachable { .. }
        | ClusterError::NodeLeft { .. } => true,
        // A node stays in the cluster while its system shuts down.
        ClusterError::SpawnFailed { reason, .. } => reason == SHUT_DOWN,
        _ => false,
    }
}

impl Directory {
    /// Starts the actor of a child on `node`. It waits for a node or a kind that is absent.
    pub(crate) async fn start_child<P: Remote>(
        self: &Arc<Self>,
        relay: &Actor,
        (node, kind): (&str, &str),
        argument: &(impl Serialize + Sync),
    ) -> Result<(Handle<P>, NodeSite), NoTarget> {
        let nodes = || Vec::from_iter(self.host.peers().iter().map(|it| it.node.clone()));
        let (before, end) = (nodes(), self.host.system.now() + PATIENCE);
        // The factory has chosen among the earlier nodes, and may now choose another one.
        let chooses_again = || nodes() != before && relay.may_choose_again();
        let waits = |error: &_, now| is_absence(error) && now < end && !chooses_again();
        match self
            .repeat(relay, || self.spawn_on(node, kind, argument, true), waits)
            .await
        {
            Ok(handle) => Ok((handle, self.site(kind, node.to_owned(), None))),
            Err(error) if is_absence(&error) && chooses_again() => {
                Err(NoTarget::ChooseAgain(node.to_owned()))
            }
            Err(error) => Err(NoTarget::Failed(error.into())),
        }
    }

    /// Starts the worker `index` of a pool. It waits while no node can start it.
    pub(crate) async fn start_worker<P: Remote>(
        self: &Arc<Self>,
        relay: &Actor,
        (placement, index): (&Arc<Placement>, usize),
        argument: &(impl Serialize + Sync),
    ) -> Result<(Handle<P>, NodeSite), NoTarget> {
        let end = self.host.system.now() + PATIENCE;
        let waits = |error: &_, now| {
            // If workers have run before, a node with a good release may be restarting.
            let may_pass = is_absence(error) || placement.longest_start().is_some();
            may_pass && (now < end || !placement.may_give_up(index, now, PATIENCE))
        };
        let attempt = || self.try_nodes(relay, (placement, index), argument);
        let started = self.repeat(relay, attempt, waits).await;
        let (handle, seat) = started.map_err(|error| match error {
            ClusterError::UnknownKind { kind, .. } => Failure::msg(format!(
                "no node has the kind {kind:?}; call `register_kind` on the nodes of the workers"
            )),
            other => other.into(),
        }).map_err(NoTarget::Failed)?;
        Ok((
            handle,
            self.site(&placement.kind, seat.node.clone(), Some(seat)),
        ))
    }

    fn site(self: &Arc<Self>, kind: &str, node: String, seat: Option<Seat>) -> NodeSite {
        let (directory, kind) = (Arc::clone(self), kind.to_owned());
        NodeSite {
            directory,
            kind,
            node,
            seat,
        }
    }

    /// Repeats `attempt` while `relay` needs an actor, and `waits` returns true for the error and the time.
    async fn repeat<T, F>(
        &self,
        relay: &Actor,
        attempt: impl Fn() -> F,
        waits: impl Fn(&ClusterError, Instant) -> bool,
    ) -> Result<T, ClusterError>
    where
        F: Future<Output = Result<T, ClusterError>>,
    {
        let (system, mut pause) = (&self.host.system, FIRST_PAUSE);
        loop {
            let error = match attempt().await {
                Err(error) if !relay.needs_no_target() && waits(&error, system.now()) => error,
                result => return result,
            };
            if pause < MAX_PAUSE && 2 * pause >= MAX_PAUSE {
                self.report(format!(
                    "{} waits for a node to start on: {error}",
                    relay.label()
                ));
            }
            system.sleep(pause).await;
            pause = MAX_PAUSE.min(2 * pause);
        }
    }

    fn report(&self, text: String) {
        self.host.events.publish(ClusterEvent::Problem { text });
    }

    /// Starts a worker on the node with the fewest workers. If that start fails or is overdue, it tries the next
    /// node too, and the first actor that has started wins.
    async fn try_nodes<P: Remote>(
        &self,
        relay: &Actor,
        (placement, index): (&Arc<Placement>, usize),
        argument: &(impl Serialize + Sync),
    ) -> Result<(Handle<P>, Seat), ClusterError> {
        let (kind, system) = (&placement.kind, &self.host.system);
        let mut nodes = self.nodes_with(kind).await?;
        let (mut starts, mut errors, mut trouble) = (Vec::new(), Vec::new(), None);
        let (mut is_due, mut began) = (true, system.now());
        loop {
            if is_due
                && let Some(seat) =
                    placement.choose(relay.id().get(), index, &mut nodes, system.now())
            {
                began = system.now();
                let node = seat.node.clone();
                let start = async move { self.spawn_on::<P>(&node, kind, argument, true).await };
                starts.push((Box::pin(start), seat, began));
            }
            let Some((_, newest, _)) = starts.last() else {
                // A node that is restarting may be able to start it in a moment.
                errors.sort_by_key(is_absence);
                return Err(errors
                    .pop()
                    .expect("`nodes_with` returns at least one node"));
            };
            let newest = newest.node.clone();
            let first = poll_fn(|cx| {
                let mut polls = starts
                    .iter_mut()
                    .map(|it| it.0.as_mut().poll(cx))
                    .enumerate();
                polls
                    .find_map(|(at, poll)| poll.is_ready().then(|| poll.map(|it| (at, it))))
                    .unwrap_or(Poll::Pending)
            });
            let Ok((at, result)) = system.timeout(OVERDUE, first).await else {
                // If no worker has started yet, the kind may be that slow everywhere.
                let took = system.now() - began;
                is_due =
                    !nodes.is_empty() && placement.longest_start().is_some_and(|it| took > 4 * it);
                if is_due {
                    let reason = format!("it has not started within {took:.0?}");
                    trouble = Some(format!("on the node `{newest}` {reason}"));
                    placement.set_failure(&newest, reason);
                }
                continue;
            };
            let (_, seat, since) = starts.remove(at);
            let error = match result {
                Ok(handle) => {
                    seat.set_started(system.now() - since);
                    if let Some(trouble) = trouble {
                        self.report(format!(
                            "{} runs on the node `{}`: {trouble}",
                            relay.label(),
                            seat.node
                        ));
                    }
                    return Ok((handle, seat));
                }
                Err(error) => error,
            };
            if !is_absence(&error) {
                let reason = match &error {
                    ClusterError::SpawnFailed { reason, .. } => reason.clone(),
                    other => other.to_string(),
                };
                trouble = Some(match std::error::Error::source(&error) {
                    Some(cause) => format!("{error}: {cause}"),
                    None => error.to_string(),
                });
                placement.set_failure(&seat.node, reason);
            }
            errors.push(error);
            is_due = true;
        }
    }
}
