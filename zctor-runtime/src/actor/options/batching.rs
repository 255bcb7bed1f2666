//! Collects messages with `#[batch]` for their handler.
//!
//! ```text
//!            message of a batched kind               full, too old, flushed,
//! no batch ────────────────────────────▶ collecting ── other kind, or stop ──▶ handler
//!                                         │      ▲
//!                                         └──────┘ message of that kind
//! ```
//!
//! A message of another kind closes the batch, and is handled after it, so that messages keep their
//! order. There are these exceptions:
//!
//! - Messages of high priority are handled at once.
//! - Messages of the actor to itself have no order with its mail. So they close a batch only if it
//!   has such messages, too.
//!
//! The end of a monitored or linked actor closes the batch, since its message comes after the mail.
//!
//! The hook `ready` is called when a message is collected, and again when the batch, or a message
//! behind it, is to be handled, as the state may have changed. If a batch is not ready, messages of
//! other kinds are handled before it.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll, ready};

use zctor_executor::deadline::Deadline;
use zctor_trace::BatchCauses;

use crate::actor::events::local_events::Source;
use crate::actor::events::stop_wait::report_dropped;
use crate::cell::Cell;
use crate::cell::observed::traces::take_trace;
use crate::cell::route::calls::Mark;
use crate::cell::start::{Start, needs_start};
use crate::mailbox::batch_gathered::Gathered;
use crate::mailbox::batch_settings::Due;
use crate::mailbox::batch_shared::{Kept, Open};
use crate::protocol::filled_pass;
use crate::protocol::{Fault, Kind, Protocol};
use crate::request::Request;
use crate::util::shrink;

/// The number of messages that are taken in a row before the clock and the limits are read again.
const MESSAGES_PER_CLOCK_READ: u32 = 128;

/// The source of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    Mail,
    High,
    Local,
}

/// A message that waits behind a batch, with its source, and its request if the actor has sent it to itself.
type Behind<P> = (<P as Protocol>::Envelope, Origin, Source, Option<Request>);

/// A message or a batch, to be handled next.
pub(crate) enum Work<P: Protocol> {
    One(P::Envelope),
    /// The counts are returned by [`Collecting::handed_over`]: here they would make this larger for
    /// protocols without batches.
    Batch(Batched<P>),
}

/// A batch on its way to its handler.
#[allow(missing_debug_implementations)]
pub struct Batched<P: Protocol> {
    pub(crate) items: P::Batch,
    pub(crate) causes: BatchCauses,
}

/// The numbers of messages in a batch: all, those from the mailbox, and skipped asks.
pub(crate) struct Counts<K> {
    pub(crate) kind: K,
    pub(crate) all: u64,
    pub(crate) mail: u64,
    pub(crate) skipped: u64,
}

/// The batch of one incarnation, and the messages that wait behind it.
pub(crate) struct Collecting<P: Protocol> {
    cell: Arc<Cell<P>>,
    open: Option<Open<P::Kind>>,
    items: VecDeque<P::Envelope>,
    /// The positions of the items that the actor has sent to itself.
    own: Vec<usize>,
    /// The requests for which it has sent them.
    requests: Vec<Request>,
    /// The messages that have closed the batch, and are handled after it; also those that the hook
    /// `ready` has refused.
    waiting: VecDeque<Behind<P>>,
    closing: bool,
    /// The batch is closed, but the hook `ready` has refused it since the last message.
    refused: bool,
    /// Wakes the actor at the time limit of the batch, when there is no mail.
    deadline: Option<Deadline>,
    /// The number of messages that were taken from the mailbox.
    taken: u64,
    /// The kinds to flush, each with the value of `taken` at which all earlier messages are here.
    flushes: Vec<(usize, u64)>,
    until_clock_read: u32,
    /// The size of a full batch of the open kind.
    max: usize,
    /// The source of the message that was returned last.
    from: Origin,
    /// The source of that message or batch, and of the open batch.
    source: Source,
    open_source: Source,
    /// The counts of the last batch, until the message loop takes them.
    counts: Option<Counts<P::Kind>>,
}

