//! The panels, series and check of a shared store.

use zctor_health::collect;
use zctor_health::stores::{self, Request};

use super::fleet::{Fleet, on_fleet};
use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::fails_with;
use crate::{MS, SECOND};

fn panel(fleet: &Fleet, name: &str, title: &str, columns: &[&str]) -> Vec<Vec<String>> {
    let rows = collect(&fleet.system(name)).rows.into_iter();
    let ours = rows.filter(|row| row.panel.title == title);
    let ours = ours.inspect(|row| assert_eq!(row.panel.columns, columns));
    ours.map(|row| row.cells).collect()
}

fn shards(fleet: &Fleet, name: &str) -> Vec<Vec<String>> {
    let columns = ["Node", "Kind", "Shards", "Link"];
    let mut rows = panel(fleet, name, "Durable shards", &columns);
    rows.sort();
    rows
}

/// Returns how many shards have moved between two nodes, as the panel of a node has it.
fn moved(fleet: &Fleet, name: &str, from: &str, to: &str) -> u32 {
    let columns = ["When", "Kind", "Shards", "From", "To"];
    let rows = panel(fleet, name, "Shard moves", &columns).into_iter();
    let ours = rows.filter(|row| row[1] == "Notebook" && row[3] == from && row[4] == to);
    ours.map(|row| row[2].parse::<u32>().unwrap()).sum()
}

#[test]
fn panels_of_each_node_show_all_shards_and_their_moves() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        fleet.caller("web").await;
        let b = fleet.host("b").await;
        fleet.until_even("Notebook", &["a", "b"]).await;
        fleet.sleep(SECOND).await;
        for name in ["a", "b", "web"] {
            let rows = shards(&fleet, name);
            assert_eq!(rows[0][..3], ["a", "Notebook", "128"]);
            assert_eq!(rows[1][..3], ["b", "Notebook", "128"]);
            assert_eq!(moved(&fleet, name, "a", "b"), 128, "on {name}");
        }
        b.node.kill();
        fleet.sleep(3 * SECOND).await;
        for name in ["a", "web"] {
            let rows = shards(&fleet, name);
            assert_eq!(rows[0][..3], ["a", "Notebook", "256"]);
            assert!(rows.iter().all(|row| row[0] != "b"), "{rows:?}");
            assert_eq!(moved(&fleet, name, "b", "a"), 128, "on {name}");
        }
    });
}

#[test]
fn series_count_forwarded_and_open_calls() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let ([local], [remote]) = (a.keys().await, b.keys().await);
        let before = fleet.series("a", "forwarded_calls_total");
        for key in [&local, &remote] {
            run(&a.notebooks, key, &[Write(1)]).await;
            lines(&a.notebooks, key).await;
        }
        assert_eq!(fleet.series("a", "forwarded_calls_total"), before + 2);
        let call = a.notebooks.get(&remote).linger(vec![], 2 * SECOND).send();
        fleet.sleep(SECOND).await;
        assert_eq!(fleet.series("a", "open_calls"), 1);
        call.await.unwrap();
        fleet.sleep(SECOND).await;
        assert_eq!(fleet.series("a", "open_calls"), 0);
        assert_eq!(collect(&fleet.system("a")).problems, []);
    });
}

#[test]
fn shards_without_an_owner_are_a_problem_after_5_seconds() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        fleet.caller("web").await;
        fleet.sleep(SECOND).await;
        fleet.shut_down("a").await;
        let is_reported = || !fleet.shard_problems("web").is_empty();
        let reported = fleet.until("a problem", 6 * SECOND, is_reported);
        assert!(fleet.timed(reported).await.1 > 4 * SECOND);
        let problems = fleet.shard_problems("web");
        assert!(
            matches!(&problems[..], [it] if it.contains("Notebook")),
            "{problems:?}"
        );
        fleet.hosts(["b"]).await;
        fleet.sleep(SECOND).await;
        assert_eq!(fleet.shard_problems("web"), [""; 0]);
    });
}

/// Reports once a second, as the inspector does, and returns the store's last problems.
async fn problems_after(fleet: &Fleet, name: &str, seconds: u32) -> Vec<String> {
    for _ in 0..seconds {
        drop(collect(&fleet.system(name)));
        fleet.sleep(SECOND).await;
    }
    let problems = collect(&fleet.system(name)).problems.into_iter();
    let own = problems.filter(|(check, _)| check.id.starts_with("store_"));
    own.map(|(_, problem)| format!("{}: {}", problem.text, problem.detail))
        .collect()
}

#[track_caller]
fn is_one(problems: &[String], words: &[&str]) {
    assert!(
        problems.len() == 1 && words.iter().all(|word| problems[0].contains(word)),
        "{problems:?}"
    );
}

#[test]
fn first_page_counts_each_call_once_on_the_node_of_its_caller() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        let web = fleet.caller("web").await;
        let mut watch = web.watch("n").lines();
        watch.next().await.unwrap().unwrap();
        web.get("n")
            .linger(vec![tell("m", &[Fail])], 800 * MS)
            .await
            .unwrap();
        fails_with(
            web.get("n").run(vec![Fail]).await,
            &["the handler of Notebook[\"n\"] failed"],
        );
        problems_after(&fleet, "web", 3).await;
        let rows = collect(&fleet.system("web")).rows;
        let cells = &rows
            .iter()
            .find(|row| row.panel.is_on_first_page)
            .unwrap()
            .cells;
        let latency: u32 = cells[3].trim_end_matches(" ms").parse().unwrap();
        assert!((750..900).contains(&latency), "{cells:?}");
        assert_eq!(
            [&cells[..2], &cells[4..]].concat(),
            ["Notebook", "enum", "50%", "1", "2 s", "0", "1"]
        );
        assert_eq!(
            ["web", "a"].map(|name| fleet.series(name, "calls_total")),
            [2, 0]
        );
        is_one(
            &problems_after(&fleet, "web", 10).await,
            &["stored messages to Notebook wait long", "as ordered"],
        );
        is_one(
            &problems_after(&fleet, "a", 12).await,
            &["`Run` of Notebook keeps failing", "Notebook[\"m\"]"],
        );
    });
}

