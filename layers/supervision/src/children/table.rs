//! The table of a supervisor's children, which the supervisor, its handles and its children read.
//!
//! Handles read lists of children here, and do not ask the supervisor: so they wait for nothing.
//!
//! Children are sorted by the position of their declaration, then by the number of their start. So a
//! group restarts, and a tree stops, in the order of the enum, whatever was started later.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::internals::{AnyActor, SystemInner, Wait, Waiter};
use zctor_runtime::{ActorLabel, ChildName, ExitKind, Stats};

use crate::children::info::{ChildInfo, ChildState};
use crate::children::last_restarts::LastState;
use crate::children::parent_link::ParentLink;
use crate::children::queue::Queue;
use crate::children::record::{ChildRecord, Key, StateOrigin};
use crate::children::restart_times::RestartTimes;
use crate::children::spec::{ChildSpec, Supervision};

#[allow(missing_debug_implementations)]
pub struct ChildTable {
    /// The declaration of the enum, or the settings that a pool was given.
    supervision: Mutex<Supervision>,
    pub system: Arc<SystemInner>,
    pub(super) queue: Mutex<Queue>,
    pub(crate) supervisor: Weak<dyn AnyActor>,
    records: Mutex<Records>,
    pub restart_times: Mutex<RestartTimes>,
    /// The engine of the supervisor, between two polls. It is never dropped under this lock.
    pub(crate) engine: Mutex<Option<Box<dyn AnyEngine>>>,
    /// The state of the supervisor after its last stop. It is never dropped under this lock.
    pub(super) last_state: Mutex<Option<LastState>>,
    /// The child that the supervisor has last waited for while it stopped itself, for the deadlock search.
    pub(crate) last_stopped: Mutex<Option<Weak<dyn AnyActor>>>,
    /// The supervisor starts all children before it stops: see
    /// [`set_starts_before_stop`](ChildTable::set_starts_before_stop).
    pub(crate) starts_before_stop: AtomicBool,
    /// The supervisor gives up, which its exit reason does not say if `on_stop` fails.
    pub(super) gave_up: AtomicBool,
    /// Grows when the workers have changed that a pool may choose.
    pub(crate) changes: AtomicU64,
    /// The sum of the statistics of former workers.
    pub(crate) past: Mutex<Stats>,
    /// The worker list that the handles of a pool share.
    pub(crate) pool_workers: OnceLock<Arc<dyn Any + Send + Sync>>,
    /// The supervisor, this one or one further up, whose last handle was dropped.
    pub(super) dropped_supervisor: OnceLock<Arc<ActorLabel>>,
}

/// The engine of a supervisor, for the deadlock search. It is a trait as the engine is defined
/// further up, in `supervision`.
pub(crate) trait AnyEngine: Any + Send {
    /// Returns the waits of the plan that is carried out, as far as they delay a command, or else a restart.
    fn waits(&self, home: &Arc<dyn Waiter>, of_command: bool) -> Vec<Wait>;
}

#[derive(Default)]
pub(crate) struct Records {
    pub(crate) all: OrderedMap<Key, ChildRecord>,
    /// The keys by name.
    names: BTreeMap<Arc<str>, Key>,
    /// The number of children that there have been.
    pub(super) made: u64,
    pub(super) listing: Listing,
    /// The size that the last resize of a pool grows to. None after a shrink or a failed start.
    pub(super) grows_to: Option<usize>,
}

/// The state of the list of workers that the handles of a pool may choose.
#[derive(Default, Clone, Copy)]
pub(crate) struct Listing {
    /// The workers with lower keys are listed.
    pub(super) below: Key,
    /// Grows when a worker leaves the list. Within one version the list only grows at its end.
    pub(super) version: u64,
}

const KEYS_OF_DECLARATION: Key = 1 << 40;

/// Returns the key of a child. Children are in the order of their declarations, and those of one
/// declaration in the order in which they came: they start in this order, and stop in reverse.
fn key(declaration: usize, number: u64) -> Key {
    declaration as Key * KEYS_OF_DECLARATION + number
}

impl Records {
    /// Returns true if a child has the name, or is about to have it.
    fn is_taken(&self, name: &ChildName) -> bool {
        self.names.get(name.as_str()).is_some_and(|key| {
            let child = self.all.get(key);
            child.is_none_or(|child| !child.deleted)
        })
    }

