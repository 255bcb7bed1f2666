//! The feature `tracing`: spans, flows and followed messages.

#[cfg(feature = "tracing")]
mod flows;
#[cfg(feature = "tracing")]
mod follow;
#[cfg(feature = "tracing")]
mod nodes;
#[cfg(feature = "tracing")]
mod reports;
#[cfg(feature = "tracing")]
mod span_log;
#[cfg(feature = "tracing")]
mod spans;

use zctor::prelude::*;

#[actor]
enum Meter {
    Add(u64),
}

#[test]
fn envelope_has_one_more_pointer_only_with_the_feature() {
    let trace = usize::from(cfg!(feature = "tracing")) * size_of::<usize>();
    let expected = (8 + trace).next_multiple_of(align_of::<u64>());
    assert_eq!(size_of::<<Meter as Protocol>::Envelope>(), expected);
}

#[test]
fn flows_and_follow_exist_only_with_the_feature() {
    let sim = zctor::sim::Sim::new(0);
    let (flows, follow) = (sim.system().flows(), sim.system().follow("Meter", "Add"));
    assert_eq!(flows.is_some(), cfg!(feature = "tracing"));
    assert_eq!(follow.is_some(), cfg!(feature = "tracing"));
}
