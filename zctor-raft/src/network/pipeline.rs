//! [`Pipeline`]: appends to one follower, several of them in flight.
//!
//! After each commit openraft makes an append without entries, which would double the messages. So it
//! lingers, and is dropped if another append follows.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::{BoxStream, Fuse, Stream, StreamExt};
use openraft::errors::{RPCError, Unreachable};
use openraft::raft::{AppendEntriesRequest, AppendResult};

use crate::runtime::{Sleep, sleep};
use crate::types::Types;

const MAX_IN_FLIGHT: usize = 8;
const LINGER: Duration = Duration::from_millis(3);

type Append = AppendEntriesRequest<Types>;
type Sender<'a> = Box<dyn FnMut(Append) -> Answer + Send + 'a>;
pub(super) type Answer = BoxFuture<'static, Result<AppendResult<Types>, RPCError<Types>>>;

pub(super) struct Pipeline<'a> {
    input: Fuse<BoxStream<'static, Append>>,
    send: Sender<'a>,
    in_flight: VecDeque<Answer>,
    lingering: Option<(Append, Sleep)>,
    stall_limit: Duration,
    stall_check: Sleep,
    has_progressed: bool,
    has_failed: bool,
}

impl<'a> Pipeline<'a> {
    pub(super) fn new(
        input: BoxStream<'static, Append>,
        send: Sender<'a>,
        stall_limit: Duration,
    ) -> Self {
        Pipeline {
            input: input.fuse(),
            send,
            in_flight: VecDeque::new(),
            lingering: None,
            stall_limit,
            stall_check: sleep(stall_limit),
            has_progressed: false,
            has_failed: false,
        }
    }

    /// Sends the requests that are ready.
    fn fill(&mut self, cx: &mut Context<'_>) {
        while self.in_flight.len() < MAX_IN_FLIGHT
            && let Poll::Ready(Some(request)) = self.input.poll_next_unpin(cx)
        {
            self.lingering = None;
            let is_empty = request.entries.is_empty();
            // No commit waits for the answer to a request that lingers.
            if is_empty && request.leader_commit >= request.prev_log_id {
                self.lingering = Some((request, sleep(LINGER)));
            } else {
                self.launch(request);
            }
        }
        let is_last = self.input.is_done();
        let due = self
            .lingering
            .take_if(|(_, time)| is_last || time.poll_unpin(cx).is_ready());
        if let Some((request, _)) = due {
            self.launch(request);
        }
    }

    fn launch(&mut self, request: Append) {
        self.has_progressed |= self.in_flight.is_empty();
        self.in_flight.push_back((self.send)(request));
    }

    /// Returns the next answer, if it has arrived.
    fn next_answer(&mut self, cx: &mut Context<'_>) -> Option<<Self as Stream>::Item> {
        let Poll::Ready(answer) = self.in_flight.front_mut()?.poll_unpin(cx) else {
            return None;
        };
        self.in_flight.pop_front();
        self.has_progressed = true;
        self.has_failed = !matches!(answer, Ok(Ok(_)));
        Some(answer)
    }

    /// Returns whether the follower answers no more. openraft cuts no entries that are in flight.
    fn has_stalled(&mut self, cx: &mut Context<'_>) -> bool {
        while !self.in_flight.is_empty() && self.stall_check.poll_unpin(cx).is_ready() {
            if !std::mem::take(&mut self.has_progressed) {
                return true;
            }
            self.stall_check = sleep(self.stall_limit);
        }
        false
    }
}

impl Stream for Pipeline<'_> {
    type Item = Result<AppendResult<Types>, RPCError<Types>>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if self.has_failed {
            return Poll::Ready(None);
        }
        // Answers first, because they make room in the window.
        if let Some(answer) = self.next_answer(cx) {
            return Poll::Ready(Some(answer));
        }
        self.fill(cx);
        if let Some(answer) = self.next_answer(cx) {
            return Poll::Ready(Some(answer));
        }
        if self.in_flight.is_empty() && self.input.is_done() {
            return Poll::Ready(None);
        }
        if self.has_stalled(cx) {
            self.has_failed = true;
            let error = Unreachable::from_string("the follower has stalled");
            return Poll::Ready(Some(Err(error.into())));
        }
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{future, stream};
    use openraft::EntryPayload;
    use openraft::vote::leader_id_std::CommittedLeaderId;

    use super::*;
    use crate::runtime::scoped;
    use crate::types::{Entry, LogId, Vote};

    fn append(previous: u64, last: u64, committed: u64) -> Append {
        let id = |index| LogId::new(CommittedLeaderId::new(1), index);
        let entry = |index| Entry {
            log_id: id(index),
            payload: EntryPayload::Blank,
        };
        Append {
            vote: Vote::new_committed(1, 1),
            prev_log_id: Some(id(previous)),
            entries: (previous + 1..=last).map(entry).collect(),
            leader_commit: Some(id(committed)),
        }
    }

    /// Returns the number of sent requests and the acknowledged indexes, with None for a stall, if
    /// the follower answers only the first `answered` requests.
    fn run(requests: Vec<Append>, answered: usize) -> (usize, Vec<Option<u64>>) {
        let sim = zctor::sim::Sim::new(0);
        let mut sent = 0;
        let send = Box::new(|request: Append| -> Answer {
            sent += 1;
            if sent > answered {
                return Box::pin(future::pending());
            }
            let last = request.entries.last().map(|it| it.log_id);
            Box::pin(future::ok(Ok(last.or(request.prev_log_id))))
        });
        let results = sim.block_on(scoped(sim.system(), async {
            let pipeline = Pipeline::new(stream::iter(requests).boxed(), send, LINGER * 100);
            pipeline
                .map(|it| Some(it.ok()?.ok()??.index))
                .collect()
                .await
        }));
        (sent, results.unwrap())
    }

    #[test]
    fn empty_append_is_dropped_if_entries_follow() {
        assert_eq!(
            run(vec![append(4, 4, 4), append(4, 5, 4)], 2),
            (1, vec![Some(5)])
        );
    }

    #[test]
    fn silent_follower_gets_one_window_and_is_given_up() {
        let requests = (0..20).map(|it| append(it, it + 1, 0)).collect();
        assert_eq!(run(requests, 0), (MAX_IN_FLIGHT, vec![None]));
    }
}
