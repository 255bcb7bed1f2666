//! Compares a record with the rules of `internals/promises.md`.
//! It knows nothing of how zctor keeps them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::time::Duration;

use zctor::{ActorId, AskError};

use crate::history::{History, Step};
use crate::ledger::{Call, Run, Seen, Verdict};
use crate::places::Where;
use crate::programs::{BURST, CAPACITY, FAILURES, INTERVAL, Message, RECOVERY, SLOW};
use crate::run::Record;

/// The time in which another node learns that a caller has left. A relay looks every 20 ms.
const NOTICE: Duration = Duration::from_millis(23);

#[derive(Debug)]
pub struct Fault {
    pub rule: &'static str,
    pub seen: String,
}

impl Fault {
    pub fn new(rule: &'static str, seen: impl Debug) -> Fault {
        let seen = format!("{seen:?}");
        Fault { rule, seen }
    }
}

struct Judge<'a> {
    history: &'a History,
    record: &'a Record,
    calls: &'a [Call],
    faults: Vec<Fault>,
}

/// Returns the faults by the rules that need no exact times.
pub fn at_any_speed(history: &History, record: &Record) -> Vec<Fault> {
    let mut judge = Judge::new(history, record);
    judge.ends();
    judge.counts();
    judge.stop();
    judge.faults
}

pub fn in_virtual_time(history: &History, record: &Record) -> Vec<Fault> {
    let mut judge = Judge::new(history, record);
    judge.faults = at_any_speed(history, record);
    judge.waiting();
    judge.callers_who_left();
    judge.progress();
    judge.breakers();
    match history.place.is_remote() {
        true => judge.losses(),
        // A remote child's limit admits a window ahead, or each permit would cost a round trip.
        false => judge.backlogs(),
    }
    judge.limits();
    judge.places();
    judge.faults
}

impl Call {
    fn seen(&self) -> &Seen {
        &self.end.as_ref().expect("each caller has ended").1
    }

    fn is_forward(&self) -> bool {
        matches!(self.message, Message::Forwarded | Message::Transferred)
    }

    /// Returns the time at which the caller of an ask has stopped waiting.
    fn left(&self) -> Option<Duration> {
        let has_left = matches!(
            self.seen(),
            Seen::Left | Seen::Answered(Err(AskError::Timeout { .. }))
        );
        let (at, _) = self.end.as_ref()?;
        (has_left && self.message.is_ask()).then_some(*at)
    }
}

