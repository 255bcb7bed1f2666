//! The state of a simulation, behind the lock of its executor: the clock, the tasks and timers,
//! the faults to come, and the decisions made so far.

use std::ops::RangeInclusive;
use std::time::Duration;

use zctor_executor::task::{Runnable, TaskTag};
use zctor_executor::timer_queue::{TimerAction, TimerId, TimerQueue, never};
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_executor::util::platform::Instant;
use zctor_runtime::{ActorId, ActorLabel};

use crate::sim::fault::{Fault, FaultKind};
use crate::sim::faults::{FaultGenerator, Faults};
use crate::sim::message::{Addressed, SendFate};
use crate::sim::models::machine::{Machine, ProcessId, Status};
use crate::sim::models::network::Network;
use crate::sim::replay::Replay;
use crate::sim::schedule::Scheduler;
use crate::sim::setup::{Limits, Setup};
use crate::sim::stalled::StallReason;
use crate::sim::trace::{EntryKind, TraceEntry};
use crate::sim::trace_recorder::TraceRecorder;

/// Faults and tests do not move the clock further than this, as there are no later instants.
const LATEST: Duration = Duration::from_nanos(u64::MAX);

pub(crate) struct SimState {
    /// The origin of virtual time. It is the only use of a real clock: instants are compared
    /// with each other, and nothing depends on the origin.
    epoch: Instant,
    pub(crate) elapsed: Duration,
    pub(crate) steps: u64,
    pub(crate) steps_at_this_instant: u32,
    pub(crate) limits: Limits,
    pub(crate) terminated: bool,
    /// In the order in which they became ready.
    pub(crate) ready: Vec<Ready>,
    /// Tasks that a fault delays, each until a time.
    pub(crate) delayed: Vec<(Duration, Runnable, Option<ProcessId>)>,
    /// The task that runs.
    pub(crate) running: Option<TaskTag>,
    /// The process of that task, if it belongs to a node.
    pub(crate) running_on: Option<ProcessId>,
    pub(crate) timers: TimerQueue,
    pub(crate) machines: Vec<Machine>,
    pub(crate) network: Network,
    /// Seeds the generators of nodes and routes.
    pub(crate) nodes_random: fastrand::Rng,
    scheduler: Scheduler,
    /// The positions that a replay chooses, by step. They replace the scheduler.
    replayed: Option<OrderedMap<u64, usize>>,
    generator: FaultGenerator,
    /// Faults that the scenario injects. It does so again in a replay, so they are not recorded.
    injected: Vec<Fault>,
    actors: OrderedMap<u64, ActorState>,
    /// Random numbers for actors. They have a generator of their own, so that an actor that draws
    /// more numbers does not change the schedule.
    pub(crate) random: fastrand::Rng,
    /// The decisions so far, if they are recorded.
    pub(crate) decisions: Option<Replay>,
    pub(crate) trace: Option<TraceRecorder>,
}

pub(crate) enum Ready {
    Task(Runnable, Option<ProcessId>),
    /// The future that the simulation is run for.
    Caller,
}

impl Ready {
    fn number(&self) -> u64 {
        match self {
            // The background tasks of each node have a priority of their own.
            Ready::Task(task, Some(process)) if *task.metadata() == TaskTag::BACKGROUND => {
                TaskTag::BACKGROUND.number() - 1 - process.node as u64
            }
            Ready::Task(task, _) => task.metadata().number(),
            Ready::Caller => 0,
        }
    }
}

#[derive(Default)]
pub(crate) struct ActorState {
    handled: u64,
    sent: u64,
    /// Faults that have not happened yet.
    faults: Vec<Fault>,
}

impl SimState {
    pub(crate) fn new(setup: Setup) -> SimState {
        let mut random = fastrand::Rng::with_seed(setup.seed);
        let actors_random = random.fork();
        let (random_faults, replayed, faults) = match setup.replay {
            None => (setup.faults, None, Vec::new()),
            Some(replay) => (Faults::new(), Some(replay.order), replay.faults),
        };
        let mut state = SimState {
            epoch: Instant::now(),
            elapsed: Duration::ZERO,
            steps: 0,
            steps_at_this_instant: 0,
            limits: setup.limits,
            terminated: false,
            ready: Vec::new(),
            delayed: Vec::new(),
            running: None,
            running_on: None,
            machines: Vec::new(),
            network: Network::default(),
            nodes_random: fastrand::Rng::with_seed(!setup.seed),
            timers: TimerQueue::default(),
            generator: FaultGenerator::new(random_faults, random.fork()),
            scheduler: Scheduler::new(setup.schedule, random),
            replayed,
            injected: Vec::new(),
            actors: OrderedMap::new(),
            random: actors_random,
            decisions: setup.records.then(|| Replay::new(setup.seed)),
            trace: setup.traces.then(TraceRecorder::default),
        };
        for fault in faults {
            state.add_fault(fault);
        }
        state
    }

