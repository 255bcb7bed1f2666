//! Children with `stops_concurrently`, and the stop order without it. Times are virtual.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::ExitReason;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::{ChildState, Restart};

use crate::counters::quiet;
use crate::support::{rounds, within};

const MS: Duration = Duration::from_millis(1);
const HOUR: Duration = Duration::from_secs(3600);

/// The numbers of the children whose `on_stop` has returned, in that order.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<usize>>>);

impl Log {
    fn all(&self) -> Vec<usize> {
        self.0.lock().unwrap().clone()
    }

    /// Returns a state whose `on_stop` takes 5 ms.
    fn state(&self, number: usize) -> SessionState {
        let log = self.clone();
        SessionState { number, log }
    }

    fn child(&self, number: usize) -> Child<Session> {
        Session::child(self.state(number))
    }

    fn concurrent(&self, count: usize) -> Vec<Child<Session>> {
        Vec::from_iter((0..count).map(|number| self.child(number).stops_concurrently()))
    }
}

#[actor]
enum Session {
    Sleep(Duration),
    Crash,
    #[reply(Vec<SessionHandle>)]
    Adopt(Vec<Child<Session>>),
}

#[derive(Clone)]
struct SessionState {
    number: usize,
    log: Log,
}

#[handlers]
impl SessionActor for SessionState {
    async fn sleep(&mut self, value: Duration, ctx: &mut Context<Session>) {
        ctx.system().sleep(value).await;
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn adopt(
        &mut self,
        value: Vec<Child<Session>>,
        ctx: &mut Context<Session>,
    ) -> Vec<SessionHandle> {
        let spawn = |child| ctx.spawn_child(child).unwrap();
        value.into_iter().map(spawn).collect()
    }
    async fn on_stop(&mut self, ctx: &mut Context<Session>) {
        ctx.system().sleep(5 * MS).await;
        self.log.0.lock().unwrap().push(self.number);
    }
}

fn simulation(seed: u64) -> Sim {
    Sim::builder(seed).trace(false).quiet().build()
}

/// Returns a parent and its children.
fn family(system: &System, children: Vec<Child<Session>>) -> (SessionHandle, Vec<SessionHandle>) {
    let parent = Session::spawn(system, Log::default().state(0));
    let children = parent.adopt(children).wait().unwrap();
    (parent, children)
}

/// Stops a parent. Returns the time that its children need, after its own `on_stop`.
fn stop_time(sim: &Sim, parent: &SessionHandle) -> Duration {
    let before = sim.elapsed();
    parent.stop();
    parent.stopped().wait().unwrap();
    sim.elapsed() - before - 5 * MS
}

#[test]
fn three_thousand_concurrent_children_stop_in_the_time_of_one() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let (parent, children) = family(sim.system(), log.concurrent(3_000));
        assert_eq!(stop_time(&sim, &parent), 5 * MS);
        assert_eq!(log.all().len(), 3_000);
        assert!(children.iter().all(|child| !child.is_alive()));
    });
}

#[test]
fn children_stop_one_by_one_in_reverse_by_default() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let children = (0..3_000).map(|number| log.child(number)).collect();
        let (parent, _) = family(sim.system(), children);
        assert_eq!(stop_time(&sim, &parent), 15_000 * MS);
        assert_eq!(log.all(), Vec::from_iter((0..3_000).rev()));
    });
}

#[test]
fn child_without_the_option_keeps_its_position_unless_it_has_exited() {
    within(30, || {
        for (seed, has_exited) in (0..rounds(200)).zip([false, true].into_iter().cycle()) {
            let (sim, log) = (simulation(seed), Log::default());
            let mut children = log.concurrent(6);
            children[0] = log.child(0);
            children[3] = log.child(3);
            let (parent, children) = family(sim.system(), children);
            if has_exited {
                children[3].kill();
                assert_eq!(stop_time(&sim, &parent), 10 * MS);
                assert_eq!(log.all()[4], 0);
            } else {
                assert_eq!(stop_time(&sim, &parent), 20 * MS);
                let order = log.all();
                assert!(
                    matches!(order[..], [4 | 5, 4 | 5, 3, 1 | 2, 1 | 2, 0]),
                    "{order:?}"
                );
            }
        }
    });
}

#[test]
fn each_concurrent_child_is_killed_at_its_own_timeout() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let timeouts = [300 * MS, 100 * MS, 400 * MS, 200 * MS];
        let children = log.concurrent(4).into_iter().zip(timeouts);
        let children = children.map(|(child, timeout)| child.shutdown(timeout));
        let (parent, children) = family(sim.system(), children.collect());
        for (child, busy) in children.iter().zip([HOUR, HOUR, 250 * MS, HOUR]) {
            child.sleep(busy).unwrap();
        }
        parent.crash().unwrap();
        for (index, at, is_killed) in [(1, 100, true), (3, 200, true), (2, 255, false)] {
            let reason = children[index].stopped().wait().unwrap();
            assert_eq!(matches!(reason, ExitReason::Killed), is_killed);
            assert_eq!(sim.elapsed(), at * MS);
        }
        parent.stopped().wait().unwrap();
        assert_eq!((sim.elapsed(), log.all()), (300 * MS, vec![2]));
    });
}

