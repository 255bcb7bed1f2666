//! A supervisor that ends between two turns of a plan leaves no actor and no half-changed pool.
//!
//! Each test runs in a handler, and counts the turns of the supervisor. That needs a simulation: if a busy machine
//! delays a real worker, the driver thread takes its next task, and the order of the turns changes.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{self, Poll, Waker};

use crate::actors::{Member, MemberActor};
use crate::support::within;
use zctor::prelude::*;
use zctor::sim::{Schedule, Sim};
use zctor::{Handle, PoolOf};

/// More children than two turns take.
const SIZE: usize = 300;

#[supervisor(strategy = one_for_all)]
enum Team {
    #[child(count = SIZE)]
    Member(Member),
}

#[supervisor]
enum Firm {
    #[child]
    Staff(PoolOf<Member>),
}

/// The indices of the members that have started, in their order.
#[derive(Clone, Default)]
struct Starts(Arc<Mutex<Vec<usize>>>);

impl Starts {
    fn clear(&self) {
        self.0.lock().unwrap().clear();
    }

    fn assert_none_twice(&self) {
        let starts = self.0.lock().unwrap();
        assert!(starts.is_sorted_by(|a, b| a < b), "{starts:?}");
    }

    fn factory(&self) -> impl FnMut(usize) -> Counted + use<> {
        let starts = self.clone();
        move |index| Counted(index, starts.clone())
    }
}

struct Counted(usize, Starts);

