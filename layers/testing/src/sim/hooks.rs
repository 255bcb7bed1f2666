//! The messages and events of a simulation: they are traced here, and get their faults.

use std::fmt;
use std::sync::Arc;
use std::task::Poll;

use zctor_executor::task::TaskTag;
use zctor_runtime::internals::{
    AnyActor, Parcel, ReaderId, Replicated, Shown, Signal, Simulator, SystemInner,
};
use zctor_runtime::{ActorId, ActorLabel, EventKinds};

use crate::sim::executor::SimExecutor;
use crate::sim::fault::FaultKind;
use crate::sim::message::{Addressed, HandlerStart, SendFate, SignalSource};
use crate::sim::trace::{EntryKind, SHOW_ALL, Sender, Trace};
use crate::sim::trace_recorder::TraceRecorder;

/// The text of an injected panic.
pub(crate) const INJECTED_PANIC: &str = "on purpose, as the simulation was told to";

impl SimExecutor {
    /// Calls `change` with the recorder of the trace, if there is one.
    pub(crate) fn change_trace(&self, change: impl FnOnce(&mut TraceRecorder)) {
        if let Some(all) = &mut self.state().trace {
            change(all);
        }
    }

    /// Subscribes to the events of a system, if there is a trace.
    pub(crate) fn add_trace_reader(&self, system: &SystemInner) -> Option<ReaderId> {
        // A trace shows a deadlock by its error.
        let kinds = EventKinds::ALL.without(EventKinds::DEADLOCKS);
        self.is_traced()
            .then(|| system.events.add_reader(kinds, usize::MAX))
    }

    pub(crate) fn trace(&self) -> Trace {
        self.trace_events();
        let trace = self.state().trace.as_ref().map(|all| all.trace.clone());
        let trace = trace.unwrap_or_default().with_labels();
        match std::env::var_os(SHOW_ALL).is_some_and(|it| it == "all") {
            true => trace,
            false => trace.without_internal(),
        }
    }

    /// Moves the events of all systems to the trace.
    pub(crate) fn trace_events(&self) {
        let state = self.state();
        let Some(recorder) = &state.trace else { return };
        let mut logs = vec![(None, recorder.reader, self.system())];
        for (node, machine) in state.machines.iter().enumerate() {
            logs.push((Some(node), machine.reader, machine.system.upgrade()));
        }
        let now = state.elapsed;
        drop(state);
        for (node, reader, system) in logs {
            let (Some(reader), Some(system)) = (reader, system) else {
                continue;
            };
            while let Poll::Ready(Some(event)) = system.events.read(reader, None) {
                let (actor, incarnation) = (event.actor().cloned(), event.incarnation().max(1));
                // The event of a node has the time of that node's clock.
                let at = node.map_or(event.since_start(), |_| now);
                self.state().record(
                    at,
                    node,
                    actor,
                    incarnation,
                    EntryKind::Event(event.kind().clone()),
                );
            }
        }
    }

    /// Adds a fault of a node, or of the whole network, to the trace.
    pub(crate) fn note(&self, node: Option<usize>, phrase: fmt::Arguments<'_>) {
        if self.is_traced() {
            self.trace_events();
            let state = &mut *self.state();
            let fault = EntryKind::NodeFault(phrase.to_string());
            state.record(state.elapsed, node, None, 1, fault);
        }
    }

    fn find(&self, actor: ActorId) -> Option<Arc<dyn AnyActor>> {
        self.systems()
            .iter()
            .find_map(|system| system.registry.find(actor))
    }

    fn label(&self, actor: ActorId) -> Option<ActorLabel> {
        Some(self.find(actor)?.label())
    }

    /// Returns the sender of a message that is sent now.
    fn sender(&self) -> Sender {
        let state = self.state();
        if let Some(remote) = state.trace.as_ref().and_then(|all| all.arriving.clone()) {
            return remote;
        }
        let actor = state.running.and_then(TaskTag::owner);
        drop(state);
        let label = actor.and_then(|actor| self.label(ActorId::of(actor)));
        label.map_or(Sender::Outside, Sender::Actor)
    }
}

/// The reports of the taps.
impl SimExecutor {
    pub(super) fn on_send(&self, message: &Addressed) -> SendFate {
        self.state().on_send(message)
    }

