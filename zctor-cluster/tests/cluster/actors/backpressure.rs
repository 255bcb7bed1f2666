//! A mailbox with `overflow = wait` slows down the senders on other nodes, and loses none of their messages.

use std::sync::mpsc;
use std::time::Duration;

use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor_cluster::Cluster;

use super::net::{MOMENT, Net, SECOND, simulate};

const CAPACITY: usize = 4;
const WORK: Duration = Duration::from_millis(10);

#[actor(remote, mailbox = 4)]
pub enum Sink {
    Put(u32),
    #[reply(())]
    Store(u32),
    Sleep(Duration),
    #[reply((Vec<u32>, usize))]
    Summary,
    #[priority(high)]
    #[reply(usize)]
    Count,
    #[reply(())]
    Keep(SinkHandle),
    #[reply(Option<SinkHandle>)]
    Take,
}

#[derive(Default)]
pub struct SinkState {
    /// The time that each item takes.
    work: Duration,
    items: Vec<u32>,
    longest_queue: usize,
    kept: Option<SinkHandle>,
}

#[handlers]
impl SinkActor for SinkState {
    async fn put(&mut self, item: u32, ctx: &mut Context<Sink>) {
        self.longest_queue = self.longest_queue.max(ctx.handle().queued());
        ctx.system().sleep(self.work).await;
        self.items.push(item);
    }

    async fn store(&mut self, item: u32, ctx: &mut Context<Sink>) {
        ctx.system().sleep(self.work).await;
        self.items.push(item);
    }

    async fn sleep(&mut self, time: Duration, ctx: &mut Context<Sink>) {
        ctx.system().sleep(time).await;
    }

    fn summary(&self) -> (Vec<u32>, usize) {
        (self.items.clone(), self.longest_queue)
    }

    fn count(&self) -> usize {
        self.items.len()
    }

    fn keep(&mut self, other: SinkHandle) {
        self.kept = Some(other);
    }

    fn take(&mut self) -> Option<SinkHandle> {
        self.kept.take()
    }
}

fn slow() -> SinkState {
    SinkState {
        work: WORK,
        ..SinkState::default()
    }
}

/// Registers a slow sink on `home`, and returns its handle on `other`.
fn shared(home: &Cluster, other: &Cluster) -> zctor::Result<SinkHandle> {
    home.register(home.name(), &Sink::spawn(home.system(), slow()))?;
    Ok(other.wait_for::<Sink>(home.name()).wait()?)
}

/// Blocks the sink for `time`, and sends to it until a tell that cannot wait is refused. Returns the number of those tells.
fn fill(net: &Net, sink: &SinkHandle, time: Duration) -> usize {
    sink.sleep(time).wait().unwrap();
    let burst = |_| {
        net.pass(MOMENT);
        (0..1_000)
            .take_while(|_| sink.put(0).try_now().is_ok())
            .count()
    };
    (0..3).map(burst).sum()
}

#[test]
fn fast_sender_waits_and_each_tell_is_handled() {
    simulate(|_, a, b| {
        let sink = shared(b, a)?;
        (0..200).try_for_each(|item| sink.put(item).wait())?;
        let (items, longest_queue) = sink.summary().wait()?;
        assert_eq!((items, sink.dropped()), (Vec::from_iter(0..200), 0));
        assert!(longest_queue <= 3 * CAPACITY, "{longest_queue}");
        Ok(())
    });
}

#[test]
fn tells_and_asks_of_many_tasks_on_several_nodes_all_arrive() {
    simulate(|net, a, b| {
        let (c, far) = (net.node("c"), shared(b, a)?);
        let senders = [
            (a, far.clone()),
            (b, b.wait_for::<Sink>("b").wait()?),
            (&c, c.wait_for::<Sink>("b").wait()?),
        ];
        for (task, (node, sink)) in (0..30).zip(senders.iter().cycle()) {
            let sink = sink.clone();
            node.system().spawn(async move {
                for item in (task * 10..).take(10) {
                    match item % 5 {
                        0 => sink.store(item).await.unwrap(),
                        _ => sink.put(item).await.unwrap(),
                    }
                }
            });
        }
        net.pass(SECOND * 10);
        let (mut items, longest_queue) = far.summary().wait()?;
        items.sort_unstable();
        assert_eq!(items, Vec::from_iter(0..300));
        assert!(longest_queue <= 5 * CAPACITY, "{longest_queue}");
        Ok(())
    });
}

