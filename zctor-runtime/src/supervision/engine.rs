//! The engine of a supervisor: it reads reports and commands, asks the planner, and carries out the
//! plan.
//!
//! The message loop of the supervisor polls it before each message. It carries out one plan at a
//! time, action by action ([`actions`](crate::supervision::actions)), and looks at the next event
//! after the last action. The supervisor handles its own messages meanwhile: a child that asks it
//! in `on_start` would wait for itself otherwise. (In OTP the supervisor waits.)
//!
//! A child that was started by a command keeps its actor and its mail when its group is restarted,
//! but not when the supervisor is. From the end of one state of the supervisor to the beginning of
//! the next its queue refuses starts.

use std::any::Any;
use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::vec;

use crate::cell::Core;
use crate::cell::parent_link::Phase;
use crate::child_name::ChildName;
use crate::children::factory::Factories;
use crate::children::queue::{Command, ExitReport, Queued, Request};
use crate::children::record::{ChildRecord, Key};
use crate::children::stop::StopChildren;
use crate::children::table::{AnyEngine, ChildTable};
use crate::children::wait_node::plan_key;
use crate::deadlock::cycle::Awaited;
use crate::deadlock::detector::search;
use crate::deadlock::{Wait, Waiter};
use crate::executor::deadline::Deadline;
use crate::executor::timer_queue::TimerId;
use crate::exit::{ExitReason, Fate};
use crate::id::ActorLabel;
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::state::End;
use crate::supervision::plan::{Action, Event};
use crate::supervision::planner::Planner;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The number of reports and actions in one poll, after which other actors have a turn: many
/// children may end at once.
const TURN: u32 = 128;

pub(crate) struct Engine {
    pub(crate) table: Arc<ChildTable>,
    pub(crate) planner: Planner,
    plan: vec::IntoIter<Action>,
    pub(crate) step: Step,
    /// Events that wait for the end of the plan.
    pub(crate) inputs: VecDeque<Input>,
    /// Restarts that wait for their time, which is the first part of the key.
    pub(crate) retries: OrderedMap<TimerId, Key>,
    /// The time of the first of them.
    alarm: Option<Deadline>,
    /// The command that the plan answers.
    pub(crate) command: Option<Command>,
    /// The child that ended last, or did not start.
    pub(crate) last: Option<Last>,
    /// The end of the supervisor, if the engine ends it.
    pub(crate) end: Option<End>,
}

/// The action that is carried out.
pub(crate) enum Step {
    Next,
    Start { child: Key, start: u64 },
    Stop(StopChildren),
}

pub(crate) enum Input {
    Exited { child: Key, start: u64, last: Last },
    Due { child: Key, token: u64 },
    Command(Command),
}

/// A child that has ended, by name: it may be forgotten before its end is reported.
#[derive(Clone)]
pub(crate) struct Last {
    pub(crate) name: ChildName,
    pub(crate) actor: ActorLabel,
    pub(crate) reason: ExitReason,
}

impl Last {
    pub(crate) fn new(child: &ChildRecord, reason: ExitReason) -> Last {
        Last {
            name: child.name.clone(),
            actor: child.actor.label(),
            reason,
        }
    }
}

impl AnyEngine for Engine {
    fn waits(&self, home: &Arc<dyn Waiter>) -> Vec<Wait> {
        const STOP: u64 = 1 << 62;
        match &self.step {
            Step::Next => Vec::new(),
            Step::Start { child, start } => {
                // The low half of a key tells the children of a supervisor apart.
                let number = (child << 24 | start & 0xff_ffff) & (STOP - 1);
                let actor = self.table.record(*child, |child| Arc::clone(&child.actor));
                let starting = actor.and_then(|actor| actor.starting(*start));
                let wait = |target| Wait::by_state(number, target, Awaited::Start);
                starting.into_iter().map(wait).collect()
            }
            Step::Stop(children) => {
                let stopped = match home.is_stopped_by(plan_key(&self.table.supervisor)) {
                    true => vec![Arc::clone(home)],
                    false => children.waiters(),
                };
                let wait = |target| Wait::by_state(STOP, target, Awaited::End);
                stopped.into_iter().map(wait).collect()
            }
        }
    }
}

impl Engine {
    /// Gives an incarnation of a supervisor its engine. Between two polls the engine lies in the
    /// table of the children: so other actors need no space for one.
    pub(crate) fn install(supervisor: &Core) {
        if let Some(table) = supervisor.child_table() {
            Box::new(Engine::new(table)).put();
        }
    }

