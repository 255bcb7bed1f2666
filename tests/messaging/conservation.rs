//! Accounting of messages: each sent one is handled, dropped, returned or still queued, as its
//! senders count it. Messages that are queued when an actor ends are dropped once, before
//! `stopped()` returns.

use crate::executors;
use crate::support::{Gate, eventually, rounds, within};
use std::sync::Arc;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::thread;
use zctor::ExitReason;
use zctor::events::Stats;
use zctor::prelude::*;
use zctor::sim::Sim;

const SENDERS: u64 = 4;
const ACTORS: usize = 3;

/// Counts of the senders and the states of one actor.
#[derive(Default)]
struct Ledger {
    /// Number of live payloads, in one counter, so that it is exact at each moment.
    alive: AtomicU64,
    /// Calls that sent a message.
    sent: AtomicU64,
    /// Tells that were returned, and asks that ended without a reply.
    returned: AtomicU64,
    unanswered: AtomicU64,
    /// Calls of handlers.
    handled: AtomicU64,
}

impl Ledger {
    fn token(self: &Arc<Ledger>) -> Token {
        self.alive.fetch_add(1, SeqCst);
        Token(Arc::clone(self))
    }

    fn alive(&self) -> u64 {
        self.alive.load(SeqCst)
    }
}

/// Payload that is counted.
struct Token(Arc<Ledger>);

impl Drop for Token {
    fn drop(&mut self) {
        self.0.alive.fetch_sub(1, SeqCst);
    }
}

struct Counting(Arc<Ledger>);

impl Counting {
    fn handle(&self) {
        self.0.handled.fetch_add(1, SeqCst);
    }
}

async fn pauses(times: u32) {
    let mut left = times;
    std::future::poll_fn(|cx| {
        if left == 0 {
            return std::task::Poll::Ready(());
        }
        left -= 1;
        cx.waker().wake_by_ref();
        std::task::Poll::Pending
    })
    .await;
}

/// Protocols that differ only in their mailboxes.
trait Subject: Send + Sync + Clone {
    fn spawn(system: &System, ledger: &Arc<Ledger>) -> Self;
    fn put(&self, token: Token) -> bool;
    fn slow(&self, token: Token) -> bool;
    fn ask(&self, token: Token) -> bool;
    /// Drops the ask before the reply arrives.
    fn ask_and_go(&self, token: Token);
    fn crash(&self, token: Token) -> bool;
    fn stop(&self);
    fn kill(&self);
    fn stats(&self) -> Stats;
    fn stopped(&self) -> ExitReason;
    fn is_alive(&self) -> bool;
}

macro_rules! subject {
    ($name:ident, $actor:ident, $handle:ident, ($($options:tt)*), |$tell:ident| $told:expr) => {
        #[actor($($options)*)]
        enum $name {
            Put(Token),
            Slow(Token),
            #[reply(())]
            Ask(Token),
            Crash(Token),
        }

        #[handlers]
        impl $actor for Counting {
            fn put(&mut self, _value: Token) {
                self.handle();
            }
            async fn slow(&mut self, _value: Token) {
                self.handle();
                pauses(3).await;
            }
            fn ask(&mut self, _value: Token) {
                self.handle();
            }
            fn crash(&mut self, _value: Token) -> Result<(), Failure> {
                self.handle();
                Err(Failure::msg("on purpose"))
            }
        }

        impl Subject for $handle {
            fn spawn(system: &System, ledger: &Arc<Ledger>) -> Self {
                $name::spawn(system, Counting(Arc::clone(ledger)))
            }
            fn put(&self, token: Token) -> bool {
                let $tell = $handle::put(self, token);
                $told.is_ok()
            }
            fn slow(&self, token: Token) -> bool {
                let $tell = $handle::slow(self, token);
                $told.is_ok()
            }
            fn ask(&self, token: Token) -> bool {
                $handle::ask(self, token).wait().is_ok()
            }
            fn ask_and_go(&self, token: Token) {
                drop($handle::ask(self, token).send());
            }
            fn crash(&self, token: Token) -> bool {
                let $tell = $handle::crash(self, token);
                $told.is_ok()
            }
            fn stop(&self) {
                self.actor().stop();
            }
            fn kill(&self) {
                self.actor().kill();
            }
            fn stats(&self) -> Stats {
                self.actor().stats()
            }
            fn stopped(&self) -> ExitReason {
                self.actor().stopped().wait().unwrap()
            }
            fn is_alive(&self) -> bool {
                self.actor().is_alive()
            }
        }
    };
}