impl<'a> Judge<'a> {
    fn new(history: &'a History, record: &'a Record) -> Judge<'a> {
        Judge {
            history,
            record,
            calls: &record.entries.calls,
            faults: Vec::new(),
        }
    }

    fn expect(&mut self, holds: bool, rule: &'static str, seen: impl Debug) {
        if !holds && !self.faults.iter().any(|fault| fault.rule == rule) {
            self.faults.push(Fault::new(rule, seen));
        }
    }

    fn count(&self, is: impl Fn(&Call) -> bool) -> u64 {
        self.calls.iter().filter(|call| is(call)).count() as u64
    }

    fn has(&self, message: Message) -> bool {
        self.count(|call| call.message == message) > 0
    }

    /// Returns the time that a fact takes to reach the actor from its supervisor's node.
    fn notice(&self) -> Duration {
        match self.history.place.is_remote() {
            true => NOTICE,
            false => Duration::ZERO,
        }
    }

    /// Returns true if an actor on a lost node may have handled messages that are counted as lost.
    fn abandons_an_actor(&self) -> bool {
        self.history.losses() > 0
    }

    /// Returns true if no actor was killed or has crashed, and the shutdown has reported no loss.
    fn is_peaceful(&self) -> bool {
        let kills = self.history.count(|step| matches!(step, Step::Kill(_)));
        kills + self.history.losses() + self.record.entries.panics == 0
            && !self.record.shutdown_failed
            && !self.record.has_given_up
    }

    /// Returns the starts of handlers for a message, by actor and in order. A batch is there once.
    fn runs(&self, message: Message) -> Vec<Vec<(Run, &'a Call)>> {
        let mut actors: BTreeMap<(Option<ActorId>, u8), BTreeMap<usize, _>> = BTreeMap::new();
        for call in self.calls.iter().filter(|call| call.message == message) {
            for run in &call.runs {
                let runs =
                    actors.entry((run.key.is_none().then_some(run.actor), run.key.unwrap_or(0)));
                runs.or_default().entry(run.number).or_insert((*run, call));
            }
        }
        actors
            .into_values()
            .map(|runs| runs.into_values().collect())
            .collect()
    }

    fn ends(&mut self) {
        for call in self.calls {
            self.expect(
                call.runs.len() <= call.attempts,
                "1: a message is handled at most once",
                call,
            );
            let is_true = match call.seen() {
                Seen::Answered(Ok(id) | Err(AskError::Failed(id))) => {
                    *id == call.job.id && !call.runs.is_empty()
                }
                Seen::Answered(Err(error)) => error.may_have_been_handled() || call.runs.is_empty(),
                Seen::Refused | Seen::Ignored => call.runs.is_empty(),
                Seen::Queued | Seen::Left => true,
            };
            self.expect(is_true, "1: a caller gets the true cause", call);
        }
    }

    fn counts(&mut self) {
        let (entries, metrics) = (&self.record.entries, &self.record.metrics);
        if metrics.is_empty() {
            return;
        }
        let sum = |of: fn(&zctor::observe::MessageMetrics) -> u64| {
            metrics
                .iter()
                .flat_map(|it| &it.messages)
                .map(of)
                .sum::<u64>()
        };
        let returned = metrics.iter().map(|it| it.returned).sum::<u64>();
        let (handled, skipped, failed) = (
            sum(|it| it.handled),
            sum(|it| it.skipped),
            sum(|it| it.failed),
        );
        let dropped = metrics.iter().map(|it| it.dropped).sum::<u64>() + sum(|it| it.replaced);
        let runs =
            self.calls.iter().map(|call| call.runs.len()).sum::<usize>() + entries.own_messages;
        self.expect(
            handled - skipped == runs as u64,
            "1: each start of a handler is counted",
            (handled, skipped, runs),
        );

        // A panic in background work fails no message, and a forwarded reply may have lost its caller.
        let (errors, crashed) = (entries.errors as u64, entries.crashed as u64);
        let forwards = self.has(Message::Forwarded) || self.has(Message::Transferred);
        let least = crashed + if forwards { 0 } else { errors };
        let most = errors + crashed + self.count(|it| it.message == Message::Steps);
        self.expect(
            (least..=most).contains(&failed),
            "1: each error is counted, however it is replied",
            (failed, errors, crashed),
        );

        let ends = handled + dropped + returned;
        let least =
            self.count(|call| !matches!(call.seen(), Seen::Left)) + entries.own_messages as u64;
        self.expect(ends >= least, "1: each message has an end", (ends, least));
        let attempts = self
            .calls
            .iter()
            .map(|call| call.attempts as u64)
            .sum::<u64>();
        let has_own = [Message::Steps, Message::Feed, Message::Piped]
            .iter()
            .any(|it| self.has(*it));
        let most = attempts + entries.own_messages as u64;
        self.expect(
            has_own || self.abandons_an_actor() || ends <= most,
            "1: each message has one end",
            (ends, most),
        );

        if let Some(stats) = self
            .record
            .stats
            .filter(|_| matches!(self.history.place, Where::Alone | Where::Supervised))
        {
            // The metrics leave out the items of a stream that is read no further.
            let dropped = if self.has(Message::Feed) {
                stats.dropped()
            } else {
                dropped
            };
            let by_stats = [
                stats.handled(),
                stats.skipped(),
                stats.failed(),
                stats.dropped(),
                stats.returned(),
                stats.queued(),
            ];
            let by_metrics = [handled, skipped, failed, dropped, returned, 0];
            self.expect(
                by_stats == by_metrics,
                "1: `stats` and the metrics agree",
                (by_stats, by_metrics),
            );
        }
    }

    /// Checks the counts while messages wait.
    fn waiting(&mut self) {
        let simple = |call: &Call| {
            use Message::*;
            call.attempts == 1 && !matches!(call.message, Steps | Feed | Piped)
        };
        for (stats, at, made) in &self.record.samples {
            let calls = &self.calls[..*made];
            if !calls.iter().all(simple) {
                continue;
            }
            let ticks = at.as_millis() as u64 / 100;
            self.expect(
                stats.sent() <= *made as u64 + ticks,
                "1: a waiting message is counted once",
                (stats, at),
            );
            let stayed = calls
                .iter()
                .filter(|call| !matches!(call.seen(), Seen::Left))
                .count();
            // A sender that waits for capacity has not sent its message yet.
            let holds = stats.sent() >= stayed as u64 || self.history.program().is_bounded();
            self.expect(
                holds,
                "1: a message is counted wherever it waits",
                (stats, at),
            );
        }
        let stale = self.record.entries.stale_items;
        self.expect(stale == 0, "`#[latest]` applies to streams", stale);
    }

    /// Returns true if the first poll of the call has queued it, and no option can keep it from its handler.
    fn is_queued_unconditionally(&self, call: &Call) -> bool {
        let has_option = ["limit", "breaker", "timeout"]
            .iter()
            .any(|it| call.message.has(it));
        let may_be_held = self.has(Message::Close);
        let may_be_refused = self.history.program().is_bounded() || self.may_have_timed_out(call);
        !has_option && !may_be_held && !may_be_refused && call.attempts == 1
    }

    /// Returns true if a handler was still running when the enum's timeout for the call expired.
    fn may_have_timed_out(&self, call: &Call) -> bool {
        let deadline = call.sent + Duration::from_millis(500);
        let runs_then = |other: &Call| {
            (other.runs.iter())
                .any(|run| (run.began..=run.began + other.job.takes).contains(&deadline))
        };
        self.history.program().options.contains("500ms") && self.calls.iter().any(runs_then)
    }

    fn callers_who_left(&mut self) {
        // A node that is cut off does not learn that a caller has left.
        if self.history.losses() > 0 {
            return;
        }
        for call in self.calls {
            let Some(left) = call.left() else {
                continue;
            };
            let is_remote = self.history.place.is_remote();
            if is_remote || !matches!(call.seen(), Seen::Left) {
                let is_late = call.runs.iter().any(|run| run.began > left + self.notice());
                self.expect(
                    !is_late,
                    "2: an ask that has timed out, or is withdrawn from a node, is not handled",
                    call,
                );
            } else if self.is_queued_unconditionally(call) && self.is_peaceful() {
                self.expect(
                    call.runs.len() == 1,
                    "2: the ask of a caller who has left is handled",
                    call,
                );
            }
            let is_due = call.runs.iter().any(|run| !run.is_in_shutdown);
            if call.is_forward() && is_due && !self.record.shutdown_failed {
                self.expect(!call.forwarded.is_empty(), "2: a forwarded ask runs", call);
            }
        }
        let unfinished = self.count(|call| {
            call.message == Message::Transferred && call.forwarded.len() < call.runs.len()
        });
        let providers = self.record.entries.providers.iter();
        let refused: u64 = providers.map(|it| it.transfers.stats().returned()).sum();
        self.expect(
            unfinished == refused || self.record.shutdown_failed,
            "2: only the refusal of a stopped receiver prevents a transfer",
            (unfinished, refused),
        );
    }

    /// Checks that the note after the history is handled, unless its actor may have exited or is full.
    fn progress(&mut self) {
        let Some((probe, open_calls)) = self.record.probe else {
            return;
        };
        let stops = self.history.count(|step| matches!(step, Step::Stop(_)));
        let kills = self.history.count(|step| matches!(step, Step::Kill(_)));
        let may_be_gone = match self.history.place {
            Where::Alone => !self.is_peaceful() || stops > 0,
            // A key has a backoff after a crash.
            Where::Keyed => self.record.entries.panics > 0,
            // A supervisor that is giving up refuses the note before it has exited.
            _ => {
                let is_refused = matches!(self.calls[probe].seen(), Seen::Refused);
                let faults = self.record.entries.panics + kills + stops + self.history.losses();
                self.record.has_given_up || is_refused && faults > 3
            }
        };
        if !may_be_gone && open_calls < CAPACITY {
            let call = &self.calls[probe];
            let is_served = call
                .runs
                .iter()
                .any(|run| run.began < call.sent + 10 * INTERVAL);
            let rule = match self.is_peaceful() && stops == 0 {
                true => "2: a caller who has left frees its slot",
                false => "6: a slow start holds up no restart",
            };
            self.expect(is_served, rule, call);
        }
    }

    fn stop(&mut self) {
        if !self.is_peaceful() {
            return;
        }
        let entries = &self.record.entries;
        self.expect(
            self.record.crashes == 0,
            "3: a stop is no crash",
            self.record.crashes,
        );
        self.expect(
            entries.starts == entries.stops,
            "3: `on_stop` runs",
            (entries.starts, entries.stops),
        );
        for call in self.calls {
            let may_drop = self.history.program().drops() || call.message.has("latest");
            if matches!(call.seen(), Seen::Queued) && !may_drop {
                self.expect(
                    call.runs.len() == 1,
                    "3: a stop handles the accepted tells",
                    call,
                );
            }
            if matches!(call.message, Message::Spawned | Message::Piped)
                && call.attempts == 1
                && !call.runs.is_empty()
            {
                let is_cut = matches!(call.seen(), Seen::Answered(Err(AskError::Stopped { .. })));
                self.expect(!is_cut, "3: background work answers its callers", call);
            }
        }
    }

    /// Checks that the supervisor's node counts each tell that it has accepted, and that no handler has got.
    fn losses(&mut self) {
        let is_lost = |call: &Call| {
            matches!(call.seen(), Seen::Queued)
                && call.runs.is_empty()
                && !call.message.has("latest")
        };
        let (lost, counted) = (self.count(is_lost), self.record.metrics[0].dropped);
        self.expect(
            lost <= counted || self.history.program().drops(),
            "7: the supervisor's node counts what a crash costs",
            (lost, counted),
        );
        if let Some(stats) = self.record.stats.filter(|_| self.is_peaceful()) {
            let runs = self
                .calls
                .iter()
                .map(|call| call.runs.len() as u64)
                .sum::<u64>();
            self.expect(
                stats.handled() - stats.skipped() == runs && stats.queued() == 0,
                "7: a remote child counts its handlers like a local one",
                (stats, runs),
            );
        }
    }

    fn breakers(&mut self) {
        for message in [Message::Guarded, Message::Urgent, Message::Paced] {
            for runs in self.runs(message) {
                for row in runs.windows(FAILURES + 1) {
                    let (failures, [(next, call)]) = row.split_at(FAILURES) else {
                        continue;
                    };
                    // A key forgets failures that are longer ago than the recovery time.
                    let is_open = failures
                        .iter()
                        .all(|(_, call)| call.job.result == Verdict::Fails)
                        && next.began < failures[0].0.began + RECOVERY
                        && failures.last().is_some_and(|(run, call)| {
                            self.notice().is_zero()
                                || next.began > run.began + call.job.takes + NOTICE
                        })
                        && self.is_peaceful();
                    self.expect(
                        !is_open,
                        "4: an open breaker lets no queued ask through",
                        call,
                    );
                }
            }
        }
        if !matches!(self.history.place, Where::Alone | Where::Supervised) {
            return;
        }
        for (message, metrics) in &self.record.breakers {
            let calls = || self.calls.iter().filter(|call| call.message == *message);
            if *message == Message::Gathered && calls().all(|call| call.attempts == 1) {
                let numbers =
                    BTreeSet::from_iter(calls().flat_map(|call| &call.runs).map(|run| run.number));
                let unstarted = calls().filter(|call| call.runs.is_empty()).count();
                let most = (numbers.len() + unstarted) as u64;
                self.expect(
                    metrics.failed <= most,
                    "4: one failure of a batch counts once",
                    (metrics, most),
                );
            }
            if *message == Message::Guarded && metrics.opened == 0 && self.is_peaceful() {
                // A call is judged by its own duration, and not by its time in the mailbox.
                let is_slow = |call: &&Call| call.job.takes > SLOW && !call.runs.is_empty();
                let slow = calls().filter(is_slow).count() as u64;
                // An ask whose caller leaves it in the queue is judged then, by the silence of the service.
                let is_unstarted = |call: &&Call| {
                    let is_late = |run: &Run| call.left().is_some_and(|left| left <= run.began);
                    !is_slow(call) && call.runs.iter().all(is_late)
                };
                let unstarted = calls().filter(is_unstarted).count() as u64;
                self.expect(
                    (slow..=slow + unstarted).contains(&metrics.slow),
                    "4: a call is slow by its own duration, even without its caller",
                    (metrics, slow),
                );
            }
        }
    }

    fn limits(&mut self) {
        for message in Message::ALL
            .into_iter()
            .filter(|it| it.has("burst=2") && !it.has("batch"))
        {
            // One limit refills more slowly than its key becomes idle.
            let interval = if message.has("limit(2,") {
                50 * INTERVAL
            } else {
                INTERVAL
            };
            let permits = |time: Duration| (time.as_micros() / interval.as_micros()) as usize;
            if message.has("shared") {
                let mut all = self.runs(message).concat();
                all.sort_by_key(|(run, _)| run.began);
                for (index, (run, call)) in all.iter().enumerate() {
                    self.expect(
                        index < BURST + permits(run.began),
                        "4: a shared limit holds for all actors together",
                        call,
                    );
                }
            }
            for runs in self.runs(message) {
                for (index, (last, call)) in runs.iter().enumerate() {
                    let holds = index < BURST + permits(last.began);
                    self.expect(
                        holds,
                        "4: a limit lasts, whatever happens to the actor",
                        call,
                    );
                    for (from, (first, _)) in runs[..index].iter().enumerate() {
                        // After a stall, a burst that was admitted meets a full bucket.
                        let holds = index - from <= 2 * BURST + permits(last.began - first.began);
                        self.expect(
                            holds
                                || !message.has("overflow=wait")
                                || self.history.place.is_remote(),
                            "4: a stall saves up no permits",
                            call,
                        );
                    }
                }
            }
        }
    }

    /// Checks the tells that a waiting limit has admitted. The ledger does not know when an ask is admitted.
    fn backlogs(&mut self) {
        for message in [Message::Alarm, Message::Metered, Message::Mailed] {
            for runs in self.runs(message) {
                let admitted = |call: &Call| call.end.as_ref().map(|(at, _)| *at);
                for (_, call) in &runs {
                    let at = admitted(call);
                    let waits = |(run, other): &&(Run, &Call)| {
                        admitted(other) <= at && at < Some(run.began)
                    };
                    let unstarted = runs.iter().filter(waits).count();
                    self.expect(
                        unstarted <= BURST,
                        "4: at most `burst` admitted messages are unstarted",
                        call,
                    );
                }
            }
        }
    }

    fn places(&mut self) {
        let record = self.record;
        // A snapshot shows a worker that is moving as one that can serve.
        let moves = self.history.count(|step| matches!(step, Step::Suffer(..)));
        self.expect(
            record.bad_choices.is_empty() || moves > 0,
            "5: a pool chooses a worker that can serve",
            &record.bad_choices,
        );
        self.expect(
            record.uneven_choices.is_empty(),
            "5: a choice sees those before it",
            &record.uneven_choices,
        );

        let ends = self
            .history
            .count(|step| matches!(step, Step::Kill(_) | Step::Stop(_)));
        let faults = (ends + self.history.losses()) as u64
            + self.count(|call| call.job.result == Verdict::Panics && !call.runs.is_empty());
        self.expect(
            !record.has_given_up || faults > 3,
            "6: the retries of an ask, or the children of a node, are one fault",
            faults,
        );

        if self.history.place == Where::Keyed {
            let is_kept = record.published.iter().all(|(_, is_active)| *is_active);
            self.expect(
                is_kept,
                "7: a subscription outlasts the idle stop of its key",
                &record.published,
            );
        }
    }
}
