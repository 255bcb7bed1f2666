//! The example `tickets` on three nodes: no seat is sold twice or stays held, each order has one charge job, and
//! each order ends.

mod inspector_page;
mod next_release;
mod outside_jobs;
mod provider_limits;
mod releases;
mod rollout;
mod soak;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use zctor_rig::bank::Node;
use zctor_rig::examples::Example;
use zctor_rig::http::{Request, Response};
use zctor_rig::{Server, run, wait_for, wait_until};

use crate::setup::start_all;

const SEATS: u32 = 150;
/// The shard of the key `1`, which the format of the store fixes.
const EVENT_SHARD: u8 = 70;

/// An order is cancelled if its ask or its job has given up.
const CANCELLED: &str = "SELECT count(*) FROM zctor.orders WHERE status = 'Cancelled'";

/// Records each charge job that any release stores. An audit then finds a job that was stored twice or whose ID has
/// changed, which the provider's idempotency key hides.
const RECORD_CHARGES: &str = "CREATE TABLE public.charge_jobs (sender text, id bigint);
    CREATE FUNCTION public.record_charge() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
        BEGIN INSERT INTO public.charge_jobs VALUES (NEW.lane, NEW.id); RETURN NULL; END $$;
    CREATE TRIGGER record_charge AFTER INSERT ON zctor.zctor_messages FOR EACH ROW
        WHEN (NEW.kind = 'Payments' AND position('Charge'::bytea IN NEW.body) > 0)
        EXECUTE FUNCTION public.record_charge()";

const TICKETS: Example = Example {
    package: "zctor-durable",
    name: "tickets",
};

pub fn program() -> &'static Path {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| TICKETS.current("ZCTOR_TICKETS"));
    &PROGRAM
}

fn last_release() -> &'static Path {
    static PROGRAM: LazyLock<PathBuf> =
        LazyLock::new(|| TICKETS.released(&["bank"], "ZCTOR_LAST_TICKETS"));
    &PROGRAM
}

struct Shop {
    nodes: [Node; 3],
    server: Server,
    seats: u32,
    orders: u32,
}

impl Shop {
    fn open(server: Server, arguments: &[&str]) -> Shop {
        Shop::start(program(), SEATS, server, arguments)
    }

    fn start(program: &Path, seats: u32, server: Server, arguments: &[&str]) -> Shop {
        Shop::start_at(&server.url(), program, seats, server, arguments)
    }