subject!(Free, FreeActor, FreeHandle, (mailbox = unbounded), |told| {
    told
});
subject!(
    Rejecting,
    RejectingActor,
    RejectingHandle,
    (mailbox = 8, overflow = reject),
    |told| told
);
subject!(
    Newest,
    NewestActor,
    NewestHandle,
    (mailbox = 8, overflow = drop_newest),
    |told| told
);
subject!(
    Oldest,
    OldestActor,
    OldestHandle,
    (mailbox = 8, overflow = drop_oldest),
    |told| told
);
subject!(
    Waiting,
    WaitingActor,
    WaitingHandle,
    (mailbox = 8, overflow = wait),
    |told| told.wait()
);
subject!(
    LockFree,
    LockFreeActor,
    LockFreeHandle,
    (mailbox = lock_free),
    |told| told
);
subject!(
    RejectingRing,
    RejectingRingActor,
    RejectingRingHandle,
    (mailbox = lock_free(8), overflow = reject),
    |told| told
);
subject!(
    OldestRing,
    OldestRingActor,
    OldestRingHandle,
    (mailbox = lock_free(8), overflow = drop_oldest),
    |told| told
);
subject!(
    WaitingRing,
    WaitingRingActor,
    WaitingRingHandle,
    (mailbox = lock_free(8), overflow = wait),
    |told| told.wait()
);

#[derive(Clone, Copy, Debug)]
enum End {
    None,
    Stop,
    Kill,
    Crash,
    Shutdown,
}

/// Random numbers for the choices of one sender.
struct Choices(u64);

impl Choices {
    fn next(&mut self, below: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (self.0 >> 33) % below
    }
}

/// Sends until it has sent enough, or all actors have ended.
fn send<S: Subject>(actors: &[(S, Arc<Ledger>)], choices: &mut Choices, progress: &AtomicUsize) {
    for _ in 0..150 {
        let (actor, ledger) = &actors[choices.next(ACTORS as u64) as usize];
        progress.fetch_add(1, Relaxed);
        ledger.sent.fetch_add(1, SeqCst);
        let token = ledger.token();
        match choices.next(20) {
            0 => {
                if !actor.ask(token) {
                    ledger.unanswered.fetch_add(1, SeqCst);
                }
            }
            1 => {
                actor.ask_and_go(token);
                ledger.unanswered.fetch_add(1, SeqCst);
            }
            choice => {
                let slow = choice < 6;
                let told = if slow {
                    actor.slow(token)
                } else {
                    actor.put(token)
                };
                if !told {
                    ledger.returned.fetch_add(1, SeqCst);
                }
            }
        }
    }
}

/// Compares the counters of the actor with those of the senders.
fn check(stats: Stats, ledger: &Ledger, what: &str) {
    let read = |count: &AtomicU64| count.load(SeqCst);
    assert_eq!(stats.sent(), read(&ledger.sent), "{what}: {stats:?}");
    let handled = read(&ledger.handled) + stats.skipped();
    assert_eq!(stats.handled(), handled, "{what}: {stats:?}");
    let returned = read(&ledger.returned);
    let at_most = returned + read(&ledger.unanswered);
    assert!(
        (returned..=at_most).contains(&stats.returned()),
        "{what}: {returned} to {at_most} returned, {stats:?}"
    );
    assert_eq!(stats.queued(), 0, "{what}: {stats:?}");
}

