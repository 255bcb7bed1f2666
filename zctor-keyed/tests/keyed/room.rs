//! The actor that most tests share, and the log of its states.

use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::Stream;
use zctor::prelude::*;
use zctor::sim::{Explorer, SimSystem};
use zctor_keyed::prelude::*;

use crate::support::{rounds, within};

/// The option `idle` of [`Room`].
pub const IDLE: Duration = Duration::from_secs(120);

type Script = Box<dyn FnOnce(&mut Context<Room>) + Send>;

#[actor(key = Arc<str>, idle = "2m")]
pub enum Room {
    Say(u32),
    #[reply(Vec<u32>)]
    History,
    #[reply(String)]
    Name,
    /// Runs a closure in a handler.
    Run(Script),
    /// Stays in the handler for this long.
    Work(Duration),
    Crash,
    #[reply((), deferred)]
    Wait,
    /// Answers each `Wait`.
    Answer,
    /// `ready` holds this back while the history is empty.
    #[reply(u32)]
    Pop,
    #[priority(high)]
    Shout(u32),
    #[latest]
    Title(u32),
    #[batch(max = 3, within = "10m")]
    Bulk(u32),
}

/// The starts and stops of all states.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    pub fn add(&self, line: String) {
        self.0.lock().unwrap().push(line);
    }

    /// Returns the lines since the last call.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }

    /// Returns the number of clones, of which each factory and each state has one.
    pub fn holders(&self) -> usize {
        Arc::strong_count(&self.0)
    }

    pub fn state(&self, key: Arc<str>) -> RoomState {
        self.add(format!("make {key}"));
        RoomState {
            log: self.clone(),
            ..RoomState::default()
        }
    }

    pub fn factory(&self) -> impl Fn(Arc<str>) -> RoomState + Send + Sync + use<> {
        let log = self.clone();
        move |key| log.state(key)
    }
}

#[derive(Default)]
pub struct RoomState {
    log: Log,
    lines: Vec<u32>,
    waiting: Vec<Reply<()>>,
    pub stop_time: Duration,
    pub fails_to_start: bool,
}

#[handlers]
impl RoomActor for RoomState {
    fn on_start(&mut self) -> Result<(), &'static str> {
        match self.fails_to_start {
            true => Err("the room is locked"),
            false => Ok(()),
        }
    }
    fn on_restart(&mut self, previous: Exit) {
        let number = previous.incarnation();
        self.log.add(format!("restart after {number}"));
    }
    async fn on_stop(&mut self, ctx: &mut Context<Room>) {
        if !self.stop_time.is_zero() {
            ctx.system().sleep(self.stop_time).await;
        }
        self.log.add(format!("stop {} {:?}", ctx.key(), self.lines));
    }
    fn ready(&self, next: RoomKind) -> bool {
        next != RoomKind::Pop || !self.lines.is_empty()
    }
    fn say(&mut self, line: u32) {
        self.lines.push(line);
    }
    fn history(&self) -> Vec<u32> {
        self.lines.clone()
    }
    fn name(&self, ctx: &mut Context<Room>) -> String {
        ctx.key().to_string()
    }
    fn run(&mut self, script: Script, ctx: &mut Context<Room>) {
        script(ctx);
    }
    async fn work(&mut self, time: Duration, ctx: &mut Context<Room>) {
        ctx.system().sleep(time).await;
    }
    fn crash(&mut self) -> Result<(), &'static str> {
        Err("on purpose")
    }
    fn wait(&mut self, reply: Reply<()>) {
        self.waiting.push(reply);
    }
    fn answer(&mut self) {
        for reply in self.waiting.drain(..) {
            reply.send(());
        }
    }
    fn pop(&mut self) -> u32 {
        self.lines.pop().unwrap()
    }
    fn shout(&mut self, line: u32) {
        self.lines.push(line);
    }
    fn title(&mut self, line: u32) {
        self.lines.push(line);
    }
    fn bulk(&mut self, batch: Batch<u32>) {
        self.lines.push(batch.sum());
    }
}

/// Runs `script` in a handler of `room`.
pub fn run(room: &RoomHandle, script: impl FnOnce(&mut Context<Room>) + Send + 'static) {
    room.run(Box::new(script)).unwrap();
}

/// Returns a stream that has one item after `delay`.
pub fn one_item(system: &System, delay: Duration) -> Pin<Box<dyn Stream<Item = ()> + Send>> {
    Box::pin(futures_util::stream::once(system.sleep(delay)))
}

pub fn rooms(system: &System) -> (Keyed<Room>, Log) {
    let log = Log::default();
    (Room::keyed(system, log.factory()), log)
}

/// Returns rooms whose `on_stop` takes this long.
pub fn slow_to_stop(system: &System, stop_time: Duration) -> (Keyed<Room>, Log) {
    let log = Log::default();
    let make = log.factory();
    let rooms = Room::keyed(system, move |key| {
        let mut state = make(key);
        state.stop_time = stop_time;
        state
    });
    (rooms, log)
}

/// Returns the active keys, sorted.
pub fn active(rooms: &Keyed<Room>) -> Vec<String> {
    let mut keys = Vec::from_iter(rooms.active_keys().iter().map(ToString::to_string));
    keys.sort();
    keys
}

/// Runs a scenario with a few seeds.
pub fn simulate<F: Future<Output = ()>>(scenario: impl Fn(SimSystem) -> F + Send + Sync + 'static) {
    within(5, || {
        Explorer::new(0..rounds(80)).threads(1).check(scenario)
    });
}
