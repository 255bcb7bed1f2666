//! The order, the errors and the end of a handle.

use zctor::sending::Undelivered;
use zctor::{AskError, ExitReason};

use super::*;

#[test]
fn tells_keep_their_order_across_a_frozen_leader() {
    let world = World::new();
    let journal = world.journals()[2].handle();
    for note in 0..200 {
        journal.note(note).unwrap();
        world.sim.advance(Duration::from_micros(200));
        if note == 100 {
            world.nodes[0].freeze();
        }
    }
    assert_eq!(world.run(journal.notes()).unwrap(), Vec::from_iter(0..200));
}

#[test]
fn without_quorum_errors_tell_unknown_from_not_applied() {
    let world = World::new();
    let replicas = world.journals();
    let [leader, follower, _] = replicas.each_ref().map(Replica::handle);
    world.run(leader.unique(1)).unwrap();
    world.settle();
    world.sim.system().partition(&world.nodes[..1]);
    world.nodes[2].kill();
    let (appended, refused) = (leader.unique(2).send(), follower.unique(3).send());
    assert_eq!(world.run(follower.local()).unwrap().notes, [1]);
    assert!(matches!(
        world.run(appended),
        Err(AskError::OutcomeUnknown { .. })
    ));
    assert!(matches!(
        world.run(refused),
        Err(AskError::Unavailable { .. })
    ));
    world.sim.system().heal();
    world.run(leader.unique(4)).unwrap();
    let notes = world.run(follower.notes()).unwrap();
    assert!(notes == [1, 2, 4] || notes == [1, 4], "{notes:?}");
}

#[test]
fn node_without_replica_finds_a_group_that_starts_later() {
    let world = World::new();
    let journal = Journal::connect(&world.clusters[1], "main");
    let dropped = journal.unique(1).timeout(Duration::from_secs(1));
    assert!(world.run(dropped).unwrap_err().is_timeout());
    let kept = journal.unique(2).send();
    world
        .start(ALONE, Journal::replicate, Pages::default())
        .unwrap();
    assert_eq!(world.run(kept).unwrap(), 1);
    assert_eq!(world.run(journal.local()).unwrap().notes, [2]);
}

#[test]
fn wrong_name_fails_asks_and_reports_lost_tells() {
    let world = World::new();
    let journal = Journal::connect(&world.clusters[1], "mian");
    journal.note(1).unwrap();
    assert_says(&world.run(journal.notes()).unwrap_err(), "check the name");
    assert_eq!(journal.note(2).unwrap_err().reason(), Undelivered::Lost);
}

#[test]
fn dropped_or_stopped_handle_still_sends_its_tells() {
    let world = World::new();
    let other = world.journals()[0].handle();
    Journal::connect(&world.clusters[1], "main")
        .note(1)
        .unwrap();
    world.settle();
    let journal = Journal::connect(&world.clusters[1], "main");
    journal.note(2).unwrap();
    journal.stop();
    assert!(matches!(world.run(journal.stopped()), ExitReason::Normal));
    assert!(world.run(journal.notes()).unwrap_err().is_stopped());
    assert_eq!(world.run(other.notes()).unwrap(), [1, 2]);
}

#[test]
fn end_of_the_system_answers_open_asks() {
    let world = World::new();
    let ask = Journal::connect(&world.clusters[1], "main")
        .unique(1)
        .send();
    world.settle();
    world.nodes[1].kill();
    assert!(matches!(world.run(ask), Err(AskError::Unavailable { .. })));
}

#[test]
fn handles_and_large_values_are_refused_with_the_reason() {
    let world = World::new();
    let journal = world.journals()[1].handle();
    assert_says(
        &journal.introduce(journal.clone()).unwrap_err(),
        "stores the name",
    );
    assert_says(
        &world.run(journal.parse("1".repeat(1 << 20))).unwrap_err(),
        "the limit is 1048576",
    );
    assert_says(
        &world.run(journal.pad(4 << 20)).unwrap_err(),
        "was handled, but its reply has",
    );
    assert_eq!(world.run(journal.pad(3 << 20)).unwrap().len(), 3 << 20);
}

