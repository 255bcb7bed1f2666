//! [`Pacing`]: decides when a relay may pass a message on, and when it stops its target or recalls the messages.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::task::Poll;

use zctor_runtime::internals::{Cell, FailureKind, Fate, Recall, used_options};
use zctor_runtime::{ExitKind, ExitReason, Handle, Kind, Protocol};
use zctor_supervision::internals::InTree;

use crate::cells::feed::News;
use crate::cells::hosted::{MaybeHosted, Relay};
use crate::cells::progress::{Intake, Progress};
use crate::cells::proxy::MaybeProxy;
use crate::remote::credit::Credit;
use crate::remote::inlet::Inlet;
use crate::remote::numbers::{Numbers, Sent};
use crate::remote::pace::Pace;

/// Returns true if a node other than the target's could start the child.
pub(super) type OtherNode = Pin<Box<dyn Future<Output = bool> + Send>>;

pub(super) struct Pacing<P: Protocol> {
    relay: Arc<Cell<P>>,
    target: Handle<P>,
    by: Source<P>,
    /// The target takes no more messages, so they stay for the relay's next incarnation. A pool reads the copy in
    /// the relay's `ParentLink`; this one is read for each message, and a relay need not have a supervisor.
    is_draining: bool,
    /// The relay has stopped the target, because the target's node shuts down.
    is_moving: bool,
    /// None once it has answered, or if the child will not be restarted.
    other_node: Option<OtherNode>,
    /// The target is to hand back the messages that it cannot begin in time.
    recalls_when_late: bool,
}

#[expect(
    clippy::large_enum_variant,
    reason = "the large variant is the usual one"
)]
enum Source<P: Protocol> {
    Numbers(Numbers<P>),
    /// For a target that reports no progress, such as one with its own supervisor.
    Credit(Credit),
}

impl<P: Protocol> Pacing<P> {
    pub(super) fn new(
        relay: &Arc<Cell<P>>,
        target: &Handle<P>,
        other_node: OtherNode,
    ) -> Pacing<P> {
        let reports_progress = match target.cell().proxy() {
            // If two relays have the same target, only the first one gets its progress and counts its lost
            // messages.
            Some(proxy) => {
                let is_first = proxy.relay.set(Arc::<Cell<P>>::downgrade(relay)).is_ok();
                is_first && proxy.feed.has_progress()
            }
            None => {
                let distance = match Arc::ptr_eq(&relay.system, &target.cell().system) {
                    true => Relay::SameSystem,
                    false => Relay::SameProcess,
                };
                let reader = relay.task_context().waker().clone();
                target.cell().host(reader, distance)
            }
        };
        let by = if reports_progress {
            let pace = Pace::new(relay.mailbox.capacity(), relay.executor().now());
            Source::Numbers(Numbers::new(relay, target, pace))
        } else {
            Source::Credit(Credit::refused(target))
        };
        if let Some(link) = relay.parent_link() {
            link.is_draining.store(false, Release);
        }
        let may_move = relay.may_go_on(ExitKind::Shutdown);
        let pacing = Pacing {
            relay: Arc::clone(relay),
            target: target.clone(),
            by,
            is_draining: false,
            is_moving: false,
            other_node: may_move.then_some(other_node),
            recalls_when_late: false,
        };
        // The actor of a node that has left exits with `NodeLeft`, after which a transient child is restarted too.
        if relay.may_go_on(ExitKind::Error) {
            pacing.recall(Recall::AtLeave);
        }
        pacing
    }

    pub(super) async fn begin(&mut self) {
        if let Source::Credit(credit) = &mut self.by {
            *credit = Credit::first(&self.target).await;
        }
    }

    pub(super) fn relay(&self) -> &Arc<Cell<P>> {
        &self.relay
    }

    pub(super) fn target(&self) -> &Handle<P> {
        &self.target
    }

    /// Returns the record of a target that hands messages back.
    pub(super) fn numbers(&mut self) -> Option<&mut Numbers<P>> {
        match &mut self.by {
            Source::Numbers(numbers) => Some(numbers),
            Source::Credit(_) => None,
        }
    }

    /// Returns true if a message may be passed on.
    pub(super) fn allows(&self, is_high: bool) -> bool {
        !self.is_draining
            && match &self.by {
                Source::Numbers(numbers) => numbers.allows(is_high),
                Source::Credit(credit) => credit.allows(is_high),
            }
    }

