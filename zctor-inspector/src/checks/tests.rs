//! Each check where it speaks, and where it is silent. The time is 100 s, and the limit 5 s.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use zctor_health::Report;

use super::*;
use crate::model::actor::{Actor, Awaited, Breaker, Budget, Circuit, InHand, State, Wait};
use crate::model::recurrence::Clock;
use crate::model::track::Faults;
use crate::model::trend::Trend;

const NOW: f64 = 100.0;

/// Returns healthy actors whose ids are their indexes.
fn actors(names: &[&str]) -> Vec<Actor> {
    let actor = |(id, name): (u64, &&str)| {
        let mut actor = Actor {
            id,
            name: (*name).into(),
            protocol: "Clerk",
            ..Actor::default()
        };
        actor.track.progress_at = NOW;
        actor
    };
    (0..).zip(names).map(actor).collect()
}

fn handles(actor: &mut Actor, since: f64) {
    actor.in_hand = Some(InHand {
        message: "Charge",
        since,
    });
    actor.track.progress_at = since;
}

fn waits(all: &mut [Actor], from: usize, to: usize, kind: Awaited) {
    let actor = all[to].reference();
    handles(&mut all[from], 90.0);
    all[from].waits_for.push(Wait {
        actor,
        message: "Ask",
        kind,
        protocol: "Clerk",
    });
    all[from].track.waited_at = NOW;
    all[from].track.waited_in = u8::MAX;
}

fn fills(actor: &mut Actor) {
    (actor.mail, actor.capacity, actor.oldest_mail) = (1204, Some(1204), 20.0);
    (actor.track.full_since, actor.track.mail_since) = (Some(80.0), Some(80.0));
}

fn restarts(actor: &mut Actor, restarts: u64) {
    (actor.parent, actor.restarts) = (Some(0), restarts);
    actor.child_name = Some(actor.name.clone());
    actor.track.faults.note(
        70.0,
        Faults {
            restarts,
            ..Faults::default()
        },
    );
}

pub(super) fn facts(actors: &[Actor]) -> Facts<'_> {
    static MEMORY: LazyLock<Trend> = LazyLock::new(Trend::default);
    static REPORT: LazyLock<Report> = LazyLock::new(Report::default);
    Facts {
        clock: Clock {
            now: NOW,
            window: 10.0,
            stuck_after: 5.0,
        },
        has_metrics: true,
        is_starting: false,
        actors,
        kinds: const { &BTreeMap::new() },
        incidents: &[],
        dead_trees: &[],
        executor_stuck_since: None,
        memory: &MEMORY,
        memory_limit: None,
        report: &REPORT,
    }
}

fn check(facts: &Facts<'_>) -> Health {
    run(facts, &mut Memory::default()).health
}

#[track_caller]
fn only_problem(actors: &[Actor], check: Check, text: &str) -> Problem {
    let mut health = run(&facts(actors), &mut Memory::default()).health;
    assert_eq!((health.text.as_str(), health.problems.len()), (text, 1));
    assert_eq!(health.problems[0].check, check);
    assert!(
        health
            .checks
            .iter()
            .any(|each| (each.check, each.status) == (check, Status::Wrong))
    );
    health.problems.remove(0)
}

#[track_caller]
fn assert_silent(actors: &[Actor]) {
    assert_eq!(check(&facts(actors)).text, "All well: 11 checks");
}

#[test]
fn blocked_handler_is_the_one_cause_of_all_symptoms() {
    let mut all = actors(&["till 1", "till 2", "stock", "bank", "idle"]);
    for (from, to) in [(0, 2), (1, 2), (2, 4), (2, 3)] {
        waits(&mut all, from, to, Awaited::Answer);
    }
    handles(&mut all[3], 92.8);
    fills(&mut all[2]);
    fills(&mut all[3]);
    let problem = only_problem(&all, Check::Blocked, "bank holds up stock and 2 more");
    assert_eq!(
        problem.detail,
        "`Charge` runs for 7.2 s; 1,204 messages wait"
    );
    assert_eq!((problem.since, problem.hurt_count), (92.8, 3));
    assert!(
        problem
            .chain
            .iter()
            .map(|link| &*link.actor.name)
            .eq(["till 2", "stock", "bank"])
    );
}

