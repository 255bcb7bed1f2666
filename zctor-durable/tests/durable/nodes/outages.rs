//! A database that no node reaches, and the calls that wait for it.

use std::time::Duration;

use zctor::AskError;
use zctor_durable::prelude::*;

use super::fleet::{FAILURE_TIMEOUT, Fleet, on_fleet, on_fleet_once};
use super::load::Load;
use crate::notebook::Step::*;
use crate::notebook::{Notebook, lines, run};
use crate::rig::fails_with;
use crate::{MINUTE, MS, SECOND};

#[test]
fn outage_causes_no_takeover_and_calls_resume() {
    on_fleet(async |fleet| {
        let names = ["a", "b", "c"];
        let [a, ..] = fleet.hosts(names).await;
        let load = Load::start(&fleet, "a", &a.notebooks);
        fleet.dawdle().await;
        fleet.database.set_down(true);
        fleet.sleep(2 * FAILURE_TIMEOUT).await;
        // One node is back before the others, and sees that their fences are old.
        fleet.database.set_cut_off("b", true);
        fleet.database.set_down(false);
        fleet.sleep(2 * SECOND).await;
        fleet.database.set_cut_off("b", false);
        fleet.sleep(FAILURE_TIMEOUT).await;
        let longest = load.stop().await;
        assert!(longest < 2 * FAILURE_TIMEOUT + 5 * SECOND, "{longest:?}");
        for name in names {
            assert_eq!(fleet.series(name, "takeovers_total"), 0);
            assert_eq!(fleet.series(name, "rejoins_total"), 0);
        }
    });
}

#[test]
fn call_that_times_out_in_an_outage_is_unavailable_and_names_the_cause() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let ([local], [remote]) = (a.keys().await, b.keys().await);
        fleet.database.set_down(true);
        for key in [&local, &remote] {
            let call = a.notebooks.get(key).append(9).timeout(3 * SECOND);
            let (result, took) = fleet.timed(call).await;
            let error = fails_with(result, &["failed on purpose"]);
            assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
            assert!((2 * SECOND..=3 * SECOND).contains(&took), "{took:?}");
        }
        fleet.database.set_down(false);
        fleet.sleep(2 * SECOND).await;
        for key in [&local, &remote] {
            assert_eq!(run(&a.notebooks, key, &[Write(1)]).await, [1]);
        }
    });
}

#[test]
fn call_without_a_timeout_waits_for_a_minute() {
    on_fleet_once(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        fleet.database.set_down(true);
        let call = a.notebooks.get("k").append(9).timeout(Duration::MAX);
        let (result, took) = fleet.timed(call).await;
        let error = fails_with(result, &["failed on purpose"]);
        assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
        assert!(took.abs_diff(MINUTE) <= 2 * SECOND, "{took:?}");
    });
}

/// Asserts that a call is refused immediately.
async fn assert_is_full(fleet: &Fleet, notebooks: &Durable<Notebook>, padding: usize) {
    let steps = vec![Write(9), Cancel("x".repeat(padding))];
    let (result, took) = fleet.timed(notebooks.get("k").run(steps)).await;
    let error = result.unwrap_err();
    assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
    assert!(took < MS, "{took:?}");
}

#[test]
fn calls_beyond_65536_are_refused_until_the_open_ones_end() {
    on_fleet_once(async |fleet| {
        let notebooks = fleet.caller("web").await;
        let notebook = notebooks.get("k");
        let call = |_| notebook.append(9).timeout(500 * MS).send();
        let open = Vec::from_iter((0..65_536).map(call));
        fleet.sleep(MS).await;
        assert_eq!(fleet.series("web", "open_calls"), 65_536);
        assert_is_full(&fleet, &notebooks, 0).await;
        fleet.sleep(SECOND).await;
        drop(open);
        assert_eq!(fleet.series("web", "open_calls"), 0);
        fleet.host("a").await;
        assert_eq!(run(&notebooks, "k", &[Write(1)]).await, [1]);
    });
}

#[test]
fn calls_beyond_256_mebibytes_are_refused_until_the_open_ones_end() {
    const LARGE: usize = (8 << 20) - 1_000;
    on_fleet_once(async |fleet| {
        let notebooks = fleet.caller("web").await;
        let steps = vec![Write(9), Cancel("x".repeat(LARGE))];
        let call = |_| notebooks.get("k").run(steps.clone()).timeout(500 * MS);
        let open = Vec::from_iter((0..32).map(|number| call(number).send()));
        fleet.sleep(MS).await;
        assert_eq!(fleet.series("web", "open_calls"), 32);
        assert_is_full(&fleet, &notebooks, LARGE).await;
        for call in open {
            call.await.unwrap_err();
        }
        fleet.host("a").await;
        assert_eq!(lines(&notebooks, "k").await, [0_u32; 0]);
    });
}

#[test]
fn owner_holds_at_most_256_mebibytes_for_callers_that_have_gone() {
    const LARGE: usize = (8 << 20) - 1_000;
    on_fleet_once(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let notebook = fleet.caller("web").await.get("k");
        // The messages stay in the mailbox behind this handler.
        let _slow = a.notebooks.get("k").linger(Vec::new(), 15 * SECOND).send();
        let call = || {
            notebook
                .run(vec![Cancel("x".repeat(LARGE))])
                .timeout(200 * MS)
        };
        for _ in 0..32 {
            call().await.unwrap_err();
        }
        let error = fails_with(call().await, &["32 calls", "node `a`", "limit"]);
        assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
        fleet.sleep(15 * SECOND).await;
        let large = vec![Write(1), Cancel("x".repeat(LARGE))];
        assert_eq!(notebook.run(large).await.unwrap(), [1]);
    });
}
