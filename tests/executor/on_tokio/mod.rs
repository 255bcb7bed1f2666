//! `System::on_tokio`: actors on the workers of the program's own runtime.

mod blocking;
mod budget;
mod busy;
mod fairness;
mod mistakes;
mod paused_clock;
mod threads;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use zctor::prelude::*;

use crate::support::{Gate, within};

#[actor]
enum Clerk {
    Add,
    #[reply(usize)]
    Total,
    #[reply(String)]
    ThreadName,
    /// Sleeps by tokio's clock.
    #[reply(())]
    Nap(Duration),
    /// Signals that it has a timer of tokio, and awaits that timer.
    #[reply(())]
    Doze(tokio::sync::oneshot::Sender<()>),
    #[reply(())]
    Hang,
    #[reply(())]
    Block(Gate),
    #[reply(String)]
    WaitFor(ClerkHandle),
    Remind(Duration),
}

#[derive(Clone, Default)]
struct ClerkState {
    total: Arc<AtomicUsize>,
    stops: Arc<AtomicUsize>,
}

#[handlers]
impl ClerkActor for ClerkState {
    fn add(&mut self) {
        self.total.fetch_add(1, SeqCst);
    }
    fn total(&self) -> usize {
        self.total.load(SeqCst)
    }
    fn thread_name(&self) -> String {
        std::thread::current().name().unwrap_or("").to_owned()
    }
    async fn nap(&mut self, value: Duration) {
        tokio::time::sleep(value).await;
    }
    async fn doze(&mut self, asleep: tokio::sync::oneshot::Sender<()>) {
        let sleep = tokio::time::sleep(Duration::from_hours(24));
        asleep.send(()).unwrap();
        sleep.await;
    }
    async fn hang(&mut self) {
        std::future::pending().await
    }
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn wait_for(&mut self, value: ClerkHandle) -> String {
        value.total().wait().unwrap_err().to_string()
    }
    fn remind(&mut self, value: Duration, ctx: &mut Context<Clerk>) {
        ctx.send_after(value, Clerk::Add);
    }
    async fn on_stop(&mut self) {
        tokio::time::sleep(Duration::from_millis(1)).await;
        self.stops.fetch_add(1, SeqCst);
    }
}

fn clerk(system: &System) -> ClerkHandle {
    Clerk::spawn(system, ClerkState::default())
}

fn current_thread() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

fn multi_thread(workers: usize) -> Runtime {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(workers).thread_name("host");
    builder.enable_all().build().unwrap()
}

/// Runs a test with a runtime of each kind.
fn on_each_runtime(test: fn(Runtime)) {
    within(60, move || {
        test(current_thread());
        test(multi_thread(1));
        test(multi_thread(2));
    });
}