    fn start_at(url: &str, program: &Path, seats: u32, server: Server, arguments: &[&str]) -> Shop {
        let mut nodes = ["a", "b", "c"].map(Node::new);
        for node in &mut nodes {
            arguments.iter().for_each(|it| node.argument(*it));
        }
        start_all(&mut nodes, program, url);
        server.sql(RECORD_CHARGES);
        nodes[0].answer(&Request::post(format!("/events/1/open/{seats}")));
        let orders = 0;
        let shop = Shop {
            nodes,
            server,
            seats,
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

    fn set_provider(&self, condition: &str) {
        for node in &self.nodes {
            node.folder().write("provider.txt", condition);
        }
    }

    fn logs(&self) -> String {
        self.nodes.iter().map(Node::log).collect()
    }

    fn wait_for_sql(&self, query: &str, expected: &str) {
        wait_for(&format!("`{query}` gives {expected}"), || {
            let found = self.server.sql(query);
            (found == expected).then_some(()).ok_or(found)
        });
    }

    /// Places orders through these nodes, which need `--wait=0` so that the orders are open at the next fault.
    fn order(&mut self, count: u32, nodes: Range<usize>) {
        for (order, node) in (self.orders..self.orders + count).zip(nodes.cycle()) {
            let cart = format!(
                "event=1&seats={}&customer=c{order}@example.org",
                1 + order % 3
            );
            let placed = self.nodes[node].answer(&Request::post(format!("/orders/{order}?{cart}")));
            let has_ended = ["Paid", "SoldOut", "Declined", "Cancelled"].contains(&placed.body());
            let status = if has_ended { 200 } else { 202 };
            assert_eq!(placed.status(), Some(status), "{placed:?}");
            // Not after the last order, where it would delay the next fault.
            if order == self.orders + count / 2 {
                self.audit_rows();
            }
        }
        self.orders += count;
    }

    /// Waits until no shard of the events has to move, and returns the node that has event 1.
    fn owner_of_event(&self) -> usize {
        let shards = "FROM zctor.zctor_shards s JOIN zctor.zctor_nodes n ON n.id = s.node WHERE s.kind = 'Event' AND NOT n.revoked";
        self.wait_for_sql(
            &format!("SELECT count(*) {shards} GROUP BY n.id ORDER BY 1"),
            "85\n85\n86",
        );
        wait_for("a node owns the event", || {
            let name = self.server.sql(&format!(
                "SELECT n.name {shards} AND s.shard = {EVENT_SHARD}"
            ));
            // `Store::open` names a node HOST-PID-RANDOM.
            let is_named = |node: &Node| name.rsplit('-').nth(1) == Some(&node.pid().to_string());
            self.nodes.iter().position(is_named).ok_or(name)
        })
    }

    fn restart(&mut self, node: usize, end: fn(&Node)) {
        end(&self.nodes[node]);
        self.audit_rows();
        self.nodes[node].start(program(), &self.server.url());
    }

    /// Compares the tables with the states in one snapshot, and returns true if the view was complete in it.
    fn audit_rows(&self) -> bool {
        let found = self.server.sql(include_str!("order_rows.sql"));
        assert!(matches!(&*found, "" | "complete"), "{found}");
        found == "complete"
    }

    /// Compares an event that has opened with these seats with its paid orders.
    fn audit_seats(&self, event: u32, seats: u32) {
        let sales = format!(
            "SELECT coalesce(sum(seats), 0) FROM zctor.orders WHERE event = {event} AND status = 'Paid'"
        );
        let sold: u32 = self.server.sql(&sales).parse().unwrap();
        let found = self.nodes[0].answer(&Request::get(format!("/events/{event}")));
        let expected = format!("{} free, 0 held, {sold} sold", seats - sold);
        assert_eq!(found.body(), expected, "event {event}");
    }

    /// Returns the number of paid orders.
    fn audit(&self) -> u32 {
        let waiting = "SELECT count(*) FROM zctor.zctor_messages WHERE kind <> 'Calendar'";
        self.wait_for_sql(waiting, "0");
        wait_until("the view is complete", || self.audit_rows());
        let number = |select: &str| -> u32 {
            let query = format!(
                "WITH orders AS (
                    SELECT o.state::json->>'status' AS status, (o.state::json->'cart'->>'seats')::int AS seats,
                        coalesce((p.state::json->>'cents')::int, 0) AS cents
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
        let repeated = "count(DISTINCT id) - count(DISTINCT sender) FROM public.charge_jobs";
        assert_eq!(number(repeated), 0);
        let wrong = "count(*) FROM orders WHERE cents <> CASE status WHEN 'Paid' THEN 4500 * seats ELSE 0 END";
        assert_eq!(number(wrong), 0);
        assert_eq!(number("count(*) FROM zctor.zctor_dead_letters"), 0);
        self.audit_seats(1, self.seats);
        number("count(*) FROM orders WHERE status = 'Paid'")
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn kills_and_freezes_leave_no_order_open() {
    let mut shop = Shop::open(Server::start(), &["--wait=0", "--provider-delay=1"]);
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
    let recorded = "SELECT count(DISTINCT sender) > 20 FROM public.charge_jobs";
    assert_eq!(shop.server.sql(recorded), "t");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn orders_whose_hold_is_shorter_than_a_charge_end_with_exact_payments() {
    let mut shop = Shop::open(
        Server::start(),
        &["--wait=0", "--provider-delay=4", "--hold=2"],
    );
    shop.order(20, 0..3);
    shop.restart(1, Node::kill);
    shop.audit();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn orders_that_expire_during_their_charge_are_refunded() {
    // A short hold could expire before any charge has begun, so the test itself makes the timers due.
    let mut shop = Shop::open(Server::start(), &["--wait=0", "--provider-delay=0"]);
    shop.set_provider("slow");
    shop.order(20, 0..3);
    let expiries = "kind = 'Order' AND lane LIKE '%expiry'";
    let unexpired = format!("SELECT count(*) FROM zctor.zctor_messages WHERE {expiries}");
    shop.wait_for_sql(&unexpired, "20");
    let owners =
        "SELECT count(DISTINCT node) FROM zctor.zctor_shards WHERE kind = 'Order' AND node <> 0";
    shop.wait_for_sql(owners, "3");
    shop.server.sql(&format!(
        "UPDATE zctor.zctor_messages SET due = 1 WHERE {expiries}"
    ));
    // Only a node that gains shards reads its timers again.
    shop.nodes[1..].iter().for_each(Node::kill);
    shop.wait_for_sql(&unexpired, "0");
    shop.nodes[0].folder().write("provider.txt", "up");
    assert_eq!(shop.audit(), 0);
    let refunds = "SELECT sum((state::json->>'refunded_cents')::int) > 0 FROM zctor.zctor_states WHERE kind = 'Payment'";
    assert_eq!(shop.server.sql(refunds), "t");
}

#[test]
#[ignore = "needs PostgreSQL, and takes more than a minute"]
fn rolling_update_with_jobs_of_a_minute_leaves_no_order_open() {
    let mut shop = Shop::open(Server::start(), &["--wait=0", "--provider-delay=60"]);
    shop.order(30, 0..3);
    let holding = "SELECT count(*) FROM zctor.zctor_states WHERE state LIKE '%Holding%'";
    shop.wait_for_sql(holding, "0");
    for node in 0..3 {
        shop.restart(node, Node::terminate);
    }
    // The simulation shows that the update does not wait, because no test here may depend on speed.
    assert!(shop.audit() > 10);
}

#[test]
#[ignore = "needs PostgreSQL, Chromium and npm"]
fn two_tabs_in_chromium_show_true_seats_after_owner_is_killed() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    run(&mut Command::new(
        package.join("../scripts/install-browser-tools"),
    ));
    // No request times out, so only a watch can tell a tab that its order has ended.
    let mut shop = Shop::open(Server::start(), &["--wait=3600", "--provider-delay=1"]);
    let owner = shop.owner_of_event();
    shop.nodes.swap(owner, 2);
    let [others @ .., owner] = &shop.nodes;
    let output = run(Command::new("node")
        .arg(package.join("tests/bank/two-tabs.mjs"))
        .arg(owner.pid().to_string())
        .args(
            others
                .iter()
                .map(|node| format!("http://127.0.0.1:{}/", node.port())),
        ));
    let lines = Vec::from_iter(output.lines());
    shop.orders = lines[0].parse().unwrap();
    assert_eq!(shop.audit(), 3);
    let seats = shop.nodes[0].answer(&Request::get("/events/1"));
    assert_eq!(lines[1..], [seats.body(); 2]);
}

/// Starts a node whose provider never answers.
pub fn stalled_shop(store: &str, wait: &str) -> Node {
    let mut node = Node::new("tickets");
    node.argument(wait);
    node.argument("--provider-delay=3600");
    node.argument("--hold=3600");
    node.start(program(), store);
    node.answer(&Request::post("/events/1/open/10"));
    node
}

fn order(number: u64, seats: u32) -> Request {
    Request::post(format!(
        "/orders/{number}?event=1&seats={seats}&customer=ann@example.org"
    ))
}

#[test]
#[ignore = "slow"]
fn sigterm_on_sqlite_ends_open_streams_and_waiting_checkouts() {
    let node = stalled_shop("tickets.db", "--wait=3600");
    assert_eq!(
        node.answer(&order(1, 11)),
        Response::Http(200, "SoldOut".into())
    );
    let stream = Request::get("/events/1/live").send(node.port());
    stream.wait_for_text("data: 10 free, 0 held, 0 sold");
    let checkout = order(2, 3).send(node.port());
    stream.wait_for_text("data: 7 free, 3 held, 0 sold");
    node.terminate();
    assert_eq!(stream.response().status(), Some(200));
    assert_eq!(checkout.response(), Response::Http(202, "Pending".into()));
}
