//! The error of an ask that a probe passes on names the actor that has refused it.

use std::error::Error;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::test::Probe;

use crate::probes::{Counter, Tally};
use crate::support::within;

#[test]
fn spy_of_stopped_actor_names_that_actor() {
    within(30, || {
        let sim = Sim::new(1);
        let counter = Counter::spawn(sim.system(), Tally::default());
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
