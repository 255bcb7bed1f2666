//! Nodes that only call, and kinds that only some nodes have started.

use zctor::AskError;
use zctor_durable::prelude::*;

use super::fleet::{SHARDS, on_fleet};
use crate::notebook::Step::*;
use crate::notebook::{Notebook, lines, run};
use crate::rig::{on_both, wallets};
use crate::wallet::{Overdrawn, Wallet};
use crate::{MS, SECOND};

#[test]
fn caller_reaches_all_keys_and_takes_no_shard() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let ([on_a], [on_b]) = (a.keys().await, b.keys().await);
        let notebooks = fleet.caller("web").await;
        for key in [&on_a, &on_b] {
            assert_eq!(run(&notebooks, key, &[Write(1)]).await, [1]);
            let declined = notebooks.get(key).decline(2).await;
            assert!(matches!(declined, Err(AskError::Failed(2))), "{declined:?}");
            let failed = notebooks.get(key).run(vec![Write(9), Fail]).await;
            assert!(
                matches!(failed, Err(AskError::Rejected { .. })),
                "{failed:?}"
            );
            assert_eq!(lines(&notebooks, key).await, [1, 2]);
        }
        assert!(notebooks.keys(None, 1_000).await.unwrap().contains(&on_b));
        a.node.kill();
        fleet.until_even("Notebook", &["b"]).await;
        assert_eq!(fleet.shards("Notebook", &["web"]), [0]);
        assert_eq!(lines(&notebooks, &on_a).await, [1, 2]);
    });
}

#[test]
fn call_before_any_host_waits_for_the_first_one() {
    on_fleet(async |fleet| {
        let notebooks = fleet.caller("web").await;
        let patient = notebooks.get("k").append(1).timeout(30 * SECOND).send();
        let hasty = notebooks.get("k").append(9).timeout(SECOND).await;
        assert!(
            matches!(hasty, Err(AskError::Unavailable { .. })),
            "{hasty:?}"
        );
        fleet.dawdle().await;
        fleet.host("a").await;
        let (result, took) = fleet.timed(patient).await;
        result.unwrap();
        assert!(took < 2 * SECOND, "{took:?}");
        assert_eq!(lines(&notebooks, "k").await, [1]);
    });
}

#[test]
fn caller_on_a_store_of_one_process_is_an_error() {
    on_both(async |rig| {
        let store = rig.open().await;
        let error = Notebook::durable_client(&store).await.unwrap_err();
        assert!(error.to_string().contains("`Notebook::durable`"), "{error}");
        // The refusal has not claimed the kind.
        let notebooks = rig.notebooks(&store, |builder| builder).await;
        assert_eq!(run(&notebooks, "k", &[Write(1)]).await, [1]);
    });
}

#[test]
fn tell_reaches_a_kind_that_only_another_node_has_started() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        wallets(&fleet.join("bank").await).await;
        fleet.until_even("Wallet", &["bank"]).await;
        fleet.sleep(SECOND).await;
        let wallets = Wallet::durable_client(&a.store).await.unwrap();
        run(&a.notebooks, "k", &[Pay("alice".to_owned(), 5)]).await;
        // Sooner than a heartbeat, because the sender wakes the owner.
        fleet.sleep(50 * MS).await;
        let alice = wallets.get("alice");
        assert_eq!(alice.balance().await.unwrap(), 5);
        let refused = alice.transfer("bob".to_owned(), 6).await;
        assert!(matches!(refused, Err(AskError::Failed(Overdrawn))));
        assert_eq!(fleet.shards("Notebook", &["a", "bank"]), [SHARDS, 0]);
        for name in ["a", "bank"] {
            let report = zctor_health::collect(&fleet.system(name));
            assert_eq!(report.problems, []);
        }
    });
}
