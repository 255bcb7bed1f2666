//! `SystemBuilder::grace` applies to killed children.

use crate::support::{Gate, eventually, within};
use std::time::Duration;
use zctor::prelude::*;
use zctor::test::TestClock;
use zctor::{ExitReason, Patience};

#[actor]
enum Relative {
    Block(Gate),
    #[reply(RelativeHandle)]
    Raise,
}
struct Home;
#[handlers]
impl RelativeActor for Home {
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn raise(&mut self, ctx: &mut Context<Relative>) -> Result<RelativeHandle, Failure> {
        Ok(ctx.spawn_child(Relative::child(Home).shutdown(Patience::Brutal))?)
    }
}

#[test]
fn parent_waits_twice_the_grace_for_a_killed_child() {
    within(60, || {
        // The grace period is too long to end in this test.
        let hour = Duration::from_secs(3600);
        let clock = TestClock::new();
        let system = System::builder()
            .workers(2)
            .clock(&clock)
            .grace(hour)
            .blocked_after(Duration::from_millis(20))
            .quiet()
            .build()
            .unwrap();
        let elder = Relative::spawn(&system, Home);
        let kid = elder.raise().wait().unwrap();
        let gate = Gate::default();
        kid.block(gate.clone()).unwrap();
        gate.await_arrival();
        elder.stop();
        clock.advance(2 * hour - Duration::from_secs(1));
        assert!(elder.is_alive(), "it waits for its child");
        clock.advance(Duration::from_secs(1));
        eventually("it goes on without the child", || !elder.is_alive());
        assert!(matches!(elder.stopped().wait(), Ok(ExitReason::Normal)));
        gate.open();
        kid.stopped().wait().unwrap();
        system.shutdown().wait().unwrap();
    });
}
