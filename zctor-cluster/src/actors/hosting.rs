//! Sends the progress of hosted actors to the nodes of their relays, and passes it to the relays there.
//!
//! An actor only marks that it has news. The driver reads the counts when it makes its next payload, so a busy
//! actor costs one record for many messages.
//!
//! The body of a record has the marks, in postcard: the last number that has arrived, the seal, and a list of runs. A
//! run is the position of its mark in `Mark::ALL`, its first number and its length.

use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::{Arc, Weak};
use std::task::{Wake, Waker};

use zctor::extend::remote::{Actor, Mark, Marks, Progress, Run};

use crate::actors::record::{Record, Report};
use crate::actors::route::RemoteActor;
use crate::actors::tables::{Lent, Peer, Tables};

/// The waker that a hosted actor calls when it has news.
struct News(Weak<Peer>, u64);

impl Wake for News {
    fn wake(self: Arc<Self>) {
        let driver = self.0.upgrade().and_then(|peer| {
            peer.with(|tables| {
                tables.progressed.push(self.1);
                tables.driver.take()
            })?
        });
        driver.into_iter().for_each(Waker::wake);
    }
}

type MarksForm = (u64, bool, Vec<(u8, u64, u64)>);

/// Returns a record with its body.
fn record(actor: u64, (progress, marks): (Progress, Marks)) -> (Record<'static>, Vec<u8>) {
    let report = Box::new(Report::of(progress));
    let runs = marks
        .runs
        .iter()
        .map(|it| (it.mark as u8, it.first, it.count));
    let form: MarksForm = (marks.arrived, marks.is_sealed, runs.collect());
    let body = postcard::to_vec(&form).expect("postcard can write numbers");
    (Record::Progress { actor, report }, body)
}

fn read_marks(body: &[u8]) -> Result<Marks, String> {
    let (arrived, is_sealed, runs) = postcard::from_bytes::<MarksForm>(body)
        .map_err(|_| "a report of progress is malformed or cut short")?;
    let run = |(mark, first, count): (u8, u64, u64)| {
        let mark = *Mark::ALL.get(usize::from(mark))?;
        Some(Run { mark, first, count })
    };
    // A relay that missed a mark might send a message again that has begun.
    let runs: Option<_> = runs.into_iter().map(run).collect();
    Ok(Marks {
        arrived,
        is_sealed,
        runs: runs.ok_or("a report of progress has an unknown mark")?,
    })
}

impl Peer {
    /// Answers a spawn with the handle of a child. If the child can, it reports its progress from now on.
    pub(crate) fn reply_with_child(self: &Arc<Peer>, request: u64, child: &Lent) {
        let (target, actor) = (&child.export.target, child.export.key.actor);
        let news = Arc::new(News(Arc::downgrade(self), actor));
        let is_hosted = target.host(news.into());
        // The first progress is read under the same lock that creates the lease. News is sent only for an actor
        // with a lease, so news between the two steps would be lost.
        self.with(|tables| {
            let mut body = Vec::new();
            if let Some(progress) = is_hosted.then(|| target.progress(false)).flatten() {
                let (record, marks) = record(actor, progress);
                record.write(&marks, &mut body);
            }
            let reply = Record::Reply { request };
            tables.lend(std::slice::from_ref(child), |outbox| {
                outbox.push(&reply, &body)
            });
            if let Some(lease) = tables.leases.get_mut(&actor) {
                lease.is_hosted |= is_hosted;
            }
        });
    }

    /// Sends the progress of all children, because the session is closing. A shutdown sees the end of a child before
    /// the child reports it, so the relay would otherwise count a finished message as lost.
    pub(crate) fn report_last_progress(&self) {
        let is_leaving = self.host.is_leaving.load(SeqCst);
        self.with(|tables| {
            let leased: Vec<u64> = tables.leases.keys().copied().collect();
            for actor in leased {
                tables.push_progress(actor, is_leaving);
            }
        });
    }

    /// Passes the progress of an actor of the other node to its relay.
    pub(super) fn progressed(
        &self,
        actor: u64,
        progress: Progress,
        body: &[u8],
    ) -> Result<(), String> {
        let marks = read_marks(body)?;
        let proxy = self.with(|tables| {
            let mut proxies = tables.imports.get(&actor)?.iter().map(|it| &it.actor);
            let is_hosted =
                |it: &&Actor| RemoteActor::of(it).is_some_and(|it| it.is_hosted.load(Relaxed));
            proxies.find(is_hosted).cloned()
        });
        if let Some(proxy) = proxy.flatten() {
            proxy.report_progress(progress, marks);
        }
        Ok(())
    }
}

/// Lets the relay of a new child rely on progress, if the `reply` of its spawn has the first report.
pub(crate) fn expect_progress(child: &Actor, mut reply: &[u8]) {
    if let Ok((Record::Progress { report, .. }, body)) = Record::read(&mut reply)
        && let Ok(marks) = read_marks(body)
        && let Some(route) = RemoteActor::of(child)
    {
        route.is_hosted.store(true, Relaxed);
        child.report_progress(report.progress(), marks);
    }
}

impl Tables {
    /// Queues the progress of an actor, if its relay is on the other node. `is_last` means that this node leaves.
    pub(super) fn push_progress(&mut self, actor: u64, is_last: bool) {
        let lease = self.leases.get(&actor).filter(|lease| lease.is_hosted);
        if let Some(progress) = lease.and_then(|lease| lease.export.target.progress(is_last)) {
            let (record, marks) = record(actor, progress);
            self.outbox.push(&record, &marks);
        }
    }
}

#[cfg(test)]
mod tests {
    use zctor::extend::remote::Intake;

    use super::*;

    const PROGRESS: Progress = Progress {
        intake: Intake::Stalled,
        is_leaving: true,
        room: 30,
        failed: 31,
        skipped: 32,
    };

    #[test]
    fn progress_has_the_layout_of_the_last_release() {
        let run = Run {
            mark: Mark::Begun,
            first: 8,
            count: 2,
        };
        let marks = Marks {
            arrived: 9,
            is_sealed: true,
            runs: vec![run],
        };
        let (ours, body) = record(7, (PROGRESS, marks));
        let mut bytes = Vec::new();
        ours.write(&body, &mut bytes);
        assert_eq!(bytes[..13], [22, 7, 1, 1, 0, 0, 0, 0, 30, 0, 31, 32, 0]);
        assert_eq!(bytes[13..], [6, 9, 1, 1, 2, 8, 2]);

        // The last release has counts in the reserved numbers.
        bytes[..13].copy_from_slice(&[22, 7, 1, 1, 9, 1, 2, 3, 30, 4, 31, 32, 5]);
        let Ok((Record::Progress { report, .. }, body)) = Record::read(&mut &bytes[..]) else {
            panic!("no progress");
        };
        assert_eq!(report.progress(), PROGRESS);
        assert_eq!(read_marks(body).unwrap().arrived, 9);
    }
}
