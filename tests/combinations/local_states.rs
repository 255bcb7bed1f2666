//! Actors with `thread = local`, on real threads: where their states are made, used and dropped.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_keyed::prelude::*;

use crate::cases::SECOND;
use crate::programs::MS;
use crate::support::{eventually, with_causes, within};

#[actor(thread = local, key = u8, double)]
enum Engine {
    #[reply(u32)]
    Count,
    #[reply(())]
    Panic,
    #[reply(())]
    Fail,
    #[reply(())]
    Hang,
    /// Blocks the thread until the sender is dropped, and then hangs.
    Block(std::sync::mpsc::Receiver<()>),
    #[reply(bool)]
    AskItself,
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<(&'static str, ThreadId)>>>);

impl Log {
    fn add(&self, event: &'static str) {
        self.0.lock().unwrap().push((event, thread::current().id()));
    }

    fn count(&self, event: &str) -> usize {
        self.0
            .lock()
            .unwrap()
            .iter()
            .filter(|it| it.0 == event)
            .count()
    }

    /// Returns the events of each thread, none of which may be the test's.
    fn by_thread(&self) -> Vec<String> {
        let mut threads: Vec<(ThreadId, String)> = Vec::new();
        for (event, thread) in self.0.lock().unwrap().iter() {
            assert_ne!(*thread, thread::current().id(), "{event}");
            match threads.iter_mut().find(|it| it.0 == *thread) {
                Some((_, events)) => *events += &format!(" {event}"),
                None => threads.push((*thread, event.to_string())),
            }
        }
        threads.into_iter().map(|it| it.1).collect()
    }

    /// Makes a state before its future is polled, so neither is `Send`.
    fn open(&self) -> impl Future<Output = zctor::Result<EngineState>> + use<> {
        self.add("made");
        std::future::ready(Ok(EngineState(Rc::default(), self.clone())))
    }

    fn opener(&self) -> impl Fn() -> Opening + Send + Sync + use<> {
        let log = self.clone();
        move || Box::pin(log.open())
    }
}

type Opening = std::pin::Pin<Box<dyn Future<Output = zctor::Result<EngineState>>>>;

struct EngineState(Rc<Cell<u32>>, Log);

impl std::fmt::Debug for EngineState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "counted to {}", self.0.get())
    }
}

impl Drop for EngineState {
    fn drop(&mut self) {
        // A handler's future is dropped before the state.
        self.1.add(if Rc::strong_count(&self.0) == 1 {
            "dropped"
        } else {
            "borrowed"
        });
    }
}

#[handlers(inspect)]
impl EngineActor for EngineState {
    async fn count(&self, ctx: &mut Context<Engine>) -> u32 {
        let count = Rc::clone(&self.0);
        ctx.system().sleep(MS).await;
        self.1.add("counted");
        count.replace(count.get() + 1) + 1
    }
    fn panic(&mut self) {
        panic!("a bad script");
    }
    fn fail(&mut self) -> Result<(), &'static str> {
        Err("a bad script")
    }
    async fn hang(&mut self) {
        let _held = Rc::clone(&self.0);
        self.1.add("hangs");
        std::future::pending().await
    }
    async fn block(&mut self, release: std::sync::mpsc::Receiver<()>) {
        let _held = Rc::clone(&self.0);
        self.1.add("blocks");
        release.recv().unwrap_err();
        std::future::pending().await
    }
    async fn ask_itself(&mut self, ctx: &mut Context<Engine>) -> bool {
        matches!(ctx.handle().count().await, Err(AskError::Deadlock { .. }))
    }
}

#[supervisor]
enum Host {
    #[child]
    Engine(Engine),
}

impl HostChildren for Log {
    fn engine(&mut self, _: &HostHandle) -> Child<Engine> {
        Engine::child_from(self.opener())
    }
}

/// Runs a test on both executors. After the shutdown, each thread must have the `expected` events.
fn on_threads(expected: &'static [&str], test: fn(&System, &Log)) {
    within(60, move || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let on_tokio = runtime.block_on(async { System::builder().on_tokio().quiet().build() });
        for system in [
            System::builder().quiet().build().unwrap(),
            on_tokio.unwrap(),
        ] {
            let log = Log::default();
            test(&system, &log);
            let _ = system.shutdown().wait();
            eventually("each state is dropped", || {
                log.count("dropped") == log.count("made")
            });
            assert_eq!(log.by_thread(), expected);
        }
    });
}

