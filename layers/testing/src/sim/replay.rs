//! The decisions of a run, as a string that repeats it.

use std::fmt;
use std::str::FromStr;

use zctor_executor::util::ordered_map::OrderedMap;

use crate::sim::fault::Fault;

/// The decisions of a simulation: its seed, the tasks that ran out of turn, and the faults.
/// [`explore`](crate::sim::explore) reports the decisions of a run that fails. A replay
/// converts to a string with `Display`, and back with `FromStr`.
///
/// For example, `3:1` in that string says that the second of the ready tasks ran at step 3. At all
/// other steps, tasks run *in turn*: the simulation picks the task that has been ready for the
/// longest time.
///
/// ```
/// use zctor::sim::{Replay, Sim};
///
/// let replay: Replay = "42 3:1 17:2 panic(#4,2)".parse()?;
/// assert_eq!(replay.seed(), 42);
/// assert_eq!(replay.to_string(), "42 3:1 17:2 panic(#4,2)");
/// let sim = Sim::builder(replay.seed()).replay(replay).build();
/// # drop(sim);
/// # Ok::<(), zctor::sim::InvalidReplay>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Replay {
    pub(crate) seed: u64,
    /// By step, the position of the task that ran among those that were ready. Without the steps at
    /// which the first one ran.
    pub(crate) order: OrderedMap<u64, usize>,
    pub(crate) faults: Vec<Fault>,
}

impl Replay {
    pub(crate) fn new(seed: u64) -> Replay {
        Replay {
            seed,
            ..Replay::default()
        }
    }

    /// Returns the seed, which also decides the random numbers of actors.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the faults of the run, except for faults that the scenario itself
    /// [injects](crate::sim::SimSystem::inject).
    pub fn faults(&self) -> &[Fault] {
        &self.faults
    }

    /// Returns how many tasks ran out of turn.
    #[must_use]
    pub fn out_of_turn(&self) -> usize {
        self.order.len()
    }

    pub(crate) fn len(&self) -> usize {
        self.order.len() + self.faults.len()
    }

    /// Returns the decisions whose number `keep` accepts. They are always numbered in the same
    /// order.
    pub(crate) fn filtered(&self, keep: impl Fn(usize) -> bool) -> Replay {
        let mut kept = Replay::new(self.seed);
        for (number, (step, position)) in self.order.iter().enumerate() {
            if keep(number) {
                kept.order.insert(step, *position);
            }
        }
        for (number, fault) in self.faults.iter().enumerate() {
            if keep(self.order.len() + number) {
                kept.faults.push(fault.clone());
            }
        }
        kept
    }
}

impl fmt::Display for Replay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.seed)?;
        for (step, position) in self.order.iter() {
            write!(f, " {step}:{position}")?;
        }
        for fault in &self.faults {
            write!(f, " {}", fault.code())?;
        }
        Ok(())
    }
}

/// The error of parsing a [`Replay`].
///
/// ```
/// use zctor::sim::Replay;
///
/// let error = "42 3-1".parse::<Replay>().unwrap_err();
/// assert_eq!(
///     error.to_string(),
///     "`3-1` is no decision of a simulation: expected `step:place`, such as `3:1`, or a fault, \
///      such as `panic(#4,2)`",
/// );
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidReplay {
    part: String,
    first: bool,
}

impl fmt::Display for InvalidReplay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = &self.part;
        if self.first {
            return write!(f, "`{part}` is no seed: a replay begins with a number");
        }
        write!(
            f,
            "`{part}` is no decision of a simulation: expected `step:place`, such as `3:1`, or a \
             fault, such as `panic(#4,2)`"
        )
    }
}

impl std::error::Error for InvalidReplay {}

impl FromStr for Replay {
    type Err = InvalidReplay;

    fn from_str(text: &str) -> Result<Replay, InvalidReplay> {
        let invalid = |part: &str, first| InvalidReplay {
            part: part.to_owned(),
            first,
        };
        let mut parts = text.split_whitespace();
        let seed = parts.next().unwrap_or_default();
        let seed = seed.parse().map_err(|_| invalid(seed, true))?;
        let mut replay = Replay::new(seed);
        for part in parts {
            let turn = part
                .split_once(':')
                .and_then(|(step, position)| Some((step.parse().ok()?, position.parse().ok()?)));
            match (turn, Fault::from_code(part)) {
                (Some((step, position)), _) => {
                    replay.order.insert(step, position);
                }
                (None, Some(fault)) => replay.faults.push(fault),
                (None, None) => return Err(invalid(part, false)),
            }
        }
        Ok(replay)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_of_replay_is_parsed() {
        let text = "18446744073709551615 1:1 20:3 panic(#1,2) kill(#3,1) hold(#2,5,3000ns) \
                    lose(#9,1) delay(#9,2,1ns) jump(40,1000000000ns)";
        let replay: Replay = text.parse().unwrap();
        assert_eq!(replay.to_string(), text);
        assert_eq!((replay.out_of_turn(), replay.faults().len()), (2, 6));
    }

    #[test]
    fn error_names_invalid_part() {
        let part = |text: &str| text.parse::<Replay>().unwrap_err().part;
        assert_eq!(part(""), "");
        assert_eq!(part("x 1:1"), "x");
        for wrong in [
            "1",
            "1:",
            ":1",
            "1:-1",
            "panic",
            "panic(#1)",
            "panic(1,2)",
            "panic(#1,2,3)",
            "hold(#1,2,3)",
            "jump(#1,2ns)",
            "panic(#1,2",
            "boo(#1,2)",
        ] {
            assert_eq!(part(&format!("7 3:1 {wrong}")), wrong);
        }
    }

    #[test]
    fn filter_removes_decisions_by_number() {
        let replay: Replay = "1 3:1 4:2 panic(#1,2)".parse().unwrap();
        assert_eq!(
            replay.filtered(|position| position != 1).to_string(),
            "1 3:1 panic(#1,2)"
        );
        assert_eq!(
            replay.filtered(|position| position < 2).to_string(),
            "1 3:1 4:2"
        );
    }
}
