//! Overflow policies of a full mailbox.

use crate::executors;
use crate::support::{Gate, within};
use std::future::Future;
use std::pin::pin;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::task::{Context as TaskContext, Poll, Waker};
use std::thread::{self, JoinHandle};
use zctor::Handle;
use zctor::prelude::*;

/// Passes its gate before each number, and then reports the number.
struct Slow {
    gate: Gate,
    handled: Sender<u32>,
}

fn slow() -> (Slow, Gate, Receiver<u32>) {
    let (handled, numbers) = channel();
    let gate = Gate::default();
    (
        Slow {
            gate: gate.clone(),
            handled,
        },
        gate,
        numbers,
    )
}

macro_rules! protocol {
    ($name:ident, $actor:ident, $overflow:ident) => {
        #[actor(mailbox = 4, overflow = $overflow)]
        enum $name {
            Number(u32),
            #[reply(u32)]
            Ask(u32),
        }

        #[handlers]
        impl $actor for Slow {
            fn number(&mut self, value: u32) {
                self.gate.pass();
                let _ = self.handled.send(value);
            }
            fn ask(&mut self, value: u32) -> u32 {
                value
            }
        }
    };
}

protocol!(Rejecting, RejectingActor, reject);
protocol!(Newest, NewestActor, drop_newest);
protocol!(Oldest, OldestActor, drop_oldest);
protocol!(Waiting, WaitingActor, wait);

