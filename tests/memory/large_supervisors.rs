//! The work between two turns of a neighbour does not grow with the children of a supervisor.
//!
//! Work is counted in calls of the allocator, which the lists, maps, starts and ends of children
//! all make. The neighbour is the handler that gives the orders.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::Poll;

use zctor::PoolOf;
use zctor::prelude::*;
use zctor::sim::{Schedule, Sim};

use crate::heap;
use crate::support::alone;

const FEW: usize = 300;
const MANY: usize = 4_000;

#[actor]
enum Member {
    Crash,
    #[reply(())]
    Breed,
}

#[supervisor(strategy = one_for_all, max_restarts = 1)]
enum Few {
    #[child(count = FEW)]
    Member(Member),
}

#[supervisor(strategy = one_for_all, max_restarts = 1)]
enum Many {
    #[child(count = MANY)]
    Member(Member),
}

#[supervisor(strategy = rest_for_one)]
enum Hotel {
    #[child]
    Staff(PoolOf<Member>),
    #[child]
    Host(Member),
    #[child(dynamic, restart = transient)]
    Lodger(Member),
    #[child(dynamic)]
    Visitor(Member),
}

#[derive(Clone)]
struct Crowd {
    size: usize,
    starts: Arc<AtomicUsize>,
}

impl Crowd {
    /// Crashes a child, and waits for so many starts.
    async fn restart_by(&self, child: MemberHandle, starts: usize) {
        self.starts.store(0, SeqCst);
        child.crash().unwrap();
        while self.starts.load(SeqCst) < starts {
            next_turn().await;
        }
    }
}

