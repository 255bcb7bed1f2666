//! The public description of a deadlock, and the search for a cycle in the wait-for graph.

use std::fmt;
use std::sync::Arc;

use crate::id::ActorLabel;
use crate::util::ordered_map::OrderedMap;

/// Actors that wait for one another in a cycle, inside their handlers and hooks. The cycle is
/// reported by [`AskError::Deadlock`](crate::AskError::Deadlock),
/// [`TellError::cycle`](crate::TellError::cycle),
/// [`StartError::Deadlock`](crate::StartError::Deadlock) and
/// `ChildError::Deadlock`.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Echo { #[reply(String)] Shout, #[reply(u32)] Count }
/// struct EchoState;
/// #[handlers]
/// impl EchoActor for EchoState {
///     async fn shout(&mut self, ctx: &mut Context<Echo>) -> String {
///         // It cannot answer while it is busy with this.
///         match ctx.handle().count().await {
///             Err(AskError::Deadlock { cycle, .. }) => cycle.to_string(),
///             other => panic!("{other:?}"),
///         }
///     }
///     fn count(&self) -> u32 { 1 }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let echo = Echo::spawn(&system, EchoState);
/// assert_eq!(echo.shout().wait()?, "Echo#1 waits for Echo#1 to answer `Count`");
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct WaitCycle(Arc<[WaitStep]>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitStep {
    pub who: ActorLabel,
    pub message: &'static str,
    pub what: Awaited,
}

/// The event that a wait is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Awaited {
    /// The answer to an ask.
    Answer,
    /// Room in a mailbox.
    Capacity,
    /// A permit of a rate limit whose actor has not started the admitted messages. In a cycle it is granted.
    Permit,
    /// The end of an actor's start.
    Start,
    /// The end of an actor.
    End,
    /// The end of a command to a supervisor, which `message` names.
    Command,
    /// The end of the actor's own system, and with it its own.
    Shutdown,
    /// The start of an actor without a state, by its supervisor.
    Begin,
    /// The supervisor's own handler, since it looks after its children between
    /// two messages.
    Turn,
}

impl WaitStep {
    /// Writes who waits for `target`, and for which event, such as "to answer `Count`".
    pub fn write(&self, target: &ActorLabel, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let WaitStep { who, message, what } = self;
        write!(f, "{who} waits for {target} ")?;
        match what {
            Awaited::Answer => write!(f, "to answer `{message}`"),
            Awaited::Capacity | Awaited::Permit => write!(f, "to have room for `{message}`"),
            Awaited::Start => f.write_str("to start"),
            Awaited::End => f.write_str("to stop"),
            Awaited::Command => write!(f, "to {message}"),
            Awaited::Shutdown => f.write_str("to stop, as its system shuts down"),
            Awaited::Begin => f.write_str("to start it"),
            Awaited::Turn => f.write_str("to finish its message"),
        }
    }
}

impl WaitCycle {
    #[doc(hidden)]
    pub fn new(steps: Vec<WaitStep>) -> WaitCycle {
        WaitCycle(steps.into())
    }

    /// Returns the actors, each of which waits for the next, and the last for the first. The
    /// first is the one whose wait ends with the error.
    pub fn actors(&self) -> impl ExactSizeIterator<Item = &ActorLabel> {
        self.0.iter().map(|step| &step.who)
    }
}

impl fmt::Display for WaitCycle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, step) in self.0.iter().enumerate() {
            let next = &self.0[(position + 1) % self.0.len()];
            f.write_str(if position == 0 { "" } else { ", " })?;
            step.write(&next.who, f)?;
        }
        Ok(())
    }
}

impl fmt::Debug for WaitCycle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A knot of the wait-for graph: all nodes that `start` waits for, directly or not, if none of
/// them can go on.
#[derive(Debug)]
pub(crate) struct Knot<N, E> {
    /// All nodes with their waits; `start` is the first.
    pub(crate) members: Vec<(N, Vec<E>)>,
    /// The cycle from `start` back to itself.
    pub(crate) path: Vec<(N, E)>,
}

