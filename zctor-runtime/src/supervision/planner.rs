//! The decisions of a supervisor, as a pure state machine: an event goes in, and a plan comes out,
//! which is a list of actions in their order.
//!
//! The planner has no clock, no threads and no randomness. The time comes with each event, and the
//! engine waits for the end of each action before it begins the next. The semantics are those of
//! Erlang/OTP's `supervisor` (checked against OTP 25), and of backoff, which OTP does not have. The
//! documentation of `#[supervisor]` names the intended differences.

use std::collections::VecDeque;
use std::time::Duration;

use crate::children::options::{AutoShutdown, Restart, Strategy};
use crate::children::record::Key;
use crate::exit::ExitKind;
use crate::resilience::backoff::Backoff;
use crate::supervision::plan::{Action, ChildRules, Down, Event, Refused, Rules};
use crate::util::ordered_map::OrderedMap;

pub(crate) struct Planner {
    rules: Rules,
    intensity: RestartIntensity,
    pub(crate) children: OrderedMap<Key, Child>,
    /// The purpose of the plan that is carried out.
    pub(crate) purpose: Purpose,
    /// The children that this plan starts.
    starts: Vec<Key>,
    /// The number of retries that there have been.
    tokens: u64,
    down: bool,
    /// The time of the event that is handled, and the plan that follows from it.
    now: Duration,
    pub(crate) plan: Vec<Action>,
}

pub(crate) struct Child {
    pub(crate) rules: ChildRules,
    pub(crate) state: State,
    /// The number of the last start.
    pub(crate) start: u64,
    /// The token of the last retry.
    token: u64,
    /// The number of restarts in a row.
    attempts: u32,
    /// The time of the last start.
    since: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    Running,
    /// A retry is to come. If it is `charged`, it counts for the restart intensity already.
    Restarting {
        charged: bool,
    },
    Stopped,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose {
    /// The first start of all children.
    First,
    Restarts,
    /// A command that adds children, which are forgotten if they do not start.
    Add,
    /// Another command.
    Command,
}

impl Planner {
    pub(crate) fn new(rules: Rules, all: impl Iterator<Item = (Key, ChildRules)>) -> Planner {
        let mut children = OrderedMap::new();
        for (key, rules) in all {
            children.insert(key, Child::new(rules));
        }
        Planner {
            intensity: RestartIntensity::new(rules.max_restarts, rules.within),
            rules,
            children,
            purpose: Purpose::First,
            starts: Vec::new(),
            tokens: 0,
            down: false,
            now: Duration::ZERO,
            plan: Vec::new(),
        }
    }

    /// Numbers the next start of a child after this one, which was its last under an earlier
    /// planner. So no two starts of a child have one number, and late reports are told apart.
    pub(crate) fn count_from(&mut self, key: Key, start: u64) {
        if let Some(child) = self.children.get_mut(&key) {
            child.start = start;
        }
    }

    /// Returns the plan that follows from `event`. It is carried out before the next event. If one
    /// of its starts fails, that is the next event.
    pub(crate) fn handle(&mut self, event: Event, now: Duration) -> Vec<Action> {
        if self.down {
            return Vec::new();
        }
        self.now = now;
        match event {
            Event::Start => {
                self.purpose = Purpose::First;
                let all = self.children.keys();
                self.start(&all);
                self.plan.push(Action::Up);
            }
            Event::StartFailed(child) => self.start_failed(child),
            Event::Exited { child, start, kind } => self.exited(child, start, kind),
            Event::Due { child, token } => self.due(child, token),
            Event::Add { child, rules } => self.command_add(&[child], rules),
            Event::AddAll { from, to, rules } => {
                let children: Vec<Key> = (from..to).collect();
                self.command_add(&children, rules);
            }
            Event::RemoveFrom(child) => self.command_remove_from(child),
            Event::Restart(child) => self.command_restart(child),
            Event::Renew { child, start } => self.command_renew(child, start),
            Event::Terminate(child) => self.command_terminate(child),
            Event::Delete(child) => self.command_delete(child),
        }
        self.down = matches!(self.plan.last(), Some(Action::Down(_)));
        std::mem::take(&mut self.plan)
    }

