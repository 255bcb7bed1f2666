//! Ports that have all restoring lines of a table. Each mirrors the function `program` of its rival's module.

use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, interval, interval_at, sleep};
use tokio_stream::wrappers::IntervalStream;
use zctor::prelude::*;
use zctor::supervising::Patience;

use crate::counter::*;
use crate::ports::spawn_child;
use crate::scenario::*;

type Job = Box<dyn FnOnce(&mut ShopState, &mut Context<Shop>) + Send>;

/// The actor of the ports whose originals have a bounded mailbox.
#[actor(mailbox = 64)]
enum Shop {
    Run(Job),
    Note(&'static str),
    Item(&'static str),
    /// Keeps its actor alive until it is handled.
    Holding(Option<&'static str>, ShopHandle),
    #[reply((), error = HostNotFound)]
    Order(u32),
    #[on_error(resume)]
    Fail,
    #[priority(high)]
    Abort,
}

struct ShopState {
    log: Log,
    is_aborted: bool,
    has_cleanup: bool,
}

impl ShopState {
    fn new(log: &Log) -> Self {
        ShopState {
            log: log.clone(),
            is_aborted: false,
            has_cleanup: false,
        }
    }

    fn with_cleanup(log: &Log) -> Self {
        ShopState {
            has_cleanup: true,
            ..ShopState::new(log)
        }
    }
}

#[handlers]
impl ShopActor for ShopState {
    fn on_start(&mut self, ctx: &mut Context<Shop>) {
        if self.has_cleanup {
            ctx.spawn_child(Counter::child(CounterState::new(self.log.clone())))
                .unwrap();
        }
    }

    fn ready(&self, kind: ShopKind) -> bool {
        !self.is_aborted || kind == ShopKind::Item
    }

    fn run(&mut self, job: Job, ctx: &mut Context<Shop>) {
        job(self, ctx);
    }

    fn note(&mut self, note: &'static str) {
        self.log.note(note);
    }

    fn item(&mut self, item: &'static str) {
        self.log.note(item);
    }

    fn holding(&mut self, note: Option<&'static str>, _handle: ShopHandle) {
        if let Some(note) = note {
            self.log.note(note);
        }
    }

    async fn order(&mut self, caller: u32) -> Result<(), HostNotFound> {
        self.log.clone().work(ORDER).await;
        result_of_order(caller)
    }

    fn fail(&mut self) -> Result<(), HostNotFound> {
        Err(HostNotFound)
    }

    fn abort(&mut self, ctx: &mut Context<Shop>) {
        self.is_aborted = true;
        // Unlike `ctx.stop()`, this handles the item that a stream has read.
        ctx.handle().stop();
    }
}

#[supervisor(max_restarts = 5, within = "5s")]
enum Root {
    #[child(shutdown = infinity)]
    Shop(Shop),
}

impl RootChildren for AppState {
    fn shop(&mut self, _: &RootHandle) -> Child<Shop> {
        Shop::child(ShopState::with_cleanup(&self.0))
    }
}

async fn run(
    shop: &ShopHandle,
    job: impl FnOnce(&mut ShopState, &mut Context<Shop>) + Send + 'static,
) {
    shop.run(Box::new(job)).await.unwrap();
}

fn system() -> System {
    System::builder().on_tokio().quiet().build().unwrap()
}

/// Returns a message that starts an interval whose first tick comes after one period.
fn tick() -> Counter {
    job(|_, ctx| {
        let ticks = IntervalStream::new(interval_at(Instant::now() + PERIOD, PERIOD));
        ctx.attach(ticks, |_| Counter::Note("tick"));
    })
}

pub async fn from_tasks(is_cancelled: bool) -> Counts {
    let (system, log) = (system(), Log::default());
    let shop = Shop::spawn(&system, ShopState::new(&log));
    shop.fail().await.unwrap();
    run(&shop, |state, ctx| {
        ctx.attach(IntervalStream::new(interval(PERIOD)), |_| {
            Shop::Note("tick")
        });
        let end = Shop::Holding(None, ctx.handle());
        let key = ctx.attach_then(feed(&state.log), Shop::Item, end);
        ctx.one_at_a_time(key);
        tokio::spawn(buggy_future());
        let own = ctx.handle();
        tokio::spawn(async move {
            sleep(3 * MINUTE + SECOND).await;
            let _ = own.note("fetched").await;
        });
    })
    .await;
    hundred_callers(&log, |_| {
        let shop = shop.clone();
        async move { shop.order(0).await.is_ok() }
    });
    sleep(ORDER / 10).await;
    shop.note("told").await.unwrap();
    sleep(MIDWAY - ORDER / 10).await;
    if is_cancelled {
        shop.abort().unwrap();
    }
    let stopped = shop.stopped();
    drop(shop);
    stopped.await;
    system.shutdown().await.unwrap();
    sleep(SECOND).await;
    log.take_counts()
}

#[tokio::test(start_paused = true)]
async fn abort_handles_items_that_were_read_ahead() {
    let (system, log) = (system(), Log::default());
    let shop = Shop::spawn(&system, ShopState::new(&log));
    run(&shop, |state, ctx| {
        _ = ctx.attach(noted_items(&state.log), |()| Shop::Item("item"))
    })
    .await;
    let _reply = shop.order(0).send();
    shop.note("queued").await.unwrap();
    sleep(ORDER / 2).await;
    shop.abort().unwrap();
    assert_eq!(
        log.settled().await,
        "read, read, read, worked, item, item, item"
    );
}

/// An event that ends a supervised actor while its supervised child is busy.
#[derive(Clone, Copy, Debug)]
pub enum Ending {
    StopOfRoot,
    OwnStop,
    Panic,
    Kill,
    EndOfMain,
}

pub async fn from_kameo(ending: Ending) -> (Counts, Log) {
    let builder = System::builder().on_tokio().quiet();
    let system = builder.shutdown_limit(Duration::ZERO).build().unwrap();
    let log = Log::default();
    let helper = Shop::spawn(&system, ShopState::with_cleanup(&log));
    run(&helper, |state, ctx| {
        let [piped, timer, end] =
            ["piped", "timer", "end"].map(|note| Shop::Holding(Some(note), ctx.handle()));
        ctx.pipe(sleep(2 * MINUTE), |()| piped);
        ctx.send_after(3 * MINUTE, timer);
        ctx.attach_then(feed(&state.log), Shop::Item, end);
    })
    .await;
    drop(helper);
    let topic = system.topic::<&'static str>("news").unwrap();
    let subscriber = Shop::spawn(&system, ShopState::with_cleanup(&log));
    let _subscription = topic.subscribe(subscriber.recipient(Shop::Note));
    subscriber.detach();
    drop(subscriber);

    let root = Root::start(&system, AppState(log.clone())).await.unwrap();
    let shop = root.shop();
    let (sender, clerks) = oneshot::channel();
    run(&shop, |state, ctx| {
        let clerks =
            Tolerant::child(ClerksState(state.log.of_child())).shutdown(Patience::Infinity);
        let _ = sender.send(ctx.spawn_child(clerks).unwrap());
        tokio::spawn(buggy_future());
    })
    .await;
    sleep(SECOND).await;
    let clerk = clerks.await.unwrap().counter();
    hundred_callers(&log, |caller| {
        let shop = shop.clone();
        async move { shop.order(caller).await.is_ok() }
    });
    sleep(MINUTE).await;
    for _ in 0..4 {
        clerk.panic().unwrap();
        sleep(SECOND / 100).await;
    }
    topic.publish("news");
    sleep(10 * MINUTE).await;
    let counts = log.take_counts();

    run(&shop, |state, _| {
        _ = tokio::spawn(state.log.clone().work(2 * MINUTE))
    })
    .await;
    clerk.work(MINUTE).unwrap();
    clerk.note("queued").unwrap();
    sleep(SECOND).await;
    match ending {
        Ending::StopOfRoot => root.stop(),
        Ending::OwnStop => {
            run(&shop, |state, ctx| {
                state.is_aborted = true;
                ctx.stop();
            })
            .await;
        }
        Ending::Panic => run(&shop, |_, _| panic!("a bug in a handler")).await,
        Ending::Kill => shop.kill(),
        Ending::EndOfMain => {}
    }
    if !matches!(ending, Ending::EndOfMain) {
        sleep(10 * MINUTE).await;
    }
    let _ = system.shutdown().await;
    (counts, log)
}

/// The state of a supervisor whose child has its cleanup in a first child.
struct ClerksState(Log);

impl TolerantChildren for ClerksState {
    fn counter(&mut self, _: &TolerantHandle) -> Child<Counter> {
        let log = self.0.clone();
        Counter::child_with_context(async move |ctx| {
            ctx.spawn_child(Counter::child(CounterState::new(log.clone())))?;
            Ok(CounterState {
                has_on_stop: false,
                ..CounterState::new(log)
            })
        })
    }
}

pub async fn from_actix() -> (Counts, usize) {
    let (system, log) = (system(), Log::default());
    let spawn = || {
        let state = CounterState {
            cleanup: Some(Cleanup(log.clone())),
            has_on_stop: false,
            ..CounterState::new(log.clone())
        };
        let counter = Counter::spawn(&system, state);
        counter.detach();
        counter
    };
    let stop = || {
        job(|state, ctx| {
            state.is_aborted = true;
            ctx.stop();
        })
    };
    let (reader, shop) = (spawn(), spawn());
    shop.tell(job(|state, _| state.total += 1)).unwrap();
    shop.fail_and_resume().unwrap();
    sleep(SECOND).await;

    let end = stop();
    let read = job(|state, ctx| {
        let key = ctx.attach_then(feed(&state.log), Counter::Note, end);
        ctx.one_at_a_time(key);
    });
    reader.tell(tick()).unwrap();
    reader.tell(read).unwrap();
    drop(reader);
    log.note(fill(|| shop.queued() < 16 && shop.note("tried").is_ok()));
    for _ in 0..20 {
        shop.note("told").unwrap();
    }
    shop.tell(tick()).unwrap();
    shop.tell(job(|state, _| {
        state.log.note(format!("total {}", state.total))
    }))
    .unwrap();
    hundred_callers(&log, |caller| {
        let shop = shop.clone();
        async move { shop.order(caller).send().await.is_ok() }
    });
    sleep(10 * MINUTE + SECOND).await;
    let counts = log.take_counts();

    for _ in 0..5 {
        shop.work(BACKLOG_STEP).unwrap();
    }
    shop.tell(stop()).unwrap();
    shop.stopped().await;
    system.shutdown().await.unwrap();
    (counts, log.count("worked"))
}

pub async fn from_ractor(child_crashes: bool) -> [Counts; 2] {
    let (system, log) = (system(), Log::default());
    let state = CounterState::new(log.clone());
    let shop = Counter::spawn_from(&system, async { Ok::<_, HostNotFound>(state) });
    shop.started().await.unwrap();
    shop.detach();
    shop.tell(tick()).unwrap();
    let spawn_linked = async |parent: &CounterHandle, at_exit: Counter| {
        let child = spawn_child(parent, Some(Patience::Brutal)).await;
        child.started().await.unwrap();
        let watched = child.clone();
        parent
            .tell(job(move |_, ctx| watch(ctx, &watched, at_exit)))
            .unwrap();
        child
    };
    let listener = spawn_linked(&shop, Counter::Abort).await;
    listener.work(100 * MINUTE).unwrap();
    let clerk = spawn_linked(&shop, Counter::Abort).await;
    for start in [Ok(()), Err(HostNotFound)] {
        let (parent, log) = (spawn_linked(&shop, Counter::Abort).await, log.clone());
        parent.tell(job(|state, _| state.log = log)).unwrap();
        let child = spawn_linked(&parent, Counter::Respawn(start)).await;
        child.panic().unwrap();
        child.note("queued").unwrap();
    }
    let order = |_| {
        let shop = shop.clone();
        async move { shop.fetch(ORDER).await.is_ok() }
    };
    hundred_callers(&log, order);
    sleep(10 * MINUTE + SECOND).await;
    let first = log.take_counts();

    hundred_callers(&log, order);
    sleep(MIDWAY).await;
    shop.note("told").unwrap();
    if child_crashes {
        clerk.panic().unwrap();
    } else {
        shop.abort().unwrap();
    }
    let start = Instant::now();
    shop.stopped().await;
    system.shutdown().await.unwrap();
    log.note(format!("took {} s", start.elapsed().as_secs()));
    sleep(MINUTE).await;
    [first, log.take_counts()]
}
