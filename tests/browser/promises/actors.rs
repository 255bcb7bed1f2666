//! The actors that most tests use.

use std::time::Duration;

use web_time::Instant;
use zctor::prelude::*;

pub const MS: Duration = Duration::from_millis(1);

#[actor(key = u32, idle = "20ms")]
pub enum Worker {
    Note(u32),
    #[reply(Vec<u32>)]
    Notes,
    #[reply(())]
    Fail,
    #[reply(())]
    Hang,
    #[reply(String)]
    AskItself,
    #[reply(())]
    #[limit(50, per = "1s", burst = 1, overflow = wait)]
    Limited,
    #[reply((), error = String)]
    #[breaker(failures = 2, recovery = "1h")]
    Call,
    /// Notes a number at a time.
    At {
        time: Instant,
        note: u32,
    },
    /// Notes a zero in each period.
    Every(Duration),
    /// Keeps the thread for a millisecond.
    Spin,
}

#[derive(Default)]
pub struct WorkerState(pub Vec<u32>);

#[handlers]
impl WorkerActor for WorkerState {
    fn note(&mut self, note: u32) {
        self.0.push(note);
    }
    fn notes(&self) -> Vec<u32> {
        self.0.clone()
    }
    fn fail(&mut self) -> zctor::Result<()> {
        Err(Failure::msg("out of paper at 100%s"))
    }
    async fn hang(&mut self) {
        std::future::pending().await
    }
    async fn ask_itself(&mut self, ctx: &mut Context<Worker>) -> String {
        ctx.handle().notes().await.unwrap_err().to_string()
    }
    fn limited(&self) {}
    fn call(&self) -> Result<(), String> {
        Err("down".into())
    }
    fn at(&mut self, time: Instant, note: u32, ctx: &mut Context<Worker>) {
        ctx.send_after(
            time.saturating_duration_since(ctx.now()),
            Worker::Note(note),
        );
    }
    fn every(&mut self, period: Duration, ctx: &mut Context<Worker>) {
        ctx.send_every(period, || Worker::Note(0));
    }
    fn spin(&mut self) {
        spin();
    }
}

pub fn spin() {
    let began = Instant::now();
    while began.elapsed() < MS {}
}

#[supervisor(max_restarts = 2, within = "1h")]
pub enum App {
    #[child]
    Worker(Worker),
}

pub struct AppState;

impl AppChildren for AppState {
    fn worker(&mut self, _: &AppHandle) -> Child<Worker> {
        Worker::child(WorkerState::default())
    }
}

pub fn quiet_system() -> System {
    System::builder().quiet().build().unwrap()
}

pub fn worker(system: &System) -> WorkerHandle {
    Worker::spawn(system, WorkerState::default())
}

/// The test runner's timeout ends a wait that never does.
pub async fn until(system: &System, mut holds: impl AsyncFnMut() -> bool) {
    while !holds().await {
        system.sleep(MS).await;
    }
}
