//! Asks beside a supervisor of many children. With several workers, another one answers them.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor::prelude::*;

use crate::work::{Phase, latency};

const CHILDREN: usize = 100_000;

#[actor]
enum Member {
    Crash,
}

#[supervisor(strategy = one_for_all)]
enum Crowd {
    #[child(count = CHILDREN)]
    Member(Member),
}

#[derive(Clone, Default)]
struct Counts {
    starts: Arc<AtomicUsize>,
    stops: Arc<AtomicUsize>,
}

#[handlers]
impl MemberActor for Counts {
    fn on_start(&mut self) {
        self.starts.fetch_add(1, Relaxed);
    }
    fn on_stop(&mut self) {
        self.stops.fetch_add(1, Relaxed);
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

impl CrowdChildren for Counts {
    fn member(&mut self, _: &CrowdHandle, _: usize) -> Child<Member> {
        Member::child(self.clone())
    }
}

/// Returns the times of the asks that are made, one after the other, during `phase`.
pub fn times(system: &System, phase: Phase, ask: impl Fn() -> u64) -> Vec<Duration> {
    let counts = Counts::default();
    let start = || {
        Crowd::start(system, counts.clone())
            .wait()
            .expect("it starts")
    };
    let (crowd, starting) = during(&ask, start);
    assert_eq!(counts.starts.load(Relaxed), CHILDREN);
    crowd.detach();
    let restart = || {
        crowd.member(0).crash().expect("the child lives");
        while counts.starts.load(Relaxed) < 2 * CHILDREN {
            std::thread::sleep(Duration::from_millis(5));
        }
        assert_eq!(counts.stops.load(Relaxed), CHILDREN - 1);
    };
    let stop = || {
        crowd.stop();
        crowd.stopped().wait().expect("it stops");
        assert_eq!(counts.stops.load(Relaxed), CHILDREN);
    };
    match phase {
        Phase::Start => starting,
        Phase::Restart => during(&ask, restart).1,
        Phase::Stop => during(&ask, stop).1,
    }
}

fn during<T: Send>(ask: impl Fn() -> u64, work: impl FnOnce() -> T + Send) -> (T, Vec<Duration>) {
    std::thread::scope(|scope| {
        let (work, mut times) = (scope.spawn(work), Vec::new());
        while !work.is_finished() {
            times.push(latency::of_call(&ask));
        }
        // The supervisor may still be busy after it has reported.
        times.push(latency::of_call(&ask));
        (work.join().expect("the phase ends"), times)
    })
}
