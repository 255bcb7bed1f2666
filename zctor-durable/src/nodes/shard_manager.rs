//! The task that keeps a node in the roster, and moves its shards.
//!
//! In each round it commits a heartbeat if nothing else was committed, reads the roster, and decides.
//! Its changes go through the same queue and fence as the actors' transactions, and it waits for their
//! outcome before it reads again.

use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::{Either, select};
use zctor::extend::guard::{lock, plain};

use super::decisions::Decisions;
use super::directory::Directory;
use super::jobs::publish_hosts;
use super::links::Links;
use super::liveness::TICK;
use super::node::Node;
use super::pace::Pace;
use super::shards::Handovers;
use super::versions::Recorder;
use crate::backend::records::Write;
use crate::backend::roster::{
    Applicant, Change, Joined, MAX_NODES, Member, Registry, Roster, Timeline,
};
use crate::backend::seen::Watermark;
use crate::base::error::StoreError;
use crate::base::ids::{CommitNumber, IdClock, NodeId};
use crate::engine::tenure::Term;
use crate::engine::transaction::Chain;

enum Round {
    Calm,
    /// The roster has changed, so the next round follows immediately.
    Moved,
    Failed,
}

pub(super) struct ShardManager {
    node: Arc<Node>,
    registry: Arc<dyn Registry>,
    term: Arc<Term>,
    links: Arc<Mutex<Links>>,
    failure_timeout: Duration,
    handovers: Handovers,
    decisions: Decisions,
    recorder: Recorder,
    /// The commit number at the last tick, and the time of that tick.
    beaten: (CommitNumber, Instant),
    /// True if this node's fence has moved in the last tick.
    can_commit: bool,
    read_at: Instant,
}

/// Returns a random ID for a fence row or a process.
pub(super) fn new_id(system: &zctor::System) -> i64 {
    (system.random() >> 1).max(1).cast_signed()
}

/// Returns the result of a join, or the error of a store that is full.
pub(super) fn admitted(joined: Option<Joined>) -> Result<Joined, StoreError> {
    joined.ok_or_else(|| {
        StoreError::configuration(format_args!(
            "the store has {MAX_NODES} live nodes, which is the limit; stop some of them"
        ))
    })
}

impl ShardManager {
    pub(super) fn new(
        node: Arc<Node>,
        registry: Arc<dyn Registry>,
        links: Arc<Mutex<Links>>,
        failure_timeout: Duration,
    ) -> ShardManager {
        let system = &node.engine.system;
        ShardManager {
            registry,
            term: node.term(),
            links,
            failure_timeout,
            handovers: Handovers::new(Arc::clone(&node)),
            decisions: Decisions::new(Arc::clone(&node), failure_timeout),
            recorder: Recorder::default(),
            beaten: (CommitNumber::ZERO, system.now()),
            can_commit: true,
            read_at: system.now(),
            node,
        }
    }

    fn now(&self) -> Instant {
        self.node.engine.system.now()
    }

    /// Runs until the system has shut down, or the store has failed to open.
    pub(super) async fn run(mut self, mut pace: Pace) {
        loop {
            let round = self.round().await;
            let tick = self.beaten.1 + TICK;
            let (next, draining) = match round {
                Round::Calm => (
                    tick,
                    self.handovers.is_draining().then_some(&self.handovers),
                ),
                Round::Moved => (self.now(), None),
                Round::Failed => (tick, None),
            };
            if !pace.wait(next, draining).await {
                break;
            }
        }
        let mut changes = self.handovers.close_all();
        // A revoked row that still has kinds is the sign of a lost node.
        changes.push(Change::Host(Vec::new()));
        changes.push(Change::Leave);
        self.handovers.clear();
        self.commit(&changes).await;
        lock(&self.links).announce();
        if pace.is_abandoned() {
            self.node.engine.abandon();
        }
    }

