//! [`Layout`]: the actors of a random program.

use fastrand::Rng;

/// The way in which an actor is started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Plain,
    /// By `spawn_child`.
    Child,
    Pool,
    Keys,
    Supervisor,
    Supervised,
    Dynamic,
    Task,
}

/// The number of enums that a [`Node`] can have.
const ENUMS: usize = 3;

/// The children of the two supervisors in `stages.rs`, with their enums, in the order of their declarations.
const TRUNK: [(Kind, usize); 6] = [
    (Kind::Supervised, 0),
    (Kind::Pool, 1),
    (Kind::Supervisor, 0),
    (Kind::Dynamic, 1),
    (Kind::Supervised, 2),
    (Kind::Task, 0),
];
const BRANCH: [(Kind, usize); 4] = [
    (Kind::Supervised, 1),
    (Kind::Dynamic, 0),
    (Kind::Task, 0),
    (Kind::Supervised, 0),
];

/// An actor, a pool or a set of keys.
#[derive(Clone, Copy, Debug)]
pub struct Node {
    pub kind: Kind,
    pub of_enum: usize,
    /// Its supervisor, or the actor that starts it in `on_start`.
    pub parent: Option<usize>,
    /// Its position among the declarations of its supervisor.
    pub slot: Option<usize>,
}

/// The nodes in the order of their starts. A node is known by its index.
#[derive(Debug)]
pub struct Layout(pub Vec<Node>);

impl Layout {
    pub fn new(rng: &mut Rng) -> Layout {
        use Kind::*;
        let mut layout = Layout(Vec::new());
        layout.add(rng, Plain, None, None);
        for _ in 0..rng.usize(1..7) {
            let kind = rng.choice([Plain, Plain, Pool, Keys, Supervisor, Dynamic, Dynamic]);
            let trees = Vec::from_iter(layout.all().filter(|it| layout.0[*it].kind == Supervisor));
            match (kind.unwrap(), rng.choice(trees)) {
                (Dynamic, Some(tree)) => {
                    let slot = layout.slots(tree).iter().position(|it| it.0 == Dynamic);
                    layout.add(rng, Dynamic, Some(tree), slot);
                }
                (Dynamic, None) => layout.add(rng, Supervisor, None, None),
                (kind, _) => layout.add(rng, kind, None, None),
            }
        }
        layout
    }

    fn add(&mut self, rng: &mut Rng, kind: Kind, parent: Option<usize>, slot: Option<usize>) {
        use Kind::*;
        let node = self.0.len();
        let declared = parent.zip(slot).map(|(it, slot)| self.slots(it)[slot].1);
        self.0.push(Node {
            kind,
            of_enum: declared.unwrap_or(rng.usize(..ENUMS)),
            parent,
            slot,
        });
        if kind == Supervisor {
            for (slot, &(kind, _)) in self.slots(node).iter().enumerate() {
                if kind != Dynamic && rng.bool() {
                    self.add(rng, kind, Some(node), Some(slot));
                }
            }
        } else if self.is_single(node) && self.line(node).len() < 4 && rng.u8(..3) == 0 {
            for _ in 0..rng.usize(1..4) {
                let kind = rng.choice([Child, Child, Child, Plain, Plain, Pool, Keys]);
                self.add(rng, kind.unwrap(), Some(node), None);
            }
        }
    }

    fn slots(&self, supervisor: usize) -> &'static [(Kind, usize)] {
        match self.0[supervisor].parent {
            None => &TRUNK,
            Some(_) => &BRANCH,
        }
    }

    pub fn all(&self) -> std::ops::Range<usize> {
        0..self.0.len()
    }

    pub fn below(&self, parent: usize) -> impl Iterator<Item = usize> {
        (self.all()).filter(move |it| self.0[*it].parent == Some(parent))
    }

    pub fn takes_jobs(&self, node: usize) -> bool {
        !matches!(self.0[node].kind, Kind::Supervisor | Kind::Task)
    }

    /// Returns true if the node is one actor that takes jobs.
    pub fn is_single(&self, node: usize) -> bool {
        self.takes_jobs(node) && !matches!(self.0[node].kind, Kind::Pool | Kind::Keys)
    }

    /// Returns the node, and all above it.
    pub fn line(&self, node: usize) -> Vec<usize> {
        std::iter::successors(Some(node), |it| self.0[*it].parent).collect()
    }
}
