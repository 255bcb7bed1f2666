//! An option does no harm: the same traffic has the same outcomes with and without an option that should not matter.
//! This knows no rule, and so finds what the rules have forgotten.

use std::time::Duration;

use zctor::Rate;

use crate::programs::MS;
use crate::service::{
    End, LONGEST_CALL, Mailbox, Options, Patience, Record, SLOW_START, Traffic, Variant, run,
};
use crate::support::{rounds, within};

const BARE: Options = Options {
    variant: Variant::Bare,
    rate: Rate::new(1, Duration::from_secs(1)),
};

fn seeds() -> std::ops::Range<u64> {
    match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => seed.parse().map(|seed: u64| seed..seed + 1).unwrap(),
        Err(_) => 0..rounds(1_500),
    }
}

/// Removes calls for as long as `fault` still finds one, and fails with the rest.
fn explore(fault: impl Fn(&Traffic) -> Option<String> + Send + 'static) {
    within(100, move || {
        let Some(mut traffic) = seeds().map(Traffic::new).find(|it| fault(it).is_some()) else {
            return;
        };
        for index in (0..traffic.calls.len()).rev() {
            let mut shorter = traffic.clone();
            shorter.calls.remove(index);
            if fault(&shorter).is_some() {
                traffic = shorter;
            }
        }
        let calls = String::from_iter(traffic.calls.iter().map(|call| format!("\n    {call:?}")));
        let Traffic {
            seed,
            mailbox,
            place,
            ..
        } = traffic;
        panic!(
            "broken 1 times: {}\nseed {seed}: {place:?}, {mailbox:?}{calls}",
            fault(&traffic).unwrap()
        );
    });
}

fn difference(bare: &Record, other: &Record) -> Option<String> {
    let (call, (without, with)) = bare
        .ends
        .iter()
        .zip(&other.ends)
        .enumerate()
        .find(|(_, (a, b))| a != b)?;
    Some(format!(
        "call {call} ends as {without:?} without the option, and as {with:?} with it"
    ))
}

/// Gives each limit a quota that is never refilled, and that is just enough for the messages that get in.
fn explore_variant(variant: Variant) {
    explore(move |traffic| {
        let bare = run(traffic, BARE);
        let got_in = bare
            .ends
            .iter()
            .filter(|(end, _)| !matches!(end, End::Full | End::Unsent))
            .count() as u32;
        let rate = Rate::new(got_in + 1, Duration::from_secs(1_000 * 3600));
        difference(&bare, &run(traffic, Options { variant, rate }))
    });
}

#[test]
fn generous_timeout_changes_nothing() {
    explore_variant(Variant::Timed);
}

#[test]
fn sufficient_quota_that_rejects_changes_nothing() {
    explore_variant(Variant::Rejecting);
}

#[test]
fn sufficient_quota_that_waits_changes_nothing() {
    explore_variant(Variant::Waiting);
}

#[test]
fn sufficient_shared_quota_changes_nothing() {
    explore_variant(Variant::Shared);
}

#[test]
fn breaker_before_a_healthy_provider_changes_nothing() {
    explore_variant(Variant::Guarded);
}

#[test]
fn all_options_together_change_nothing() {
    explore_variant(Variant::All);
}

#[test]
fn retry_without_a_failure_changes_nothing() {
    explore(|traffic| {
        let bare = run(traffic, BARE);
        let is_retried = |index: usize| traffic.calls[index].patience == Patience::Waits;
        let fails =
            (0..bare.ends.len()).any(|it| is_retried(it) && bare.ends[it].0 != End::Answered);
        let options = Options {
            variant: Variant::Retried,
            ..BARE
        };
        (!fails).then(|| difference(&bare, &run(traffic, options)))?
    });
}

#[test]
fn lock_free_mailbox_changes_nothing() {
    explore(|traffic| {
        let [flume, lock_free] = [Mailbox::Unbounded, Mailbox::LockFree].map(|mailbox| {
            run(
                &Traffic {
                    mailbox,
                    ..traffic.clone()
                },
                BARE,
            )
        });
        difference(&flume, &lock_free)
    });
}