    pub(crate) fn now(&self) -> Instant {
        self.epoch + self.elapsed
    }

    /// Returns the time by the clock of a node.
    pub(crate) fn now_on(&self, node: usize) -> Instant {
        let monotonic = self.machines[node].clock.monotonic(self.elapsed);
        self.epoch
            .checked_add(monotonic)
            .unwrap_or_else(|| never(self.epoch))
    }

    pub(crate) fn status(&self, process: ProcessId) -> Status {
        match &self.machines[process.node] {
            machine if machine.starts == process.start => machine.status,
            _ => Status::Ended,
        }
    }

    /// Makes a task ready, or parks it if its process does not run.
    pub(crate) fn enqueue(&mut self, task: Runnable, process: Option<ProcessId>) {
        match process {
            Some(id) if self.status(id) != Status::Running => {
                self.machines[id.node].parked.push(task)
            }
            _ => self.ready.push(Ready::Task(task, process)),
        }
    }

    /// Takes a timer that is due, of the simulation or of a node that runs.
    pub(crate) fn take_due_timer(&mut self) -> Option<(TimerId, TimerAction)> {
        self.timers.due(self.now()).or_else(|| {
            (0..self.machines.len()).find_map(|node| {
                let now = self.now_on(node);
                let machine = &mut self.machines[node];
                (machine.status == Status::Running).then(|| machine.timers.due(now))?
            })
        })
    }

    /// Returns the virtual time after this duration, or the latest one.
    pub(crate) fn after(&self, duration: Duration) -> Duration {
        let after = self.elapsed.saturating_add(duration);
        after.min(LATEST.max(self.elapsed))
    }

    pub(crate) fn move_clock(&mut self, elapsed: Duration) {
        self.elapsed = self.elapsed.max(elapsed);
        self.steps_at_this_instant = 0;
    }

    /// Returns the time of the next timer, packet or delayed task.
    pub(crate) fn next_due(&self) -> Option<Duration> {
        let timer = self.timers.next();
        let timer = timer.map(|at| at.saturating_duration_since(self.epoch));
        let delayed = self.delayed.iter().map(|(until, ..)| *until);
        let nodes = self
            .machines
            .iter()
            .filter_map(|machine| machine.next_due(self.epoch));
        // A slow clock may reach a timer only after the last instant of the simulation.
        let nodes = nodes
            .chain(self.network.next_due)
            .min()
            .filter(|due| self.epoch.checked_add(*due).is_some());
        delayed.chain(timer).chain(nodes).min()
    }

    /// Returns the limit that the run has exceeded.
    pub(crate) fn exceeded(&self) -> Option<StallReason> {
        match (self.limits.steps, self.limits.time) {
            (Some(limit), _) if self.steps >= limit => Some(StallReason::Steps(limit)),
            (_, Some(limit)) if self.elapsed > limit => Some(StallReason::Time(limit)),
            _ => None,
        }
    }

    /// Adds the caller's future to the ready tasks, or removes it.
    pub(crate) fn set_caller_ready(&mut self, ready: bool) {
        let is_caller = |ready: &Ready| matches!(ready, Ready::Caller);
        match self.ready.iter().position(is_caller) {
            None if ready => self.ready.push(Ready::Caller),
            Some(position) if !ready => drop(self.ready.remove(position)),
            _ => {}
        }
    }

    /// Takes the task that runs next, and counts the step.
    pub(crate) fn take_next(&mut self) -> Option<Ready> {
        let last = self.ready.len().checked_sub(1)?;
        self.steps += 1;
        self.steps_at_this_instant += 1;
        let position = match &self.replayed {
            Some(order) => order
                .get(&self.steps)
                .map_or(0, |&position| position.min(last)),
            None => {
                let ready = self.ready.iter().map(Ready::number);
                self.scheduler.pick(self.steps, ready)
            }
        };
        if position != 0
            && let Some(decisions) = &mut self.decisions
        {
            decisions.order.insert(self.steps, position);
        }
        Some(self.ready.remove(position))
    }

    pub(crate) fn release_delayed(&mut self) {
        let now = self.elapsed;
        while let Some(position) = self.delayed.iter().position(|(until, ..)| *until <= now) {
            let (_, task, process) = self.delayed.remove(position);
            self.enqueue(task, process);
        }
    }

    /// Adds a fault of the scenario.
    pub(crate) fn inject(&mut self, fault: Fault) {
        self.injected.push(fault.clone());
        self.add_fault(fault);
    }

    fn add_fault(&mut self, fault: Fault) {
        self.actor(fault.actor).faults.push(fault);
    }

    fn actor(&mut self, actor: ActorId) -> &mut ActorState {
        let new = ActorState::default;
        self.actors.get_or_insert_with(actor.get(), new)
    }

