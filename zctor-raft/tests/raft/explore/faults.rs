//! The faults. Each one begins at a random time, and ends by itself.

use std::time::Duration;

use zctor::sim::SimNode;

use super::world::World;
use super::{ELECTION, MS};

#[derive(Debug, Clone, Copy)]
pub enum Fault {
    Crash,
    Kill,
    Stop,
    CrashInWrite,
    /// All replicas lose power at once, while their disks are slow.
    Blackout,
    /// A new leader is cut off as it wins, and its voters lose power.
    CrashAfterElection,
    Freeze,
    /// The leader is cut off from all other nodes.
    Isolate,
    Partition,
    OneWay,
    Cut,
    SlowLink,
    SlowDisk,
    FullDisk,
    FailedSync,
    Clock,
    Transfer,
}

use Fault::*;

impl Fault {
    pub const ALL: &[Fault] = &[
        Crash,
        Kill,
        Stop,
        CrashInWrite,
        Blackout,
        CrashAfterElection,
        Freeze,
        Isolate,
        Partition,
        OneWay,
        Cut,
        SlowLink,
        SlowDisk,
        FullDisk,
        FailedSync,
        Clock,
        Transfer,
    ];

    pub async fn inject(self, world: &World, mut random: fastrand::Rng) {
        let system = &world.system;
        system.sleep(ELECTION.mul_f64(8.0 * random.f64())).await;
        let aims_at_leader = matches!(self, Isolate) || random.u8(..3) > 0;
        let any = random.choice(&world.servers).unwrap().clone();
        let node = world
            .leader()
            .filter(|_| aims_at_leader)
            .map_or(any, |(_, node)| node);
        let others = world.others(&node);
        let other = random.choice(&others).unwrap();
        let duration = ELECTION.mul_f64(match self {
            // Long enough for a new leader to commit, while the old one still has clients.
            Isolate => 4.0 + 3.0 * random.f64(),
            _ => random.choice([0.3, 3.0, 7.0]).unwrap() * random.f64(),
        });
        match self {
            Crash => node.crash(),
            Kill => node.kill(),
            Stop => {
                if let Some(replica) = world.replica(&node) {
                    node.spawn(async move { replica.stop().await }).await;
                    node.kill();
                }
            }
            CrashInWrite => node.disk().crash_after(random.u64(..30)),
            FailedSync => node.disk().fail_next_sync(),
            Blackout => {
                for node in &world.servers {
                    node.disk().set_sync_delay(MS..=ELECTION);
                }
                system.sleep(ELECTION.mul_f64(random.f64())).await;
                for node in &world.servers {
                    node.crash();
                    node.disk().set_sync_delay(MS..=5 * MS);
                }
            }
            CrashAfterElection => crash_after_election(world).await,
            Freeze => node.freeze(),
            Isolate => {
                // Again and again, as the end of another fault heals all routes.
                for _ in 0..50 {
                    system.partition([&node]);
                    system.sleep(duration / 50).await;
                }
                return system.heal();
            }
            Partition => system.partition(others.iter().filter(|_| random.bool())),
            OneWay => {
                let outward = random.bool();
                for other in others.iter().filter(|_| random.u8(..3) > 0) {
                    let (from, to) = if outward {
                        (&node, other)
                    } else {
                        (other, &node)
                    };
                    from.route_to(to).silence();
                }
            }
            Cut => {
                for other in &others {
                    node.route_to(other).cut_after(random.usize(..300));
                }
            }
            SlowLink => other.route_to(&node).set_delay(MS..=2 * ELECTION),
            SlowDisk => node.disk().set_sync_delay(20 * MS..=2 * ELECTION),
            FullDisk => node.disk().set_capacity(0),
            Clock => {
                node.set_clock_rate(random.choice([0.2, 0.5, 2.0, 5.0]).unwrap());
                let jump = Duration::from_secs(random.choice([1, 100_000]).unwrap());
                node.set_time(if random.bool() {
                    node.time() + jump
                } else {
                    node.time() - jump
                });
            }
            Transfer => {
                if let Some(replica) = world.replica(&node) {
                    let (heir, local) = (other.name().to_owned(), node.system());
                    node.spawn(async move {
                        local
                            .timeout(duration, replica.transfer_leadership(&heir))
                            .await
                    });
                }
            }
        }
        system.sleep(duration).await;
        match self {
            Crash | Kill | Stop | Blackout | Transfer => {}
            CrashInWrite | FailedSync => node.disk().heal(),
            Freeze => node.thaw(),
            CrashAfterElection | Isolate | Partition | OneWay | Cut => system.heal(),
            SlowLink => other.route_to(&node).set_delay(MS..=3 * MS),
            SlowDisk => node.disk().set_sync_delay(MS..=5 * MS),
            FullDisk => node.disk().set_capacity(u64::MAX),
            Clock => node.set_clock_rate(0.9 + random.f64() / 5.0),
        }
        world.revive();
    }
}

async fn crash_after_election(world: &World) {
    let old = world.leader().map(|(term, node)| {
        node.crash();
        term
    });
    for _ in 0..4 * ELECTION.as_millis() {
        if let Some((_, winner)) = world.leader().filter(|(term, _)| Some(*term) > old) {
            world.system.partition([&winner]);
            world
                .servers
                .iter()
                .filter(|node| node.name() != winner.name())
                .for_each(SimNode::crash);
            return world.revive();
        }
        world.system.sleep(MS).await;
    }
}
