//! Random faults: their kinds and probabilities, and the generator that draws them.

use std::any::TypeId;
use std::time::Duration;

use zctor_executor::coarse_clock::nanos;
use zctor_runtime::Protocol;

use crate::sim::fault::FaultKind;

/// The random faults of a simulation, and their probabilities. For example, with a `one_in` of 200,
/// each message has a chance of 1 in 200. By default there are no faults. The seed decides which
/// fault happens when.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::sim::{Explorer, Faults};
///
/// #[actor]
/// enum Log { Note(u32), #[reply(usize)] Count }
/// #[derive(Default)]
/// struct LogState(Vec<u32>);
/// #[handlers]
/// impl LogActor for LogState {
///     fn note(&mut self, number: u32) { self.0.push(number) }
///     fn count(&self) -> usize { self.0.len() }
/// }
///
/// let faults = Faults::new()
///     .lose::<Log>(10)
///     .delay::<Log>(10, Duration::from_millis(5))
///     .at_most(3);
/// Explorer::new(0..50).faults(faults).check(|system| async move {
///     let log = Log::spawn(&system, LogState::default());
///     (0..10).for_each(|number| log.note(number).unwrap());
///     let count = log.count().await.unwrap();
///     assert!((7..=10).contains(&count), "{count}");
/// });
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "faults do nothing until a simulation has them"]
pub struct Faults {
    chances: Vec<Chance>,
    most: Option<u32>,
}

#[derive(Debug, Clone)]
struct Chance {
    kind: FaultKind,
    /// The actors that it happens to. None for jumps of the clock.
    protocol: Option<TypeId>,
    one_in: u32,
    up_to: Duration,
}

impl Faults {
    /// Returns settings without any fault.
    pub fn new() -> Faults {
        Faults::default()
    }

    fn with<P: Protocol>(mut self, kind: FaultKind, one_in: u32, up_to: Duration) -> Faults {
        self.chances.push(Chance {
            kind,
            protocol: Some(TypeId::of::<P>()),
            one_in,
            up_to,
        });
        self
    }

    /// Makes a handler of `P` panic, for 1 in `one_in` messages. A `one_in` of 0 means never.
    pub fn panic<P: Protocol>(self, one_in: u32) -> Faults {
        self.with::<P>(FaultKind::Panic, one_in, Duration::ZERO)
    }

    /// Kills an actor of `P` while it handles a message, for 1 in `one_in` messages.
    pub fn kill<P: Protocol>(self, one_in: u32) -> Faults {
        self.with::<P>(FaultKind::Kill, one_in, Duration::ZERO)
    }

    /// Delays an actor of `P` before it takes a message, for 1 in `one_in` messages, by
    /// at most `up_to`.
    #[doc(alias = "slow")]
    pub fn hold<P: Protocol>(self, one_in: u32, up_to: Duration) -> Faults {
        self.with::<P>(FaultKind::Hold, one_in, up_to)
    }

    /// Loses a tell to an actor of `P`, for 1 in `one_in` tells.
    #[doc(alias = "drop")]
    pub fn lose<P: Protocol>(self, one_in: u32) -> Faults {
        self.with::<P>(FaultKind::Lose, one_in, Duration::ZERO)
    }

    /// Delays a tell to an actor of `P`, for 1 in `one_in` tells, by at most `up_to`.
    pub fn delay<P: Protocol>(self, one_in: u32, up_to: Duration) -> Faults {
        self.with::<P>(FaultKind::Delay, one_in, up_to)
    }

    /// Moves the clock ahead, at 1 in `one_in` steps, by at most `up_to`.
    pub fn jump_clock(mut self, one_in: u32, up_to: Duration) -> Faults {
        self.chances.retain(|chance| chance.kind != FaultKind::Jump);
        self.chances.push(Chance {
            kind: FaultKind::Jump,
            protocol: None,
            one_in,
            up_to,
        });
        self
    }

    /// Limits the number of faults in a run.
    pub fn at_most(mut self, faults: u32) -> Faults {
        self.most = Some(faults);
        self
    }
}

/// Draws faults from a generator of its own.
#[derive(Debug)]
pub(crate) struct FaultGenerator {
    faults: Faults,
    random: fastrand::Rng,
    drawn: u32,
}

impl FaultGenerator {
    pub(crate) fn new(faults: Faults, random: fastrand::Rng) -> FaultGenerator {
        FaultGenerator {
            faults,
            random,
            drawn: 0,
        }
    }

    /// Draws for each of these kinds in turn, until one happens. Returns it with its duration,
    /// which is zero for a kind that takes no time.
    pub(crate) fn draw(
        &mut self,
        kinds: &[FaultKind],
        protocol: Option<TypeId>,
    ) -> Option<(FaultKind, Duration)> {
        if self.faults.most.is_some_and(|most| self.drawn >= most) {
            return None;
        }
        for &kind in kinds {
            for chance in &self.faults.chances {
                let applies = chance.kind == kind && chance.protocol == protocol;
                if !applies || chance.one_in == 0 || self.random.u32(..chance.one_in) != 0 {
                    continue;
                }
                self.drawn += 1;
                if !kind.takes_time() {
                    return Some((kind, Duration::ZERO));
                }
                let most = nanos(chance.up_to);
                return Some((kind, Duration::from_nanos(self.random.u64(0..=most))));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_settings_draw_no_fault() {
        let mut generator = FaultGenerator::new(Faults::new(), fastrand::Rng::with_seed(1));
        let kinds = [FaultKind::Panic, FaultKind::Lose, FaultKind::Jump];
        assert_eq!(generator.draw(&kinds, Some(TypeId::of::<u8>())), None);
        assert_eq!(generator.draw(&kinds, None), None);
    }

    #[test]
    fn faults_are_as_frequent_as_set_up_to_the_limit() {
        let faults = Faults::new().jump_clock(10, Duration::from_secs(1));
        let count = |faults| {
            let mut generator = FaultGenerator::new(faults, fastrand::Rng::with_seed(1));
            let drawn: Vec<_> = (0..10_000)
                .filter_map(|_| generator.draw(&[FaultKind::Jump], None))
                .collect();
            assert!(drawn.iter().all(|(_, by)| *by <= Duration::from_secs(1)));
            drawn.len()
        };
        assert!((900..1100).contains(&count(faults.clone())));
        assert_eq!(count(faults.at_most(7)), 7);
        assert_eq!(count(Faults::new().jump_clock(0, Duration::MAX)), 0);
    }
}
