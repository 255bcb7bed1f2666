//! Explorations: three nodes share and cancel jobs, while commits fail, and nodes are killed, frozen and replaced.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use zctor::sim::{Schedule, Sim, SimSystem};

use super::crew::{Crew, NAMES};
use crate::nodes::fleet::Fleet;
use crate::support::{rounds, within};
use crate::workflows::planner::{Plan, Settings};
use crate::workflows::workshop::{Attempt, End};
use crate::{MINUTE, MS, SECOND};

const PLANNERS: [&str; 4] = ["p", "q", "r", "s"];
const MAX_ATTEMPTS: u32 = 3;
const SLOTS: usize = 3;
const TOTAL: usize = 5;
const RATE: u32 = 4;

/// The time for a takeover, and for the next poll.
const RECOVERY: Duration = Duration::from_secs(12);
/// In calm times, no job waits so long beside a free slot.
const PATIENCE: Duration = Duration::from_millis(1_500);

#[derive(Clone, Copy, PartialEq)]
enum Limit {
    None,
    Total,
    Rate,
}

struct Run {
    crew: Crew,
    limit: Limit,
    /// By their tags, each with its deadline.
    jobs: Vec<(End, Option<Duration>)>,
    cancelled: Vec<u32>,
    /// The tags whose calls have succeeded, and when.
    stored: Arc<Mutex<BTreeMap<u32, SystemTime>>>,
}

impl Run {
    fn pick<T: Copy>(&self, all: &[T]) -> T {
        all[self.crew.fleet.sim.random() as usize % all.len()]
    }

    fn now(&self) -> SystemTime {
        self.crew.fleet.sim.node("a").time()
    }