/// [`Collecting`], type-erased: so its code, which its drop needs, is compiled only for protocols
/// with batches.
pub(crate) trait Collects<P: Protocol>: Send {
    fn all(&mut self) -> &mut Collecting<P>;
}

impl<P: Protocol> Collects<P> for Collecting<P> {
    fn all(&mut self) -> &mut Collecting<P> {
        self
    }
}

impl<P: Protocol> Collecting<P> {
    pub(crate) fn new(cell: &Arc<Cell<P>>) -> Collecting<P> {
        let kept = cell.batches().take_kept();
        let (open, items, waiting) = kept
            .map(|kept| (kept.open, kept.items, kept.waiting))
            .unwrap_or_default();
        let waiting: VecDeque<_> = waiting
            .into_iter()
            .map(|one| (one, Origin::Mail, Source::Work, None))
            .collect();
        Collecting {
            cell: Arc::clone(cell),
            closing: open.is_some() && !waiting.is_empty(),
            open,
            items,
            own: Vec::new(),
            requests: Vec::new(),
            waiting,
            refused: false,
            deadline: None,
            taken: 0,
            flushes: Vec::new(),
            until_clock_read: 0,
            max: 0,
            from: Origin::Mail,
            source: Source::Work,
            open_source: Source::Work,
            counts: None,
        }
    }

    /// Takes the counts of the last batch.
    pub(crate) fn handed_over(&mut self) -> Option<Counts<P::Kind>> {
        self.counts.take()
    }

    /// Returns whether there is a batch that another message or its time limit can close.
    pub(crate) fn is_open(&self) -> bool {
        self.open.is_some() && !self.refused
    }

    /// Returns the next work that does not need another message. `ahead` returns the number of
    /// messages in the mailbox, and `is_ready` calls the hook `ready`.
    pub(crate) fn ready(
        &mut self,
        ahead: impl FnOnce() -> usize,
        mut is_ready: impl FnMut(P::Kind) -> bool,
    ) -> Option<Work<P>> {
        let asked = self.cell.batches().take_flushes();
        if !asked.is_empty() {
            let behind = self.taken + ahead() as u64;
            let asked = asked.into_iter().map(|kind| (kind, behind));
            self.flushes.extend(asked);
        }
        if !self.flushes.is_empty() {
            self.check_flushes();
        }
        if let Some(open) = self.open.filter(|_| self.until_clock_read == 0) {
            self.read_limits(open.kind);
            self.closing |= self.due() == Some(Due::Now);
        }
        loop {
            if self.closing
                && let Some(open) = &self.open
            {
                self.refused = !is_ready(open.kind);
                // There is no batch if all of its callers have gone.
                if !self.refused
                    && let Some(batch) = self.hand_over()
                {
                    return Some(batch);
                }
            }
            // Waiting messages come before those in the mailbox. `is_ready` gives one answer for
            // all messages of a kind, so they keep their order.
            let kinds = self.waiting.iter().map(|(envelope, ..)| P::kind(envelope));
            let (at, kind) = kinds.enumerate().find(|(_, kind)| is_ready(*kind))?;
            if self.is_open() && self.open.is_some_and(|open| open.kind != kind) {
                self.closing = true;
                continue;
            }
            let (envelope, from, source, request) = self.waiting.remove(at)?;
            self.cell.begin_request(request);
            shrink::trim(&mut self.waiting);
            (self.from, self.source) = (from, source);
            let work = self.put(envelope, from);
            self.count();
            if work.is_some() {
                return work;
            }
        }
    }

    /// Returns the source of the message that was returned last.
    pub(crate) fn from(&self) -> Origin {
        self.from
    }

    pub(crate) fn source(&self) -> Source {
        self.source
    }

