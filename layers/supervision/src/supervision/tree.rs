//! Trees of supervisors as values, as they are declared and as they run.

use std::sync::Arc;

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::AnyActor;
use zctor_runtime::{ActorId, Patience};

use crate::children::in_tree::InTree;
use crate::children::info::ChildState;
use crate::children::options::{Restart, Strategy};
use crate::children::spec::{ChildSpec, Rules, Supervision};
use crate::children::table::ChildTable;
use crate::supervision::own_restarts::OwnRestarts;

/// A supervision tree, as it was declared ([`Supervisor::tree`](crate::Supervisor::tree)) or as it
/// is now ([`Handle::running_tree`](crate::SupervisorExt::running_tree)).
///
/// It prints as text, one line for each actor; [`mermaid`](Tree::mermaid) and
/// [`graphviz`](Tree::graphviz) render it as a diagram.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// #[supervisor(strategy = rest_for_one)]
/// enum House {
///     #[child(shutdown = "1s")]
///     Hall(Lamp),
///     #[child(count = 2, restart = transient)]
///     Room(Lamp),
/// }
/// assert_eq!(House::tree().to_string(), "\
/// House: rest_for_one, max 3 restarts within 60s
/// ├── hall: Lamp, permanent, shutdown 1s
/// └── room ×2: Lamp, transient, shutdown 5s");
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tree {
    pub(crate) root: Node,
}

/// One actor in a supervision [`Tree`], printed as one row. It is unrelated to the nodes of a
/// cluster.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # #[supervisor(strategy = one_for_all)]
/// # enum House { #[child] Hall(Lamp) }
/// let tree = House::tree();
/// assert_eq!(tree.root().protocol(), "House");
/// assert_eq!(tree.root().strategy(), Some(zctor::Strategy::OneForAll));
/// assert_eq!(tree.root().children()[0].name(), Some("hall"));
/// ```
#[doc(alias = "TreeNode")]
#[doc(alias = "SupervisionTree")]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    pub(crate) name: Option<String>,
    pub(crate) protocol: &'static str,
    /// None for a worker.
    pub(crate) supervises: Option<Rules>,
    /// The restart limit in `supervises` applies to each worker of a pool.
    pub(crate) budget_per_worker: bool,
    /// None for the root.
    pub(crate) child: Option<Terms>,
    /// None in a declared tree.
    pub(crate) now: Option<Now>,
    pub(crate) children: Vec<Node>,
    /// The supervisor stands further up already, with its children.
    pub(crate) again: bool,
}

/// The declaration of a child.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Terms {
    pub(crate) restart: Restart,
    pub(crate) shutdown: Patience,
    pub(crate) significant: bool,
    pub(crate) dynamic: bool,
    pub(crate) count: Option<usize>,
}

/// The present state of an actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Now {
    pub(crate) id: ActorId,
    pub(crate) state: ChildState,
    pub(crate) incarnation: u64,
    pub(crate) restarts: u64,
}

impl Tree {
    /// Returns the supervisor at the top.
    #[must_use]
    pub fn root(&self) -> &Node {
        &self.root
    }

    pub(crate) fn declared(protocol: &'static str, supervision: &Supervision) -> Tree {
        let mut root = Node::new(protocol);
        root.supervises = Some(supervision.rules);
        root.children = declared(supervision, &mut vec![protocol]);
        Tree { root }
    }

    pub(crate) fn running(supervisor: &dyn AnyActor) -> Tree {
        let root = Node::of_actor(supervisor, 0);
        Tree { root }
    }
}

/// Returns the nodes of the children that a supervisor declares. `path` has the protocols above
/// them.
fn declared(supervision: &Supervision, path: &mut Vec<&'static str>) -> Vec<Node> {
    let mut nodes = Vec::new();
    for spec in supervision.children {
        let mut node = Node::child(spec.name.to_owned(), spec, spec.count);
        if let Some(supervision) = (spec.supervises)() {
            node.supervises = Some(supervision.rules);
            node.again = path.contains(&spec.protocol);
            if !node.again {
                path.push(spec.protocol);
                node.children = declared(supervision, path);
                path.pop();
            }
        }
        nodes.push(node);
    }
    nodes
}

