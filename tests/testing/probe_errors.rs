//! The error of an ask that a probe passes on names the actor that has refused it.

use std::error::Error;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::test::Probe;

use crate::support::within;

#[derive(Clone)]
#[actor]
enum Counter {
    #[reply(u32)]
    Get,
}

struct CounterState;

#[handlers]
impl CounterActor for CounterState {
    fn get(&self) -> u32 {
        7
    }
}

#[test]
fn spy_of_stopped_actor_names_that_actor() {
    within(30, || {
        let sim = Sim::new(1);
        let counter = Counter::spawn(sim.system(), CounterState);
        let spy = Probe::spy(&counter);
        counter.stop();
        let error = spy.handle().get().wait().unwrap_err();
        assert!(error.is_stopped() && !error.may_have_been_handled());
        assert!(
            error.to_string().ends_with("Counter#1 has stopped"),
            "{error}"
        );
        assert!(error.source().unwrap().is::<AskError>());
    });
}