#[test]
fn short_handler_and_long_dedicated_work_are_silent() {
    let mut all = actors(&["bank", "encoder"]);
    handles(&mut all[0], 95.1);
    handles(&mut all[1], 10.0);
    all[1].dedicated = true;
    assert_silent(&all);
}

#[test]
fn hook_that_blocks_is_reported() {
    let mut all = actors(&["bank"]);
    (all[0].state, all[0].track.hook) = (State::Starting, Some(("on_start", 94.0)));
    let problem = only_problem(&all, Check::Blocked, "bank is stuck in a handler");
    assert_eq!(problem.detail, "bank is starting; `on_start` runs for 6 s");
}

#[test]
fn old_mail_is_blamed_on_the_end_of_the_waits() {
    let mut all = actors(&["stock", "bank"]);
    (all[0].mail, all[0].oldest_mail) = (3, 8.0);
    only_problem(&all, Check::OldMail, "stock is behind with its mail");
    waits(&mut all, 0, 1, Awaited::Answer);
    all[1].track.handled = 1;
    let problem = only_problem(&all, Check::OldMail, "bank holds up stock");
    assert_eq!(
        problem.detail,
        "at stock, 3 messages wait, the oldest for 8 s"
    );
}

#[test]
fn long_wait_outside_the_mailbox_is_reported_for_several_messages() {
    let mut all = actors(&["mailer"]);
    (all[0].mail, all[0].outside, all[0].oldest_outside) = (3, 3, 8.0);
    let problem = only_problem(&all, Check::OldMail, "mailer is behind with its mail");
    assert!(problem.detail.starts_with("3 messages wait for a permit"));
}

#[test]
fn actor_with_progress_passes_the_blame_on_only_if_it_mostly_waits() {
    let mut all = actors(&["stock", "bank"]);
    (all[0].mail, all[0].oldest_mail) = (3, 8.0);
    waits(&mut all, 0, 1, Awaited::Answer);
    handles(&mut all[0], NOW);
    all[0].track.waited_in = 0b0_0011;
    only_problem(&all, Check::OldMail, "stock is behind with its mail");
    all[0].track.waited_in = 0b1_1101;
    only_problem(&all, Check::OldMail, "bank holds up stock");
}

#[test]
fn old_mail_during_a_backoff_is_not_blamed_on_the_supervisor() {
    let mut all = actors(&["shop", "packer"]);
    waits(&mut all, 1, 0, Awaited::Supervisor);
    (all[1].mail, all[1].oldest_mail) = (3, 8.0);
    only_problem(&all, Check::OldMail, "packer does not take its mail");
}

#[test]
fn much_young_mail_is_silent() {
    let mut all = actors(&["stock"]);
    (all[0].mail, all[0].oldest_mail, all[0].track.mail_since) = (1_000_000, 4.9, Some(1.0));
    assert_silent(&all);
}

#[test]
fn full_mailbox_that_stands_still_or_refuses_is_reported() {
    let mut all = actors(&["packer"]);
    fills(&mut all[0]);
    all[0].track.refused = 9;
    only_problem(&all, Check::FullMailbox, "packer has a full mailbox");
    (all[0].track.refused, all[0].track.progress_at) = (0, 80.0);
    let problem = only_problem(&all, Check::FullMailbox, "packer has a full mailbox");
    assert!(problem.detail.ends_with("for 20 s; none is handled"));
}

#[test]
fn full_mailbox_that_moves_is_silent_with_its_producer() {
    let mut all = actors(&["picker", "packer"]);
    fills(&mut all[1]);
    waits(&mut all, 0, 1, Awaited::Capacity);
    assert_silent(&all);
    // The snapshot has caught the producer between two waits.
    all[0].waits_for.clear();
    all[0].track.waited_at = NOW - 1.0;
    assert_silent(&all);
}

