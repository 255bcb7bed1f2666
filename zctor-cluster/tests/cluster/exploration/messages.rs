//! Each node sends numbered tells and asks to an actor on each other node.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use fastrand::Rng;
use zctor::prelude::*;
use zctor::sim::{Sim, SimSystem};

use super::faults::{self, Fault};
use super::world::{NAMES, Process, World};
use super::{MS, TIMEOUT, explore, generator};

const MAILBOX: u64 = 4;
/// The length of a message that travels in parts.
const LARGE: usize = 70_000;

#[actor(remote, mailbox = 4, overflow = reject)]
enum Sink {
    Put {
        stream: usize,
        number: usize,
        text: String,
    },
    #[reply((usize, usize))]
    Echo { stream: usize, number: usize },
    #[reply(String)]
    Node,
}

/// The messages that were sent through one remote handle.
struct Stream {
    sender: Process,
    sink: SinkHandle,
    receiver: &'static str,
    sent: Vec<Sent>,
}

struct Sent {
    outcome: Outcome,
    length: usize,
    handled: bool,
}

/// The result of a send, as its sender sees it.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Told,
    Answered,
    /// The error says that the message is not handled.
    Refused,
    Unknown,
}

#[derive(Default)]
struct Log {
    streams: Vec<Stream>,
    /// The number of messages that were handled after their sender had declared the node dead.
    late: usize,
}

#[derive(Clone, Default)]
struct Shared(Arc<Mutex<Log>>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Log> {
        self.0.lock().unwrap()
    }
}

struct Receiver {
    node: String,
    log: Shared,
}

impl Receiver {
    fn record(&self, stream: usize, number: usize, length: usize) {
        let log = &mut *self.log.lock();
        let Stream {
            sent,
            sink,
            receiver,
            ..
        } = &mut log.streams[stream];
        assert_eq!((*receiver, sent[number].length), (&*self.node, length));
        assert!(!sent[number].handled, "a message is handled twice");
        assert!(
            sent[number..].iter().all(|later| !later.handled),
            "a message was overtaken"
        );
        sent[number].handled = true;
        log.late += usize::from(!sink.is_alive());
    }
}

#[handlers]
impl SinkActor for Receiver {
    fn put(&mut self, stream: usize, number: usize, text: String) {
        self.record(stream, number, text.len());
    }

    fn echo(&mut self, stream: usize, number: usize) -> (usize, usize) {
        self.record(stream, number, 0);
        (stream, number)
    }

    fn node(&self) -> String {
        self.node.clone()
    }
}

fn start(system: &SimSystem) -> (World, Shared) {
    let log = Shared::default();
    let shared = log.clone();
    let world = World::start(system, move |process| {
        let (name, system) = (process.cluster.name(), process.cluster.system());
        let sink = Sink::spawn(
            system,
            Receiver {
                node: name.to_owned(),
                log: log.clone(),
            },
        );
        process.cluster.register(name, &sink).unwrap();
        for receiver in NAMES.into_iter().filter(|other| *other != name) {
            process.spawn(client(
                process.clone(),
                receiver,
                log.clone(),
                generator(system),
            ));
        }
    });
    (world, shared)
}

/// Sends bursts, and looks the actor up again whenever its handle has ended.
async fn client(process: Process, receiver: &'static str, log: Shared, mut random: Rng) {
    let system = process.cluster.system();
    while process.is_working() {
        let Ok(sink) = process.cluster.lookup_on::<Sink>(receiver, receiver).await else {
            system.sleep(100 * MS).await;
            continue;
        };
        let stream = log.lock().streams.len();
        log.lock().streams.push(Stream {
            sender: process.clone(),
            sink: sink.clone(),
            receiver,
            sent: Vec::new(),
        });
        while process.is_working() && sink.is_alive() {
            system.sleep(random.u32(..24) * 25 * MS).await;
            for _ in 0..random.choice([1, 1, 2, 3, MAILBOX + 2]).unwrap() {
                send(&log, stream, &mut random);
            }
        }
    }
}

fn send(log: &Shared, stream: usize, random: &mut Rng) {
    let Stream {
        sender, sink, sent, ..
    } = &mut log.lock().streams[stream];
    let (number, was_alive) = (sent.len(), sink.is_alive());
    if random.u8(..3) > 0 {
        let length = if random.u8(..30) == 0 {
            LARGE
        } else {
            random.usize(..8)
        };
        let told = sink.put(stream, number, "x".repeat(length)).is_ok();
        assert!(was_alive || !told, "a handle that has ended took a tell");
        let outcome = if told {
            Outcome::Told
        } else {
            Outcome::Refused
        };
        return sent.push(Sent {
            outcome,
            length,
            handled: false,
        });
    }
    sent.push(Sent {
        outcome: Outcome::Unknown,
        length: 0,
        handled: false,
    });
    let limit = random
        .choice([TIMEOUT / 2, Duration::from_secs(3600)])
        .unwrap();
    let (reply, log) = (sink.echo(stream, number).timeout(limit).send(), log.clone());
    sender.spawn(async move {
        let outcome = match reply.await {
            Ok(echo) if echo == (stream, number) => Outcome::Answered,
            Err(AskError::Unreachable { .. } | AskError::Full { .. }) => Outcome::Refused,
            Err(AskError::NodeLeft { .. } | AskError::Timeout { .. }) => Outcome::Unknown,
            other => panic!("ask {number} of stream {stream} ended with {other:?}"),
        };
        log.lock().streams[stream].sent[number].outcome = outcome;
    });
}

