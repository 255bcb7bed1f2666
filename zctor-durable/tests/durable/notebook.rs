//! An actor whose messages are lists of steps, so that one enum serves most tests.

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::wallet::Wallet;

type Kill = Box<dyn Fn(&System) + Send + Sync>;
type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The resource through which handlers act outside of their transactions.
#[derive(Default)]
pub struct World {
    is_broken: AtomicBool,
    log: Mutex<Vec<String>>,
    timer: Mutex<Option<zctor::timers::TimerKey>>,
    /// Ends the process of a system, for `Step::Crash`.
    pub kill: OnceLock<Kill>,
    /// The next `Linger` awaits this after its sleep.
    pub task: Mutex<Option<Task>>,
}

impl World {
    pub fn set_broken(&self, is_broken: bool) {
        self.is_broken.store(is_broken, SeqCst);
    }

    pub fn is_broken(&self) -> bool {
        self.is_broken.load(SeqCst)
    }

    pub fn note(&self, text: &str) {
        self.log.lock().unwrap().push(text.to_owned());
    }

    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.log.lock().unwrap())
    }
}

/// The stored file of `format` has some of these, so their names must stay.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Step {
    Write(u32),
    Tell(String, Vec<Step>),
    Pay(String, u64),
    ToSelf(Vec<Step>),
    Later(Duration, Vec<Step>),
    Timer(String, Duration, Vec<Step>),
    Every(String, Duration, Vec<Step>),
    Cancel(String),
    /// Starts a periodic timer without a name, and leaves its key in the world.
    Tick(Duration),
    CancelTick,
    Delete,
    Panic,
    Fail,
    FailIfBroken,
    NoteId,
    NoteAfterCommit,
    PanicAfterCommit,
    WriteNan,
    /// Makes the state larger by so many bytes.
    Grow(usize),
    /// Tells a key to run the steps, and then to sleep.
    Slow(String, Duration, Vec<Step>),
    /// Sets a timer with this delay, which runs the steps and then sleeps.
    SlowTimer(Duration, Duration, Vec<Step>),
    /// Tells the keys `0`, `1` and so on to write a line, with so many bytes in each message.
    Broadcast {
        keys: u32,
        bytes: usize,
    },
    Ballast(#[serde(deserialize_with = "decode_ballast")] String),
    /// Ends the process, as a stack overflow would.
    Crash,
    CrashIfBroken,
}

thread_local! {
    /// The process that ends when it decodes a `Step::Ballast`.
    pub static ENDED_BY_BALLAST: RefCell<Option<zctor::sim::SimNode>> = const { RefCell::new(None) };
}

fn decode_ballast<'de, D: serde::Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    if let Some(node) = ENDED_BY_BALLAST.with_borrow(Clone::clone) {
        node.kill();
    }
    String::deserialize(from)
}

pub fn tell(key: &str, steps: &[Step]) -> Step {
    Step::Tell(key.to_owned(), steps.to_vec())
}

pub fn slow(key: impl ToString, time: Duration, steps: &[Step]) -> Step {
    Step::Slow(key.to_string(), time, steps.to_vec())
}

pub fn timer(name: &str, delay: Duration, steps: &[Step]) -> Step {
    Step::Timer(name.to_owned(), delay, steps.to_vec())
}

