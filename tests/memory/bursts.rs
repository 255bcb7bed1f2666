//! Memory after a burst: an idle actor uses about as much as one that was never busy.

use std::cell::RefCell;
use std::thread;
use std::time::{Duration, Instant};

use crate::heap::bytes_in_use;
use crate::support::{Gate, HANG, alone, eventually};
use zctor::prelude::*;
use zctor::{Batch, Exit, Topic};

/// Number of messages in a burst, which together have more than a mebibyte.
const BURST: u32 = 10_000;

/// Number of bytes that an actor may keep after a burst.
const LEFT: isize = 16 * 1024;

type Payload = [u64; 16];
const PAYLOAD: Payload = [0; 16];

/// Defines actors that differ only in their mailboxes.
macro_rules! connections {
    ($($name:ident, $actor:ident, ($($options:tt)*);)*) => {$(
        #[actor($($options)*)]
        enum $name {
            /// Blocks the actor until the gate opens.
            Block(Gate),
            Frame(Payload),
            #[reply(())]
            Settle,
        }

        #[handlers]
        impl $actor for Reader {
            fn block(&mut self, gate: Gate) {
                gate.pass();
            }
            fn frame(&mut self, _value: Payload) {}
            fn settle(&self) {}
        }
    )*};
}

struct Reader;

connections! {
    Unbounded, UnboundedActor, ();
    Bounded, BoundedActor, (mailbox = 20_000, overflow = reject);
    LockFree, LockFreeActor, (mailbox = lock_free);
}

#[actor]
enum Desk {
    Block(Gate),
    #[priority(high)]
    Urgent(Payload),
    #[latest(by = id)]
    Newest {
        id: u32,
        value: Payload,
    },
    /// Not ready while `Allow(false)` was the last message of its kind.
    Held(Payload),
    Allow(bool),
    /// Makes the actor send messages to itself.
    SendToSelf,
    /// Sets timers that fire at once.
    SetTimers,
    /// Monitors actors that end at once.
    Watch(Vec<DeskHandle>),
    #[internal]
    Own(Payload),
    #[internal]
    Gone(Exit),
    #[reply(())]
    Settle,
}

struct Clerk {
    held: bool,
}

#[handlers]
impl DeskActor for Clerk {
    fn ready(&self, next: DeskKind) -> bool {
        next != DeskKind::Held || !self.held
    }
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn urgent(&mut self, _value: Payload) {}
    fn newest(&mut self, _id: u32, _value: Payload) {}
    fn held(&mut self, _value: Payload) {}
    fn allow(&mut self, value: bool) {
        self.held = !value;
    }
    fn send_to_self(&mut self, ctx: &mut Context<Desk>) -> Result<(), Failure> {
        for _ in 0..BURST {
            ctx.send(Desk::Own(PAYLOAD))?;
        }
        Ok(())
    }
    fn set_timers(&mut self, ctx: &mut Context<Desk>) {
        for _ in 0..BURST {
            ctx.send_after(Duration::ZERO, Desk::Own(PAYLOAD));
        }
    }
    fn watch(&mut self, value: Vec<DeskHandle>, ctx: &mut Context<Desk>) {
        for desk in value {
            ctx.monitor(&desk, Desk::Gone);
            desk.stop();
        }
    }
    fn own(&mut self, _value: Payload) {}
    fn gone(&mut self, _value: Exit) {}
    fn settle(&self) {}
}

#[actor]
enum Journal {
    Block(Gate),
    #[batch(max = 100_000, within = "1ms")]
    Write(Payload),
    #[reply(())]
    Settle,
}

struct Paper;

#[handlers]
impl JournalActor for Paper {
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn write(&mut self, _batch: Batch<Payload>) {}
    fn settle(&self) {}
}

/// Expects that `burst` leaves no memory: first without further messages, and then while single
/// messages arrive.
fn expect_no_memory(what: &str, burst: impl Fn(), single: impl Fn()) {
    // Memory that each actor and thread allocates for its first messages.
    (0..10).for_each(|_| single());
    let before = bytes_in_use();
    let expect_little = |when| {
        let left = || bytes_in_use() - before;
        let until = Instant::now() + HANG;
        while left() > LEFT {
            assert!(
                Instant::now() < until,
                "{what}, {when}: {} bytes are left",
                left()
            );
            thread::sleep(Duration::from_millis(1));
        }
    };
    burst();
    expect_little("in silence");
    burst();
    (0..100).for_each(|_| single());
    expect_little("with single messages");
}

