//! [`Order`]: decides which actors a shutdown stops next. It knows no clock, no thread and no real actor.
//!
//! Actors of one enum form a *group*, which has one turn. Groups stop youngest first, because a state is usually given
//! the handles of older actors. The groups that a group has spawned follow it directly, in the same order among
//! themselves.
//!
//! The turn of a supervised child only lets its supervisor stop it, in the supervisor's own order. So a supervisor has
//! its turn with its youngest descendant, and a tree with a `Task` comes first, because that is where requests enter.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;

use crate::util::sort::sort_by_rank;

/// The longest chain of spawns whose links stop one after another. The rest of a longer chain stops together, because
/// each turn takes a round trip between threads.
const MAX_DEPTH: usize = 64;

/// The moment of a spawn or of a `keyed` call. A greater value is younger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Birth {
    /// The number of the latest actor.
    pub(crate) actors: u64,
    /// Orders the `keyed` calls between two spawns. It is 0 for a spawn.
    pub(crate) key_sets: u64,
}

impl Birth {
    /// Returns a number in the same order, whose highest bit is free.
    fn rank(self) -> u128 {
        u128::from(self.actors) << 63 | u128::from(self.key_sets)
    }
}

/// The actor on which the turn of another depends, by its number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bond {
    None,
    SpawnedBy(u64),
    SupervisedBy(u64),
    /// The other actor stops it without waiting: it is a child of `spawn_child`, or the worker of a pool.
    StoppedBy(u64),
}

/// An actor as the order sees it. `E` identifies an enum.
pub(crate) struct Member<E> {
    pub(crate) number: u64,
    pub(crate) of_enum: E,
    pub(crate) birth: Birth,
    pub(crate) bond: Bond,
    pub(crate) is_task: bool,
}

/// Actors that are told to stop together.
#[derive(Debug)]
pub(super) struct Turn<T> {
    pub(super) actors: Vec<T>,
    /// They were spawned after their group's turn.
    pub(super) is_repeated: bool,
}

/// The groups on which the turn of another depends. Both are indexes of earlier groups.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
struct Owners {
    spawner: Option<usize>,
    supervisor: Option<usize>,
}

struct Group<T> {
    owners: Owners,
    depth: usize,
    /// The birth of its oldest live member.
    birth: Birth,
    /// It is a group of `Task`s, or of supervisors above one.
    leads_to_task: bool,
    waiting: Vec<(Birth, T)>,
    told: Vec<T>,
    had_turn: bool,
}

#[derive(Clone, Copy)]
struct Seat {
    group: usize,
    /// False if the actor stops with a member of the group.
    has_turn: bool,
}

/// The turns of the actors of one shutdown. `T` is an actor.
pub(super) struct Order<E, T> {
    groups: Vec<Group<T>>,
    indexes: HashMap<(Owners, E), usize>,
    /// Exited actors keep their seats, for the actors that they have spawned.
    seats: HashMap<u64, Seat>,
    /// The groups that wait, the next one first. None after an actor was added.
    line: Option<VecDeque<usize>>,
}

impl<E: Eq + Hash, T: Clone> Order<E, T> {
    pub(super) fn new() -> Order<E, T> {
        Order {
            groups: Vec::new(),
            indexes: HashMap::new(),
            seats: HashMap::new(),
            line: None,
        }
    }

    pub(super) fn has(&self, number: u64) -> bool {
        self.seats.contains_key(&number)
    }

    /// Adds an actor. Add the oldest first, because a bond to an unknown actor is one to an actor that has exited.
    pub(super) fn add(&mut self, member: Member<E>, actor: T) {
        let other = match member.bond {
            Bond::None => None,
            Bond::SpawnedBy(it) | Bond::SupervisedBy(it) | Bond::StoppedBy(it) => {
                self.seats.get(&it).copied()
            }
        };
        let owners = match (member.bond, other) {
            (Bond::None, _) | (Bond::SpawnedBy(_), None) => Owners::default(),
            (Bond::SpawnedBy(_), Some(Seat { group, .. })) => Owners {
                spawner: match &self.groups[group] {
                    deepest if deepest.depth == MAX_DEPTH => deepest.owners.spawner,
                    _ => Some(group),
                },
                supervisor: None,
            },
            (Bond::SupervisedBy(_), Some(seat)) if seat.has_turn => Owners {
                supervisor: Some(seat.group),
                ..self.groups[seat.group].owners
            },
            (Bond::SupervisedBy(_) | Bond::StoppedBy(_), seat) => {
                let has_turn = false;
                let seat = seat.map(|seat| (member.number, Seat { has_turn, ..seat }));
                return self.seats.extend(seat);
            }
        };
        let group = self.group_at(owners, member.of_enum, member.birth);
        self.groups[group].waiting.push((member.birth, actor));
        let has_turn = true;
        self.seats.insert(member.number, Seat { group, has_turn });
        let mut above = member.is_task.then_some(group);
        while let Some(group) = above.map(|it| &mut self.groups[it]) {
            group.leads_to_task = true;
            above = group.owners.supervisor;
        }
        self.line = None;
    }

