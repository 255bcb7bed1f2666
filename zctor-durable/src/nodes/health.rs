//! The shards of each node and their moves, for the inspector and Prometheus.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::extend::guard::{lock, plain};
use zctor::protocols::Protocol;
use zctor_health::{Check, Panel, Problem, Registration, Report, Series, Severity};

use super::directory::Directory;
use super::node::Node;
use super::wire::Gateway;
use crate::base::ids::{Epoch, ProcessId};
use crate::base::time::millis;
use crate::ops::health::text::age;

/// A shard is without an owner, or a new node without its links, for a moment in any move.
const GRACE: Duration = Duration::from_secs(5);

const SHARDS: Check = Check::new(
    "store_shards",
    "Shards",
    "a shard has had no owner for 5 s, or a node of the store cannot be reached",
);

const NODES: Panel = Panel::new("Durable shards", &["Node", "Kind", "Shards", "Link"]);
const OVERVIEW: Panel = Panel::new("Nodes", &["Node", "Address", "Shards", "Link"]).on_first_page();
const MOVES: Panel = Panel::new("Shard moves", &["When", "Kind", "Shards", "From", "To"]);

const OWNED: Series = Series::gauge("zctor_durable_shards", "The shards that this node has.");
const GAINED: Series = Series::counter(
    "zctor_durable_shard_moves_total",
    "Shards that this node has gained.",
);
const TAKEOVERS: Series = Series::counter(
    "zctor_durable_takeovers_total",
    "Nodes whose fence this node has revoked.",
);
const REJOINS: Series = Series::counter(
    "zctor_durable_rejoins_total",
    "The times that this node has lost all of its shards, and has joined again.",
);
const FORWARDED: Series = Series::counter(
    "zctor_durable_forwarded_calls_total",
    "Attempts of calls that this node has sent to others.",
);
const OPEN: Series = Series::gauge(
    "zctor_durable_open_calls",
    "Calls from this node that have no outcome yet.",
);

/// A shard without an owner, or a node that cannot be reached.
struct Missing {
    /// None stands for a whole node.
    shard: Option<u8>,
    incarnation: Incarnation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Incarnation {
    Shard(Epoch),
    Node(ProcessId),
}

/// The consecutive reports that have missed one shard or node.
#[derive(Clone, Copy)]
struct Absence {
    since: Instant,
    incarnation: Incarnation,
    reports: u32,
}

impl Absence {
    fn new(since: Instant, incarnation: Incarnation) -> Absence {
        Absence {
            since,
            incarnation,
            reports: 0,
        }
    }