#[test]
fn sender_that_cannot_wait_gets_its_message_back() {
    simulate(|net, a, b| {
        let sink = shared(b, a)?;
        let accepted = fill(net, &sink, SECOND * 5);
        assert!((256..=256 + 2 * CAPACITY).contains(&accepted), "{accepted}");
        let error = sink.tell(Sink::Put(7)).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Full);
        assert!(matches!(error.into_message(), Sink::Put(7)));
        assert!(sink.recipient(Sink::Put).tell(8).is_err());
        assert_eq!(sink.summary().wait()?.0.len(), accepted);
        Ok(())
    });
}

#[test]
fn steady_sender_that_cannot_wait_loses_nothing_to_the_latency() {
    simulate(|net, a, b| {
        b.register("fast", &Sink::spawn(b.system(), SinkState::default()))?;
        let sink = a.wait_for::<Sink>("fast").wait()?;
        net.slow_down(a, b, WORK * 2);
        for item in 0..1_000 {
            sink.put(item).try_now()?;
            net.pass(WORK / 10);
        }
        assert_eq!(sink.summary().wait()?.0.len(), 1_000);
        Ok(())
    });
}

#[test]
fn asks_that_are_sent_before_they_are_awaited_all_arrive() {
    simulate(|_, a, b| {
        let sink = shared(b, a)?;
        let asks = Vec::from_iter((0..100).map(|item| sink.store(item).send()));
        asks.into_iter().try_for_each(|ask| ask.wait())?;
        assert_eq!(sink.summary().wait()?.0, Vec::from_iter(0..100));
        Ok(())
    });
}

#[test]
fn builder_sets_the_capacity_for_other_nodes_too() {
    simulate(|net, a, b| {
        let real = Sink::builder(slow()).mailbox(50).spawn(b.system())?;
        b.register("wide", &real)?;
        let sink = a.wait_for::<Sink>("wide").wait()?;
        assert_eq!(sink.capacity(), Some(50));
        (0..50).try_for_each(|item| sink.put(item).wait())?;
        net.pass(SECOND);
        assert_eq!(real.count().wait()?, 50);
        Ok(())
    });
}

#[test]
fn high_priority_needs_no_credit_and_an_expired_ask_is_never_sent() {
    simulate(|net, a, b| {
        let sink = shared(b, a)?;
        let accepted = fill(net, &sink, SECOND * 5);
        let late = sink.store(1).timeout(MOMENT).wait();
        assert!(matches!(late, Err(AskError::Timeout { .. })), "{late:?}");
        assert_eq!(sink.count().wait()?, 0);
        assert_eq!(sink.summary().wait()?.0, vec![0; accepted]);
        Ok(())
    });
}

#[test]
fn waiting_senders_fail_when_the_actor_or_its_node_is_gone() {
    fn check(net: &Net, a: &Cluster, sink: &SinkHandle, end: impl FnOnce()) {
        fill(net, sink, SECOND * 500);
        let (results, reasons) = mpsc::channel();
        for item in 0..3 {
            let (tell, results) = (sink.put(item), results.clone());
            a.system()
                .spawn(async move { results.send(tell.await.unwrap_err().reason()).unwrap() });
        }
        net.pass(MOMENT);
        assert_eq!(reasons.try_iter().count(), 0);
        end();
        net.pass(SECOND * 20);
        assert_eq!(
            reasons
                .try_iter()
                .filter(|it| *it != Undelivered::Full)
                .count(),
            3
        );
    }
    simulate(|net, a, b| {
        let (sink, c) = (shared(b, a)?, net.node("c"));
        check(net, a, &sink, || sink.kill());
        check(net, a, &shared(&c, a)?, || net.cut(a, &c));
        Ok(())
    });
}

