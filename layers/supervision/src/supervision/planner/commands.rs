//! The plans for commands: those of OTP, such as `start_child`, and the resizing of pools.

use std::ops::Range;

use crate::children::options::Restart;
use crate::children::record::Key;
use crate::supervision::plan::{Action, ChildRules, CommandError};
use crate::supervision::planner::{Planner, Purpose, State};

impl Planner {
    pub(crate) fn command_add(&mut self, keys: Range<Key>, rules: ChildRules) {
        self.purpose = Purpose::Add { to: keys.end };
        keys.clone().for_each(|key| self.add(key, rules, 0));
        self.start(keys);
        self.push(Action::Answer(Ok(())));
    }

    pub(crate) fn command_remove_from(&mut self, first: Key) {
        let (mut keys, mut children) = (first..Key::MAX, Vec::new());
        while let Some((key, child)) = self.children.next_in(&mut keys) {
            match child.set(State::Stopped, &mut self.significant) {
                State::Running => children.push(key),
                State::Restarting { .. } => self.push(Action::Release(key)),
                State::Stopped => {}
            }
        }
        if !children.is_empty() {
            let keep = false;
            self.push(Action::Stop { children, keep });
        }
        self.remove_all(first..Key::MAX);
        self.push(Action::Answer(Ok(())));
    }

    pub(crate) fn command_restart(&mut self, key: Key) {
        let answer = self.check_stopped(key);
        if answer.is_ok() {
            self.purpose = Purpose::Command;
            self.start(key..key + 1);
        }
        self.push(Action::Answer(answer));
    }

    /// Restarts a running child without its group, a delay or a charge. A start that fails is
    /// retried and charged like that of any restart.
    pub(crate) fn command_renew(&mut self, key: Key, start: u64) {
        // Answered first, since a failed start drops the rest of the plan.
        self.push(Action::Answer(Ok(())));
        if self.runs(key, start) {
            self.push(Action::Stop {
                children: vec![key],
                keep: true,
            });
            self.purpose = Purpose::Restarts;
            self.start(key..key + 1);
        }
    }

    pub(crate) fn command_delete(&mut self, key: Key) {
        let answer = self.check_stopped(key);
        if answer.is_ok() {
            self.remove(key);
        }
        self.push(Action::Answer(answer));
    }

    /// Returns an error unless the child is there and stopped.
    fn check_stopped(&self, key: Key) -> Result<(), CommandError> {
        match self.state(key) {
            None => Err(CommandError::NotFound),
            Some(State::Running) => Err(CommandError::Running),
            Some(State::Restarting { .. }) => Err(CommandError::Restarting),
            Some(State::Stopped) => Ok(()),
        }
    }

    pub(crate) fn command_terminate(&mut self, key: Key) {
        let Some(child) = self.children.get_mut(&key) else {
            self.push(Action::Answer(Err(CommandError::NotFound)));
            return;
        };
        let rules = child.rules;
        match child.set(State::Stopped, &mut self.significant) {
            State::Running => self.push(Action::Stop {
                children: vec![key],
                keep: false,
            }),
            State::Restarting { .. } => self.push(Action::Release(key)),
            State::Stopped => {}
        }
        if rules.restart == Restart::Temporary {
            self.remove(key);
        }
        self.push(Action::Answer(Ok(())));
    }
}
