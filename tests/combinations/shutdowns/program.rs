//! [`Program`]: a seed chooses the actors, the routes of their jobs, and what goes wrong.

use std::fmt;
use std::sync::Arc;

use fastrand::Rng;

use super::layout::{Kind, Layout};
use super::order::Order;

/// The reason why a program may lose work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// Hooks, streams and tasks send to any actor.
    FlushToAnybody,
    FutureInHook,
    /// Asks may deadlock, and a job may circle forever.
    Cycle,
    /// Only during the shutdown, like `Kill`, because it does not answer for earlier losses.
    Crash,
    Kill,
    Hang,
    /// `ready` never admits a tell.
    Held,
    Overload,
    /// A sender outside continues during the shutdown.
    LateSender,
}

pub const TROUBLES: [Trouble; 9] = {
    use Trouble::*;
    [
        FlushToAnybody,
        FutureInHook,
        Cycle,
        Crash,
        Kill,
        Hang,
        Held,
        Overload,
        LateSender,
    ]
};

/// The way in which a job reaches an actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    Tell,
    Ask,
    Batch,
    /// To all subscribers. It ends a route.
    Topic,
}

pub const WAYS: [Way; 4] = [Way::Tell, Way::Ask, Way::Batch, Way::Topic];

/// The place where an actor works on a job, before that is passed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Work {
    Handler,
    Pipe,
    Future,
    Blocking,
    NewChild,
    NewActor,
}

pub const WORKS: [Work; 6] = {
    use Work::*;
    [Handler, Pipe, Future, Blocking, NewChild, NewActor]
};

#[derive(Clone, Copy, Debug)]
pub struct Hop {
    pub to: usize,
    /// It is used if the node has keys.
    pub key: u8,
    pub way: Way,
    pub work: Work,
    pub ticks: u32,
    pub trouble: Option<Trouble>,
}

pub type Route = Arc<[Hop]>;

#[derive(Clone, Debug)]
pub enum Step {
    Send(Route),
    /// The first actor of the route attaches a stream of such jobs.
    Attach(Route),
    Wait(u32),
}

pub struct Program {
    pub seed: u64,
    pub layout: Layout,
    pub order: Order,
    /// Without any, the shutdown must succeed.
    pub troubles: Vec<Trouble>,
    /// Otherwise only the runtime's own losses can fail the shutdown.
    pub returns_refusals: bool,
    pub subscribers: Vec<usize>,
    /// For each node, the route of the job that its `on_stop` sends, or of all jobs of a task. It may be empty.
    pub flushes: Vec<Route>,
    /// Jobs that are sent before any stream or task sends. `idle` is awaited after each round.
    pub rounds: Vec<Vec<Route>>,
    pub before_shutdown: Vec<Step>,
    pub during_shutdown: Vec<Step>,
}

impl Program {
    pub fn new(seed: u64) -> Program {
        let mut rng = Rng::with_seed(seed);
        let layout = Layout::new(&mut rng);
        let order = Order::new(&layout);
        let singles = layout.all().filter(|it| layout.is_single(*it));
        let subscribers = rng.choose_multiple(singles, 2);
        let mut ranks = Vec::from_iter(layout.all());
        rng.shuffle(&mut ranks);
        // Mostly one trouble, because the error for one loss would hide that another has none.
        let count = rng.choice([0, 0, 0, 0, 1, 1, 1, 3]).unwrap();
        let troubles = rng.choose_multiple(TROUBLES, count);
        let mut routes = Routes {
            rng,
            layout: &layout,
            order: &order,
            subscribers: &subscribers,
            ranks,
            troubles: &[],
        };
        let rounds = routes.several(4, |it| it.several(4, |it| it.route_to_anybody(None)));
        routes.troubles = &troubles;
        let flushes = layout.all().map(|it| routes.flush(it).into()).collect();
        let before_shutdown = routes.several(24, Routes::step);
        let late = if troubles.contains(&Trouble::LateSender) {
            40
        } else {
            1
        };
        let during_shutdown = routes.several(late, Routes::step);
        Program {
            seed,
            returns_refusals: routes.rng.bool(),
            layout,
            order,
            troubles,
            subscribers,
            flushes,
            rounds,
            before_shutdown,
            during_shutdown,
        }
    }
}

struct Routes<'a> {
    rng: Rng,
    layout: &'a Layout,
    order: &'a Order,
    subscribers: &'a [usize],
    /// Asks go only to a lower rank, so they form no cycle.
    ranks: Vec<usize>,
    troubles: &'a [Trouble],
}