#[test]
fn reject_returns_the_new_message() {
    within(20, || {
        let system = executors::system();
        let (state, gate, numbers) = slow();
        let actor = Rejecting::spawn(&system, state);
        actor.number(0).unwrap();
        gate.await_arrival();
        for number in 1..=4 {
            actor.number(number).unwrap();
        }
        let error = actor.number(5).unwrap_err();
        assert!(error.is_full());
        assert_eq!(
            error.to_string(),
            "`Number` was not delivered: the mailbox of Rejecting#1 is full"
        );
        assert!(matches!(error.into_message(), Rejecting::Number(5)));
        assert!(matches!(
            actor.ask(6).wait(),
            Err(AskError::Full { message: "Ask", .. })
        ));
        gate.open();
        let handled: Vec<_> = numbers.iter().take(5).collect();
        assert_eq!(handled, [0, 1, 2, 3, 4]);
        assert_eq!(actor.dropped(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn drop_newest_drops_the_new_message() {
    within(20, || {
        let system = executors::system();
        let (state, gate, numbers) = slow();
        let actor = Newest::spawn(&system, state);
        actor.number(0).unwrap();
        gate.await_arrival();
        for number in 1..=7 {
            actor.number(number).unwrap();
        }
        assert_eq!(actor.dropped(), 3);
        assert!(matches!(actor.ask(8).wait(), Err(AskError::Full { .. })));
        gate.open();
        let handled: Vec<_> = numbers.iter().take(5).collect();
        assert_eq!(handled, [0, 1, 2, 3, 4]);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn drop_oldest_drops_the_oldest_message() {
    within(20, || {
        let system = executors::system();
        let (state, gate, numbers) = slow();
        let actor = Oldest::spawn(&system, state);
        actor.number(0).unwrap();
        gate.await_arrival();
        let evicted = actor.ask(99).send();
        for number in 1..=7 {
            actor.number(number).unwrap();
        }
        assert!(matches!(
            evicted.wait(),
            Err(AskError::Full { message: "Ask", .. })
        ));
        assert_eq!(actor.dropped(), 4);
        gate.open();
        let handled: Vec<_> = numbers.iter().take(5).collect();
        assert_eq!(handled, [0, 4, 5, 6, 7]);
        system.shutdown().wait().unwrap();
    });
}

/// Returns an actor that is at message 0, with messages 1 to 4 in its full mailbox.
fn waiting_with_four_queued(system: &System) -> (WaitingHandle, Gate, Receiver<u32>) {
    let (state, gate, numbers) = slow();
    let actor = Waiting::spawn(system, state);
    actor.number(0).wait().unwrap();
    gate.await_arrival();
    for number in 1..=4 {
        actor.number(number).try_now().unwrap();
    }
    (actor, gate, numbers)
}

fn tell_five_from_a_thread(actor: &WaitingHandle) -> JoinHandle<Result<(), TellError<Waiting>>> {
    let actor = actor.clone();
    thread::spawn(move || actor.number(5).wait())
}

#[test]
fn wait_blocks_the_sender_until_there_is_room() {
    within(20, || {
        let system = executors::system();
        let (actor, gate, numbers) = waiting_with_four_queued(&system);
        let error = actor.number(5).try_now().unwrap_err();
        assert!(error.is_full() && matches!(error.into_message(), Waiting::Number(5)));
        assert!(actor.tell(Waiting::Number(5)).unwrap_err().is_full());
        let waiting = tell_five_from_a_thread(&actor);
        gate.open();
        waiting.join().unwrap().unwrap();
        let handled: Vec<_> = numbers.iter().take(6).collect();
        assert_eq!(handled, [0, 1, 2, 3, 4, 5]);
        system.shutdown().wait().unwrap();
    });
}

/// Reports each number, and then waits for a permit.
struct Stepped(Sender<u32>, tokio::sync::mpsc::UnboundedReceiver<()>);

#[handlers]
impl WaitingActor for Stepped {
    async fn number(&mut self, value: u32) {
        let _ = self.0.send(value);
        self.1.recv().await;
    }
    fn ask(&mut self, value: u32) -> u32 {
        value
    }
}

#[test]
fn free_slot_is_kept_for_the_sender_that_has_waited_while_the_actor_is_busy() {
    within(20, || {
        let system = executors::system();
        let ((handled, numbers), (step, steps)) =
            (channel(), tokio::sync::mpsc::unbounded_channel());
        let actor = Waiting::spawn(&system, Stepped(handled, steps));
        for number in 0..=4 {
            actor.number(number).wait().unwrap();
        }
        let cx = &mut TaskContext::from_waker(Waker::noop());
        let (mut early, mut late) = (pin!(actor.number(5)), pin!(actor.number(6)));
        assert!(early.as_mut().poll(cx).is_pending());
        step.send(()).unwrap();
        assert!(numbers.iter().take(2).eq([0, 1]));

        for _ in 0..3 {
            assert!(late.as_mut().poll(cx).is_pending(), "the slot is owed");
        }
        assert!(early.as_mut().poll(cx).is_ready());

        // `late` is woken for the next slot, and is never polled again. The others pass it.
        drop(step);
        for number in 7..100 {
            actor.number(number).wait().unwrap();
        }
        assert!(numbers.iter().take(97).eq((2..=5).chain(7..100)));
        system.shutdown().wait().unwrap();
    });
}

#[actor(mailbox = 1, overflow = wait)]
enum Narrow {
    Pass,
}

#[handlers]
impl NarrowActor for Slow {
    fn pass(&mut self) {
        self.gate.pass();
    }
}

#[actor(mailbox = 1, overflow = wait)]
enum Restless {
    Pass,
    Again,
}

#[handlers]
impl RestlessActor for Slow {
    fn on_start(&mut self, ctx: &mut Context<Restless>) {
        self.gate.pass();
        ctx.send(Restless::Again).unwrap();
    }
    fn pass(&mut self) {}
    fn again(&mut self, ctx: &mut Context<Restless>) {
        ctx.send(Restless::Again).unwrap();
    }
}

#[test]
fn woken_sender_that_is_never_polled_does_not_block_an_actor_that_never_rests() {
    within(20, || {
        let system = executors::system();
        let (state, gate, _) = slow();
        let actor = Restless::spawn(&system, state);
        actor.pass().wait().unwrap();
        let cx = &mut TaskContext::from_waker(Waker::noop());
        let mut forgotten = pin!(actor.pass());
        assert!(forgotten.as_mut().poll(cx).is_pending());
        gate.open();
        (0..100).for_each(|_| actor.pass().wait().unwrap());
        actor.kill();
        actor.stopped().wait().unwrap();
    });
}

#[test]
fn woken_sender_that_is_never_polled_does_not_keep_the_only_slot() {
    within(20, || {
        let system = executors::system();
        let (state, gate, _) = slow();
        let actor = Narrow::spawn(&system, state);
        (0..2).for_each(|_| actor.pass().wait().unwrap());
        let cx = &mut TaskContext::from_waker(Waker::noop());
        let mut forgotten = pin!(actor.pass());
        assert!(forgotten.as_mut().poll(cx).is_pending());
        gate.open();
        (0..1000).for_each(|_| actor.pass().wait().unwrap());
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn cancelled_sender_lets_the_next_one_in() {
    within(20, || {
        let system = executors::system();
        let (actor, gate, numbers) = waiting_with_four_queued(&system);
        {
            let mut cx = TaskContext::from_waker(Waker::noop());
            let mut cancelled = pin!(actor.number(666));
            assert!(matches!(cancelled.as_mut().poll(&mut cx), Poll::Pending));
        }
        let waiting = tell_five_from_a_thread(&actor);
        gate.open();
        waiting.join().unwrap().unwrap();
        let handled: Vec<_> = numbers.iter().take(6).collect();
        assert_eq!(handled, [0, 1, 2, 3, 4, 5]);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn sender_cancelled_after_its_wakeup_lets_the_next_one_in() {
    within(20, || {
        let system = executors::system();
        let (actor, gate, numbers) = waiting_with_four_queued(&system);
        let mut cx = TaskContext::from_waker(Waker::noop());
        let mut woken: Vec<_> = (0..4).map(|_| Box::pin(actor.number(666))).collect();
        for tell in &mut woken {
            assert!(tell.as_mut().poll(&mut cx).is_pending());
        }
        let waiting = tell_five_from_a_thread(&actor);
        thread::sleep(std::time::Duration::from_millis(50));
        // All places become free. The first four senders are woken, and are not polled.
        gate.open();
        let handled: Vec<_> = numbers.iter().take(5).collect();
        assert_eq!(handled, [0, 1, 2, 3, 4]);
        drop(woken);
        waiting.join().unwrap().unwrap();
        assert_eq!(numbers.recv().unwrap(), 5);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn waiting_senders_get_an_error_when_the_actor_ends() {
    within(20, || {
        let system = executors::system();
        let (actor, gate, _numbers) = waiting_with_four_queued(&system);
        let waiting = tell_five_from_a_thread(&actor);
        actor.stop();
        let error = waiting.join().unwrap().unwrap_err();
        assert!(!error.is_full());
        assert!(matches!(error.into_message(), Waiting::Number(5)));
        gate.open();
        actor.stopped().wait().unwrap();
        system.shutdown().wait().unwrap();
    });
}

#[actor]
enum Plain {
    Number(u32),
}

#[handlers]
impl PlainActor for Slow {
    fn number(&mut self, _value: u32) {
        self.gate.pass();
    }
}

#[test]
fn capacity_of_the_builder_rejects_messages() {
    within(20, || {
        let system = executors::system();
        let (state, gate, _numbers) = slow();
        let actor = Plain::builder(state).mailbox(1).spawn(&system).unwrap();
        actor.number(0).unwrap();
        gate.await_arrival();
        actor.number(1).unwrap();
        assert!(actor.number(2).unwrap_err().is_full());
        gate.open();
        system.shutdown().wait().unwrap();
    });
}

/// `from` counts down by sending messages to itself while its mailbox is full.
#[actor(mailbox = 1, overflow = reject)]
enum Selfish {
    Begin(u32),
    #[internal]
    Step(u32),
}

struct Steps(Sender<u32>);

#[handlers]
impl SelfishActor for Steps {
    fn begin(&mut self, value: u32, ctx: &mut Context<Selfish>) -> Result<(), Failure> {
        for number in 0..value {
            ctx.send(Selfish::Step(number))?;
        }
        Ok(())
    }
    fn step(&mut self, value: u32) {
        let _ = self.0.send(value);
    }
}

#[test]
fn messages_to_itself_are_never_evicted() {
    within(20, || {
        let system = executors::system();
        let (steps, numbers) = channel();
        let gate = Gate::default();
        let loyal = Loyal::spawn(
            &system,
            Keeper {
                gate: gate.clone(),
                steps,
            },
        );
        loyal.begin().unwrap();
        gate.await_arrival();
        // Both places of the mailbox are free for other senders.
        for number in 100..110 {
            loyal.step(number).unwrap();
        }
        assert_eq!(loyal.dropped(), 8);
        gate.open();
        let mut handled: Vec<_> = numbers.iter().take(12).collect();
        handled.sort_unstable();
        assert_eq!(handled, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 108, 109]);
        system.shutdown().wait().unwrap();
    });
}

#[actor(mailbox = 2, overflow = drop_oldest)]
enum Loyal {
    Begin,
    Step(u32),
}

struct Keeper {
    gate: Gate,
    steps: Sender<u32>,
}

#[handlers]
impl LoyalActor for Keeper {
    fn begin(&mut self, ctx: &mut Context<Loyal>) -> Result<(), Failure> {
        for number in 0..10 {
            ctx.send(Loyal::Step(number))?;
        }
        self.gate.pass();
        Ok(())
    }
    fn step(&mut self, value: u32) {
        let _ = self.steps.send(value);
    }
}

#[test]
fn messages_to_itself_do_not_count_for_the_capacity() {
    within(20, || {
        let system = executors::system();
        let (steps, numbers) = channel();
        let actor = Selfish::spawn(&system, Steps(steps));
        actor.begin(10).unwrap();
        assert_eq!(
            numbers.iter().take(10).collect::<Vec<_>>(),
            (0..10).collect::<Vec<_>>()
        );
        system.shutdown().wait().unwrap();
    });
}

#[actor(mailbox = 1)]
enum Outbox {
    Send(u32),
    #[limit(1, per = "1h")]
    Rare,
}

#[handlers]
impl OutboxActor for Slow {
    fn send(&mut self, value: u32) {
        self.gate.pass();
        let _ = self.handled.send(value);
    }
    fn rare(&mut self) {}
}

#[test]
fn send_of_any_message_waits_for_a_slot_and_passes_its_limit() {
    within(20, || {
        let system = executors::system();
        let (state, gate, numbers) = slow();
        let outbox = Outbox::spawn(&system, state);
        // The variant's own method shadows the one of `Handle`.
        outbox.send(0).wait().unwrap();
        Handle::send(&outbox, Outbox::Send(1)).wait().unwrap();
        let mut third = Handle::send(&outbox, Outbox::Send(2));
        let cx = &mut TaskContext::from_waker(Waker::noop());
        assert!(std::pin::Pin::new(&mut third).poll(cx).is_pending());
        gate.open();
        third.wait().unwrap();
        assert!(numbers.iter().take(3).eq(0..3));

        Handle::send(&outbox, Outbox::Rare).wait().unwrap();
        let refused = Handle::send(&outbox, Outbox::Rare).wait().unwrap_err();
        assert!(matches!(refused.into_message(), Outbox::Rare));
        system.shutdown().wait().unwrap();
    });
}
