//! The task that asks other nodes for what this node's database cannot show: whether it is the same
//! database as theirs, and whether it fails only for this node.
//!
//! It asks each node of the cluster whose fence it does not see moving, so a healthy store sends no
//! question. The steward cannot do this, because it waits for as long as a commit has no outcome.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use zctor::Handle;
use zctor::extend::guard::{lock, plain};
use zctor_cluster::Cluster;

use super::copies::{Copies, Finding};
use super::directory::Directory;
use super::links::Links;
use super::node::Node;
use super::status::Comparison;
use super::watch::TICK;
use super::wire::{Gateway, GatewayHandle, Standing, witness_name};
use crate::backend::roster::Registry;
use crate::backend::seen::Mark;
use crate::error::StoreError;

/// The pause between two rounds, and the timeout of each wait in one.
const PAUSE: Duration = Duration::from_secs(1);

/// The pause before a node that has no part in this store is asked again.
const STRANGER: Duration = Duration::from_secs(5);

/// The pause between two tries of another server.
const MOVE: Duration = Duration::from_secs(5);

struct Report {
    name: String,
    gateway: GatewayHandle,
    standing: Standing,
}

/// Reports that wait for a later read of the roster.
struct Waiting {
    reports: Vec<Report>,
    read: u64,
    comparison: u64,
}

pub(super) struct Lookout {
    node: Arc<Node>,
    registry: Arc<dyn Registry>,
    cluster: Cluster,
    links: Arc<Mutex<Links>>,
    copies: Copies,
    waiting: Option<Waiting>,
    /// The processes that have been in this node's roster, and still answer.
    members: BTreeSet<i64>,
    /// The times at which nodes were found to have no part in this store.
    strangers: BTreeMap<String, Instant>,
    /// While this node is out of touch: each process's last mark, and the time of its first commit.
    progress: BTreeMap<i64, (Mark, Option<Instant>)>,
    moved_at: Option<Instant>,
}

impl Lookout {
    pub(super) fn new(
        node: Arc<Node>,
        registry: Arc<dyn Registry>,
        cluster: Cluster,
        links: Arc<Mutex<Links>>,
    ) -> Lookout {
        Lookout {
            node,
            registry,
            cluster,
            links,
            copies: Copies::default(),
            waiting: None,
            members: BTreeSet::new(),
            strangers: BTreeMap::new(),
            progress: BTreeMap::new(),
            moved_at: None,
        }
    }

    fn since(&self, time: Instant) -> Duration {
        let now = self.node.engine.system.now();
        now.saturating_duration_since(time)
    }

    pub(super) async fn run(mut self, own: &Handle<Gateway>) {
        let node = Arc::clone(&self.node);
        let name = witness_name(&node.engine.store_id, self.cluster.name());
        let mut is_registered = false;
        loop {
            // The name may still belong to a store of this process that has just failed to open.
            is_registered = is_registered || self.cluster.register(&name, own).is_ok();
            let comparison = lock(&node.status).comparisons;
            let reports = self.ask_all().await;
            self.check_own_touch(&reports).await;
            let read = lock(&node.status).reads_begun + 1;
            self.waiting.get_or_insert(Waiting {
                reports,
                read,
                comparison,
            });
            self.compare().await;
            let is_pending = lock(&node.status).comparison == Comparison::Pending;
            let pause = if is_pending { TICK } else { PAUSE };
            let _ = node
                .engine
                .system
                .timeout(pause, node.compare.notified())
                .await;
        }
    }

    /// Returns the reports of the nodes that serve this store, or a copy of it.
    async fn ask_all(&mut self) -> Vec<Report> {
        let now = self.node.engine.system.now();
        let mut names = Vec::from_iter(
            self.cluster
                .nodes()
                .iter()
                .map(|peer| peer.name().to_owned()),
        );
        {
            let status = lock(&self.node.status);
            if matches!(status.comparison, Comparison::Passed { .. }) {
                let is_in_touch = self.since(status.in_touch_at) < PAUSE;
                let strangers = &mut self.strangers;
                strangers.retain(|_, found| now.saturating_duration_since(*found) < STRANGER);
                names.retain(|name| {
                    !(strangers.contains_key(name)
                        || is_in_touch && status.committing.contains(name))
                });
            }
        }
        let directory = self.node.directory();
        let members = directory
            .members
            .iter()
            .map(|member| member.contact.process);
        let known = BTreeSet::from_iter(members.chain(std::mem::take(&mut self.members)));
        let answers = join_all(names.iter().map(|name| self.ask(name))).await;
        let mut reports = Vec::new();
        for (name, answer) in names.into_iter().zip(answers) {
            let Some((gateway, standing)) = answer else {
                if !directory
                    .members
                    .iter()
                    .any(|member| member.contact.name == name)
                {
                    self.strangers.insert(name, now);
                }
                continue;
            };
            // Stores that were made from one template have the same ID, and are still different.
            if known.contains(&standing.process) {
                self.members.insert(standing.process);
            } else if standing.place != self.node.place {
                continue;
            }
            reports.push(Report {
                name,
                gateway,
                standing,
            });
        }
        reports
    }