    /// Reads the news of the target.
    pub(super) fn update(&mut self) {
        let target = self.target.cell();
        let is_closed = match target.proxy() {
            Some(proxy) => proxy.feed.is_closing.load(Acquire),
            None => matches!(self.by, Source::Numbers(_)) && target.mailbox.is_closed(),
        };
        if is_closed {
            self.drain();
        }
        if let Source::Credit(credit) = &mut self.by {
            return credit.update(&self.target, &mut self.relay.task_context());
        }
        if const { used_options(P::VARIANTS).breaker } {
            self.numbers()
                .into_iter()
                .for_each(Numbers::recall_for_breakers);
        }
        if let Some(progress) = self.read_news(false) {
            self.follow(progress);
        }
        if self.is_moving {
            self.recall_if_it_moves();
        }
    }

    /// Returns false for a relay that is stopping itself. It has no next incarnation, and uses the time that is left.
    fn has_future(&self) -> bool {
        !self.relay.is_final() && !self.relay.system.is_closed()
    }

    fn follow(&mut self, progress: Progress) {
        if !matches!(progress.intake, Intake::Open | Intake::Stalled) {
            self.drain();
        } else if progress.is_leaving && self.has_future() && !self.is_draining {
            self.drain();
            // The stop follows all messages, so the target refuses none.
            self.target.stop();
            self.is_moving = true;
        }
    }

    /// Recalls the window if another node can take it. Otherwise the target finishes it, as far as its time allows, and
    /// leaves the rest to a next incarnation.
    #[cold]
    fn recall_if_it_moves(&mut self) {
        let takes_rest = self.has_future() && self.relay.may_go_on(ExitKind::Shutdown);
        if std::mem::replace(&mut self.recalls_when_late, takes_rest) != takes_rest {
            self.recall(Recall::WhenLate(takes_rest));
        }
        if let Some(other_node) = &mut self.other_node
            && let Poll::Ready(exists) = other_node.as_mut().poll(&mut self.relay.task_context())
        {
            self.other_node = None;
            if exists {
                self.recall(Recall::All);
            }
        }
    }

    /// Does nothing unless the target hands messages back.
    pub(super) fn recall(&self, recall: Recall<'static>) {
        if let Source::Numbers(_) = self.by {
            Inlet::of(&self.target).recall(recall);
        }
    }

    /// Keeps all further messages.
    pub(super) fn drain(&mut self) {
        self.is_draining = true;
        if let Some(link) = self.relay.parent_link() {
            link.is_draining.store(true, Release);
        }
    }

    /// Counts the ends that the target has reported since the last call, and returns its report.
    fn read_news(&mut self, is_last: bool) -> Option<Progress> {
        let Source::Numbers(numbers) = &mut self.by else {
            return None;
        };
        let target = self.target.cell();
        let news = match target.proxy() {
            Some(proxy) => proxy.feed.take_news()?,
            None if is_last || target.hosted()?.has_news() => {
                let (progress, marks) = target.take_progress()?;
                News {
                    progress,
                    marks,
                    refusals: Vec::new(),
                }
            }
            None => return None,
        };
        let progress = news.progress;
        numbers.read(news);
        Some(progress)
    }

    /// Counts a message that was passed on, with the size of its encoding.
    pub(super) fn passed_on(&mut self, kind: P::Kind, sent: Sent<P>, bytes: usize) {
        let (relay, variant) = (&self.relay, &P::VARIANTS[kind.index()]);
        relay.count_forwarded(variant.name());
        match &mut self.by {
            Source::Numbers(numbers) => {
                numbers.add(kind, sent, bytes);
                self.target.cell().count_arrival(true);
            }
            Source::Credit(credit) => {
                // The target will not report its end.
                relay.count_remote_ends(1, 0, 0, 0);
                if !variant.is_high() {
                    credit.spend(&self.target);
                }
            }
        }
    }

    /// Notes that the target has refused a message as stopped or unreachable.
    pub(super) fn refused(&mut self) {
        match &mut self.by {
            Source::Credit(credit) => *credit = Credit::refused(&self.target),
            Source::Numbers(_) => self.drain(),
        }
    }

    /// Ready when the target is idle, and its mailbox is full of messages that are not ready.
    pub(super) fn poll_stalled(&mut self) -> Poll<()> {
        match &mut self.by {
            Source::Numbers(numbers) if numbers.is_stalled() => Poll::Ready(()),
            Source::Numbers(_) => Poll::Pending,
            Source::Credit(credit) => {
                credit.poll_stalled(&self.target, &mut self.relay.task_context())
            }
        }
    }
}

impl<P: Protocol> Drop for Pacing<P> {
    /// Takes back or counts the messages that the target has not finished.
    fn drop(&mut self) {
        let exit = self.target.cell().end_reason();
        let exit = exit.unwrap_or(ExitReason::Killed);
        self.read_news(true);
        if let Source::Numbers(numbers) = &mut self.by {
            let reason = format!("its actor {} {}", self.target.label(), Fate(Some(&exit)));
            numbers.settle(FailureKind::of_exit(Some(&exit)), &reason);
        }
    }
}
