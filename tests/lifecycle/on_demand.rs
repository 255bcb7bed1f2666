//! `extend`: actors that their first message starts, and the hook for timers and self-sends.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::ExitReason;
use zctor::extend::{
    self, Activation, Activator, Effects, Envelope, Idle, OnDemand, Timer, Unused,
};
use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor::sim::{self, Sim};

#[actor(mailbox = 4, overflow = reject)]
enum Notes {
    Add(u32),
    #[latest]
    Title(u32),
    Crash,
    Held,
    Poison,
    #[reply(Vec<u32>)]
    All,
    #[reply(Option<String>)]
    Key,
    #[reply(Vec<String>)]
    Plan,
}

#[derive(Default)]
struct Pad(Vec<u32>);

#[handlers]
impl NotesActor for Pad {
    fn add(&mut self, note: u32) {
        self.0.push(note);
    }
    fn title(&mut self, title: u32) {
        self.0.push(title);
    }
    fn ready(&self, next: NotesKind) -> bool {
        assert!(next != NotesKind::Poison, "on purpose");
        next != NotesKind::Held
    }
    fn held(&mut self) {}
    fn poison(&mut self) {}
    fn crash(&mut self) -> Result<(), &'static str> {
        Err("on purpose")
    }
    fn all(&self) -> Vec<u32> {
        self.0.clone()
    }
    fn key(&self, ctx: &mut Context<Notes>) -> Option<String> {
        extend::data::<Policy, _>(ctx)?.key()
    }
    fn plan(&mut self, ctx: &mut Context<Notes>) -> zctor::Result<Vec<String>> {
        extend::set_effects(ctx, Planned::default());
        ctx.send(Notes::Add(1))?;
        let once = ctx.send_after(Duration::from_secs(1), Notes::Add(2));
        ctx.timer(("tick", 7))
            .every(Duration::from_secs(2), || Notes::Add(3));
        assert!(ctx.cancel(once) && ctx.timer(("tick", 7)).is_set());
        assert!(!ctx.timer("other").cancel());
        Ok(extend::effects::<Planned, _>(ctx).unwrap().0.clone())
    }
}

#[derive(Default)]
struct Planned(Vec<String>);

impl Effects<Notes> for Planned {
    fn send(&mut self, _: Notes) {
        self.0.push("send".to_owned());
    }
    fn set_timer(&mut self, timer: Timer, _: Notes) -> u64 {
        let (name, delay) = (timer.name.unwrap_or_default(), timer.delay);
        self.0.push(format!("{name}/{delay:?}/{}", timer.repeats));
        self.0.len() as u64
    }
    fn find_timer(&mut self, name: &str) -> Option<u64> {
        let place = self.0.iter().position(|line| line.starts_with(name))?;
        Some(place as u64 + 1)
    }
    fn cancel_timer(&mut self, number: u64) -> bool {
        self.0.push(format!("cancel {number}"));
        true
    }
}

#[derive(Default)]
struct Policy {
    fails: AtomicBool,
    refuses: AtomicBool,
    calls: Arc<Mutex<Vec<String>>>,
}

impl Policy {
    fn note(&self, call: impl ToString) {
        self.calls.lock().unwrap().push(call.to_string());
    }
}

impl Activator for Policy {
    type Protocol = Notes;

    async fn activate(actor: OnDemand<Self>) -> Result<Activation, Failure> {
        actor.activator().note("activate");
        if actor.activator().fails.load(SeqCst) {
            return Err(io::Error::from(io::ErrorKind::NotFound).into());
        }
        Ok(actor.run(Pad::default()))
    }
    fn key(&self) -> Option<String> {
        Some("7".to_owned())
    }
    fn admit(&self) -> Result<(), String> {
        if self.refuses.load(SeqCst) {
            return Err("not now".to_owned());
        }
        Ok(())
    }
    fn idle(_: &OnDemand<Self>, idle: Idle<'_>) {
        if idle.is_asked() {
            idle.stop();
        }
    }
    fn deactivated(actor: &OnDemand<Self>, reason: &ExitReason) {
        actor.activator().note(format!("{:?}", reason.kind()));
    }
    fn release(&self, unused: &mut Unused<'_>) {
        self.note(format!("release {}", unused.end()));
    }
}

fn notes(system: &System) -> (OnDemand<Policy>, NotesHandle) {
    let (actor, handle) = OnDemand::new(system, Policy::default());
    (actor, handle.into())
}

#[test]
fn stop_divides_the_messages_between_two_activations() {
    sim::explore(0..50, |system| async move {
        let (_, notes) = notes(&system);
        notes.add(1).unwrap();
        let before = notes.all().send();
        notes.stop();
        notes.add(2).unwrap();
        let after = notes.all().send();
        assert_eq!(before.await.unwrap(), [1]);
        assert_eq!(after.await.unwrap(), [2]);
    });
}

#[test]
fn parked_messages_share_the_capacity_and_are_conflated() {
    let sim = Sim::new(1);
    let (_, notes) = notes(sim.system());
    notes.add(1).unwrap();
    notes.stop();
    (2..9).for_each(|title| notes.title(title).unwrap());
    let recipient = notes.recipient(Notes::Add);
    recipient.tell(9).unwrap();
    let all = notes.all().send();
    assert_eq!(notes.add(4).unwrap_err().reason(), Undelivered::Full);
    assert!(recipient.tell(4).is_err());
    assert_eq!(all.wait().unwrap(), [8, 9]);
}