    /// Takes a child out, with its name. A declared child stays, marked as deleted: the next
    /// incarnation of the supervisor has it again. The workers of a pool do not stay.
    fn forget(&mut self, key: Key) -> Option<ChildRecord> {
        let child = self.all.get_mut(&key)?;
        if !child.is_passing && !child.spec.together {
            child.deleted = true;
            child.state = ChildState::Stopped;
            return None;
        }
        let gone = self.all.remove(&key)?;
        if self.names.get(gone.name.as_str()) == Some(&key) {
            self.names.remove(gone.name.as_str());
        }
        Some(gone)
    }
}

impl ChildTable {
    /// Makes the table with the actors of the declared children, and theirs, through all levels. So
    /// every handle of a tree is valid before anything runs.
    pub(crate) fn new(
        supervision: &Supervision,
        system: &Arc<SystemInner>,
        supervisor: Weak<dyn AnyActor>,
    ) -> Arc<ChildTable> {
        let table = ChildTable {
            supervision: Mutex::new(*supervision),
            system: Arc::clone(system),
            queue: Mutex::default(),
            supervisor,
            records: Mutex::default(),
            restart_times: Mutex::default(),
            engine: Mutex::new(None),
            last_state: Mutex::new(None),
            last_stopped: Mutex::new(None),
            starts_before_stop: AtomicBool::new(false),
            gave_up: AtomicBool::new(false),
            changes: AtomicU64::new(1),
            past: Mutex::new(Stats::NONE),
            pool_workers: OnceLock::new(),
            dropped_supervisor: OnceLock::new(),
        };
        for spec in supervision.children.iter().filter(|spec| !spec.dynamic) {
            for index in 0..spec.count.unwrap_or(1) {
                let name = match spec.count {
                    None => ChildName::from(spec.name),
                    Some(_) => ChildName::from(format!("{}[{index}]", spec.name)),
                };
                table.add(*spec, Some(name), StateOrigin::Declared(index));
            }
        }
        table.list_all();
        Arc::new(table)
    }

    pub fn supervision(&self) -> Supervision {
        *lock(&self.supervision)
    }

    /// Changes the settings for the next incarnation of the supervisor, with the same children.
    pub(crate) fn set_supervision(&self, supervision: &Supervision) {
        *lock(&self.supervision) = *supervision;
    }