    async fn add_jobs(&mut self) {
        let first = self.jobs.len() as u32;
        let (tags, mut plans) = (first..first + self.pick(&[1, 1, 2, 8]), Vec::new());
        let mut cancellation = None;
        for tag in tags.clone() {
            let flaky = End::FailAtFirst(1, self.pick(&[None, Some(SECOND)]));
            let end = self.pick(&[
                End::Reply,
                End::Reply,
                End::Reply,
                End::Decline,
                End::Fail,
                flaky,
            ]);
            let time = self.pick(&[0, 30, 30, 700, 4_000]) * MS;
            let within = self.pick(&[None, None, None, Some(300 * MS), Some(3 * SECOND)]);
            self.jobs.push((end, within));
            if tag == first && within.is_none() && self.pick(&[true, false]) {
                // It comes at about the end of the job.
                cancellation =
                    Some((time + self.pick(&[0, 6, 9, 10, 12]) * MS).saturating_sub(10 * MS));
                self.cancelled.push(tag);
                plans.push(Plan::Named(tag.to_string(), tag, time, end));
            } else {
                plans.push(Plan::Job(tag, time, end, within));
            }
        }
        let (fleet, name) = (&self.crew.fleet, self.pick(&NAMES));
        let planner = self.crew.planners[name].get(self.pick(&PLANNERS));
        let call = planner.r#do(plans);
        let (stored, system) = (Arc::clone(&self.stored), fleet.system(name));
        drop(fleet.sim.node(name).spawn(async move {
            if call.await.is_ok() {
                stored
                    .lock()
                    .unwrap()
                    .extend(tags.map(|tag| (tag, system.time())));
            }
            if let Some(delay) = cancellation {
                system.sleep(delay).await;
                drop(planner.r#do(vec![Plan::Cancel(first.to_string())]).await);
            }
        }));
        fleet.sleep(self.pick(&[2, 6, 50, 400, 2_000]) * MS).await;
    }

    async fn make_trouble(&mut self) {
        let (name, fleet) = (self.pick(&NAMES), self.crew.fleet.clone());
        let (node, time) = (fleet.sim.node(name), self.pick(&[SECOND, 8 * SECOND]));
        let trouble = self.pick(&[0, 0, 1, 1, 2, 3, 4]);
        println!("{:?}: trouble {trouble} for {name}", self.now());
        match trouble {
            0 => {
                node.kill();
                self.crew.start(name).await;
            }
            1 => self.crew.deploy(name).await,
            2 => {
                node.freeze();
                fleet.sleep(time).await;
                node.thaw();
            }
            3 => {
                fleet.database.set_cut_off(name, true);
                fleet.sleep(time).await;
                fleet.database.set_cut_off(name, false);
            }
            _ => {
                fleet.database.set_down(true);
                fleet.sleep(time).await;
                fleet.database.set_down(false);
            }
        }
    }

    async fn check_outcomes(&self) {
        let mut outcomes = BTreeMap::<u32, String>::new();
        for key in PLANNERS {
            for line in self.crew.planners["a"].get(key).outcomes().await.unwrap() {
                let (tag, text) = line.split_once(": ").unwrap();
                let earlier = outcomes.insert(tag.parse().unwrap(), text.to_owned());
                assert_eq!(earlier, None, "a second outcome: {line}");
            }
        }
        assert!(outcomes.len() > 10, "too little has happened");
        for (tag, (end, within)) in (0..).zip(&self.jobs) {
            let attempts = self.crew.site.attempts_of(tag);
            let finished = attempts.iter().filter(|it| it.has_finished).count();
            let is_true = match outcomes.get(&tag) {
                None => attempts.is_empty() && !self.stored.lock().unwrap().contains_key(&tag),
                Some(text) if *text == tag.to_string() => {
                    finished > 0 && !matches!(end, End::Fail | End::Decline)
                }
                Some(text) if text.contains("declined") => finished > 0 && *end == End::Decline,
                Some(text) if text.contains("it was cancelled") => {
                    self.cancelled.contains(&tag)
                        && (attempts.is_empty() || text.contains("may have begun"))
                }
                Some(text) if text.contains("before its first attempt") => {
                    within.is_some() && attempts.is_empty()
                }
                // The database can refuse a result, which is a failed attempt.
                Some(text) if text.contains("on purpose") => within.is_some() || finished >= 2,
                Some(text) if text.contains("each of its last") => attempts.len() > 3,
                Some(_) => {
                    within.is_some() || *end == End::Fail && finished >= MAX_ATTEMPTS as usize
                }
            };
            assert!(
                is_true,
                "{tag} ({end:?}, {within:?}) has {:?} after {attempts:?}",
                outcomes.get(&tag)
            );
        }
    }

    fn check_limits(&self) {
        let attempts = self.crew.site.attempts();
        for attempt in &attempts {
            let beside = || attempt.beside.iter().map(|it| &attempts[*it]);
            assert!(beside().filter(|it| it.node == attempt.node).count() < SLOTS);
            let twin = beside().find(|it| it.tag == attempt.tag);
            assert!(twin.is_none(), "{attempt:?} runs beside {twin:?}");
            assert!(
                self.limit != Limit::Total || beside().count() < TOTAL,
                "{attempt:?} exceeds the total"
            );
        }
        if self.limit == Limit::Rate {
            // On each node, a hanging commit or a freeze can delay a start that the store has counted.
            let most = self.crew.site.most_starts(SECOND);
            assert!(
                most <= RATE as usize + NAMES.len(),
                "{most} starts in a second"
            );
        }
    }

    /// Returns true if the node could start a job throughout this period.
    fn is_free(&self, attempts: &[Attempt], node: &str, period: &Range<SystemTime>) -> bool {
        let running = || {
            attempts
                .iter()
                .filter(|it| it.began < period.end && it.ended > Some(period.start))
        };
        running().filter(|it| it.node == node).count() < SLOTS
            && match self.limit {
                Limit::None => true,
                Limit::Total => running().count() < TOTAL,
                Limit::Rate => running().filter(|it| it.began > period.start).count() < 2,
            }
    }

    fn check_waits(&self, calm: SystemTime) {
        let attempts = self.crew.site.attempts();
        for (tag, stored) in &*self.stored.lock().unwrap() {
            let (mut due, mut has_failed) = (*stored, false);
            // Later attempts may have to wait as suspects.
            for attempt in attempts.iter().filter(|it| it.tag == *tag).take(2) {
                let mut from = due.max(calm);
                while from + PATIENCE < attempt.began {
                    let free =
                        NAMES.map(|node| self.is_free(&attempts, node, &(from..from + PATIENCE)));
                    // A retry leaves out the node on which it has failed.
                    let is_excused = free.iter().filter(|it| **it).count() <= has_failed.into();
                    assert!(
                        is_excused,
                        "{attempt:?} has waited at {from:?} beside {free:?}"
                    );
                    from += 250 * MS;
                }
                (due, has_failed) = (attempt.ended.unwrap() + SECOND, attempt.has_finished);
            }
        }
    }
}

async fn scenario(sim: SimSystem, limit: Limit) {
    let settings: Settings = match limit {
        Limit::None => |it| it.concurrency(SLOTS).max_attempts(MAX_ATTEMPTS),
        Limit::Total => |it| {
            it.concurrency(SLOTS)
                .max_attempts(MAX_ATTEMPTS)
                .total_concurrency(TOTAL)
        },
        Limit::Rate => |it| {
            it.concurrency(SLOTS)
                .max_attempts(MAX_ATTEMPTS)
                .rate_limit(RATE, SECOND)
        },
    };
    let fleet = Fleet::new(sim);
    let mut run = Run {
        crew: Crew::empty(&fleet, settings),
        limit,
        jobs: Vec::new(),
        cancelled: Vec::new(),
        stored: Arc::default(),
    };
    for name in NAMES {
        run.crew.start(name).await;
    }
    fleet.database.set_fault_rate(run.pick(&[1e-9, 0.02, 0.08]));
    for _ in 0..24 {
        run.add_jobs().await;
        if run.pick(&[true, false, false, false]) {
            run.make_trouble().await;
        }
    }
    fleet.database.set_fault_rate(1e-9);
    fleet.sleep(RECOVERY).await;
    let calm = run.now();
    for _ in 0..10 {
        run.add_jobs().await;
    }
    fleet.sleep(SECOND).await;
    run.crew.finish(3 * MINUTE).await;
    run.check_outcomes().await;
    run.check_limits();
    run.check_waits(calm);
}

#[test]
fn jobs_run_alone_soon_and_within_their_limits() {
    let run = move |seed: u64| {
        println!("ZCTOR_SIM_SEED={seed}");
        let schedule = [Schedule::Random, Schedule::pct(3, 10_000)][seed as usize % 2];
        let limit = [Limit::None, Limit::Total, Limit::Rate][seed as usize % 3];
        let builder = Sim::builder(seed).schedule(schedule).quiet();
        let sim = builder.time_limit(20 * MINUTE).build();
        sim.run(|sim| scenario(sim, limit)).unwrap();
    };
    within(30, move || match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => run(seed.trim().parse().expect("a number")),
        Err(_) => (0..rounds(20)).for_each(run),
    });
}