#[actor(durable, key = String)]
pub enum Notebook {
    #[reply(Vec<u32>)]
    Run {
        steps: Vec<Step>,
    },
    /// Runs the steps, and then sleeps.
    #[reply(Vec<u32>)]
    Linger {
        steps: Vec<Step>,
        time: Duration,
    },
    /// Writes a line, and replies with a declared error.
    #[reply((), error = usize)]
    Decline {
        line: u32,
    },
    Append {
        line: u32,
    },
    #[query]
    #[reply(Vec<u32>)]
    Lines,
    /// Fails with the number of lines if there is no such line.
    #[query]
    #[reply(String, error = usize)]
    Look {
        at: Sight,
    },
    #[query]
    #[reply(usize)]
    CountSlowly {
        time: Duration,
    },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Sight {
    Line(usize),
    /// Panics if the number of lines is odd.
    EvenCount,
    Random,
    /// So many bytes for each line.
    Bytes(usize),
    Timer(String),
    /// Ends the process if the number of lines is odd.
    CrashIfOdd,
}

#[derive(Default, Serialize, Deserialize)]
pub struct NotebookState {
    lines: Vec<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ratio: Option<f64>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    padding: String,
}

impl NotebookState {
    fn step(&mut self, step: Step, ctx: &mut Context<Notebook>) -> io::Result<()> {
        let world = ctx.resource::<Arc<World>>();
        let run = |steps| Notebook::Run { steps };
        match step {
            Step::Write(line) => self.lines.push(line),
            Step::Tell(key, steps) => ctx.tell(key, run(steps)),
            Step::Pay(key, cents) => ctx.tell(key, Wallet::Deposit { cents }),
            Step::ToSelf(steps) => _ = ctx.send(run(steps)),
            Step::Later(delay, steps) => _ = ctx.send_after(delay, run(steps)),
            Step::Timer(name, delay, steps) => _ = ctx.timer(name).after(delay, run(steps)),
            Step::Every(name, period, steps) => {
                _ = ctx.timer(name).every(period, move || run(steps.clone()))
            }
            Step::Cancel(name) => _ = ctx.timer(name).cancel(),
            Step::Tick(period) => {
                let key = ctx.send_every(period, || Notebook::Append { line: 0 });
                *world.timer.lock().unwrap() = Some(key);
            }
            Step::CancelTick => assert!(ctx.cancel(world.timer.lock().unwrap().take().unwrap())),
            Step::Delete => ctx.delete(),
            Step::Panic => panic!("as ordered"),
            Step::FailIfBroken if !world.is_broken.load(SeqCst) => {}
            Step::Fail | Step::FailIfBroken => return Err(io::Error::other("as ordered")),
            Step::NoteId => world.note(ctx.message_id().as_deref().unwrap_or("none")),
            Step::NoteAfterCommit => ctx.after_commit(move || world.note("committed")),
            Step::PanicAfterCommit => ctx.after_commit(|| panic!("as ordered")),
            Step::WriteNan => self.ratio = Some(f64::NAN),
            Step::Grow(bytes) => self.padding += &"x".repeat(bytes),
            Step::Slow(key, time, steps) => ctx.tell(key, Notebook::Linger { steps, time }),
            Step::Broadcast { keys, bytes } => {
                for key in 0..keys {
                    let ballast = Step::Ballast("x".repeat(bytes));
                    ctx.tell(key.to_string(), run(vec![Step::Write(key), ballast]));
                }
            }
            Step::SlowTimer(delay, time, steps) => {
                _ = ctx.send_after(delay, Notebook::Linger { steps, time })
            }
            Step::Ballast(_) => {}
            Step::CrashIfBroken if !world.is_broken.load(SeqCst) => {}
            Step::Crash | Step::CrashIfBroken => {
                world.kill.get().expect("the test has set it")(&ctx.system())
            }
        }
        Ok(())
    }
}

#[handlers]
impl NotebookActor for NotebookState {
    fn run(&mut self, steps: Vec<Step>, ctx: &mut Context<Notebook>) -> zctor::Result<Vec<u32>> {
        steps
            .into_iter()
            .try_for_each(|step| self.step(step, ctx))?;
        Ok(self.lines.clone())
    }

    async fn linger(
        &mut self,
        steps: Vec<Step>,
        time: Duration,
        ctx: &mut Context<Notebook>,
    ) -> zctor::Result<Vec<u32>> {
        steps
            .into_iter()
            .try_for_each(|step| self.step(step, ctx))?;
        ctx.system().sleep(time).await;
        let task = ctx.resource::<Arc<World>>().task.lock().unwrap().take();
        if let Some(task) = task {
            task.await;
        }
        Ok(self.lines.clone())
    }

    fn decline(&mut self, line: u32) -> Result<(), usize> {
        self.lines.push(line);
        Err(self.lines.len())
    }

    fn append(&mut self, line: u32) {
        self.lines.push(line);
    }

    fn lines(&self) -> Vec<u32> {
        self.lines.clone()
    }

    fn look(&self, at: Sight, ctx: &mut Context<Notebook>) -> Result<String, usize> {
        ctx.resource::<Arc<World>>().note("look");
        let count = self.lines.len();
        Ok(match at {
            Sight::Line(index) => self.lines.get(index).ok_or(count)?.to_string(),
            Sight::EvenCount if count % 2 == 1 => panic!("as ordered"),
            Sight::CrashIfOdd if count % 2 == 1 => {
                let world = ctx.resource::<Arc<World>>();
                world.kill.get().expect("the test has set it")(&ctx.system());
                String::new()
            }
            Sight::EvenCount | Sight::CrashIfOdd => count.to_string(),
            Sight::Random => ctx.random().to_string(),
            Sight::Bytes(bytes) => self
                .lines
                .iter()
                .map(|line| line.to_string().repeat(bytes))
                .collect(),
            Sight::Timer(name) => ctx.timer(name).is_set().to_string(),
        })
    }

    async fn count_slowly(&self, time: Duration, ctx: &mut Context<Notebook>) -> usize {
        ctx.system().sleep(time).await;
        assert!(!ctx.resource::<Arc<World>>().is_broken(), "as ordered");
        self.lines.len()
    }
}

/// Runs steps that must succeed, and returns the lines.
pub async fn run(notebooks: &Durable<Notebook>, key: &str, steps: &[Step]) -> Vec<u32> {
    notebooks.get(key).run(steps.to_vec()).await.unwrap()
}

pub async fn lines(notebooks: &Durable<Notebook>, key: &str) -> Vec<u32> {
    notebooks.get(key).lines().await.unwrap()
}
