//! Jobs pass between today's shop and the shop of the last release.
//!
//! A node whose provider is `slow` or `busy` ends no charge, so each test decides which release has to end them.

use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use zctor_rig::bank::{Node, Tables};
use zctor_rig::http::Request;
use zctor_rig::{Folder, Server, fastrand, wait_for};

use super::{CANCELLED, Shop, last_release, order, program};
use crate::setup::{File, start_all};

const ARGUMENTS: [&str; 3] = ["--wait=0", "--provider-delay=0", "--hold=3600"];
const PAUSE: Duration = Duration::from_millis(200);

const CHARGES: &str = "zctor_messages WHERE kind = 'Payments'";
const CLAIMS: &str = "zctor_failures WHERE kind = 'Payments' AND due = CAST(1 AS bigint) << 60";
const REFUSALS: &str = "zctor_failures WHERE error LIKE '%429 Too Many Requests%'";

/// An order ignores a second outcome, so only the database can count them. An outcome without a row shows
/// as a marker that is deleted before its job.
const RECORD_OUTCOMES: &str = "
    CREATE TABLE public.outcomes (key text, id bigint);
    CREATE FUNCTION public.record_outcome() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN INSERT INTO public.outcomes VALUES (new.key, new.id); RETURN NULL; END $$;
    CREATE TRIGGER record_outcome AFTER INSERT ON zctor.zctor_messages FOR EACH ROW
    WHEN (new.kind = 'Order' AND NOT new.timer AND position('Charged'::bytea IN new.body) > 0)
    EXECUTE FUNCTION public.record_outcome();
    CREATE FUNCTION public.record_step() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO public.outcomes SELECT old.key, job.id FROM zctor.zctor_messages job
        WHERE job.kind = 'Payments' AND '#ask-' || job.id = old.lane AND position('Charged'::bytea IN job.body) > 0;
        RETURN NULL;
    END $$;
    CREATE TRIGGER record_step AFTER DELETE ON zctor.zctor_messages FOR EACH ROW
    WHEN (old.kind = 'Order' AND old.timer) EXECUTE FUNCTION public.record_step()";