fn round<S: Subject>(system: &System, end: End, seed: u64) {
    let what = format!("{} {end:?}, seed {seed}", std::any::type_name::<S>());
    let actors: Vec<(S, Arc<Ledger>)> = (0..ACTORS)
        .map(|_| {
            let ledger = Arc::new(Ledger::default());
            (S::spawn(system, &ledger), ledger)
        })
        .collect();
    let progress = AtomicUsize::new(0);
    let mut choices = Choices(seed);
    let at = choices.next(SENDERS * 150) as usize;
    thread::scope(|scope| {
        for sender in 0..SENDERS {
            let (actors, progress) = (&actors, &progress);
            let mut choices = Choices(seed * SENDERS + sender);
            scope.spawn(move || send(actors, &mut choices, progress));
        }
        // Ends the actor in the middle.
        while progress.load(Relaxed) < at {
            thread::yield_now();
        }
        for (actor, ledger) in &actors {
            match end {
                End::None => {}
                End::Stop => actor.stop(),
                End::Kill => actor.kill(),
                End::Crash => {
                    ledger.sent.fetch_add(1, SeqCst);
                    if !actor.crash(ledger.token()) {
                        ledger.returned.fetch_add(1, SeqCst);
                    }
                }
                End::Shutdown => {
                    system.shutdown().wait().unwrap();
                }
            }
        }
        for (actor, ledger) in &actors {
            // An overflow policy may have dropped the message that crashes the actor.
            if matches!(end, End::Stop | End::Kill | End::Shutdown) {
                actor.stopped();
                // Only the senders still own payloads. One that drops the oldest holds it beside its own.
                let each = if what.contains("Oldest") { 2 } else { 1 };
                assert!(ledger.alive() <= each * SENDERS, "{what}");
            }
        }
    });
    for (actor, ledger) in &actors {
        if actor.is_alive() && matches!(end, End::Crash) {
            actor.stop();
            actor.stopped();
        }
        eventually("the actor is idle", || {
            actor.stats().queued() == 0 && ledger.alive() == 0
        });
        check(actor.stats(), ledger, &what);
        assert_eq!(actor.is_alive(), matches!(end, End::None), "{what}");
    }
    if let End::None = end {
        // The list of live actors has the same counters, for each actor and in total.
        let listed: u64 = system
            .actors()
            .iter()
            .map(|actor| actor.stats().sent())
            .sum();
        let sent: u64 = actors
            .iter()
            .map(|(_, ledger)| ledger.sent.load(SeqCst))
            .sum();
        assert_eq!(listed, sent, "{what}");
    }
}

