//! Asks and waiting tells through recipients.

use std::time::Duration;

use zctor::prelude::*;
use zctor::sending::{AskRecipient, Undelivered};
use zctor::sim::Sim;

use crate::cases::SECOND;

#[actor(mailbox = 1)]
enum Clerk {
    Sleep(Duration),
    #[limit(1, per = "10s", overflow = wait)]
    Paced(u8),
    #[limit(1, per = "10s")]
    Rationed(u8),
    #[reply(u8, error = String)]
    #[timeout(SECOND)]
    #[breaker(failures = 1)]
    Quote(Duration),
    #[reply(u8, error = String, deferred)]
    Pass(AskRecipient<Duration, u8, String>),
    /// Waits for itself in both ways, and replies with the errors.
    #[reply((Undelivered, AskError<String>))]
    Knot,
}

struct ClerkState(System);

#[handlers]
impl ClerkActor for ClerkState {
    async fn sleep(&mut self, time: Duration) {
        self.0.sleep(time).await;
    }
    fn paced(&mut self, _: u8) {}
    fn rationed(&mut self, _: u8) {}
    async fn quote(&mut self, time: Duration) -> Result<u8, String> {
        self.0.sleep(time).await;
        Ok(7)
    }
    fn pass(&self, to: AskRecipient<Duration, u8, String>, reply: Reply<u8, String>) {
        to.ask(Duration::ZERO).forward(reply);
    }
    async fn knot(&mut self, ctx: &mut Context<Clerk>) -> (Undelivered, AskError<String>) {
        let asked = ctx
            .handle()
            .ask_recipient(ClerkHandle::quote)
            .ask(SECOND)
            .await;
        // The ask still has the only slot.
        let sent = ctx.handle().recipient(Clerk::Sleep).send(SECOND).await;
        (sent.unwrap_err().reason(), asked.unwrap_err())
    }
}

fn start() -> (Sim, ClerkHandle) {
    let sim = Sim::builder(0).quiet().build();
    let clerk = Clerk::spawn(sim.system(), ClerkState(System::clone(sim.system())));
    (sim, clerk)
}

#[test]
fn send_waits_for_a_slot_and_tell_does_not() {
    let (sim, clerk) = start();
    let naps = clerk.recipient(Clerk::Sleep);
    for _ in 0..4 {
        naps.send(SECOND).wait().unwrap();
    }
    assert_eq!(sim.elapsed(), 2 * SECOND);
    assert!(naps.tell(SECOND).unwrap_err().is_full());
    assert!(naps.send(SECOND).try_now().unwrap_err().is_full());
}

#[test]
fn send_obeys_limits_and_tell_bypasses_them() {
    let (sim, clerk) = start();
    let (paced, rationed) = (
        clerk.recipient(Clerk::Paced),
        clerk.recipient(Clerk::Rationed),
    );
    for recipient in [&paced, &paced, &rationed] {
        recipient.send(1).wait().unwrap();
    }
    assert_eq!(sim.elapsed(), 10 * SECOND);
    let error = rationed.send(2).wait().unwrap_err();
    assert!(error.to_string().starts_with("`Rationed`"), "{error}");
    assert_eq!(error.retry_after(), Some(10 * SECOND));
    assert!(matches!(
        error.into_message().downcast_ref(),
        Some(Clerk::Rationed(2))
    ));
    sim.run_until_idle();
    rationed.tell(3).unwrap();
    assert_eq!(clerk.stats().returned(), 1);
}

#[test]
fn ask_has_the_declared_timeout_and_breaker() {
    let (sim, clerk) = start();
    let quotes = clerk.ask_recipient(ClerkHandle::quote);
    assert_eq!(
        quotes
            .ask(2 * SECOND)
            .timeout(3 * SECOND)
            .send()
            .wait()
            .unwrap(),
        7
    );
    assert!(quotes.ask(2 * SECOND).wait().unwrap_err().is_timeout());
    assert_eq!(sim.elapsed(), 3 * SECOND);
    assert!(quotes.ask(SECOND).wait().unwrap_err().is_circuit_open());
    let unheard = clerk.recipient(Clerk::Quote).send(SECOND).wait();
    assert_eq!(unheard.unwrap_err().reason(), Undelivered::Limited);
}

#[test]
fn ask_is_forwarded_and_its_recipient_keeps_the_actor_alive() {
    let (sim, clerk) = start();
    let quotes = clerk.ask_recipient(ClerkHandle::quote);
    assert_eq!(clerk.pass(quotes.clone()).wait().unwrap(), 7);
    let stopped = clerk.stopped();
    drop(clerk);
    sim.run_until_idle();
    assert!(quotes.is_alive());
    drop(quotes);
    assert!(stopped.wait().unwrap().is_orderly());
}

#[test]
fn cycle_through_recipients_is_a_deadlock() {
    let (_sim, clerk) = start();
    let (sent, asked) = clerk.knot().wait().unwrap();
    assert_eq!(sent, Undelivered::Deadlock);
    assert!(matches!(asked, AskError::Deadlock { .. }), "{asked}");
}
