//! The figures and the words of a frame beside what the actors have done, in simulated time.

use std::time::Duration;

use zctor::observe::Observe;
use zctor::prelude::*;
use zctor::sim::Sim;

use super::Recorder;
use super::process::Usage;
use crate::model::frame::{Frame, Message, Protocol};
use crate::model::health::Check;
use crate::prometheus_text;
use crate::settings::Settings;

const HOUR: u64 = 3_600_000;

#[actor(mailbox = 4, timeout = "1s")]
enum Desk {
    #[reply((), error = String)]
    Serve {
        millis: u64,
        fails: bool,
    },
    File {
        millis: u64,
    },
    Tick,
    #[priority(high)]
    Ring,
}

#[actor]
enum Visitor {
    Leave,
}

#[actor(timeout = "1s")]
enum Queue {
    #[reply(())]
    Pop,
}

#[supervisor]
enum Office {
    #[child(shutdown = "20s")]
    Desk(Desk),
}

#[derive(Clone, Default)]
struct Staff {
    ticks: bool,
    stop_millis: u64,
}

impl OfficeChildren for Staff {
    fn desk(&mut self, _: &OfficeHandle) -> Child<Desk> {
        Desk::child(self.clone())
    }
}

async fn work(ctx: &Context<Desk>, millis: u64) {
    ctx.system().sleep(Duration::from_millis(millis)).await;
}

#[handlers]
impl DeskActor for Staff {
    fn on_start(&mut self, ctx: &mut Context<Desk>) {
        if self.ticks {
            ctx.send_every(Duration::from_millis(100), || Desk::Tick);
        }
    }

    async fn on_stop(&mut self, ctx: &mut Context<Desk>) {
        work(ctx, self.stop_millis).await;
    }

    async fn serve(
        &mut self,
        millis: u64,
        fails: bool,
        ctx: &mut Context<Desk>,
    ) -> Result<(), String> {
        work(ctx, millis).await;
        if fails { Err("closed".into()) } else { Ok(()) }
    }

    async fn file(&mut self, millis: u64, ctx: &mut Context<Desk>) {
        work(ctx, millis).await;
    }

    fn tick(&mut self) {}

    fn ring(&mut self) {}
}

#[handlers]
impl VisitorActor for Staff {
    fn leave(&mut self) {}
}

#[handlers]
impl QueueActor for Staff {
    fn ready(&self, _: QueueKind) -> bool {
        false
    }

    fn pop(&mut self) {}
}

struct Watched {
    recorder: Recorder,
    sim: Sim,
}

impl Watched {
    fn start() -> Watched {
        let sim = Sim::builder(0).quiet().step_limit(u64::MAX).build();
        let mut watched = Watched {
            recorder: Recorder::new(sim.system()),
            sim,
        };
        watched.record();
        watched
    }

    fn record(&mut self) {
        let usage = Usage {
            memory: (self.sim.system().actor_count() as u64 + 1) << 20,
            memory_limit: None,
            cpu_seconds: 0.0,
        };
        self.recorder
            .record(self.sim.system(), &Settings::default(), Some(usage));
    }

    fn desk(&self, ticks: bool) -> DeskHandle {
        let staff = Staff {
            ticks,
            ..Staff::default()
        };
        Desk::spawn(self.sim.system(), staff)
    }

    /// Calls `traffic` ten times a second with a number from 0 to 9, and returns the last frame.
    fn run(&mut self, seconds: u64, traffic: impl Fn(&System, u64)) -> &Frame {
        for _ in 0..seconds {
            for step in 0..10 {
                traffic(self.sim.system(), step);
                self.sim.advance(Duration::from_millis(100));
            }
            self.record();
        }
        &self.recorder.frame
    }

    fn wait(&mut self, seconds: u64) -> &Frame {
        self.run(seconds, |_, _| ())
    }
}

fn serve(system: &System, desk: &DeskHandle, millis: u64, fails: bool) {
    let desk = desk.clone();
    system.spawn(async move { _ = desk.serve(millis, fails).await });
}

