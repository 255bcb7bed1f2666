//! Tokio's cooperative budget: a call that is ready immediately uses it, and a handler starts with some of it.

use std::cell::RefCell;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::Poll;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::coop::{has_budget_remaining, poll_proceed};
use zctor::flow_control::{Rate, RateLimiter};
use zctor::prelude::*;
use zctor::sim::Sim;

use super::{clerk, current_thread, multi_thread};
use crate::support::{HANG, within};

/// Far more calls than one budget allows.
const MANY: usize = 10_000;

#[actor(mailbox = 64)]
enum Spender {
    /// Uses up the budget, and passes this on to the next actor.
    Spend(Vec<SpenderHandle>),
    /// Passes this back and forth, this many times.
    Bounce(SpenderHandle, usize),
}

/// Counts the handlers that start with a budget, and those without.
#[derive(Clone, Default)]
struct SpenderState(Arc<[AtomicUsize; 2]>);

impl SpenderState {
    fn count(&self) {
        self.0[usize::from(!has_budget_remaining())].fetch_add(1, SeqCst);
    }

    /// Waits for this many handlers, and returns the number of those without a budget.
    async fn starved_of(&self, handlers: usize) -> usize {
        while self.0[0].load(SeqCst) + self.0[1].load(SeqCst) < handlers {
            tokio::task::yield_now().await;
        }
        self.0[1].load(SeqCst)
    }
}

#[handlers]
impl SpenderActor for SpenderState {
    async fn spend(&mut self, mut others: Vec<SpenderHandle>) {
        self.count();
        use_up_budget().await;
        if let Some(next) = others.pop() {
            next.spend(others).try_now().unwrap();
        }
    }
    fn bounce(&mut self, other: SpenderHandle, left: usize, ctx: &mut Context<Spender>) {
        self.count();
        if left > 1 {
            other.bounce(ctx.handle(), left - 1).try_now().unwrap();
        }
    }
}

async fn use_up_budget() {
    poll_fn(|cx| {
        while has_budget_remaining() {
            let _ = poll_proceed(cx).map(|unit| unit.made_progress());
        }
        Poll::Ready(())
    })
    .await;
}

/// Asserts that another task runs while `call` is repeated, and that each call returns true.
async fn assert_yields<F: Future<Output = bool>>(name: &str, call: impl Fn() -> F) {
    let other = tokio::spawn(async {});
    for _ in 0..MANY {
        assert!(call().await, "{name} has the wrong result");
    }
    assert!(other.is_finished(), "{name} has never yielded");
}

#[test]
fn repeated_refusals_let_other_tasks_run() {
    async fn scenario(system: System) {
        let (clerk, spender) = (
            clerk(&system),
            Spender::spawn(&system, SpenderState::default()),
        );
        system.shutdown().await.unwrap();
        assert_yields("ask", || async { clerk.total().await.is_err() }).await;
        assert_yields("sent", || async { clerk.total().send().await.is_err() }).await;
        let late = || async { clerk.total().timeout(Duration::ZERO).await.is_err() };
        assert_yields("timeout", late).await;
        let tell = || async { spender.spend(Vec::new()).await.is_err() };
        assert_yields("tell", tell).await;
    }

    within(60, || {
        for runtime in [current_thread(), multi_thread(1)] {
            for make in [System::on_tokio, System::new] {
                let task = runtime.spawn(async move { scenario(make().unwrap()).await });
                runtime.block_on(task).unwrap();
            }
        }
    });
}

#[actor(mailbox = 1_000_000)]
enum Sink {
    Put(u8),
    #[reply(())]
    Get,
}

struct SinkState;

#[handlers]
impl SinkActor for SinkState {
    fn put(&mut self, _: u8) {}
    fn get(&self) {}
}

#[test]
fn repeated_successes_let_other_tasks_run() {
    async fn scenario(system: System) {
        let sink = Sink::spawn(&system, SinkState);
        assert_yields("tell", || async { sink.put(0).await.is_ok() }).await;
        let recipient = sink.recipient(Sink::Put);
        assert_yields("recipient", || async { recipient.send(0).await.is_ok() }).await;
        assert_yields("started", || async { sink.started().await.is_ok() }).await;
        let answered = RefCell::new(Vec::from_iter((0..MANY).map(|_| sink.get().send())));
        sink.get().await.unwrap();
        let sent = || answered.borrow_mut().pop().unwrap().map(|it| it.is_ok());
        assert_yields("sent", sent).await;
        assert_yields("sleep", || system.sleep(Duration::ZERO).map(|()| true)).await;
        let limiter = RateLimiter::new(Rate::new(1_000_000, HANG), &system).unwrap();
        assert_yields("permit", || limiter.acquire().map(|it| it.is_ok())).await;
        sink.stop();
        sink.stopped().await;
        assert_yields("stopped", || sink.stopped().map(|it| it.is_orderly())).await;
        system.shutdown().await.unwrap();
    }

    within(60, || {
        for make in [System::on_tokio, System::new] {
            current_thread().block_on(async { scenario(make().unwrap()).await });
        }
    });
}