#[supervisor]
enum Basin {
    #[child]
    Sink(Sink),
}

struct BasinState;

impl BasinChildren for BasinState {
    fn sink(&mut self, _: &BasinHandle) -> Child<Sink> {
        Sink::child(slow())
    }
}

#[test]
fn first_tell_after_a_restart_is_accepted_although_senders_were_refused() {
    simulate(|net, a, b| {
        let basin = Basin::start(b.system(), BasinState).wait()?;
        b.register("sink", &basin.sink())?;
        let sink = a.wait_for::<Sink>("sink").wait()?;
        basin.sink().sleep(SECOND * 2).wait()?;
        let (sender, (ends, ended)) = (sink.clone(), mpsc::channel());
        a.system().spawn(async move {
            while sender.put(1).await.is_ok() {}
            ends.send(()).unwrap();
        });
        net.pass(SECOND / 2);
        basin.sink().stop();
        net.pass(SECOND / 2);
        assert_eq!(ended.try_iter().count(), 1);
        net.pass(SECOND * 5);
        sink.put(2).wait()?;
        assert_eq!(sink.summary().wait()?.0, [2]);
        Ok(())
    });
}

#[test]
fn stop_refuses_the_waiting_senders_and_loses_at_most_one_window() {
    simulate(|net, a, b| {
        let real = Sink::spawn(b.system(), slow());
        b.register("sink", &real)?;
        let sink = a.wait_for::<Sink>("sink").wait()?;
        real.sleep(SECOND * 2).wait()?;
        let (ends, ended) = mpsc::channel();
        for item in 0..64 {
            let (sink, ends) = (sink.clone(), ends.clone());
            a.system().spawn(async move {
                while sink.put(item).await.is_ok() {}
                ends.send(()).unwrap();
            });
        }
        net.pass(SECOND / 2);
        real.stop();
        net.pass(SECOND / 2);
        assert_eq!(ended.try_iter().count(), 64);
        assert!(sink.dropped() <= 2 * CAPACITY as u64, "{}", sink.dropped());
        Ok(())
    });
}

#[test]
fn sender_behind_a_middle_node_waits_too() {
    simulate(|net, a, b| {
        let c = net.node("c");
        net.cut(a, &c);
        net.pass(SECOND * 10);
        let (middle, keeper) = (shared(a, b)?, shared(b, &c)?);
        let at_home = b.wait_for::<Sink>("b").wait()?;
        at_home.keep(middle.clone()).wait()?;
        let far = keeper.take().wait()?.unwrap();
        b.system().spawn(async move {
            for item in 100..200 {
                middle.put(item).await.unwrap();
            }
        });
        (0..100).try_for_each(|item| far.put(item).wait())?;
        net.pass(SECOND * 5);
        let (items, longest_queue) = far.summary().wait()?;
        assert_eq!(items.len(), 200);
        assert!(longest_queue <= 5 * CAPACITY, "{longest_queue}");
        Ok(())
    });
}

#[actor(remote, mailbox = lock_free(2))]
enum Ring {
    Put,
    #[reply(u32)]
    Count,
}

struct RingState(u32);

#[handlers]
impl RingActor for RingState {
    async fn put(&mut self, ctx: &mut Context<Ring>) {
        ctx.system().sleep(WORK).await;
        self.0 += 1;
    }

    fn count(&self) -> u32 {
        self.0
    }
}

#[test]
fn lock_free_mailbox_accepts_the_overshoot() {
    simulate(|_, a, b| {
        b.register("ring", &Ring::spawn(b.system(), RingState(0)))?;
        let ring = a.wait_for::<Ring>("ring").wait()?;
        (0..50).try_for_each(|_| ring.put().wait())?;
        assert_eq!(ring.count().wait()?, 50);
        Ok(())
    });
}
