//! The shop keeps the limits of its provider. All times are lower bounds, which a slow machine also meets.

use std::time::{Duration, Instant};

use zctor_rig::{Server, wait_until};

use super::{CANCELLED, Shop};

#[test]
#[ignore = "needs PostgreSQL"]
fn charges_on_three_nodes_obey_retry_after_and_one_rate() {
    let arguments = [
        "--wait=0",
        "--provider-delay=0",
        "--hold=3600",
        "--rate-limit=4",
    ];
    let mut shop = Shop::open(Server::start(), &arguments);
    let charges = "FROM zctor.zctor_messages WHERE kind = 'Payments'";

    shop.set_provider("busy");
    let begun = Instant::now();
    shop.order(1, 0..3);
    wait_until("the charge is refused twice", || {
        let refusal = "429 Too Many Requests, Retry-After: 2";
        shop.logs().matches(refusal).count() >= 2
    });
    assert!(begun.elapsed() >= Duration::from_secs(2), "{}", shop.logs());
    assert_eq!(shop.server.sql(&format!("SELECT attempts {charges}")), "0");

    shop.set_provider("up");
    let begun = Instant::now();
    shop.order(21, 0..3);
    let charged = "SELECT count(*) FROM zctor.zctor_states WHERE kind = 'Payment'";
    shop.wait_for_sql(charged, "22");
    let elapsed = begun.elapsed();
    assert!(elapsed >= Duration::from_secs(5), "{elapsed:?}");
    shop.audit();
    assert_eq!(shop.server.sql(CANCELLED), "0");
}
