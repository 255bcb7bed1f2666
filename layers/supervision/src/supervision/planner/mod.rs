//! The decisions of a supervisor, as a pure state machine: an event goes in, and a plan comes out,
//! which is a list of actions in their order.
//!
//! The planner has no clock, no threads and no randomness. The time comes with each event, and the
//! engine waits for the end of each action before it begins the next. The semantics are those of
//! Erlang/OTP's `supervisor` (checked against OTP 25), and of backoff, which OTP does not have. The
//! documentation of `#[supervisor]` names the intended differences.

#[cfg(test)]
mod budget_tests;
pub(crate) mod commands;
#[cfg(test)]
pub(crate) mod model;
pub(crate) mod one_child;
#[cfg(test)]
pub(crate) mod schedules;

use std::collections::VecDeque;
use std::mem::take;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::{Backoff, ExitKind};

use crate::children::options::{AutoShutdown, Restart, Strategy};
use crate::children::record::{ALL_KEYS, Key};
use crate::supervision::plan::{Action, ChildRules, CommandError, Cost, Down, Event, Rules};

pub(crate) struct Planner {
    rules: Rules,
    /// The restart budget that all children share, unless there are `worker_budgets`.
    intensity: RestartIntensity,
    /// The budgets of a pool that has one for each worker. A worker gets its entry at its first
    /// restart, so a pool without crashes needs no memory for them.
    pub(crate) worker_budgets: Option<OrderedMap<Key, RestartIntensity>>,
    pub(crate) children: OrderedMap<Key, Child>,
    /// The purpose of the plan that is carried out.
    pub(crate) purpose: Purpose,
    /// The number of significant children that are not stopped.
    pub(crate) significant: usize,
    /// The children that the last plan starts.
    pub(crate) starts: Vec<Key>,
    /// The number of retries that there have been.
    tokens: u64,
    down: bool,
    /// True if a significant child has exited without ending the supervisor. If another significant child was only
    /// being added, and its start fails, the automatic shutdown must be decided again.
    has_continued: bool,
    /// The time of the last event.
    pub(crate) now: Duration,
    /// The plan that is being made.
    plan: Vec<Action>,
}

/// The fields of the planner that belong to an interrupted plan.
pub(crate) struct Unfinished {
    purpose: Purpose,
    starts: Vec<Key>,
}

pub(crate) struct Child {
    pub(crate) rules: ChildRules,
    /// Its own backoff, if its factory has set one.
    pub(crate) backoff: Option<Arc<Backoff>>,
    state: State,
    /// The number of the last start.
    pub(crate) start: u64,
    /// The token of the last retry.
    token: u64,
    /// The number of restarts in a row.
    attempts: u32,
    /// The time of the last start.
    pub(crate) since: Duration,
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
    /// A command that adds children up to this key, which are forgotten if they do not start.
    Add {
        to: Key,
    },
    /// Another command.
    Command,
}

impl Planner {
    pub(crate) fn new(rules: Rules) -> Planner {
        Planner {
            intensity: RestartIntensity::new(rules.max_restarts, rules.within),
            worker_budgets: None,
            rules,
            children: OrderedMap::new(),
            significant: 0,
            purpose: Purpose::First,
            starts: Vec::new(),
            tokens: 0,
            down: false,
            has_continued: false,
            now: Duration::ZERO,
            plan: Vec::new(),
        }
    }

    /// Returns a planner that counts the restarts of each child separately.
    pub(crate) fn with_budget_per_worker(rules: Rules) -> Planner {
        Planner {
            worker_budgets: Some(OrderedMap::new()),
            ..Planner::new(rules)
        }
    }

    /// Adds a stopped child. Its starts are numbered after `start`, which was its last under an
    /// earlier planner. So no two starts of a child have one number, and late reports are told apart.
    pub(crate) fn add(&mut self, key: Key, rules: ChildRules, start: u64) {
        let child = Child {
            rules,
            backoff: None,
            state: State::Stopped,
            start,
            token: 0,
            attempts: 0,
            since: Duration::ZERO,
        };
        self.children.insert(key, child);
    }

