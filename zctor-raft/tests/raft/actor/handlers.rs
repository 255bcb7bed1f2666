//! The context, errors and panics of handlers.

use zctor::AskError;
use zctor::test::Probe;
use zctor_raft::HaltKind;

use super::*;
use crate::support::with_causes;

#[test]
fn time_and_random_numbers_agree_on_all_replicas() {
    let world = World::new();
    let replicas = world.journals();
    let late = world.nodes[0].time() + Duration::from_secs(600);
    world.nodes[0].set_time(late);
    let first = world.run(replicas[2].handle().draw()).unwrap();
    world.lead(&replicas[1]);
    let second = world.run(replicas[2].handle().draw()).unwrap();
    assert!(first.0 >= late && second.0 == first.0 && second.1 != first.1);
    world.settle();
    for replica in replicas {
        assert_eq!(
            world.run(replica.handle().local()).unwrap().draws,
            [first, second]
        );
    }
}

#[test]
fn errors_are_replies_and_keep_the_state() {
    let world = World::new();
    let journal = world.journals()[1].handle();
    assert_eq!(world.run(journal.unique(4)).unwrap(), 1);
    let declared = world.run(journal.unique(4)).unwrap_err();
    assert_eq!(declared.to_string(), "4 is taken");
    assert_eq!(declared.into_failed().unwrap(), "4 is taken");
    let other = world.run(journal.parse("x".into())).unwrap_err();
    assert!(matches!(other, AskError::Rejected { .. }));
    let panicked = world.run(journal.at(9)).unwrap_err();
    for (error, cause) in [(other, "invalid digit"), (panicked, "`At` panicked")] {
        assert!(error.to_string().ends_with(" failed"), "{error}");
        assert_says(&with_causes(error), cause);
    }
    assert_eq!(world.run(journal.notes()).unwrap(), [4]);
}

#[test]
fn panic_in_command_stops_replica_and_names_entry() {
    let world = World::new();
    let replica = world
        .start(ALONE, Journal::replicate, Pages::default())
        .unwrap();
    world.run(replica.handle().unique(1)).unwrap();
    world.settle();
    let index = replica.status().applied + 1;
    let error = world.run(replica.handle().remove(5)).unwrap_err();
    assert!(matches!(error, AskError::OutcomeUnknown { .. }), "{error}");
    let halt = world.halt_of(&replica);
    assert_eq!((halt.index(), halt.kind()), (index, HaltKind::Panicked));
    assert_says(&halt, "`Remove` panicked: removal index");
}

#[test]
fn replicated_actor_also_runs_locally_and_as_a_probe() {
    let world = World::new();
    let system = world.nodes[0].system();
    let journal = Journal::spawn(&system, Pages::default());
    assert_eq!(world.run(journal.draw()).unwrap().0, world.nodes[0].time());
    let probe = Probe::<Journal>::new(&system);
    assert!(probe.handle().note(1).is_ok());
}
