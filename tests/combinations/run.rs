//! Carries a history out, and records the results for the judge.

use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use futures_util::future::{BoxFuture, poll_fn};
use futures_util::stream::{FuturesUnordered, StreamExt};
use zctor::events::Stats;
use zctor::flow_control::BreakerMetrics;
use zctor::observe::{ActorState, ProtocolMetrics};
use zctor::prelude::*;
use zctor::sim::SimSystem;
use zctor::{ActorId, CircuitState, EventKind, Rate, Topic};

use crate::history::{Caller, History, Step};
use crate::ledger::{Entries, Job, Ledger, Seen, Verdict};
use crate::places::{BY_KEY, LEAST_LOADED, Place, Where};
use crate::programs::{BURST, MS, Made, Message, State, Target};

/// The time in which all handlers of a history can run one after the other.
const DRAIN: Duration = Duration::from_secs(20);

#[derive(Default)]
pub struct Record {
    pub entries: Entries,
    pub stats: Option<Stats>,
    /// The metrics of each system that has any. The callers' system comes first.
    pub metrics: Vec<ProtocolMetrics>,
    pub breakers: Vec<(Message, BreakerMetrics)>,
    /// The sums of the actor's counts in pauses, each with the number of calls that had been made.
    pub samples: Vec<(Stats, Duration, usize)>,
    /// The numbers of the calls that were published, each with whether the subscription was active.
    pub published: Vec<(usize, bool)>,
    /// Choices of a pool that had a better worker.
    pub bad_choices: Vec<String>,
    pub uneven_choices: Vec<String>,
    /// The note that was sent after the history, with the number of calls that were still open.
    pub probe: Option<(usize, usize)>,
    pub shutdown_failed: bool,
    pub has_given_up: bool,
    pub crashes: usize,
}

struct Runner {
    ledger: Ledger,
    place: Box<dyn Place>,
    is_remote: bool,
    callers: FuturesUnordered<BoxFuture<'static, ()>>,
    record: Record,
}

/// `sim` is there for the places on other nodes.
pub async fn run(system: &System, sim: Option<SimSystem>, history: &History) -> Record {
    let (ledger, mut events) = (
        Ledger::new(system),
        system.events_of(zctor::EventKinds::CRASHES),
    );
    let state = State {
        providers: ledger.spawn_providers(),
        ledger: ledger.clone(),
        starts_after: Duration::ZERO,
        is_closed: false,
    };
    let place = (history.program().place)(history.place, sim, state).await;
    let topic = Topic::new();
    let subscription = topic.subscribe(place.choose(0).notes());
    let mut runner = Runner {
        ledger,
        place,
        is_remote: history.place.is_remote(),
        callers: FuturesUnordered::new(),
        record: Record::default(),
    };
    for step in &history.steps {
        if let Step::Publish = step {
            let job = runner.quick_job(Message::Note);
            (runner.record.published).push((job.id, subscription.is_active()));
            let is_queued = topic.publish(job).delivered() > 0;
            let seen = if is_queued { Seen::Queued } else { Seen::Left };
            runner.ledger.end(job, seen);
        }
        runner.step(*step).await;
    }
    if history.settles {
        runner.settle(history.place).await;
    }

    let target = runner.place.choose(0);
    runner.record.has_given_up = runner.place.has_given_up();
    runner.record.shutdown_failed = runner.beside_callers(system.shutdown()).await.is_err();
    while runner.callers.next().await.is_some() {}

    let breaker = |message| Some((message, target.breaker(message)?.metrics()));
    let hosts = runner.place.shut_down_hosts().await;
    runner.record.shutdown_failed |= runner.ledger.entries().has_failed_shutdown;
    let protocols = [system]
        .into_iter()
        .chain(&hosts)
        .flat_map(|it| it.metrics().unwrap().protocols);
    let events = std::iter::from_fn(|| events.try_next());
    Record {
        entries: std::mem::take(&mut *runner.ledger.entries()),
        stats: runner.place.stats(),
        metrics: protocols
            .filter(|protocol| protocol.name == "Subject")
            .collect(),
        breakers: Message::ALL.into_iter().filter_map(breaker).collect(),
        crashes: (events.filter(|it| matches!(it.kind(), EventKind::Crashed(_)))).count(),
        ..runner.record
    }
}

impl Runner {
    /// Awaits `main`, and lets the callers run meanwhile.
    async fn beside_callers<T>(&mut self, main: impl Future<Output = T>) -> T {
        let mut main = pin!(main);
        poll_fn(|cx| {
            while let Poll::Ready(Some(())) = self.callers.poll_next_unpin(cx) {}
            main.as_mut().poll(cx)
        })
        .await
    }

    async fn pause(&mut self, time: Duration) {
        self.beside_callers(self.ledger.system.sleep(time)).await;
    }

    fn quick_job(&self, message: Message) -> Job {
        let job = Job {
            id: 0,
            takes: Duration::ZERO,
            result: Verdict::Succeeds,
        };
        self.ledger.send(message, job, 1)
    }