fn circle_with_a_tail() -> Vec<Actor> {
    let mut all = actors(&["till", "stock", "bank"]);
    for (from, to) in [(0, 2), (1, 2), (2, 1)] {
        waits(&mut all, from, to, Awaited::Answer);
    }
    all
}

#[test]
fn circle_is_reported_once_with_its_members() {
    let mut all = circle_with_a_tail();
    fills(&mut all[0]);
    let problem = only_problem(&all, Check::Circle, "stock waits in a circle");
    assert_eq!(
        problem.detail,
        "each waits for the next: stock → bank → stock"
    );
    assert_eq!(problem.hurt_count, 2);
}

#[test]
fn circle_with_progress_is_silent() {
    let mut all = circle_with_a_tail();
    all[2].track.progress_at = NOW;
    assert_silent(&all);
}

fn with_breaker(state: Circuit, last_open: f64) -> Vec<Actor> {
    let mut all = actors(&["bank"]);
    all[0].breakers.push(Breaker {
        message: "Charge",
        state,
    });
    all[0].track.open = Some((50.0, last_open));
    all
}

#[test]
fn open_breaker_is_reported() {
    let all = with_breaker(Circuit::Open, NOW);
    assert_eq!(
        only_problem(&all, Check::Breaker, "bank refuses the callers of `Charge`").since,
        50.0
    );
}

#[test]
fn breaker_that_awaits_a_trial_for_long_is_silent() {
    assert_silent(&with_breaker(Circuit::HalfOpen, 80.0));
}

#[test]
fn repeated_restarts_are_blamed_on_the_child_that_exits() {
    let mut all = actors(&["shop", "packer", "picker"]);
    all[0].budget = Some(Budget {
        left: 2,
        max: 5,
        within: 60.0,
    });
    restarts(&mut all[1], 3);
    restarts(&mut all[2], 3);
    all[1].track.exited_at = Some(90.0);
    let problem = only_problem(&all, Check::Restarts, "packer restarts again and again");
    assert_eq!(
        problem.detail,
        "3 restarts within a minute; its supervisor allows 5 within 60 s"
    );
    assert_eq!(problem.hurts, [all[2].reference()]);
}

#[test]
fn child_killed_with_its_supervisor_is_hurt_and_not_blamed() {
    let mut all = actors(&["shop", "line", "packer"]);
    for actor in &mut all[1..] {
        restarts(actor, 3);
        actor.track.exited_at = Some(90.0);
    }
    all[2].parent = Some(1);
    let problem = only_problem(&all, Check::Restarts, "line restarts again and again");
    assert_eq!(problem.hurts, [all[2].reference()]);
}

#[test]
fn two_restarts_are_silent_unless_none_is_left() {
    let mut all = actors(&["shop", "packer"]);
    restarts(&mut all[1], 2);
    all[1].track.exited_at = Some(70.0);
    assert_silent(&all);
    all[1].restarts_left = Some(0);
    only_problem(
        &all,
        Check::Restarts,
        "packer ends shop with one more crash",
    );
}

#[test]
fn child_in_a_long_backoff_is_a_problem_without_many_restarts() {
    let mut all = actors(&["feeds", "prices"]);
    (all[1].state, all[1].track.exited_at) = (State::Restarting, Some(95.0));
    assert_silent(&all);
    all[1].track.exited_at = Some(70.0);
    let problem = only_problem(&all, Check::Restarts, "prices waits for its restart");
    assert_eq!(problem.detail, "it has been down for 30 s");
}

#[test]
fn deferred_reply_that_never_comes_is_blamed_on_its_actor() {
    let mut all = actors(&["conn 1", "conn 2", "pool"]);
    (0..2).for_each(|conn| waits(&mut all, conn, 2, Awaited::Answer));
    all[2].track.handled = 1;
    let problem = only_problem(&all, Check::Blocked, "pool holds up conn 1 and conn 2");
    assert_eq!(
        problem.detail,
        "a deferred reply to `Ask` has been awaited for 10 s"
    );
    // Each caller may be making one short ask after another.
    all[2].track.handled = 2;
    assert_silent(&all);
}

