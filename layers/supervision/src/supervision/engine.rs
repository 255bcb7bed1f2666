//! The engine of a supervisor: it reads reports and commands, asks the planner, and carries out the
//! plan.
//!
//! The message loop of the supervisor polls it before each message. It carries out one plan at a
//! time, action by action ([`actions`](crate::supervision::actions)), and looks at the next event
//! after the last action. The supervisor handles its own messages meanwhile: a child that asks it
//! in `on_start` would wait for itself otherwise. (In OTP the supervisor waits.) `lone_starts.rs` and
//! `interruptions.rs` have the cases in which the next event does not wait for a child.
//!
//! A child that was started by a command keeps its actor and its mail when its group is restarted,
//! but not when the supervisor is. From the end of one state of the supervisor to the beginning of
//! the next its queue refuses starts.

use std::any::Any;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::vec;

use zctor_executor::deadline::Deadline;
use zctor_executor::timer_queue::TimerId;
use zctor_executor::util::lock::lock;
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::internals::{
    Awaited, Core, Factories, Fate, LoopEnd, Wait, Waiter, made, search,
};
use zctor_runtime::{EventKinds, ExitReason};

use crate::children::in_tree::InTree;
use crate::children::in_tree::starting;
use crate::children::options::Strategy;
use crate::children::parent_link::StartPhase;
use crate::children::queue::{ChildExit, Command, Cost, Queued, Request};
use crate::children::record::{ChildRecord, Key};
use crate::children::table::{AnyEngine, ChildTable};
use crate::children::wait_node::{PlanNode, plan_key};
use crate::supervision::node_losses::NodeLosses;
use crate::supervision::plan::{Action, Event};
use crate::supervision::planner::{Planner, State};
use crate::supervision::steps::{Input, Interrupted, Last, Step};

/// The actions and events that a supervisor works on before it yields. Without a limit, a factory that panics in
/// each try would keep the thread.
const TURN: usize = 128;

pub(crate) struct Engine {
    pub(crate) table: Arc<ChildTable>,
    pub(crate) planner: Planner,
    /// The rest of the plan.
    pub(super) plan: vec::IntoIter<Action>,
    pub(crate) step: Step,
    /// True if the plan is for a command, and no restart depends on it.
    pub(super) may_be_interrupted: bool,
    pub(super) interrupted: Option<Box<Interrupted>>,
    /// The commands that an interruption has overtaken. They come before `inputs`.
    pub(super) postponed: VecDeque<Command>,
    /// Events that wait for the end of the plan.
    pub(crate) inputs: VecDeque<Input>,
    /// Restarts that wait for their time, which is the first part of the key.
    pub(crate) retries: OrderedMap<TimerId, Key>,
    /// The time of the first of them.
    alarm: Option<Deadline>,
    /// The command that the plan answers.
    pub(crate) command: Option<Command>,
    /// The children that start alone, each with the number of its start and the command that has added it.
    pub(super) lone_starts: OrderedMap<Key, (u64, Option<Command>)>,
    node_losses: NodeLosses,
    /// The children in an orderly restart or move, until they are started or the engine is idle.
    pub(super) orderly: OrderedMap<Key, ()>,
    /// The child that ended last, or did not start.
    pub(crate) last: Option<Last>,
    /// The end of the supervisor, if the engine ends it.
    pub(crate) end: Option<LoopEnd>,
}

