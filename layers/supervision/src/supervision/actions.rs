//! The actions of a plan, as the engine carries them out.
//!
//! A child never has two states at once: it begins when it is paused or has never begun. An actor
//! that still blocks its thread is replaced by another one, and ends when it is free.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::timer_queue::TimerId;
use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{
    AnyActor, Cause, ChildSettings, Core, Factories, LoopEnd, NextChild, NotRegistered, POOL_SIZES,
    State, StopChildren, made, task,
};
use zctor_runtime::{ActorLabel, ChildName, Crash, EventKinds, ExitReason, Failure, Place};

use crate::children::error::ChildError;
use crate::children::in_tree::InTree;
use crate::children::in_tree::prepare;
use crate::children::info::ChildState;
use crate::children::options::Restart;
use crate::children::queue::{Cost, Request};
use crate::children::record::Key;
use crate::children::root;
use crate::children::settings::unusable;
use crate::children::spec::ChildSpec;
use crate::supervision::engine::Engine;
use crate::supervision::plan::{Action, CommandError, Down, Event};
use crate::supervision::planner;
use crate::supervision::steps::{Input, Last, Step};

impl Engine {
    pub(crate) fn act(&mut self, action: Action, supervisor: &Core, factories: &mut dyn Factories) {
        match action {
            Action::Start { child, start } => {
                self.orderly.remove(&child);
                if let Err(reason) = self.start(child, start, factories) {
                    let crashed = matches!(reason, ExitReason::Crashed(_));
                    self.last = self.table.record(child, |child| Last::new(child, reason));
                    // Only a crash needs a report. Otherwise the system is shutting down, or the child cannot be
                    // made again.
                    if crashed {
                        self.report_not_started(supervisor);
                    }
                    self.start_failed(child);
                }
            }
            Action::Stop { children, keep } => self.stop(children, keep),
            Action::Release(child) => self.release(child),
            Action::Forget(child) => {
                self.release(child);
                self.table.forget(child);
            }
            Action::Retry {
                child,
                token,
                attempt,
            } => self.retry(child, token, attempt),
            Action::Up => {
                self.table.set_starts_before_stop(false);
                root::children_started(supervisor);
                supervisor.set_started();
            }
            Action::Answer(result) => self.answer(result, supervisor),
            Action::Down(down) => self.end = Some(self.end_of(down, supervisor)),
        }
    }

    /// Starts a child with a new state, as the start with this number.
    fn start(
        &mut self,
        key: Key,
        start: u64,
        factories: &mut dyn Factories,
    ) -> Result<(), ExitReason> {
        let child = self.table.record(key, |child| {
            let actor = Arc::clone(&child.actor);
            (child.origin.take(), child.spec, actor, child.is_passing)
        });
        let (origin, spec, mut actor, is_passing) = child.ok_or(ExitReason::Shutdown)?;
        let declaration = spec.name;
        let Some(mut origin) = origin else {
            if !actor.has_ended() {
                return Err(ExitReason::Shutdown);
            }
            // It has ended by itself while its group was stopped, and cannot be started again.
            self.planner.forget(key);
            self.table.forget(key);
            return Ok(());
        };
        // The factory is the user's code, and is called without a lock.
        let make = || origin.make_state(&actor, declaration, factories);
        let made = match catch_unwind(AssertUnwindSafe(make)) {
            Ok(made) => made.ok_or(ExitReason::Shutdown),
            Err(payload) => {
                let (place, cause) = (Place::Factory(declaration), Cause::panic(payload));
                Err(ExitReason::Crashed(Crash::new(actor.label(), place, cause)))
            }
        };
        let now = self.table.system.executor.now();
        let unneeded = self.table.record(key, |child| {
            if let Ok((settings, _)) = &made {
                if child.start > 0 {
                    child.restarts += 1;
                    child.last_restart = Some(now);
                }
                child.start = start;
                child.state = ChildState::Running;
                child.spec.shutdown = settings.limit.or(child.spec.shutdown);
                child.spec.rules.set_concurrent(settings.stops_concurrently);
            }
            // A temporary child is started once, and needs nothing more.
            let is_last = child.spec.rules.restart == Restart::Temporary && child.is_passing;
            child.origin = Some(origin);
            is_last.then(|| child.origin.take())
        });
        catch_panic::dispose(unneeded.ok_or(ExitReason::Shutdown)?);
        let (settings, state) = made?;
        let Some(state) = state else {
            self.leave_out(key, &actor, is_passing);
            return Ok(());
        };
        // The planner has its own copy of the rules, by which it stops a group for a restart.
        if let Some(child) = self.planner.children.get_mut(&key) {
            child.rules.set_concurrent(settings.stops_concurrently);
            child.backoff.clone_from(&settings.backoff);
        }
        if actor.has_ended() || !actor.is_settled() {
            actor = self.table.replace(key).ok_or(ExitReason::Shutdown)?;
        }
        // A child that has never started has no dependants, and its failure is an answer to its command.
        let is_relay = actor
            .parent_link()
            .is_some_and(|link| link.is_relay.load(Relaxed));
        // The start of a child may need the plan that its restart has interrupted.
        let restarts_alone =
            spec.together || is_relay || spec.retries_start || self.interrupted.is_some();
        let is_independent = is_passing || restarts_alone && self.planner.is_restarting();
        let is_alone =
            is_independent && (self.planner.starts_one_child() || self.is_being_added(key));
        begin(&actor, &spec, settings, state, start, is_alone)?;
        match is_alone {
            true => self.leave_alone(key, start),
            false => self.step = Step::Start { child: key, start },
        }
        Ok(())
    }