#[handlers]
impl MemberActor for Counted {
    fn on_start(&mut self) {
        self.1.0.lock().unwrap().push(self.0);
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn ping(&self) {}
}

impl TeamChildren for Starts {
    fn member(&mut self, _: &TeamHandle, index: usize) -> Child<Member> {
        Member::child(Counted(index, self.clone()))
    }
}

struct Staffing(usize);

impl FirmChildren for Staffing {
    fn staff(&mut self, _: &FirmHandle) -> Child<PoolOf<Member>> {
        let builder = Member::pool_builder(Starts::default().factory());
        builder.size(self.0).child()
    }
}

#[actor]
enum Driver {
    #[reply(())]
    Drive,
}

type Test = fn(System) -> Pin<Box<dyn Future<Output = ()> + Send>>;

struct Driving(Test);

#[handlers]
impl DriverActor for Driving {
    async fn drive(&mut self, ctx: &mut Context<Driver>) {
        self.0(ctx.system()).await;
    }
}

fn drive(test: Test) {
    within(60, move || {
        let sim = Sim::builder(0)
            .schedule(Schedule::RoundRobin)
            .quiet()
            .build();
        let driver = Driver::spawn(sim.system(), Driving(test));
        sim.block_on(async {
            driver.drive().await.unwrap();
            sim.system().shutdown().await.unwrap();
        })
        .unwrap();
    });
}

async fn pass_turns(count: usize) {
    let mut turns = 0..count;
    poll_fn(|cx| {
        cx.waker().wake_by_ref();
        turns.next().map_or(Poll::Ready(()), |_| Poll::Pending)
    })
    .await;
}

/// Gives a command, and does not wait for the answer.
fn order(command: impl IntoFuture) {
    let mut cx = task::Context::from_waker(Waker::noop());
    assert!(pin!(command.into_future()).poll(&mut cx).is_pending());
}

/// Returns numbers of turns: each of the first, in which a plan is prepared, and some later ones.
fn moments() -> impl Iterator<Item = usize> {
    (0..10).chain([13, 16, 20, 50, 130, 300, 700])
}

async fn assert_only_driver_is_left(system: &System, case: usize) {
    pass_turns(10).await;
    assert_eq!(system.actor_count(), 1, "case {case}");
}

async fn end_team(system: System, restarts: bool) {
    for turns in moments() {
        for end in [Handle::stop, Handle::kill] {
            let starts = Starts::default();
            let team = Team::spawn(&system, starts.clone());
            let members: Vec<_> = (0..SIZE).map(|index| team.member(index)).collect();
            if restarts {
                team.started().await.unwrap();
                starts.clear();
                members[0].crash().unwrap();
            }
            pass_turns(turns).await;
            end(&team);
            team.stopped().await;
            assert_only_driver_is_left(&system, turns).await;
            assert!(members.iter().all(|member| !member.is_alive()));
            starts.assert_none_twice();
        }
    }
}

#[test]
fn end_during_start_leaves_no_actor() {
    drive(|system| Box::pin(end_team(system, false)));
}

#[test]
fn end_during_group_restart_leaves_no_actor() {
    drive(|system| Box::pin(end_team(system, true)));
}

async fn end_pool(system: System, from: usize, to: usize) {
    for turns in moments() {
        for end in [Handle::stop, Handle::kill] {
            let starts = Starts::default();
            let pool = Member::pool(&system, from, starts.factory());
            pool.started().await.unwrap();
            order(pool.resize(to));
            pass_turns(turns).await;
            end(pool.actor());
            pool.stopped().await;
            assert_only_driver_is_left(&system, turns).await;
            starts.assert_none_twice();
        }
    }
}

#[test]
fn end_during_growth_leaves_no_actor() {
    drive(|system| Box::pin(end_pool(system, 2, SIZE)));
}

#[test]
fn end_during_shrink_leaves_no_actor() {
    drive(|system| Box::pin(end_pool(system, SIZE, 2)));
}

async fn restart_pool(system: System, from: usize, to: usize) {
    for turns in moments() {
        let firm = Firm::start(&system, Staffing(2)).await.unwrap();
        let pool = firm.staff();
        pool.resize(from).await.unwrap();
        order(pool.resize(to));
        // A resize that has not begun would be left to the next incarnation.
        pass_turns(1 + turns).await;
        let before: Vec<_> = pool.workers().collect();
        pool.actor().kill();
        pass_turns(10 * SIZE).await;
        // A shrink counts from the moment at which handles see it.
        let size = to.max(before.len());
        assert!(turns < 300 || size == to, "the resize has begun");
        assert_eq!(pool.which_children().len(), size, "{turns} turns");
        assert_eq!((pool.len(), system.actor_count()), (size, 3 + size));
        assert!(pool.workers().take(before.len()).eq(before));
        firm.kill();
        firm.stopped().await;
    }
}

#[test]
fn pool_killed_during_growth_restarts_with_all_new_workers() {
    drive(|system| Box::pin(restart_pool(system, 2, SIZE)));
}

#[test]
fn pool_killed_during_shrink_restarts_with_its_listed_workers() {
    drive(|system| Box::pin(restart_pool(system, SIZE, 10)));
}

#[test]
fn first_look_at_a_shrinking_pool_shows_the_old_or_new_size() {
    async fn test(system: System) {
        let mut sizes = Vec::new();
        for turns in 0..10 {
            let pool = Member::pool(&system, SIZE, Starts::default().factory());
            pool.started().await.unwrap();
            order(pool.resize(10));
            pass_turns(turns).await;
            sizes.push(pool.len());
        }
        sizes.sort_unstable();
        sizes.dedup();
        assert_eq!(sizes, [10, SIZE]);
    }
    drive(|system| Box::pin(test(system)));
}

#[test]
fn first_look_at_a_starting_pool_shows_one_worker_or_all() {
    async fn test(system: System) {
        let mut sizes = Vec::new();
        for turns in 0..10 {
            let firm = Firm::spawn(&system, Staffing(SIZE));
            pass_turns(turns).await;
            sizes.push(firm.staff().len());
        }
        sizes.sort_unstable();
        sizes.dedup();
        assert_eq!(sizes, [1, SIZE]);
    }
    drive(|system| Box::pin(test(system)));
}

#[supervisor]
enum Inn {
    #[child(dynamic, restart = transient)]
    Guest(Member, usize),
    Crash,
}

struct Keeper;

impl InnChildren for Keeper {
    fn guest(&mut self, inn: &InnHandle, commands: usize) -> Child<Member> {
        Member::child(Failing(inn.clone(), commands))
    }
}

#[handlers]
impl InnActor for Keeper {
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

/// A child that fails to start. Its commands use up a part of the supervisor's last turn.
struct Failing(InnHandle, usize);

#[handlers]
impl MemberActor for Failing {
    fn on_start(&mut self) -> Result<(), Failure> {
        for _ in 0..self.1 {
            order(self.0.delete_child(InnChild::Guest(self.0.id())));
        }
        self.0.crash().unwrap();
        Err(Failure::msg("on purpose"))
    }
    fn crash(&mut self) {}
    fn ping(&self) {}
}

#[test]
fn child_forgotten_in_the_last_turn_of_its_supervisor_ends() {
    async fn test(system: System) {
        for commands in 0..SIZE {
            let inn = Inn::start(&system, Keeper).await.unwrap();
            order(inn.start_guest(commands));
            let guest = inn.guests().remove(0);
            inn.stopped().await;
            assert_only_driver_is_left(&system, commands).await;
            assert!(!guest.is_alive());
        }
    }
    drive(|system| Box::pin(test(system)));
}
