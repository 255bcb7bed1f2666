//! Request IDs, untyped tells, dead letters and clocks across nodes.

use zctor::AskError;
use zctor_durable::prelude::*;

use super::fleet::on_fleet;
use crate::notebook::Step::*;
use crate::notebook::{Notebook, lines, run, tell, timer};
use crate::{HOUR, MS, SECOND};

#[test]
fn id_that_is_repeated_through_other_nodes_gets_the_first_reply() {
    on_fleet(async |fleet| {
        let [a, b, c] = fleet.hosts(["a", "b", "c"]).await;
        let [key] = b.keys().await;
        let call = |notebooks: &Durable<Notebook>, line| {
            let steps = vec![Write(line), NoteId];
            notebooks.get(&key).run(steps).id("request").send()
        };
        for call in [&a, &b, &c].map(|host| call(&host.notebooks, 1)) {
            assert_eq!(call.await.unwrap(), [1]);
        }
        let ids = b.world.take();
        assert!(matches!(&ids[..], [id] if id != "none"), "{ids:?}");
        run(&a.notebooks, &key, &[Write(2), NoteId]).await;
        let automatic = b.world.take();
        assert!(matches!(&automatic[..], [id] if id != "none" && *id != ids[0]));

        b.node.kill();
        for host in [&a, &c] {
            assert_eq!(call(&host.notebooks, 1).await.unwrap(), [1]);
            let other = call(&host.notebooks, 9).await;
            assert!(matches!(other, Err(AskError::Rejected { .. })), "{other:?}");
        }
        assert_eq!(lines(&c.notebooks, &key).await, [1, 2]);
    });
}

#[test]
fn call_without_an_id_has_one_message_id_in_all_attempts_on_all_nodes() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = b.keys().await;
        b.world.take();
        a.world.take();
        // Its handler runs on `b`, whose commits fail, and then on `a`.
        fleet.database.set_cut_off("b", true);
        assert_eq!(run(&a.notebooks, &key, &[Write(1), NoteId]).await, [1]);
        let (first, last) = (b.world.take(), a.world.take());
        assert!(matches!(&last[..], [id] if id != "none"), "{last:?}");
        assert_eq!(first[..1], last);
    });
}

#[test]
fn calls_to_a_remote_key_keep_their_order() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = b.keys().await;
        let notebook = a.notebooks.get(&key);
        for line in 0..50 {
            notebook.tell(Notebook::Append { line }).unwrap();
        }
        assert_eq!(notebook.lines().await.unwrap(), Vec::from_iter(0..50));
    });
}

#[test]
fn dead_letter_that_two_nodes_retry_is_handled_once() {
    on_fleet(async |fleet| {
        let a = fleet.host_with("a", |it| it.max_attempts(1)).await;
        let b = fleet.host_with("b", |it| it.max_attempts(1)).await;
        fleet.until_even("Notebook", &["a", "b"]).await;
        let [key] = b.keys().await;
        // The second retry may come before, during or after the delivery of the first.
        for (round, lag) in (0..12).zip([0, 1, 2, 3, 5, 8].into_iter().cycle()) {
            let [first, second] = if round < 6 { [&a, &b] } else { [&b, &a] };
            b.world.set_broken(true);
            let letter = tell(&key, &[Write(round), FailIfBroken]);
            run(&a.notebooks, "from", &[letter]).await;
            fleet.sleep(100 * MS).await;
            let id = a.store.dead_letters(None, 1).await.unwrap()[0].id;
            b.world.set_broken(false);
            let (first, second) = tokio::join!(first.store.retry_dead_letter(id), async {
                fleet.sleep(lag * MS).await;
                second.store.retry_dead_letter(id).await
            });
            // Both may have found it.
            assert!(first.unwrap() | second.unwrap());
            fleet.sleep(SECOND).await;
            assert_eq!(lines(&a.notebooks, &key).await, Vec::from_iter(0..=round));
        }
    });
}

#[test]
fn untyped_tell_just_before_the_shutdown_of_the_only_node_is_handled() {
    on_fleet(async |fleet| {
        for (line, uptime) in [(1, 0), (2, 2)] {
            let host = fleet.host("a").await;
            if uptime > 0 {
                fleet.sleep(uptime * SECOND).await;
            }
            let notebook = host.notebooks.get("k");
            notebook.tell(Notebook::Append { line }).unwrap();
            fleet.shut_down("a").await;
        }
        assert_eq!(lines(&fleet.host("a").await.notebooks, "k").await, [1, 2]);
    });
}

#[test]
fn untyped_tell_just_before_the_shutdown_of_a_caller_is_handled() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let notebook = fleet.caller("web").await.get("k");
        notebook.tell(Notebook::Append { line: 1 }).unwrap();
        fleet.shut_down("web").await;
        assert_eq!(lines(&a.notebooks, "k").await, [1]);
    });
}

#[test]
fn tells_keep_their_order_when_the_sender_moves_to_a_node_whose_clock_is_behind() {
    on_fleet(async |fleet| {
        let node = fleet.sim.node("a");
        node.set_time(node.time() + 4 * SECOND);
        let [a] = fleet.hosts(["a"]).await;
        a.world.set_broken(true);
        let first = tell("to", &[Write(1), FailIfBroken]);
        run(&a.notebooks, "from", &[first]).await;
        let b = fleet.host("b").await;
        b.world.set_broken(true);
        fleet.shut_down("a").await;
        run(&b.notebooks, "from", &[tell("to", &[Write(2)])]).await;
        run(&b.notebooks, "from", &[timer("t", SECOND, &[Write(3)])]).await;
        b.world.set_broken(false);
        fleet.sleep(8 * SECOND).await;
        assert_eq!(lines(&b.notebooks, "from").await, [3]);
        assert_eq!(lines(&b.notebooks, "to").await, [1, 2]);
    });
}

#[test]
fn step_of_the_wall_clock_fires_no_timer_and_expires_no_receipt() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        run(&a.notebooks, "k", &[timer("t", 10 * SECOND, &[Write(2)])]).await;
        let append = |key: &str| a.notebooks.get(key).append(1).id("request");
        append("k").await.unwrap();
        a.node.set_time(a.node.time() + 48 * HOUR);
        append("other").await.unwrap();
        fleet.sleep(5 * SECOND).await;
        append("k").await.unwrap();
        assert_eq!(lines(&a.notebooks, "k").await, [1]);
        fleet.sleep(6 * SECOND).await;
        assert_eq!(lines(&a.notebooks, "k").await, [1, 2]);
    });
}
