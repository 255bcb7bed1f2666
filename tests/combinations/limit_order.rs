//! The order of the senders at a limit that waits, when they are polled in another order than they are woken.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Context as TaskContext, Waker};
use std::time::Duration;

use futures_util::future::join_all;
use zctor::Rate;
use zctor::prelude::*;
use zctor::sim::Sim;

use crate::cases::SECOND;
use crate::guards::after;
use crate::programs::MS;

#[actor(mailbox = 2)]
enum Printer {
    #[limit(1, per = "1s", overflow = wait)]
    Print(u32),
    Work(Duration),
}

type Printed = Arc<Mutex<Vec<u32>>>;

struct PrinterState(Printed);

#[handlers]
impl PrinterActor for PrinterState {
    fn print(&mut self, number: u32) {
        self.0.lock().unwrap().push(number);
    }

    async fn work(&mut self, time: Duration, ctx: &mut Context<Printer>) {
        ctx.system().sleep(time).await;
    }
}

fn start(rate: Rate) -> (Sim, PrinterHandle, Printed) {
    let (sim, printed) = (Sim::builder(0).quiet().build(), Printed::default());
    let printer = Printer::spawn(sim.system(), PrinterState(Arc::clone(&printed)));
    printer.configure_limit(PrinterKind::Print, rate).unwrap();
    (sim, printer, printed)
}

/// Keeps the mailbox full for ten seconds. Then both slots are free.
fn stall(sim: &Sim, printer: &PrinterHandle) {
    sim.block_on(async {
        for time in [10 * SECOND, Duration::ZERO, Duration::ZERO] {
            printer.work(time).await.unwrap();
        }
    })
    .unwrap();
}

fn is_ready(sender: Pin<&mut impl Future>) -> bool {
    sender
        .poll(&mut TaskContext::from_waker(Waker::noop()))
        .is_ready()
}

#[test]
fn first_sender_at_a_full_mailbox_gets_the_only_permit_although_it_is_polled_last() {
    let (sim, printer, printed) = start(Rate::new(1, SECOND));
    stall(&sim, &printer);
    let (mut first, mut second) = (pin!(printer.print(1)), pin!(printer.print(2)));
    assert!(!is_ready(first.as_mut()) && !is_ready(second.as_mut()));
    sim.advance(11 * SECOND);

    assert!(!is_ready(second.as_mut()));
    assert!(is_ready(first));
    let (sent, waited) = sim.block_on(after(&sim, Duration::ZERO, second)).unwrap();
    assert_eq!((sent.is_ok(), waited), (true, SECOND));
    sim.advance(MS);
    assert_eq!(*printed.lock().unwrap(), [1, 2]);
}

#[test]
fn new_sender_leaves_the_only_permit_to_one_that_the_mailbox_has_woken() {
    let (sim, printer, printed) = start(Rate::new(1, SECOND));
    stall(&sim, &printer);
    let (mut woken, mut new) = (pin!(printer.print(1)), pin!(printer.print(2)));
    assert!(!is_ready(woken.as_mut()));
    sim.advance(11 * SECOND);

    assert!(!is_ready(new.as_mut()) && is_ready(woken));
    sim.block_on(new).unwrap().unwrap();
    sim.advance(MS);
    assert_eq!(*printed.lock().unwrap(), [1, 2]);
}

#[test]
fn sender_that_leaves_returns_the_permit_that_was_handed_to_it() {
    let (sim, printer, _) = start(Rate::new(1, SECOND));
    stall(&sim, &printer);
    let (mut first, mut second) = (Box::pin(printer.print(1)), pin!(printer.print(2)));
    assert!(!is_ready(first.as_mut()) && !is_ready(second.as_mut()));
    sim.advance(11 * SECOND);

    assert!(!is_ready(second.as_mut()));
    drop(first);
    assert!(is_ready(second));
}

#[test]
fn permit_that_is_due_with_an_earlier_one_does_not_wait_for_its_use() {
    let (sim, printer, printed) = start(Rate::new(1, SECOND).burst(2));
    sim.block_on(async {
        printer.work(10 * SECOND).await.unwrap();
        sim.system().sleep(MS).await;
        printer.print(1).await.unwrap();
        printer.print(2).await.unwrap();
    })
    .unwrap();
    let (mut first, mut second) = (pin!(printer.print(3)), pin!(printer.print(4)));
    assert!(!is_ready(first.as_mut()) && !is_ready(second.as_mut()));
    // The handlers of the two admitted messages have started a millisecond ago.
    sim.advance(10 * SECOND);

    assert!(is_ready(second) && is_ready(first));
    sim.advance(MS);
    assert_eq!(*printed.lock().unwrap(), [1, 2, 4, 3]);
}

#[test]
fn sender_that_is_not_polled_delays_the_next_only_if_it_has_the_last_permit() {
    for (burst, delay) in [(2, Duration::ZERO), (1, SECOND)] {
        let (sim, printer, _) = start(Rate::new(1, SECOND).burst(burst));
        stall(&sim, &printer);
        let (mut kept, mut second) = (pin!(printer.print(1)), pin!(printer.print(2)));
        assert!(!is_ready(kept.as_mut()) && !is_ready(second.as_mut()));
        let (sent, waited) = sim.block_on(after(&sim, 11 * SECOND, second)).unwrap();
        assert_eq!((sent.is_ok(), waited), (true, delay));
        sim.advance(MS);
        assert!(is_ready(kept));
    }
}

#[test]
fn sender_that_leaves_a_full_mailbox_delays_no_other() {
    let (sim, printer, _) = start(Rate::new(1, MS));
    stall(&sim, &printer);
    assert!(!is_ready(pin!(printer.print(0))));
    let senders = [1, 2, 3].map(|number| after(&sim, 11 * SECOND, printer.print(number)));
    let ends = sim.block_on(join_all(senders)).unwrap().into_iter();
    let waits = Vec::from_iter(ends.map(|(sent, waited)| sent.is_ok().then_some(waited)));
    assert_eq!(waits, [0, 1, 2].map(|time| Some(time * MS)));
}

/// `join_all` polls all its futures whenever one is woken.
#[test]
fn senders_of_one_task_that_find_the_mailbox_full_do_not_wake_each_other() {
    for rate in [Rate::new(1, SECOND), Rate::new(1_000, SECOND)] {
        let (sim, printer, printed) = start(rate);
        stall(&sim, &printer);
        let mut senders = pin!(join_all((0..10).map(|number| printer.print(number))));
        let mut polls_while_full = 0;
        let sent = sim.block_on(poll_fn(|cx| {
            polls_while_full += u32::from(sim.elapsed() < 10 * SECOND);
            assert!(polls_while_full < 30, "at {rate}");
            senders.as_mut().poll(cx)
        }));
        assert!(sent.unwrap().iter().all(Result::is_ok));
        sim.advance(MS);
        assert_eq!(*printed.lock().unwrap(), Vec::from_iter(0..10), "at {rate}");
    }
}