    /// Returns the plan that follows from `event`. All of it is carried out
    /// before the next event. If a start fails, that is the next event.
    pub(crate) fn handle(&mut self, event: Event, now: Duration) -> Vec<Action> {
        if self.down {
            return Vec::new();
        }
        self.now = now;
        self.has_continued &= self.significant > 0;
        let starts = take(&mut self.starts);
        match event {
            Event::Start => {
                self.purpose = Purpose::First;
                self.start(ALL_KEYS);
                self.push(Action::Up);
            }
            Event::StartFailed(child) => self.start_failed(child, &starts),
            Event::LoneStartFailed { child, was_added } => {
                self.purpose = if was_added {
                    Purpose::Add { to: child + 1 }
                } else {
                    Purpose::Restarts
                };
                let significant = self.significant;
                self.start_failed(child, &[]);
                if was_added && self.has_continued && self.significant < significant {
                    self.auto_shutdown(child);
                }
            }
            Event::Exited {
                child,
                start,
                kind,
                cost,
            } => self.exited(child, start, kind, cost),
            Event::Due { child, token } => self.due(child, token),
            Event::Add { child, rules } => self.command_add(child..child + 1, rules),
            Event::AddAll { from, to, rules } => self.command_add(from..to, rules),
            Event::RemoveFrom(child) => self.command_remove_from(child),
            Event::Restart(child) => self.command_restart(child),
            Event::Renew { child, start } => self.command_renew(child, start),
            Event::Terminate(child) => self.command_terminate(child),
            Event::Delete(child) => self.command_delete(child),
        }
        self.down = matches!(self.plan.last(), Some(Action::Down(_)));
        take(&mut self.plan)
    }

    pub(crate) fn push(&mut self, action: Action) {
        self.plan.push(action);
    }

    // ---- ends

    fn exited(&mut self, key: Key, start: u64, kind: ExitKind, cost: Cost) {
        let Some(child) = self.children.get_mut(&key) else {
            return;
        };
        if !child.runs(start) {
            // The child was stopped or started again meanwhile.
            return;
        }
        let rules = child.rules;
        if rules.restart.is_after(kind) {
            return self.restart(key, cost);
        }
        // A transient child can be started by a command. A dynamic one is forgotten, as that of a
        // `simple_one_for_one` supervisor is.
        if rules.restart == Restart::Transient && !rules.is_dynamic() {
            child.set(State::Stopped, &mut self.significant);
            self.push(Action::Release(key));
        } else {
            self.remove(key);
        }
        if rules.significant {
            self.auto_shutdown(key);
        }
    }

    /// Ends the supervisor after the end of a significant child, if its rules say so.
    fn auto_shutdown(&mut self, ended: Key) {
        let ends = match self.rules.auto_shutdown {
            AutoShutdown::Never => false,
            AutoShutdown::AnySignificant => true,
            AutoShutdown::AllSignificant => self.significant == 0,
        };
        self.has_continued = !ends;
        if ends {
            self.push(Action::Down(Down::AutoShutdown(ended)));
        }
    }

    // ---- restarts

    /// Restarts a child that has ended, with its group: at once, or after a delay.
    fn restart(&mut self, key: Key, cost: Cost) {
        if cost == Cost::Charged && !self.charge(key) {
            return self.give_up(key);
        }
        self.stop_group(key);
        match self.backoff_of(key).filter(|_| cost != Cost::Orderly) {
            None => self.start_group(key),
            backoff => self.retry(key, backoff),
        }
    }

    pub(crate) fn backoff_of(&self, key: Key) -> Option<Backoff> {
        let own = self.children.get(&key).and_then(|it| it.backoff.as_deref());
        own.copied().or(self.rules.backoff)
    }