#[test]
fn hot_key_is_named_on_the_node_of_its_callers() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        let web = fleet.caller("web").await;
        for _ in 0..100 {
            drop(
                fleet
                    .sim
                    .node("web")
                    .spawn(web.get("hot").linger(vec![], 100 * MS)),
            );
        }
        assert_eq!(problems_after(&fleet, "web", 4).await, [""; 0]);
        is_one(
            &problems_after(&fleet, "web", 2).await,
            &["Notebook[\"hot\"] keeps its callers waiting"],
        );
        assert_eq!(problems_after(&fleet, "web", 5).await, [""; 0]);
    });
}

#[test]
fn lost_commits_are_reported_until_they_are_acknowledged() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let backup = fleet.database.copy();
        run(&a.notebooks, "n", &[Write(1)]).await;
        fleet.database.restore(&backup);
        is_one(
            &problems_after(&fleet, "a", 60).await,
            &["commits may have been lost"],
        );
        stores::of(&fleet.system("a"))[0]
            .answer(Request::AcknowledgeLoss)
            .await
            .unwrap();
        assert_eq!(problems_after(&fleet, "a", 1).await, [""; 0]);
    });
}

async fn assert_well_for(fleet: &Fleet, name: &str, seconds: u32) {
    for second in 0..seconds {
        assert_eq!(
            collect(&fleet.system(name)).problems,
            [],
            "after {second} s"
        );
        fleet.sleep(SECOND).await;
    }
}

#[test]
fn timer_that_waits_for_the_move_of_its_shard_is_no_problem() {
    on_fleet(async |fleet| {
        let [a, _] = fleet.hosts(["a", "b"]).await;
        let [key] = &a.keys().await;
        fleet.sleep(11 * SECOND).await;
        run(&a.notebooks, key, &[Later(SECOND, vec![Write(1)])]).await;
        a.node
            .spawn(a.notebooks.get(key).linger(vec![], 9 * SECOND));
        fleet.sleep(100 * MS).await;
        let inspect = async {
            assert_well_for(&fleet, "b", 8).await;
            assert_eq!(fleet.series("b", "late_timers"), 1);
            assert_well_for(&fleet, "b", 12).await;
        };
        tokio::join!(fleet.shut_down("a"), inspect);
    });
}

#[test]
fn moves_delay_the_report_of_a_stuck_timer_by_at_most_10_seconds() {
    for (has_moves, seconds) in [(false, 8), (true, 18)] {
        on_fleet(async |fleet| {
            let [a] = fleet.hosts(["a"]).await;
            fleet.sleep(11 * SECOND).await;
            run(&a.notebooks, "n", &[SlowTimer(MS, 25 * SECOND, vec![])]).await;
            let restarts = async {
                for _ in (0..4).filter(|_| has_moves) {
                    fleet.host("b").await;
                    fleet.sleep(4 * SECOND).await;
                    fleet.shut_down("b").await;
                }
            };
            let (problems, ()) = tokio::join!(problems_after(&fleet, "a", seconds), restarts);
            is_one(&problems, &["timers of Notebook are late"]);
        });
    }
}

#[test]
fn reports_that_each_meet_a_restart_find_a_problem_only_the_third_time() {
    on_fleet(async |fleet| {
        fleet.caller("web").await;
        for expected in [0, 0, 1] {
            fleet.hosts(["a"]).await;
            fleet.sleep(6 * SECOND).await;
            fleet.shut_down("a").await;
            fleet.sleep(SECOND).await;
            let problems = fleet.shard_problems("web");
            assert_eq!(problems.len(), expected, "{problems:?}");
        }
    });
}

#[test]
fn kind_is_unclaimed_only_if_its_last_host_stays_away_for_10_seconds() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let _store = fleet.join("other").await;
        run(&a.notebooks, "n", &[Write(1)]).await;
        fleet.sleep(30 * SECOND).await;
        fleet.shut_down("a").await;
        assert_well_for(&fleet, "other", 9).await;
        let problems = problems_after(&fleet, "other", 2).await;
        is_one(&problems, &["no enum claims the stored kind Notebook"]);
    });
}

#[test]
fn kind_that_stays_without_a_host_is_surveyed_without_an_inspector() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let _store = fleet.join("other").await;
        fleet.sleep(30 * SECOND).await;
        run(&a.notebooks, "n", &[Write(1)]).await;
        fleet.shut_down("a").await;
        fleet.sleep(15 * SECOND).await;
        // A report shows only the surveys before it.
        let problems = collect(&fleet.system("other")).problems;
        let texts = Vec::from_iter(problems.into_iter().map(|(_, problem)| problem.text));
        is_one(&texts, &["no enum claims the stored kind Notebook"]);
    });
}

#[test]
fn crawler_of_unknown_keys_is_no_problem() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        for second in 0..20 {
            for number in 0..20 {
                lines(&a.notebooks, &format!("{second}-{number}")).await;
            }
            assert_well_for(&fleet, "a", 1).await;
        }
    });
}