#[test]
fn crash_leaves_the_queued_messages_to_the_next_activation() {
    let sim = Sim::new(1);
    let (_, notes) = notes(sim.system());
    notes.add(1).unwrap();
    notes.crash().unwrap();
    notes.add(2).unwrap();
    assert_eq!(notes.all().wait().unwrap(), [2]);
}

#[test]
fn message_that_crashes_every_activation_is_dropped() {
    let sim = Sim::new(1);
    let (_, notes) = notes(sim.system());
    notes.add(1).unwrap();
    notes.poison().unwrap();
    assert!(notes.all().wait().unwrap_err().is_stopped());
    assert_eq!(notes.all().wait().unwrap(), []);
}

#[test]
fn kill_before_a_shutdown_loses_no_message() {
    let sim = Sim::new(1);
    let (_, notes) = notes(sim.system());
    let all = notes.all().send();
    notes.kill();
    sim.system().shutdown().wait().unwrap();
    assert_eq!(sim.block_on(all).unwrap().unwrap(), []);
}

#[test]
fn failed_start_gives_its_error_to_the_callers() {
    let sim = Sim::new(1);
    let (actor, notes) = notes(sim.system());
    actor.activator().fails.store(true, SeqCst);
    notes.add(1).unwrap();
    let error = notes.all().wait().unwrap_err();
    assert!(error.is_stopped() && !error.may_have_been_handled());
    assert!(error.to_string().contains("Notes[7]"), "{error}");
    let source = std::error::Error::source(&error).unwrap();
    assert!(source.downcast_ref::<io::Error>().is_some());
    assert_eq!(notes.dropped(), 2);
    assert!(notes.started().wait().is_err());

    actor.activator().fails.store(false, SeqCst);
    notes.started().wait().unwrap();
    assert_eq!(notes.key().wait().unwrap().as_deref(), Some("7"));
}

#[test]
fn activator_admits_stops_and_releases() {
    let sim = Sim::new(1);
    let (actor, notes) = notes(sim.system());
    let policy = actor.activator();
    policy.refuses.store(true, SeqCst);
    let error = notes.all().wait().unwrap_err();
    assert!(matches!(error, AskError::Unavailable { .. }), "{error}");

    policy.refuses.store(false, SeqCst);
    notes.all().wait().unwrap();
    assert!(actor.is_active() && sim.system().actor_count() == 1);
    let stopped = notes.stopped();
    zctor::wait(sim.system().sleep(Duration::from_secs(1))).unwrap();
    actor.ask_to_stop().unwrap().wake();
    assert!(actor.ask_to_stop().is_none());
    assert!(matches!(stopped.wait().unwrap(), ExitReason::Normal));
    assert!(!actor.is_active() && sim.system().actor_count() == 0);

    drop(notes);
    let calls = policy.calls.lock().unwrap().clone();
    assert_eq!(calls, ["activate", "Normal", "release true"]);
    assert!(actor.handle().tell(Notes::Add(1)).is_err());
}

#[test]
fn shutdown_handles_parked_messages_and_refuses_later_ones() {
    let sim = Sim::new(1);
    let (_, notes) = notes(sim.system());
    notes.add(1).unwrap();
    notes.stop();
    notes.add(2).unwrap();
    notes.held().unwrap();
    let all = notes.all().timeout(Duration::from_secs(60)).send();
    let error = sim.system().shutdown().wait().unwrap_err().to_string();
    assert!(error.ends_with("has dropped the message `Held`"), "{error}");
    assert_eq!(sim.block_on(all).unwrap().unwrap(), [2]);
    assert!(notes.dropped() == 1 && !notes.is_alive());
    let error = notes.add(3).unwrap_err();
    assert!(error.to_string().contains("shut down"), "{error}");
}

#[test]
fn effects_get_the_timers_and_self_sends() {
    let sim = Sim::new(1);
    let notes = Notes::spawn(sim.system(), Pad::default());
    let planned = notes.plan().wait().unwrap();
    assert_eq!(planned, ["send", "/1s/false", "tick 7/2s/true", "cancel 2"]);
    zctor::wait(sim.system().sleep(Duration::from_secs(5))).unwrap();
    assert_eq!(notes.all().wait().unwrap(), []);
}

/// Hands the user's handlers a new state for each message.
struct Forgetful;

impl extend::Handler<Notes> for Forgetful {
    async fn handle(
        &mut self,
        message: Envelope<Notes>,
        ctx: &mut Context<Notes>,
    ) -> zctor::Result<()> {
        extend::call_handler(&mut Pad(vec![9]), message, ctx).await
    }
}

impl Activator for Forgetful {
    type Protocol = Notes;

    async fn activate(actor: OnDemand<Self>) -> Result<Activation, Failure> {
        Ok(actor.run_handler(Forgetful))
    }
}

#[test]
fn handler_stands_between_mailbox_and_state() {
    let sim = Sim::new(1);
    let notes = NotesHandle::from(OnDemand::new(sim.system(), Forgetful).1);
    notes.add(1).unwrap();
    assert_eq!(notes.all().wait().unwrap(), [9]);
}
