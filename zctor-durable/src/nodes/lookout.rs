//! The task that asks other nodes for what this node's database cannot show: whether it is the same
//! database as theirs, and whether it fails only for this node.
//!
//! It asks each node of the cluster whose fence it does not see moving, so a healthy store sends no
//! question. The shard manager cannot do this, because it waits for as long as a commit has no outcome.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use zctor::Handle;
use zctor::extend::guard::{lock, plain};
use zctor_cluster::Cluster;

use super::copies::{Copies, Finding};
use super::links::Links;
use super::network::Network;
use super::node::{Node, until};
use super::outage::Outage;
use super::status::{Comparison, Status};
use super::wire::{Gateway, Report, Standing, witness_name};
use crate::backend::roster::{MAX_NODES, Registry};
use crate::base::ids::ProcessId;

/// The pause between two rounds, and the timeout of each wait in one.
const PAUSE: Duration = Duration::from_secs(1);

/// The pause while this node waits for the result.
const PENDING_PAUSE: Duration = Duration::from_millis(50);

/// The pause before a node that has no part in this store is asked again.
const UNRELATED_PAUSE: Duration = Duration::from_secs(5);

/// The pause between two tries of another server.
const SERVER_PAUSE: Duration = Duration::from_secs(5);

/// The answers of one round, which wait for a later read of the roster.
struct Round {
    reports: Vec<Report>,
    has_timed_out: bool,
    /// The number of that read, and of the comparison for which the nodes were asked.
    read: u64,
    comparison: u64,
}

pub(super) struct Lookout {
    node: Arc<Node>,
    registry: Arc<dyn Registry>,
    network: Network,
    outage: Outage,
    copies: Copies,
    waiting: Option<Round>,
    /// The latest processes that have been in this node's roster.
    members: VecDeque<ProcessId>,
    /// The times at which nodes were found to have no part in this store.
    unrelated: HashMap<String, Instant>,
    /// The number of the last comparison, and the time at which it began.
    begun: (u64, Instant),
    left_server_at: Option<Instant>,
}

impl Lookout {
    pub(super) fn new(
        node: Arc<Node>,
        registry: Arc<dyn Registry>,
        network: Network,
        links: Arc<Mutex<Links>>,
    ) -> Lookout {
        Lookout {
            outage: Outage::new(Arc::clone(&node), links, network.cluster.failure_timeout()),
            begun: (0, node.engine.system.now()),
            node,
            registry,
            network,
            copies: Copies::default(),
            waiting: None,
            members: VecDeque::new(),
            unrelated: HashMap::new(),
            left_server_at: None,
        }
    }

    fn now(&self) -> Instant {
        self.node.engine.system.now()
    }

    pub(super) async fn run(mut self, own: &Handle<Gateway>) {
        let node = Arc::clone(&self.node);
        let name = witness_name(&node.engine.store_id, &node.contact.name);
        let mut unregistered = Vec::from_iter(self.network.clusters().cloned());
        loop {
            // The name may still belong to a store of this process that has just failed to open.
            unregistered.retain(|cluster| cluster.register(&name, own).is_err());
            let (comparison, asked_at) = (lock(&node.status).comparisons, self.now());
            if comparison != self.begun.0 {
                self.begun = (comparison, asked_at);
            }
            self.note_members();
            let reports = self.ask_all().await;
            let has_timed_out = node.engine.since(asked_at) >= PAUSE;
            self.outage.check(&reports).await;
            let read = lock(&node.status).reads_begun + 1;
            self.waiting.get_or_insert(Round {
                reports,
                has_timed_out,
                read,
                comparison,
            });
            if let Some(round) = self.round_after_read().await {
                self.conclude(&round);
            }
            let is_pending = lock(&node.status).comparison == Comparison::Pending;
            let pause = if is_pending { PENDING_PAUSE } else { PAUSE };
            let _ = node
                .engine
                .system
                .timeout(pause, node.compare.notified())
                .await;
        }
    }

    fn note_members(&mut self) {
        for member in &self.node.directory().members {
            if !self.members.contains(&member.contact.process) {
                self.members.push_front(member.contact.process);
            }
        }
        // The list also has former members.
        self.members.truncate(4 * MAX_NODES);
    }

    /// Returns the reports of the nodes that serve this store, or a copy of it.
    async fn ask_all(&mut self) -> Vec<Report> {
        let now = self.now();
        let mut peers = Vec::from_iter(self.network.clusters().flat_map(|cluster| {
            let nodes = cluster.nodes().into_iter();
            nodes.map(move |peer| (cluster, peer.name().to_owned()))
        }));
        let unrelated = &mut self.unrelated;
        unrelated.retain(|_, found| now.saturating_duration_since(*found) < UNRELATED_PAUSE);
        {
            let status = lock(&self.node.status);
            if matches!(status.comparison, Comparison::Passed { .. }) {
                let is_known = |name: &String| {
                    status.outage(now).is_none() && status.committing.contains(name)
                };
                peers.retain(|(_, name)| !unrelated.contains_key(name) && !is_known(name));
            }
        }
        let answers = join_all(peers.iter().map(|(cluster, name)| self.ask(cluster, name))).await;
        let (directory, mut reports) = (self.node.directory(), Vec::new());
        for ((_, name), answer) in peers.into_iter().zip(answers) {
            // Stores that were made from one template have the same ID, and are still different.
            let is_related = |Report { standing, .. }: &Report| {
                standing.place == self.node.place || self.members.contains(&standing.process)
            };
            if let Some(report) = answer.filter(is_related) {
                reports.push(report);
            } else if !directory
                .members
                .iter()
                .any(|member| member.contact.name == name)
            {
                self.unrelated.insert(name, now);
            }
        }
        reports
    }