    // ---- ends

    fn exited(&mut self, key: Key, start: u64, kind: ExitKind) {
        let Some(child) = self.children.get_mut(&key) else {
            return;
        };
        if child.state != State::Running || child.start != start {
            // The child was stopped or started again meanwhile.
            return;
        }
        let rules = child.rules;
        if rules.restart.is_after(kind) {
            return self.restart(key);
        }
        // A transient child can be started by a command. A dynamic one is forgotten, as that of a
        // `simple_one_for_one` supervisor is.
        if rules.restart == Restart::Transient && rules.kind.is_none() {
            child.state = State::Stopped;
            self.plan.push(Action::Release(key));
        } else {
            self.children.remove(&key);
            self.plan.push(Action::Forget(key));
        }
        if rules.significant {
            self.auto_shutdown(key);
        }
    }

    /// Ends the supervisor after the end of a significant child, if its rules say so.
    fn auto_shutdown(&mut self, ended: Key) {
        let is_left = |child: &Child| child.rules.significant && child.state != State::Stopped;
        let ends = match self.rules.auto_shutdown {
            AutoShutdown::Never => false,
            AutoShutdown::AnySignificant => true,
            AutoShutdown::AllSignificant => !self.children.iter().any(|(_, child)| is_left(child)),
        };
        if ends {
            self.plan.push(Action::Down(Down::AutoShutdown(ended)));
        }
    }

    // ---- restarts

    /// Restarts a child that has ended, with its group: at once, or after a delay.
    fn restart(&mut self, key: Key) {
        if !self.intensity.charge(self.now) {
            return self.give_up(key);
        }
        self.stop_group(key);
        match self.rules.backoff {
            None => self.start_group(key),
            backoff => self.retry(key, backoff),
        }
    }

    fn give_up(&mut self, key: Key) {
        self.set(key, State::Stopped);
        self.plan.push(Action::Down(Down::GaveUp(key)));
    }

    /// Retries a restart that is charged already after its backoff. Without one it is retried after
    /// the events that wait already, as OTP does, and charged then.
    fn retry(&mut self, key: Key, backoff: Option<Backoff>) {
        self.tokens += 1;
        let Some(child) = self.children.get_mut(&key) else {
            return;
        };
        let attempt = backoff.map(|backoff| {
            if self.now.saturating_sub(child.since) > backoff.max {
                child.attempts = 0;
            }
            let attempt = child.attempts;
            child.attempts = attempt.saturating_add(1);
            attempt
        });
        child.token = self.tokens;
        child.state = State::Restarting {
            charged: backoff.is_some(),
        };
        self.plan.push(Action::Retry {
            child: key,
            token: self.tokens,
            attempt,
        });
    }

    fn due(&mut self, key: Key, token: u64) {
        if let Some(child) = self.children.get(&key)
            && let State::Restarting { charged } = child.state
            && child.token == token
        {
            if !charged && !self.intensity.charge(self.now) {
                return self.give_up(key);
            }
            self.stop_group(key);
            self.start_group(key);
        }
    }

    /// Returns the children that are restarted with this one, in the order of their starts.
    fn group(&self, key: Key) -> Vec<Key> {
        match self.rules.strategy {
            Strategy::OneForOne => vec![key],
            Strategy::OneForAll => self.children.keys(),
            Strategy::RestForOne => self.children.keys_from(key),
        }
    }

