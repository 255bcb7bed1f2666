//! [`Order`]: which actors stop later than others, by the rule that `System::shutdown` documents.
//!
//! This file must not use the runtime's own order. Where the rule leaves two actors open, neither stops later.

use super::layout::{Kind, Layout};

/// The facts about a node that the rule needs. A greater birth is younger.
struct Place {
    is_child: bool,
    /// The actors above it and itself, the highest first, without supervisors.
    line: Vec<usize>,
    /// For a member of a tree, the root and the slots that lead to the member.
    in_tree: Option<(usize, Vec<usize>)>,
    /// The latest birth that its enum can have.
    age: usize,
    /// The earliest birth that it may wait for, through its enum and through the order of supervisors.
    due: usize,
}

impl Place {
    /// Returns true if both are in one tree, whose supervisors stop this one first.
    fn precedes(&self, other: &Place) -> bool {
        let paths = self.in_tree.as_ref().zip(other.in_tree.as_ref());
        paths.is_some_and(|(one, other)| one.0 == other.0 && one.1 > other.1)
    }
}

pub struct Order(Vec<Place>);

impl Order {
    pub fn new(layout: &Layout) -> Order {
        let mut places = Vec::from_iter(layout.all().map(|it| place(layout, it)));
        let enums = Vec::from_iter(layout.all().map(|node| {
            let mut above = places[node].line.iter().rev().filter(|it| **it != node);
            let spawner = above.find(|it| !places[**it].is_child);
            (
                enum_of(layout, node),
                spawner.map(|it| enum_of(layout, *it)),
            )
        }));
        let same_enum = |node: usize, it: usize| enums[node] == enums[it];
        let ahead = |node: usize, it: usize| it == node || places[it].precedes(&places[node]);
        let mut dues = Vec::from_iter(layout.all().map(|it| birth(layout, it)));
        for waits_for in [&same_enum as &dyn Fn(_, _) -> _, &ahead, &same_enum] {
            let due = |node| {
                layout
                    .all()
                    .filter(|it| waits_for(node, *it))
                    .map(|it| dues[it])
                    .min()
            };
            dues = layout.all().filter_map(due).collect();
        }
        for (place, due) in places.iter_mut().zip(dues) {
            place.due = due;
        }
        Order(places)
    }

    pub fn descends_from(&self, node: usize, above: usize) -> bool {
        node != above && self.0[node].line.contains(&above)
    }

    /// Returns true if `later` still takes messages when `first` has run its `on_stop`.
    pub fn stops_before(&self, first: usize, later: usize) -> bool {
        // What an actor has spawned stops right after it.
        if self.descends_from(later, first) {
            return true;
        }
        // So two actors are compared by their highest ancestors that differ.
        let ours = &self.0[first].line;
        let theirs = &self.0[later].line;
        let Some(fork) = ours
            .iter()
            .zip(theirs)
            .position(|(one, other)| one != other)
        else {
            return false;
        };
        let one = &self.0[ours[fork]];
        let other = &self.0[theirs[fork]];
        let exits_with_one = ours[fork + 1..].iter().all(|it| self.0[*it].is_child);
        let is_younger = one.due > other.age;
        match (one.is_child, other.is_child) {
            (true, true) => exits_with_one && is_younger,
            (false, false) => is_younger || exits_with_one && one.precedes(other),
            _ => false,
        }
    }
}

fn place(layout: &Layout, node: usize) -> Place {
    let mut line = layout.line(node);
    line.reverse();
    let slots = Option::from_iter(line[1..].iter().map(|it| layout.0[*it].slot));
    let in_tree = slots.map(|slots| (line[0], slots));
    line.retain(|it| layout.0[*it].kind != Kind::Supervisor);
    let is_child = |it: usize| layout.0[it].kind == Kind::Child;
    let peers = |it: usize| (layout.0[it].parent, is_child(it), enum_of(layout, it));
    // An enum is as old as its oldest live actor, and keys may have no state.
    let live = layout
        .all()
        .filter(|&it| it == node || layout.0[it].kind != Kind::Keys);
    let births = live
        .filter(|it| peers(*it) == peers(node))
        .map(|it| birth(layout, it));
    Place {
        is_child: is_child(node),
        line,
        in_tree,
        age: births.min().unwrap(),
        due: 0,
    }
}

/// The declared children of a tree are all born with its root.
fn birth(layout: &Layout, node: usize) -> usize {
    match layout.0[node] {
        it if it.slot.is_none() || it.kind == Kind::Dynamic => node,
        it => birth(layout, it.parent.unwrap()),
    }
}

fn enum_of(layout: &Layout, node: usize) -> (Kind, usize) {
    let node = layout.0[node];
    match node.kind {
        Kind::Pool | Kind::Task | Kind::Supervisor => (node.kind, node.of_enum),
        _ => (Kind::Plain, node.of_enum),
    }
}