fn file(system: &System, desk: &DeskHandle, count: u32, millis: u64) {
    for desk in std::iter::repeat_n(desk.clone(), count as usize) {
        system.spawn(async move { _ = desk.file(millis).await });
    }
}

fn kind<'a>(frame: &'a Frame, name: &str) -> &'a Protocol {
    frame.protocols.iter().find(|it| it.name == name).unwrap()
}

fn serves(frame: &Frame) -> &Message {
    &kind(frame, "Desk").messages[0]
}

/// Returns the rate and the share of failures in the totals, the kind and the variant.
fn failing(frame: &Frame) -> [(f64, f64); 3] {
    let desks = kind(frame, "Desk");
    [
        &frame.totals.requests,
        &desks.requests,
        &serves(frame).requests,
    ]
    .map(|it| (it.failure_rate.unwrap(), it.failure_share.unwrap()))
}

#[test]
fn other_messages_do_not_dilute_the_share_of_failures() {
    let mut office = Watched::start();
    let (stuck, _ticking) = (office.desk(false), office.desk(true));
    let visitor = Visitor::spawn(office.sim.system(), Staff::default());
    file(office.sim.system(), &stuck, 1, HOUR);
    let frame = office.run(10, |system, _| {
        serve(system, &stuck, 0, false);
        visitor.leave().unwrap();
    });
    assert_eq!(failing(frame), [(10.0, 1.0); 3]);
}

#[test]
fn ordinary_errors_of_a_busy_message_do_not_hide_an_outage() {
    let mut office = Watched::start();
    let (desk, gone) = (
        office.desk(false),
        Visitor::spawn(office.sim.system(), Staff::default()),
    );
    gone.stop();
    let frame = office.run(10, |system, step| {
        (0..10).for_each(|number| serve(system, &desk, 0, number == 0));
        if step < 5 {
            gone.leave().unwrap_err();
        }
    });
    assert_eq!(failing(frame), [(15.0, 1.0), (10.0, 0.1), (10.0, 0.1)]);
}

#[test]
fn actor_that_only_skips_expired_asks_is_not_stalled() {
    let mut office = Watched::start();
    let queue = Queue::spawn(office.sim.system(), Staff::default());
    let frame = office.run(30, |system, _| {
        let queue = queue.clone();
        system.spawn(async move { _ = queue.pop().await });
    });
    let problems = &frame.health.problems;
    assert!(
        problems.iter().all(|it| it.check != Check::OldMail),
        "{problems:?}"
    );
}

#[test]
fn declared_errors_are_failed_requests_at_any_share_and_in_prometheus() {
    for tenths in [1, 7, 10] {
        let mut office = Watched::start();
        let desk = office.desk(false);
        let frame = office.run(10, |system, step| serve(system, &desk, 0, step < tenths));
        assert_eq!(failing(frame), [(tenths as f64, tenths as f64 / 10.0); 3]);

        let moments = office.recorder.history.since(0);
        let drawn: u64 = moments.map(|moment| moment.point.failures).sum();
        let text = prometheus_text(office.sim.system());
        let lines = text.lines();
        let exported: u64 = lines
            .filter(|line| line.starts_with("zctor_requests_failed_total"))
            .map(|line| line.rsplit_once(' ').unwrap().1.parse::<u64>().unwrap())
            .sum();
        assert_eq!([drawn, exported], [tenths * 10; 2]);
    }
}

#[test]
fn messages_that_free_no_slot_do_not_shorten_the_wait_of_senders() {
    let details = [false, true].map(|is_busy| {
        let mut office = Watched::start();
        let desk = office.desk(is_busy);
        file(office.sim.system(), &desk, 245, 500);
        let frame = office.run(10, |_, _| {
            if is_busy {
                desk.ring().unwrap();
            }
        });
        let detail = &frame.health.problems[0].detail;
        detail.split_once(';').unwrap().0.to_owned()
    });
    // 220 senders are left, for two slots a second.
    assert_eq!(details, ["a new caller waits about 100 s"; 2]);
}