impl AnyEngine for Engine {
    fn waits(&self, home: &Arc<dyn Waiter>, of_command: bool) -> Vec<Wait> {
        const STOP: u64 = 1 << 62;
        match &self.step {
            Step::Next => Vec::new(),
            _ if self.may_be_interrupted && !of_command => Vec::new(),
            Step::Start { child, start } => {
                // The low half of a key tells the children of a supervisor apart.
                let number = (child << 24 | start & 0xff_ffff) & (STOP - 1);
                let actor = self.table.record(*child, |child| Arc::clone(&child.actor));
                let starting = actor.and_then(|actor| starting(actor, *start));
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

    /// Does the work of one turn at most. Ready when the supervisor is to end. After a full turn it
    /// lowers `messages_left` to 1, since each message would bring another turn.
    pub(crate) fn run(
        supervisor: &Core,
        factories: &mut dyn Factories,
        messages_left: &mut u8,
    ) -> Poll<()> {
        let Some(mut engine) = Engine::take(supervisor) else {
            return Poll::Pending;
        };
        let mut cx = supervisor.task_context();
        if !engine.work(supervisor, factories, &mut cx) {
            *messages_left = 1.min(*messages_left);
            supervisor.executor().end_turn(cx.waker());
        }
        let waits = matches!(engine.step, Step::Start { .. } | Step::Stop(_));
        let ends = engine.end.is_some();
        let has_commands = engine.may_be_interrupted
            || engine.command.is_some()
            || !(engine.inputs.is_empty() && engine.postponed.is_empty())
            || engine.interrupted.is_some();
        engine.put();
        if waits && let Some(table) = supervisor.child_table() {
            search(PlanNode::of(table.supervisor.clone()));
            if has_commands {
                search(PlanNode::of_command(table.supervisor.clone(), None));
            }
        }
        if ends { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Returns true while a child that is restarted or moved in order has not begun its next state. A stop of the
    /// supervisor waits for that, so that the child handles its queue.
    pub(crate) fn restarts_in_order(supervisor: &Core) -> bool {
        let Some(mut engine) = Engine::take(supervisor) else {
            return false;
        };
        let waits = !engine.orderly.is_empty();
        // An `on_start` has no timeout, so the stop does not wait for another child's.
        if waits && let Step::Start { .. } = engine.step {
            engine.step = Step::Next;
            supervisor.wake();
        }
        engine.put();
        waits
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
    pub(crate) fn end(supervisor: &Core) -> Option<LoopEnd> {
        Engine::take(supervisor)?.end.take()
    }

    fn new(table: &Arc<ChildTable>) -> Engine {
        let supervision = table.supervision();
        let mut engine = Engine {
            planner: match supervision.budget_per_worker {
                true => Planner::with_budget_per_worker(supervision.rules),
                false => Planner::new(supervision.rules),
            },
            plan: Vec::new().into_iter(),
            step: Step::Next,
            may_be_interrupted: false,
            interrupted: None,
            postponed: VecDeque::new(),
            inputs: VecDeque::new(),
            retries: OrderedMap::new(),
            alarm: None,
            command: None,
            lone_starts: OrderedMap::new(),
            node_losses: NodeLosses::default(),
            orderly: OrderedMap::new(),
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
        table.attach_engine();
        table.restore(|key, child| engine.planner.add(key, child.spec.rules, child.start));
        engine.plan(Event::Start);
        engine
    }

    /// Works until it has to wait, or until the supervisor is to end. Returns false if the turn is
    /// over first.
    fn work(
        &mut self,
        supervisor: &Core,
        factories: &mut dyn Factories,
        cx: &mut Context<'_>,
    ) -> bool {
        for _ in 0..TURN {
            if self.end.is_some() {
                return true;
            }
            while let Some(queued) = self.table.next_queued() {
                match queued {
                    Queued::Command(command) => self.inputs.push_back(Input::Command(command)),
                    Queued::Exited(report) => self.take_report(report, supervisor),
                    Queued::Started { child, start } if self.starts_alone(child, start) => {
                        self.note_started(child, supervisor, |_| true);
                    }
                    Queued::Started { .. } => {}
                }
            }
            self.take_retries(cx);
            self.enforce_timeouts(cx);
            let waits = match &mut self.step {
                Step::Next => false,
                &mut Step::Start { child, start } => {
                    let has_started = |child: &ChildRecord| {
                        let link = child.actor.parent_link();
                        link.and_then(|link| link.phase(start)) == Some(StartPhase::Started)
                    };
                    !self.end_start(child, supervisor, has_started)
                }
                Step::Stop(children) => children.poll(cx).is_pending(),
            };
            if waits {
                match self.interrupt(supervisor) {
                    true => continue,
                    false => return true,
                }
            }
            self.step = Step::Next;
            if let Some(action) = self.plan.next() {
                self.act(action, supervisor, factories);
            } else if self.resume(supervisor) {
                continue;
            } else if let Some(input) = self.next_input() {
                self.begin_plan(input, supervisor);
                if self.plan.len() > TURN {
                    // Making it has taken a turn, even if its first action fails.
                    return false;
                }
            } else {
                self.plan = Vec::new().into_iter();
                self.planner.starts = Vec::new();
                self.orderly = OrderedMap::new();
                return true;
            }
        }
        false
    }

    fn next_input(&mut self) -> Option<Input> {
        let postponed = self.postponed.pop_front().map(Input::Command);
        postponed.or_else(|| self.inputs.pop_front())
    }

    /// Ends the step that starts a child, if the child `has_started`. Returns false otherwise.
    fn end_start(
        &mut self,
        key: Key,
        supervisor: &Core,
        has_started: impl FnOnce(&ChildRecord) -> bool,
    ) -> bool {
        let has_started = self.note_started(key, supervisor, has_started);
        if has_started {
            // The workers of a pool start in the order of their keys.
            self.table.list_below(key + 1);
            self.step = Step::Next;
        }
        has_started
    }

    /// Records the start of a child, if it `has_started`. Returns false otherwise.
    fn note_started(
        &mut self,
        key: Key,
        supervisor: &Core,
        has_started: impl FnOnce(&ChildRecord) -> bool,
    ) -> bool {
        let started = self.table.record(key, |child| {
            has_started(child).then(|| {
                let sets = EventKinds::of_child_start(child.restarts);
                (sets, child.name.clone(), child.actor.label())
            })
        });
        let Some((sets, child, actor)) = started.flatten() else {
            return false;
        };
        supervisor.record(sets, || made::child_started(child, actor));
        self.answer_started(key);
        true
    }

    pub(super) fn take_report(&mut self, report: ChildExit, supervisor: &Core) {
        let Some(report) = self.unless_awaited(report) else {
            return;
        };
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
        supervisor.record(sets, || {
            made::child_exited(last.name.clone(), last.actor.clone(), last.reason.clone())
        });
        if starting {
            self.last = Some(last);
            self.start_failed(child);
        } else if !report.started && self.starts_alone(child, start) {
            self.inputs
                .push_back(Input::LoneStartFailed { child, start, last });
        } else if self.planner.runs(child, start) {
            let cost = match report.cost {
                Cost::Charged if self.repeats_node_loss(child, &last.reason) => Cost::Repeated,
                cost => cost,
            };
            if cost == Cost::Orderly {
                self.orderly.insert(child, ());
            }
            // No plan has stopped the child, so its end needs a plan of its own.
            self.inputs.push_back(Input::Exited {
                child,
                start,
                last,
                cost,
            });
        }
    }

    fn repeats_node_loss(&mut self, child: Key, reason: &ExitReason) -> bool {
        matches!(reason, ExitReason::NodeLeft(_)) && {
            let restarted = self
                .table
                .record(child, |child| child.last_restart)
                .flatten();
            self.node_losses
                .is_repeated(restarted, self.table.system.executor.now())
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
                let (token, last) = (first.number, None);
                self.inputs.push_back(Input::Due { child, token, last });
            }
        }
    }

    pub(super) fn begin_plan(&mut self, mut input: Input, supervisor: &Core) {
        self.grant_last_restart(&mut input);
        self.may_be_interrupted = matches!(&input, Input::Command(it) if !it.is_start())
            && self.table.supervision().rules.strategy == Strategy::OneForOne;
        match input {
            Input::Exited { child, .. } | Input::Due { child, .. }
                if self.orderly.get(&child).is_none() && self.stays_down(child) =>
            {
                if let Input::Exited { last, .. } = input {
                    self.last = Some(last);
                }
                // The child exits now, because a queued message of the supervisor may ask it.
                self.planner.set(child, State::Stopped);
                self.step = Step::Next;
                self.plan = vec![Action::Release(child)].into_iter();
                self.report_kill(supervisor);
            }
            Input::LoneStartFailed { child, start, last } => {
                self.lone_start_failed(child, start, last)
            }
            Input::Exited {
                child,
                start,
                last,
                cost,
            } => {
                let kind = last.reason.kind();
                self.last = Some(last);
                self.plan(Event::Exited {
                    child,
                    start,
                    kind,
                    cost,
                });
                self.report_kill(supervisor);
            }
            Input::Due { child, token, last } => {
                if last.is_some() {
                    self.last = last;
                }
                self.plan(Event::Due { child, token });
            }
            Input::Command(command) => self.begin_command(command, supervisor),
        }
    }

    /// Returns true if a child that has exited is not restarted, because its supervisor or the shutdown has decided so.
    fn stays_down(&self, child: Key) -> bool {
        let is_final = || self.table.record(child, |it| it.actor.is_final()) == Some(true);
        self.is_stopping() || self.table.system.is_shutting_down() && is_final()
    }

    /// Applies the rule of `children/last_restarts.rs` from the start of a stop or a shutdown, because giving up would then
    /// drop the queues of all children. Only the stop has no time for a backoff.
    fn grant_last_restart(&mut self, input: &mut Input) {
        let is_stopping = self.is_stopping();
        let (child, cost) = match input {
            Input::Exited { child, cost, .. } if *cost != Cost::Orderly => (*child, Some(cost)),
            Input::Due { child, .. } if is_stopping => (*child, None),
            _ => return,
        };
        if (is_stopping || self.table.system.is_shutting_down())
            && let Some(actor) = self.table.record(child, |it| Arc::clone(&it.actor))
            && let Some(link) = actor.parent_link().filter(|_| !actor.is_final())
            && link.takes_last_restart(&self.table, &*actor)
        {
            if is_stopping {
                self.orderly.insert(child, ());
            }
            if let Some(cost) = cost {
                *cost = if is_stopping {
                    Cost::Orderly
                } else {
                    Cost::Repeated
                };
            }
        }
    }

    /// Returns true if the supervisor was told to stop, and no next state of it needs the children.
    fn is_stopping(&self) -> bool {
        self.table.supervisor.upgrade().is_some_and(|it| {
            it.mailbox_state().is_closed()
                && !it.supervised().is_some_and(|it| it.starts_before_stop())
                && !it.may_go_on(it.orderly_reason().kind())
        })
    }

    pub(crate) fn plan(&mut self, event: Event) {
        self.step = Step::Next;
        let now = self.table.system.events.since_start();
        self.plan = self.planner.handle(event, now).into_iter();
        let mut copy = lock(&self.table.restart_times);
        copy.update(None, self.planner.restart_times());
        if let Event::Exited { child, .. }
        | Event::Due { child, .. }
        | Event::StartFailed(child)
        | Event::LoneStartFailed { child, .. } = event
            && let Some(times) = self.planner.worker_restart_times(child)
        {
            copy.update(Some(child), times);
        }
    }

    /// Begins the plan of a command, which says when the command is answered.
    fn begin_command(&mut self, command: Command, supervisor: &Core) {
        let table = &self.table;
        let child = || table.find(&command.child);
        let rules = |child| table.record(child, |child| child.spec.rules);
        let event = match &command.request {
            &Request::Start(child) => rules(child).map(|rules| Event::Add { child, rules }),
            Request::Restart => child().map(Event::Restart),
            &Request::Renew { child, start } => {
                self.orderly.insert(child, ());
                Some(Event::Renew { child, start })
            }
            Request::Terminate => child().map(Event::Terminate),
            Request::Delete => child().map(Event::Delete),
            &Request::Resize(size) => Some(resize(table, size)),
        };
        let Some(event) = event else {
            return command.not_found(supervisor.label());
        };
        self.command = Some(command);
        self.plan(event);
    }

    /// Reports a child that was killed, and whether the plan restarts it. A crash was reported when
    /// it happened, and for an end that the supervisor has ordered itself there is no plan.
    fn report_kill(&self, supervisor: &Core) {
        let Some(last) = &self.last else {
            return;
        };
        let killed = matches!(last.reason, ExitReason::Killed | ExitReason::Linked(_));
        let plan = self.plan.as_slice();
        if !killed || plan.is_empty() {
            return;
        }
        let restarted = !matches!(
            plan,
            [Action::Release(_) | Action::Forget(_) | Action::Down(_), ..]
        );
        self.table.system.report_child(|| {
            let (supervisor, child) = (supervisor.label(), &last.name);
            let (actor, fate) = (last.actor.short(), Fate(Some(&last.reason)));
            let is = if restarted { "is" } else { "is not" };
            format!("the child `{child}` of {supervisor}, {actor}, {fate}; it {is} restarted")
        });
    }
}

/// Adds or unlists the workers of a pool, and returns the event that starts or stops them.
fn resize(table: &ChildTable, size: usize) -> Event {
    let before = table.size();
    table.set_grows_to((size > before).then_some(size));
    let Range {
        start: from,
        end: to,
    } = table.add_workers(size.saturating_sub(before));
    match table.record(from, |worker| worker.spec.rules) {
        Some(rules) if from < to => Event::AddAll { from, to, rules },
        _ => Event::RemoveFrom(table.unlist_last(before.saturating_sub(size))),
    }
}

impl Drop for Engine {
    /// Puts commands that were not begun back into the queue, for the next engine, if there is one.
    /// A start that was begun is answered like one that waits.
    fn drop(&mut self) {
        let mut commands = Vec::new();
        for input in self.inputs.drain(..).rev() {
            if let Input::Command(command) = input {
                commands.push(command);
            }
        }
        commands.extend(self.postponed.drain(..).rev());
        commands.extend(self.command.take().filter(Command::is_start));
        let lone_starts = self.lone_starts.take_all().into_iter().rev();
        commands.extend(lone_starts.filter_map(|(_, (_, command))| command));
        commands.reverse();
        self.table.detach_engine(commands);
        lock(&self.table.restart_times).forget_workers();
    }
}