#[test]
fn first_start_and_shrinking_backlog_are_warnings() {
    let mut all = actors(&["db"]);
    (all[0].state, all[0].track.hook) = (State::Starting, Some(("on_start", 80.0)));
    assert_eq!(check(&facts(&all)).severity, Severity::Warning);
    all[0].mail = 1;
    assert_eq!(
        check(&facts(&all)).severity,
        Severity::Critical,
        "a caller hangs"
    );
    let mut all = actors(&["db"]);
    (all[0].mail, all[0].oldest_mail, all[0].track.growth) = (900, 8.0, -250);
    assert_eq!(check(&facts(&all)).severity, Severity::Warning);
}

#[test]
fn old_mail_of_a_child_that_cannot_restart_is_a_symptom() {
    let mut all = actors(&["shop", "db"]);
    restarts(&mut all[1], 3);
    (all[1].state, all[1].track.exited_at) = (State::Restarting, Some(70.0));
    (all[1].mail, all[1].oldest_mail) = (19, 8.0);
    only_problem(&all, Check::Restarts, "db restarts again and again");
}

#[test]
fn lasting_losses_are_critical_from_a_quarter_of_the_messages() {
    for (lost, severity) in [
        (4, Severity::Ok),
        (10, Severity::Warning),
        (25, Severity::Critical),
    ] {
        let (blank, mut kinds) = (facts(&[]), crate::model::kind::Kinds::new());
        let losses = &mut kinds.entry("Log").or_default().losses;
        for now in [NOW - 2.0, NOW - 1.0, NOW] {
            let clock = Clock { now, ..blank.clock };
            losses.note(clock, lost, 100, crate::model::limits::FAILURES);
        }
        let health = check(&Facts {
            kinds: &kinds,
            ..blank
        });
        assert_eq!(health.severity, severity, "{lost} of 100");
        assert_eq!(health.text == "Log loses messages", severity > Severity::Ok);
    }
}

#[test]
fn restarts_that_have_ceased_are_silent() {
    let mut all = actors(&["shop", "packer"]);
    restarts(&mut all[1], 30);
    all[1].track.exited_at = Some(80.0);
    assert_silent(&all);
}

#[test]
fn equal_problems_are_one_with_a_count() {
    let mut all = actors(&["conn"; 30]);
    all.iter_mut().for_each(|actor| handles(actor, 90.0));
    let problem = only_problem(
        &all,
        Check::Blocked,
        "30 Clerk actors are stuck in `Charge`",
    );
    assert_eq!((problem.count, problem.severity), (30, Severity::Critical));
}

#[test]
fn declared_long_poll_is_silent_with_its_mail_and_its_callers() {
    let mut all = actors(&["front", "conn"]);
    handles(&mut all[1], 80.0);
    waits(&mut all, 0, 1, Awaited::Answer);
    all.iter_mut().for_each(fills);
    all[1].track.polled_at = Some(NOW);
    assert_silent(&all);
    all[1].track.polled_at = Some(NOW - 5.0);
    only_problem(&all, Check::Blocked, "conn holds up front");
}

#[test]
fn one_stuck_actor_of_a_thousand_is_a_warning_and_is_marked() {
    let mut all = actors(&["conn"; 1000]);
    handles(&mut all[7], 90.0);
    let mut kinds = crate::model::kind::Kinds::new();
    kinds.entry("Clerk").or_default().actors.note(NOW, 1000);
    let facts = Facts {
        kinds: &kinds,
        ..facts(&all)
    };
    let verdict = run(&facts, &mut Memory::default());
    assert_eq!(verdict.health.severity, Severity::Warning);
    assert_eq!(verdict.stuck, [7]);
}