#[test]
fn killed_parent_stops_its_children_concurrently() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let (parent, _) = family(sim.system(), log.concurrent(300));
        parent.kill();
        parent.stopped().wait().unwrap();
        assert_eq!((sim.elapsed(), log.all().len()), (5 * MS, 300));
    });
}

#[test]
fn stop_and_shutdown_on_threads_run_every_on_stop_once() {
    within(30, || {
        let (system, log) = (quiet(), Log::default());
        let (stopped, _) = family(&system, log.concurrent(1_000));
        let _running = family(&system, log.concurrent(1_000));
        stopped.stop();
        stopped.stopped().wait().unwrap();
        assert_eq!(log.all().len(), 1_000);
        system.shutdown().wait().unwrap();
        assert_eq!(log.all().len(), 2_000);
    });
}

#[supervisor(strategy = rest_for_one)]
enum Site {
    #[child]
    Front(Session),
    #[child(count = 20)]
    Shard(Session),
    #[child(dynamic)]
    Visit(Session),
}

struct SiteState(Log);

impl SiteChildren for SiteState {
    fn front(&mut self, _: &SiteHandle) -> Child<Session> {
        self.0.child(0)
    }
    fn shard(&mut self, _: &SiteHandle, _: usize) -> Child<Session> {
        self.0.child(1).stops_concurrently()
    }
    fn visit(&mut self, _: &SiteHandle) -> Child<Session> {
        self.0.child(2)
    }
}

fn site(sim: &Sim, log: &Log) -> SiteHandle {
    let site = Site::start(sim.system(), SiteState(log.clone()));
    site.wait().unwrap()
}

#[test]
fn restarted_parent_starts_after_its_concurrent_children_have_exited() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let site = site(&sim, &Log::default());
        let last = site.shard(19);
        last.adopt(log.concurrent(300)).wait().unwrap();
        for round in 1..=2 {
            last.crash().unwrap();
            last.adopt(log.concurrent(300)).wait().unwrap();
            assert_eq!(sim.elapsed(), round * 5 * MS);
            assert_eq!(log.all().len(), round as usize * 300);
        }
    });
}

#[test]
fn kill_of_the_supervisor_ends_a_concurrent_stop_immediately() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let site = site(&sim, &Log::default());
        let children = site.front().adopt(log.concurrent(300)).wait().unwrap();
        children.iter().for_each(|it| it.sleep(HOUR).unwrap());
        site.front().crash().unwrap();
        sim.advance(MS);
        site.kill();
        site.stopped().wait().unwrap();
        assert_eq!((sim.elapsed(), log.all()), (MS, vec![]));
        assert_eq!(sim.system().actor_count(), 0);
    });
}

#[test]
fn workers_of_a_pool_stop_concurrently_without_the_option() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let pool = Session::pool(sim.system(), 300, move |index| log.state(index));
        pool.stop();
        pool.stopped().wait().unwrap();
        assert_eq!(sim.elapsed(), 5 * MS);
    });
}

#[test]
fn dynamic_children_need_no_option_and_those_of_start_child_do() {
    within(30, || {
        for (is_concurrent, steps) in [(true, 1), (false, 20)] {
            let (sim, log) = (simulation(0), Log::default());
            let site = site(&sim, &log);
            for number in 0..20 {
                site.start_visit().wait().unwrap();
                let child = match is_concurrent {
                    true => log.child(3).stops_concurrently(),
                    false => log.child(3),
                };
                site.start_child(format!("{number}"), child).wait().unwrap();
            }
            site.stop();
            site.stopped().wait().unwrap();
            // The visits, the shards and the front take one step each.
            assert_eq!(sim.elapsed(), (steps + 3) * 5 * MS);
            let expected = [vec![3; 20], vec![2; 20], vec![1; 20], vec![0]];
            assert_eq!(log.all(), expected.concat());
        }
    });
}

#[test]
fn group_restart_stops_concurrent_children_together() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let site = site(&sim, &log);
        for (number, child) in log.concurrent(20).into_iter().enumerate() {
            site.start_child(format!("{number}"), child).wait().unwrap();
        }
        site.front().crash().unwrap();
        sim.advance(7 * MS);
        site.shard(3).adopt(Vec::new()).wait().unwrap();
        assert_eq!((sim.elapsed(), log.all().len()), (10 * MS, 40));
        sim.run_until_idle();
        // The children of `start_child` were temporary.
        assert_eq!(site.count_children().active(), 21);
        assert_eq!(site.count_children().specs(), 21);
    });
}

#[test]
fn transient_concurrent_child_can_be_restarted_after_a_normal_exit() {
    within(30, || {
        let (sim, log) = (simulation(0), Log::default());
        let site = site(&sim, &log);
        let child = Session::child_with(move || log.state(3)).restart(Restart::Transient);
        let started = site.start_child("extra", child.stops_concurrently());
        started.wait().unwrap().stop();
        sim.advance(10 * MS);
        assert_eq!(site.which_children()[21].state(), ChildState::Stopped);
        site.restart_child("extra").wait().unwrap();
    });
}