/// Returns the knot from `start`, if `start` waits for itself and no node on any way there can
/// go on. A node without waits can go on. A node with several waits may go on when one of them
/// ends, so all nodes that it waits for have to be stuck.
pub(crate) fn knot<N: Clone, E: Clone>(
    start: N,
    key: impl Fn(&N) -> u64,
    mut waits: impl FnMut(&N) -> Vec<(E, N)>,
) -> Option<Knot<N, E>> {
    let home = key(&start);
    let mut seen = OrderedMap::new();
    seen.insert(home, ());
    // Each with the position of the node that waits for it, and that wait.
    let mut found: Vec<(N, Option<(usize, E)>)> = vec![(start, None)];
    let mut members = Vec::new();
    let mut closing = None;
    while members.len() < found.len() {
        let position = members.len();
        let node = found[position].0.clone();
        let waits = waits(&node);
        if waits.is_empty() {
            return None;
        }
        let mut own = Vec::new();
        for (wait, next) in waits {
            own.push(wait.clone());
            if key(&next) == home {
                closing.get_or_insert((position, wait));
            } else if seen.insert(key(&next), ()).is_none() {
                found.push((next, Some((position, wait))));
            }
        }
        members.push((node, own));
    }
    let mut edge = Some(closing?);
    let mut path = Vec::new();
    while let Some((position, wait)) = edge {
        let (node, from) = &found[position];
        path.push((node.clone(), wait));
        edge = from.clone();
    }
    path.reverse();
    Some(Knot { members, path })
}

#[cfg(test)]
mod tests {
    use super::*;

    type Graph = Vec<Vec<usize>>;

    fn search(graph: &Graph, start: usize) -> Option<Vec<usize>> {
        let waits = |&node: &usize| graph[node].iter().map(|&to| ((node, to), to)).collect();
        let knot = knot(start, |&node| node as u64, waits)?;
        let path = knot.path.iter();
        for (&(node, (from, to)), next) in path.clone().zip(path.clone().cycle().skip(1)) {
            assert_eq!((node, next.0), (from, to), "a path has no gaps");
        }
        Some(path.map(|(node, _)| *node).collect())
    }

    #[test]
    fn cycles_of_one_to_three_actors_are_found() {
        assert_eq!(search(&vec![vec![0]], 0), Some(vec![0]));
        assert_eq!(search(&vec![vec![1], vec![0]], 1), Some(vec![1, 0]));
        let three = vec![vec![1], vec![2], vec![0]];
        assert_eq!(search(&three, 1), Some(vec![1, 2, 0]));
    }

    #[test]
    fn chain_is_not_a_cycle() {
        assert_eq!(search(&vec![vec![1], vec![2], vec![]], 0), None);
    }

    #[test]
    fn actor_that_waits_for_a_cycle_is_not_in_it() {
        let graph = vec![vec![1], vec![2], vec![1]];
        assert_eq!(search(&graph, 0), None);
        assert_eq!(search(&graph, 1), Some(vec![1, 2]));
    }

    #[test]
    fn actor_that_can_go_on_frees_the_cycle() {
        assert_eq!(search(&vec![vec![1, 2], vec![0], vec![]], 0), None);
        let both = vec![vec![1, 2], vec![0], vec![1]];
        assert_eq!(search(&both, 0), Some(vec![0, 1]));
    }

    /// Removes nodes that can go on, until there is none.
    fn stuck(graph: &Graph) -> Vec<bool> {
        let mut stuck = vec![true; graph.len()];
        loop {
            let free = (0..graph.len()).find(|&node| {
                stuck[node] && (graph[node].is_empty() || graph[node].iter().any(|&to| !stuck[to]))
            });
            match free {
                Some(node) => stuck[node] = false,
                None => return stuck,
            }
        }
    }

    fn reaches(graph: &Graph, start: usize) -> bool {
        let mut seen = vec![false; graph.len()];
        let mut open = graph[start].clone();
        while let Some(node) = open.pop() {
            if node == start {
                return true;
            }
            if !std::mem::replace(&mut seen[node], true) {
                open.extend(&graph[node]);
            }
        }
        false
    }

    #[test]
    fn search_agrees_with_a_simple_one() {
        let mut random = fastrand::Rng::with_seed(7);
        for _ in 0..20_000 {
            let size = random.usize(1..6);
            let graph: Graph = (0..size)
                .map(|_| {
                    (0..random.usize(0..3))
                        .map(|_| random.usize(0..size))
                        .collect()
                })
                .collect();
            let stuck = stuck(&graph);
            for (start, stuck) in stuck.iter().enumerate() {
                let wanted = *stuck && reaches(&graph, start);
                assert_eq!(
                    search(&graph, start).is_some(),
                    wanted,
                    "{graph:?} from {start}"
                );
            }
        }
    }
}
