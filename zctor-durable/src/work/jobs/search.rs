//! [`Searcher`]: decides when to read the window again, and with which shards and senders.

use std::sync::Arc;
use std::task::{Context, Poll, ready};

use super::cursor::Cursor;
use super::hosts::set_of;
use super::state::{Moment, State};
use super::worker::{CONTENTION, JobQueue, PAUSE};
use crate::backend::Answer;
use crate::backend::jobs::change::{Action, Condition, JobChange, Version};
use crate::backend::jobs::search::{Candidates, JobSearch, RetrySearch, SenderSearch};
use crate::backend::lookup::Listed;
use crate::backend::roster::Shards;
use crate::base::time::{Millis, Uptime, WallTime};

/// The limits of a window, which grows with the concurrency and with the rate of jobs.
pub(super) const MIN_WINDOW: usize = 32;
const MAX_WINDOW: usize = 8_192;

/// The most senders of one search.
const SENDERS: usize = 64;

/// The owner of a job's shard gets a notice, so other nodes leave a new job to it for this time.
const OWNER_FIRST: Millis = 20;

/// A node leaves a retry that has failed on it to the other nodes, for so long after the retry is due.
pub(super) const DEFERENCE: Millis = 1_000;

struct Running {
    answer: Answer<Candidates>,
    at: Moment,
    limit: usize,
    has_senders: bool,
    from: Arc<str>,
}

#[derive(Default)]
pub(super) struct Searcher {
    /// The cursor of searches in all shards, and the cursor of searches in this node's shards.
    pub(super) cursors: [Cursor; 2],
    keeps_to_shards: bool,
    running: Option<Running>,
    paused_until: Uptime,
    /// A visit of the senders costs more than the rest, so it has its own pause.
    senders_at: Uptime,
    last_senders: usize,
}

impl Searcher {
    pub(super) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    fn cursor(&mut self) -> &mut Cursor {
        &mut self.cursors[usize::from(self.keeps_to_shards)]
    }

    /// Returns the time of the next search, unless something happens before.
    pub(super) fn next(&mut self, state: &State, now: Uptime) -> Option<Uptime> {
        let due = if self.is_running() {
            None
        } else if !state.is_low() {
            (state.is_stale(now) && state.slots.may_claim(now)).then_some(now)
        } else if state.refill_at.is_some() {
            Some(now)
        } else {
            state
                .search_at
                .into_iter()
                .chain(self.cursor().rewind_at())
                .min()
        };
        Some(due?.max(self.paused_until))
    }

    pub(super) fn begin(&mut self, queue: &JobQueue, state: &mut State, at: Moment) {
        let is_confined = at.now < state.contended_until;
        let own = at.owned.usable_shards();
        self.keeps_to_shards = (is_confined || state.is_failing(at.now)) && own != Shards::ALL;
        let shards = |keeps_to_own| if keeps_to_own { own } else { Shards::ALL };
        let limit = state
            .slots
            .total
            .saturating_mul(4)
            .max(2 * std::mem::take(&mut state.starts));
        let limit = limit.clamp(MIN_WINDOW, MAX_WINDOW);
        let has_senders = state.has_waiting() && self.senders_at <= at.now;
        let search = JobSearch {
            kind: Arc::clone(&queue.kind),
            now: at.time,
            limit,
            retries: RetrySearch {
                shards: shards(is_confined),
                own: set_of(at.term.node),
                others: state.hosts.rivals().collect(),
                defers_from: match state.is_failing(at.now) {
                    true => WallTime::IMMEDIATELY,
                    false => at.time - DEFERENCE,
                },
            },
            shards: shards(self.keeps_to_shards),
            from: self.cursor().begin(at.now),
            senders: has_senders.then(|| SenderSearch {
                below: state.window.served.clone(),
                senders: SENDERS,
                each: (limit / 2 / self.last_senders.max(1)).clamp(1, SENDERS),
            }),
        };
        let State { window, ended, .. } = state;
        window.retain(|job| !ended.contains(&job.message.id));
        ended.clear();
        state.search_at = None;
        self.running = Some(Running {
            from: Arc::clone(&search.from),
            answer: queue.engine.backend.candidates(search),
            at,
            limit,
            has_senders,
        });
    }

