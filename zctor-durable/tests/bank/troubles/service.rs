//! Troubles of the shop's own work and of its nodes, and traffic that is no trouble.

use std::time::Duration;

use zctor_rig::http::Request;

use super::shop::{Clients, Shop};
use super::verdicts::{assert_no_alarm, seconds, until_named, until_well};

fn set_provider(shop: &Shop, state: &str) {
    for node in &shop.nodes {
        node.folder().write("provider.txt", state);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn failing_jobs_are_named_with_their_error() {
    let shop = Shop::open(1);
    set_provider(&shop, "down");
    until_named(
        &shop.nodes,
        &["Payments", "`Charge`", "the provider is down"],
    );
    set_provider(&shop, "up");
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn hanging_jobs_are_named() {
    let shop = Shop::open(1);
    set_provider(&shop, "slow");
    until_named(
        &shop.nodes,
        &["Payments", "`Charge`", "has been running for"],
    );
    set_provider(&shop, "up");
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn failing_stored_tell_is_named_with_its_error() {
    let shop = Shop::open(1);
    shop.server.sql(
        "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN RAISE check_violation USING MESSAGE = 'sales are closed'; END $$;
         CREATE TRIGGER refuse BEFORE UPDATE ON zctor.zctor_states FOR EACH ROW
         WHEN (new.state::json->>'sold' <> old.state::json->>'sold') EXECUTE FUNCTION refuse()",
    );
    until_named(&shop.nodes, &["`Sell` of Event", "sales are closed"]);
    shop.server.sql("DROP FUNCTION refuse CASCADE");
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn hot_key_is_named() {
    let shop = Shop::open(2);
    // Each command encodes the whole state, so few callers are too many for this order.
    shop.server.sql(
        "INSERT INTO zctor.zctor_states (kind, key, version, state)
         SELECT 'Order', '777777', 1, json_build_object('status', 'Unknown',
             'cart', json_build_object('event', 1, 'seats', 1, 'customer', repeat(chr(10), 500000)))");
    let callers = Clients::start(&shop.nodes, 100, |_| {
        Request::post("/webhooks/payment/777777/true")
    });
    until_named(&shop.nodes, &["Order[777777]"]);
    drop(callers);
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn frozen_node_is_named() {
    let shop = Shop::open(3);
    shop.nodes[2].freeze();
    // `Store::open` names a node HOST-PID-RANDOM.
    until_named(
        &shop.nodes[..2],
        &["node `", &format!("-{}-", shop.nodes[2].pid())],
    );
    shop.nodes[2].thaw();
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn crawler_of_unknown_orders_raises_no_alarm() {
    let shop = Shop::open(1);
    // With more open requests it would overload a slow machine, and that alarm would be true.
    let _crawler = Clients::with_limit(&shop.nodes, 20, 2, |number| {
        Request::get(format!("/orders/{}", 1_000_000 + number))
    });
    assert_no_alarm(&shop.nodes, Duration::from_secs(20));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn rolling_update_raises_no_alarm() {
    let mut shop = Shop::open(3);
    let soak = seconds("ZCTOR_HEALTHY_SECONDS");
    // A problem is shown for at least 6 s, so one that begins during a restart is seen after it.
    let pause = soak.unwrap_or(Duration::from_secs(30)) / 3;
    for node in 0..3 {
        shop.restart(node);
        assert_no_alarm(&shop.nodes, pause);
    }
}