    /// Ends the actor of a child that its factory has left out. The plan continues.
    fn leave_out(&mut self, key: Key, actor: &Arc<dyn AnyActor>, is_passing: bool) {
        if let Some(command) = self.command.take_if(|command| command.is_start()) {
            command.answer(Ok(Some(Arc::clone(actor))));
        }
        self.answer_started(key);
        actor.end_if_reserved(ExitReason::left_out());
        self.planner.set(key, planner::State::Stopped);
        self.release(key);
        if is_passing {
            self.planner.forget(key);
            self.table.forget(key);
        }
    }

    /// Reports that the last child could not be made, in each of its tries.
    fn report_not_started(&self, supervisor: &Core) {
        let error = self.not_started(supervisor.label());
        self.table.system.report_child(|| error.to_string());
        if let Some(last) = &self.last {
            let sets = EventKinds::CRASHES | EventKinds::RESTARTS;
            supervisor.record(sets, || {
                made::child_not_started(last.name.clone(), last.actor.clone(), last.reason.clone())
            });
        }
    }

    pub(crate) fn start_failed(&mut self, child: Key) {
        if self.table.record(child, |child| child.spec.retries_start) == Some(true)
            && let Some(start) = self.planner.first_start(child)
            && let Some(last) = self.last.clone().filter(|it| !it.reason.is_orderly())
        {
            // The plan continues, as if the child had crashed just after its start.
            self.step = Step::Next;
            let cost = Cost::Charged;
            return self.inputs.push_back(Input::Exited {
                child,
                start,
                last,
                cost,
            });
        }
        if self.interrupted.is_none() {
            self.table.set_grows_to(None);
        }
        self.plan(Event::StartFailed(child));
    }

    fn stop(&mut self, children: Vec<Key>, keep: bool) {
        let state = match keep {
            true => ChildState::Restarting,
            false => ChildState::Stopped,
        };
        let order = children.into_iter().filter_map(|child| {
            self.table.record(child, |child| {
                child.state = state;
                NextChild::Together(child.entry(keep))
            })
        });
        let order = Box::new(Vec::from_iter(order).into_iter());
        let is_hurried = self.planner.is_restarting();
        self.step = Step::Stop(StopChildren::new(order, &self.table.system, is_hurried));
    }

    /// Permanently ends the actor of a child that has ended and is not restarted for now.
    fn release(&mut self, child: Key) {
        let entry = self.table.record(child, |child| {
            child.state = ChildState::Stopped;
            (!child.actor.has_ended()).then(|| child.entry(false))
        });
        self.answer_stopped(child);
        if let Some(entry) = entry.flatten() {
            // A supervisor that ends after this turn would not find a forgotten child.
            self.step = Step::Stop(StopChildren::begin_one(entry, &self.table.system));
        }
    }

    fn retry(&mut self, child: Key, token: u64, attempt: Option<u32>) {
        self.table
            .record(child, |child| child.state = ChildState::Restarting);
        let supervision = self.table.supervision();
        let (Some(attempt), Some(backoff)) = (attempt, self.planner.backoff_of(child)) else {
            // Other workers may exit before the retry, and must not be blamed for this budget.
            let last = self.last.clone().filter(|_| supervision.budget_per_worker);
            self.inputs.push_back(Input::Due { child, token, last });
            return;
        };
        let executor = &self.table.system.executor;
        let delay = backoff.delay(attempt, executor.random());
        // A time that the clock cannot represent never comes.
        if let Some(at) = executor.now().checked_add(delay) {
            let number = token;
            self.retries.insert(TimerId { at, number }, child);
        }
    }