#[test]
fn state_is_made_inspected_and_dropped_on_its_thread() {
    on_threads(&["made counted counted dropped"], |system, log| {
        let engine = Engine::builder_from(log.opener())
            .name("rules")
            .spawn(system)
            .unwrap();
        assert_eq!([(); 2].map(|()| engine.count().wait().unwrap()), [1, 2]);
        let state = system.state_of(engine.id(), 600 * SECOND).wait().unwrap();
        assert_eq!(state.text, "counted to 2");
        assert!(engine.ask_itself().wait().unwrap());
    });
}

#[test]
fn crashes_and_a_kill_give_new_states_on_the_same_thread() {
    on_threads(
        &["made dropped made dropped made hangs dropped made counted dropped"],
        |system, log| {
            let host = Host::start(system, log.clone()).wait().unwrap();
            let engine = host.engine();
            for error in [engine.panic(), engine.fail()].map(|ask| ask.wait().unwrap_err()) {
                assert!(matches!(error, AskError::Crashed { .. }), "{error}");
            }
            let hanging = engine.hang().send();
            eventually("the handler runs", || log.count("hangs") == 1);
            engine.kill();
            assert!(hanging.wait().unwrap_err().is_stopped());
            assert_eq!(engine.count().wait().unwrap(), 1);
        },
    );
}

#[test]
fn state_that_blocks_beyond_the_shutdown_is_dropped_on_its_thread() {
    on_threads(&["made blocks dropped"], |system, log| {
        let engine = Engine::spawn_from(system, log.opener());
        let (_release, released) = std::sync::mpsc::channel();
        engine.block(released).unwrap();
        eventually("the handler runs", || log.count("blocks") == 1);
        engine.kill();
        let _ = system.shutdown().wait();
    });
}

#[test]
fn blocked_child_is_replaced_and_drops_its_state_on_the_old_thread() {
    on_threads(
        &["made blocks dropped", "made counted dropped"],
        |system, log| {
            let host = Host::start(system, log.clone()).wait().unwrap();
            let (blocked, (_release, released)) = (host.engine(), std::sync::mpsc::channel());
            blocked.block(released).unwrap();
            eventually("the handler runs", || log.count("blocks") == 1);
            blocked.kill();
            eventually("it is replaced", || host.engine().id() != blocked.id());
            assert_eq!(host.engine().count().wait().unwrap(), 1);
        },
    );
}

#[test]
fn each_worker_key_and_seat_has_its_own_thread() {
    on_threads(&["made counted dropped"; 6], |system, log| {
        let (of_pool, of_keys, of_builder) = (log.clone(), log.clone(), log.clone());
        let pool = Engine::pool_from(system, 2, move |_| of_pool.open());
        let keys = Engine::keyed_from(system, move |_| of_keys.open());
        let built = Engine::keyed_builder()
            .build_from(system, move |_| Engine::local_state(of_builder.opener()));
        let seated = Engine::reserve(system).spawn_from(Engine::local_state(log.opener()));
        let others = [keys.get(1), keys.get(2), built.get(1), seated.unwrap()];
        for engine in pool.workers().chain(others) {
            assert_eq!(engine.count().wait().unwrap(), 1);
        }
    });
}

#[test]
fn closure_of_an_added_child_is_called_for_each_start() {
    let (sim, log) = (Sim::builder(0).quiet().build(), Log::default());
    let host = Host::start(sim.system(), Log::default()).wait().unwrap();
    let mut starts = 0;
    let child = Engine::child_from(move || {
        starts += 10;
        std::future::ready(Ok::<_, Failure>(EngineState(
            Rc::new(starts.into()),
            log.clone(),
        )))
    });
    let engine = host.start_child("added", child).wait().unwrap();
    let error = with_causes(engine.panic().wait().unwrap_err());
    assert!(error.contains("a bad script"), "{error}");
    assert_eq!(engine.count().wait().unwrap(), 21);
}

#[test]
fn failed_start_names_its_cause() {
    within(60, || {
        let system = System::builder().quiet().build().unwrap();
        let failed = Engine::spawn_from(&system, async { Err::<EngineState, _>("no script") });
        let made_here = zctor::wait(Engine::local_state(Log::default().opener()));
        let moved = Engine::reserve(&system).spawn(made_here.unwrap().unwrap());
        for (engine, cause) in [
            (failed, "no script"),
            (moved.unwrap(), "made on another thread"),
        ] {
            let error = with_causes(engine.started().wait().unwrap_err());
            assert!(error.contains(cause), "{error}");
        }
    });
}

#[test]
fn double_answers_by_its_script() {
    let sim = Sim::new(0);
    let double = EngineDouble::new(sim.system());
    double.on_count(|| 7);
    assert_eq!(double.handle().count().wait().unwrap(), 7);
}