/// Returns true if a call has taken longer than the calls ahead of it explain. Each of them may wait for a start of its
/// actor, for a turn of all three keys at the limit, and for the longest handler.
fn starves(traffic: &Traffic, record: &Record, call: usize, interval: Duration) -> bool {
    let (began, ended) = (traffic.calls[call].at, record.ends[call].1);
    let is_ahead = |other: &usize| match traffic.calls[*other].patience {
        // It may pass a sender that waits for the mailbox, and its end is only the reading of its reply.
        Patience::ReadsLate(_) => traffic.calls[*other].at < ended,
        _ => *other < call && record.ends[*other].1 + LONGEST_CALL > began,
    };
    let turns = 1 + (0..traffic.calls.len()).filter(is_ahead).count() as u32;
    traffic.calls[call].patience == Patience::Waits
        && ended - began > turns * (SLOW_START + 3 * interval + LONGEST_CALL)
}

/// Checks a limit that does matter: it holds, keeps the order, lets no sender starve, opens no breaker, and forgets
/// the callers who have left.
fn fault_of_tight_limit(traffic: &Traffic, variant: Variant) -> Option<String> {
    let (interval, burst) = (
        [5, 20][traffic.seed as usize % 2] * MS,
        1 + traffic.seed as u32 / 2 % 5,
    );
    let record = run(
        traffic,
        Options {
            variant,
            rate: Rate::new(1, interval).burst(burst),
        },
    );
    let of_one_bucket = |a: u64, b: u64| a == b || variant != Variant::Waiting;
    for (index, start) in record.starts.iter().enumerate() {
        let earlier = || record.starts[..index].iter();
        let permits = burst as usize + start.at.div_duration_f64(interval) as usize;
        if earlier()
            .filter(|it| of_one_bucket(it.actor, start.actor))
            .count()
            >= permits
        {
            return Some(format!("the limit is exceeded by {start:?}"));
        }
        // `.send()` does not wait, and so may pass a sender that waits for a slot of the mailbox.
        let waits = |call: usize| !matches!(traffic.calls[call].patience, Patience::ReadsLate(_));
        // Two tasks that are woken together reach the mailbox in any order. One task polls its calls in the order of
        // their wakes. `limit_order` checks that the permits of such senders keep their order.
        let is_tie = |call: usize| {
            let (polls, other_polls) = (&record.polls[call], &record.polls[start.call]);
            (traffic.calls[call].is_from_actor || traffic.calls[start.call].is_from_actor)
                && polls.iter().any(|at| other_polls.contains(at))
        };
        if let Some(later) = earlier().find(|it| {
            it.actor == start.actor && it.call > start.call && waits(it.call) && !is_tie(it.call)
        }) {
            let polls = [later, start].map(|it| &record.polls[it.call]);
            return Some(format!(
                "{later:?} has overtaken {start:?}, with the polls {polls:?}"
            ));
        }
    }
    if let Some(call) = (0..traffic.calls.len()).find(|it| starves(traffic, &record, *it, interval))
    {
        return Some(format!("call {call} starves: {:?}", record.ends[call]));
    }
    let is_wrong = |(end, _): &&(End, Duration)| matches!(end, End::CircuitOpen | End::Other);
    match record.ends.iter().find(is_wrong) {
        Some(end) => Some(format!("a call ends as {end:?}")),
        None => (record.idle_permits != burst as usize)
            .then(|| format!("the idle limit has {} permits", record.idle_permits)),
    }
}

/// Runs each traffic from one task first, where the order does not depend on the simulation's schedule.
fn explore_tight_limit(variant: Variant) {
    explore(move |traffic| {
        let mut traffic = traffic.clone();
        for call in &mut traffic.calls {
            call.is_from_actor = false;
        }
        fault_of_tight_limit(&traffic, variant)
            .map(|fault| format!("with `is_from_actor: false` in all calls, {fault}"))
    });
    explore(move |traffic| fault_of_tight_limit(traffic, variant));
}

#[test]
fn tight_limit_holds_and_keeps_the_order() {
    explore_tight_limit(Variant::Waiting);
}

#[test]
fn tight_shared_limit_holds_and_opens_no_breaker() {
    explore_tight_limit(Variant::All);
}
