//! The tables of both examples, through their routes and through sqlx.

use std::process::Command;

use serde_json::{Value, json};
use zctor_rig::bank::Node;
use zctor_rig::http::Request;
use zctor_rig::{Server, run, wait_until};

use crate::setup::{balance, current, deposit, transfer};
use crate::tickets::stalled_shop;

/// Returns one field of the rows of all pages.
fn column(node: &Node, path: &str, pointer: &str) -> Value {
    let (mut values, mut url) = (Vec::new(), path.to_owned());
    let separator = if path.contains('?') { '&' } else { '?' };
    loop {
        let response = node.answer(&Request::get(url));
        let page: Value =
            serde_json::from_str(response.body()).unwrap_or_else(|_| panic!("{response:?}"));
        let rows = page["rows"].as_array().unwrap().iter();
        values.extend(rows.map(|row| row.pointer(pointer).unwrap().clone()));
        match page["next"].as_str() {
            Some(next) => url = format!("{path}{separator}after={next}"),
            None => return values.into(),
        }
    }
}

#[test]
#[ignore = "slow"]
fn statement_has_each_change_once() {
    let mut node = Node::new("bank");
    node.start(current(), "bank.db");
    node.answer(&deposit("ann", 100));
    node.terminate();
    node.start(current(), "bank.db");
    for _ in 0..25 {
        let repeated = deposit("ann", 1);
        assert_eq!(node.answer(&repeated), node.answer(&repeated));
    }
    for refused in [transfer("ann", "bob", 126), deposit("ann", u64::MAX / 2)] {
        assert_eq!(node.answer(&refused).status(), Some(409));
    }
    node.answer(&transfer("ann", "bob", 30));
    wait_until("bob has the money", || {
        node.answer(&balance("bob")).number() == Some(30)
    });
    let balances = Value::from_iter((100..=125).chain([95]).rev());
    assert_eq!(
        column(&node, "/accounts/ann/statement", "/row/balance"),
        balances
    );
    assert_eq!(
        column(&node, "/accounts/bob/statement", "/row/cents"),
        json!([30])
    );
}

/// Places four orders, and checks the lists.
fn place_and_list(store: &str) -> Node {
    let node = stalled_shop(store, "--wait=0");
    let place = |order: u64, seats: u32, name: &str| {
        let path = format!("/orders/{order}?event=1&seats={seats}&customer={name}@example.org");
        node.answer(&Request::post(path)).status()
    };
    for (order, seats, name) in [
        (1, 1, "ann"),
        (2, 2, "o'hara"),
        (3, 99, "ann"),
        (4, 3, "ann"),
    ] {
        place(order, seats, name);
        let status = Request::get(format!("/orders/{order}"));
        wait_until("the event has replied", || {
            node.answer(&status).body() != "Holding"
        });
    }
    node.answer(&Request::post("/webhooks/payment/1/true"));
    // No column can hold these, so a client must not retry them.
    for (order, name) in [(5, "%00"), (5, &*"n".repeat(3000))] {
        assert_eq!(place(order, 1, name), Some(422));
    }

    let keys = |path| column(&node, path, "/key");
    assert_eq!(keys("/customers/ann@example.org/orders"), json!([4, 3, 1]));
    assert_eq!(keys("/customers/o'hara@example.org/orders"), json!([2]));
    assert_eq!(keys("/unpaid?minutes=0"), json!([4, 2]));
    assert_eq!(keys("/unpaid"), json!([]));
    assert_eq!(
        column(&node, "/orders/1/history", "/row/status"),
        json!(["Holding", "Paying", "Paid"])
    );
    node
}

#[test]
#[ignore = "slow"]
fn orders_on_sqlite_are_listed() {
    place_and_list("tickets.db");
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn orders_on_postgres_are_listed_and_joined_by_sqlx() {
    let program = zctor_rig::sqlx_program(env!("CARGO_TARGET_TMPDIR"), "sqlx-report");
    let server = Server::start();
    let _node = place_and_list(&server.url());
    let report = run(Command::new(program).env_clear().arg(server.url()));
    let expected = [
        "Ann 1 1 false Holding",
        "Ann 1 1 false Paying",
        "Ann 1 1 false Paid",
        "Ann 3 99 false Holding",
        "Ann 3 99 false SoldOut",
        "Ann 4 3 true Holding",
        "Ann 4 3 true Paying",
    ];
    assert_eq!(Vec::from_iter(report.lines()), expected);
}