#[test]
fn timeout_ends_a_loop_of_tells_within_a_few_budgets() {
    const LIMIT: Duration = Duration::from_millis(5);
    async fn tells_after_the_limit() -> usize {
        let system = System::on_tokio().unwrap();
        let (sink, mut late) = (Sink::spawn(&system, SinkState), 0);
        let tells = async {
            // The time passes within a poll, so only the count of tells matters.
            std::thread::sleep(2 * LIMIT);
            while late < MANY {
                sink.put(0).await.unwrap();
                late += 1;
            }
        };
        tokio::time::timeout(LIMIT, tells).await.unwrap_err();
        assert_eq!(sink.stats().handled() as usize + sink.queued(), late);
        system.shutdown().await.unwrap();
        late
    }

    within(60, || {
        for runtime in [current_thread(), multi_thread(1)] {
            let late = runtime.block_on(runtime.spawn(tells_after_the_limit()));
            let late = late.unwrap();
            assert!(late <= 4 * 128, "{late} tells");
        }
    });
}

#[tokio::test]
async fn tell_that_is_cancelled_while_it_yields_is_not_delivered() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let sink = Sink::spawn(&system, SinkState);
    use_up_budget().await;
    assert!(sink.put(0).now_or_never().is_none());
    assert_eq!(sink.queued(), 0);
    system.shutdown().await
}

#[tokio::test]
async fn reply_that_has_arrived_beats_an_expired_timeout() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let (sink, expired) = (Sink::spawn(&system, SinkState), tokio::time::Instant::now());
    let answered = Vec::from_iter((0..MANY).map(|_| sink.get().send()));
    sink.get().await?;
    tokio::time::sleep(Duration::from_millis(2)).await;
    for reply in answered {
        tokio::time::timeout_at(expired, reply).await??;
    }
    system.shutdown().await
}

#[tokio::test]
async fn tells_end_in_a_foreign_block_on_that_has_no_budget() -> zctor::Result<()> {
    let system = System::new()?;
    let sink = Sink::spawn(&system, SinkState);
    for _ in 0..MANY {
        futures_executor::block_on(sink.put(0))?;
    }
    system.shutdown().await
}

#[tokio::test]
async fn ask_without_a_budget_is_queued_in_its_first_poll() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let clerk = clerk(&system);
    use_up_budget().await;
    let (total, added) = tokio::join!(biased; clerk.total(), async { clerk.add() });
    assert_eq!((total?, added?), (0, ()));
    system.shutdown().await
}

#[test]
fn refusal_without_a_budget_ends_in_a_thread_that_blocks() {
    within(60, || {
        current_thread().block_on(async {
            let system = System::new().unwrap();
            let clerk = clerk(&system);
            system.shutdown().await.unwrap();
            use_up_budget().await;
            assert!(clerk.total().wait().unwrap_err().is_stopped());
        });
    });
}

#[tokio::test]
async fn refusal_in_a_simulation_ignores_the_budget() {
    let sim = Sim::new(0);
    let spender = Spender::spawn(sim.system(), SpenderState::default());
    spender.stop();
    let refusals = async move {
        for _ in 0..MANY {
            assert!(spender.spend(Vec::new()).await.is_err());
        }
    };
    sim.block_on(refusals).unwrap();
    assert!(has_budget_remaining());
}

#[tokio::test]
async fn handler_starts_with_a_budget() -> zctor::Result<()> {
    let (system, counts) = (System::on_tokio()?, SpenderState::default());
    let [first, second] = [(); 2].map(|()| Spender::spawn(&system, counts.clone()));
    first.bounce(second.clone(), 1000).await?;
    assert_eq!(counts.starved_of(1000).await, 0, "in a chain of actors");
    for _ in 0..20 {
        first.spend(vec![second.clone()]).await?;
    }
    assert_eq!(counts.starved_of(1040).await, 0, "after another handler");
    system.shutdown().await
}