#[test]
fn changes_wake_a_watcher_on_a_follower_until_it_stops() {
    let world = World::new();
    let [leader, follower, _] = world.journals();
    let mut changes = follower.changes();
    leader.handle().note(1).unwrap();
    assert!(world.run(changes.next()).is_some());
    assert_eq!(world.run(follower.handle().local()).unwrap().notes, [1]);
    world.run(follower.stop()).unwrap();
    assert_eq!(world.run(changes.next()), None);
}

#[actor(replicated, mailbox = 2)]
enum Stack<T> {
    Push(T),
    #[query]
    #[reply(usize)]
    Height,
}

#[handlers]
impl<T: Send + 'static> StackActor<T> for Vec<T> {
    fn push(&mut self, value: T) {
        Vec::push(self, value);
    }

    fn height(&self) -> usize {
        self.len()
    }
}

#[test]
fn bounded_handle_makes_senders_wait() {
    let world = World::new();
    let stack = Stack::<u8>::connect(&world.clusters[1], "main");
    assert_eq!(
        [1, 2, 3].map(|it| stack.push(it).try_now().is_ok()),
        [true, true, false]
    );
    world
        .start(ALONE, Stack::<u8>::replicate, Vec::new())
        .unwrap();
    for value in 3..=9 {
        world.run(stack.push(value)).unwrap();
    }
    assert_eq!(world.run(stack.height()).unwrap(), 9);
}

#[test]
fn handle_of_another_enum_is_refused() {
    let world = World::new();
    world
        .start(ALONE, Stack::<u8>::replicate, Vec::new())
        .unwrap();
    let journal = Journal::connect(&world.clusters[1], "main");
    assert_says(
        &world.run(journal.unique(1)).unwrap_err(),
        "a `Stack`, not a `Journal`",
    );
    assert_says(
        &world.run(journal.notes()).unwrap_err(),
        "a `Stack`, not a `Journal`",
    );
}

#[test]
fn replies_beyond_either_message_limit_leave_the_handle_usable() {
    for limits in [
        [64 << 10, 16 << 20, 16 << 20],
        [16 << 20, 64 << 10, 16 << 20],
    ] {
        let world = World::with_limits(limits);
        world
            .start(ALONE, Journal::replicate, Pages::default())
            .unwrap();
        let journal = Journal::connect(&world.clusters[1], "main");
        assert_says(
            &world.run(journal.pad(100 << 10)).unwrap_err(),
            "raise `message_limit`",
        );
        for ask in [10 << 10; 30].map(|size| journal.pad(size).send()) {
            assert_eq!(world.run(ask).unwrap().len(), 10 << 10);
        }
    }
}

#[test]
fn tell_whose_handler_fails_is_not_lost() {
    let world = World::new();
    let journal = world.journals()[1].handle();
    assert!(journal.tell(Journal::Parse("x".into())).is_ok());
    world.settle();
    journal.note(1).unwrap();
    assert_eq!(world.run(journal.notes()).unwrap(), [1]);
}

#[test]
fn long_timeout_outlasts_an_outage_that_fails_other_asks() {
    let world = World::new();
    let journal = world.journals()[0].handle();
    world.run(journal.unique(1)).unwrap();
    world.sim.system().partition(&world.nodes[..1]);
    let ask = |value, seconds| {
        journal
            .unique(value)
            .timeout(Duration::from_secs(seconds))
            .send()
    };
    let (long, plain, short) = (ask(2, 200), journal.unique(3).send(), ask(4, 40));
    let query = journal.at(1).timeout(Duration::from_secs(200)).send();
    let unbounded = ask(5, u64::MAX);
    assert_says(&world.run(plain).unwrap_err(), "no answer for 30s");
    assert_says(&world.run(unbounded).unwrap_err(), "no answer for 30s");
    assert!(world.run(short).unwrap_err().is_timeout());
    world.sim.system().heal();
    assert_eq!(world.run(long).unwrap(), 2);
    assert_eq!(world.run(query).unwrap(), 2);
}

#[test]
fn leaving_the_cluster_ends_handle_and_open_asks() {
    let world = World::new();
    let journal = Journal::connect(&world.clusters[1], "main");
    let ask = journal.unique(1).send();
    world.run(world.clusters[1].leave()).unwrap();
    assert_says(&world.run(ask).unwrap_err(), "has left the cluster");
    assert!(matches!(
        world.run(journal.stopped()),
        ExitReason::NodeLeft(_)
    ));
    assert_says(&world.run(journal.notes()).unwrap_err(), "left");
}
