//! Waits for what the inspectors say, and prints each change.

use std::time::{Duration, Instant};
use std::{env, thread};

use serde_json::Value;
use zctor_rig::bank::Node;
use zctor_rig::patience;

const POLL: Duration = Duration::from_secs(1);

pub fn seconds(variable: &str) -> Option<Duration> {
    let seconds = env::var(variable).ok()?.parse();
    Some(Duration::from_secs(seconds.expect("a number of seconds")))
}

/// Returns each problem of a node as "check: text | detail".
pub fn problems(node: &Node) -> Vec<String> {
    let health: Value = serde_json::from_str(node.health().body()).unwrap();
    let line = |problem: &Value| {
        let [check, text, detail] =
            ["check", "text", "detail"].map(|it| problem[it].as_str().unwrap());
        format!("{check}: {text} | {detail}")
    };
    let problems = Vec::from_iter(health["problems"].as_array().unwrap().iter().map(line));
    if problems.is_empty() && health["severity"] != "ok" {
        return vec![health["text"].to_string()];
    }
    problems
}

/// Waits until a node has a problem with all `words`, and no node has any other.
#[track_caller]
pub fn until_named(nodes: &[Node], words: &[&str]) {
    let lasts = seconds("ZCTOR_TROUBLE_SECONDS").unwrap_or(Duration::from_secs(6));
    let is_cause = |problem: &String| words.iter().all(|word| problem.contains(word));
    let took = until(nodes, "NAMED", lasts, |all| {
        all.iter().map(Vec::len).max() == Some(1) && all.iter().flatten().all(is_cause)
    });
    // Only a soak has the machine to itself.
    assert!(
        took.as_secs() <= 15 || seconds("ZCTOR_TROUBLE_SECONDS").is_none(),
        "named after {took:?}"
    );
}

#[track_caller]
pub fn until_well(nodes: &[Node], when: &str) {
    let lasts = Duration::from_secs(1);
    until(nodes, &format!("WELL {when}"), lasts, |all| {
        all.iter().all(Vec::is_empty)
    });
}

/// Waits until `holds` has been true throughout the time `lasts`. A stall of the machine is a true
/// problem, so it only starts that time anew. Returns the wait before that time.
#[track_caller]
fn until(
    nodes: &[Node],
    what: &str,
    lasts: Duration,
    holds: impl Fn(&[Vec<String>]) -> bool,
) -> Duration {
    let (begun, thread) = (Instant::now(), thread::current());
    let test = thread
        .name()
        .unwrap_or_default()
        .rsplit("::")
        .next()
        .unwrap();
    let (mut since, mut shown) = (None, vec![String::new(); nodes.len()]);
    loop {
        let (all, now) = (Vec::from_iter(nodes.iter().map(problems)), begun.elapsed());
        for ((node, problems), shown) in nodes.iter().zip(&all).zip(&mut shown) {
            let headlines =
                String::from_iter(problems.iter().filter_map(|it| it.split('|').next()));
            if *shown != headlines {
                println!("{test}: {} s, {}: {problems:?}", now.as_secs(), node.name());
                *shown = headlines;
            }
        }
        since = holds(&all).then(|| since.unwrap_or(now));
        match since {
            Some(since) if now >= since + lasts => {
                println!("{test}: {what} after {:.0} s", since.as_secs_f64());
                return since;
            }
            Some(_) => {}
            None => assert!(now < patience(), "not {what}: {all:#?}"),
        }
        thread::sleep(POLL);
    }
}

/// Returns true for a problem that a stall of the machine makes true, because its rule is a time.
fn is_delay(problem: &str) -> bool {
    let has = |phrases: &[&str]| phrases.iter().any(|phrase| problem.contains(phrase));
    match problem.split(':').next().unwrap() {
        "blocked" | "old_mail" | "executor" | "store_calls" | "store_timers" => true,
        "store_backlog" => has(&[
            "wait long",
            "unusually long",
            "cannot keep up",
            "does not succeed",
            "keeps failing",
        ]),
        "store_shards" => !has(&["another copy"]),
        "store_watches" => !has(&["refused", "handler failed"]),
        "store_writes" => has(&[
            "slow",
            "no answer",
            "waits for",
            "cannot be checked",
            "did not commit in time",
        ]),
        "failures" => has(&["too slow", "cannot be reached"]),
        "nodes" => has(&["silent"]),
        _ => has(&["the inspector hangs"]),
    }
}

/// Fails at the first problem within this time. Only a soak has the machine to itself, so other runs let
/// delays pass if they end. The simulation shows that the store and the cluster report none.
#[track_caller]
pub fn assert_no_alarm(nodes: &[Node], time: Duration) {
    let is_soak = seconds("ZCTOR_HEALTHY_SECONDS").is_some();
    let begun = Instant::now();
    while begun.elapsed() < time {
        for node in nodes {
            for problem in problems(node) {
                assert!(!is_soak && is_delay(&problem), "{}: {problem}", node.name());
                println!("a delay on {}: {problem}", node.name());
            }
        }
        thread::sleep(POLL);
    }
    until_well(nodes, "afterwards");
}
