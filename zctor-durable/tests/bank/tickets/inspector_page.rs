//! The inspector's page in Chromium, on three nodes of `tickets`. To take screenshots too:
//!
//! ```sh
//! ZCTOR_SHOTS=/tmp/shots cargo test -p zctor-durable --test bank inspector_page -- --ignored
//! ```

use std::path::Path;
use std::process::Command;

use zctor_rig::bank::Node;
use zctor_rig::{Server, run};

use super::Shop;

fn urls(node: &Node) -> [String; 2] {
    let log = node.log();
    let inspector = log
        .lines()
        .find_map(|line| line.strip_prefix("inspector: "));
    [
        format!("http://127.0.0.1:{}/", node.port()),
        inspector.unwrap().to_owned(),
    ]
}

#[test]
#[ignore = "needs PostgreSQL, Chromium and npm"]
fn order_whose_charge_fails_is_found_and_mended_in_chromium() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    run(&mut Command::new(
        package.join("../scripts/install-browser-tools"),
    ));
    let shop = Shop::open(
        Server::start(),
        &["--inspector-controls", "--provider-delay=1", "--hold=3600"],
    );
    shop.owner_of_event();
    // The provider cannot read its books of order 7, so each charge and refund of that order fails.
    shop.server
        .sql("INSERT INTO zctor.zctor_states VALUES ('Payment', '7', 1, '{}')");
    run(Command::new("node")
        .arg(package.join("tests/bank/one-key.mjs"))
        .args(shop.nodes.iter().flat_map(urls)));

    shop.server
        .sql("DELETE FROM zctor.zctor_states WHERE kind = 'Payment' AND key = '7'");
    shop.wait_for_sql(
        "SELECT count(*) FROM zctor.zctor_messages WHERE kind <> 'Calendar'",
        "0",
    );
    shop.wait_for_sql("SELECT count(*) FROM zctor.zctor_dead_letters", "0");
}