fn run<S: Subject + 'static>() {
    within(120, || {
        let system = executors::builder_with(2).quiet().build().unwrap();
        for seed in 1..=rounds(200) {
            for end in [End::None, End::Stop, End::Kill, End::Crash] {
                round::<S>(&system, end, seed);
                eventually("all have ended", || system.actor_count() == 0);
            }
            let short = executors::builder_with(2).build().unwrap();
            round::<S>(&short, End::Shutdown, seed);
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn unbounded_mailbox_accounts_for_each_message() {
    run::<FreeHandle>();
}

#[test]
fn rejecting_mailbox_accounts_for_each_message() {
    run::<RejectingHandle>();
}

#[test]
fn drop_newest_mailbox_accounts_for_each_message() {
    run::<NewestHandle>();
}

#[test]
fn drop_oldest_mailbox_accounts_for_each_message() {
    run::<OldestHandle>();
}

#[test]
fn waiting_mailbox_accounts_for_each_message() {
    run::<WaitingHandle>();
}

#[test]
fn lock_free_mailbox_accounts_for_each_message() {
    run::<LockFreeHandle>();
}

#[test]
fn rejecting_lock_free_mailbox_accounts_for_each_message() {
    run::<RejectingRingHandle>();
}

#[test]
fn drop_oldest_lock_free_mailbox_accounts_for_each_message() {
    run::<OldestRingHandle>();
}

#[test]
fn waiting_lock_free_mailbox_accounts_for_each_message() {
    run::<WaitingRingHandle>();
}

/// Reads the queue's length without a pause while the actor handles a few messages and goes idle.
fn watch_queue_shrink<S: Subject>(system: &System) {
    let ledger = Arc::new(Ledger::default());
    let actor = S::spawn(system, &ledger);
    for round in 0..rounds(2_000) {
        (0..=round % 8).for_each(|_| assert!(actor.put(ledger.token())));
        while actor.stats().queued() > 0 {
            thread::yield_now();
        }
        for _ in 0..200 {
            assert_eq!(actor.stats().queued(), 0, "round {round}");
        }
    }
}

#[test]
fn empty_queue_stays_empty_until_the_next_message() {
    within(120, || {
        let system = executors::system();
        watch_queue_shrink::<FreeHandle>(&system);
        watch_queue_shrink::<LockFreeHandle>(&system);
        watch_queue_shrink::<WaitingHandle>(&system);
        system.shutdown().wait().unwrap();
    });
}

/// Payloads with unusual sizes and drops.
#[allow(clippy::large_enum_variant, reason = "that is what is tested")]
#[actor]
enum Odd {
    Pass,
    /// Holds a handle to the actor itself.
    Own(OddHandle),
    /// Panics when it is dropped.
    Panic(Bomb),
    /// Sends a message to the same actor when it is dropped.
    Echo(Echo),
    Echoed,
    Token(Token),
    Empty(Empty),
    Big(Box<[u8]>),
    Huge([u8; 1 << 14]),
    Aligned(Aligned),
    #[reply(usize)]
    Seen,
}

struct Bomb(Token);

impl Drop for Bomb {
    fn drop(&mut self) {
        let _keeps = &self.0;
        if !thread::panicking() {
            panic!("a payload that does not want to go");
        }
    }
}

struct Echo(OddHandle, #[allow(dead_code)] Token);

impl Drop for Echo {
    fn drop(&mut self) {
        let _ = self.0.echoed();
    }
}

struct Empty;

#[repr(align(128))]
struct Aligned(u8);

#[derive(Default)]
struct Museum {
    gate: Gate,
    seen: usize,
    echoed: Arc<AtomicUsize>,
    kept: Option<OddHandle>,
}

#[handlers]
impl OddActor for Museum {
    fn pass(&mut self) {
        self.gate.pass();
    }
    fn own(&mut self, value: OddHandle) {
        assert!(value.is_alive());
        self.kept = Some(value);
        // In the state, the handle would keep the actor alive forever.
        self.kept = None;
        self.seen += 1;
    }
    fn panic(&mut self, value: Bomb) {
        std::mem::forget(value);
    }
    fn echo(&mut self, value: Echo) {
        drop(value);
    }
    fn echoed(&mut self) {
        self.echoed.fetch_add(1, SeqCst);
    }
    fn token(&mut self, _value: Token) {
        self.seen += 1;
    }
    fn empty(&mut self, _value: Empty) {
        self.seen += 1;
    }
    fn big(&mut self, value: Box<[u8]>) {
        assert!(value.iter().all(|&byte| byte == 7));
        self.seen += value.len();
    }
    fn huge(&mut self, value: [u8; 1 << 14]) {
        assert!(value.iter().all(|&byte| byte == 9));
        self.seen += value.len();
    }
    fn aligned(&mut self, value: Aligned) {
        assert_eq!(std::ptr::from_ref(&value).addr() % 128, 0);
        self.seen += usize::from(value.0);
    }
    fn seen(&self) -> usize {
        self.seen
    }
}

fn museum(system: &System) -> (OddHandle, Gate, Arc<AtomicUsize>) {
    let state = Museum::default();
    let (gate, echoed) = (state.gate.clone(), Arc::clone(&state.echoed));
    let odd = Odd::spawn(system, state);
    odd.pass().unwrap();
    gate.await_arrival();
    (odd, gate, echoed)
}

#[test]
fn actor_ends_although_its_queue_holds_its_handle() {
    within(20, || {
        let system = executors::system();
        // No other handle exists: the actor handles its messages, and ends.
        let (odd, gate, _) = museum(&system);
        let ledger = Arc::new(Ledger::default());
        odd.own(odd.clone()).unwrap();
        odd.token(ledger.token()).unwrap();
        let (weak, stopped) = (odd.downgrade(), odd.stopped());
        drop(odd);
        assert!(weak.upgrade().is_some(), "the one in the mail");
        gate.open();
        assert!(matches!(stopped.wait().unwrap(), ExitReason::Normal));
        assert!(weak.upgrade().is_none());
        assert_eq!(ledger.alive(), 0);
        // The kill drops the queued messages, and with them the handle.
        let (odd, gate, _) = museum(&system);
        odd.own(odd.clone()).unwrap();
        odd.token(ledger.token()).unwrap();
        let (weak, stopped) = (odd.downgrade(), odd.stopped());
        odd.kill();
        drop(odd);
        gate.open();
        assert!(matches!(stopped.wait().unwrap(), ExitReason::Killed));
        assert!(weak.upgrade().is_none());
        assert_eq!(ledger.alive(), 0);
        // A shutdown in the middle drops them, too.
        let (odd, gate, _) = museum(&system);
        odd.own(odd.clone()).unwrap();
        let weak = odd.downgrade();
        drop(odd);
        gate.open();
        system.shutdown().wait().unwrap();
        assert!(weak.upgrade().is_none());
    });
}

#[test]
fn payloads_with_panicking_drop_are_dropped_once() {
    within(20, || {
        let system = executors::system();
        let ledger = Arc::new(Ledger::default());
        let (odd, gate, _) = museum(&system);
        for _ in 0..3 {
            odd.panic(Bomb(ledger.token())).unwrap();
            odd.token(ledger.token()).unwrap();
        }
        odd.kill();
        gate.open();
        assert!(matches!(odd.stopped().wait().unwrap(), ExitReason::Killed));
        assert_eq!(ledger.alive(), 0, "also what is in those that panic");
        assert_eq!(odd.stats().dropped(), 6);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn payloads_may_send_messages_when_they_are_dropped() {
    within(20, || {
        let system = executors::system();
        let ledger = Arc::new(Ledger::default());
        let (odd, gate, echoed) = museum(&system);
        odd.echo(Echo(odd.clone(), ledger.token())).unwrap();
        gate.open();
        eventually("the echo", || echoed.load(SeqCst) == 1);
        odd.stop();
        odd.stopped().wait().unwrap();
        let (odd, gate, echoed) = museum(&system);
        odd.echo(Echo(odd.clone(), ledger.token())).unwrap();
        odd.echo(Echo(odd.clone(), ledger.token())).unwrap();
        odd.kill();
        gate.open();
        odd.stopped().wait().unwrap();
        assert_eq!((ledger.alive(), echoed.load(SeqCst)), (0, 0));
        let stats = odd.stats();
        // Handled: the gate, two dropped payloads, and the two messages that they sent.
        let counts = (stats.handled(), stats.dropped(), stats.returned());
        assert_eq!(counts, (1, 2, 2));
        // The actor has ended, so that the message of the drop is refused, too.
        let refused = odd.echo(Echo(odd.clone(), ledger.token()));
        drop(refused.unwrap_err());
        assert_eq!(ledger.alive(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn payloads_of_every_size_arrive() {
    within(20, || {
        let system = executors::system();
        let odd = Odd::spawn(&system, Museum::default());
        for _ in 0..3 {
            odd.empty(Empty).unwrap();
            odd.big(vec![7; 1 << 20].into()).unwrap();
            odd.huge([9; 1 << 14]).unwrap();
            odd.aligned(Aligned(5)).unwrap();
        }
        let expected = 3 * (1 + (1 << 20) + (1 << 14) + 5);
        assert_eq!(odd.seen().wait().unwrap(), expected);
        system.shutdown().wait().unwrap();
    });
}

/// A payload of 1 MiB on the stack.
#[allow(clippy::large_enum_variant, reason = "that is what is tested")]
#[actor(mailbox = 2)]
enum Bulk {
    Load([u8; 1 << 20]),
    #[reply(usize)]
    Loaded,
}

#[derive(Default)]
struct Depot(usize);

#[handlers]
impl BulkActor for Depot {
    fn load(&mut self, value: [u8; 1 << 20]) {
        assert!(value.iter().all(|&byte| byte == 3));
        self.0 += 1;
    }
    fn loaded(&self) -> usize {
        self.0
    }
}

#[test]
fn payload_of_a_mebibyte_arrives() {
    within(60, || {
        // The payload is moved over the stack a few times, so the test needs large stacks. A
        // simulation runs on the caller's stack.
        let sender = thread::Builder::new().stack_size(512 << 20).spawn(|| {
            let sim = Sim::new(1);
            let bulk = Bulk::spawn(sim.system(), Depot::default());
            for _ in 0..4 {
                bulk.load([3; 1 << 20]).wait().unwrap();
            }
            assert_eq!(bulk.loaded().wait().unwrap(), 4);
        });
        sender.unwrap().join().unwrap();
    });
}