/// Returns the nodes of the children in a table, without their own children.
fn running(table: &ChildTable) -> Vec<(Node, Arc<dyn AnyActor>)> {
    table.records(|records| {
        records.all.pick(|child| {
            let mut node = Node::child(child.name.to_string(), &child.spec, None);
            node.now = Some(Now {
                id: child.actor.id,
                state: child.state(),
                incarnation: child.actor.incarnation(),
                restarts: child.restarts,
            });
            (!child.deleted).then(|| (node, Arc::clone(&child.actor)))
        })
    })
}

impl Node {
    fn new(protocol: &'static str) -> Node {
        Node {
            name: None,
            protocol,
            supervises: None,
            budget_per_worker: false,
            child: None,
            now: None,
            children: Vec::new(),
            again: false,
        }
    }

    fn child(name: String, spec: &ChildSpec, count: Option<usize>) -> Node {
        Node {
            name: Some(name),
            child: Some(Terms {
                restart: spec.rules.restart,
                shutdown: spec.patience(),
                significant: spec.rules.significant,
                dynamic: spec.dynamic,
                count,
            }),
            ..Node::new(spec.protocol)
        }
    }

    fn of_actor(actor: &dyn AnyActor, restarts: u64) -> Node {
        let mut node = Node::new(actor.core().profile.name);
        node.now = Some(Now {
            id: actor.id,
            state: if actor.has_ended() {
                ChildState::Stopped
            } else if actor.is_paused() {
                ChildState::Restarting
            } else {
                ChildState::Running
            },
            incarnation: actor.incarnation(),
            restarts,
        });
        node.add_running(actor);
        node
    }

    /// Adds the rules and the children of a running supervisor, and the children of `spawn_child` that are restarted. It
    /// locks one table at a time.
    fn add_running(&mut self, actor: &dyn AnyActor) {
        if let Some(table) = actor.child_table() {
            let supervision = table.supervision();
            self.supervises = Some(supervision.rules);
            self.budget_per_worker = supervision.budget_per_worker;
            for (mut node, child) in running(table) {
                node.add_running(&*child);
                self.children.push(node);
            }
        }
        let spawned = actor
            .links_if_any()
            .map(|links| lock(&links.children).all());
        for child in spawned
            .unwrap_or_default()
            .iter()
            .filter(|it| !it.has_ended())
        {
            if let Some(own) = OwnRestarts::of(child) {
                let mut node = Node::of_actor(&**child, child.incarnation() - 1);
                node.name = child.name().map(ToString::to_string);
                node.child = Some(Terms {
                    restart: own.restart,
                    shutdown: own.limit,
                    significant: false,
                    dynamic: true,
                    count: None,
                });
                self.children.push(node);
            }
        }
    }

    /// Returns the actor's name among its siblings, or `None` for the root and for a child of `spawn_child` without a name.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    /// Returns the name of the actor's enum.
    #[must_use]
    pub fn protocol(&self) -> &'static str {
        self.protocol
    }

    /// Returns the restart strategy, or `None` if the actor is not a supervisor.
    #[must_use]
    pub fn strategy(&self) -> Option<Strategy> {
        self.supervises.map(|rules| rules.strategy)
    }

    /// Returns the actor's restart type, or `None` for the root.
    #[must_use]
    pub fn restart(&self) -> Option<Restart> {
        self.child.map(|child| child.restart)
    }

    /// Returns the actor's shutdown timeout, or `None` for the root.
    #[must_use]
    pub fn shutdown(&self) -> Option<Patience> {
        self.child.map(|child| child.shutdown)
    }

    /// Returns the state of the child, in a running tree.
    #[must_use]
    pub fn state(&self) -> Option<ChildState> {
        self.now.map(|now| now.state)
    }

    /// Returns the id of the actor, in a running tree.
    #[must_use]
    pub fn id(&self) -> Option<ActorId> {
        self.now.map(|now| now.id)
    }

    /// Returns the number of the actor's incarnation, in a running tree.
    #[must_use]
    pub fn incarnation(&self) -> Option<u64> {
        self.now.map(|now| now.incarnation)
    }

    /// Returns the actor's children, in start order.
    #[must_use]
    pub fn children(&self) -> &[Node] {
        &self.children
    }
}
