//! States that a closure makes with the actor's context.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use crate::support::with_causes;
use zctor::prelude::*;
use zctor::sending::WeakHandle;
use zctor::sim::Sim;
use zctor::spawning::StartError;
use zctor::stopping::Place;
use zctor::{Batch, Exit, ExitReason};

use crate::actors::{Idler, IdlerActor, IdlerHandle};
use crate::async_states::Log;

const SECOND: Duration = Duration::from_secs(1);

#[actor]
enum Session {
    Note(&'static str),
    #[batch(max = 2, within = "1h")]
    Pair(u8),
    Held,
    #[reply(IdlerHandle)]
    Child,
    Break,
}

struct ChildState;

#[handlers]
impl IdlerActor for ChildState {
    fn nothing(&mut self) {}
}

struct SessionState {
    log: Log,
    child: IdlerHandle,
    me: WeakHandle<Session>,
}

#[handlers]
impl SessionActor for SessionState {
    fn on_restart(&mut self, _: Exit) {
        self.log.add("on_restart");
    }
    fn on_start(&mut self, ctx: &mut Context<Session>) {
        assert_eq!(self.me.id(), ctx.id());
        self.log.add("on_start");
    }
    fn ready(&self, next: SessionKind) -> bool {
        next != SessionKind::Held
    }
    fn note(&mut self, note: &'static str) {
        self.log.add(note);
    }
    fn pair(&mut self, batch: Batch<u8>) {
        self.log.add(format!("batch of {}", batch.len()));
    }
    fn held(&mut self) {
        self.log.add("held");
    }
    fn child(&self) -> IdlerHandle {
        self.child.clone()
    }
    fn r#break(&mut self) -> zctor::Result<()> {
        Err("broken".into())
    }
    fn on_stop(&mut self) {
        self.log.add("on_stop");
    }
}

/// Starts a child, a timer that is due before it returns and a later one, a pipe, and a message to itself.
async fn open(ctx: &mut Context<Session>, log: Log) -> zctor::Result<SessionState> {
    let child = ctx.spawn_child(Idler::child(ChildState))?;
    ctx.send_after(SECOND / 2, Session::Note("early timer"));
    ctx.send_after(10 * SECOND, Session::Note("late timer"));
    ctx.pipe(ctx.system().sleep(2 * SECOND), |()| Session::Note("pipe"));
    ctx.send(Session::Note("own"))?;
    ctx.system().sleep(SECOND).await;
    let me = ctx.handle().downgrade();
    Ok(SessionState { log, child, me })
}

fn spawn(sim: &Sim) -> (SessionHandle, Log) {
    let log = Log::default();
    let kept = log.clone();
    let make = async move |ctx: &mut Context<Session>| open(ctx, log).await;
    (Session::spawn_with_context(sim.system(), make), kept)
}

fn in_simulations(test: impl Fn(&Sim)) {
    (0..20).for_each(|seed| test(&Sim::builder(seed).quiet().build()));
}

#[test]
fn what_the_closure_starts_belongs_to_the_state() {
    in_simulations(|sim| {
        let (session, log) = spawn(sim);
        let child = session.child().wait().unwrap();
        sim.advance(20 * SECOND);
        let mut seen = log.entries();
        seen[1..3].sort();
        assert_eq!(
            seen,
            ["on_start", "early timer", "own", "pipe", "late timer"]
        );
        let stopped = session.stopped();
        drop(session);
        assert!(stopped.wait().unwrap().is_orderly());
        assert!(!child.is_alive());
        assert_eq!(log.entries(), ["on_stop"]);
    });
}

#[test]
fn stop_handles_the_messages_that_have_waited_for_the_state() {
    in_simulations(|sim| {
        let (session, log) = spawn(sim);
        sim.run_until_idle();
        session.held().unwrap();
        (0..2).for_each(|item| session.pair(item).unwrap());
        session.stop();
        assert!(session.stopped().wait().unwrap().is_orderly());
        let seen = log.entries();
        let has = |entry: &str| seen.iter().any(|it| it == entry);
        assert!(
            has("batch of 2") && has("on_stop") && !has("held"),
            "{seen:?}"
        );
    });
}

