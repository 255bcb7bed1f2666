//! The hook `ready`: a message that is not ready stays queued, and is offered again in order after
//! each handled message.

use crate::doors::{assert_drops_held, doors, doors_protocol, expect, take};
use crate::executors;
use crate::support::{eventually, within};
use std::collections::VecDeque;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::Duration;
use zctor::ExitReason;
use zctor::prelude::*;
use zctor::stopping::Place;

// ---- typical uses

#[actor]
enum Barrier {
    Arrive,
    /// Answered when enough callers have arrived.
    #[reply(u32)]
    Pass,
}

struct Party {
    arrived: u32,
    wanted: u32,
}

#[handlers]
impl BarrierActor for Party {
    fn ready(&self, next: BarrierKind) -> bool {
        next != BarrierKind::Pass || self.arrived >= self.wanted
    }
    fn arrive(&mut self) {
        self.arrived += 1;
    }
    fn pass(&self) -> u32 {
        self.arrived
    }
}

#[test]
fn ready_implements_a_barrier() {
    within(20, || {
        let system = executors::system();
        let state = Party {
            arrived: 0,
            wanted: 3,
        };
        let barrier = Barrier::spawn(&system, state);
        let waiting: Vec<_> = (0..3).map(|_| barrier.pass().send()).collect();
        barrier.arrive().unwrap();
        barrier.arrive().unwrap();
        let early = barrier.pass().timeout(Duration::from_millis(30)).wait();
        assert!(early.unwrap_err().is_timeout());
        barrier.arrive().unwrap();
        for pass in waiting {
            assert_eq!(pass.wait().unwrap(), 3);
        }
        assert_eq!(barrier.pass().wait().unwrap(), 3, "open from then on");
        assert_eq!(barrier.skipped(), 1, "the one whose time was over");
        system.shutdown().wait().unwrap();
    });
}

#[actor]
enum Buffer {
    #[reply(())]
    Put(u32),
    #[reply(u32, deferred)]
    Take,
}

struct Slots {
    full: VecDeque<u32>,
    size: usize,
}

#[handlers]
impl BufferActor for Slots {
    fn ready(&self, next: BufferKind) -> bool {
        match next {
            BufferKind::Put => self.full.len() < self.size,
            BufferKind::Take => !self.full.is_empty(),
        }
    }
    fn put(&mut self, value: u32) {
        assert!(self.full.len() < self.size);
        self.full.push_back(value);
    }
    fn take(&mut self, reply: Reply<u32>) {
        reply.send(self.full.pop_front().expect("it is ready"));
    }
}

#[test]
fn ready_implements_a_bounded_buffer() {
    within(60, || {
        let system = executors::system();
        let slots = Slots {
            full: VecDeque::new(),
            size: 3,
        };
        let buffer = Buffer::spawn(&system, slots);
        const EACH: u32 = 2_000;
        let taken: u64 = thread::scope(|scope| {
            for producer in 0..4 {
                let buffer = &buffer;
                scope.spawn(move || {
                    for number in 0..EACH {
                        buffer.put(producer * EACH + number).wait().unwrap();
                    }
                });
            }
            let consumers = (0..4).map(|_| {
                let buffer = &buffer;
                scope.spawn(move || {
                    let taken = (0..EACH).map(|_| u64::from(buffer.take().wait().unwrap()));
                    taken.sum::<u64>()
                })
            });
            let consumers: Vec<_> = consumers.collect();
            consumers.into_iter().map(|one| one.join().unwrap()).sum()
        });
        let all = u64::from(4 * EACH);
        assert_eq!(taken, all * (all - 1) / 2);
        system.shutdown().wait().unwrap();
    });
}

#[actor]
enum Link {
    Connect,
    #[internal]
    Connected,
    Send(u32),
    #[reply(Vec<u32>)]
    Disconnect,
}

#[derive(Default, PartialEq)]
enum Phase {
    #[default]
    Down,
    Connecting,
    Up,
}

#[derive(Default)]
struct Wire {
    phase: Phase,
    sent: Vec<u32>,
}

#[handlers]
impl LinkActor for Wire {
    fn ready(&self, next: LinkKind) -> bool {
        match next {
            LinkKind::Connect => self.phase == Phase::Down,
            LinkKind::Connected => self.phase == Phase::Connecting,
            LinkKind::Send | LinkKind::Disconnect => self.phase == Phase::Up,
        }
    }
    fn connect(&mut self, ctx: &mut Context<Link>) {
        self.phase = Phase::Connecting;
        ctx.send_after(Duration::from_millis(5), Link::Connected);
    }
    fn connected(&mut self) {
        self.phase = Phase::Up;
    }
    fn send(&mut self, value: u32) {
        self.sent.push(value);
    }
    fn disconnect(&mut self) -> Vec<u32> {
        self.phase = Phase::Down;
        std::mem::take(&mut self.sent)
    }
}

