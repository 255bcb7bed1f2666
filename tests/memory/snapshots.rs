//! A snapshot leaves no memory behind.

use zctor::prelude::*;
use zctor::sim::Sim;

use crate::heap::bytes_in_use;
use crate::support::alone;

#[actor]
enum Lamp {
    #[reply(())]
    #[breaker(failures = 1)]
    On,
}

struct Bulb;

#[handlers]
impl LampActor for Bulb {
    fn on(&mut self) {}
}

#[test]
fn snapshot_allocates_nothing_in_actors() {
    alone(30, || {
        let sim = Sim::new(1);
        let _lamps = Vec::from_iter((0..5_000).map(|_| Lamp::spawn(sim.system(), Bulb)));
        let _pool = Lamp::pool(sim.system(), 5_000, |_| Bulb);
        sim.run_until_idle();
        let before = bytes_in_use();
        assert_eq!(sim.system().snapshot().actors.len(), 10_001);
        // The test harness may allocate a little on its own thread.
        assert!(bytes_in_use() - before < 5_000);
    });
}