    async fn round(&mut self) -> Round {
        if self.node.engine.since(self.beaten.1) >= TICK {
            self.beat().await;
        }
        // It could not join again, so the roster may be that of another store.
        if self.term.has_ended() && !self.node.engine.system.is_shutting_down() {
            return Round::Failed;
        }
        if self.read_roster().await.is_err() || self.term.has_ended() {
            return Round::Failed;
        }
        let before = self.node.directory();
        let changes = self
            .decisions
            .decide(self.term.node, &before, &self.handovers);
        let changes = self
            .recorder
            .prepare(&self.node, &*self.registry, &before, changes)
            .await;
        if changes.is_empty() {
            return Round::Calm;
        }
        if !self.commit(&changes).await {
            return Round::Failed;
        }
        self.recorder.committed();
        self.handovers.released(&changes);
        if self.read_roster().await.is_err() {
            return Round::Failed;
        }
        let after = self.node.directory();
        self.report_takeovers(&changes, &before, &after);
        // Changes that were skipped must wake no peer, or two nodes would keep waking each other.
        if after.has_same_roles(&before) {
            return Round::Calm;
        }
        lock(&self.links).announce();
        Round::Moved
    }

    /// Makes sure that this node has a fence, and that it moves.
    async fn beat(&mut self) {
        let begun = self.now();
        let could_commit = self.can_commit;
        self.can_commit = !self.term.has_ended()
            && (self.term.number() != self.beaten.0 || self.commit(&[Change::Beat]).await);
        if self.term.has_ended() {
            self.handovers.clear();
            if !self.node.engine.system.is_shutting_down() {
                self.rejoin().await;
            }
        }
        if self.can_commit && !could_commit {
            self.node.changed.notify_waiters();
        }
        self.beaten = (self.term.number(), begun);
    }

    async fn rejoin(&mut self) {
        let Node {
            engine,
            contact,
            counts,
            ..
        } = &*self.node;
        let applicant = Applicant {
            node: NodeId(new_id(&engine.system)),
            contact: contact.clone(),
            store_id: Some(engine.store_id.clone()),
            timeline: lock(&self.node.status).timeline,
            patience: self.failure_timeout,
            now: engine.now(),
        };
        match self.registry.join(applicant).await.and_then(admitted) {
            Ok(Joined { session, .. }) => {
                self.term = Term::new(session.node);
                engine.ids.begin(&session);
                // The fence may have ended because this node has reached another server.
                self.node.begin_comparison();
                let mut status = lock(&self.node.status);
                (status.term, status.joined_at) = (Arc::clone(&self.term), session.clock);
                // A roster from another node may lack the new fence, and must not end it.
                (status.worked_at, status.lacks_database) = (self.now(), false);
                drop(status);
                engine.begin_term(Arc::clone(&self.term));
                counts.rejoins.fetch_add(1, Relaxed);
                lock(&self.links).announce();
            }
            Err(error) => engine.note_failure(&error, true),
        }
    }

    /// Returns true if the changes are stored. The committer has reported a failure.
    async fn commit(&self, changes: &[Change]) -> bool {
        // A command cannot void the mark of a shard in the commit that releases the shard.
        let is_release = |change: &Change| matches!(change, Change::Release { .. });
        if changes.iter().any(is_release) && self.node.parts.tables.omits_keys() {
            self.node.engine.barrier().await;
        }
        let writes = changes.iter().cloned().map(Write::Change).collect();
        let chain = Chain::of(&self.term);
        self.node.engine.commit(Some(&chain), writes).await.is_ok()
    }

    /// Reads the roster, with the shards only if one of them may have moved.
    async fn read(&self, known: &Directory) -> Result<(Roster, bool), StoreError> {
        let engine = &self.node.engine;
        let sent = self.now();
        let roster = self.registry.roster(false).await?;
        if let Some(server) = roster.now {
            engine.clock.correct(server, sent, self.now());
        }
        // A directory from another node has no versions.
        if known.versions.is_some() && known.is_current(&roster.members) {
            return Ok((roster, false));
        }
        Ok((self.registry.roster(true).await?, true))
    }

    /// Sends heartbeats while `read` waits, because it shares its connection with the loads of states.
    async fn beating<T>(&self, read: impl Future<Output = T>) -> T {
        let beats = async {
            loop {
                let number = self.term.number();
                self.node.engine.system.sleep(TICK).await;
                if self.term.number() == number {
                    self.commit(&[Change::Beat]).await;
                }
            }
        };
        match select(pin!(read), pin!(beats)).await {
            Either::Left((read, _)) | Either::Right((read, _)) => read,
        }
    }

