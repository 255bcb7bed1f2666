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