    pub(super) fn poll(&mut self, queue: &Arc<JobQueue>, cx: &mut Context<'_>) -> Poll<()> {
        let Some(running) = &mut self.running else {
            return Poll::Pending;
        };
        let result = ready!(running.answer.as_mut().poll(cx));
        let now = queue.engine.uptime();
        queue.engine.note_scan(result.as_ref().err());
        if let (Some(search), Ok(mut found)) = (self.running.take(), result) {
            for slot in found.orphans.drain(..) {
                let gone = Condition::Unchanged(Version::GONE);
                let change = JobChange::new(slot, gone, Action::Record(None));
                queue.submit(&search.at.term, Some(change), Vec::new(), drop);
                queue.state().search_from(now + PAUSE);
            }
            self.end(&search, found, &mut queue.state(), now);
        } else {
            self.paused_until = now + PAUSE;
            queue.state().search_from(now);
        }
        Poll::Ready(())
    }

    fn end(&mut self, search: &Running, mut found: Candidates, state: &mut State, now: Uptime) {
        let (at, took) = (&search.at, now - search.at.now);
        self.cursor().end(&found, at.time, took, now);
        let has_more = found.stopped_at.is_some() || found.retries.len() >= search.limit;
        let has_found = !found.oldest.is_empty() || !found.retries.is_empty();
        // Another node may have stored these records without a notice.
        state.has_unseen_deadlines |= !found.retries.is_empty() || found.next_due.is_some();
        if !has_more && self.keeps_to_shards && at.now < state.contended_until {
            state.contended_until = now;
            state.search_from(now + OWNER_FIRST);
        }
        if has_more && !self.keeps_to_shards && has_own_share(&found.oldest, state, at) {
            found.oldest.retain(|job| at.owns(job));
            state.contended_until = now + CONTENTION;
        }
        for list in [&mut found.retries, &mut found.oldest, &mut found.by_sender] {
            list.retain(|job: &Listed| {
                let id = job.message.id;
                if state.taken.contains_key(&id) || state.ended.contains(&id) {
                    // This node has taken or ended the job, usually after the search has read it. But the job may
                    // have been stored again, so another search follows.
                    state.search_from(now + PAUSE);
                } else if (at.time - id.sent_at()).abs() < OWNER_FIRST && !at.owns(job) {
                    state.search_from(now + OWNER_FIRST);
                } else {
                    return true;
                }
                false
            });
        }
        if search.has_senders {
            let rest = if state.window.is_dominated { 4 } else { 16 };
            self.senders_at = now + (rest * took).min(5_000);
            let same_sender = |a: &Listed, b: &Listed| a.message.lane.name == b.message.lane.name;
            self.last_senders = found.by_sender.chunk_by(same_sender).count();
            if found.by_sender.is_empty() {
                state.window.served = found.last_sender;
            }
        }
        if search.has_senders || !has_more {
            state.window.replace_turns(found.by_sender);
        }
        state.window.replace(found.retries, found.oldest);
        state.read_at = now;
        // The threshold is below the window's present size, or the next search would begin before any job has
        // started.
        state.refill_at = has_more.then(|| (search.limit / 6).min(state.window.len() / 2));
        state.next_retry = state.next_retry.into_iter().chain(found.next_due).min();
        if has_more && has_found && state.window.is_empty() {
            self.paused_until = now + OWNER_FIRST;
        } else if !has_found && found.stopped_at.as_ref() == Some(&search.from) {
            // An enum that has become a worker can have more tells under one key than a search passes over.
            self.paused_until = now + PAUSE;
        }
    }
}

/// Returns true if the other nodes keep up with this one in a fast queue. Taking their jobs would then only make
/// hundreds of claims fail. The jobs of a node that is stuck soon outnumber this node's among the oldest.
fn has_own_share(oldest: &[Listed], state: &State, at: &Moment) -> bool {
    let hosts = state.hosts.rivals().count() + 1;
    let own = || oldest.iter().filter(|job| at.owns(job)).count();
    hosts > 1
        && !state.is_limited
        && oldest.len() >= 4 * MIN_WINDOW
        && 4 * hosts * own() >= oldest.len()
}