    /// Does all that can be done now. Ready when the supervisor is to end.
    pub(crate) fn run(supervisor: &Core, factories: &mut dyn Factories) -> Poll<()> {
        let Some(mut engine) = Engine::take(supervisor) else {
            return Poll::Pending;
        };
        engine.work(supervisor, factories, &mut supervisor.task_context());
        let (waits, ends) = (!matches!(engine.step, Step::Next), engine.end.is_some());
        engine.put();
        if waits && let Some(plan) = supervisor.plan() {
            search(plan);
        }
        if ends { Poll::Ready(()) } else { Poll::Pending }
    }

    fn put(self: Box<Self>) {
        let table = Arc::clone(&self.table);
        let before = lock(&table.engine).replace(self);
        drop(before);
    }

    fn take(supervisor: &Core) -> Option<Box<Engine>> {
        let engine: Box<dyn Any> = lock(&supervisor.child_table()?.engine).take()?;
        engine.downcast::<Engine>().ok()
    }

    /// Removes the engine. Returns the end of the supervisor, if the engine has ended it.
    pub(crate) fn end(supervisor: &Core) -> Option<End> {
        Engine::take(supervisor)?.end.take()
    }

    fn new(table: &Arc<ChildTable>) -> Engine {
        table.restore();
        let planner = table.records(|records| {
            // Children that are not declared wait for the commands that start them.
            let declared = || records.all.iter().filter(|(_, child)| !child.is_passing);
            let rules = declared().map(|(key, child)| (key, child.spec.rules));
            let mut planner = Planner::new(table.supervision().rules, rules);
            for (key, child) in declared() {
                planner.count_from(key, child.start);
            }
            planner
        });
        let mut engine = Engine {
            planner,
            plan: Vec::new().into_iter(),
            step: Step::Next,
            inputs: VecDeque::new(),
            retries: OrderedMap::new(),
            alarm: None,
            command: None,
            last: None,
            end: None,
            table: Arc::clone(table),
        };
        while let Some(queued) = engine.table.next_queued() {
            // Reports are of children of an earlier incarnation.
            if let Queued::Command(command) = queued {
                engine.inputs.push_back(Input::Command(command));
            }
        }
        engine.plan(Event::Start);
        engine
    }

    /// Works until it has to wait, or until the supervisor is to end.
    fn work(&mut self, supervisor: &Core, factories: &mut dyn Factories, cx: &mut Context<'_>) {
        let mut left = TURN;
        while self.end.is_none() {
            while left > 0
                && let Some(queued) = self.table.next_queued()
            {
                left -= 1;
                match queued {
                    Queued::Command(command) => self.inputs.push_back(Input::Command(command)),
                    Queued::Exited(report) => self.take_report(report, supervisor),
                }
            }
            self.take_retries(cx);
            if left == 0 {
                cx.waker().wake_by_ref();
                return;
            }
            left -= 1;
            match &mut self.step {
                Step::Next => {}
                &mut Step::Start { child, start } => {
                    let has_started = |child: &ChildRecord| {
                        let link = child.actor.parent_link();
                        link.and_then(|link| link.phase(start)) == Some(Phase::Started)
                    };
                    if !self.end_start(child, supervisor, has_started) {
                        return;
                    }
                }
                Step::Stop(children) => {
                    if children.poll(cx).is_pending() {
                        return;
                    }
                    self.step = Step::Next;
                }
            }
            if let Some(action) = self.plan.next() {
                self.act(action, supervisor, factories);
            } else if let Some(input) = self.inputs.pop_front() {
                self.begin_plan(input, supervisor);
            } else {
                return;
            }
        }
    }

    /// Ends the step that starts a child, if the child `has_started`. Returns false otherwise.
    fn end_start(
        &mut self,
        child: Key,
        supervisor: &Core,
        has_started: impl FnOnce(&ChildRecord) -> bool,
    ) -> bool {
        let started = self.table.record(child, |child| {
            has_started(child).then(|| {
                let listed = std::mem::replace(&mut child.listed, true);
                let sets = EventKinds::of_child_start(child.restarts);
                (listed, sets, child.name.clone(), child.actor.label())
            })
        });
        let Some((listed, sets, child, actor)) = started.flatten() else {
            return false;
        };
        if !listed {
            self.table.changed();
        }
        self.step = Step::Next;
        supervisor.record(sets, || EventKind::ChildStarted { child, actor });
        true
    }

    fn take_report(&mut self, report: ExitReport, supervisor: &Core) {
        let (child, start) = (report.child, report.start);
        let last = self.table.record(child, |child| {
            (child.start == start).then(|| Last::new(child, report.reason))
        });
        let Some(last) = last.flatten() else {
            // The report is of an earlier start, or the child was forgotten.
            return;
        };
        let mut starting = matches!(self.step, Step::Start { child: of, .. } if of == child);
        if starting && report.started {
            self.end_start(child, supervisor, |_| true);
            starting = false;
        }
        let sets = EventKinds::of_child_exit(&last.reason);
        supervisor.record(sets, || EventKind::ChildExited {
            child: last.name.clone(),
            actor: last.actor.clone(),
            reason: last.reason.clone(),
        });
        if starting {
            self.last = Some(last);
            self.start_failed(child);
        } else {
            self.inputs.push_back(Input::Exited { child, start, last });
        }
    }

