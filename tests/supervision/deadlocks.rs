//! Deadlocks with supervisors: handlers and hooks that wait for a start, an end or a supervisor get
//! an error if the wait closes a cycle. Other waits are never reported.

use crate::support::{with_causes, within};
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use zctor::prelude::*;
use zctor::sim::{Sim, SimSystem};
use zctor::spawning::StartError;
use zctor::{ActorPool, ChildError, ExitReason, ResizeError};

/// Action in a handler or hook, which gets the supervisor and the actor.
type Act = Arc<dyn Fn(ShopHandle, HandHandle) -> Doing + Send + Sync>;
type Doing = Pin<Box<dyn Future<Output = String> + Send>>;

fn act<F>(act: impl Fn(ShopHandle, HandHandle) -> F + Send + Sync + 'static) -> Act
where
    F: Future<Output = String> + Send + 'static,
{
    Arc::new(move |shop, own| Box::pin(act(shop, own)))
}

#[actor]
enum Hand {
    /// Returns the result of the action.
    #[reply(String)]
    Do(Act),
    #[reply(u32)]
    Count,
    Crash,
}

/// Records the result of its action in `on_start`.
struct Worker {
    shop: ShopHandle,
    at_start: Option<Act>,
    log: Log,
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    fn say(&self, said: String) {
        self.0.lock().unwrap().push(said);
    }

    fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

#[handlers]
impl HandActor for Worker {
    async fn on_start(&mut self, ctx: &mut Context<Hand>) {
        if let Some(act) = &self.at_start {
            let said = act(self.shop.clone(), ctx.handle()).await;
            self.log.say(said);
        }
    }
    async fn r#do(&mut self, act: Act, ctx: &mut Context<Hand>) -> String {
        act(self.shop.clone(), ctx.handle()).await
    }
    fn count(&self) -> u32 {
        1
    }
    fn crash(&mut self) {
        panic!("as asked");
    }
}

#[supervisor(max_restarts = 100)]
enum Shop {
    #[child]
    First(Hand),
    #[child]
    Second(Hand),
    #[child(dynamic)]
    Visit(Hand),
    #[reply(u32)]
    Open,
}

#[derive(Clone, Default)]
struct Plan {
    /// Actions of the supervisor and of its children in `on_start`.
    shop: Option<Act>,
    first: Option<Act>,
    second: Option<Act>,
    log: Log,
}

impl ShopChildren for Plan {
    fn first(&mut self, shop: &ShopHandle) -> Child<Hand> {
        self.hand(&self.first, shop)
    }
    fn second(&mut self, shop: &ShopHandle) -> Child<Hand> {
        self.hand(&self.second, shop)
    }
    fn visit(&mut self, shop: &ShopHandle) -> Child<Hand> {
        self.hand(&None, shop)
    }
}

impl Plan {
    fn hand(&self, at_start: &Option<Act>, shop: &ShopHandle) -> Child<Hand> {
        Hand::child(Worker {
            shop: shop.clone(),
            at_start: at_start.clone(),
            log: self.log.clone(),
        })
    }
}

#[handlers]
impl ShopActor for Plan {
    async fn on_start(&mut self, ctx: &mut Context<Shop>) {
        if let Some(act) = &self.shop {
            let shop = ctx.handle();
            let said = act(shop.clone(), shop.first()).await;
            self.log.say(said);
        }
    }
    fn open(&self) -> u32 {
        9
    }
}

fn said<T, E: std::fmt::Display>(result: Result<T, E>) -> String {
    match result {
        Ok(_) => "done".to_owned(),
        Err(error) => error.to_string(),
    }
}

/// Runs the scenario in simulations with many seeds.
fn simulated<F: Future<Output = ()>>(scenario: impl Fn(SimSystem) -> F + Send + 'static) {
    within(60, move || {
        for seed in 0..300 {
            let sim = Sim::new(seed);
            let done = sim.block_on(scenario(sim.system().clone()));
            done.unwrap_or_else(|stalled| panic!("seed {seed}: {stalled}"));
        }
    });
}

/// Starts a shop whose first child does `first` in its `on_start`. Returns the result of the
/// action.
async fn opened(system: &SimSystem, first: Act) -> (ShopHandle, String) {
    let plan = Plan {
        first: Some(first),
        ..Plan::default()
    };
    let log = plan.log.clone();
    let shop = Shop::start(system, plan).await.unwrap();
    let said = log.take();
    assert_eq!(said.len(), 1, "{said:?}");
    (shop, said.concat())
}

#[test]
fn start_hook_that_asks_a_later_sibling_gets_deadlock() {
    simulated(|system| async move {
        let first = act(|shop, _| async move { said(shop.second().count().await) });
        let (shop, said) = opened(&system, first).await;
        assert_eq!(
            said,
            "`Count` was not answered: deadlock: Hand#2 \"first\" waits for Hand#3 \"second\" to answer `Count`, \
            Hand#3 \"second\" waits for Shop#1 to start it, Shop#1 waits for Hand#2 \"first\" to start"
        );
        assert_eq!(shop.second().count().await.unwrap(), 1, "and all go on");
    });
}

/// The error of `on_start` names the cycle through all levels.
#[test]
fn start_that_fails_with_deadlock_names_the_cycle() {
    #[actor]
    enum Till {
        Open,
    }
    struct Register(MarketHandle);
    #[handlers]
    impl TillActor for Register {
        async fn on_start(&mut self) -> Result<(), Failure> {
            self.0.stock().count().await?;
            Ok(())
        }
        fn open(&mut self) {}
    }
    #[supervisor]
    enum Market {
        #[child]
        Till(Till),
        #[child]
        Stock(Hand),
    }
    #[supervisor]
    enum Town {
        #[child]
        Market(Market),
    }
    struct Ground(ShopHandle);
    impl MarketChildren for Ground {
        fn till(&mut self, market: &MarketHandle) -> Child<Till> {
            Till::child(Register(market.clone()))
        }
        fn stock(&mut self, _: &MarketHandle) -> Child<Hand> {
            Plan::default().hand(&None, &self.0)
        }
    }
    impl TownChildren for Ground {
        fn market(&mut self, _: &TownHandle) -> Child<Market> {
            Market::child(Ground(self.0.clone()))
        }
    }
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let error = Town::start(&system, Ground(shop)).await.unwrap_err();
        let error = with_causes(error);
        assert!(error.contains("\"till\" waits for Hand#"), "{error}");
        assert!(error.contains("\"stock\" waits for Market#"), "{error}");
    });
}

