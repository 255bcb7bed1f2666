//! The faults of the explorations.

use std::time::Duration;

use fastrand::Rng;

use super::world::World;
use super::{MS, TIMEOUT};

#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// A delay that is too short to end a session.
    Jitter,
    Delay,
    NarrowWindow,
    Cut,
    CutAfterBytes,
    OneWaySilence,
    Partition,
    Freeze,
    Kill,
    Crash,
    /// The node leaves the cluster, and joins again with a new process.
    Leave,
    Drift,
}

use Fault::*;

pub const ALL: &[Fault] = &[
    Jitter,
    Delay,
    NarrowWindow,
    Cut,
    CutAfterBytes,
    OneWaySilence,
    Partition,
    Freeze,
    Kill,
    Crash,
    Leave,
    Drift,
];

impl Fault {
    /// Injects the fault at a random time and place, and ends it after a random time.
    pub async fn inject(self, world: &World, mut random: Rng) {
        let system = &world.system;
        let mut nodes = world.nodes.each_ref();
        random.shuffle(&mut nodes);
        let (node, route) = (nodes[0], nodes[0].route_to(nodes[1]));
        // Some faults hit the first handshakes. Round times let others meet tasks that are ready.
        let mut time = || match random.u8(..5) {
            0 => random.u32(..6) * MS,
            _ => random.u32(..80) * 25 * MS,
        };
        let (start, length) = (time(), time());
        system.sleep(start).await;
        match self {
            Jitter => route.set_delay(Duration::ZERO..=TIMEOUT / 10),
            Delay => route.set_delay(Duration::ZERO..=TIMEOUT * 3 / 2),
            NarrowWindow => route.set_window(random.usize(..4) * 1500),
            Cut => route.cut(),
            CutAfterBytes => {
                let most = random.choice([100, 100, 500, 70_000]).unwrap();
                route.cut_after(random.usize(..most));
            }
            OneWaySilence => route.silence(),
            Partition => system.partition([node]),
            Freeze => node.freeze(),
            Kill => node.kill(),
            Crash => node.crash(),
            Leave => {
                let Some(cluster) = world.cluster_of(node) else {
                    return;
                };
                node.spawn(async move { cluster.leave().await.unwrap() })
                    .await;
                node.kill();
            }
            Drift => node.set_clock_rate(0.995 + random.f64() / 100.0),
        }
        system.sleep(length).await;
        match self {
            Jitter | Delay => route.set_delay(MS..=MS),
            NarrowWindow => route.set_window(256 << 10),
            CutAfterBytes | OneWaySilence => route.heal(),
            Partition => system.heal(),
            Freeze => node.thaw(),
            Kill | Crash | Leave => {
                node.restart();
                world.boot(node);
            }
            Cut | Drift => {}
        }
    }
}
