//! A checker of linearizability: Wing and Gong's search, with a cache of visited configurations.
//!
//! A history is linearizable if each operation can be given a moment between its call and its
//! return, such that a sequential model returns the same outputs in that order. The search is
//! linear in the length of the history, and exponential in the number of overlapping operations at
//! worst. So check each key by itself, and leave out reads without a result.

use std::collections::HashSet;
use std::fmt;
use std::hash::Hash;

/// The sequential specification of an object.
pub trait Model: Clone + Eq + Hash {
    type Input;
    type Output: PartialEq;

    fn step(&mut self, input: &Self::Input) -> Self::Output;
}

/// An operation, with times of one clock. Operations that meet at the same time overlap.
pub struct Operation<M: Model> {
    pub input: M::Input,
    pub called: u64,
    /// The time and the output. Without them, the operation takes effect at any later time, or never.
    pub returned: Option<(u64, M::Output)>,
}

/// The place at which a history stops being linearizable.
#[derive(Debug, PartialEq)]
pub struct Violation {
    /// The index of the operation with the first return that no order gets past.
    pub operation: usize,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "not linearizable: no order explains the result of operation {}",
            self.operation
        )
    }
}

impl std::error::Error for Violation {}

/// A state of the search.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Configuration<M> {
    model: M,
    /// The number of calls that have been admitted to `open`.
    admitted: usize,
    /// The operations that may take effect next, in the order of their calls.
    open: Vec<usize>,
}

/// Checks a history against a model in its first state.
pub fn check<M: Model>(model: M, history: &[Operation<M>]) -> Result<(), Violation> {
    let mut calls: Vec<usize> = (0..history.len()).collect();
    calls.sort_by_key(|&index| history[index].called);
    let return_of = |index: &usize| Some((history[*index].returned.as_ref()?.0, *index));
    let mut stack = vec![Configuration {
        model,
        admitted: 0,
        open: Vec::new(),
    }];
    let (mut visited, mut furthest) = (HashSet::new(), (0, 0));
    while let Some(mut now) = stack.pop() {
        let mut due = now.open.iter().filter_map(return_of).min();
        while let Some(index) = calls.get(now.admitted)
            && due.is_none_or(|(time, _)| history[*index].called <= time)
        {
            due = due.into_iter().chain(return_of(index)).min();
            now.open.push(*index);
            now.admitted += 1;
        }
        let Some(due) = due else { return Ok(()) };
        furthest = furthest.max(due);
        if !visited.insert(now.clone()) {
            continue;
        }
        // The earliest return ends on top of the stack, and unknown outcomes are tried last.
        let mut candidates = now.open.clone();
        candidates.sort_by_key(|index| return_of(index).map(std::cmp::Reverse));
        for index in candidates {
            let mut model = now.model.clone();
            let output = model.step(&history[index].input);
            let possible = match &history[index].returned {
                Some((_, returned)) => output == *returned,
                None => model != now.model,
            };
            if possible {
                let open = now
                    .open
                    .iter()
                    .copied()
                    .filter(|other| *other != index)
                    .collect();
                stack.push(Configuration {
                    model,
                    admitted: now.admitted,
                    open,
                });
            }
        }
    }
    Err(Violation {
        operation: furthest.1,
    })
}
