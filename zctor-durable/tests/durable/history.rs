//! Checks what the clients have seen against the final logs of the accounts.
//!
//! A log is the order in which its key has applied the calls, so no search for an order is needed.

use std::collections::{BTreeMap, BTreeSet};

use zctor::AskError;

use crate::account::{ARCHIVE, AccountState, Entry, Order};

#[derive(Debug)]
pub enum Answer {
    Log(Vec<Entry>),
    NotApplied,
    Unknown,
}

impl Answer {
    /// Reads the result of an ask, which is `None` if the caller's process has ended.
    pub fn of(result: Option<Result<Vec<Entry>, AskError>>) -> Answer {
        match result {
            Some(Ok(log)) => Answer::Log(log),
            Some(Err(AskError::Unavailable { .. } | AskError::Rejected { .. })) => {
                Answer::NotApplied
            }
            _ => Answer::Unknown,
        }
    }
}

/// A call with all its retries.
#[derive(Debug)]
pub struct Call {
    pub key: &'static str,
    pub number: u32,
    pub is_query: bool,
    /// Steps of the simulation.
    pub begun: u64,
    pub ended: u64,
    pub answer: Answer,
}

/// The whole log of each key, across its deletions.
type Logs = BTreeMap<String, Vec<Entry>>;

pub fn check(calls: &[Call], states: &[AccountState]) {
    let archive = states.iter().find(|state| state.key == ARCHIVE).unwrap();
    let mut logs = archive.inherited.clone();
    for state in states {
        logs.entry(state.key.clone())
            .or_default()
            .extend(state.log.clone());
    }
    let deposits = logs.values().flatten().map(|entry| match entry {
        Entry::Call(_, Order::Deposit(cents)) => *cents,
        Entry::Call(_, Order::Fail(_)) => panic!("a failed handler has left {entry:?}"),
        _ => 0,
    });
    let money: u64 = states.iter().map(|state| state.cents).sum();
    assert_eq!(money, deposits.sum::<u64>(), "money is not conserved");
    check_tells(&logs);
    for (key, log) in &logs {
        let lost = pending_timers(log);
        assert!(lost.is_empty(), "the timers {lost:?} are lost: {log:?}");
        check_order(calls.iter().filter(|call| call.key == key).collect(), log);
    }
}

fn check_tells(logs: &Logs) {
    let (mut sent, mut handled) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
    for (key, log) in logs {
        for entry in log {
            match entry {
                Entry::Call(call, Order::Pay(to)) => sent
                    .entry((key, to))
                    .or_default()
                    .extend([(*call, 0), (*call, 1)]),
                Entry::Credit { from, call, part } => {
                    handled.entry((from, key)).or_default().push((*call, *part))
                }
                _ => {}
            }
        }
    }
    assert_eq!(handled, sent, "tells are not handled once and in order");
}

/// Returns the calls whose timers are still set. Panics if a timer has fired that was not set.
pub fn pending_timers(log: &[Entry]) -> BTreeSet<&u32> {
    let (mut pending, mut alarm) = (BTreeSet::new(), None);
    for entry in log {
        match entry {
            Entry::Call(call, Order::Remind(_)) => _ = pending.insert(call),
            Entry::Call(call, Order::Snooze(_)) => {
                alarm.replace(call).map(|replaced| pending.remove(replaced));
                pending.insert(call);
            }
            Entry::Call(_, Order::Close) => pending.clear(),
            Entry::Ring(call) => assert!(pending.remove(call), "timer {call} is not set: {log:?}"),
            _ => {}
        }
    }
    pending
}

/// Returns the log in the state after `len` entries.
fn view(log: &[Entry], len: usize) -> &[Entry] {
    let is_close = |entry: &Entry| matches!(entry, Entry::Call(_, Order::Close));
    log[..len].rsplit(is_close).next().unwrap()
}

/// Gives each call its earliest point in the log: 2n for entry n, and 2n + 1 for a query after it.
fn check_order(mut calls: Vec<&Call>, log: &[Entry]) {
    calls.sort_by_key(|call| call.begun);
    let mut answered: Vec<(u64, usize)> = Vec::new();
    for call in calls {
        let earlier = answered.iter().filter(|(ended, _)| *ended < call.begun);
        let floor = earlier.map(|(_, point)| *point).max().unwrap_or(0);
        let is_own =
            |len: &usize| matches!(log[len - 1], Entry::Call(number, _) if number == call.number);
        let own = Vec::from_iter((1..=log.len()).filter(is_own));
        let point = match (&call.answer, &own[..]) {
            (Answer::NotApplied | Answer::Unknown, []) => continue,
            (Answer::Log(seen), []) if call.is_query => {
                let len = (floor / 2..=log.len()).find(|len| view(log, *len) == seen);
                2 * len.unwrap_or_else(|| panic!("stale or never stored: {call:?} in {log:?}")) + 1
            }
            (Answer::Log(seen), &[len]) => {
                let stored = [view(log, len - 1), &log[len - 1..len]].concat();
                assert_eq!(*seen, stored, "the reply differs from what is stored");
                2 * len
            }
            (Answer::Unknown, &[len]) => 2 * len,
            _ => panic!("applied {} times: {call:?} in {log:?}", own.len()),
        };
        assert!(
            point >= floor,
            "before a call that had ended: {call:?} in {log:?}"
        );
        if let Answer::Log(_) = call.answer {
            answered.push((call.ended, point));
        }
    }
}
