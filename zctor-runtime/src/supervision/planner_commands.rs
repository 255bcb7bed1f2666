//! The plans for commands: those of OTP, such as `start_child`, and the resizing of pools.

use crate::children::options::Restart;
use crate::children::record::Key;
use crate::supervision::plan::{Action, ChildRules, Refused};
use crate::supervision::planner::{Child, Planner, Purpose, State};

impl Planner {
    pub(crate) fn command_add(&mut self, keys: &[Key], rules: ChildRules) {
        self.purpose = Purpose::Add;
        for key in keys {
            self.children.insert(*key, Child::new(rules));
        }
        self.start(keys);
        self.plan.push(Action::Answer(Ok(())));
    }

    pub(crate) fn command_remove_from(&mut self, first: Key) {
        let gone = self.children.keys_from(first);
        let mut children = Vec::new();
        for key in &gone {
            match self.children.remove(key).map(|child| child.state) {
                Some(State::Running) => children.push(*key),
                Some(State::Restarting { .. }) => self.plan.push(Action::Release(*key)),
                Some(State::Stopped) | None => {}
            }
        }
        if !children.is_empty() {
            let keep = false;
            self.plan.push(Action::Stop { children, keep });
        }
        for key in gone.iter().rev() {
            self.plan.push(Action::Forget(*key));
        }
        self.plan.push(Action::Answer(Ok(())));
    }

    pub(crate) fn command_restart(&mut self, key: Key) {
        let answer = self.check_stopped(key);
        if answer.is_ok() {
            self.purpose = Purpose::Command;
            self.start(&[key]);
        }
        self.plan.push(Action::Answer(answer));
    }

    /// Restarts a running child without its group, a delay or a charge. A start that fails is
    /// retried and charged like that of any restart.
    pub(crate) fn command_renew(&mut self, key: Key, start: u64) {
        // Answered first, since a failed start drops the rest of the plan.
        self.plan.push(Action::Answer(Ok(())));
        let runs = |child: &Child| child.state == State::Running && child.start == start;
        if self.children.get(&key).is_some_and(runs) {
            self.plan.push(Action::Stop {
                children: vec![key],
                keep: true,
            });
            self.purpose = Purpose::Restarts;
            self.start(&[key]);
        }
    }

    pub(crate) fn command_delete(&mut self, key: Key) {
        let answer = self.check_stopped(key);
        if answer.is_ok() {
            self.children.remove(&key);
            self.plan.push(Action::Forget(key));
        }
        self.plan.push(Action::Answer(answer));
    }

    /// Returns an error unless the child is there and stopped.
    fn check_stopped(&self, key: Key) -> Result<(), Refused> {
        match self.state(key) {
            None => Err(Refused::NotFound),
            Some(State::Running) => Err(Refused::Running),
            Some(State::Restarting { .. }) => Err(Refused::Restarting),
            Some(State::Stopped) => Ok(()),
        }
    }

    pub(crate) fn command_terminate(&mut self, key: Key) {
        let Some(child) = self.children.get_mut(&key) else {
            self.plan.push(Action::Answer(Err(Refused::NotFound)));
            return;
        };
        let (rules, state) = (child.rules, child.state);
        child.state = State::Stopped;
        match state {
            State::Running => self.plan.push(Action::Stop {
                children: vec![key],
                keep: false,
            }),
            State::Restarting { .. } => self.plan.push(Action::Release(key)),
            State::Stopped => {}
        }
        if rules.restart == Restart::Temporary {
            self.children.remove(&key);
            self.plan.push(Action::Forget(key));
        }
        self.plan.push(Action::Answer(Ok(())));
    }
}
