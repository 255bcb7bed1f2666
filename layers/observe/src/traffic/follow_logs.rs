//! The logs of followed messages.
//!
//! Each step has a [`Ticket`], which is held by its envelope, then by its handler and by the work
//! that the handler leaves behind. A log is done when its last ticket is dropped.

use std::any::Any;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor_executor::util::lock::lock;
use zctor_runtime::ActorLabel;
use zctor_runtime::internals::EventLog;

use crate::traffic::records::{Followed, Step};
use crate::traffic::sampler::mix;

#[derive(Default)]
pub(crate) struct FollowLogs {
    /// A Bloom filter of the names that logs wait for, so that other messages take no lock.
    wanted: AtomicU64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The last number of a log or a step.
    numbers: u64,
    logs: Vec<Log>,
}

#[derive(Default)]
struct Log {
    number: u64,
    protocol: Box<str>,
    message: Box<str>,
    /// In the order of their numbers. Empty while the log waits for its first message.
    entries: Vec<Entry>,
    tickets: usize,
    cut: bool,
}

struct Entry {
    number: u64,
    /// The number of the parent: indices change when a step is withdrawn.
    parent: Option<u64>,
    step: Step,
}

impl Log {
    fn index_of(&self, step: u64) -> Option<usize> {
        self.entries
            .binary_search_by_key(&step, |it| it.number)
            .ok()
    }

    fn waits_for(&self, protocol: &str, message: &str) -> bool {
        self.entries.is_empty() && *self.protocol == *protocol && *self.message == *message
    }
}

/// Returns two bits of the filter. It reads only the length and three bytes of each name.
fn filter_bits(protocol: &str, message: &str) -> u64 {
    let digest = |name: &str| {
        let byte = |at: usize| name.as_bytes().get(at).copied().unwrap_or(0);
        let len = name.len();
        let bytes = [len as u8, byte(0), byte(len / 2), byte(len.wrapping_sub(1))];
        u64::from(u32::from_le_bytes(bytes))
    };
    let hash = mix((digest(protocol) << 32) | digest(message));
    (1 << (hash % 64)) | (1 << (hash / 64 % 64))
}

impl FollowLogs {
    /// Returns true if any log waits for its first message.
    #[inline]
    pub(crate) fn any_waits(&self) -> bool {
        self.wanted.load(Relaxed) != 0
    }

    /// Returns false if no log waits for such a message.
    pub(crate) fn may_want(&self, protocol: &str, message: &str) -> bool {
        let bits = filter_bits(protocol, message);
        self.wanted.load(Relaxed) & bits == bits
    }

    /// Changes the logs under the lock, and updates the filter.
    fn change<T>(&self, action: impl FnOnce(&mut State) -> T) -> T {
        let mut state = lock(&self.state);
        let result = action(&mut state);
        let mut wanted = 0;
        for log in state.logs.iter().filter(|log| log.entries.is_empty()) {
            wanted |= filter_bits(&log.protocol, &log.message);
        }
        self.wanted.store(wanted, Relaxed);
        result
    }

    /// Adds a log, and returns its number.
    pub(crate) fn open(&self, protocol: &str, message: &str) -> u64 {
        self.change(|state| {
            state.numbers += 1;
            state.logs.push(Log {
                number: state.numbers,
                protocol: protocol.into(),
                message: message.into(),
                ..Log::default()
            });
            state.numbers
        })
    }

    pub(crate) fn close(&self, log: u64) {
        self.change(|state| state.logs.retain(|other| other.number != log));
    }

    pub(crate) fn read(&self, log: u64) -> Followed {
        let state = lock(&self.state);
        let Some(log) = state.logs.iter().find(|other| other.number == log) else {
            return Followed::default();
        };
        let step = |entry: &Entry| Step {
            parent: entry.parent.and_then(|parent| log.index_of(parent)),
            ..entry.step.clone()
        };
        Followed {
            steps: log.entries.iter().map(step).collect(),
            done: log.tickets == 0 && !log.entries.is_empty(),
            cut: log.cut,
        }
    }

    /// Adds a step to each log that has one of `parents`, or waits for such a message.
    pub(crate) fn add_steps(
        self: &Arc<Self>,
        parents: &[Arc<dyn zctor_trace::Step>],
        actor: &ActorLabel,
        message: &'static str,
        clock: &Arc<EventLog>,
    ) -> zctor_trace::Steps {
        let step = Step {
            parent: None,
            actor: actor.clone(),
            message,
            sent: clock.since_start(),
            began: None,
            ended: None,
            failed: false,
        };
        let mut tickets = zctor_trace::Steps::new();
        let parents = parents
            .iter()
            .filter_map(|it| (&**it as &dyn Any).downcast_ref::<Ticket>());
        self.change(|state| {
            state.numbers += 1;
            for log in &mut state.logs {
                let is_here = |it: &&Ticket| it.log == log.number && Arc::ptr_eq(&it.logs, self);
                let parent = parents.clone().find(is_here).map(|parent| parent.step);
                if parent.is_none() && !log.waits_for(actor.protocol(), message) {
                    continue;
                }
                if log.entries.len() == Followed::MAX_STEPS {
                    log.cut = true;
                    continue;
                }
                log.tickets += 1;
                log.entries.push(Entry {
                    number: state.numbers,
                    parent,
                    step: step.clone(),
                });
                tickets.push(Arc::new(Ticket {
                    logs: Arc::clone(self),
                    clock: Arc::clone(clock),
                    log: log.number,
                    step: state.numbers,
                }));
            }
        });
        tickets
    }
}

/// The right to record the times of a step, and to add children to it.
struct Ticket {
    logs: Arc<FollowLogs>,
    clock: Arc<EventLog>,
    log: u64,
    step: u64,
}

impl Ticket {
    /// Calls `action` with the log, the index of the step and the time, unless the log was closed
    /// or the step withdrawn.
    fn change(&self, action: &dyn Fn(&mut Log, usize, Duration)) {
        let now = self.clock.since_start();
        self.logs.change(|state| {
            if let Some(log) = state.logs.iter_mut().find(|log| log.number == self.log)
                && let Some(index) = log.index_of(self.step)
            {
                action(log, index, now);
            }
        });
    }
}

impl zctor_trace::Step for Ticket {
    fn begin(&self) {
        self.change(&|log, index, now| log.entries[index].step.began = Some(now));
    }

    fn end(&self, failed: bool) {
        self.change(&|log, index, now| {
            let step = &mut log.entries[index].step;
            (step.ended, step.failed) = (Some(now), failed);
        });
    }

    fn withdraw(&self) {
        self.change(&|log, index, _| {
            log.tickets -= 1;
            log.entries.remove(index);
        });
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.change(&|log, index, now| {
            log.tickets -= 1;
            let step = &mut log.entries[index].step;
            match step.began {
                Some(_) => {}
                // The first message was dropped, and has caused nothing: the next one is followed.
                None if index == 0 => log.entries.clear(),
                None => (step.ended, step.failed) = (Some(now), true),
            }
        });
    }
}
