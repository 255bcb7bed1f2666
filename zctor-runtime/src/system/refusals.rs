//! The refusals that the stops in a system have made, for handlers that turn an error into a string.
//!
//! Such a string has lost its type, and may have passed a pipe or another actor. It is recognized because it quotes a
//! refusal that was really made, with the actor that has made it.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::ops::Bound::{Included, Unbounded};
use std::sync::{Arc, Mutex};

use crate::util::lock::lock;

/// The number of different refusals that are kept, except in a shutdown. That keeps all, because any number of actors
/// can refuse between an error and the end of its handler.
const KEPT: usize = 256;

#[derive(Default)]
pub(crate) struct Refusals(Mutex<Made>);

#[derive(Default)]
struct Made {
    sorted: BTreeSet<Arc<str>>,
    /// The texts of `sorted`, the oldest first.
    by_age: VecDeque<Arc<str>>,
}

impl Made {
    fn add(&mut self, refusal: &str, most: usize) {
        if self.sorted.contains(refusal) {
            return;
        }
        let refusal = Arc::<str>::from(refusal);
        self.sorted.insert(Arc::clone(&refusal));
        self.by_age.push_back(refusal);
        if self.by_age.len() > most
            && let Some(oldest) = self.by_age.pop_front()
        {
            self.sorted.remove(&oldest);
        }
    }

    fn is_quoted_in(&self, text: &str) -> bool {
        text.char_indices().any(|(start, _)| {
            let rest = &text[start..];
            let mut before = self.sorted.range::<str, _>((Unbounded, Included(rest)));
            before
                .next_back()
                .is_some_and(|refusal| rest.starts_with(&**refusal))
        })
    }
}

impl Refusals {
    pub(super) fn add(&self, refusal: &dyn fmt::Display, is_shutting_down: bool) {
        let refusal = unescaped(refusal.to_string());
        let most = if is_shutting_down { usize::MAX } else { KEPT };
        lock(&self.0).add(&refusal, most);
    }

    /// Returns true if the message of an error quotes one of the refusals.
    pub(crate) fn is_quoted_in(&self, error: String) -> bool {
        let error = unescaped(error);
        lock(&self.0).is_quoted_in(&error)
    }
}

/// Removes all backslashes, because `Debug` puts one before each quote around an actor's name.
fn unescaped(mut text: String) -> String {
    text.retain(|it| it != '\\');
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_refusals_are_found() {
        let mut made = Made::default();
        for actor in [1, 12, 2, 12] {
            made.add(&format!("Größe#{actor} has stopped"), 2);
        }
        let is_found =
            |actor| made.is_quoted_in(&format!("no price: Größe#{actor} has stopped; sorry"));
        assert_eq!([1, 2, 3, 12].map(is_found), [false, true, false, true]);
    }
}