    pub(crate) fn spec(&self, name: &str) -> Option<&'static ChildSpec> {
        let mut children = self.supervision().children.iter();
        children.find(|spec| spec.name == name)
    }

    /// Returns the name of the supervisor, unless it is gone.
    pub(crate) fn label(&self) -> Option<ActorLabel> {
        Some(self.supervisor.upgrade()?.core().label())
    }

    /// Adds a child that is not started yet. None if another child has its name.
    pub(crate) fn add(
        &self,
        spec: ChildSpec,
        name: Option<ChildName>,
        origin: StateOrigin,
    ) -> Option<(Key, ChildName)> {
        let children = self.supervision().children;
        let declaration = match origin {
            StateOrigin::Given(_) => None,
            _ => children.iter().position(|other| other.name == spec.name),
        };
        let mut records = lock(&self.records);
        if name.as_ref().is_some_and(|name| records.is_taken(name)) {
            // The origin is the user's: it is dropped without the lock.
            drop(records);
            return None;
        }
        let key = key(declaration.unwrap_or(children.len()), records.made);
        records.made += 1;
        if let Some(name) = &name {
            records.names.insert(Arc::clone(name.shared()), key);
        }
        drop(records);
        // Without the lock: the cell of a supervisor makes the cells of its own children.
        let actor = self.make_cell(key, &spec, name.clone());
        let is_named = name.is_some();
        let name =
            name.unwrap_or_else(|| ChildName::from(format!("{}{}", spec.name, actor.label().id())));
        let child = ChildRecord {
            name: name.clone(),
            is_passing: !matches!(origin, StateOrigin::Declared(_)),
            spec,
            origin: Some(origin),
            actor,
            start: 0,
            restarts: 0,
            last_restart: None,
            state: ChildState::Stopped,
            deleted: false,
        };
        let mut records = lock(&self.records);
        if !is_named {
            records.names.insert(Arc::clone(name.shared()), key);
        }
        records.all.insert(key, child);
        Some((key, name))
    }

    fn make_cell(&self, key: Key, spec: &ChildSpec, name: Option<ChildName>) -> Arc<dyn AnyActor> {
        let supervisor = Weak::clone(&self.supervisor);
        let capacity = spec.capacity.or(self.supervision().capacity);
        let actor = (spec.functions.cell)(Arc::clone(&self.system), capacity);
        ParentLink::attach(&actor, supervisor, key, spec.rules.restart, name);
        actor
    }

    /// Calls `look` with all records, under their lock.
    pub(crate) fn records<R>(&self, look: impl FnOnce(&mut Records) -> R) -> R {
        look(&mut lock(&self.records))
    }

    /// Calls `look` with the record of a child, under the lock of all.
    pub fn record<R>(&self, key: Key, look: impl FnOnce(&mut ChildRecord) -> R) -> Option<R> {
        lock(&self.records).all.get_mut(&key).map(look)
    }

    /// Returns the actors of all children, in the order in which they start.
    pub fn actors(&self) -> Vec<Arc<dyn AnyActor>> {
        self.records(|records| records.all.pick(|child| Some(Arc::clone(&child.actor))))
    }

    pub(crate) fn info(&self) -> Vec<ChildInfo> {
        let info = |child: &ChildRecord| (!child.deleted).then(|| child.info());
        lock(&self.records).all.pick(info)
    }

    pub(crate) fn find(&self, name: &ChildName) -> Option<Key> {
        let records = lock(&self.records);
        let key = records.names.get(name.as_str()).copied()?;
        (!records.all.get(&key)?.deleted).then_some(key)
    }

    /// Returns the actor of a declared child.
    pub(crate) fn declared(&self, name: &str, index: usize) -> Option<Arc<dyn AnyActor>> {
        // Declared children are the first that the table has.
        let mut first = 0;
        for (declaration, spec) in self.supervision().children.iter().enumerate() {
            let count = match spec.dynamic {
                true => 0,
                false => spec.count.unwrap_or(1),
            };
            if spec.name == name && index < count {
                let key = key(declaration, (first + index) as u64);
                return self.record(key, |child| Arc::clone(&child.actor));
            }
            first += count;
        }
        None
    }

    /// Returns the actors of the dynamic children of one declaration.
    pub(crate) fn dynamic(&self, name: &str) -> Vec<Arc<dyn AnyActor>> {
        let wanted = |child: &ChildRecord| child.spec.rules.kind == Some(name);
        let pick = |child: &ChildRecord| wanted(child).then(|| Arc::clone(&child.actor));
        lock(&self.records).all.pick(pick)
    }

    /// Makes another actor for a child whose actor has ended permanently, or still blocks its thread.
    pub(crate) fn replace(&self, key: Key) -> Option<Arc<dyn AnyActor>> {
        let (spec, name, old) = self.record(key, |child| {
            let name = (!child.spec.dynamic).then(|| child.name.clone());
            (child.spec, name, Arc::clone(&child.actor))
        })?;
        let actor = self.make_cell(key, &spec, name);
        // It ends when its thread is free again.
        old.stop_as_child(false);
        let mut past = lock(&self.past);
        self.record(key, |child| child.actor = Arc::clone(&actor))?;
        past.add_exited(&old.stats());
        drop(past);
        self.invalidate_list(key);
        old.release();
        Some(actor)
    }

    /// Forgets a child that has ended. The handle of a declared child stays.
    pub(crate) fn forget(&self, key: Key) {
        let mut past = lock(&self.past);
        let gone = lock(&self.records).forget(key);
        if let Some(worker) = gone.as_ref().filter(|gone| gone.spec.together) {
            past.add_exited(&worker.actor.stats());
            lock(&self.restart_times).forget(key);
        }
        drop(past);
        self.invalidate_list(key);
        drop(gone);
    }

    /// Resets the declared children for the next incarnation of the supervisor, also deleted ones, and
    /// calls `each` with them. The other children wait for the commands that start them.
    pub(crate) fn restore(&self, mut each: impl FnMut(Key, &ChildRecord)) {
        let Records { all, names, .. } = &mut *lock(&self.records);
        all.for_each_mut(|key, child| {
            if child.is_passing {
                return;
            }
            child.state = ChildState::Stopped;
            if std::mem::take(&mut child.deleted) {
                names.insert(Arc::clone(child.name.shared()), key);
            }
            each(key, child);
        });
    }

    /// Drops the start arguments of a child that permanently ends by itself, unless it can be started
    /// again.
    pub(crate) fn drop_unneeded_origin(&self, key: Key, start: u64, kind: ExitKind) {
        let unneeded = self.record(key, |child| {
            (child.start == start && child.is_over(kind)).then(|| child.origin.take())
        });
        catch_panic::dispose(unneeded);
    }

    /// Returns the waits of the plan that the supervisor carries out.
    pub fn plan_waits(&self, home: &Arc<dyn Waiter>, of_command: bool) -> Vec<Wait> {
        let engine = lock(&self.engine);
        let waits = engine.as_ref().map(|engine| engine.waits(home, of_command));
        waits.unwrap_or_default()
    }
}