    /// Collects a message, or returns it if it has to be handled now.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take_in(
        &mut self,
        mut envelope: P::Envelope,
        from: Origin,
        source: Source,
    ) -> Option<Work<P>> {
        if const { P::ZCTOR_NUMBERED } {
            self.cell.mark_numbered(&mut envelope, Mark::Collected);
        }
        if from == Origin::Mail {
            self.taken += 1;
        }
        (self.from, self.source) = (from, source);
        if from == Origin::Mail && self.open.is_some_and(|it| it.kind == P::kind(&envelope)) {
            self.open_source = self.open_source.min(source);
            self.add(envelope);
            return None;
        }
        self.put(envelope, from)
    }

    fn put(&mut self, envelope: P::Envelope, from: Origin) -> Option<Work<P>> {
        let kind = P::kind(&envelope);
        match &self.open {
            _ if from == Origin::High => return Some(Work::One(envelope)),
            Some(open) if open.kind == kind => {}
            // Other messages are handled before a batch that is not ready. (A message of another
            // batched kind is handled as a batch of one.)
            Some(_) if self.refused => return Some(Work::One(envelope)),
            Some(_) if from == Origin::Local && self.own.is_empty() && !is_batched::<P>(kind) => {
                return Some(Work::One(envelope));
            }
            Some(_) => {
                self.closing = true;
                self.waiting
                    .push_back((envelope, from, self.source, self.cell.end_request()));
                self.count();
                return None;
            }
            None if is_batched::<P>(kind) => {
                let since = self.cell.system.executor.now();
                self.open = Some(Open { kind, since });
                self.open_source = self.source;
                self.read_limits(kind);
            }
            None => return Some(Work::One(envelope)),
        }
        self.open_source = self.open_source.min(self.source);
        if from == Origin::Local {
            self.own.push(self.items.len());
            self.requests.extend(self.cell.end_request());
        }
        self.add(envelope);
        None
    }

    fn read_limits(&mut self, kind: P::Kind) {
        self.until_clock_read = MESSAGES_PER_CLOCK_READ;
        self.max = self
            .cell
            .batches()
            .plan(kind.index())
            .map_or(0, |it| it.max());
    }

    /// Adds a message to the open batch.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn add(&mut self, envelope: P::Envelope) {
        // Otherwise a batch could never be larger than the burst of its rate limit.
        if let Some(pass) = filled_pass::<P>(self.items.push_back_mut(envelope)) {
            pass.leave_backlog();
        }
        self.until_clock_read = self.until_clock_read.saturating_sub(1);
        self.count();
        self.closing |= self.items.len() >= self.max;
    }

    /// Returns true if [`ready`](Collecting::ready) has nothing to do before the next message.
    #[inline]
    pub(crate) fn only_collects(&self) -> bool {
        let is_busy = self.closing || !self.waiting.is_empty() || !self.flushes.is_empty();
        self.open.is_some()
            && !is_busy
            && self.until_clock_read > 0
            && !self.cell.batches().has_flushes()
    }

    /// Called after a message was handled: reads the clock next, and calls the hook `ready` again.
    pub(crate) fn time_has_passed(&mut self) {
        self.until_clock_read = 0;
        self.refused = false;
    }

    /// Closes the batch.
    pub(crate) fn close(&mut self) {
        self.closing = self.open.is_some();
    }

    /// Frees the memory in which a large batch was collected, when the actor becomes idle.
    pub(crate) fn trim(&mut self) {
        shrink::trim(&mut self.items);
    }

    /// Waits for the time limit of the batch, when the mailbox is empty.
    pub(crate) fn poll_due(&mut self, cx: &mut TaskContext<'_>) -> Poll<()> {
        // All messages sent before these flushes are here, or not ready.
        let mut flushes = mem::take(&mut self.flushes);
        let still = flushes.extract_if(.., |(kind, _)| has_kind::<P>(&self.waiting, *kind));
        self.flushes = still.collect();
        if !self.is_open() {
            return Poll::Pending;
        }
        let kind = self.open.map(|open| open.kind.index());
        let asked = flushes.iter().any(|(asked, _)| Some(*asked) == kind);
        match self.due() {
            _ if asked => {}
            Some(Due::Now) | None => {}
            // A shutdown waits for the batch, and `idle` would wait forever for a batch without a time limit.
            _ if self.cell.system.is_shutting_down() => {}
            Some(Due::WhenFull) if self.cell.is_awaited_for_quiet() => {}
            Some(Due::WhenFull) => return Poll::Pending,
            Some(Due::At(at)) => {
                let executor = &self.cell.system.executor;
                let deadline = match &mut self.deadline {
                    Some(deadline) if deadline.at() == Some(at) => deadline,
                    unset => unset.insert(Deadline::new(Arc::clone(executor), Some(at))),
                };
                ready!(deadline.poll_passed(cx));
            }
        }
        self.close();
        Poll::Ready(())
    }

    fn due(&self) -> Option<Due> {
        let open = self.open.as_ref()?;
        let plan = self.cell.batches().plan(open.kind.index())?;
        let now = self.cell.system.executor.now();
        Some(plan.due(self.items.len(), open.since, now))
    }

    /// Removes the flushes that are done: all messages sent before them were taken, and none waits
    /// behind another batch.
    fn check_flushes(&mut self) {
        let (taken, open) = (self.taken, self.open.map(|open| open.kind.index()));
        self.flushes.retain(|(kind, behind)| {
            let over = taken >= *behind;
            self.closing |= over && open == Some(*kind);
            !over || has_kind::<P>(&self.waiting, *kind)
        });
    }

    fn hand_over(&mut self) -> Option<Work<P>> {
        self.closing = false;
        self.deadline = None;
        let open = self.open.take()?;
        self.source = self.open_source;
        let own = mem::take(&mut self.own);
        let mail = self.items.len() - own.len();
        if const { needs_start::<P>() } {
            for _ in 0..self.items.len() {
                let next = self.items.pop_front();
                self.items
                    .extend(next.and_then(|it| self.cell.start(it, Start::InBatch)));
            }
        }
        let mut requests = mem::take(&mut self.requests);
        requests.extend(
            self.items
                .iter()
                .filter_map(|it| P::terms(it)?.take_request()),
        );
        let all = self.items.len();
        if let Some(tap) = self.cell.tap() {
            tap.gathers(&*self.cell, &self.items);
        }
        let causes = BatchCauses::new(
            open.kind.index(),
            self.items.iter_mut().map(take_trace::<P>),
        );
        let mut gathered = Gathered::new(&mut self.items);
        let batch = P::gather(open.kind, &mut gathered);
        self.counts = Some(Counts {
            kind: open.kind,
            all: all as u64,
            mail: mail as u64,
            skipped: gathered.skipped(),
        });
        self.count();
        let items = batch?;
        self.cell.begin_request(Request::of_all(&requests));
        Some(Work::Batch(Batched { items, causes }))
    }

    fn count(&self) {
        let collected = self.items.len() + self.waiting.len();
        self.cell.set_collected(collected);
    }
}