    /// Stops the group of a child that has ended, the last one first. Temporary children are
    /// forgotten.
    fn stop_group(&mut self, key: Key) {
        self.set(key, State::Stopped);
        let mut running = Vec::new();
        for key in self.group(key).into_iter().rev() {
            let Some(child) = self.children.get_mut(&key) else {
                continue;
            };
            let (rules, state) = (child.rules, child.state);
            child.state = State::Stopped;
            if rules.restart == Restart::Temporary {
                self.children.remove(&key);
            }
            if state == State::Running {
                running.push((key, rules));
            }
        }
        let together = |(_, a): &(Key, ChildRules), (_, b): &(Key, ChildRules)| {
            a.kind.is_some() && a.kind == b.kind && a.restart == b.restart
        };
        for batch in running.chunk_by(together) {
            let keep = batch[0].1.restart != Restart::Temporary;
            let keys = || batch.iter().map(|(key, _)| *key);
            let children = keys().collect();
            self.plan.push(Action::Stop { children, keep });
            if !keep {
                self.plan.extend(keys().map(Action::Forget));
            }
        }
    }

    /// Starts the group of a child, also the children in it that had ended earlier.
    fn start_group(&mut self, key: Key) {
        self.purpose = Purpose::Restarts;
        let group = self.group(key);
        self.start(&group);
    }

    // ---- starts

    pub(crate) fn start(&mut self, keys: &[Key]) {
        self.starts = keys.to_vec();
        for key in keys {
            if let Some(child) = self.children.get_mut(key) {
                child.state = State::Running;
                child.start += 1;
                child.since = self.now;
                self.plan.push(Action::Start {
                    child: *key,
                    start: child.start,
                });
            }
        }
    }

    /// Handles a start that failed. The children that were to start after it are not started
    /// either.
    fn start_failed(&mut self, key: Key) {
        let mut failed = std::mem::take(&mut self.starts);
        let place = failed.iter().position(|start| *start == key);
        failed.drain(..place.unwrap_or(failed.len()));
        self.set(key, State::Stopped);
        for key in &failed {
            self.set(*key, State::Stopped);
        }
        match self.purpose {
            Purpose::First => self.plan.push(Action::Down(Down::StartFailed(key))),
            Purpose::Add => {
                for key in failed.iter().rev() {
                    self.children.remove(key);
                    self.plan.push(Action::Forget(*key));
                }
                self.plan.push(Action::Answer(Err(Refused::StartFailed)));
            }
            Purpose::Command => {
                self.plan.push(Action::Release(key));
                self.plan.push(Action::Answer(Err(Refused::StartFailed)));
            }
            Purpose::Restarts => match self.rules.backoff {
                Some(_) => self.restart(key),
                None => self.retry(key, None),
            },
        }
    }

    pub(crate) fn forget(&mut self, key: Key) {
        self.children.remove(&key);
    }

    /// Returns the times of the restarts that counted for the intensity at the last restart.
    pub(crate) fn restart_times(&self) -> &VecDeque<Duration> {
        &self.intensity.restarts
    }

    pub(crate) fn state(&self, key: Key) -> Option<State> {
        self.children.get(&key).map(|child| child.state)
    }

    fn set(&mut self, key: Key, state: State) {
        if let Some(child) = self.children.get_mut(&key) {
            child.state = state;
        }
    }
}

/// The times of the restarts in the last `within`, of which `most` are allowed. Both ends of the
/// window belong to it, as in OTP's `supervisor:add_restart/1`.
struct RestartIntensity {
    most: usize,
    within: Duration,
    restarts: VecDeque<Duration>,
}

impl RestartIntensity {
    fn new(most: u32, within: Duration) -> RestartIntensity {
        RestartIntensity {
            most: most as usize,
            within,
            restarts: VecDeque::new(),
        }
    }

    /// Counts a restart at `now`. Returns false if it is one too many.
    #[must_use]
    fn charge(&mut self, now: Duration) -> bool {
        let old = |then: &Duration| then.saturating_add(self.within) < now;
        while self.restarts.front().is_some_and(old) {
            self.restarts.pop_front();
        }
        self.restarts.push_back(now);
        self.restarts.len() <= self.most
    }
}

impl Child {
    pub(crate) fn new(rules: ChildRules) -> Child {
        Child {
            rules,
            state: State::Stopped,
            start: 0,
            token: 0,
            attempts: 0,
            since: Duration::ZERO,
        }
    }
}

#[cfg(test)]
#[path = "planner_tests.rs"]
mod tests;