impl Routes<'_> {
    fn several<T>(&mut self, below: usize, make: impl Fn(&mut Self) -> T) -> Vec<T> {
        (0..self.rng.usize(..below)).map(|_| make(self)).collect()
    }

    fn step(&mut self) -> Step {
        match self.rng.u8(..8) {
            0 | 1 => Step::Wait(self.rng.u32(..8)),
            2 => {
                let mut first = self.hop(None, |_| true).unwrap();
                first.way = self.rng.choice([Way::Tell, Way::Batch]).unwrap();
                first.work = self.rng.choice([Work::Handler, Work::Pipe]).unwrap();
                // A stream runs until its actor stops, so its jobs are like a hook's jobs.
                Step::Attach([first].into_iter().chain(self.flush(first.to)).collect())
            }
            _ => Step::Send(self.route_to_anybody(None)),
        }
    }

    fn hop(&mut self, from: Option<usize>, allows: impl Fn(usize) -> bool) -> Option<Hop> {
        let nodes = self.layout.all();
        let nodes = Vec::from_iter(nodes.filter(|it| self.layout.takes_jobs(*it) && allows(*it)));
        let to = self.rng.choice(nodes)?;
        let may_circle = self.troubles.contains(&Trouble::Cycle);
        let may_ask = from.is_some_and(|from| may_circle || self.ranks[to] < self.ranks[from]);
        let way = match self.rng.u8(..8) {
            0..3 if may_ask => Way::Ask,
            3 | 4 => Way::Batch,
            5 if self.subscribers.iter().all(|it| allows(*it)) => Way::Topic,
            _ => Way::Tell,
        };
        let trouble = self.rng.choice(self.troubles).copied();
        let rarity = if matches!(trouble, Some(Trouble::Overload | Trouble::Held)) {
            3
        } else {
            12
        };
        Some(Hop {
            to,
            key: self.rng.u8(..3),
            way,
            work: WORKS[self.rng.usize(..10).saturating_sub(4)],
            ticks: self.rng.u32(..8).saturating_sub(2),
            trouble: trouble.filter(|_| self.rng.u8(..rarity) == 0),
        })
    }

    /// Returns up to four hops. `allows` gets the node of the last hop, and a candidate for the next.
    fn route(
        &mut self,
        mut from: Option<usize>,
        allows: impl Fn(Option<usize>, usize) -> bool,
    ) -> Vec<Hop> {
        let mut route = Vec::new();
        for _ in 0..self.rng.usize(1..5) {
            let Some(hop) = self.hop(from, |to| allows(from, to)) else {
                break;
            };
            route.push(hop);
            from = Some(hop.to);
            if hop.way == Way::Topic {
                break;
            }
        }
        route
    }

    fn route_to_anybody(&mut self, from: Option<usize>) -> Route {
        self.route(from, |_, _| true).into()
    }

    /// Returns a route for jobs that `node` sends when others may have stopped.
    fn flush(&mut self, node: usize) -> Vec<Hop> {
        let layout = self.layout;
        let order = self.order;
        let sender = layout.0[node];
        // The last child of a root.
        let stops_first =
            sender.kind == Kind::Task && layout.0[sender.parent.unwrap()].parent.is_none();
        if sender.kind == Kind::Supervisor || self.rng.u8(..4) == 0 {
            return Vec::new();
        } else if stops_first || self.troubles.contains(&Trouble::FlushToAnybody) {
            return self.route_to_anybody(Some(node)).to_vec();
        } else if sender.parent.is_none() && self.rng.bool() {
            // The shutdown waits after each enum, so the job may go back and forth among the later ones.
            return self.route(Some(node), |_, to| {
                order.stops_before(node, to) && !order.descends_from(to, node)
            });
        }
        // A parent does not wait between its children, so each hop must lead to an actor that stops later.
        let mut route = self.route(Some(node), |from, to| order.stops_before(from.unwrap(), to));
        for hop in route.iter_mut().rev().skip(1) {
            // A new actor would be one more stop on the way.
            if matches!(hop.work, Work::NewChild | Work::NewActor) {
                hop.work = Work::Handler;
            }
        }
        route
    }
}

impl fmt::Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "seed {}: troubles {:?}, subscribers {:?}",
            self.seed, self.troubles, self.subscribers
        )?;
        for (index, node) in self.layout.0.iter().enumerate() {
            let flush = self.flushes[index]
                .iter()
                .map(|it| (it.way, it.to, it.work));
            writeln!(f, "  {index}: {node:?} flushes {:?}", Vec::from_iter(flush))?;
        }
        Ok(())
    }
}