    fn take_retries(&mut self, cx: &mut Context<'_>) {
        while let Some(first) = self.retries.first_key() {
            let at = Some(first.at);
            let alarm = self.alarm.take().filter(|alarm| alarm.at() == at);
            let executor = &self.table.system.executor;
            let mut alarm = alarm.unwrap_or_else(|| Deadline::new(Arc::clone(executor), at));
            if alarm.poll_passed(cx).is_pending() {
                self.alarm = Some(alarm);
                return;
            }
            if let Some(child) = self.retries.remove(&first) {
                let token = first.number;
                self.inputs.push_back(Input::Due { child, token });
            }
        }
    }

    fn begin_plan(&mut self, input: Input, supervisor: &Core) {
        match input {
            Input::Exited { child, start, last } => {
                let kind = last.reason.kind();
                self.last = Some(last);
                self.plan(Event::Exited { child, start, kind });
                self.report_kill(child, supervisor);
            }
            Input::Due { child, token } => self.plan(Event::Due { child, token }),
            Input::Command(command) => match self.event_of(&command) {
                // The plan says when it is answered.
                Some(event) => {
                    self.command = Some(command);
                    self.plan(event);
                }
                None => command.not_found(supervisor.label()),
            },
        }
    }

    pub(crate) fn plan(&mut self, event: Event) {
        let now = self.table.system.events.since_start();
        self.plan = self.planner.handle(event, now).into_iter();
        // The list only loses times at its front, and grows at its end.
        let times = self.planner.restart_times();
        let mut copy = lock(&self.table.restart_times);
        let gone = copy.partition_point(|time| times.front().is_none_or(|first| time < first));
        copy.drain(..gone);
        let known = copy.len();
        copy.extend(times.iter().skip(known));
    }

    /// Returns the event of a command, None if there is no such child.
    fn event_of(&self, command: &Command) -> Option<Event> {
        let table = &self.table;
        let child = || table.find(&command.child);
        let rules = |child| table.record(child, |child| child.spec.rules);
        match &command.request {
            &Request::Start(child) => rules(child).map(|rules| Event::Add { child, rules }),
            Request::Restart => child().map(Event::Restart),
            &Request::Renew { child, start } => Some(Event::Renew { child, start }),
            Request::Terminate => child().map(Event::Terminate),
            Request::Delete => child().map(Event::Delete),
            Request::Resize(size) => {
                if let Some(first) = table.unlist_from(*size) {
                    return Some(Event::RemoveFrom(first));
                }
                let new = table.add_workers(size.saturating_sub(table.size()), false);
                Some(match rules(new.start) {
                    Some(rules) if !new.is_empty() => Event::AddAll {
                        from: new.start,
                        to: new.end,
                        rules,
                    },
                    // The pool has that size already.
                    _ => Event::RemoveFrom(Key::MAX),
                })
            }
        }
    }

    /// Reports a child that was killed, and whether the plan restarts it. A crash was reported when
    /// it happened, and for an end that the supervisor has ordered itself there is no plan.
    fn report_kill(&self, child: Key, supervisor: &Core) {
        let Some(last) = &self.last else {
            return;
        };
        let killed = matches!(last.reason, ExitReason::Killed | ExitReason::Linked(_));
        let plan = self.plan.as_slice();
        if !killed || plan.is_empty() {
            return;
        }
        let restarted = plan.iter().any(|action| match action {
            Action::Start { child: key, .. } | Action::Retry { child: key, .. } => *key == child,
            _ => false,
        });
        self.table.system.report_child(|| {
            let (supervisor, child) = (supervisor.label(), &last.name);
            let (actor, fate) = (last.actor.short(), Fate(Some(&last.reason)));
            let is = if restarted { "is" } else { "is not" };
            format!("the child `{child}` of {supervisor}, {actor}, {fate}; it {is} restarted")
        });
    }
}

impl Drop for Engine {
    /// Puts commands that were not begun back into the queue, for the next engine, if there is one.
    /// A start that was begun is answered like one that waits.
    fn drop(&mut self) {
        let mut commands = Vec::new();
        commands.extend(self.command.take().filter(Command::is_start));
        for input in std::mem::take(&mut self.inputs) {
            if let Input::Command(command) = input {
                commands.push(command);
            }
        }
        self.table.put_back(commands);
    }
}