    fn answer(&mut self, result: Result<(), CommandError>, supervisor: &Core) {
        let Some(command) = self.command.take() else {
            return;
        };
        let supervisor = supervisor.label();
        let child = command.child.clone();
        let answer = match result {
            Ok(()) => Ok(match &command.request {
                Request::Start(key) => self.table.record(*key, |child| Arc::clone(&child.actor)),
                _ => None,
            }),
            Err(CommandError::NotFound) => Err(ChildError::NotFound { supervisor, child }),
            Err(CommandError::Running) => Err(ChildError::Running { supervisor, child }),
            Err(CommandError::Restarting) => Err(ChildError::Restarting { supervisor, child }),
            Err(CommandError::StartFailed) => Err(self.not_started(supervisor)),
        };
        command.answer(answer);
    }

    /// Returns the child that ended last, or did not start.
    fn last(&self, supervisor: &ActorLabel) -> Last {
        self.last.clone().unwrap_or_else(|| Last {
            name: ChildName::from("?"),
            actor: supervisor.clone(),
            reason: ExitReason::Shutdown,
        })
    }

    fn not_started(&self, supervisor: ActorLabel) -> ChildError {
        let last = self.last(&supervisor);
        ChildError::NotStarted {
            supervisor,
            child: last.name,
            actor: last.actor,
            reason: Box::new(last.reason),
        }
    }

    fn end_of(&self, down: Down, supervisor: &Core) -> LoopEnd {
        if let Down::GaveUp(_) = down {
            root::set_gave_up(supervisor);
        }
        let supervisor = supervisor.label();
        let last = self.last(&supervisor);
        let (child, last) = (last.name, Box::new(last.reason));
        LoopEnd::Shutdown(Box::new(match down {
            Down::StartFailed(_) => {
                let error = Failure::from(self.not_started(supervisor));
                return LoopEnd::failed(Place::Children, error);
            }
            Down::AutoShutdown(_) => made::auto_shutdown(child, last),
            Down::GaveUp(_) => {
                let rules = self.table.supervision().rules;
                let reason = made::gave_up(child, last, rules.max_restarts, rules.within);
                self.table
                    .system
                    .report_gave_up("supervisor", &supervisor, &reason);
                reason
            }
        }))
    }
}

/// Begins the next incarnation of a child: in its paused task, or in a new one. Returns the end of
/// the child, as its supervisor sees it, if that fails.
fn begin(
    actor: &Arc<dyn AnyActor>,
    spec: &ChildSpec,
    settings: ChildSettings,
    state: State,
    start: u64,
    is_alone: bool,
) -> Result<(), ExitReason> {
    let crashed = |place, text| {
        let cause = Cause::Error(Failure::msg(text));
        ExitReason::Crashed(Crash::new(actor.label(), place, cause))
    };
    let unsuitable = |text| Err(crashed(Place::Factory(spec.name), text));
    if let Some(text) = unusable(&settings, spec, &**actor) {
        return unsuitable(text);
    }
    let Some(first) = (state.into_inner())(actor) else {
        return unsuitable("it made something else".to_owned());
    };
    if let Some(link) = actor.parent_link()
        && !actor.has_ended()
        && actor.is_paused()
    {
        if let Some(name) = settings.name.filter(|it| actor.name() != Some(it)) {
            let label = actor.label();
            (actor.system).report_child(|| format!("the factory of {label} has named it {name:?} at a restart, but an actor keeps its first name"));
        }
        link.begin(&**actor, start, is_alone, Some(first));
        return Ok(());
    }
    let Some(link) = actor.parent_link().filter(|_| actor.claim()) else {
        catch_panic::dispose(first);
        return Err(ExitReason::Killed);
    };
    if let Some(name) = settings.name {
        // The first name stays.
        let _ = actor.rare().name.set(name);
    }
    link.begin(&**actor, start, is_alone, None);
    if let Err(refusal) = prepare(actor) {
        catch_panic::dispose(first);
        actor.end_unstarted(ExitReason::Shutdown);
        let text = match refusal {
            NotRegistered::Closed => return Err(ExitReason::Shutdown),
            NotRegistered::Ended => return Err(ExitReason::Killed),
            NotRegistered::NameTaken(holder) => format!("its name is taken by actor {holder}"),
            NotRegistered::NoThread(error) => {
                format!("it cannot have a thread of its own: {error}")
            }
            NotRegistered::NoWorkers => POOL_SIZES.to_owned(),
            NotRegistered::Setting(text) => text.to_owned(),
        };
        return Err(crashed(Place::Start, text));
    }
    task::start(Arc::clone(actor), first);
    Ok(())
}