/// Records each charge job, because the provider's idempotency key hides one that is stored twice.
const RECORD_CHARGES_ON_SQLITE: &str = "
    CREATE TABLE charge_jobs (sender TEXT, id INTEGER);
    CREATE TRIGGER record_charge AFTER INSERT ON zctor_messages
    WHEN new.kind = 'Payments' AND instr(CAST(new.body AS TEXT), 'Charge') > 0
    BEGIN INSERT INTO charge_jobs VALUES (new.lane, new.id); END";

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn update_and_orderly_rollback_strand_no_job() {
    let released = last_release();
    let mut shop = open(released);
    shop.set_provider("slow");
    shop.order(12, 0..3);
    wait_for_rows(&shop.server, CHARGES, 12);
    under_load(&mut shop, |shop| {
        replace(shop, 0, Node::terminate, program());
        replace(shop, 1, Node::kill, program());
        replace(shop, 2, Node::terminate, program());
    });
    audit(&shop);

    hold_claims(&mut shop);
    under_load(&mut shop, |shop| {
        for node in 0..3 {
            replace(shop, node, Node::terminate, released);
        }
    });
    audit(&shop);
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn kills_among_both_releases_give_each_job_one_outcome() {
    let released = last_release();
    let mut shop = open(program());
    hold_claims(&mut shop);
    under_load(&mut shop, |shop| {
        // The old nodes gain shards whose jobs have been claimed by the new node that stays.
        replace(shop, 0, Node::kill, released);
        replace(shop, 1, Node::kill, released);
        shop.set_provider("up");
        shop.wait_until_all_nodes_have_jobs();
        replace(shop, 0, Node::kill, program());
        shop.wait_until_all_nodes_have_jobs();
    });
    shop.order(12, 0..3);
    audit(&shop);
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn rollback_after_kill_of_all_nodes_with_claims_strands_no_job() {
    let released = last_release();
    let mut shop = open(program());
    hold_claims(&mut shop);
    under_load(&mut shop, |shop| {
        shop.nodes.iter().for_each(Node::kill);
        assert!(count(&shop.server, CLAIMS) > 0);
        shop.set_provider("up");
        start_all(&mut shop.nodes, released, &shop.server.url());
    });
    audit(&shop);
}

#[test]
#[ignore = "needs the Git history"]
fn update_kill_and_rollback_on_sqlite_strand_no_job() {
    let released = last_release();
    let folder = Folder::new();
    let file = File(folder.path().join("tickets.db").display().to_string());
    let mut node = Node::new("tickets");
    for argument in ARGUMENTS {
        node.argument(argument);
    }
    let place_four = |node: &Node, first: u64, provider| {
        node.folder().write("provider.txt", provider);
        for number in first..first + 4 {
            assert_eq!(node.answer(&order(number, 1)).status(), Some(202));
        }
    };
    node.start(released, &file.0);
    node.answer(&Request::post("/events/1/open/12"));
    file.execute(RECORD_CHARGES_ON_SQLITE);
    place_four(&node, 0, "slow");
    wait_for_rows(&file, CHARGES, 4);
    node.terminate();

    node.folder().write("provider.txt", "up");
    node.start(program(), &file.0);
    wait_until_idle(&file);
    place_four(&node, 4, "busy");
    wait_for_rows(&file, REFUSALS, 4);
    place_four(&node, 8, "slow");
    wait_for_rows(&file, CLAIMS, 4);
    node.kill();

    node.folder().write("provider.txt", "up");
    node.start(released, &file.0);
    wait_until_idle(&file);
    let paid = count(&file, "orders WHERE status = 'Paid'");
    assert_eq!(count(&file, "orders WHERE status = 'Declined'"), 12 - paid);
    let charges = "zctor_states, json_each(state, '$.charges') WHERE kind = 'Payment'";
    assert_eq!(count(&file, charges), 12);
    assert_eq!(
        count(&file, "(SELECT DISTINCT sender, id FROM charge_jobs)"),
        12
    );
    let seats = node.answer(&Request::get("/events/1"));
    assert_eq!(
        seats.body(),
        format!("{} free, 0 held, {paid} sold", 12 - paid)
    );
    assert_mails(&node.log(), 12);
}

fn open(founder: &Path) -> Shop {
    // A build during the test would keep its load running for minutes.
    let _ = program();
    let shop = Shop::start(founder, 1_000_000, Server::start(), &ARGUMENTS);
    shop.server.sql(RECORD_OUTCOMES);
    shop
}

/// Leaves charges running on today's nodes, and others that were refused with status 429.
fn hold_claims(shop: &mut Shop) {
    shop.set_provider("busy");
    shop.order(4, 0..3);
    wait_for_rows(&shop.server, REFUSALS, 4);
    shop.set_provider("slow");
    shop.order(20, 0..3);
    wait_for_rows(&shop.server, CLAIMS, 20);
}

/// Replaces a node with one whose provider answers.
fn replace(shop: &mut Shop, node: usize, end: fn(&Node), release: &Path) {
    let node = &mut shop.nodes[node];
    end(node);
    node.folder().write("provider.txt", "up");
    node.start(release, &shop.server.url());
}

/// Runs `step` while a customer places orders, and repeats each until some node has answered it.
fn under_load(shop: &mut Shop, step: impl FnOnce(&mut Shop)) {
    let (ports, mut next) = (shop.nodes.each_ref().map(Node::port), shop.orders);
    shop.orders = thread::scope(|scope| {
        // The customer stops when the sender is dropped, even if the step panics.
        let (sender, stopped) = mpsc::channel::<()>();
        let customer = scope.spawn(move || {
            while stopped.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout) {
                let request = order(next.into(), 1).id(format!("checkout-{next}"));
                wait_for("an order is placed", || {
                    let response = request.send(ports[fastrand::usize(..3)]).response();
                    let is_placed = matches!(response.status(), Some(200 | 202));
                    is_placed.then_some(()).ok_or(format!("{response:?}"))
                });
                next += 1;
            }
            next
        });
        step(shop);
        drop(sender);
        customer.join().unwrap()
    });
}

#[track_caller]
fn audit(shop: &Shop) {
    wait_until_idle(&shop.server);
    shop.audit();
    assert_eq!(shop.server.sql(CANCELLED), "0");
    let wrong = shop.server.sql(
        "SELECT format('order %s has %s outcomes', o.key, count(a.id))
         FROM zctor.orders o LEFT JOIN public.outcomes a ON a.key = o.key::text
         GROUP BY o.key HAVING count(a.id) <> 1",
    );
    assert_eq!(wrong, "");
    assert_mails(&shop.logs(), shop.orders);
}

/// A mail is a detached job, so no state would show that it was lost.
fn assert_mails(log: &str, orders: u32) {
    for number in 0..orders {
        let subject = format!("Your order {number}: ");
        assert!(log.contains(&subject), "order {number} has no mail");
    }
}

/// Waits until no message is left, and no claim or other record of one.
#[track_caller]
fn wait_until_idle(store: &dyn Tables) {
    wait_for("all work is done", || {
        let left = store.rows(
            "SELECT 'message to ' || kind || ' ' || key || ' in lane ' || lane
             FROM zctor_messages WHERE kind <> 'Calendar'
             UNION ALL
             SELECT 'record of ' || kind || ' ' || key || ' on node ' || running_on || ', due ' || due || ': ' || error
             FROM zctor_failures",
        );
        left.is_empty().then_some(()).ok_or(left.join("\n"))
    });
}

fn count(store: &dyn Tables, rows: &str) -> u32 {
    let found = store.rows(&format!("SELECT CAST(count(*) AS text) FROM {rows}"));
    found[0].parse().unwrap()
}

#[track_caller]
fn wait_for_rows(store: &dyn Tables, rows: &str, least: u32) {
    wait_for(&format!("{rows} has {least} rows"), || {
        let found = count(store, rows);
        (found >= least).then_some(()).ok_or(found.to_string())
    });
}
