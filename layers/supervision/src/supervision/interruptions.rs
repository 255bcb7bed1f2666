//! Lets restarts interrupt the plan of a command, under the strategy `one_for_one`.
//!
//! `terminate_child`, `restart_child` and a resize wait for children, which may take long. No other child depends
//! on these. So while such a plan waits, the engine puts it aside for each restart and for each start of a dynamic
//! child. The other commands keep their order, because they may concern the same child.

use std::mem::{replace, take};
use std::task::Context;

use zctor_runtime::internals::Core;

use crate::children::queue::ChildExit;
use crate::supervision::engine::Engine;
use crate::supervision::steps::{Input, Interrupted, Step};

impl Engine {
    /// Begins the next plan that need not wait for the current one. Returns false if there is none.
    pub(super) fn interrupt(&mut self, supervisor: &Core) -> bool {
        let Some(input) = self.next_interruption() else {
            return false;
        };
        self.interrupted = Some(Box::new(Interrupted {
            step: replace(&mut self.step, Step::Next),
            plan: take(&mut self.plan),
            unfinished: self.planner.take_unfinished(),
            command: self.command.take(),
            last: self.last.take(),
            report: None,
        }));
        self.begin_plan(input, supervisor);
        true
    }

    fn next_interruption(&mut self) -> Option<Input> {
        while self.may_be_interrupted {
            match self.inputs.pop_front()? {
                // A resize removes all children behind the last worker, so a pool adds none meanwhile.
                Input::Command(it) if !it.is_start() || self.table.supervision().is_of_a_pool() => {
                    self.postponed.push_back(it);
                }
                input => return Some(input),
            }
        }
        None
    }

    /// Continues the interrupted plan. Returns false if there is none.
    pub(super) fn resume(&mut self, supervisor: &Core) -> bool {
        let Some(earlier) = self.interrupted.take() else {
            return false;
        };
        (self.step, self.plan) = (earlier.step, earlier.plan);
        (self.command, self.last) = (earlier.command, earlier.last);
        self.planner.restore(earlier.unfinished);
        self.may_be_interrupted = true;
        if let Some(report) = earlier.report {
            self.take_report(report, supervisor);
        }
        true
    }

    /// Keeps a report for the interrupted plan, if that plan waits for the child's start. Otherwise returns it.
    pub(super) fn unless_awaited(&mut self, report: ChildExit) -> Option<ChildExit> {
        match self.interrupted.as_deref_mut() {
            Some(Interrupted {
                step: Step::Start { child, start },
                report: kept,
                ..
            }) if (*child, *start) == (report.child, report.start) => {
                *kept = Some(report);
                None
            }
            _ => Some(report),
        }
    }

    /// Kills the children of the interrupted plan whose timeout has expired. The other plan may be waiting for
    /// something that they hold.
    pub(super) fn enforce_timeouts(&mut self, cx: &mut Context<'_>) {
        if let Some(Step::Stop(children)) = self.interrupted.as_mut().map(|it| &mut it.step) {
            // The plan sees their exit when it continues.
            let _ = children.poll(cx);
        }
    }
}
