//! Sends the progress of hosted actors to the nodes of their relays, and passes it to the relays there.
//!
//! An actor only marks that it has news. The driver reads the counts when it makes its next payload, so a busy
//! actor costs one record for many messages.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::task::{Wake, Waker};

use zctor::extend::remote::{Actor, Progress};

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

fn record(actor: u64, progress: Progress) -> Record<'static> {
    let report = Box::new(Report(progress));
    Record::Progress { actor, report }
}

impl Peer {
    /// Answers a spawn with the handle of a child. If both nodes can, the child reports its progress from now on.
    pub(crate) fn reply_with_child(self: &Arc<Peer>, request: u64, child: &Lent) {
        let (target, actor) = (&child.export.target, child.export.key.actor);
        let news = Arc::new(News(Arc::downgrade(self), actor));
        let is_hosted = self.is_current() && target.host(news.into());
        // The first progress is read under the same lock that creates the lease. News is sent only for an actor
        // with a lease, so news between the two steps would be lost.
        self.with(|tables| {
            let mut body = Vec::new();
            if let Some(progress) = is_hosted.then(|| target.progress()).flatten() {
                record(actor, progress).write(&[], &mut body);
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
        self.with(|tables| {
            let leased: Vec<u64> = tables.leases.keys().copied().collect();
            for actor in leased {
                tables.push_progress(actor);
            }
        });
    }

    /// Passes the progress of an actor of the other node to its relay.
    pub(super) fn progressed(&self, actor: u64, progress: Progress) {
        let proxy = self.with(|tables| {
            let mut proxies = tables.imports.get(&actor)?.iter().map(|it| &it.actor);
            let is_hosted =
                |it: &&Actor| RemoteActor::of(it).is_some_and(|it| it.is_hosted.load(Relaxed));
            proxies.find(is_hosted).cloned()
        });
        if let Some(proxy) = proxy.flatten() {
            proxy.report_progress(progress);
        }
    }
}

/// Lets the relay of a new child rely on progress, if the `reply` of its spawn has the first report.
pub(crate) fn expect_progress(child: &Actor, mut reply: &[u8]) {
    if let Ok((Record::Progress { report, .. }, _)) = Record::read(&mut reply)
        && let Some(route) = RemoteActor::of(child)
    {
        route.is_hosted.store(true, Relaxed);
        child.report_progress(report.0);
    }
}

impl Tables {
    /// Queues the progress of an actor, if its relay is on the other node.
    pub(super) fn push_progress(&mut self, actor: u64) {
        let lease = self.leases.get(&actor).filter(|lease| lease.is_hosted);
        if let Some(progress) = lease.and_then(|lease| lease.export.target.progress()) {
            self.outbox.push(&record(actor, progress), &[]);
        }
    }
}