    /// A node of an earlier release has no gateway under this name, so it gets no question.
    async fn ask(&self, name: &str) -> Option<(GatewayHandle, Standing)> {
        let witness = witness_name(&self.node.engine.store_id, name);
        let gateway = self.cluster.lookup_on::<Gateway>(name, &witness);
        let gateway = gateway.timeout(PAUSE).await.ok()?;
        let standing = gateway.standing().timeout(PAUSE).await.ok()??;
        Some((gateway, standing))
    }

    /// Notices that the database fails only for this node, and then routes by another node's roster.
    async fn check_own_touch(&mut self, reports: &[Report]) {
        let (node, now) = (Arc::clone(&self.node), self.node.engine.system.now());
        let (term, in_touch_at) = (node.term(), lock(&node.status).in_touch_at);
        let mut before = std::mem::take(&mut self.progress);
        if self.since(in_touch_at) < PAUSE {
            return;
        }
        let mut healthy = None;
        for report in reports {
            let (process, mark) = (report.standing.process, report.standing.mark());
            let (last, mut first_commit) = before.remove(&process).unwrap_or((mark, None));
            if last != mark
                && self.since(*first_commit.get_or_insert(now)) >= self.cluster.failure_timeout()
            {
                healthy = Some(report);
            }
            self.progress.insert(process, (mark, first_commit));
        }
        let Some(Report { name, gateway, .. }) = healthy else {
            return;
        };
        if !std::mem::replace(&mut lock(&node.status).lacks_database, true) {
            node.engine.warn(format_args!(
                "this node cannot use the database although the node `{}` can, so it is not ready, \
                 and passes its calls on to the other nodes",
                plain(name)
            ));
        }
        let Ok(copy) = gateway.directory().timeout(PAUSE).await else {
            return;
        };
        let directory = Directory::from(copy);
        if lock(&node.status).in_touch_at != in_touch_at {
            return;
        }
        if directory.member(term.node).is_none() {
            let lost = "other nodes have taken this node's shards over, because it has no database";
            term.end.get_or_init(|| StoreError::new(lost));
        }
        lock(&self.links).follow(&directory.members);
        *lock(&node.directory) = Arc::new(directory);
        node.changed.notify_waiters();
    }

    /// Holds the waiting reports against the roster, if it has been read since.
    async fn compare(&mut self) {
        let node = Arc::clone(&self.node);
        let is_ready = |waiting: &Waiting| {
            waiting.reports.is_empty() || lock(&node.status).last_read >= waiting.read
        };
        if self
            .waiting
            .as_ref()
            .is_some_and(|waiting| !is_ready(waiting))
        {
            if lock(&node.status).comparison == Comparison::Pending {
                node.review.notify_one();
            }
            let read = async {
                loop {
                    let read = node.roster_read.notified();
                    if self.waiting.as_ref().is_none_or(is_ready) {
                        return;
                    }
                    read.await;
                }
            };
            let _ = node.engine.system.timeout(PAUSE, read).await;
        }
        if let Some(waiting) = self.waiting.take_if(|waiting| is_ready(waiting)) {
            self.conclude(&waiting);
        }
    }

    fn conclude(
        &mut self,
        Waiting {
            reports,
            comparison,
            ..
        }: &Waiting,
    ) {
        let node = Arc::clone(&self.node);
        let (directory, now) = (node.directory(), node.engine.system.now());
        let answers = |process| {
            reports
                .iter()
                .any(|report| report.standing.process == process)
        };
        self.copies.retain(answers);
        let findings = Vec::from_iter(reports.iter().map(|report| {
            let Standing { process, node, .. } = report.standing;
            let shown = directory.member(node).map(|member| member.number);
            (
                self.copies
                    .judge(process, report.standing.mark(), shown, now),
                report,
            )
        }));
        let has = |wanted| findings.iter().any(|(finding, _)| *finding == wanted);

        let mut status = lock(&node.status);
        if status.comparisons != *comparison {
            return;
        }
        let is_serving = matches!(status.comparison, Comparison::Passed { .. });
        // Of two nodes that both serve, the one that has joined later steps out.
        let own = (status.joined_at, status.term.node);
        let senior = findings.iter().find(|(finding, Report { standing, .. })| {
            *finding == Finding::Elsewhere
                && !(is_serving && own < (standing.joined_at, standing.node))
        });
        let is_confirmed = has(Finding::Here);
        let result = match (senior, &status.comparison) {
            (Some((_, report)), _) => Comparison::Failed(plain(&report.name)),
            (None, Comparison::Pending) if !has(Finding::Doubtful) => {
                Comparison::Passed { is_confirmed }
            }
            // That the other nodes are gone does not give this copy their commits.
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
            if self.moved_at.is_none_or(|moved| self.since(moved) >= MOVE) {
                self.moved_at = Some(now);
                self.registry.leave_server();
            }
        }
        if has_changed {
            node.review.notify_one();
            node.changed.notify_waiters();
        }
    }
}