#[test]
fn ready_delays_messages_until_a_connection_exists() {
    within(20, || {
        let system = executors::system();
        let link = Link::spawn(&system, Wire::default());
        for number in 0..5 {
            link.send(number).unwrap();
        }
        let first = link.disconnect().send();
        link.send(5).unwrap();
        let second = link.disconnect().send();
        link.connect().unwrap();
        link.connect().unwrap();
        // The later number was queued before the connection ended, but behind the end.
        assert_eq!(first.wait().unwrap(), [0, 1, 2, 3, 4]);
        assert_eq!(second.wait().unwrap(), [5]);
        system.shutdown().wait().unwrap();
    });
}

// ---- order and number of calls

doors_protocol!(Free, FreeActor, FreeKind);

#[test]
fn ready_messages_keep_their_order() {
    within(20, || {
        let system = executors::system();
        let (state, _, log) = doors();
        let actor = Free::spawn(&system, state);
        for number in 0..1000 {
            actor.a(number).unwrap();
            actor.b(number).unwrap();
        }
        actor.open(1).unwrap();
        expect(&log, "open");
        let expected: Vec<_> = (0..1000).map(|number| ("b", number)).collect();
        assert_eq!(take(&log, 1000), expected);
        actor.close(1).unwrap();
        expect(&log, "close");
        // Now the `a`s from 0 to 999 are held, followed by `b`s and `a`s in turn.
        for number in 1000..1100 {
            actor.b(number).unwrap();
            actor.a(number).unwrap();
        }
        eventually("they are held", || actor.queued() == 1200);
        let (both, log_of_both) = (actor.clone(), log);
        both.open(0).unwrap();
        expect(&log_of_both, "open");
        let first = take(&log_of_both, 1100);
        assert!(first.iter().all(|(kind, _)| *kind == "a"));
        assert!(first.iter().map(|(_, number)| *number).eq(0..1100));
        assert_drops_held(&system, "`B` (and 99 like it)");
    });
}

