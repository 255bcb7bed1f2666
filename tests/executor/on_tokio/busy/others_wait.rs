//! A busy actor delays a task, a socket or a timer no more than a task with a full channel does.

use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;
use zctor::Batch;
use zctor::prelude::*;

use super::{on_one_worker, queue_again};

/// The messages of a turn, which are also the units of tokio's budget.
const TURN: u64 = 128;

/// Counts the messages that are handled.
#[derive(Clone, Default)]
struct Load(Arc<Counts>);

#[derive(Default)]
struct Counts {
    handled: AtomicU64,
    has_ended: AtomicBool,
    /// The next message writes its number to this socket.
    socket: Mutex<Option<TcpStream>>,
    /// A message that is handled before this time sets `in_time` to its number.
    due: Mutex<Option<Instant>>,
    in_time: AtomicU64,
}

impl Load {
    /// Counts a message. Returns false once the load is to end.
    fn handle(&self) -> bool {
        let number = self.0.handled.fetch_add(1, Relaxed) + 1;
        if let Some(mut socket) = self.0.socket.lock().unwrap().take() {
            socket.write_all(&number.to_be_bytes()).unwrap();
        }
        if self
            .0
            .due
            .lock()
            .unwrap()
            .is_some_and(|due| Instant::now() < due)
        {
            self.0.in_time.store(number, Relaxed);
        }
        !self.0.has_ended.load(Relaxed)
    }

    fn handled(&self) -> u64 {
        self.0.handled.load(Relaxed)
    }

    /// Returns the messages for which a task, a socket and a timer wait, and ends the load. Each is the
    /// median of many waits, because the kernel may deliver a packet late.
    async fn delays(&self) -> [u64; 3] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let reader = tokio::net::TcpStream::connect(listener.local_addr().unwrap());
        let (mut reader, writer) = (reader.await.unwrap(), listener.accept().unwrap().0);
        writer.set_nodelay(true).unwrap();
        let mut delays = [vec![], vec![], vec![]];
        for _ in 0..21 {
            let before = self.handled();
            queue_again().await;
            delays[0].push(self.handled() - before);

            *self.0.socket.lock().unwrap() = Some(writer.try_clone().unwrap());
            let written = reader.read_u64().await.unwrap();
            delays[1].push(self.handled() - written);

            // Tokio rounds a deadline up to a millisecond.
            let deadline = Instant::now() + Duration::from_micros(100);
            *self.0.due.lock().unwrap() = Some(deadline + Duration::from_millis(1));
            self.0.in_time.store(self.handled(), Relaxed);
            tokio::time::sleep_until(deadline.into()).await;
            delays[2].push(self.handled() - self.0.in_time.load(Relaxed));
        }
        self.0.has_ended.store(true, Relaxed);
        delays.map(|mut seen| *seen.select_nth_unstable(10).1)
    }
}

#[actor]
enum Hog {
    /// Sends this to itself with `ctx.send`.
    Own,
    /// Sends this to an actor, which sends it back.
    Serve(HogHandle),
    /// Asks an actor in a loop, and wakes itself before each 60th ask.
    Pester(HogHandle),
    #[reply(())]
    Get,
}

#[actor]
enum Writer {
    #[batch(max = 10, within = "1h")]
    Line(WriterHandle),
}

#[handlers]
impl HogActor for Load {
    fn own(&mut self, ctx: &mut Context<Hog>) {
        if self.handle() {
            ctx.send(Hog::Own).unwrap();
        }
    }
    fn serve(&mut self, other: HogHandle, ctx: &mut Context<Hog>) {
        if self.handle() {
            other.serve(ctx.handle()).or_drop();
        }
    }
    async fn pester(&mut self, other: HogHandle) {
        while self.handle() && other.get().await.is_ok() {
            if self.handled().is_multiple_of(60) {
                queue_again().await;
            }
        }
    }
    fn get(&self) {}
}

#[handlers]
impl WriterActor for Load {
    fn line(&mut self, batch: Batch<WriterHandle>) {
        if self.handle() {
            batch.for_each(|writer| writer.line(writer.clone()).or_drop());
        }
    }
}

async fn delays_by_a_full_channel() -> [u64; 3] {
    let (load, (refill, mut messages)) = (Load::default(), mpsc::unbounded_channel());
    let twin = load.clone();
    tokio::spawn(async move {
        while twin.handle() && refill.send(()).is_ok() {
            messages.recv().await;
        }
    });
    load.delays().await
}

/// Asserts that the actors which `start` keeps busy delay others like the twin. A wait may begin anywhere
/// in a turn, so it may have one turn more.
fn assert_fair(start: impl Fn(&System, &Load) + Copy + Send + 'static) {
    on_one_worker(move |system| async move {
        let twin = delays_by_a_full_channel().await;
        let load = Load::default();
        start(&system, &load);
        let [task, socket, timer] = load.delays().await;
        let seen = format!(
            "{:?} messages, and {twin:?} of a task",
            [task, socket, timer]
        );
        assert!(task <= twin[0].max(TURN) + 1, "a task waits: {seen}");
        assert!(socket <= twin[1] + TURN, "a socket waits: {seen}");
        // How much of the twin's delay of a timer shows depends on the machine, but sockets wait for the same.
        assert!(timer <= twin[1] + TURN, "a timer waits: {seen}");
    });
}

#[test]
fn actor_with_own_messages_is_fair() {
    assert_fair(|system, load| {
        let hog = Hog::spawn(system, load.clone());
        hog.own().unwrap();
        hog.detach();
    });
}

#[test]
fn actor_with_a_backlog_is_fair() {
    for backlog in [1, 50, 1_000] {
        assert_fair(move |system, load| {
            let hog = Hog::spawn(system, load.clone());
            (0..backlog).for_each(|_| hog.serve(hog.clone()).unwrap());
        });
    }
}

#[test]
fn actor_with_batches_is_fair() {
    assert_fair(|system, load| {
        let writer = Writer::spawn(system, load.clone());
        (0..100).for_each(|_| writer.line(writer.clone()).unwrap());
    });
}

#[test]
fn actors_that_wake_each_other_are_fair() {
    assert_fair(|system, load| {
        let [first, second] = [(); 2].map(|()| Hog::spawn(system, load.clone()));
        first.serve(second).unwrap();
    });
    assert_fair(|system, load| {
        let [first, second] = [(); 2].map(|()| Hog::spawn(system, load.clone()));
        first.pester(second).unwrap();
    });
}