    /// Reads the roster, and passes it on to the rest of the node.
    async fn read_roster(&mut self) -> Result<(), ()> {
        let (node, known) = (Arc::clone(&self.node), self.node.directory());
        let number = {
            let begun = &mut lock(&node.status).reads_begun;
            *begun += 1;
            *begun
        };
        let read = self.beating(self.read(&known)).await;
        let at = self.now();
        let elapsed = at.saturating_duration_since(std::mem::replace(&mut self.read_at, at));
        let (roster, has_moved) = read.map_err(|error| node.engine.note_failure(&error, true))?;
        let counted = if self.can_commit {
            elapsed
        } else {
            Duration::ZERO
        };
        self.decisions.liveness.observe(&roster.members, counted);
        lock(&self.links).follow(&roster.members);
        let shards = if has_moved {
            Arc::new(roster.shards)
        } else {
            Arc::clone(&known.shards)
        };
        let versions = if has_moved {
            Some(Arc::new(roster.versions))
        } else {
            known.versions.clone()
        };
        let directory = Arc::new(Directory {
            versions,
            ..Directory::new(roster.members, shards)
        });
        // Before the new shards are swept, so that a later notice by the old owners causes a sweep.
        *lock(&node.directory) = Arc::clone(&directory);
        publish_hosts(&node, &directory);
        let hosted = directory
            .members
            .iter()
            .flat_map(|it| it.kinds.iter().cloned());
        if node.parts.surveyor.kinds.set_hosted(hosted.collect(), at) {
            // A tell that was stored meanwhile has requested no survey, and must be reported even without an inspector.
            node.parts.surveyor.request();
        }
        if has_moved && !self.term.has_ended() {
            // The tells of a key that arrives must sort after those that it has sent elsewhere.
            node.engine.ids.pass(roster.clock);
            self.handovers
                .adopt(&directory, &known, &self.term, roster.clock);
        }
        let (own, others): (Vec<_>, Vec<_>) =
            directory.members.iter().partition(|member| node.is(member));
        let own = own
            .first()
            .map_or(IdClock::default(), |member| member.clock);
        if lock(&node.coverage).observe(&others, own, roster.clock, at) {
            node.parts.delivery.sweep_all();
        }
        self.note_read(number, &directory, roster.timeline, roster.system);
        if has_moved {
            lock(&node.moves).record(&directory, at);
            node.parts.surveyor.note_move();
            node.changed.notify_waiters();
        }
        Ok(())
    }

    /// Shows the lookout a read of the roster that has succeeded.
    fn note_read(
        &self,
        number: u64,
        directory: &Directory,
        timeline: Option<i64>,
        system: Option<i64>,
    ) {
        let is_committing = |member: &&Member| self.decisions.liveness.is_committing(member.node);
        let committing = directory.members.iter().filter(is_committing);
        let mut status = lock(&self.node.status);
        status.last_read = number;
        let is_host = |member: &&Member| {
            !member.kinds.is_empty() && (self.node.is(member) || is_committing(member))
        };
        status.hosts = directory.members.iter().filter(is_host).count() as u64;
        if let Some(&Member { node, number, .. }) = directory.member(self.term.node) {
            // A server on which the fence has gone back says nothing about the true timeline.
            let has_gone_back =
                |known: Timeline| known.mark.node == node && known.mark.number > number;
            if !status.timeline.is_some_and(has_gone_back) {
                let mark = Watermark { node, number };
                status.timeline = timeline.map(|number| Timeline {
                    number,
                    system,
                    mark,
                });
            }
        }
        status.committing = committing
            .map(|member| member.contact.name.clone())
            .collect();
        if self.can_commit {
            (status.worked_at, status.lacks_database) = (self.now(), false);
        }
        drop(status);
        self.node.roster_read.notify_waiters();
    }

    fn report_takeovers(&self, changes: &[Change], before: &Directory, after: &Directory) {
        for change in changes {
            if let Change::Revoke { node, .. } = change
                && let (Some(member), None) = (before.member(*node), after.member(*node))
            {
                self.node.counts.takeovers.fetch_add(1, Relaxed);
                self.node.engine.warn(format_args!(
                    "the node `{}` has stopped committing to the store, so its shards are taken over",
                    plain(&member.contact.name)
                ));
            }
        }
    }
}

impl Drop for ShardManager {
    fn drop(&mut self) {
        // The actors refer to the node, and the node to them.
        let hosted = std::mem::take(&mut *lock(&self.node.hosted));
        let gateways = std::mem::take(&mut *lock(&self.node.gateways));
        drop((hosted, gateways));
    }
}
