//! Tokio's cooperative budget: a refused call uses it, and a handler starts with some of it.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::Poll;
use std::time::Duration;

use tokio::task::coop::{has_budget_remaining, poll_proceed};
use zctor::prelude::*;
use zctor::sim::Sim;

use super::{clerk, current_thread, multi_thread};
use crate::support::within;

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

/// Asserts that another task runs while `call` is repeated, and that each call fails.
async fn assert_yields<F: Future<Output = bool>>(name: &str, call: impl Fn() -> F) {
    let other = tokio::spawn(async {});
    for _ in 0..MANY {
        assert!(call().await, "{name} has not failed");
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