#[test]
fn start_hook_may_ask_its_supervisor_and_earlier_siblings() {
    simulated(|system| async move {
        let plan = Plan {
            second: Some(act(|shop, own| async move {
                assert_eq!(shop.open().await.unwrap(), 9);
                assert_eq!(shop.first().count().await.unwrap(), 1);
                shop.first().started().await.unwrap();
                own.id().to_string()
            })),
            ..Plan::default()
        };
        let log = plan.log.clone();
        let shop = Shop::start(&system, plan).await.unwrap();
        assert_eq!(log.take(), [shop.second().id().to_string()]);
    });
}

#[test]
fn start_hook_that_awaits_a_later_start_gets_deadlock() {
    simulated(|system| async move {
        let whole = act(|shop, _| async move {
            let started = shop.started().await;
            assert!(matches!(started, Err(StartError::Deadlock { .. })));
            said(started)
        });
        let (_shop, said_of_shop) = opened(&system, whole).await;
        assert!(
            said_of_shop.ends_with(
                "\"first\" waits for Shop#1 to start, Shop#1 waits for Hand#2 \"first\" to start"
            ),
            "{said_of_shop}"
        );
        let next = act(|shop, _| async move { said(shop.second().started().await) });
        let (_shop, said) = opened(&system, next).await;
        assert!(
            said.contains("\"second\" waits for Shop#4 to start it"),
            "{said}"
        );
    });
}

#[test]
fn command_awaited_in_start_hook_gets_deadlock_and_is_carried_out() {
    simulated(|system| async move {
        let first = act(|shop, _| async move {
            let visit = shop.start_visit().await;
            assert!(matches!(visit, Err(ChildError::Deadlock { .. })));
            said(visit)
        });
        let (shop, said) = opened(&system, first).await;
        let circle = "deadlock: Hand#2 \"first\" waits for Shop#1 to start a child, \
            Shop#1 waits for Hand#2 \"first\" to start; Shop#1 will do it when that is over";
        assert_eq!(said, circle);
        // Carried out after the command that was sent before.
        shop.start_visit().await.unwrap();
        assert_eq!(shop.count_children().active(), 4);
    });
}

#[test]
fn supervisor_that_asks_a_child_before_its_start_gets_deadlock() {
    simulated(|system| async move {
        let plan = Plan {
            shop: Some(act(|_, first| async move { said(first.count().await) })),
            ..Plan::default()
        };
        let log = plan.log.clone();
        let shop = Shop::start(&system, plan).await.unwrap();
        let circle = "`Count` was not answered: deadlock: Shop#1 waits for Hand#2 \"first\" to answer `Count`, \
            Hand#2 \"first\" waits for Shop#1 to start it";
        assert_eq!(log.take(), [circle]);
        assert_eq!(shop.first().count().await.unwrap(), 1);
    });
}