    /// Counts a restart against the budget of a child. Returns false if it is one too many.
    #[must_use]
    fn charge(&mut self, key: Key) -> bool {
        let unused = || RestartIntensity::new(self.rules.max_restarts, self.rules.within);
        let budget = match &mut self.worker_budgets {
            Some(budgets) => budgets.get_or_insert_with(key, unused),
            None => &mut self.intensity,
        };
        budget.charge(self.now)
    }

    fn give_up(&mut self, key: Key) {
        self.set(key, State::Stopped);
        self.push(Action::Down(Down::GaveUp(key)));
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
        let charged = backoff.is_some();
        child.set(State::Restarting { charged }, &mut self.significant);
        self.push(Action::Retry {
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
            if !charged && !self.charge(key) {
                return self.give_up(key);
            }
            self.stop_group(key);
            self.start_group(key);
        }
    }

    /// Returns the keys of the children that are restarted with this one.
    fn group(&self, key: Key) -> Range<Key> {
        match self.rules.strategy {
            Strategy::OneForOne => key..key + 1,
            Strategy::OneForAll => ALL_KEYS,
            Strategy::RestForOne => key..Key::MAX,
        }
    }

    /// Stops the group of a child that has ended. Temporary children are forgotten.
    fn stop_group(&mut self, ended: Key) {
        self.set(ended, State::Stopped);
        // The last child stops first, together with those before it that are of its kind.
        let (mut keys, mut batch) = (self.group(ended), None::<(ChildRules, Vec<Key>)>);
        while let Some((key, child)) = self.children.next_back_in(&mut keys) {
            let rules = child.rules;
            let before = child.set(State::Stopped, &mut self.significant);
            let complete = batch.take_if(|(others, _)| !stop_together(*others, rules));
            self.stop_batch(complete);
            if before == State::Running {
                batch.get_or_insert((rules, Vec::new())).1.push(key);
            } else if rules.restart == Restart::Temporary {
                self.forget(key);
            }
        }
        self.stop_batch(batch);
    }

    fn stop_batch(&mut self, batch: Option<(ChildRules, Vec<Key>)>) {
        let Some((rules, children)) = batch else {
            return;
        };
        let keep = rules.restart != Restart::Temporary;
        let temporary = if keep { Vec::new() } else { children.clone() };
        self.push(Action::Stop { children, keep });
        temporary.into_iter().for_each(|key| self.remove(key));
    }

    /// Starts the group of a child, also the children in it that had ended earlier.
    fn start_group(&mut self, key: Key) {
        self.purpose = Purpose::Restarts;
        self.start(self.group(key));
    }

    // ---- starts

    /// Starts children that are stopped, the first one first.
    pub(crate) fn start(&mut self, mut keys: Range<Key>) {
        while let Some((key, child)) = self.children.next_in(&mut keys) {
            child.set(State::Running, &mut self.significant);
            child.start += 1;
            child.since = self.now;
            self.starts.push(key);
            self.plan.push(Action::Start {
                child: key,
                start: child.start,
            });
        }
    }

    /// Handles a start that failed. The children that were to start after it, of the `starts` of its
    /// plan, are not started either.
    fn start_failed(&mut self, key: Key, starts: &[Key]) {
        self.set(key, State::Stopped);
        for later in starts.iter().skip_while(|start| **start != key) {
            self.set(*later, State::Stopped);
        }
        match self.purpose {
            Purpose::First => self.push(Action::Down(Down::StartFailed(key))),
            Purpose::Add { to } => {
                self.remove_all(key..to);
                self.push(Action::Answer(Err(CommandError::StartFailed)));
            }
            Purpose::Command => {
                self.push(Action::Release(key));
                self.push(Action::Answer(Err(CommandError::StartFailed)));
            }
            Purpose::Restarts => match self.backoff_of(key) {
                Some(_) => self.restart(key, Cost::Charged),
                None => self.retry(key, None),
            },
        }
    }

    /// Returns the number of the child's start, if that is a part of the supervisor's own start.
    pub(crate) fn first_start(&self, key: Key) -> Option<u64> {
        let is_first = matches!(self.purpose, Purpose::First);
        Some(self.children.get(&key).filter(|_| is_first)?.start)
    }

    /// Forgets children that have ended, the last one first, and has the engine forget them.
    fn remove_all(&mut self, mut keys: Range<Key>) {
        while let Some((key, _)) = self.children.next_back_in(&mut keys) {
            self.remove(key);
        }
    }

    fn remove(&mut self, key: Key) {
        self.forget(key);
        self.push(Action::Forget(key));
    }

    pub(crate) fn forget(&mut self, key: Key) {
        if let Some(mut child) = self.children.remove(&key) {
            child.set(State::Stopped, &mut self.significant);
        }
        if let Some(budgets) = &mut self.worker_budgets {
            budgets.remove(&key);
        }
    }

    /// Returns true if the current plan starts one child that no other is ordered after: a new one, or one that
    /// is restarted without a group.
    pub(crate) fn starts_one_child(&self) -> bool {
        match self.purpose {
            Purpose::Add { .. } => true,
            Purpose::Restarts => self.rules.strategy == Strategy::OneForOne,
            Purpose::First | Purpose::Command => false,
        }
    }

    pub(crate) fn is_restarting(&self) -> bool {
        matches!(self.purpose, Purpose::Restarts)
    }

    /// Takes what the planner knows of the current plan, so that another event can be handled before its end.
    pub(crate) fn take_unfinished(&mut self) -> Unfinished {
        Unfinished {
            purpose: self.purpose,
            starts: take(&mut self.starts),
        }
    }

    pub(crate) fn restore(&mut self, plan: Unfinished) {
        (self.purpose, self.starts) = (plan.purpose, plan.starts);
    }

    /// Returns true if a child runs with this start. Once that start is over, it never does again.
    pub(crate) fn runs(&self, key: Key, start: u64) -> bool {
        self.children
            .get(&key)
            .is_some_and(|child| child.runs(start))
    }

    /// Returns the times of the restarts that counted for the intensity at the last restart.
    pub(crate) fn restart_times(&self) -> &VecDeque<Duration> {
        &self.intensity.restarts
    }

    /// Returns the same for one worker. None unless it has its own budget, and was restarted.
    pub(crate) fn worker_restart_times(&self, key: Key) -> Option<&VecDeque<Duration>> {
        Some(&self.worker_budgets.as_ref()?.get(&key)?.restarts)
    }

    pub(crate) fn state(&self, key: Key) -> Option<State> {
        self.children.get(&key).map(|child| child.state)
    }

    pub(crate) fn set(&mut self, key: Key, state: State) {
        if let Some(child) = self.children.get_mut(&key) {
            child.set(state, &mut self.significant);
        }
    }
}

fn stop_together(one: ChildRules, other: ChildRules) -> bool {
    one.kind.is_some() && one.kind == other.kind && one.restart == other.restart
}

/// The times of the restarts in the last `within`, of which `most` are allowed. Both ends of the
/// window belong to it, as in OTP's `supervisor:add_restart/1`.
pub(crate) struct RestartIntensity {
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
    fn runs(&self, start: u64) -> bool {
        self.state == State::Running && self.start == start
    }

    /// Changes the state, and with it the planner's count of `significant` children. Returns the
    /// state before.
    pub(crate) fn set(&mut self, state: State, significant: &mut usize) -> State {
        if self.rules.significant {
            *significant += usize::from(state != State::Stopped);
            *significant -= usize::from(self.state != State::Stopped);
        }
        std::mem::replace(&mut self.state, state)
    }
}

#[cfg(test)]
mod tests;
