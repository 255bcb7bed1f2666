//! The gateway of `docs/actors/supervision.md` under load, on tokio's paused clock. Its provider takes half a second for a
//! call, unless that hangs.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use zctor::prelude::*;

use crate::cases::SECOND;
use crate::support::{rounds, within};

#[actor(mailbox = 8, overflow = reject, timeout = "5s")]
enum Gateway {
    #[reply((), error = io::Error)]
    #[breaker(failures = 5, recovery = "30s", shared)]
    Shared(Call),
    #[reply((), error = io::Error)]
    #[breaker(failures = 5, recovery = "30s")]
    Own(Call),
    #[reply((), error = io::Error)]
    Unguarded(Call),
}

#[derive(Clone)]
struct Call {
    hangs: bool,
    /// The timeout inside the handler.
    limit: Duration,
    made: Arc<AtomicU32>,
}

impl Call {
    async fn make(self) -> io::Result<()> {
        self.made.fetch_add(1, Relaxed);
        let call = sleep(if self.hangs {
            1_000_000 * SECOND
        } else {
            SECOND / 2
        });
        Ok(timeout(self.limit, call).await?)
    }
}

struct GatewayState;

#[handlers]
impl GatewayActor for GatewayState {
    async fn shared(&mut self, call: Call) -> io::Result<()> {
        call.make().await
    }
    async fn own(&mut self, call: Call) -> io::Result<()> {
        call.make().await
    }
    async fn unguarded(&mut self, call: Call) -> io::Result<()> {
        call.make().await
    }
}

#[derive(Clone, Copy, Debug)]
enum Design {
    SharedBreaker,
    OwnBreakers,
    NoBreaker,
    /// No actors: a semaphore for 4 calls, and one for them and 32 that wait.
    Semaphore,
}

#[derive(Clone, Copy)]
struct Load {
    seed: u64,
    seconds: u32,
    share_of_hangs: f64,
    limit: Duration,
}

#[derive(Debug, Default)]
struct Outcomes {
    /// The requests that would not have hung and have failed, in percent of all.
    good_but_failed: f64,
    calls_made: u32,
    refused_by_breaker: u32,
}

const REQUESTS_PER_SECOND: u32 = 7;

async fn by_semaphore(admitted: Arc<Semaphore>, running: Arc<Semaphore>, call: Call) -> bool {
    let Ok(admitted) = admitted.try_acquire_owned() else {
        return false;
    };
    let answer = async {
        let running = running.acquire_owned().await;
        // Like a handler, the call continues without its caller.
        let call = tokio::spawn(async {
            let _permits = (admitted, running);
            call.make().await.is_ok()
        });
        call.await.unwrap()
    };
    timeout(5 * SECOND, answer).await == Ok(true)
}

async fn serve(design: Design, load: Load) -> Outcomes {
    let system = System::builder().on_tokio().quiet().build().unwrap();
    let pool = Gateway::pool(&system, 4, |_| GatewayState);
    let [admitted, running] = [36, 4].map(|permits| Arc::new(Semaphore::new(permits)));
    let (mut random, made, mut requests) = (
        fastrand::Rng::with_seed(load.seed),
        Arc::default(),
        Vec::new(),
    );
    for _ in 0..REQUESTS_PER_SECOND * load.seconds {
        sleep(SECOND.mul_f64(-(1.0 - random.f64()).ln()) / REQUESTS_PER_SECOND).await;
        let call = Call {
            hangs: random.f64() < load.share_of_hangs,
            limit: load.limit,
            made: Arc::clone(&made),
        };
        let (hangs, worker) = (call.hangs, pool.least_loaded());
        let ask = match design {
            Design::SharedBreaker => worker.shared(call),
            Design::OwnBreakers => worker.own(call),
            Design::NoBreaker => worker.unguarded(call),
            Design::Semaphore => {
                let answer = by_semaphore(Arc::clone(&admitted), Arc::clone(&running), call);
                requests.push(tokio::spawn(async move { (answer.await || hangs, false) }));
                continue;
            }
        };
        requests.push(tokio::spawn(async move {
            let answer = ask.await;
            (
                hangs || answer.is_ok(),
                answer.is_err_and(|it| it.is_circuit_open()),
            )
        }));
    }
    let (mut result, all) = (Outcomes::default(), requests.len() as f64);
    for request in requests {
        let (is_right, was_refused) = request.await.unwrap();
        result.good_but_failed += f64::from(!is_right) * 100.0 / all;
        result.refused_by_breaker += u32::from(was_refused);
    }
    pool.workers().for_each(|worker| worker.kill());
    Outcomes {
        calls_made: made.load(Relaxed),
        ..result
    }
}

fn run(design: Design, load: Load) -> Outcomes {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let result = runtime
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(serve(design, load));
    println!("seed {}, {design:?}: {result:?}", load.seed);
    result
}

#[test]
fn breaker_costs_at_most_one_point_when_one_call_in_a_hundred_hangs() {
    within(100, || {
        for seed in 1..=rounds(5) {
            let load = Load {
                seed,
                seconds: 3_600,
                share_of_hangs: 0.01,
                limit: 4 * SECOND,
            };
            let failed = |design| run(design, load).good_but_failed;
            let unguarded = failed(Design::NoBreaker);
            assert!(failed(Design::SharedBreaker) <= unguarded + 1.0);
            assert!(failed(Design::OwnBreakers) <= unguarded + 1.0);
            // A pool has a queue for each worker, so the asks behind a hang wait although other workers are free.
            assert!(unguarded <= failed(Design::Semaphore) + 2.0);
        }
    });
}

#[test]
fn breaker_opens_within_its_failures_when_every_call_hangs() {
    within(20, || {
        // With and without a timeout inside the handler.
        for limit in [4 * SECOND, 3_600 * SECOND] {
            let load = Load {
                seed: 1,
                seconds: 30,
                share_of_hangs: 1.0,
                limit,
            };
            for (design, breakers) in [(Design::SharedBreaker, 1), (Design::OwnBreakers, 4)] {
                let result = run(design, load);
                // The other workers have each begun a call by the last failure of a shared breaker.
                assert!(result.calls_made <= 5 * breakers + 3, "{result:?}");
                assert!(
                    result.refused_by_breaker >= 20 * REQUESTS_PER_SECOND,
                    "{result:?}"
                );
            }
        }
    });
}
