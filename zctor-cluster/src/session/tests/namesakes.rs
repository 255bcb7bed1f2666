//! The join of a node whose link lets a namesake listen at the same address.

use std::time::Duration;

use crate::link::{LinkError, LinkErrorKind};
use crate::session::fuzz::hello;
use crate::session::{Action, End, Event, JoinError, Membership};

const DEADLINE: Duration = Duration::from_secs(10);

/// Returns a node that dials its own address on lane 1, and any other seed on lane 2.
fn dialing(seeds: &[String]) -> Membership {
    let mut node = Membership::new(hello("a", 1), seeds, DEADLINE);
    node.look_for_namesake();
    assert_eq!(result(&mut node, Duration::ZERO), None);
    node
}

fn result(node: &mut Membership, now: Duration) -> Option<Result<(), JoinError>> {
    node.tick(now);
    std::iter::from_fn(|| node.next_action()).find_map(|action| match action {
        Action::Joined(result) => Some(result),
        _ => None,
    })
}

#[test]
fn join_timeout_does_not_end_the_wait_for_a_namesake() {
    for (end, joins) in [
        (End::SameName, false),
        (End::NoAnswer, true),
        (End::Itself, true),
    ] {
        let mut node = dialing(&[]);
        assert_eq!(result(&mut node, DEADLINE), None);
        assert_eq!(node.deadline(), None, "a past deadline would spin");
        node.event(DEADLINE, 1, Event::Ended(end));
        assert_eq!(result(&mut node, DEADLINE).unwrap().is_ok(), joins);
    }
}

#[test]
fn welcome_of_a_seed_does_not_end_the_wait_for_a_namesake() {
    let mut node = dialing(&["a:1".into(), "b:1".into()]);
    node.event(Duration::ZERO, 2, Event::Greeted(hello("b", 2)));
    node.event(Duration::ZERO, 2, Event::Peers(Vec::new()));
    assert_eq!(result(&mut node, Duration::ZERO), None);
    assert_eq!(result(&mut node, DEADLINE / 2), None);
    node.event(DEADLINE / 2, 1, Event::Ended(End::NoAnswer));
    assert_eq!(result(&mut node, DEADLINE / 2), Some(Ok(())));
}

#[test]
fn broken_dial_of_the_own_address_is_repeated() {
    let mut node = dialing(&[]);
    let lost = End::Link(LinkError::new(LinkErrorKind::Lost, "no server"));
    node.event(Duration::ZERO, 1, Event::Ended(lost));
    assert_eq!(result(&mut node, DEADLINE / 2), None);
    assert_eq!(result(&mut node, DEADLINE), None);
    node.event(DEADLINE, 2, Event::Ended(End::SameName));
    assert!(matches!(
        result(&mut node, DEADLINE),
        Some(Err(JoinError::NameTaken { .. }))
    ));
}
