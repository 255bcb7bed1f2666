//! The log traits of openraft, for `Store`.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::atomic::Ordering;

use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use openraft::EntryPayload;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};

use super::error::is_corrupt;
use super::records::after;
use super::store::Store;
use crate::types::{Entry, LogId, Payload, Types, Vote};

fn indexes(range: impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(index) => *index,
        Bound::Excluded(index) => index.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(index) => index.saturating_add(1),
        Bound::Excluded(index) => *index,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

impl Store {
    /// Reads in parts, since a replica may have more entries to apply than fit in memory.
    pub(crate) fn read_in_parts(
        &self,
        range: Range<u64>,
    ) -> impl Stream<Item = io::Result<Entry>> + Send {
        let Range { start, end } = range;
        let parts = stream::try_unfold((self, None), move |(store, next)| async move {
            let from = next.unwrap_or(start);
            if from >= end {
                return Ok(None);
            }
            let limit = store.0.read_limit.load(Ordering::Relaxed);
            let part = store.read(from..end, limit).await?;
            let first = part.first().map(|it| it.log_id.index);
            let is_in_log = || from < after(store.0.shared.pending().log.state.last);
            if next.is_some() && first != next && is_in_log() {
                let text = format!("entry {from} is missing from the log, and is not applied yet");
                return Err(io::Error::other(text));
            }
            let Some(last) = part.last() else {
                return Ok(None);
            };
            let next = Some(last.log_id.index + 1);
            Ok(Some((stream::iter(part).map(Ok), (store, next))))
        });
        parts.try_flatten()
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<Entry>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self.read(indexes(range), u64::MAX).await?)
    }

    /// Returns the entries to apply, with empty payloads. openraft holds them all in memory, and bounds only their
    /// number. So the state machine reads the payloads itself.
    async fn entries_stream<R>(&mut self, range: R) -> impl Stream<Item = io::Result<Entry>> + Send
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        self.read_in_parts(indexes(range)).map_ok(|mut entry| {
            if let EntryPayload::Normal(payload) = &mut entry.payload {
                *payload = Payload::default();
            }
            entry
        })
    }

    /// Only for other members. An error would stop the leader, whose own state is intact: it waits
    /// with empty appends until a snapshot has replaced the damaged entries.
    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let limit = self.0.read_limit.load(Ordering::Relaxed);
        match self.read(start..end, limit).await {
            Err(error) if is_corrupt(&error) => Ok(Vec::new()),
            entries => Ok(entries?),
        }
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.0.shared.pending().log.state.vote.map(Into::into))
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = &self.0.shared.pending().log.state;
        Ok(LogState {
            last_purged_log_id: state.purged.map(Into::into),
            last_log_id: state.last.map(Into::into),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let vote = Some((*vote).into());
        Ok(self
            .durably(|pending| pending.log.state.vote = vote)
            .await?)
    }

    /// Leaves the write to the next commit: after a restart, the leader sends the index again.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.0.shared.pending().log.state.committed = committed.map(Into::into);
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.0.shared.pending().log.state.committed.map(Into::into))
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        Ok(self.0.shared.submit(|pending| {
            for entry in entries {
                pending.log.append(entry.into());
            }
            Box::new(move |result| flushed.io_completed(result.map_err(Into::into)))
        })?)
    }

    /// Returns before the sync. Each later acknowledgement covers the truncation.
    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        Ok(self.0.shared.submit(|pending| {
            pending.log.truncate_after(last.map(Into::into));
            Box::new(drop)
        })?)
    }

    /// Returns before the sync. openraft purges only up to a snapshot that is stored.
    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        Ok(self.0.shared.submit(|pending| {
            pending.log.purge(last.into());
            Box::new(drop)
        })?)
    }
}
