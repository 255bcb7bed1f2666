//! [`ClusterEvent`], and its delivery to subscribers.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::sync::Mutex;

use zctor::extend::guard::{catch, lock};
use zctor::extend::{LogEntry, Services};
use zctor::sending::{OrDrop, WeakRecipient};
use zctor::{Recipient, System};

use crate::Node;

/// A change or a failure in a cluster. [`Cluster::subscribe`](crate::Cluster::subscribe) delivers it,
/// and has an example.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClusterEvent {
    /// A node has become reachable.
    #[non_exhaustive]
    Joined {
        /// The node.
        node: Node,
    },
    /// A node has left, or was declared dead. Its names are free, and the handles to its actors
    /// have stopped working.
    #[non_exhaustive]
    Left {
        /// The node.
        node: Node,
        /// The reason why the node is considered gone.
        reason: String,
    },
    /// Another node has refused tells from this node, or has left before it confirmed them. An
    /// unconfirmed tell may still have arrived.
    #[non_exhaustive]
    Lost {
        /// The node to which the tells were sent.
        node: Node,
        /// The label of the actor to which the tells were sent.
        actor: String,
        /// The number of tells.
        count: u64,
        /// The reason for the loss.
        reason: String,
    },
    /// Another node has registered a name that is also registered on this node.
    #[non_exhaustive]
    NameConflict {
        /// The name.
        name: String,
        /// The other node.
        node: Node,
    },
    /// A known node or a seed cannot be reached, a node was refused, or the link has failed. Also a remote
    /// child that waits for a node, or has failed to start on one.
    ///
    /// The text names the node, if it is known. Health checks and scanners at the port cause no
    /// event. A problem that lasts is reported again, at most once a minute.
    #[non_exhaustive]
    Problem {
        /// The description, for a log.
        text: String,
    },
}

impl fmt::Display for ClusterEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClusterEvent::Joined { node } => write!(f, "the node `{}` has joined", node.name()),
            ClusterEvent::Left { node, reason } => {
                write!(f, "the node `{}` has left: {reason}", node.name())
            }
            ClusterEvent::Lost {
                actor,
                count,
                reason,
                ..
            } => write!(f, "{count} of the tells to {actor} got lost: {reason}"),
            ClusterEvent::NameConflict { name, node } => {
                write!(f, "the node `{}` has the name {name:?} too", node.name())
            }
            ClusterEvent::Problem { text } => f.write_str(text),
        }
    }
}

/// Delivers events in one order and under no lock: the thread that finds no other at work delivers
/// all that are queued.
pub(crate) struct Subscribers {
    queue: Mutex<Queue>,
    system: System,
}

struct Queue {
    steps: VecDeque<Step>,
    /// None while a thread delivers.
    audience: Option<Audience>,
}

enum Step {
    Publish(ClusterEvent),
    Subscribe(WeakRecipient<ClusterEvent>),
}

#[derive(Default)]
struct Audience {
    recipients: Vec<WeakRecipient<ClusterEvent>>,
    nodes: BTreeSet<Node>,
}

impl Subscribers {
    pub(crate) fn new(system: &System) -> Subscribers {
        Subscribers {
            queue: Mutex::new(Queue {
                steps: VecDeque::new(),
                audience: Some(Audience::default()),
            }),
            system: system.unowned(),
        }
    }

    /// Gives an event to the subscribers, and to `tracing`.
    pub(crate) fn publish(&self, event: ClusterEvent) {
        let entry = match &event {
            ClusterEvent::Joined { node } => LogEntry::info("node_joined").node(node.name()),
            ClusterEvent::Left { node, .. } => LogEntry::warn("node_left").node(node.name()),
            ClusterEvent::Lost { node, .. } => LogEntry::warn("tells_lost").node(node.name()),
            ClusterEvent::NameConflict { name, node } => {
                LogEntry::warn("name_conflict").node(node.name()).name(name)
            }
            ClusterEvent::Problem { .. } => LogEntry::warn("link"),
        };
        self.report(entry, &event);
        self.run(Step::Publish(event));
    }

    /// Publishes the end of a session. It is a warning only if neither node has announced it.
    pub(crate) fn publish_left(&self, node: &Node, reason: String, is_orderly: bool) {
        let event = ClusterEvent::Left {
            node: node.clone(),
            reason,
        };
        if !is_orderly {
            return self.publish(event);
        }
        self.report(LogEntry::info("node_left").node(node.name()), &event);
        self.run(Step::Publish(event));
    }

    fn report(&self, entry: LogEntry<'_>, event: &ClusterEvent) {
        self.system
            .report(entry.only_traced(), format_args!("{event}"));
    }

    pub(crate) fn subscribe(&self, to: &Recipient<ClusterEvent>) {
        self.run(Step::Subscribe(to.downgrade()));
    }

    fn run(&self, step: Step) {
        let mut queue = lock(&self.queue);
        queue.steps.push_back(step);
        let Some(mut audience) = queue.audience.take() else {
            return;
        };
        while let Some(step) = queue.steps.pop_front() {
            drop(queue);
            audience.apply(step);
            queue = lock(&self.queue);
        }
        queue.audience = Some(audience);
    }
}

impl Audience {
    fn apply(&mut self, step: Step) {
        match step {
            Step::Subscribe(to) => {
                for node in self.nodes.iter().cloned() {
                    tell(&to, &ClusterEvent::Joined { node });
                }
                if self.recipients.len() == self.recipients.capacity() {
                    self.recipients.retain(|it| alive(it).is_some());
                    self.recipients.reserve(self.recipients.len());
                }
                self.recipients.push(to);
            }
            Step::Publish(event) => {
                if let ClusterEvent::Joined { node } = &event {
                    self.nodes.insert(node.clone());
                } else if let ClusterEvent::Left { node, .. } = &event {
                    self.nodes.remove(node);
                }
                self.recipients.retain(|to| tell(to, &event));
            }
        }
    }
}

fn alive(to: &WeakRecipient<ClusterEvent>) -> Option<Recipient<ClusterEvent>> {
    to.upgrade().filter(Recipient::is_alive)
}

/// Returns false if the subscriber has ended.
fn tell(to: &WeakRecipient<ClusterEvent>, event: &ClusterEvent) -> bool {
    // The function that makes the message is users' code.
    alive(to)
        .map(|to| catch(|| to.tell(event.clone()).or_drop()))
        .is_some()
}