#[handlers]
impl MemberActor for Crowd {
    fn on_start(&mut self) {
        self.starts.fetch_add(1, SeqCst);
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn breed(&mut self, ctx: &mut Context<Member>) {
        for _ in 0..self.size {
            ctx.spawn_child(Member::child(self.clone())).unwrap();
        }
    }
}

impl FewChildren for Crowd {
    fn member(&mut self, _: &FewHandle, _: usize) -> Child<Member> {
        Member::child(self.clone())
    }
}

impl ManyChildren for Crowd {
    fn member(&mut self, _: &ManyHandle, _: usize) -> Child<Member> {
        Member::child(self.clone())
    }
}

impl HotelChildren for Crowd {
    fn staff(&mut self, _: &HotelHandle) -> Child<PoolOf<Member>> {
        let crowd = self.clone();
        Member::pool_builder(move |_| crowd.clone())
            .size(self.size)
            .child()
    }
    fn host(&mut self, _: &HotelHandle) -> Child<Member> {
        Member::child(self.clone())
    }
    fn lodger(&mut self, _: &HotelHandle) -> Child<Member> {
        Member::child(self.clone())
    }
    fn visitor(&mut self, _: &HotelHandle) -> Child<Member> {
        Member::child(self.clone())
    }
}

async fn next_turn() {
    let mut polled = false;
    poll_fn(|cx| {
        cx.waker().wake_by_ref();
        match std::mem::replace(&mut polled, true) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    })
    .await;
}

/// The most work between two turns, for each phase.
#[derive(Debug, Default)]
struct Gaps(Vec<(&'static str, usize)>);

impl Gaps {
    async fn during<T>(&mut self, phase: &'static str, work: impl Future<Output = T>) -> T {
        let mut work = pin!(async {
            let result = work.await;
            // Memory is freed after the end.
            for _ in 0..100 {
                next_turn().await;
            }
            result
        });
        let (mut most, mut before) = (0, heap::calls());
        let result = poll_fn(|cx| {
            most = most.max(heap::calls() - before);
            let polled = work.as_mut().poll(cx);
            cx.waker().wake_by_ref();
            before = heap::calls();
            polled
        })
        .await;
        self.0.push((phase, most));
        result
    }
}

#[actor]
enum Neighbour {
    #[reply(Gaps)]
    Declared,
    #[reply(Gaps)]
    Others,
    #[reply(Gaps)]
    Sender,
}

#[handlers]
impl NeighbourActor for Crowd {
    async fn declared(&mut self, ctx: &mut Context<Neighbour>) -> Gaps {
        let (system, mut gaps) = (ctx.system(), Gaps::default());
        macro_rules! phases {
            ($supervisor:ident) => {{
                let start = || $supervisor::start(&system, self.clone());
                let all = gaps.during("start", start()).await.unwrap();
                let crash = self.restart_by(all.member(0), self.size);
                gaps.during("restart", crash).await;
                all.member(0).crash().unwrap();
                gaps.during("give up", all.stopped()).await;

                let first = start().await.unwrap().member(0);
                gaps.during("last handle", first.stopped()).await;
            }};
        }
        match self.size {
            FEW => phases!(Few),
            _ => phases!(Many),
        }
        gaps
    }

    async fn others(&mut self, ctx: &mut Context<Neighbour>) -> Gaps {
        let (system, mut gaps) = (ctx.system(), Gaps::default());
        let start = Hotel::start(&system, self.clone());
        let hotel = gaps.during("start of a pool", start).await.unwrap();
        let staff = hotel.staff();
        for (phase, size) in [("shrink", 1), ("grow", self.size)] {
            gaps.during(phase, staff.resize(size)).await.unwrap();
            assert_eq!(staff.len(), size);
        }
        staff.resize(1).await.unwrap();

        for _ in 0..self.size {
            hotel.start_lodger().await.unwrap();
            hotel.start_visitor().await.unwrap();
        }
        let crash = self.restart_by(hotel.host(), 1 + self.size);
        gaps.during("restart of dynamic children", crash).await;
        assert_eq!(hotel.which_children().len(), 2 + self.size);
        hotel.kill();
        gaps.during("kill", hotel.stopped()).await;

        let parent = Member::spawn(&system, self.clone());
        parent.breed().await.unwrap();
        next_turn().await;
        parent.stop();
        gaps.during("stop of spawned children", parent.stopped())
            .await;
        assert_eq!(system.actors().len(), 1);
        gaps
    }

    /// Counts the work of a sender: the bytes for each worker in a resize, then single calls.
    async fn sender(&mut self, ctx: &mut Context<Neighbour>) -> Gaps {
        let (crowd, mut gaps) = (self.clone(), Gaps::default());
        let pool = Member::pool(&ctx.system(), 1, move |_| crowd.clone());
        for (phase, size) in [("grow", self.size), ("shrink", self.size / 2)] {
            let (mut resize, mut bytes) = (pin!(pool.resize(size)), 0);
            let traffic = poll_fn(|cx| {
                let before = heap::bytes_allocated();
                drop(pool.next());
                bytes += heap::bytes_allocated() - before;
                cx.waker().wake_by_ref();
                resize.as_mut().poll(cx)
            });
            traffic.await.unwrap();
            gaps.0.push((phase, bytes / size));
        }

        pool.resize(1).await.unwrap();
        let before = heap::calls();
        assert_eq!(pool.len(), 1);
        gaps.0.push(("old list", heap::calls() - before));

        pool.resize(self.size).await.unwrap();
        assert_eq!(pool.len(), self.size);
        pool.resize(1).await.unwrap();
        gaps.during("last list", async { drop(pool) }).await;
        gaps
    }
}

/// Returns a simulation whose tasks take turns. A real worker has no fixed order: if a busy machine
/// delays it, the driver thread moves its next task to another queue.
pub(crate) fn in_fixed_order() -> Sim {
    let builder = Sim::builder(0).schedule(Schedule::RoundRobin);
    builder.trace(false).quiet().build()
}

fn assert_no_growth(many: usize, phases: fn(NeighbourHandle) -> Gaps) {
    let [few, many] = [FEW, many].map(|size| {
        let sim = in_fixed_order();
        let system = sim.system();
        let starts = Arc::default();
        let gaps = phases(Neighbour::spawn(system, Crowd { size, starts }));
        system.shutdown().wait().unwrap();
        gaps.0
    });
    for ((phase, of_few), (_, of_many)) in few.iter().zip(&many) {
        assert!(*of_many <= 2 * of_few + 100, "{phase}:\n{few:?}\n{many:?}");
    }
}

#[test]
fn more_declared_children_bring_no_more_work_between_turns() {
    alone(30, || {
        assert_no_growth(MANY, |neighbour| neighbour.declared().wait().unwrap());
    });
}

#[test]
fn more_workers_and_dynamic_children_bring_no_more_work_between_turns() {
    alone(30, || {
        assert_no_growth(MANY / 2, |neighbour| neighbour.others().wait().unwrap());
    });
}

#[test]
fn resize_of_a_larger_pool_brings_senders_no_more_work_for_each_worker() {
    alone(30, || {
        assert_no_growth(MANY, |neighbour| neighbour.sender().wait().unwrap());
    });
}