#[test]
fn skipped_asks_are_not_handled() {
    let mut office = Watched::start();
    let desk = office.desk(false);
    file(office.sim.system(), &desk, 1, 2500);
    office.wait(1);
    (0..4).for_each(|_| serve(office.sim.system(), &desk, 0, false));
    let frame = office.wait(3);
    let serves = serves(frame);
    assert_eq!(
        (serves.requests.skipped, serves.handled, serves.rate),
        (4, 0, 0.0)
    );
    assert_eq!((frame.totals.handled, frame.totals.rate), (1, 0.25));
    let row = &office.recorder.actors[0];
    assert_eq!((row.handled, row.rate), (1, 0.25));
}

#[test]
fn supervisor_that_waits_for_a_child_to_stop_is_not_the_cause() {
    for (is_shutdown, is_in_handler) in [(true, true), (true, false), (false, true), (false, false)]
    {
        let mut office = Watched::start();
        let staff = Staff {
            stop_millis: HOUR,
            ..Staff::default()
        };
        let root = office
            .sim
            .block_on(Office::start(office.sim.system(), staff));
        let root = root.unwrap().unwrap();
        file(
            office.sim.system(),
            &root.desk(),
            is_in_handler.into(),
            HOUR,
        );
        office.wait(1);
        if is_shutdown {
            let shutdown = office.sim.system().shutdown();
            office.sim.system().spawn(async move { _ = shutdown.await });
        } else {
            root.stop();
        }
        for second in 0..15 {
            let problems = &office.wait(1).health.problems;
            let blamed = Vec::from_iter(problems.iter().map(|it| it.protocol));
            assert!(
                blamed == [Some("Desk")] || (blamed.is_empty() && second < 5),
                "{second}: {problems:#?}"
            );
            if second == 7 {
                assert_eq!(problems[0].text, "desk holds up Office#1");
            }
        }
    }
}

#[test]
fn growth_is_that_of_a_whole_minute() {
    let growth = |frame: &Frame| {
        let memory = frame.process.as_ref().unwrap().memory_growth >> 20;
        let kinds = frame.protocols.iter();
        (kinds.map(|kind| kind.actor_growth).sum::<i64>(), memory)
    };
    let mut office = Watched::start();
    let _desks = [office.desk(false), office.desk(false)];
    for _ in 1..60 {
        assert_eq!(growth(office.wait(1)), (0, 0));
    }
    assert_eq!(growth(office.wait(10)), (0, 0));
    // A kind that is new has had no actors.
    let spawn = |_| Visitor::spawn(office.sim.system(), Staff::default());
    let _visitors = Vec::from_iter((0..30).map(spawn));
    assert_eq!(growth(office.wait(20)), (30, 30));
    assert_eq!(growth(office.wait(50)), (0, 0));
}

#[test]
fn senders_that_wait_for_a_stuck_or_paused_actor_are_counted() {
    for is_paused in [false, true] {
        let mut office = Watched::start();
        let desk = office.desk(false);
        office.wait(1);
        if is_paused {
            office.sim.system().pause_actor(desk.id());
        }
        file(office.sim.system(), &desk, 30 + u32::from(!is_paused), HOUR);
        let detail = &office.wait(8).health.problems[0].detail;
        assert!(detail.contains("26 senders wait for a slot"), "{detail}");
    }
}

#[test]
fn pause_ends_with_its_timeouts_when_the_actor_is_resumed() {
    let mut office = Watched::start();
    let desk = office.desk(false);
    office.wait(1);
    office.sim.system().pause_actor(desk.id());
    let traffic = |system: &System, _| serve(system, &desk, 0, false);
    assert_eq!(office.run(10, traffic).health.text, "Desk#1 is paused");
    // Callers still time out between the last frame and the command.
    office.run(1, |system, step| {
        if step == 5 {
            system.resume_actor(desk.id());
        }
        traffic(system, step);
    });
    for second in 0..15 {
        assert_eq!(office.recorder.frame.health.problems, [], "{second}");
        office.run(1, traffic);
    }
}