    fn group_at(&mut self, owners: Owners, of_enum: E, birth: Birth) -> usize {
        *self.indexes.entry((owners, of_enum)).or_insert_with(|| {
            self.groups.push(Group {
                owners,
                depth: owners.spawner.map_or(0, |it| self.groups[it].depth + 1),
                birth,
                leads_to_task: false,
                waiting: Vec::new(),
                told: Vec::new(),
                had_turn: false,
            });
            self.groups.len() - 1
        })
    }

    /// Returns the children that wait only for their supervisor: `Task`s, and the supervisors above them.
    pub(super) fn take_tasks(&mut self) -> Vec<T> {
        let groups = self.groups.iter_mut();
        let of_tasks = groups.filter(|it| it.leads_to_task && it.owners.supervisor.is_some());
        of_tasks
            .flat_map(|group| group.take_turn().actors)
            .collect()
    }

    /// Returns the next turn, or None if all actors have had theirs.
    ///
    /// A group is passed over while an actor of the group that has spawned it is alive. That happens if a supervisor
    /// has to stop an older child first. A group whose enum `is_held` is passed over too, unless no other is left.
    pub(super) fn next(
        &mut self,
        is_alive: impl Fn(&T) -> bool,
        is_held: impl Fn(&T) -> bool,
    ) -> Option<Turn<T>> {
        let mut line = self.line.take().unwrap_or_else(|| self.line_up(&is_alive));
        let may_stop = |group: &Group<T>| {
            let mut spawners = group.owners.spawner.map(|it| self.groups[it].members());
            let mut spawners = spawners.iter_mut().flatten();
            !spawners.any(&is_alive) && !group.waiting.first().is_some_and(|(_, it)| is_held(it))
        };
        let first = line.iter().position(|it| may_stop(&self.groups[*it]));
        let group = line.remove(first.unwrap_or(0));
        self.line = Some(line);
        Some(self.groups[group?].take_turn())
    }

    fn line_up(&mut self, is_alive: &impl Fn(&T) -> bool) -> VecDeque<usize> {
        for group in &mut self.groups {
            sort_by_rank(&mut group.waiting, |(birth, _)| birth.rank());
            let mut by_age = group.waiting.iter();
            let oldest = by_age.find(|(_, it)| is_alive(it));
            group.birth = oldest.map_or(group.birth, |(birth, _)| *birth);
        }
        let rank = |it: &Group<T>| u128::from(it.leads_to_task) << 127 | it.birth.rank();
        let mut ranks = Vec::from_iter(self.groups.iter().map(rank));
        // The last list has the groups without a spawner.
        let (mut spawned, none) = (vec![Vec::new(); ranks.len() + 1], ranks.len());
        for (index, group) in self.groups.iter().enumerate().rev() {
            if let Some(supervisor) = group.owners.supervisor {
                ranks[supervisor] = ranks[supervisor].max(ranks[index]);
            }
            spawned[group.owners.spawner.unwrap_or(none)].push(index);
        }
        let mut line = VecDeque::new();
        // The top of this stack is the next group.
        let mut stack = vec![None::<usize>];
        while let Some(group) = stack.pop() {
            line.extend(group.filter(|it| !self.groups[*it].waiting.is_empty()));
            let mut followers = std::mem::take(&mut spawned[group.unwrap_or(none)]);
            sort_by_rank(&mut followers, |it| ranks[*it]);
            stack.extend(followers.into_iter().map(Some));
        }
        line
    }
}

impl<T: Clone> Group<T> {
    fn members(&self) -> impl Iterator<Item = &T> {
        self.waiting.iter().map(|(_, it)| it).chain(&self.told)
    }

    fn take_turn(&mut self) -> Turn<T> {
        let waiting = std::mem::take(&mut self.waiting);
        let actors = Vec::from_iter(waiting.into_iter().map(|(_, it)| it));
        self.told.extend_from_slice(&actors);
        Turn {
            actors,
            is_repeated: std::mem::replace(&mut self.had_turn, true),
        }
    }
}

#[cfg(test)]
#[path = "order_tests.rs"]
mod tests;