/// Messages of two kinds that become ready together are handled in the order of arrival.
#[test]
fn kinds_that_become_ready_together_are_merged_in_order() {
    within(20, || {
        #[actor]
        enum Lock {
            A(u32),
            B(u32),
            Open,
        }
        struct State(bool, Sender<u32>);
        #[handlers]
        impl LockActor for State {
            fn ready(&self, next: LockKind) -> bool {
                self.0 || next == LockKind::Open
            }
            fn a(&mut self, value: u32) {
                let _ = self.1.send(value);
            }
            fn b(&mut self, value: u32) {
                let _ = self.1.send(value);
            }
            fn open(&mut self) {
                self.0 = true;
            }
        }
        let system = executors::system();
        let (log, seen) = channel();
        let lock = Lock::spawn(&system, State(false, log));
        for number in 0..2000 {
            if number % 3 == 0 {
                lock.a(number).unwrap();
            } else {
                lock.b(number).unwrap();
            }
        }
        lock.open().unwrap();
        let seen: Vec<_> = seen.iter().take(2000).collect();
        assert_eq!(seen, (0..2000).collect::<Vec<_>>());
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn ready_is_called_once_for_each_kind_of_held_messages() {
    within(60, || {
        let system = executors::system();
        let (state, asked, log) = doors();
        let actor = Free::spawn(&system, state);
        for number in 0..25_000 {
            actor.a(number).unwrap();
        }
        eventually("they are held", || asked[0].load(SeqCst) == 1);
        // Each of the ten handled messages causes one more call.
        for _ in 0..10 {
            actor.open(2).unwrap();
            expect(&log, "open");
        }
        assert_eq!(actor.ask(7).wait().unwrap(), 7);
        assert_eq!(take(&log, 1), [("ask", 7)]);
        eventually("it rests", || actor.queued() == 25_000);
        let before = asked[0].load(SeqCst);
        assert!(before <= 12, "asked {before} times after 11 messages");
        assert_eq!(asked[2].load(SeqCst), 1);
        actor.open(0).unwrap();
        expect(&log, "open");
        let expected: Vec<_> = (0..25_000).map(|number| ("a", number)).collect();
        assert_eq!(take(&log, 25_000), expected);
        let released = asked[0].load(SeqCst) - before;
        assert!(released <= 25_001, "asked {released} times for 25,000");
        system.shutdown().wait().unwrap();
    });
}

/// Among messages that become ready together, those with high priority go first.
#[test]
fn held_messages_keep_their_priority() {
    within(20, || {
        #[actor]
        enum Lock {
            A(u32),
            #[priority(high)]
            B(u32),
            Open,
        }
        struct State(bool, Sender<u32>);
        #[handlers]
        impl LockActor for State {
            fn ready(&self, next: LockKind) -> bool {
                self.0 || next == LockKind::Open
            }
            fn a(&mut self, value: u32) {
                let _ = self.1.send(value);
            }
            fn b(&mut self, value: u32) {
                let _ = self.1.send(value);
            }
            fn open(&mut self) {
                self.0 = true;
            }
        }
        let system = executors::system();
        let (log, seen) = channel();
        let lock = Lock::spawn(&system, State(false, log));
        for number in 0..100 {
            lock.a(number).unwrap();
            lock.b(1000 + number).unwrap();
        }
        eventually("they are held", || lock.queued() == 200);
        lock.open().unwrap();
        let seen: Vec<_> = seen.iter().take(200).collect();
        let expected: Vec<_> = (1000..1100).chain(0..100).collect();
        assert_eq!(seen, expected);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn held_ask_is_skipped_after_its_timeout() {
    within(20, || {
        let system = executors::system();
        let (state, _, log) = doors();
        let actor = Free::spawn(&system, state);
        let late = actor.ask(1).timeout(Duration::from_millis(20)).wait();
        assert!(late.unwrap_err().is_timeout());
        let kept = actor.ask(3).send();
        actor.open(2).unwrap();
        expect(&log, "open");
        assert_eq!(kept.wait().unwrap(), 3);
        assert_eq!(take(&log, 1), [("ask", 3)]);
        assert_eq!(actor.skipped(), 1);
        system.shutdown().wait().unwrap();
    });
}

// ---- panics and traits without the macro

#[test]
fn panic_in_ready_is_a_crash_with_its_place() {
    within(20, || {
        struct Glass;
        #[handlers]
        impl BarrierActor for Glass {
            fn ready(&self, _: BarrierKind) -> bool {
                panic!("it broke")
            }
            fn arrive(&mut self) {}
            fn pass(&self) -> u32 {
                0
            }
        }
        let system = executors::system();
        let fragile = Barrier::spawn(&system, Glass);
        let pass = fragile.pass().wait();
        // The message was still queued when `ready` panicked.
        assert!(matches!(pass, Err(AskError::Stopped { .. })), "{pass:?}");
        match fragile.stopped().wait().unwrap() {
            ExitReason::Crashed(crash) => {
                assert_eq!(crash.place(), Place::Ready("Pass"));
                assert_eq!(
                    crash.to_string(),
                    "in `ready`, asked for `Pass`: panicked: it broke"
                );
            }
            other => panic!("{other}"),
        }
        assert_eq!(fragile.dropped(), 1);
        system.shutdown().wait().unwrap();
    });
}

/// A trait that is implemented without `#[handlers]` has the hook, too.
#[test]
fn ready_works_without_the_handlers_macro() {
    within(20, || {
        struct ByHand(u32);
        #[allow(refining_impl_trait)]
        impl BarrierActor for ByHand {
            fn ready(&self, next: BarrierKind) -> bool {
                self.0 > 0 || next == BarrierKind::Arrive
            }
            async fn arrive(&mut self, _: &mut Context<Barrier>) {
                self.0 += 1;
            }
            async fn pass(&mut self, _: &mut Context<Barrier>) -> u32 {
                self.0
            }
        }
        let system = executors::system();
        let barrier = Barrier::spawn(&system, ByHand(0));
        let pass = barrier.pass().send();
        barrier.arrive().unwrap();
        assert_eq!(pass.wait().unwrap(), 1);
        system.shutdown().wait().unwrap();
    });
}

#[supervisor]
enum Hall {
    #[child]
    Barrier(Barrier),
}

/// The number of callers that the next barrier waits for.
struct HallState(u32);

impl HallChildren for HallState {
    fn barrier(&mut self, _: &HallHandle) -> Child<Barrier> {
        let wanted = std::mem::take(&mut self.0);
        Barrier::child(Party { arrived: 0, wanted })
    }
}

#[test]
fn held_message_is_reported_as_dropped_only_if_no_restart_follows() {
    let mut process = crate::support::child_process(|| {
        let system = executors::system();
        let hall = Hall::start(&system, HallState(1)).wait().unwrap();
        let state = Party {
            arrived: 0,
            wanted: 1,
        };
        let alone = Barrier::builder(state)
            .name("alone")
            .spawn(&system)
            .unwrap();
        for (barrier, is_restarted) in [(hall.barrier(), true), (alone, false)] {
            let pass = barrier.pass().send();
            barrier.stop();
            assert_eq!(pass.wait().is_ok(), is_restarted);
        }
        system.shutdown().wait().unwrap();
    });
    let output = process.output().unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    let reports = Vec::from_iter(log.lines().filter(|it| it.ends_with("are dropped: 1")));
    assert!(output.status.success(), "{log}");
    assert!(
        matches!(reports[..], [only] if only.contains("alone")),
        "{log}"
    );
}
