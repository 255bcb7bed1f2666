//! The test kit: simulations, explorations, test clocks, probes, doubles, recordings and models.

#[path = "../support/crew.rs"]
mod crew;
#[path = "../support/mod.rs"]
mod support;

mod direct_calls;
mod doubles;
mod exploration;
mod leak_check;
#[cfg(feature = "proptest")]
mod model_test;
mod pct_schedule;
mod probe_errors;
mod probes;
mod recorded_traces;
mod recordings;
mod sim;
mod sim_disk;
mod sim_network;
mod sim_nodes;
mod sim_pipes;
mod sim_timers;
mod supervisor_probes;
mod test_clock;
mod traces;
mod type_properties;
