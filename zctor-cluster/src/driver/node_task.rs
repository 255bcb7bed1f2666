//! The task of a node: accepts lanes, dials, looks up seeds, and gives the membership its ticks.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::sync::{OwnedRwLockWriteGuard, oneshot};
use zctor::extend::ReservedName;

use super::clock::Timer;
use super::lane_task::{LaneTask, dial};
use super::shared::{Registration, Shared};
use super::upper::Upper;
use crate::link::Endpoint;
use crate::session::{Action, End, JoinError};

/// The lanes that one poll accepts before other tasks have a turn.
const ACCEPTS: usize = 16;

pub(super) struct NodeTask {
    pub(super) shared: Arc<Shared>,
    pub(super) upper: Arc<dyn Upper>,
    pub(super) endpoint: Box<dyn Endpoint>,
    pub(super) timer: Timer,
    pub(super) joined: Option<oneshot::Sender<Result<(), JoinError>>>,
    pub(super) _name: ReservedName,
    /// Dropped last, so that the address and the name are free when a leave returns.
    pub(super) _running: OwnedRwLockWriteGuard<()>,
}

impl NodeTask {
    fn accept(&self, cx: &mut Context<'_>) {
        let shared = &self.shared;
        for _ in 0..ACCEPTS {
            match self.endpoint.poll_accept(cx) {
                Poll::Pending => return,
                Poll::Ready(Ok(lane)) => {
                    let address = lane.peer_address();
                    if let Some(id) = shared.update(|membership, _| membership.accepted(address)) {
                        let registration = Registration::new(id, shared, &self.upper);
                        shared.clock.system.spawn(LaneTask::new(registration, lane));
                    }
                }
                Poll::Ready(Err(error)) => {
                    shared.update(|membership, now| membership.accept_failed(now, &error));
                }
            }
        }
        cx.waker().wake_by_ref();
    }

    fn look_up(&self, seed: String) {
        let (shared, lookup) = (Arc::clone(&self.shared), self.endpoint.resolve(&seed));
        self.shared.clock.system.spawn(async move {
            let (system, limit) = (&shared.clock.system, shared.local.timing.handshake());
            let found = match lookup {
                Some(lookup) => match system.timeout(limit, lookup).await {
                    Ok(found) => found.map_err(End::Link),
                    Err(_) => Err(End::SlowLookup),
                },
                None => Ok(vec![seed.clone()]),
            };
            shared.input(|membership, now| membership.looked_up(now, &seed, found));
        });
    }

    fn act(&mut self, cx: &Context<'_>) {
        for action in self.shared.actions.take(cx) {
            match action {
                Action::Dial(id, address) => {
                    let registration = Registration::new(id, &self.shared, &self.upper);
                    let task = dial(registration, self.endpoint.open(&address));
                    self.shared.clock.system.spawn(task);
                }
                Action::LookUp(seed) => self.look_up(seed),
                Action::Problem(text) => self.upper.problem(text),
                Action::Joined(result) => _ = self.joined.take().map(|it| it.send(result)),
                Action::Command(..) => unreachable!("commands go to the inboxes of lanes"),
            }
        }
    }
}

impl Future for NodeTask {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        // This registers the waker before the tick, so that no later input is missed.
        this.act(cx);
        this.accept(cx);
        let (has_left, is_announced, deadline) = this.shared.update(|membership, now| {
            membership.tick(now);
            let is_announced = membership.is_shutdown_announced();
            (membership.has_left(), is_announced, membership.deadline())
        });
        if is_announced {
            this.shared.announced.notify_one();
        }
        if has_left {
            this.act(cx);
            return Poll::Ready(());
        }
        match deadline {
            Some(deadline) => this.timer.wake_by(cx, &this.shared.clock, deadline),
            None => this.timer = Timer::default(),
        }
        Poll::Pending
    }
}
