//! Two ways to choose the thread that takes the next step. Both draw locations in the source.
//!
//! Shuttle's own schedulers draw steps. Most steps of a whole runtime are in its executor, so those schedulers almost
//! never put three or four switches into the few lines of one protocol.

use crate::dice::{Dice, mix};
use crate::world::Site;

/// The situation in which a thread is chosen. Threads are the numbers of shuttle's tasks.
pub(crate) struct Choice<'a> {
    pub(crate) runnable: &'a [usize],
    /// The thread that took the last step, with the location of its next one.
    pub(crate) last: Option<(usize, Site)>,
    /// That thread waits in a loop for another one.
    pub(crate) yields: bool,
}

impl Choice<'_> {
    /// Returns the runnable threads, without one that yields to another.
    fn candidates(&self) -> impl Iterator<Item = usize> {
        let yielding = self
            .last
            .filter(|_| self.yields && self.runnable.len() > 1)
            .map(|(thread, _)| thread);
        self.runnable
            .iter()
            .copied()
            .filter(move |it| Some(*it) != yielding)
    }

    fn thread_count(&self) -> usize {
        let last = self.last.map(|(thread, _)| thread);
        self.runnable
            .iter()
            .copied()
            .chain(last)
            .max()
            .map_or(0, |most| most + 1)
    }
}

pub(crate) trait Strategy: Send {
    fn choose(&mut self, choice: &Choice<'_>) -> Option<usize>;
}

pub(crate) fn strategy(seed: u64) -> Box<dyn Strategy> {
    // The scenario has dice of the same seed.
    let mut dice = Dice::new(!seed);
    let salt = dice.number();
    match dice.below(4) {
        0 => Box::new(Stalls {
            salt,
            sites_per_stall: 8 << dice.below(4),
            steps_per_switch: 3 << (2 * dice.below(5)),
            step: 0,
            stalled_until: Vec::new(),
            dice,
        }),
        _ => Box::new(Files {
            salt,
            one_file_in: 1 + (1 << dice.below(4)),
            priorities: Vec::new(),
            yields: 0,
            dice,
        }),
    }
}

/// Runs the thread with the highest priority, and draws its priority again only in a few files. So the switches of a
/// run fall into one or two protocols, whose deep races need several of them.
struct Files {
    dice: Dice,
    salt: u64,
    one_file_in: u64,
    priorities: Vec<u64>,
    yields: u64,
}

/// All priorities are drawn again after so many yields. Otherwise two threads that wait for a third one, whose priority
/// is very low, would only yield to each other.
const YIELDS_PER_DRAW: u64 = 32;

impl Strategy for Files {
    fn choose(&mut self, choice: &Choice<'_>) -> Option<usize> {
        self.yields += u64::from(choice.yields);
        if self.yields == YIELDS_PER_DRAW {
            self.yields = 0;
            self.priorities.clear();
        }
        while self.priorities.len() < choice.thread_count() {
            self.priorities.push(self.dice.number());
        }
        if let Some((thread, site)) = choice.last {
            let is_drawn = hash_of_file(site, self.salt).is_multiple_of(self.one_file_in);
            if is_drawn || choice.yields || !choice.runnable.contains(&thread) {
                self.priorities[thread] = self.dice.number();
            }
        }
        choice.candidates().max_by_key(|it| self.priorities[*it])
    }
}

/// Stalls a thread at a few lines, as a preemption would.
struct Stalls {
    dice: Dice,
    salt: u64,
    sites_per_stall: u64,
    steps_per_switch: u64,
    step: u64,
    /// For each thread, the step at which its stall ends.
    stalled_until: Vec<u64>,
}

impl Strategy for Stalls {
    fn choose(&mut self, choice: &Choice<'_>) -> Option<usize> {
        self.step += 1;
        self.stalled_until
            .resize(self.stalled_until.len().max(choice.thread_count()), 0);
        if let Some((thread, site)) = choice
            .last
            .filter(|(thread, _)| choice.runnable.contains(thread))
        {
            let position = u64::from(site.line()) << 16 | u64::from(site.column());
            let is_drawn =
                mix(hash_of_file(site, self.salt) ^ position).is_multiple_of(self.sites_per_stall);
            if choice.yields || is_drawn && self.dice.below(3) == 0 {
                let longest = 4 << self.dice.below(10);
                self.stalled_until[thread] = self.step + 1 + self.dice.below(longest);
            } else if self.dice.below(self.steps_per_switch) != 0 {
                return Some(thread);
            }
        }
        // If all are stalled, the stall that would end first ends now.
        let first = choice.candidates().map(|it| self.stalled_until[it]).min()?;
        self.step = self.step.max(first);
        let free = || {
            choice
                .candidates()
                .filter(|it| self.stalled_until[*it] <= self.step)
        };
        free().nth(self.dice.below(free().count() as u64) as usize)
    }
}

/// Hashes only the end of the path, which is the same in each checkout.
fn hash_of_file(site: Site, salt: u64) -> u64 {
    let end = site.file().bytes().rev().take(16);
    mix(end.fold(salt, |sum, byte| sum.rotate_left(7) ^ u64::from(byte)))
}