impl Stream {
    /// `buried` tells may have been confirmed, and then lost with the receiver's mailbox.
    fn check(&self, buried: u64) {
        let count = |outcome, handled| {
            self.sent
                .iter()
                .filter(|it| (it.outcome, it.handled) == (outcome, handled))
                .count() as u64
        };
        assert_eq!(
            count(Outcome::Refused, true),
            0,
            "a message was refused and handled"
        );
        assert_eq!(
            count(Outcome::Answered, false),
            0,
            "an ask was answered and not handled"
        );
        let (lost, counted) = (count(Outcome::Told, false), self.sink.dropped());
        assert!(
            counted <= lost + count(Outcome::Told, true),
            "a lost tell is counted twice"
        );
        if self.sink.is_alive() {
            assert_eq!(
                counted, lost,
                "the count of lost tells is exact while the link lasts"
            );
        } else if !self.sender.has_ended() {
            assert!(
                counted + buried >= lost,
                "{lost} tells were lost, and {counted} counted"
            );
        }
    }
}

async fn check(world: &World, log: &Shared) {
    for stream in &log.lock().streams {
        stream.check(if world.has_restarted(stream.receiver) {
            MAILBOX
        } else {
            0
        });
    }
    for Process { cluster, view, .. } in world.processes() {
        let is_own = |stream: &&Stream| Arc::ptr_eq(&stream.sender.view, &view);
        let counted: u64 = log
            .lock()
            .streams
            .iter()
            .filter(is_own)
            .map(|it| it.sink.dropped())
            .sum();
        assert_eq!(
            view.lock().unwrap().lost_tells,
            counted,
            "each lost tell is in one event"
        );
        for name in NAMES {
            let sink = cluster.lookup::<Sink>(name).await.unwrap();
            assert_eq!(sink.node().await.unwrap(), name);
        }
    }
}

async fn with_all_faults(system: SimSystem) {
    let (world, log) = start(&system);
    world.suffer(faults::ALL, 8).await;
    check(&world, &log).await;
}

#[test]
fn under_all_faults_messages_arrive_in_order_once_or_are_reported() {
    explore(800, with_all_faults);
}

#[test]
fn short_delays_and_drift_end_no_session_and_no_ask() {
    explore(50, |system| async move {
        let (world, log) = start(&system);
        world.suffer(&[Fault::Jitter, Fault::Drift], 8).await;
        check(&world, &log).await;
        world.assert_no_node_left();
        for Stream { sent, .. } in &log.lock().streams {
            assert!(sent.iter().all(|it| it.outcome != Outcome::Unknown));
        }
    });
}

/// Takes `b` away for about the failure timeout, while `a` keeps sending to it. For up to `unheard`
/// before that, `a` already hears nothing of `b`.
async fn outage(system: SimSystem, unheard: Duration) {
    let ((world, log), mut random) = (start(&system), generator(&system));
    let [a, b, _] = &world.nodes;
    // A mailbox is still handled after a thaw. At odd instants it is empty.
    system
        .sleep(random.u32(250..400) * MS + Duration::from_nanos(1))
        .await;
    let is_it = |it: &Stream| (it.sender.cluster.name(), it.receiver) == ("a", "b");
    let stream = log.lock().streams.iter().position(is_it).unwrap();
    b.route_to(a).silence();
    let over = system.sleep(TIMEOUT * random.u32(70..140) / 100);
    system.sleep(unheard * random.u32(..100) / 100).await;
    match random.bool() {
        true => b.freeze(),
        false => system.partition([b]),
    }
    send(&log, stream, &mut random);
    over.await;
    system.heal();
    b.thaw();
    world.settle().await;
    check(&world, &log).await;
    assert_eq!(
        log.lock().late,
        0,
        "a node that counts as dead has handled messages"
    );
}

#[test]
fn node_that_was_declared_dead_handles_nothing_from_its_sockets() {
    explore(150, |system| outage(system, Duration::ZERO));
}

#[test]
fn node_that_was_unheard_before_its_outage_handles_nothing_from_its_sockets() {
    explore(150, |system| outage(system, TIMEOUT * 7 / 10));
}

#[test]
fn same_seed_gives_the_same_trace() {
    let trace = |seed| {
        let sim = Sim::builder(seed)
            .trace(true)
            .time_limit(120 * TIMEOUT)
            .build();
        sim.run(with_all_faults).unwrap();
        (sim.steps(), sim.trace().to_string())
    };
    for seed in 0..3 {
        let first = trace(seed);
        assert!(first.1.contains("Put { stream"), "{}", first.1);
        assert_eq!(first, trace(seed));
    }
}