    /// A node of another store has no gateway under this name, so it gets no question.
    async fn ask(&self, cluster: &Cluster, name: &str) -> Option<Report> {
        let witness = witness_name(&self.node.engine.store_id, name);
        let gateway = cluster.lookup_on::<Gateway>(name, &witness);
        let gateway = gateway.timeout(PAUSE).await.ok()?;
        Some(Report {
            name: name.to_owned(),
            standing: gateway
                .standing(self.node.term().node)
                .timeout(PAUSE)
                .await
                .ok()??,
            gateway,
        })
    }

    /// Returns the waiting round, unless the roster is not read again within a pause.
    async fn round_after_read(&mut self) -> Option<Round> {
        let node = &self.node;
        let can_conclude =
            |round: &Round| round.reports.is_empty() || lock(&node.status).last_read >= round.read;
        let round = self.waiting.as_ref()?;
        if !can_conclude(round) {
            if lock(&node.status).comparison == Comparison::Pending {
                node.review.notify_one();
            }
            let read = until(&node.roster_read, || can_conclude(round));
            node.engine.system.timeout(PAUSE, read).await.ok()?;
        }
        self.waiting.take()
    }

    /// Compares the reports with the roster.
    fn conclude(&mut self, round: &Round) {
        let (node, reports) = (Arc::clone(&self.node), &round.reports);
        let (directory, now) = (node.directory(), self.now());
        let answers = |process| {
            reports
                .iter()
                .any(|report| report.standing.process == process)
        };
        self.copies.retain(answers);
        let findings = Vec::from_iter(reports.iter().map(|report| {
            let (process, mark) = (report.standing.process, report.standing.mark());
            let shown = directory.member(mark.node).map(|member| member.number);
            (self.copies.judge(process, mark, shown, now), report)
        }));
        let has = |wanted| findings.iter().any(|(finding, _)| *finding == wanted);
        // A copy that was made a moment ago has the other node's last commit too. But this node's
        // fence is newer than the copy, so only a node on the same database can have seen it.
        let is_confirmed = (findings.iter())
            .any(|(finding, report)| *finding == Finding::Here && report.standing.lists_asker);
        let is_open = round.has_timed_out || has(Finding::Here);
        let may_hear_more = has(Finding::Doubtful)
            || is_open
                && !is_confirmed
                && node.engine.since(self.begun.1) < self.network.cluster.failure_timeout();

        let mut status = lock(&node.status);
        if status.comparisons != round.comparison {
            return;
        }
        let winner = findings.iter().find(|(finding, report)| {
            *finding == Finding::Elsewhere && self.must_yield(&status, &report.standing)
        });
        let result = match (winner, &status.comparison) {
            (Some((_, report)), _) => Comparison::Failed(plain(&report.name)),
            (None, Comparison::Pending) if !may_hear_more => Comparison::Passed { is_confirmed },
            // A failed comparison passes only once another node confirms this database. If the other nodes are
            // merely gone, this copy still lacks their commits.
            (None, Comparison::Failed(_)) if is_confirmed => Comparison::Passed { is_confirmed },
            (None, unchanged) => unchanged.clone(),
        };
        let before = std::mem::replace(&mut status.comparison, result);
        let (has_changed, refusal) = (before != status.comparison, status.refusal());
        drop(status);
        if let Some(refusal) = refusal {
            if !matches!(before, Comparison::Failed(_)) {
                node.engine.warn(format_args!("{refusal}"));
            }
            if self
                .left_server_at
                .is_none_or(|left| node.engine.since(left) >= SERVER_PAUSE)
            {
                self.left_server_at = Some(now);
                self.registry.leave_server();
            }
        }
        if has_changed {
            node.review.notify_one();
            node.changed.notify_waiters();
        }
    }

    /// Returns true if this node must not serve beside one that commits to another copy.
    fn must_yield(&self, status: &Status, other: &Standing) -> bool {
        let (own, was_member) = (status.rank(), self.members.contains(&other.process));
        if !status.has_opened || was_member && other.rank.is_promoted_over(&own) {
            return true;
        }
        let is_serving = matches!(status.comparison, Comparison::Passed { .. });
        !(was_member && own.is_promoted_over(&other.rank)
            || is_serving && own.outweighs(&other.rank))
    }
}