    async fn step(&mut self, step: Step) {
        match step {
            Step::Call {
                message,
                way,
                caller,
                takes,
                result,
            } => {
                let attempts = if caller == Caller::Retries { 4 } else { 1 };
                let job = (self.ledger).send(
                    message,
                    Job {
                        id: 0,
                        takes,
                        result,
                    },
                    attempts,
                );
                let made = self.choose(way).call(message, job, attempts);
                self.add_caller(job, made, caller);
            }
            Step::FanOut(asks) => self.fan_out(asks),
            Step::Pause(time) => {
                // Half a millisecond off, so that the sample falls between the events of the history.
                self.pause(MS / 2).await;
                let (now, calls) = (self.ledger.now(), self.ledger.entries().calls.len());
                let sample = self.place.stats().map(|stats| (stats, now, calls));
                self.record.samples.extend(sample);
                self.pause(time - MS / 2).await;
            }
            Step::Stop(way) => self.place.choose(way).stop(),
            Step::Kill(way) => self.place.choose(way).kill(),
            Step::Resize(size) => self.callers.push(self.place.resize(size)),
            Step::Suffer(incident, way) => self.callers.push(self.place.suffer(incident, way)),
            Step::Configure(count) => {
                let rate = Rate::new(count, 1000 * MS).burst(BURST as u32);
                self.place
                    .choose(BY_KEY)
                    .configure(&self.ledger.system, rate);
            }
            Step::Publish => {}
        }
        self.beside_callers(async {}).await;
    }

    fn add_caller(&mut self, job: Job, made: Made, caller: Caller) {
        let ledger = self.ledger.clone();
        let call = match (made, caller) {
            (Made::Done(seen), _) => return ledger.end(job, seen),
            (Made::Lazy(_), Caller::Ignores) => return ledger.end(job, Seen::Ignored),
            (Made::Lazy(call), _) => call,
        };
        self.callers.push(Box::pin(async move {
            let seen = match caller {
                Caller::LeavesAfter(time) => ledger.system.timeout(time, call).await,
                _ => Ok(call.await),
            };
            ledger.end(job, seen.unwrap_or(Seen::Left));
        }));
    }

    /// Returns the workers of a pool that run and whose breakers are all closed, and those that certainly cannot serve.
    fn serving(&self) -> (Vec<Box<dyn Target>>, Vec<ActorId>) {
        let (mut serving, mut down) = (Vec::new(), Vec::new());
        let workers = self.place.workers();
        if workers.is_empty() {
            return (serving, down);
        }
        let snapshot = self.ledger.system.snapshot();
        for worker in workers {
            let Some(actor) = snapshot
                .actors
                .iter()
                .find(|it| it.label.id() == worker.id())
            else {
                continue;
            };
            // The breaker of `Pooled` is shared, and so says nothing about one worker.
            let own = actor.breakers.iter().filter(|(name, _)| *name != "Pooled");
            let mut states = own.map(|(_, state)| *state);
            // A remote worker is in no hook while it starts.
            if actor.state == ActorState::Restarting && actor.hook.is_none() && !self.is_remote
                || states.clone().any(|state| state == CircuitState::Open)
            {
                down.push(worker.id());
            } else if actor.state == ActorState::Running
                && states.all(|it| it == CircuitState::Closed)
            {
                serving.push(worker);
            }
        }
        (serving, down)
    }

    fn choose(&mut self, way: u8) -> Box<dyn Target> {
        let (chosen, (serving, down)) = (self.place.choose(way), self.serving());
        if way != BY_KEY && down.contains(&chosen.id()) && !serving.is_empty() {
            let (now, id) = (self.ledger.now(), chosen.id());
            (self.record.bad_choices).push(format!("at {now:?} the pool chose {id}"));
        }
        chosen
    }

    fn fan_out(&mut self, asks: usize) {
        let mut loads = Vec::from_iter(
            self.serving()
                .0
                .iter()
                .map(|it| (it.id(), it.stats().queued(), 0)),
        );
        let mut made = Vec::new();
        for _ in 0..asks {
            let (job, worker) = (self.quick_job(Message::Ask), self.choose(LEAST_LOADED));
            for (_, load, chosen) in loads.iter_mut().filter(|it| it.0 == worker.id()) {
                (*load, *chosen) = (*load + 1, *chosen + 1);
            }
            made.push((job, worker.call(Message::Ask, job, 1)));
        }
        // The message in a handler and senders that wait for capacity are loads too, but not queued.
        let is_idle = self.callers.is_empty();
        let least = loads.iter().map(|it| it.1).min().unwrap_or(0);
        if is_idle
            && loads
                .iter()
                .any(|(_, load, chosen)| *chosen > 0 && *load > least + 2)
        {
            (self.record.uneven_choices).push(format!("workers, loads and choices: {loads:?}"));
        }
        for (job, made) in made {
            self.add_caller(job, made, Caller::Patient);
        }
    }

    /// Lets the handlers finish, sends a note as a probe, and then releases the held messages.
    async fn settle(&mut self, place: Where) {
        self.beside_callers(self.place.calm()).await;
        let start = self.ledger.now();
        loop {
            let before = self.ledger.entries().handlers;
            self.pause(150 * MS).await;
            if self.ledger.entries().handlers == before || self.ledger.now() > start + DRAIN {
                break;
            }
        }
        // Half a millisecond off: in the very instant of a timeout, the actor has not run yet to free the slot.
        self.pause(MS / 2).await;
        let probe = self.ledger.entries().calls.len();
        self.record.probe = Some((probe, self.callers.len()));
        self.step(Step::call(Message::Note)).await;
        self.pause(100 * MS).await;
        while !self.callers.is_empty() && self.ledger.now() < start + 2 * DRAIN {
            let mut all = self.place.workers();
            let keys = if place == Where::Keyed { 0..2 } else { 0..1 };
            all.extend(keys.map(|key| self.place.choose(key)));
            for target in all {
                let job = self.quick_job(Message::Open);
                self.add_caller(job, target.call(Message::Open, job, 1), Caller::Patient);
            }
            self.pause(100 * MS).await;
        }
    }
}