impl<P: Protocol> Drop for Collecting<P> {
    fn drop(&mut self) {
        for (kind, _) in mem::take(&mut self.flushes) {
            self.cell.batches().ask_flush(kind);
        }
        if self.items.is_empty() && self.waiting.is_empty() {
            return;
        }
        // Mail is kept for the next incarnation. Messages to itself end with this one.
        let all = self.items.len() + self.waiting.len();
        let keep = |(envelope, is_own)| match is_own {
            true => {
                self.cell.discard(envelope, Fault::Stopped);
                None
            }
            false => Some(envelope),
        };
        let items = mem::take(&mut self.items).into_iter().enumerate();
        let items = items.map(|(at, envelope)| (envelope, self.own.contains(&at)));
        let items: VecDeque<_> = items.filter_map(keep).collect();
        let waiting = mem::take(&mut self.waiting).into_iter();
        let waiting = waiting.map(|(envelope, from, ..)| (envelope, from == Origin::Local));
        let waiting: VecDeque<_> = waiting.filter_map(keep).collect();
        let (batches, kept) = (self.cell.batches(), items.len() + waiting.len());
        report_dropped(
            &*self.cell,
            "its own messages and stream items in a batch",
            all - kept,
        );
        self.cell.set_collected(kept);
        batches.keep(Kept {
            open: self.open.take().filter(|_| !items.is_empty()),
            items,
            waiting,
        });
    }
}

fn is_batched<P: Protocol>(kind: P::Kind) -> bool {
    let variant = P::VARIANTS.get(kind.index());
    variant.is_some_and(|variant| variant.batch().is_some())
}

fn has_kind<P: Protocol>(waiting: &VecDeque<Behind<P>>, kind: usize) -> bool {
    waiting.iter().any(|(one, ..)| P::kind(one).index() == kind)
}
