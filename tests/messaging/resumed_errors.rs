//! `on_error = resume`: which errors leave the actor running, and what callers, breakers and reports see of them.

use crate::executors;
use crate::support::{child_process, within};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{Batch, Reply, Retry};

#[actor(on_error = resume)]
enum Meter {
    Record(&'static str),
    #[batch(max = 3, within = "1s")]
    RecordMany(&'static str),
    #[reply(u32)]
    #[idempotent]
    Parse(&'static str),
    #[reply(u32)]
    #[breaker(failures = 2)]
    Guarded(&'static str),
    #[reply(u32, deferred)]
    Later(&'static str),
    #[reply(u32)]
    Calls,
    #[on_error(crash)]
    Strict(&'static str),
    Panic,
    Fail,
}

#[derive(Default)]
struct MeterState {
    calls: u32,
}

impl MeterState {
    fn read(&mut self, text: &str) -> zctor::Result<u32> {
        self.calls += 1;
        Ok(text.parse()?)
    }
}

#[handlers]
impl MeterActor for MeterState {
    fn record(&mut self, text: &'static str) -> zctor::Result<()> {
        self.read(text).map(drop)
    }
    fn record_many(&mut self, mut batch: Batch<&'static str>) -> zctor::Result<()> {
        batch.try_for_each(|text| self.read(text).map(drop))
    }
    async fn parse(&mut self, text: &'static str) -> zctor::Result<u32> {
        self.read(text)
    }
    fn guarded(&mut self, text: &'static str) -> zctor::Result<u32> {
        self.read(text)
    }
    fn later(&mut self, text: &'static str, reply: Reply<u32>) -> zctor::Result<()> {
        reply.send(self.read(text)?);
        Ok(())
    }
    fn calls(&self) -> u32 {
        self.calls
    }
    fn strict(&mut self, text: &'static str) -> zctor::Result<()> {
        self.read(text).map(drop)
    }
    fn panic(&mut self) {
        panic!("ouch");
    }
    fn fail(&mut self, ctx: &mut Context<Meter>) -> zctor::Result<()> {
        ctx.fail("fatal");
        Err("and an error".into())
    }
}

fn meter() -> (Sim, MeterHandle) {
    let sim = Sim::new(1);
    let meter = Meter::spawn(sim.system(), MeterState::default());
    (sim, meter)
}

fn calls(sim: &Sim, meter: &MeterHandle) -> u32 {
    sim.block_on(meter.calls()).unwrap().unwrap()
}

#[test]
fn failed_tell_is_counted_and_the_state_stays() {
    let (sim, meter) = meter();
    for text in ["1", "x", "2"] {
        meter.record(text).unwrap();
    }
    assert_eq!(calls(&sim, &meter), 3);
    assert_eq!(meter.stats().failed(), 1);
}

#[test]
fn caller_gets_the_cause() {
    let (sim, meter) = meter();
    let errors = [
        sim.block_on(meter.parse("x")).unwrap().unwrap_err(),
        sim.block_on(meter.later("x")).unwrap().unwrap_err(),
    ];
    for error in errors {
        assert!(matches!(error, AskError::HandlerFailed { .. }), "{error}");
        assert!(error.may_have_been_handled());
        let text = error.to_string();
        assert!(text.contains("Meter#1"), "{text}");
        let cause = std::error::Error::source(&error).unwrap().to_string();
        assert!(cause.contains("invalid digit"), "{cause}");
    }
    assert_eq!(calls(&sim, &meter), 2);
}

#[test]
fn it_is_retried_only_on_request() {
    let (sim, meter) = meter();
    let ask = || meter.parse("x").retry(Retry::times(2));
    sim.block_on(ask()).unwrap().unwrap_err();
    assert_eq!(calls(&sim, &meter), 1);
    let chosen = ask().also_when(|error| matches!(error, AskError::HandlerFailed { .. }));
    sim.block_on(chosen).unwrap().unwrap_err();
    assert!(calls(&sim, &meter) > 2);
}

#[test]
fn breaker_counts_it() {
    let (sim, meter) = meter();
    let errors = [(); 3].map(|()| sim.block_on(meter.guarded("x")).unwrap().unwrap_err());
    assert!(matches!(errors[1], AskError::HandlerFailed { .. }));
    assert!(matches!(errors[2], AskError::CircuitOpen { .. }));
}

#[test]
fn all_messages_of_a_failed_batch_are_counted() {
    let (sim, meter) = meter();
    for text in ["x", "1", "2", "3"] {
        meter.record_many(text).unwrap();
    }
    assert_eq!(calls(&sim, &meter), 2);
    assert_eq!(meter.stats().failed(), 3);
}

#[test]
fn panics_and_deliberate_failures_still_crash() {
    let sends: [fn(&MeterHandle); 3] = [
        |meter| meter.strict("x").unwrap(),
        |meter| meter.panic().unwrap(),
        |meter| meter.fail().unwrap(),
    ];
    for send in sends {
        let (sim, meter) = meter();
        send(&meter);
        let reason = sim.block_on(meter.stopped()).unwrap();
        assert!(matches!(reason, zctor::ExitReason::Crashed(_)), "{reason}");
    }
}

#[actor]
enum Door {
    #[on_error(resume)]
    Knock,
    Kick,
}

struct DoorState;

#[handlers]
impl DoorActor for DoorState {
    fn knock(&mut self) -> zctor::Result<()> {
        Err("nobody is in".into())
    }
    fn kick(&mut self) -> zctor::Result<()> {
        Err("broken".into())
    }
}

#[test]
fn attribute_applies_to_its_variant_alone() {
    let sim = Sim::new(1);
    let door = Door::spawn(sim.system(), DoorState);
    door.knock().unwrap();
    door.kick().unwrap();
    let reason = sim.block_on(door.stopped()).unwrap().to_string();
    assert!(reason.contains("broken"), "{reason}");
}

#[actor(on_error = resume)]
enum Lamp {
    Flicker,
}

struct LampState;

#[handlers]
impl LampActor for LampState {
    fn flicker(&mut self) -> zctor::Result<()> {
        Err("loose".into())
    }
    fn on_stop(&mut self) -> zctor::Result<()> {
        Err("stuck".into())
    }
}

#[test]
fn error_of_a_hook_crashes_also_after_a_resumed_message() {
    let sim = Sim::new(1);
    let lamp = Lamp::spawn(sim.system(), LampState);
    lamp.flicker().unwrap();
    lamp.stop();
    let reason = sim.block_on(lamp.stopped()).unwrap().to_string();
    assert!(reason.contains("stuck"), "{reason}");
}

#[test]
fn report_names_actor_message_and_cause() {
    within(60, || {
        let mut child = child_process(|| {
            let system = executors::system();
            Door::spawn(&system, DoorState).knock().unwrap();
            system.shutdown().wait().unwrap();
        });
        let text = String::from_utf8(child.output().unwrap().stderr).unwrap();
        for part in ["Door#1 continues", "Knock", "nobody is in"] {
            assert!(text.contains(part), "{text}");
        }
    });
}
