//! An error tells whether a command may have been applied.

use zctor_raft::coordination::LeaseError;

use super::*;

/// A later version of `Journal`.
#[actor(replicated)]
#[tag("Journal")]
enum Diary {
    #[reply(())]
    Burn,
    /// The reply is a number in `Journal`.
    #[reply(Vec<String>)]
    Unique(u32),
}

#[actor(replicated)]
enum Other {
    #[reply(())]
    Ping,
}

macro_rules! assert_error {
    ($result:expr, $variant:ident, $maybe:expr) => {
        let error = $result.unwrap_err();
        assert!(matches!(error, AskError::$variant { .. }), "{error:?}");
        assert_eq!(error.may_have_been_handled(), $maybe, "{error:?}");
    };
}

#[test]
fn command_that_cannot_be_encoded_or_decoded_was_not_applied() {
    let world = World::new();
    let journal = world.journals()[1].handle();
    assert_error!(
        world.run(journal.parse("1".repeat(1 << 20))),
        Encoding,
        false
    );
    let unknown = world.run(Diary::connect(&world.clusters[1], "main").burn());
    // Logs and earlier releases have this tag, so it must not change.
    assert_says(
        unknown.as_ref().unwrap_err(),
        ": the leader cannot decode the command: ",
    );
    assert_error!(unknown, Encoding, false);
    let other = Other::connect(&world.clusters[1], "main");
    assert_error!(world.run(other.ping()), Encoding, false);
    assert!(world.run(journal.notes()).unwrap().is_empty());
}

#[test]
fn command_whose_reply_cannot_be_encoded_or_decoded_was_applied() {
    let world = World::with_limits([16 << 20, 1 << 20, 16 << 20]);
    let journal = world.journals()[1].handle();
    assert_error!(world.run(journal.pad(4 << 20)), Encoding, true);
    assert_error!(world.run(journal.pad(2 << 20)), Encoding, true);
    let diary = Diary::connect(&world.clusters[1], "main");
    assert_error!(world.run(diary.unique(5)), Encoding, true);
    assert_eq!(world.run(journal.notes()).unwrap(), [5]);
}

#[test]
fn command_whose_handler_failed_was_applied() {
    let world = World::new();
    let journal = world.journals()[1].handle();
    assert_error!(world.run(journal.parse("x".to_owned())), Rejected, true);
}

#[test]
fn without_quorum_only_an_appended_command_is_in_doubt() {
    let world = World::new();
    let replicas = world.journals();
    let [leader, follower, _] = replicas.each_ref().map(Replica::handle);
    world.run(leader.unique(1)).unwrap();
    world.settle();
    world.sim.system().partition(&world.nodes[..1]);
    world.nodes[2].kill();
    let (appended, refused) = (leader.unique(2).send(), follower.unique(3).send());
    assert_error!(world.run(appended), OutcomeUnknown, true);
    assert_error!(world.run(refused), Unavailable, false);
    // The client does not track which replicas a query has reached.
    assert_error!(world.run(follower.notes()), Unavailable, true);
}

#[test]
fn lease_call_with_invalid_argument_was_not_handled() {
    assert!(!LeaseError::InvalidName(0).may_have_been_handled());
    assert!(!LeaseError::InvalidDuration(Duration::ZERO).may_have_been_handled());
    assert!(LeaseError::Unavailable("no leader".to_owned()).may_have_been_handled());
    assert!(LeaseError::Timeout(Duration::ZERO).may_have_been_handled());
}
