//! Deploys one release after another in a simulation. Each step fails unless it finds the release's own values.

use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_durable::sim::Database;

use super::programs::TIMER;
use super::release::{CROSSINGS, Release, Service, same};
use crate::MS;
use crate::rig::Rig;

/// Stops the old release, and lets the new one read its state, receipts, timer and rows.
pub async fn replace(rig: &Rig, old: &Release, new: &Release) -> Result<(), String> {
    let database = Database::new();
    let start = async |release: &Release| (release.start)(&database.open(&rig.node.system())).await;
    let service = start(old).await.unwrap();
    // The first filling of the view must end, or the new release would fill it with its own rows.
    rig.sleep(TIMER / 2).await;
    service.put("first").await.unwrap();
    service.read(1).await.unwrap();
    rig.stop().await;
    let service = start(new).await?;
    check_alone(rig, &database, new, &*service, 1).await?;
    service.put("first").await?;
    service.read(1).await.map(drop)
}

/// Rolls the new release out beside the old one, and then back in the same way.
pub async fn roll_out_and_back(rig: &Rig, old: &Release, new: &Release) -> Result<(), String> {
    CROSSINGS.take();
    let join = async |name: &str, release: &Release| {
        let node = rig.sim.node(name);
        let cluster = Cluster::join(&node.system(), Config::new(name, Simulated::new(&node))).await;
        let store = rig.database.join(&cluster.unwrap()).await.unwrap();
        Ok::<_, String>((node, (release.start)(&store).await?))
    };
    let (mut node, mut leaving) = join("old", old).await.unwrap();
    let mut puts = 0;
    for (name, release, [before, beside]) in [("new", new, ["a", "b"]), ("back", old, ["c", "d"])] {
        leaving.put(before).await?;
        let (next_node, coming) = join(name, release).await?;
        // Each release repeats a request of the other.
        coming.put(before).await?;
        coming.put(beside).await?;
        leaving.put(beside).await?;
        puts += 2;
        coming.read(puts).await?;
        leaving.read(puts).await?;
        node.system().shutdown().await.unwrap();
        check_alone(rig, &rig.database, release, &*coming, puts).await?;
        node = next_node;
        leaving = coming;
    }
    let both_ways = [("call", 0), ("call", 1), ("timer", 0), ("timer", 1)];
    assert_eq!(CROSSINGS.take(), both_ways.into());
    Ok(())
}

async fn check_alone(
    rig: &Rig,
    database: &Database,
    release: &Release,
    service: &dyn Service,
    puts: u32,
) -> Result<(), String> {
    // The view comes before the timers, whose changes would replace a stale row.
    rig.sleep(TIMER / 2).await;
    let (_, rows) = database.table("totals");
    let total = i64::from(puts * release.factor);
    if !matches!(&rows[..], [row] if row.contains(&total)) {
        return Err(format!(
            "the view has {rows:?} instead of the total {total}"
        ));
    }
    rig.sleep(TIMER / 2 + 100 * MS).await;
    same(&service.read(puts).await?, &puts)
}
