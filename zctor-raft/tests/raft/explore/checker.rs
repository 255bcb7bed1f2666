//! Tests of the linearizability checker.

use super::linearizability::{Model, Operation, Violation, check};

#[derive(Clone, PartialEq, Eq, Hash)]
struct Register(u64);

impl Model for Register {
    /// The value to write, or `None` for a read.
    type Input = Option<u64>;
    type Output = u64;

    fn step(&mut self, input: &Option<u64>) -> u64 {
        self.0 = input.unwrap_or(self.0);
        self.0
    }
}

fn write(value: u64, called: u64, returned: Option<u64>) -> Operation<Register> {
    Operation {
        input: Some(value),
        called,
        returned: returned.map(|time| (time, value)),
    }
}

fn read(value: u64, called: u64, returned: u64) -> Operation<Register> {
    Operation {
        input: None,
        called,
        returned: Some((returned, value)),
    }
}

#[test]
fn old_value_is_allowed_only_until_the_new_one_is_seen() {
    assert_eq!(
        check(Register(0), &[write(1, 0, Some(2)), read(0, 2, 3)]),
        Ok(())
    );
    assert_eq!(
        check(Register(0), &[write(1, 0, Some(2)), read(0, 3, 4)]),
        Err(Violation { operation: 1 })
    );
    assert_eq!(
        check(
            Register(0),
            &[write(1, 0, Some(9)), read(1, 1, 2), read(0, 3, 4)]
        ),
        Err(Violation { operation: 2 })
    );
}

#[test]
fn unknown_outcome_takes_effect_at_most_once_after_its_call() {
    let history = [
        write(1, 0, None),
        read(0, 1, 2),
        read(1, 3, 4),
        write(2, 5, Some(6)),
        read(1, 7, 8),
    ];
    for len in 0..=5 {
        assert_eq!(check(Register(0), &history[..len]).is_ok(), len < 5);
    }
    assert!(check(Register(0), &[read(1, 0, 1), write(1, 2, None)]).is_err());
}

#[test]
fn stale_read_at_the_end_of_a_long_history_is_found() {
    let mut history: Vec<_> = (0..5000)
        .map(|time| write(time, time, Some(time + 1)))
        .collect();
    assert_eq!(check(Register(0), &history), Ok(()));
    history.push(read(4990, 6000, 6001));
    assert_eq!(
        check(Register(0), &history),
        Err(Violation { operation: 5000 })
    );
}

/// Decides by the definition, and tries all orders.
fn has_order(value: u64, rest: &[&Operation<Register>]) -> bool {
    rest.iter().all(|operation| operation.returned.is_none())
        || (0..rest.len()).any(|index| {
            let mut rest = rest.to_vec();
            let first = rest.remove(index);
            let value = first.input.unwrap_or(value);
            rest.iter()
                .filter_map(|other| other.returned)
                .all(|(time, _)| time >= first.called)
                && first.returned.is_none_or(|(_, output)| output == value)
                && has_order(value, &rest)
        })
}

#[test]
fn verdicts_on_random_histories_match_all_orders() {
    let sim = zctor::sim::Sim::new(0);
    let below = |limit| sim.system().random() % limit;
    let mut verdicts = [0, 0];
    for _ in 0..2000 {
        let history = [(); 7].map(|()| match (below(5), below(3), below(10)) {
            (0, value, time) => write(value, time, None),
            (1 | 2, value, time) => write(value, time, Some(time + below(5))),
            (_, value, time) => read(value, time, time + below(5)),
        });
        let expected = has_order(0, &history.each_ref());
        assert_eq!(check(Register(0), &history).is_ok(), expected);
        verdicts[usize::from(expected)] += 1;
    }
    assert!(verdicts.iter().all(|count| *count > 400), "{verdicts:?}");
}
