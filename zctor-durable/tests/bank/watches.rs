//! Watches of keys that move between a node of the last release and one of today.

use zctor::prelude::*;
use zctor_durable::Watch;
use zctor_durable::prelude::*;
use zctor_rig::bank::{Node, wait_for_even_shards};
use zctor_rig::{Server, patience};

use crate::setup::{current, deposit, keys, last_release};

/// The part of the wallet of `bank` that a watcher needs.
#[actor(durable, key = String)]
enum Wallet {
    #[query]
    #[reply(u64)]
    Balance,
}

/// Waits for `cents`. Only an outage may come first, after which the previous balance may be repeated.
async fn expect(watch: &mut Watch<u64>, cents: u64) {
    let mut outage = None;
    let arrival = async {
        loop {
            match watch.next().await.expect("the watch has ended") {
                Ok(found) if found == cents => return,
                Ok(found) => assert!(
                    outage.take().is_some() && found + 1 == cents,
                    "{found} before {cents}"
                ),
                Err(error @ AskError::Unavailable { .. }) => outage = Some(error),
                Err(error) => panic!("{error}"),
            }
        }
    };
    let arrived = tokio::time::timeout(patience(), arrival).await;
    assert!(arrived.is_ok(), "no balance of {cents}: {outage:?}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL and the Git history"]
async fn watches_follow_keys_from_last_release_to_current_node_and_back() {
    let server = Server::start();
    let mut nodes = ["old", "new"].map(Node::new);
    nodes[0].start(last_release(), &server.url());
    // The system has dedicated threads, because the rig blocks this one.
    let system = System::new().unwrap();
    let store = Store::open(&system, server.url()).await.unwrap();
    let wallets = Wallet::durable_client(&store).await.unwrap();
    let mut watches = Vec::from_iter(keys().map(|key| wallets.watch(key).balance()));
    for watch in &mut watches {
        expect(watch, 0).await;
    }
    let mut cents = 0;
    let mut changes_arrive = async |node: &Node| {
        // The first read from a new owner may find the first change, so only the second proves anything.
        for _ in 0..2 {
            cents += 1;
            for key in keys() {
                assert_eq!(node.answer(&deposit(&key, 1)).number(), Some(cents));
            }
            for watch in &mut watches {
                expect(watch, cents).await;
            }
        }
    };
    changes_arrive(&nodes[0]).await;

    // Half of the keys are handed over, and the others are taken over after a kill.
    nodes[1].start(current(), &server.url());
    wait_for_even_shards(&nodes);
    changes_arrive(&nodes[1]).await;
    nodes[0].kill();
    changes_arrive(&nodes[1]).await;

    nodes[0].start(last_release(), &server.url());
    nodes[1].terminate();
    changes_arrive(&nodes[0]).await;
    system.shutdown().await.unwrap();
}