    /// Counts a report, and returns for how long the absence is known to have lasted.
    ///
    /// Reports can be minutes apart, so two that miss different incarnations may each have met a brief
    /// move. Three in a row are a node that keeps crashing.
    fn note(&mut self, incarnation: Incarnation, now: Instant) -> Duration {
        self.reports = self.reports.saturating_add(1);
        if incarnation != self.incarnation && self.reports < 3 {
            return Duration::ZERO;
        }
        now.saturating_duration_since(self.since)
    }
}

struct Trouble {
    text: String,
    detail: String,
    /// The shards or the node that are missing. Each is timed separately, because during a long rebalancing some
    /// shard always lacks an owner, which would look like one long outage.
    missing: Vec<Missing>,
    /// The kinds whose calls it delays.
    kinds: Vec<Arc<str>>,
}

pub(super) fn register(node: &Arc<Node>) -> Registration {
    let (system, node) = (&node.engine.system, Arc::clone(node));
    // The absences of the last report, by the text of their problem.
    let seen = Mutex::new(HashMap::<String, HashMap<Option<u8>, Absence>>::new());
    zctor_health::register(system, move |report| {
        let now = node.engine.system.now();
        report.check(SHARDS);
        report.covers_own(Gateway::NAME);
        describe_status(&node, report);
        describe_counts(&node, report);
        describe_moves(&node, now, report);
        describe_takeovers(&node, report);
        let troubles = describe_shards(&node, &node.directory(), report);
        let seen = &mut *lock(&seen);
        let (mut before, mut unreached) = (std::mem::take(seen), BTreeSet::new());
        for Trouble {
            text,
            detail,
            missing,
            kinds,
        } in troubles
        {
            let known = before.remove(&text).unwrap_or_default();
            let mut absences = HashMap::new();
            let mut lasted = Duration::ZERO;
            for Missing { shard, incarnation } in missing {
                let mut absence = *known.get(&shard).unwrap_or(&Absence::new(now, incarnation));
                lasted = lasted.max(absence.note(incarnation, now));
                absences.insert(shard, absence);
            }
            if lasted >= GRACE {
                let mut problem = Problem::critical(&text).detail(detail);
                let traffic = node.parts.traffic.all();
                problem.protocols.extend(
                    kinds
                        .iter()
                        .filter_map(|kind| Some(traffic.get(kind)?.protocol)),
                );
                report.problem(SHARDS, problem.explains_unreachable());
            }
            unreached.extend(kinds.into_iter().filter(|_| lasted >= GRACE / 2));
            seen.insert(text, absences);
        }
        node.parts.surveyor.kinds.set_unreached(unreached);
    })
}

/// Fails `/readyz` while other nodes can serve calls that this one may not.
fn describe_status(node: &Node, report: &mut Report) {
    let status = lock(&node.status);
    let (text, detail) = if let Some(refusal) = status.refusal() {
        ("this node uses another copy of the store", refusal)
    } else if status.lacks_database {
        (
            "this node is cut off from the database",
            node.outage_cause(),
        )
    } else if status.excluded_by.is_some() {
        let detail = match &node.trust {
            _ if !lock(&node.refusals).is_empty() => {
                "it leaves the shards to them; upgrade the nodes whose zctor is too old"
            }
            Some(trust) if !trust.own.is_bridge => {
                "it leaves the shards to them; check its network, `node_port` and `node_host`"
            }
            _ => "it leaves the shards to them; check its network, address and certificate",
        };
        ("this node is cut off from most nodes", detail.to_owned())
    } else if let Some(cause) = &status.stranded_by {
        let detail = format!("it reaches none of the nodes that run the actors, {cause}");
        ("this node can serve no key", detail)
    } else {
        return;
    };
    // The node is not starting, but `starting` is the only way for a report to fail `/readyz`.
    report.starting();
    report.problem(
        SHARDS,
        Problem::critical(text)
            .detail(detail)
            .explains_unreachable(),
    );
}

fn describe_counts(node: &Node, report: &mut Report) {
    let counts = &node.counts;
    for (series, count) in [
        (GAINED, &counts.gained),
        (TAKEOVERS, &counts.takeovers),
        (REJOINS, &counts.rejoins),
        (FORWARDED, &counts.forwarded),
        (OPEN, &counts.open.calls),
    ] {
        report.sample(series, &[], count.load(Relaxed) as f64);
    }
    for kind in Vec::from_iter(lock(&node.hosted).keys().cloned()) {
        let shards = node.engine.owned.of(&kind).shards().iter().count();
        report.sample(OWNED, &[("kind", &plain(&kind))], shards as f64);
    }
}

fn describe_shards(node: &Node, directory: &Directory, report: &mut Report) -> Vec<Trouble> {
    // A kind that this node calls may have no host left.
    let called = lock(&node.called).clone();
    let hosted = directory.members.iter().flat_map(|it| &it.kinds);
    let kinds = BTreeSet::from_iter(hosted.chain(&called));
    let owners = Vec::from_iter(kinds.into_iter().map(|it| (it, directory.owners(it))));
    let mut troubles = Vec::new();
    let mut members = Vec::from_iter(&directory.members);
    members.sort_by_key(|member| &member.contact.name);
    for member in members {
        let name = plain(&member.contact.name);
        let (severity, link, state) = match (node.is(member), node.reaches(member)) {
            (true, _) => (Severity::Ok, "this node", "local"),
            (_, true) => (Severity::Ok, "connected", "up"),
            (_, false) => (Severity::Warning, "not connected", "down"),
        };
        let mut total = 0;
        for (kind, owners) in owners.iter().filter(|it| member.kinds.contains(it.0)) {
            let count = owners.iter().filter(|it| **it == Some(member.node)).count();
            total += count;
            let cells = [
                name.clone(),
                plain(kind),
                count.to_string(),
                link.to_owned(),
            ];
            report.row(NODES, severity, cells);
        }
        report.row(
            OVERVIEW,
            severity,
            [
                name.clone(),
                node.addresses(member),
                total.to_string(),
                state.to_owned(),
            ],
        );
        if member.kinds.is_empty() {
            report.row(
                NODES,
                severity,
                [&*name, "only calls", "0", link].map(str::to_owned),
            );
        }
        if !node.reaches(member) {
            let mut detail = format!("{total} shards are on {}", node.unreached(member));
            if node.trust.is_some() && node.refusal_of(member).is_none() {
                detail = format!("{detail}; {}", node.remedy(member));
            }
            // A node without shards cannot reach the keys of this one.
            let text = match total {
                0 => format!("node `{name}` cannot be reached"),
                _ => format!("the keys on node `{name}` cannot be reached"),
            };
            troubles.push(Trouble {
                text,
                detail,
                missing: vec![Missing {
                    shard: None,
                    incarnation: Incarnation::Node(member.contact.process),
                }],
                kinds: member.kinds.iter().filter(|_| total > 0).cloned().collect(),
            });
        }
    }
    for (kind, owners) in owners {
        let free = (0..=u8::MAX).filter(|shard| owners[usize::from(*shard)].is_none());
        let shards = Vec::from_iter(free.map(|shard| Missing {
            shard: Some(shard),
            incarnation: Incarnation::Shard(directory.holder(kind, shard).epoch),
        }));
        // Without the database, no node can claim them.
        if !shards.is_empty() && !node.engine.meters.is_failing(node.engine.uptime()) {
            let text = format!("shards of {} have no owner", plain(kind));
            let detail = format!("{} of {}", shards.len(), owners.len());
            troubles.push(Trouble {
                text,
                detail,
                missing: shards,
                kinds: vec![Arc::clone(kind)],
            });
        }
    }
    troubles
}

fn describe_moves(node: &Node, now: Instant, report: &mut Report) {
    for moved in &lock(&node.moves).latest {
        let when = age(millis(now.saturating_duration_since(moved.at))) + " ago";
        let (from, to) = (plain(&moved.from), plain(&moved.to));
        let cells = [when, plain(&moved.kind), moved.shards.to_string(), from, to];
        report.row(MOVES, Severity::Ok, cells);
    }
}

/// The inspector's `strip.js` recognizes these events by their text.
fn describe_takeovers(node: &Node, report: &mut Report) {
    for takeover in lock(&node.moves).takeovers.iter().rev() {
        let (from, to) = (plain(&takeover.from), plain(&takeover.to));
        let shards = match takeover.shards {
            1 => "1 shard".to_owned(),
            count => format!("{count} shards"),
        };
        let text = if from == to {
            format!("node `{to}` joined again, and took back {shards}")
        } else {
            format!("node `{to}` took over {shards} from node `{from}`")
        };
        report.events.push((takeover.at, text));
    }
}