    /// Takes the first fault of one of these kinds that is due at one of these messages or steps.
    fn take_fault(
        &mut self,
        actor: ActorId,
        kinds: &[FaultKind],
        at: RangeInclusive<u64>,
    ) -> Option<Fault> {
        let faults = &mut self.actors.get_mut(&actor.get())?.faults;
        let is_due = |fault: &Fault| kinds.contains(&fault.kind) && at.contains(&fault.at);
        let position = faults.iter().position(is_due)?;
        Some(faults.remove(position))
    }

    /// Records that a fault happens, for the replay and the trace.
    pub(crate) fn record_fault(&mut self, fault: &Fault) {
        if let Some(decisions) = &mut self.decisions
            && !self.injected.contains(fault)
            && !decisions.faults.contains(fault)
        {
            decisions.faults.push(fault.clone());
        }
        self.record(self.elapsed, None, None, 1, EntryKind::Fault(fault.clone()));
    }

    /// Appends an entry to the trace, if there is one.
    pub(crate) fn record(
        &mut self,
        at: Duration,
        node: Option<usize>,
        actor: Option<ActorLabel>,
        incarnation: u64,
        what: EntryKind,
    ) {
        let step = self.steps;
        if let Some(recorder) = &mut self.trace {
            let is_service = |actor: &ActorLabel| recorder.services.contains(&actor.id());
            let is_internal = actor.as_ref().is_some_and(is_service) && what.is_routine();
            recorder.trace.entries.push(TraceEntry {
                is_internal,
                at,
                step,
                node: node.map(|node| self.machines[node].name.clone()),
                actor,
                incarnation,
                what,
            });
        }
    }

    /// Returns the fault that delays this task before it runs.
    pub(crate) fn hold(&mut self, task: &Runnable) -> Option<Fault> {
        let actor = ActorId::of(task.metadata().actor()?);
        let next = self.actors.get(&actor.get())?.handled + 1;
        self.take_fault(actor, &[FaultKind::Hold], next..=next)
    }

    /// Returns the fault that moves the clock at this step.
    pub(crate) fn clock_jump(&mut self) -> Option<Fault> {
        let (kinds, now) = ([FaultKind::Jump], self.steps);
        let given = self.take_fault(ActorId::NONE, &kinds, now..=now);
        given.or_else(|| {
            let (_, by) = self.generator.draw(&kinds, None)?;
            Some(Fault::jump(now, by))
        })
    }

    /// Counts a message, or a batch of them, that an actor begins to handle. Returns the fault
    /// that happens to the actor.
    pub(crate) fn on_handle(&mut self, message: &Addressed, batch: u64) -> Option<Fault> {
        let actor = message.to;
        let counts = self.actor(actor);
        let first = counts.handled + 1;
        counts.handled += batch;
        let last = counts.handled;
        let given = self.take_fault(actor, &[FaultKind::Panic, FaultKind::Kill], first..=last);
        given.or_else(|| {
            let kinds = [FaultKind::Panic, FaultKind::Kill, FaultKind::Hold];
            match self.generator.draw(&kinds, Some(message.protocol))? {
                // An actor can be delayed only before its next message.
                (FaultKind::Hold, so_long) => {
                    self.add_fault(Fault::hold(actor, last + 1, so_long));
                    None
                }
                (kind, time) => Some(Fault::new(kind, actor, first, time)),
            }
        })
    }

    /// Counts a message that is sent, and decides its fate.
    pub(crate) fn on_send(&mut self, message: &Addressed) -> SendFate {
        let counts = self.actor(message.to);
        counts.sent += 1;
        let number = counts.sent;
        if message.ask {
            return SendFate::Queue;
        }
        let kinds = [FaultKind::Lose, FaultKind::Delay];
        let given = self.take_fault(message.to, &kinds, number..=number);
        let fault = given.or_else(|| {
            let (kind, time) = self.generator.draw(&kinds, Some(message.protocol))?;
            Some(Fault::new(kind, message.to, number, time))
        });
        let Some(fault) = fault else {
            return SendFate::Queue;
        };
        self.record_fault(&fault);
        match fault.kind {
            FaultKind::Delay => SendFate::Delay(fault.time, self.background_tag()),
            _ => SendFate::Lose,
        }
    }

    /// Takes back the count of a message that was refused.
    pub(crate) fn on_refused(&mut self, message: &Addressed) {
        if let Some(counts) = self.actors.get_mut(&message.to.get()) {
            counts.sent -= 1;
        }
    }

    /// Returns the tag of background tasks that work for the running actor.
    pub(crate) fn background_tag(&self) -> TaskTag {
        let actor = self.running.and_then(TaskTag::owner);
        actor.map_or(TaskTag::BACKGROUND, TaskTag::background)
    }

    /// Drops all state of an actor that has ended.
    pub(crate) fn remove_actor(&mut self, actor: ActorId) {
        if let Some(recorder) = &mut self.trace {
            recorder.remove_actor(actor);
        }
        for tag in TaskTag::all_of(actor.owner()) {
            self.scheduler.remove(tag.number());
        }
        self.actors.remove(&actor.get());
    }
}