#[test]
fn problem_outlasts_short_gaps_with_its_beginning_and_its_position() {
    let (mut all, well) = (actors(&["stock", "bank"]), actors(&["stock", "bank"]));
    (all[0].mail, all[0].oldest_mail) = (3, 8.0);
    let mut memory = Memory::default();
    run(&facts(&all), &mut memory);
    for _ in 1..steady::HOLD {
        assert_eq!(run(&facts(&well), &mut memory).health.problem_count, 1);
    }
    all[0].oldest_mail = 6.0;
    handles(&mut all[1], 50.0);
    let health = run(&facts(&all), &mut memory).health;
    assert_eq!(
        health.text,
        "2 things are wrong: stock is behind with its mail"
    );
    assert_eq!(health.problems[0].since, 92.0);
    let frames = (0..).take_while(|_| run(&facts(&well), &mut memory).health.problem_count > 0);
    assert_eq!(frames.count() as u64, steady::HOLD);
}

#[test]
fn stuck_executor_is_the_cause_of_stuck_actors_and_fails_liveness() {
    let mut all = actors(&["bank"]);
    handles(&mut all[0], 90.0);
    let health = check(&Facts {
        executor_stuck_since: Some(90.0),
        ..facts(&all)
    });
    assert_eq!((health.problem_count, health.live), (1, false));
    assert_eq!(health.problems[0].check, Check::Executor);
    assert!(
        health.problems[0]
            .detail
            .ends_with("bank is stuck in a handler")
    );
}

#[test]
fn problems_of_another_crate_are_merged_by_their_plural() {
    const NODES: zctor_health::Check = zctor_health::Check::new("nodes", "Nodes", "one is lost");
    let mut report = Report::default();
    for node in ["b", "c"] {
        let problem = zctor_health::Problem::critical(format!("node {node} is lost"));
        report.problem(
            NODES,
            problem.plural("nodes are lost").detail("no heartbeat"),
        );
    }
    let health = check(&Facts {
        report: &report,
        ..facts(&[])
    });
    assert_eq!((&*health.text, health.checked), ("2 nodes are lost", 12));
    let problem = &health.problems[0];
    assert_eq!(problem.detail, "for example, node b is lost: no heartbeat");
    assert_eq!(problem.rule, "one is lost");
}

#[test]
fn cause_of_another_crate_is_in_the_headline() {
    let mut problem = zctor_health::Problem::warning("rows are bad");
    problem.cause = Some("no field `cents`".to_owned());
    let mut report = Report::default();
    report.problem(
        zctor_health::Check::new("rows", "Rows", "one is bad"),
        problem,
    );
    let health = check(&Facts {
        report: &report,
        ..facts(&[])
    });
    assert_eq!(health.problems[0].text, "rows are bad: no field `cents`");
}

#[test]
fn chain_of_50_000_waits_is_one_problem() {
    let mut all = actors(&vec!["link"; 50_001]);
    handles(&mut all[50_000], 1.0);
    for index in 0..50_000 {
        waits(&mut all, index, index + 1, Awaited::Answer);
    }
    let problem = only_problem(&all, Check::Blocked, "link holds up link and 49999 more");
    assert_eq!(
        (problem.hurts.len(), problem.chain.len()),
        (merge::HURTS, waits::CHAIN)
    );
}

#[test]
fn old_mail_of_an_actor_that_waits_for_a_durable_key_is_a_symptom_of_the_store() {
    let mut all = actors(&["front", "proxy"]);
    waits(&mut all, 0, 1, Awaited::Answer);
    all[0].waits_for[0].protocol = "Order";
    fills(&mut all[0]);
    for id in ["store_writes", "store_calls"] {
        for (protocol, problems) in [("Order", 1), ("Invoice", 2)] {
            let mut report = Report::default();
            let problem = zctor_health::Problem::critical("slow").explains(protocol);
            report.problem(zctor_health::Check::new(id, "", ""), problem);
            let health = check(&Facts {
                report: &report,
                ..facts(&all[..1])
            });
            assert_eq!(
                (health.problems[0].check.id(), health.problem_count),
                (id, problems)
            );
        }
    }
}
