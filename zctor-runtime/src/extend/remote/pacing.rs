//! [`Pacing`]: decides when a relay may pass a message on, and counts the ends of those that it has passed on.

use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::task::Poll;

use crate::cell::Cell;
use crate::cell::ends::End;
use crate::cell::feed::News;
use crate::cell::route_calls::{Intake, Progress};
use crate::exit::{ExitReason, Fate};
use crate::extend::remote::credit::Credit;
use crate::extend::remote::window::Window;
use crate::messaging::handle::Handle;
use crate::metrics::failures::FailureKind;
use crate::protocol::Protocol;

pub(super) struct Pacing<P: Protocol> {
    relay: Arc<Cell<P>>,
    target: Handle<P>,
    by: Source,
    /// The target takes no more messages, so they stay for the relay's next incarnation.
    is_draining: bool,
}

enum Source {
    Progress(Window),
    /// For a target that reports no progress: one on a node of version 0.1.4, or one with its own supervisor.
    Credit(Credit),
}

impl<P: Protocol> Pacing<P> {
    pub(super) fn new(relay: &Arc<Cell<P>>, target: &Handle<P>) -> Pacing<P> {
        let has_progress = match target.cell().proxy() {
            // If two relays have the same target, only the first one gets its progress and counts its lost
            // messages.
            Some(proxy) => {
                proxy.relay.set(Arc::<Cell<P>>::downgrade(relay)).is_ok()
                    && proxy.feed.has_progress()
            }
            None => {
                let is_local = Arc::ptr_eq(&relay.system, &target.cell().system);
                target
                    .cell()
                    .host(relay.task_context().waker().clone(), is_local)
            }
        };
        let by = match has_progress {
            true => Source::Progress(Window::new(
                relay.mailbox.capacity(),
                relay.executor().now(),
            )),
            false => Source::Credit(Credit::refused(target)),
        };
        if let Some(link) = relay.parent_link() {
            link.is_draining.store(false, Release);
        }
        let (relay, target) = (Arc::clone(relay), target.clone());
        Pacing {
            relay,
            target,
            by,
            is_draining: false,
        }
    }

    pub(super) async fn begin(&mut self) {
        if let Source::Credit(credit) = &mut self.by {
            *credit = Credit::first(&self.target).await;
        }
    }

    pub(super) fn target(&self) -> &Handle<P> {
        &self.target
    }

    /// Returns true if a message may be passed on.
    pub(super) fn allows(&self, is_high: bool) -> bool {
        !self.is_draining
            && match &self.by {
                Source::Progress(window) => window.allows(is_high),
                Source::Credit(credit) => credit.allows(is_high),
            }
    }

    /// Reads the news of the target.
    pub(super) fn update(&mut self) {
        let target = self.target.cell();
        let is_closed = match target.proxy() {
            Some(proxy) => proxy.feed.is_closing.load(Acquire),
            None => matches!(self.by, Source::Progress(_)) && target.mailbox.is_closed(),
        };
        if is_closed {
            self.drain();
        }
        match &mut self.by {
            Source::Credit(credit) => credit.update(&self.target, &mut self.relay.task_context()),
            Source::Progress(_) => {
                if let Some(progress) = self.read_news(false) {
                    self.follow(progress);
                }
            }
        }
    }

    fn follow(&mut self, progress: Progress) {
        // A relay that is stopping itself has no next incarnation, and uses the time that is left.
        let has_future = !self.relay.is_final() && !self.relay.system.is_shutting_down();
        if !matches!(progress.intake, Intake::Open | Intake::Stalled) {
            self.drain();
        } else if progress.is_leaving && has_future && !self.is_draining {
            self.drain();
            // The stop follows all messages, so the target refuses none.
            self.target.stop();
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
        let (Source::Progress(window), target) = (&mut self.by, self.target.cell()) else {
            return None;
        };
        let News { progress, losses } = match target.proxy() {
            Some(proxy) => proxy.feed.take_news()?,
            None if is_last || target.hosted()?.has_news() => News {
                progress: target.take_progress()?,
                losses: Vec::new(),
            },
            None => return None,
        };
        let relay = &self.relay;
        for loss in losses {
            let count = window.withdraw(loss.count, |it| P::VARIANTS[it].name() == loss.message);
            if count > 0 {
                relay.record_lost(loss.message, count, loss.kind, Some(&loss.reason));
            }
        }
        let ends = window.update(
            progress,
            |it| P::VARIANTS[it].is_ask(),
            relay.executor().now(),
        );
        relay.count_remote_ends(ends.handled, ends.failed, ends.skipped, ends.dropped);
        (0..ends.refused_asks).for_each(|_| relay.count_end(None, End::Returned));
        relay.set_own_waiting(window.len() as usize);
        Some(progress)
    }

    /// Counts a message that was passed on.
    pub(super) fn passed_on(&mut self, variant: usize) {
        let relay = &self.relay;
        relay.count_forwarded(P::VARIANTS[variant].name());
        match &mut self.by {
            Source::Progress(window) => {
                window.add(variant, P::VARIANTS[variant].is_high(), || {
                    relay.executor().now()
                });
                relay.set_own_waiting(window.len() as usize);
                self.target.cell().count_arrival(true, false);
            }
            Source::Credit(credit) => {
                // The target will not report its end.
                relay.count_remote_ends(1, 0, 0, 0);
                if !P::VARIANTS[variant].is_high() {
                    credit.spend(&self.target);
                }
            }
        }
    }

    /// Notes that the target has refused a message as stopped or unreachable.
    pub(super) fn refused(&mut self) {
        match &mut self.by {
            Source::Progress(_) => self.drain(),
            Source::Credit(credit) => *credit = Credit::refused(&self.target),
        }
    }

    /// Ready when the target is idle, and its mailbox is full of messages that are not ready.
    pub(super) fn poll_stalled(&mut self) -> Poll<()> {
        match &mut self.by {
            Source::Progress(window) if window.is_stalled() => Poll::Ready(()),
            Source::Progress(_) => Poll::Pending,
            Source::Credit(credit) => {
                credit.poll_stalled(&self.target, &mut self.relay.task_context())
            }
        }
    }
}

impl<P: Protocol> Drop for Pacing<P> {
    /// Counts the messages that the target has not finished as lost.
    fn drop(&mut self) {
        self.drain();
        self.read_news(true);
        let Source::Progress(window) = &mut self.by else {
            return;
        };
        let exit = self
            .target
            .cell()
            .end_reason()
            .unwrap_or(ExitReason::Killed);
        let reason = format!("its actor {} {}", self.target.label(), Fate(Some(&exit)));
        for (variant, count) in window.take_rest() {
            let variant = &P::VARIANTS[variant];
            match variant.is_ask() {
                // Their callers get an error, and count the failure.
                true => (0..count)
                    .for_each(|_| self.relay.count_end(Some(variant.name()), End::Returned)),
                false => self.relay.record_lost(
                    variant.name(),
                    count,
                    FailureKind::of_exit(Some(&exit)),
                    Some(&reason),
                ),
            }
        }
        self.relay.set_own_waiting(0);
    }
}
