//! Members whose release the cluster refuses.

#[path = "../../../../tests/support/disguise.rs"]
mod disguise;

use std::sync::Arc;

use zctor_cluster::{Cluster, Config};
use zctor_durable::prelude::*;

use super::fleet::{Fleet, on_fleet};
use crate::SECOND;
use crate::notebook::{Notebook, NotebookState, World};
use crate::rig::fails_with;

const REMEDY: &str = "upgrade node `old` to 0.1.7 first";

/// Starts the host `old`, which looks like 0.1.6 on its links.
async fn old_host(fleet: &Fleet) -> Durable<Notebook> {
    let node = fleet.sim.node("old");
    let config = Config::new("old", disguise::disguised(&node, 2));
    let cluster = Cluster::join(&node.system(), config).await.unwrap();
    let store = fleet.database.join(&cluster).await.unwrap();
    let builder = Notebook::durable_builder().resource(Arc::<World>::default());
    let notebooks = builder.build(&store, |_| NotebookState::default());
    notebooks.await.unwrap()
}

#[test]
fn start_beside_only_older_owners_fails_immediately_with_the_remedy() {
    on_fleet(async |fleet| {
        let _old = old_host(&fleet).await;
        let cluster = fleet.cluster("new").await;
        let (result, took) = fleet.timed(fleet.database.join(&cluster)).await;
        let error = fails_with(result, &["reaches none", REMEDY]);
        assert!(!error.to_string().contains("certificate"), "{error}");
        assert!(took < SECOND, "{took:?}");
    });
}

#[test]
fn older_member_is_named_by_the_health_check_until_it_is_upgraded() {
    on_fleet(async |fleet| {
        let _new = fleet.join("new").await;
        let _old = old_host(&fleet).await;
        let is_named = || fleet.shard_problems("new").concat().contains(REMEDY);
        fleet.until("the remedy", 10 * SECOND, is_named).await;

        fleet.shut_down("old").await;
        fleet.hosts(["old"]).await;
        let is_well = || fleet.shard_problems("new").is_empty();
        fleet.until("no problem", 10 * SECOND, is_well).await;
    });
}
