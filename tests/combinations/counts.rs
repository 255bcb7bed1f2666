//! Rule 1: the counts of messages that end or wait in unusual ways.

use zctor::prelude::*;
use zctor::{EventKind, EventKinds};

use crate::cases::{SECOND, simulate};

#[actor]
enum Till {
    /// The handler fails the first ask of its batch, and then crashes.
    #[reply((), error = u8)]
    #[batch(max = 3, within = "1s")]
    Book,
    #[reply((), error = u8, deferred)]
    Refuse,
    #[reply(())]
    #[limit(1, per = "1h", overflow = wait)]
    Ask,
    #[limit(1, per = "1h", overflow = wait)]
    Note,
    #[latest]
    #[limit(10, per = "1s", burst = 2, overflow = wait)]
    Price(u32),
    /// Sends two messages to itself and pipes a third, and then crashes after a minute.
    Stall,
    Step,
}

struct TillState;

#[handlers]
impl TillActor for TillState {
    fn book(&mut self, mut batch: Batch<((), Reply<(), u8>)>) -> Result<(), Failure> {
        batch.next().unwrap().1.fail(1);
        Err(Failure::msg("no ink"))
    }

    fn refuse(&mut self, reply: Reply<(), u8>) -> Result<(), Failure> {
        reply.fail(1);
        Err(Failure::msg("no ink"))
    }

    fn ask(&mut self) {}

    fn note(&mut self) {}

    fn price(&mut self, _: u32) {}

    async fn stall(&mut self, ctx: &mut Context<Till>) -> Result<(), Failure> {
        ctx.send(Till::Step)?;
        ctx.send(Till::Step)?;
        let pipe = ctx.pipe(async {}, |()| Till::Step);
        ctx.system().sleep(60 * SECOND).await;
        ctx.abort(pipe);
        Err(Failure::msg("no ink"))
    }

    fn step(&mut self) {}
}

#[test]
fn each_message_of_a_crashed_handler_has_failed_once() {
    simulate(|system, _| async move {
        let till = Till::spawn(&system, TillState);
        let _asks = [(); 3].map(|()| till.book().send());
        till.stopped().await;
        assert_eq!((till.stats().handled(), till.stats().failed()), (3, 3));

        let till = Till::spawn(&system, TillState);
        till.refuse().await.unwrap_err();
        till.stopped().await;
        assert_eq!((till.stats().handled(), till.stats().failed()), (1, 1));
    });
}

#[test]
fn cancelled_wait_for_a_permit_has_an_end() {
    simulate(|system, _| async move {
        let till = Till::spawn(&system, TillState);
        for has_permit in [true, false] {
            assert_eq!(system.timeout(SECOND, till.ask()).await.is_ok(), has_permit);
            assert_eq!(
                system.timeout(SECOND, till.note()).await.is_ok(),
                has_permit
            );
        }
        assert_eq!(
            till.stats().to_string(),
            "0 queued, 2 handled, 1 dropped, 1 returned"
        );
    });
}

#[test]
fn own_messages_are_queued_until_they_are_dropped_by_name() {
    simulate(|system, _| async move {
        let (till, mut events) = (
            Till::spawn(&system, TillState),
            system.events_of(EventKinds::DROPS),
        );
        till.stall().unwrap();
        system.sleep(SECOND).await;
        assert_eq!(till.stats().to_string(), "3 queued, 1 handled");
        till.stopped().await;
        assert_eq!(
            till.stats().to_string(),
            "0 queued, 1 handled, 1 failed, 3 dropped"
        );
        let event = events.try_next().unwrap();
        assert!(
            matches!(
                event.kind(),
                EventKind::Dropped {
                    message: "Step",
                    ..
                }
            ),
            "{event}"
        );
    });
}

#[test]
fn stalled_actor_gets_the_latest_value_through_a_waiting_limit() {
    simulate(|system, _| async move {
        let (till, began) = (Till::spawn(&system, TillState), system.now());
        till.stall().unwrap();
        for price in 0..20 {
            till.price(price).await.unwrap();
        }
        assert!(system.now() - began < 3 * SECOND);
        assert_eq!(till.stats().dropped(), 19);
    });
}