    pub(super) fn on_queued(&self, message: &Addressed) {
        if !self.is_traced() {
            return;
        }
        let running = self.state().running;
        let sender = match running.and_then(TaskTag::owner) {
            Some(actor) if actor == message.to.owner() => Sender::Itself,
            _ => self.sender(),
        };
        self.change_trace(|all| all.on_queued(message, sender));
    }

    pub(super) fn on_refused(&self, message: &Addressed) {
        self.state().on_refused(message);
        self.on_dropped(message, true);
    }

    pub(super) fn on_dropped(&self, message: &Addressed, newest: bool) {
        self.change_trace(|all| drop(all.on_removed(message, newest)));
    }

    pub(super) fn on_batch_items(&self, contents: Vec<String>) {
        self.change_trace(|all| all.items = contents);
    }

    pub(super) fn on_handle(&self, message: &Addressed, handling: HandlerStart) {
        // Events from before the message come first.
        self.trace_events();
        let label = self.is_traced().then(|| self.label(message.to)).flatten();
        let mut state = self.state();
        let fault = state.on_handle(message, handling.batch);
        let incarnation = handling.incarnation;
        let recorder = state.trace.as_mut();
        let senders = recorder.map(|recorder| recorder.on_handle(message, handling));
        for (from, contents) in senders.unwrap_or_default() {
            let what = EntryKind::Message {
                message: message.message,
                contents,
                from,
            };
            let now = state.elapsed;
            let node = state.running_on.map(|process| process.node);
            state.record(now, node, label.clone(), incarnation, what);
        }
        let Some(fault) = fault else { return };
        state.record_fault(&fault);
        drop(state);
        match fault.kind {
            FaultKind::Kill => {
                if let Some(actor) = self.find(message.to) {
                    actor.kill();
                }
            }
            _ => panic!("{INJECTED_PANIC}"),
        }
    }
}

impl Simulator for SimExecutor {
    fn on_actor_end(&self, actor: ActorId) {
        self.state().remove_actor(actor);
    }

    fn on_signal(&self, signal: &Signal) {
        let origin = match signal {
            Signal::TimerFired(_) => SignalSource::Timer,
            Signal::PipeDone(_) => SignalSource::Pipe,
            Signal::StreamItem(..) | Signal::StreamEnded(_) | Signal::Panicked(..) => {
                SignalSource::Stream
            }
            Signal::ActorEnded(..) => SignalSource::Monitor,
            Signal::LinkEnded(_) => SignalSource::Link,
        };
        self.change_trace(|all| all.origin = Some(origin));
    }

    fn on_service(&self, actor: ActorId) {
        self.change_trace(|all| _ = all.services.insert(actor));
    }

    fn on_departure(&self, parcel: Parcel) {
        let sender = match self.sender() {
            relayed @ Sender::Remote(..) => relayed,
            local => Sender::Remote(parcel.node.as_str().into(), local.actor().cloned()),
        };
        self.change_trace(|all| drop(all.under_way.insert(parcel, sender)));
    }

    fn on_arrival(&self, parcel: Option<Parcel>) {
        self.change_trace(|all| {
            all.arriving = parcel.map(|parcel| {
                let sender = all.under_way.remove(&parcel);
                sender.unwrap_or_else(|| Sender::Remote(parcel.node.into(), None))
            });
        });
    }

    fn on_replicated(&self, shown: Shown, at: Replicated) {
        self.trace_events();
        let (message, contents) = (shown.message, vec![shown.content]);
        let from = match at {
            Replicated::Sent => self.sender(),
            Replicated::Applied(index) => Sender::Log(index),
            Replicated::Queried => Sender::Client,
        };
        let (actor, what) = match at {
            Replicated::Sent => (
                from.actor().cloned(),
                EntryKind::Request {
                    message,
                    contents,
                    to: shown.actor,
                },
            ),
            _ => (
                Some(shown.actor),
                EntryKind::Message {
                    message,
                    contents,
                    from,
                },
            ),
        };
        let state = &mut *self.state();
        let process = state.running.and(state.running_on);
        state.record(state.elapsed, process.map(|it| it.node), actor, 1, what);
        let recorded = state.trace.as_mut().map(|all| &mut all.trace.entries);
        if let Some(entry) = recorded.and_then(|it| it.last_mut()) {
            entry.is_internal = shown.is_internal;
        }
    }

    fn is_traced(&self) -> bool {
        self.state().trace.is_some()
    }
}