/// Calls `$send` `BURST` times while the actor is blocked, and waits until the actor has handled
/// all messages.
macro_rules! queue_up {
    ($actor:ident, $send:expr) => {{
        let gate = Gate::default();
        $actor.block(gate.clone()).unwrap();
        gate.await_arrival();
        (0..BURST).for_each($send);
        gate.open();
        $actor.settle().wait().unwrap();
    }};
}

macro_rules! expect_of_mailbox {
    ($system:ident, $name:ident) => {
        let actor = $name::spawn(&$system, Reader);
        let burst = || queue_up!(actor, |_| actor.frame(PAYLOAD).unwrap());
        let single = || {
            actor.frame(PAYLOAD).unwrap();
            actor.settle().wait().unwrap();
        };
        expect_no_memory(stringify!($name), burst, single);
    };
}

#[test]
fn idle_actor_frees_the_memory_of_a_burst() {
    alone(120, || {
        let system = System::builder().workers(2).build().unwrap();
        expect_of_mailbox!(system, Unbounded);
        expect_of_mailbox!(system, Bounded);
        expect_of_mailbox!(system, LockFree);

        let journal = Journal::spawn(&system, Paper);
        let burst = || queue_up!(journal, |_| journal.write(PAYLOAD).unwrap());
        let single = || {
            journal.write(PAYLOAD).unwrap();
            journal.settle().wait().unwrap();
        };
        expect_no_memory("batches", burst, single);

        let desk = Desk::spawn(&system, Clerk { held: false });
        let settle = || desk.settle().wait().unwrap();
        let expect = |what, burst: &dyn Fn()| expect_no_memory(what, burst, settle);
        expect("high priority", &|| {
            queue_up!(desk, |_| desk.urgent(PAYLOAD).unwrap());
        });
        expect("only the latest", &|| {
            queue_up!(desk, |id| desk.newest(id, PAYLOAD).unwrap());
        });
        expect("held messages", &|| {
            desk.allow(false).unwrap();
            (0..BURST).for_each(|_| desk.held(PAYLOAD).unwrap());
            settle();
            desk.allow(true).unwrap();
            settle();
        });
        expect("messages to itself", &|| desk.send_to_self().unwrap());
        expect("timers", &|| desk.set_timers().unwrap());
        let crowd = || {
            let watched = (0..BURST / 10).map(|_| Desk::spawn(&system, Clerk { held: false }));
            desk.watch(watched.collect()).unwrap();
            eventually("the crowd is gone", || system.actor_count() == 5);
        };
        // The system keeps the capacity of its list of actors.
        crowd();
        expect("ends of watched actors", &crowd);
        let topic = Topic::new();
        let subscription = topic.subscribe(desk.recipient(Desk::Urgent));
        expect("a topic", &|| {
            queue_up!(desk, |_| {
                topic.publish(PAYLOAD);
            });
        });
        drop(subscription);

        let mut events = system.events().capacity(BURST as usize);
        let events = RefCell::new(&mut events);
        expect("events", &|| {
            crowd();
            while events.borrow_mut().try_next().is_some() {}
        });
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn bounded_mailbox_frees_the_memory_of_a_burst_before_it_is_empty() {
    alone(120, || {
        let system = System::builder().workers(1).build().unwrap();
        let actor = Bounded::spawn(&system, Reader);
        actor.frame(PAYLOAD).unwrap();
        actor.settle().wait().unwrap();
        let before = bytes_in_use();
        let (first, last) = (Gate::default(), Gate::default());
        actor.block(first.clone()).unwrap();
        first.await_arrival();
        (0..BURST).for_each(|_| actor.frame(PAYLOAD).unwrap());
        actor.block(last.clone()).unwrap();
        actor.frame(PAYLOAD).unwrap();
        first.open();
        last.await_arrival();
        let left = bytes_in_use() - before;
        assert!(left < LEFT, "{left} bytes are left");
        last.open();
        actor.settle().wait().unwrap();
        system.shutdown().wait().unwrap();
    });
}

/// Kills an actor with a burst in its mailbox, and keeps its handle. The handler that blocks returns
/// before the actor has ended if `$returns` is true.
macro_rules! expect_of_killed {
    ($system:ident, $name:ident, $returns:expr) => {
        let actor = $name::spawn(&$system, Reader);
        let gate = Gate::default();
        actor.block(gate.clone()).unwrap();
        gate.await_arrival();
        let before = bytes_in_use();
        (0..BURST).for_each(|_| actor.frame(PAYLOAD).unwrap());
        actor.kill();
        if $returns {
            gate.open();
        }
        actor.stopped().wait().unwrap();
        let left = bytes_in_use() - before;
        gate.open();
        // A spare thread for the blocked worker takes memory as well.
        assert!(left < 4 * LEFT, "{}: {left} bytes", stringify!($name));
    };
}

#[test]
fn killed_actor_frees_the_memory_of_its_queue() {
    alone(120, || {
        let system = System::builder()
            .workers(1)
            .grace(HANG)
            .quiet()
            .build()
            .unwrap();
        expect_of_killed!(system, Unbounded, true);
        expect_of_killed!(system, Bounded, true);
        expect_of_killed!(system, LockFree, true);
    });
}

#[test]
fn killed_actor_that_blocks_its_thread_frees_the_memory_of_its_queue() {
    alone(120, || {
        let system = System::builder().workers(1).quiet().build().unwrap();
        expect_of_killed!(system, Unbounded, false);
        expect_of_killed!(system, Bounded, false);
    });
}

/// So large that a hundred messages are a burst.
type Page = [u8; 4096];

#[actor]
#[expect(clippy::large_enum_variant, reason = "the queue is to be large")]
enum Printer {
    Block(Gate),
    Print(Page),
    Jam,
    #[reply(())]
    Settle,
}

#[handlers]
impl PrinterActor for Paper {
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn print(&mut self, _value: Page) {}
    fn jam(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("jammed"))
    }
    fn settle(&self) {}
}

#[supervisor]
enum Office {
    #[child]
    Unbounded(Printer),
    #[child(mailbox = 200)]
    Bounded(Printer),
}

impl OfficeChildren for Paper {
    fn unbounded(&mut self, _: &OfficeHandle) -> Child<Printer> {
        Printer::child(Paper)
    }
    fn bounded(&mut self, _: &OfficeHandle) -> Child<Printer> {
        Printer::child(Paper)
    }
}

/// Expects that `burst`, which is called while the printer is blocked at the gate, leaves no memory.
fn expect_after_restart(
    child: fn(&OfficeHandle) -> PrinterHandle,
    burst: fn(&PrinterHandle, Gate),
) {
    alone(120, move || {
        let system = System::builder().workers(1).quiet().build().unwrap();
        let office = Office::start(&system, Paper).wait().unwrap();
        let printer = child(&office);
        let gate = Gate::default();
        printer.block(gate.clone()).unwrap();
        gate.await_arrival();
        let before = bytes_in_use();
        burst(&printer, gate);
        eventually("the mailbox is empty", || printer.queued() == 0);
        printer.settle().wait().unwrap();
        let left = bytes_in_use() - before;
        assert!(left < 4 * LEFT, "{left} bytes are left");
    });
}

fn print(printer: &PrinterHandle, pages: usize) {
    (0..pages).for_each(|_| printer.print([0; size_of::<Page>()]).unwrap());
}

#[test]
fn restart_near_the_end_of_a_burst_frees_a_bounded_queue() {
    expect_after_restart(OfficeHandle::bounded, |printer, gate| {
        print(printer, 100);
        printer.jam().unwrap();
        print(printer, 4);
        gate.open();
    });
}

#[test]
fn burst_behind_messages_of_a_crashed_state_is_freed() {
    expect_after_restart(OfficeHandle::unbounded, |printer, first| {
        let second = Gate::default();
        printer.block(second.clone()).unwrap();
        printer.jam().unwrap();
        print(printer, 4);
        first.open();
        second.await_arrival();
        print(printer, 100);
        second.open();
    });
}
