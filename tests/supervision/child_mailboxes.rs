//! Capacities of children's mailboxes: `#[child(mailbox = 64)]` for declared children, and
//! `.mailbox(64)` for those of `start_child`.

use crate::actors::{Member, MemberActor};
use crate::executors;
use crate::support::{with_causes, within};
use zctor::prelude::*;
use zctor::{ChildError, PoolOf};

const SIX: usize = 6;

#[actor(mailbox = 3, overflow = reject)]
enum Desk {
    Work,
    #[reply(())]
    Ping,
}

struct Clerk;

#[handlers]
impl DeskActor for Clerk {
    async fn work(&mut self) {
        std::future::pending().await
    }
    fn ping(&self) {}
}

struct MemberState;

#[handlers]
impl MemberActor for MemberState {
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn ping(&self) {}
}

#[supervisor]
enum Office {
    #[child]
    Plain(Desk),
    #[child(mailbox = 5, shutdown = brutal)]
    Declared(Desk),
    #[child(mailbox = SIX, count = 2)]
    Several(Desk),
    #[child(mailbox = 7)]
    Limited(Member),
    #[child(mailbox = 8)]
    Pool(PoolOf<Member>),
    #[child(dynamic, mailbox = 9)]
    Visit(Desk, Option<usize>),
}

#[derive(Default)]
struct Floor {
    /// Capacity that the factory of `declared` asks for.
    said: Option<usize>,
}

fn desk(said: Option<usize>) -> Child<Desk> {
    let child = Desk::child(Clerk);
    match said {
        Some(capacity) => child.mailbox(capacity),
        None => child,
    }
}

impl OfficeChildren for Floor {
    fn plain(&mut self, _: &OfficeHandle) -> Child<Desk> {
        desk(None)
    }
    fn declared(&mut self, _: &OfficeHandle) -> Child<Desk> {
        desk(self.said)
    }
    fn several(&mut self, _: &OfficeHandle, _index: usize) -> Child<Desk> {
        desk(None)
    }
    fn limited(&mut self, _: &OfficeHandle) -> Child<Member> {
        Member::child(MemberState)
    }
    fn pool(&mut self, _: &OfficeHandle) -> Child<PoolOf<Member>> {
        Member::pool_builder(|_index| MemberState).size(2).child()
    }
    fn visit(&mut self, _: &OfficeHandle, value: Option<usize>) -> Child<Desk> {
        desk(value)
    }
}

fn quiet() -> System {
    executors::builder().quiet().build().unwrap()
}

#[test]
fn declared_child_has_the_declared_capacity() {
    within(10, || {
        let system = quiet();
        let office = Office::start(&system, Floor::default()).wait().unwrap();
        assert_eq!(office.plain().capacity(), Some(3));
        assert_eq!(office.declared().capacity(), Some(5));
        assert_eq!(office.several(1).capacity(), Some(6));
        assert_eq!(office.limited().capacity(), Some(7));
        let visit = office.start_visit(None).wait().unwrap();
        assert_eq!(visit.capacity(), Some(9));

        // The overflow policy is that of the child's own enum.
        let desk = office.declared();
        desk.work().unwrap();
        while desk.queued() > 0 {
            std::thread::yield_now();
        }
        for _ in 0..5 {
            desk.work().unwrap();
        }
        assert!(desk.work().is_err());
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn capacity_survives_a_restart_and_a_replacement() {
    within(10, || {
        let system = quiet();
        let office = Office::start(&system, Floor::default()).wait().unwrap();
        office.declared().kill();
        office.declared().ping().wait().unwrap();
        assert_eq!(office.declared().capacity(), Some(5));
        office
            .terminate_child(OfficeChild::Declared)
            .wait()
            .unwrap();
        office.restart_child(OfficeChild::Declared).wait().unwrap();
        assert_eq!(office.declared().capacity(), Some(5));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn declared_capacity_of_a_pool_applies_to_each_worker() {
    within(10, || {
        let system = quiet();
        let office = Office::start(&system, Floor::default()).wait().unwrap();
        let pool = office.pool();
        pool.resize(3).wait().unwrap();
        for worker in pool.workers() {
            assert_eq!(worker.capacity(), Some(8));
        }
        office.terminate_child(OfficeChild::Pool).wait().unwrap();
        office.restart_child(OfficeChild::Pool).wait().unwrap();
        assert_eq!(office.pool().next().capacity(), Some(8));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn factory_with_another_capacity_than_declared_is_an_error() {
    within(10, || {
        let system = quiet();
        let same = Office::start(&system, Floor { said: Some(5) }).wait();
        let office = same.unwrap();
        assert_eq!(office.declared().capacity(), Some(5));

        let error = Office::start(&system, Floor { said: Some(64) }).wait();
        let text = with_causes(error.unwrap_err());
        assert!(text.contains("`#[child(mailbox = 64)]`"), "{text}");
        println!("{text}");
        assert!(text.contains("declared"), "{text}");

        let error = office.start_visit(Some(64)).wait().unwrap_err();
        assert!(matches!(error, ChildError::NotStarted { .. }), "{error}");
        let text = with_causes(error);
        assert!(text.contains("`#[child(mailbox = 64)]`"), "{text}");
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn child_of_start_child_has_its_own_capacity() {
    within(10, || {
        let system = quiet();
        let office = Office::start(&system, Floor::default()).wait().unwrap();
        let child = Desk::child_with(|| Clerk).mailbox(11);
        let extra = office.start_child("extra", child).wait().unwrap();
        assert_eq!(extra.capacity(), Some(11));
        extra.kill();
        extra.ping().wait().unwrap();
        assert_eq!(extra.capacity(), Some(11));

        let pool = Member::pool_builder(|_index| MemberState)
            .size(2)
            .mailbox(12);
        let pool = office.start_child("tellers", pool.child()).wait().unwrap();
        assert_eq!(pool.len(), 2);
        for worker in pool.workers() {
            assert_eq!(worker.capacity(), Some(12));
        }
        system.shutdown().wait().unwrap();
    });
}
