//! The example `tickets` on three nodes: no seat is sold twice or stays held, each charge has one ID, and
//! each order ends.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use zctor_rig::bank::Node;
use zctor_rig::examples::Example;
use zctor_rig::http::Request;
use zctor_rig::{Server, wait_for};

use crate::setup::{deposit, released, start_all};

const SEATS: u32 = 150;

fn program() -> &'static Path {
    const TICKETS: Example = Example {
        package: "zctor-durable",
        name: "tickets",
    };
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| TICKETS.current("ZCTOR_TICKETS"));
    &PROGRAM
}

struct Shop {
    nodes: [Node; 3],
    server: Server,
    orders: u32,
}

impl Shop {
    fn open(server: Server, arguments: &[&str]) -> Shop {
        let mut nodes = ["a", "b", "c"].map(Node::new);
        for node in &mut nodes {
            arguments.iter().for_each(|it| node.argument(*it));
        }
        start_all(&mut nodes, program(), &server.url());
        nodes[0].answer(&Request::post(format!("/events/1/open/{SEATS}")));
        let orders = 0;
        let shop = Shop {
            nodes,
            server,
            orders,
        };
        shop.wait_until_all_nodes_have_jobs();
        shop
    }

    fn wait_until_all_nodes_have_jobs(&self) {
        self.wait_for_sql(
            "SELECT count(DISTINCT s.node) FROM zctor.zctor_shards s JOIN zctor.zctor_nodes n ON n.id = s.node
             WHERE s.kind = 'Payments' AND NOT n.revoked",
            "3",
        );
    }

    fn wait_for_sql(&self, query: &str, expected: &str) {
        wait_for(&format!("`{query}` gives {expected}"), || {
            let found = self.server.sql(query);
            (found == expected).then_some(()).ok_or(found)
        });
    }

    /// Places orders through these nodes, and does not wait for their ends.
    fn order(&mut self, count: u32, nodes: Range<usize>) {
        for (order, node) in (self.orders..self.orders + count).zip(nodes.cycle()) {
            let cart = format!(
                "event=1&seats={}&customer=c{order}@example.org",
                1 + order % 3
            );
            let placed = self.nodes[node].answer(&Request::post(format!("/orders/{order}?{cart}")));
            assert_eq!(placed.status(), Some(200), "{placed:?}");
        }
        self.orders += count;
    }

    fn restart(&mut self, node: usize, end: fn(&Node)) {
        end(&self.nodes[node]);
        self.nodes[node].start(program(), &self.server.url());
    }

    /// Returns the number of paid orders.
    fn audit(&self) -> u32 {
        let waiting = "SELECT count(*) FROM zctor.zctor_messages WHERE kind <> 'Calendar'";
        self.wait_for_sql(waiting, "0");
        let number = |select: &str| -> u32 {
            let query = format!(
                "WITH orders AS (
                    SELECT o.state::json->>'status' AS status, (o.state::json->'cart'->>'seats')::int AS seats,
                        coalesce((p.state::json->>'cents')::int, 0) AS cents,
                        (SELECT count(*) FROM json_object_keys(p.state::json->'charges')) AS ids
                    FROM zctor.zctor_states o
                    LEFT JOIN zctor.zctor_states p ON p.kind = 'Payment' AND p.key = o.key
                    WHERE o.kind = 'Order'
                ) SELECT {select}"
            );
            self.server.sql(&query).parse().unwrap()
        };
        let ended =
            "count(*) FROM orders WHERE status IN ('Paid', 'SoldOut', 'Declined', 'Cancelled')";
        assert_eq!(number(ended), self.orders);
        assert_eq!(number("count(*) FROM orders WHERE ids > 1"), 0);
        let wrong = "count(*) FROM orders WHERE cents <> CASE status WHEN 'Paid' THEN 4500 * seats ELSE 0 END";
        assert_eq!(number(wrong), 0);
        assert_eq!(number("count(*) FROM zctor.zctor_dead_letters"), 0);
        let sold = number("coalesce(sum(seats), 0) FROM orders WHERE status = 'Paid'");
        let seats = self.nodes[0].answer(&Request::get("/events/1"));
        assert_eq!(
            seats.body(),
            format!("{} free, 0 held, {sold} sold", SEATS - sold)
        );
        number("count(*) FROM orders WHERE status = 'Paid'")
    }
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn kills_and_freezes_beside_the_last_release_leave_no_order_open() {
    // It creates the store, and stays while the others come and go.
    let (server, mut bank) = (Server::start(), Node::new("bank"));
    bank.start(released(), &server.url());
    let mut shop = Shop::open(server, &["--provider-delay=1"]);
    for victim in [0, 2] {
        let others = if victim == 0 { 1..3 } else { 0..2 };
        shop.order(20, 0..3);
        shop.restart(victim, Node::kill);
        shop.wait_until_all_nodes_have_jobs();
        shop.order(20, 0..3);
        shop.nodes[victim].freeze();
        // Some of these wait for the takeover.
        shop.order(20, others);
        shop.nodes[victim].thaw();
        shop.wait_until_all_nodes_have_jobs();
    }
    assert!(shop.audit() > 20);
    assert_eq!(bank.answer(&deposit("ann", 5)).number(), Some(5));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn orders_that_expire_during_their_charge_are_refunded() {
    let mut shop = Shop::open(Server::start(), &["--provider-delay=4", "--hold=2"]);
    // On a slow machine, a whole round may expire before its charges begin.
    wait_for("a card was charged and refunded", || {
        shop.order(20, 0..3);
        shop.restart(1, Node::kill);
        shop.audit();
        let refunds = "SELECT sum((state::json->>'refunded_cents')::int) FROM zctor.zctor_states WHERE kind = 'Payment'";
        shop.server
            .sql(refunds)
            .parse::<std::num::NonZeroU32>()
            .map_err(|error| error.to_string())
    });
}

#[test]
#[ignore = "needs PostgreSQL, and takes more than a minute"]
fn rolling_update_with_jobs_of_a_minute_leaves_no_order_open() {
    let mut shop = Shop::open(Server::start(), &["--provider-delay=60"]);
    shop.order(30, 0..3);
    let holding = "SELECT count(*) FROM zctor.zctor_states WHERE state LIKE '%Holding%'";
    shop.wait_for_sql(holding, "0");
    for node in 0..3 {
        shop.restart(node, Node::terminate);
    }
    // The simulation shows that the update does not wait, because no test here may depend on speed.
    assert!(shop.audit() > 10);
}
