//! `ctx.timeout` and `system.timeout` use the clock of the system.

use crate::support::within;
use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;
use zctor::TimedOut;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::test::TestClock;
use zctor::timers::Timeout;

const HOUR: Duration = Duration::from_secs(3600);

#[actor]
enum Patient {
    #[reply(Result<u32, TimedOut>)]
    Await {
        limit: Duration,
        takes: Option<Duration>,
    },
    #[reply(usize)]
    Held,
}

#[derive(Default)]
struct Bench {
    held: Arc<()>,
}

#[handlers]
impl PatientActor for Bench {
    async fn r#await(
        &mut self,
        limit: Duration,
        takes: Option<Duration>,
        ctx: &mut Context<Patient>,
    ) -> Result<u32, TimedOut> {
        let (system, held) = (ctx.system(), Arc::clone(&self.held));
        let work = ctx.timeout(limit, async move {
            let _held = held;
            match takes {
                Some(takes) => system.sleep(takes).await,
                None => pending().await,
            }
            7
        });
        // The context can be used meanwhile.
        ctx.set_receive_timeout(HOUR, || Patient::Held);
        ctx.clear_receive_timeout();
        work.await
    }
    fn held(&self) -> usize {
        Arc::strong_count(&self.held) - 1
    }
}

#[test]
fn future_ends_at_its_timeout_in_virtual_time() {
    let sim = Sim::new(1);
    let patient = Patient::spawn(sim.system(), Bench::default());
    let ask = |limit, takes| {
        let before = sim.elapsed();
        let reply = patient.r#await(limit, takes).wait().unwrap();
        (reply.map_err(TimedOut::limit), sim.elapsed() - before)
    };
    assert_eq!(ask(HOUR, None), (Err(HOUR), HOUR));
    assert_eq!(ask(HOUR, Some(2 * HOUR)), (Err(HOUR), HOUR));
    assert_eq!(patient.held().wait().unwrap(), 0, "what is late is dropped");
    assert_eq!(ask(2 * HOUR, Some(HOUR)), (Ok(7), HOUR));
    assert_eq!(ask(Duration::MAX, Some(HOUR)), (Ok(7), HOUR));
    assert_eq!(
        ask(Duration::ZERO, Some(HOUR)),
        (Err(Duration::ZERO), Duration::ZERO)
    );
    assert_eq!(
        ask(Duration::ZERO, Some(Duration::ZERO)),
        (Ok(7), Duration::ZERO)
    );
}

#[test]
fn timeout_uses_the_test_clock() {
    within(30, || {
        let clock = TestClock::new();
        let system = System::builder().clock(&clock).build().unwrap();
        let patient = Patient::spawn(&system, Bench::default());
        let late = patient.r#await(HOUR, None).send();
        clock.advance(HOUR);
        assert_eq!(late.wait().unwrap().unwrap_err().limit(), HOUR);
        // Works outside actors, and for values that become a future.
        let ask = patient.held();
        assert!(matches!(
            zctor::wait(system.timeout(HOUR, ask)),
            Ok(Ok(Ok(0)))
        ));
        system.shutdown().wait().unwrap();
        let over = zctor::wait(system.timeout(HOUR, pending::<()>())).unwrap();
        assert!(over.is_err(), "no clock runs any more");
        assert_eq!(zctor::wait(system.timeout(HOUR, ready(1))), Ok(Ok(1)));
    });
}

#[test]
fn timeout_is_send_and_static_where_its_future_is() {
    fn check<T: Send + Sync + 'static>() {}
    check::<Timeout<std::future::Ready<()>>>();
    check::<TimedOut>();
}
