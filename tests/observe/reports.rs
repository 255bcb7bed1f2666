//! Reports on stderr: they never stop the system, are limited, and survive an early exit.

use std::io::{Read, Write};
use std::process::Stdio;
use std::time::Duration;

use futures_util::FutureExt;
use zctor::EventKinds;
use zctor::prelude::*;

use crate::support::{Gate, HANG, child_process, within};

#[actor]
pub enum Job {
    Fail,
    Block(Gate),
    #[reply(())]
    Ping,
    #[reply(())]
    Hang,
}

pub struct JobState;

#[handlers]
impl JobActor for JobState {
    fn fail(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("disk is full"))
    }
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn ping(&self) {}
    async fn hang(&mut self) {
        std::future::pending().await
    }
}

pub fn crash(system: &System, times: usize) {
    for _ in 0..times {
        let job = Job::spawn(system, JobState);
        job.fail().unwrap();
        job.stopped().wait().unwrap();
    }
}

/// Makes reports on a worker and on the driver thread, and checks that both still work.
pub fn report_and_continue() {
    let moment = Duration::from_millis(20);
    let system = System::builder()
        .workers(1)
        .blocked_after(moment)
        .build()
        .unwrap();
    crash(&system, 300);
    let (gate, mut blocked) = (Gate::default(), system.events_of(EventKinds::BLOCKED));
    Job::spawn(&system, JobState).block(gate.clone()).unwrap();
    blocked.next().wait().unwrap();
    let job = Job::spawn(&system, JobState);
    job.ping().wait().unwrap();
    let late = job.hang().timeout(moment).wait();
    assert!(matches!(late, Err(AskError::Timeout { .. })));
    job.kill();
    gate.open();
    system.shutdown().wait().unwrap();
}

fn stderr_of(work: fn()) -> String {
    String::from_utf8(child_process(work).output().unwrap().stderr).unwrap()
}

#[test]
fn stalled_stderr_stops_no_worker_timer_or_shutdown() {
    within(60, || {
        let mut child = child_process(|| {
            // It never gets all of this written, and keeps stderr locked meanwhile.
            let (began, has_begun) = std::sync::mpsc::channel();
            std::thread::spawn(move || {
                let mut stderr = std::io::stderr().lock();
                began.send(()).unwrap();
                stderr.write_all(&vec![b'x'; 16 << 20])
            });
            has_begun.recv().unwrap();
            report_and_continue();
        });
        let mut child = child
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        assert!(child.wait().unwrap().success());
    });
}

#[test]
fn flood_of_crashes_is_limited_and_counted() {
    within(60, || {
        let text = stderr_of(|| crash(&System::new().unwrap(), 2_000));
        let shown = text
            .lines()
            .filter(|line| line.ends_with("disk is full"))
            .count();
        let count = |line: &str| {
            let count = line.strip_suffix(" more such reports were left out")?;
            count.rsplit(' ').next()?.parse::<usize>().ok()
        };
        let left_out: usize = text.lines().filter_map(count).sum();
        assert_eq!(shown + left_out, 2_000);
        assert!(shown >= 100, "{shown}");
    });
}

#[test]
fn count_of_left_out_reports_is_written_while_the_system_runs() {
    within(60, || {
        let mut child = child_process(|| {
            let system = System::new().unwrap();
            // Any machine makes over 100 reports in one of the seconds that this takes.
            crash(&system, 10_000);
            std::io::stdin().read_line(&mut String::new()).unwrap();
            std::process::exit(0);
        });
        let child = child.stdin(Stdio::piped()).stdout(Stdio::null());
        let mut child = child.stderr(Stdio::piped()).spawn().unwrap();
        let (mut stderr, mut text) = (child.stderr.take().unwrap(), String::new());
        let accounted = |text: &str| -> usize {
            let count = |line: &str| match line.strip_suffix(" more such reports were left out\n") {
                Some(count) => count.rsplit(' ').next().unwrap().parse().unwrap(),
                None => usize::from(line.ends_with("disk is full\n")),
            };
            text.split_inclusive('\n').map(count).sum()
        };
        while accounted(&text) < 10_000 {
            let mut bytes = [0; 4096];
            let length = stderr.read(&mut bytes).unwrap();
            assert!(length > 0, "{text}");
            text += std::str::from_utf8(&bytes[..length]).unwrap();
        }
        assert!(child.wait().unwrap().success());
    });
}

#[test]
fn crash_is_shown_if_main_returns_at_once() {
    within(60, || {
        let text = stderr_of(|| crash(&System::new().unwrap(), 1));
        assert!(
            text.contains("Job#1 crashed in the handler of `Fail`: disk is full"),
            "{text}"
        );
    });
}

#[test]
fn crash_is_shown_if_the_process_exits_without_a_shutdown() {
    within(60, || {
        let work = || {
            let system = System::new().unwrap();
            crash(&system, 1);
            std::process::exit(1);
        };
        // The wait for the write is limited, and a machine without a free processor can exceed it.
        let is_shown = |_| stderr_of(work).contains("disk is full");
        assert!((0..10).map(is_shown).filter(|shown| *shown).count() >= 5);
    });
}

#[actor]
enum Desk {
    #[reply((), deferred)]
    Change,
    #[reply((), deferred)]
    Read,
}

/// Forwards each ask after the job has stopped.
struct DeskState(JobHandle);

#[handlers]
impl DeskActor for DeskState {
    async fn change(&mut self, reply: Reply<()>) {
        self.0.stopped().await;
        self.0.ping().forward(reply);
    }
    fn read(&self, reply: Reply<()>) {
        self.0.hang().forward(reply);
    }
}

#[test]
fn forwarded_ask_that_a_shutdown_refuses_is_reported() {
    within(60, || {
        let stderr = stderr_of(|| {
            let system = System::builder().shutdown_limit(HANG).build().unwrap();
            let job = Job::spawn(&system, JobState);
            let desk = Desk::spawn(&system, DeskState(job.clone()));
            let _calls = [desk.change().send(), desk.read().send()];
            let mut shutdown = system.shutdown();
            assert!((&mut shutdown).now_or_never().is_none());
            job.stop();
            shutdown.wait().unwrap();
            eprintln!("its caller has the error");
        });
        assert!(stderr.contains("its caller has the error"), "{stderr}");
        for message in ["Ping", "Hang"] {
            let report = format!("has stopped without answering a forwarded `{message}`");
            assert_eq!(stderr.matches(&report).count(), 1, "{stderr}");
        }
    });
}

/// Never started, so it needs no handlers.
#[actor]
enum Guarded {
    #[reply(())]
    #[breaker(calls = 20, rate = 50)]
    Call,
}

#[test]
fn breaker_settings_with_a_rate_but_no_window_are_reported() {
    within(60, || {
        let stderr = stderr_of(|| {
            let (system, rate) = (
                System::new().unwrap(),
                zctor::BreakerSettings::new().rate(20),
            );
            for settings in [rate, rate.calls(10)] {
                system
                    .configure_breaker::<Guarded>(GuardedKind::Call, settings)
                    .unwrap();
            }
            system.shutdown().wait().unwrap();
        });
        let report = "have a `rate` but no window, so the window of its attribute stays";
        assert_eq!(stderr.matches(report).count(), 1, "{stderr}");
    });
}