#[test]
fn child_that_awaits_its_own_end_gets_deadlock_and_ends() {
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let first = shop.first();
        let leave = act(|shop, _| async move {
            let told = shop.terminate_child(ShopChild::First).await;
            assert!(matches!(told, Err(ChildError::Deadlock { .. })));
            said(told)
        });
        let said = first.r#do(leave).await.unwrap();
        assert!(
            said.contains("Shop#1 waits for Hand#2 \"first\" to stop"),
            "{said}"
        );
        assert!(matches!(first.stopped().await, ExitReason::Shutdown));
        assert!(system.elapsed() < Duration::from_secs(1));
    });
}

/// The child that is being stopped gets the error, because it would be killed otherwise. The
/// waiting one gets its result.
#[test]
fn stopping_child_that_asks_its_stopper_gets_deadlock() {
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let (first, second) = (shop.first(), shop.second());
        let asks = act(|shop, _| async move { said(shop.second().count().await) });
        let stops = act(move |shop, _| {
            let asks = Arc::clone(&asks);
            async move {
                let asked = shop.first().r#do(asks).send();
                let stopped = said(shop.terminate_child(ShopChild::First).await);
                format!("{stopped}; {}", asked.await.unwrap())
            }
        });
        let told = second.r#do(stops).await.unwrap();
        assert!(
            told.starts_with(
                "done; `Count` was not answered: deadlock: Hand#2 \"first\" waits for Hand#3"
            ),
            "{told}"
        );
        assert!(matches!(first.stopped().await, ExitReason::Shutdown));
    });
}

#[test]
fn ask_of_an_actor_that_awaits_the_callers_end_gets_deadlock() {
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let visit = shop.start_visit().await.unwrap();
        let asks = act(|shop, _| async move { said(shop.first().count().await) });
        let waits = {
            let visit = visit.clone();
            act(move |_, _| {
                let visit = visit.clone();
                async move {
                    visit.stop();
                    format!("{:?}", visit.stopped().await)
                }
            })
        };
        let asked = visit.r#do(asks).send();
        assert_eq!(shop.first().r#do(waits).await.unwrap(), "Normal");
        let asked = asked.await.unwrap();
        assert!(
            asked == "done" || asked.ends_with("waits for Hand#4 to stop"),
            "{asked}"
        );
    });
}

/// The handler that awaits the end continues after its timeout, and replies.
#[test]
fn wait_with_a_timeout_is_no_deadlock() {
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let visit = shop.start_visit().await.unwrap();
        let asks = act(|shop, _| async move { said(shop.first().count().await) });
        let waits = {
            let (visit, system) = (visit.clone(), system.clone());
            act(move |_, _| {
                let ended = system.timeout(Duration::from_millis(5), visit.stopped());
                async move { said(ended.await) }
            })
        };
        let waited = shop.first().r#do(waits).send();
        let asked = visit.r#do(asks).send();
        assert_eq!(asked.await.unwrap(), "done");
        assert_ne!(waited.await.unwrap(), "done");
    });
}

/// The supervisor does not wait for the start of a child that was added at run time.
#[test]
fn start_hook_of_an_added_child_can_await_a_later_restart() {
    simulated(|system| async move {
        let shop = Shop::start(&system, Plan::default()).await.unwrap();
        let again = act(|shop, _| async move {
            shop.first().crash().unwrap();
            said(shop.first().count().await)
        });
        let log = Log::default();
        let late = Hand::child(Worker {
            shop: shop.clone(),
            at_start: Some(again),
            log: log.clone(),
        });
        shop.start_child("late", late).await.unwrap();
        assert_eq!(log.take().concat(), "done");
        assert_eq!(
            shop.first().count().await.unwrap(),
            1,
            "and it is restarted"
        );
    });
}

#[test]
fn worker_that_awaits_the_resize_that_stops_it_gets_deadlock() {
    type Shrink = Arc<Mutex<Option<ActorPool<Cook>>>>;
    #[actor]
    enum Cook {
        #[reply(String)]
        Shrink,
    }
    struct Stove(Shrink);
    #[handlers]
    impl CookActor for Stove {
        async fn shrink(&mut self) -> String {
            let pool = self.0.lock().unwrap().take().unwrap();
            let told = pool.resize(1).await;
            assert!(matches!(told, Err(ResizeError::Deadlock { .. })));
            said(told)
        }
    }
    simulated(|system| async move {
        let slot = Shrink::default();
        let stoves = Arc::clone(&slot);
        let cooks = Cook::pool(&system, 2, move |_| Stove(Arc::clone(&stoves)));
        *slot.lock().unwrap() = Some(cooks.clone());
        let last = cooks.workers().last().unwrap();
        let said = last.shrink().await.unwrap();
        assert!(said.contains("to change its size"), "{said}");
        cooks.resize(1).await.unwrap();
        assert_eq!(cooks.len(), 1);
    });
}