#[test]
fn end_during_the_closure_ends_its_children_and_its_work() {
    type End = fn(SessionHandle);
    let ends: [(End, bool); 2] = [(|it| it.stop(), true), (|it| it.kill(), false)];
    for (end, is_orderly) in ends {
        in_simulations(|sim| {
            let work = Arc::new(());
            let held = Arc::clone(&work);
            let session = Session::spawn_with_context(sim.system(), async move |ctx| {
                ctx.spawn_child(Idler::child(ChildState))?;
                ctx.spawn(async move {
                    pending::<()>().await;
                    drop(held)
                });
                pending::<zctor::Result<SessionState>>().await
            });
            sim.run_until_idle();
            assert_eq!(sim.system().actor_count(), 2);
            let stopped = session.stopped();
            end(session);
            assert_eq!(stopped.wait().unwrap().is_orderly(), is_orderly);
            assert_eq!(
                (sim.system().actor_count(), Arc::strong_count(&work)),
                (0, 1)
            );
        });
    }
}

#[test]
fn each_failure_of_the_closure_is_a_failed_start() {
    for way in ["error", "fail", "fail and wait", "panic"] {
        in_simulations(|sim| {
            let session = Session::spawn_with_context(sim.system(), async move |ctx| {
                let state = open(ctx, Log::default()).await?;
                match way {
                    "error" => return Err("no socket".into()),
                    "panic" => std::panic::resume_unwind(Box::new("no socket")),
                    _ => ctx.fail(Failure::msg("no socket")),
                }
                if way == "fail and wait" {
                    ctx.system().sleep(SECOND).await;
                }
                Ok(state)
            });
            let ask = session.child().send();
            let Err(StartError::Crashed(crash)) = session.started().wait() else {
                panic!("{way}: it has not crashed");
            };
            assert!(matches!(crash.place(), Place::State), "{way}: {crash}");
            assert!(crash.to_string().contains("no socket"), "{way}: {crash}");
            assert!(ask.wait().unwrap_err().is_stopped());
            assert_eq!(sim.system().actor_count(), 0);
        });
    }
}

#[test]
fn ask_to_the_own_actor_is_a_deadlock() {
    in_simulations(|sim| {
        let session = Session::spawn_with_context(sim.system(), async |ctx| {
            ctx.handle().child().await?;
            open(ctx, Log::default()).await
        });
        let error = with_causes(session.started().wait().unwrap_err());
        assert!(error.contains("deadlock"), "{error}");
    });
}

#[supervisor]
enum App {
    #[child]
    Session(Session),
}

impl AppChildren for Log {
    fn session(&mut self, _: &AppHandle) -> Child<Session> {
        let log = self.clone();
        Session::child_with_context(async move |ctx| open(ctx, log).await)
    }
}

#[test]
fn restart_ends_the_old_work_and_keeps_the_new() {
    in_simulations(|sim| {
        let log = Log::default();
        let app = App::start(sim.system(), log.clone()).wait().unwrap();
        let first = app.session().child().wait().unwrap();
        sim.advance(5 * SECOND);
        log.entries();
        app.session().r#break().unwrap();
        let second = app.session().child().wait().unwrap();
        assert!(!first.is_alive() && second.is_alive());
        sim.advance(20 * SECOND);
        let mut seen = log.entries();
        seen[2..4].sort();
        assert_eq!(
            seen,
            [
                "on_restart",
                "on_start",
                "early timer",
                "own",
                "pipe",
                "late timer"
            ]
        );
    });
}

#[test]
fn builder_and_supervisor_take_an_async_fn() {
    async fn named(ctx: &mut Context<Session>) -> zctor::Result<SessionState> {
        assert_eq!(
            (ctx.name(), ctx.handle().capacity()),
            (Some("main"), Some(8))
        );
        open(ctx, Log::default()).await
    }

    in_simulations(|sim| {
        let builder = Session::builder_with_context(named).name("main").mailbox(8);
        let session = builder.spawn(sim.system()).unwrap();
        assert!(session.child().wait().unwrap().is_alive());
        let app = App::spawn_with_context(sim.system(), async |_| Ok(Log::default()));
        assert!(app.session().child().wait().unwrap().is_alive());
        app.stop();
        assert!(matches!(app.stopped().wait().unwrap(), ExitReason::Normal));
    });
}
