//! Troubles of the server, and of the way to it.

use std::time::Duration;

use zctor_rig::http::Request;
use zctor_rig::proxy::Links;

use super::shop::Shop;
use super::verdicts::{until_named, until_well};

#[test]
#[ignore = "needs PostgreSQL"]
fn stopped_server_is_named() {
    let shop = Shop::open(1);
    shop.server.stop();
    until_named(
        &shop.nodes,
        &[
            "store_writes: the durable store cannot connect",
            "check that a PostgreSQL server listens",
        ],
    );
    shop.server.restart();
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn black_hole_is_named() {
    let shop = Shop::open(2);
    shop.link.black_hole(Links::All);
    until_named(&shop.nodes, &["store_writes", "drops its packets"]);
    shop.link.heal();
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn slow_link_is_named() {
    let shop = Shop::open(1);
    shop.link.delay(Duration::from_millis(800));
    until_named(&shop.nodes, &["store_writes", "round trip"]);
    shop.link.heal();
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refused_login_is_named() {
    let shop = Shop::open(1);
    shop.server.sql("ALTER ROLE shop PASSWORD 'rotated'");
    shop.end_sessions("usename = 'shop'");
    until_named(
        &shop.nodes,
        &["store_writes", "password authentication failed"],
    );
    shop.server.sql(&format!(
        "ALTER ROLE shop PASSWORD '{}'",
        shop.server.password()
    ));
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn read_only_server_is_named() {
    let shop = Shop::open(1);
    shop.server.set("default_transaction_read_only", "on");
    until_named(&shop.nodes, &["store_writes", "read-only"]);
    shop.server.set("default_transaction_read_only", "off");
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lost_commits_are_named_until_they_are_acknowledged() {
    let mut shop = Shop::open(2);
    shop.server.back_up();
    for event in 2..20 {
        shop.nodes[0].answer(&Request::post(format!("/events/{event}/open/1")));
    }
    shop.server.kill_and_restore();
    shop.server.restart();
    until_named(&shop.nodes, &["store_history", "lost"]);
    // The new process has not seen the loss itself.
    shop.restart(0);
    until_named(&shop.nodes[..1], &["store_history", "lost"]);
    shop.server.sql("DELETE FROM zctor.zctor_losses");
    until_well(&shop.nodes, "again");
}
