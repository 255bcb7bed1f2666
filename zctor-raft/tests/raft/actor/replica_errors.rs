//! The error of a replica offers its cause, and tells whether the call may have had an effect.

use std::error::Error;
use std::io;
use std::sync::Arc;

use zctor_raft::StorageError;

use super::*;

#[test]
fn call_refused_on_this_node_was_not_handled() {
    let world = World::new();
    let start = || world.start(ALONE, Journal::replicate, Pages::default());
    let _running = start().unwrap();
    let config = Config::new(["a"], Storage::memory());
    let second = Journal::replicate(&world.clusters[0], "main", config, Pages::default());
    assert!(!world.run(second).unwrap_err().may_have_been_handled());
    assert!(ReplicaError::Stopped.may_have_been_handled());
}

#[test]
fn storage_error_offers_its_causes_and_shows_them_once() {
    let error = ReplicaError::from(StorageError::Io {
        path: "log".into(),
        error: Arc::new(io::ErrorKind::PermissionDenied.into()),
    });
    let storage = error.source().unwrap();
    assert!(storage.is::<StorageError>());
    let cause = storage.source().unwrap().downcast_ref::<io::Error>();
    assert_eq!(cause.unwrap().kind(), io::ErrorKind::PermissionDenied);
    let text = error.to_string();
    assert_eq!(format!("{:?}", Failure::from(error)), text);
}

#[test]
fn halt_is_the_source_of_a_stopped_replica() {
    let world = World::new();
    let replica = world
        .start(ALONE, Journal::replicate, Pages::default())
        .unwrap();
    let _panics = replica.handle().remove(9).send();
    let error = world.run(replica.stopped()).unwrap_err();
    assert!(error.source().unwrap().is::<Halt>());
}
