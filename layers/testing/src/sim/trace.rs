//! The trace of a simulation: its entries and its text.

use std::fmt::{self, Write as _};
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::{ActorId, ActorLabel, EventKind};
use zctor_supervision::internals::Entities;
use zctor_supervision::internals::tree_format;

use crate::sim::fault::Fault;
use crate::sim::message::SignalSource;

/// The environment variable that, set to `all`, keeps the library's own messages in traces.
pub(crate) const SHOW_ALL: &str = "ZCTOR_SIM_TRACE";

/// The messages, events and faults of a simulation, in order. A simulation
/// records them with [`SimBuilder::trace`](crate::sim::SimBuilder::trace).
///
/// A printed trace has a line for each entry. The same seed gives the same output, byte for byte,
/// on any machine, if the actors depend on nothing outside the simulation.
///
/// The library's own messages, such as the heartbeats of replicas, are left out unless you set the
/// environment variable `ZCTOR_SIM_TRACE=all`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
///
/// #[actor] enum Lamp { #[reply(bool)] Toggle }
/// #[derive(Default)] struct LampState(bool);
/// #[handlers] impl LampActor for LampState {
///     fn toggle(&mut self) -> bool { self.0 = !self.0; self.0 }
/// }
///
/// let sim = Sim::builder(1).trace(true).build();
/// let lamp = Lamp::spawn(sim.system(), LampState::default());
/// lamp.toggle().wait().unwrap();
/// assert_eq!(
///     sim.trace().to_string(),
///     "         0ns  Lamp#1  started\n         0ns  Lamp#1  Toggle, from outside\n",
/// );
/// ```
#[derive(Debug, Clone, Default)]
pub struct Trace {
    pub(crate) entries: Vec<TraceEntry>,
    /// The number of entries that were left out.
    pub(crate) hidden: usize,
}

/// A message, an event or a fault in a [`Trace`].
///
/// ```
/// # use zctor::prelude::*;
/// # use zctor::sim::Sim;
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// let sim = Sim::builder(1).trace(true).build();
/// let lamp = Lamp::spawn(sim.system(), LampState);
/// lamp.on().unwrap();
/// sim.run_until_idle();
/// let trace = sim.trace();
/// let on = trace.entries().last().unwrap();
/// assert_eq!(on.message(), Some("On"));
/// assert_eq!(on.actor(), Some(&lamp.label()));
/// assert_eq!((on.from(), on.incarnation(), on.step()), (None, 1, 1));
/// ```
#[derive(Debug, Clone)]
pub struct TraceEntry {
    pub(crate) at: Duration,
    pub(crate) step: u64,
    pub(crate) node: Option<Arc<str>>,
    pub(crate) actor: Option<ActorLabel>,
    pub(crate) incarnation: u64,
    pub(crate) what: EntryKind,
    /// The entry is part of the library's own traffic.
    pub(crate) is_internal: bool,
}

#[derive(Debug, Clone)]
pub(crate) enum EntryKind {
    /// An actor begins to handle a message, or several of one sender as a batch.
    Message {
        message: &'static str,
        /// The fields of each message. Empty for one that shows none.
        contents: Vec<String>,
        from: Sender,
    },
    /// A message is sent to a replicated actor. It may never reach a replica.
    Request {
        message: &'static str,
        contents: Vec<String>,
        to: ActorLabel,
    },
    Event(EventKind),
    Fault(Fault),
    /// A fault of a node or of the network, as a phrase.
    NodeFault(String),
}

/// The sender of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Sender {
    Outside,
    Itself,
    /// A timer, pipe, stream, monitor or link of the actor itself.
    Local(SignalSource),
    Actor(ActorLabel),
    /// Another node of a cluster, with the actor unless a task has sent the message.
    Remote(Arc<str>, Option<ActorLabel>),
    /// The entry of a replica's log with this index.
    Log(u64),
    /// A handle that queries a replica.
    Client,
}

impl Sender {
    /// Returns the sender, if it is another actor than the receiver.
    pub(crate) fn actor(&self) -> Option<&ActorLabel> {
        match self {
            Sender::Actor(actor) | Sender::Remote(_, Some(actor)) => Some(actor),
            _ => None,
        }
    }
}

impl EntryKind {
    /// Returns false for a fault or a failure, which matters even in an actor of the library.
    pub(crate) fn is_routine(&self) -> bool {
        match self {
            EntryKind::Message { .. } | EntryKind::Request { .. } => true,
            EntryKind::Event(event) => !matches!(event, EventKind::Crashed(_)),
            EntryKind::Fault(_) | EntryKind::NodeFault(_) => false,
        }
    }
}

impl Trace {
    /// Leaves out the library's own traffic.
    pub(crate) fn without_internal(mut self) -> Trace {
        self.hidden = self.entries.extract_if(.., |it| it.is_internal).count();
        self
    }

    /// Sets the actors of faults, which are recorded by number alone.
    pub(crate) fn with_labels(mut self) -> Trace {
        for position in 0..self.entries.len() {
            if let EntryKind::Fault(fault) = &self.entries[position].what {
                let first = fault.target().and_then(|actor| self.first_of(actor));
                let names = first.map(|first| (first.node.clone(), first.actor.clone()));
                let entry = &mut self.entries[position];
                (entry.node, entry.actor) = names.unwrap_or_default();
            }
        }
        self
    }

    /// Returns the label of an actor, if the trace has an entry for it.
    pub(crate) fn label(&self, actor: ActorId) -> Option<&ActorLabel> {
        self.first_of(actor)?.actor()
    }

    fn first_of(&self, actor: ActorId) -> Option<&TraceEntry> {
        self.entries()
            .find(|entry| entry.actor().is_some_and(|label| label.id() == actor))
    }

    /// Returns the entries, the oldest first.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &TraceEntry> + ExactSizeIterator {
        self.entries.iter()
    }

    /// Returns a sequence diagram for Mermaid: a participant for each actor, an
    /// arrow for each message, a note for each event and fault.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor::sim::Sim;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// let sim = Sim::builder(1).trace(true).build();
    /// let lamp = Lamp::spawn(sim.system(), LampState);
    /// lamp.on().unwrap();
    /// sim.run_until_idle();
    /// assert_eq!(
    ///     sim.trace().mermaid(),
    ///     "sequenceDiagram\n    \
    ///          participant outside\n    \
    ///          participant a1 as Lamp#35;1\n    \
    ///          Note over a1: started (0ns)\n    \
    ///          outside->>a1: On (0ns)\n",
    /// );
    /// ```
    #[must_use]
    pub fn mermaid(&self) -> String {
        let mut text = "sequenceDiagram\n    participant outside\n".to_owned();
        let mut actors = OrderedMap::new();
        for entry in &self.entries {
            if let Some(actor) = &entry.actor {
                actors.insert(actor.id().get(), entry.on_node(actor));
            }
            if let EntryKind::Message { from, .. } = &entry.what
                && let Some(from) = from.actor()
            {
                actors.get_or_insert_with(from.id().get(), || from.to_string());
            }
        }
        for (id, actor) in actors.iter() {
            let name = escaped(actor);
            // Writing to a `String` does not fail.
            let _ = writeln!(text, "    participant a{id} as {name}");
        }
        for entry in &self.entries {
            let number = |actor: &ActorLabel| format!("a{}", actor.id().get());
            let at = entry.actor.as_ref().map_or("outside".to_owned(), number);
            let note = |text: &str| format!("Note over {at}: {}", escaped(text));
            let line = match &entry.what {
                EntryKind::Message {
                    message,
                    contents,
                    from,
                } => {
                    let from = match from {
                        Sender::Itself | Sender::Local(_) | Sender::Log(_) => at.clone(),
                        other => other.actor().map_or("outside".to_owned(), number),
                    };
                    let message = message_text(message, contents);
                    format!("{from}->>{at}: {}", escaped(&message))
                }
                request @ EntryKind::Request { .. } => note(&request.to_string()),
                EntryKind::Event(event) => note(&event.to_string()),
                EntryKind::Fault(fault) => note(&fault.phrase()),
                EntryKind::NodeFault(phrase) => note(&entry.on_node(phrase)),
            };
            let _ = writeln!(text, "    {line} ({:?})", entry.at);
        }
        text
    }

    /// Writes the last `lines` entries, and the number of those that it skips.
    pub(crate) fn write(&self, f: &mut fmt::Formatter<'_>, lines: usize) -> fmt::Result {
        let skip = self.entries.len().saturating_sub(lines);
        if skip > 0 {
            writeln!(f, "{:>12}  {skip} earlier lines", "…")?;
        }
        let shown = &self.entries[skip..];
        let width = shown.iter().map(|entry| entry.who().len()).max();
        let width = width.unwrap_or(0);
        for entry in shown {
            let (at, who) = (format!("{:?}", entry.at), entry.who());
            writeln!(f, "{at:>12}  {who:width$}  {}", entry.what)?;
        }
        Ok(())
    }
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, usize::MAX)
    }
}

impl TraceEntry {
    /// Returns the virtual time since the start of the simulation.
    #[must_use]
    pub fn at(&self) -> Duration {
        self.at
    }

    /// Returns the number of the step in which this entry was recorded.
    #[must_use]
    pub fn step(&self) -> u64 {
        self.step
    }

    /// Returns the name of the [node](crate::sim::SimNode) that this entry concerns.
    #[must_use]
    pub fn node(&self) -> Option<&str> {
        self.node.as_deref()
    }

    /// Returns the actor that this entry concerns, or `None` if the entry concerns a node or the
    /// whole simulation.
    #[must_use]
    pub fn actor(&self) -> Option<&ActorLabel> {
        self.actor.as_ref()
    }

    /// Returns the number of the actor's incarnation, from 1.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Returns the variant of the message, or `None` if this entry is not a message.
    #[must_use]
    pub fn message(&self) -> Option<&'static str> {
        match self.what {
            EntryKind::Message { message, .. } => Some(message),
            _ => None,
        }
    }

    /// Returns the fields of the message as the trace shows them. A field that is not `Debug`
    /// appears as `_`, and a long field is truncated. Returns `None` if the message has no field
    /// that can be shown, or this entry is not a message. For a batch, returns the fields of the
    /// first message.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor::sim::Sim;
    /// # #[actor] enum Lamp { Dim { to: u8 } }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn dim(&mut self, _to: u8) {} }
    /// let sim = Sim::builder(1).trace(true).build();
    /// let lamp = Lamp::spawn(sim.system(), LampState);
    /// lamp.dim(40).unwrap();
    /// sim.run_until_idle();
    /// let trace = sim.trace();
    /// let dim = trace.entries().last().unwrap();
    /// assert_eq!(dim.fields(), Some("{ to: 40 }"));
    /// assert_eq!(dim.message(), Some("Dim"));
    /// ```
    #[must_use]
    pub fn fields(&self) -> Option<&str> {
        let EntryKind::Message { contents, .. } = &self.what else {
            return None;
        };
        Some(contents.first()?.trim_start()).filter(|first| !first.is_empty())
    }

    /// Returns the sender of the message, which may be the receiver itself. Returns `None` if the
    /// message was sent from outside of all actors, if a replica handles the message, or if this
    /// entry is not a message.
    #[must_use]
    pub fn from(&self) -> Option<&ActorLabel> {
        let EntryKind::Message { from, .. } = &self.what else {
            return None;
        };
        match from {
            Sender::Itself | Sender::Local(_) => self.actor.as_ref(),
            other => other.actor(),
        }
    }

    /// Returns the event, or `None` if this entry is not an event.
    #[must_use]
    pub fn event(&self) -> Option<&EventKind> {
        match &self.what {
            EntryKind::Event(event) => Some(event),
            _ => None,
        }
    }

    /// Returns `text`, behind the name of the node if there is one.
    fn on_node(&self, text: impl fmt::Display) -> String {
        match self.node() {
            Some(node) => format!("{}: {text}", node.escape_debug()),
            None => text.to_string(),
        }
    }

    fn who(&self) -> String {
        match &self.actor {
            None => self
                .node()
                .unwrap_or("the simulation")
                .escape_debug()
                .to_string(),
            Some(actor) if self.incarnation > 1 => {
                self.on_node(format_args!("{actor} (incarnation {})", self.incarnation))
            }
            Some(actor) => self.on_node(actor),
        }
    }
}

/// The fields of this many messages of a batch are shown.
const SHOWN: usize = 5;

/// Returns the text of a message, or of a batch with the number of its messages.
fn message_text(message: &str, contents: &[String]) -> String {
    if let [content] = contents {
        return format!("{message}{content}");
    }
    let mut text = format!("{} {message}", contents.len());
    if contents.iter().all(String::is_empty) {
        return text;
    }
    for (position, content) in contents.iter().take(SHOWN).enumerate() {
        text += if position == 0 { ": " } else { ", " };
        text += content.trim_start();
    }
    if contents.len() > SHOWN {
        text += ", …";
    }
    text
}

impl fmt::Display for EntryKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            EntryKind::Message {
                message,
                contents,
                from,
            } => {
                write!(f, "{}, from ", message_text(message, contents))?;
                match from {
                    Sender::Outside => f.write_str("outside"),
                    Sender::Itself => f.write_str("itself"),
                    Sender::Local(SignalSource::Timer) => f.write_str("its timer"),
                    Sender::Local(SignalSource::Pipe) => f.write_str("its pipe"),
                    Sender::Local(SignalSource::Stream) => f.write_str("its stream"),
                    Sender::Local(SignalSource::Monitor) => f.write_str("its monitor"),
                    Sender::Local(SignalSource::Link) => f.write_str("its link"),
                    Sender::Actor(from) => write!(f, "{from}"),
                    Sender::Remote(node, Some(from)) => {
                        write!(f, "{from} on {}", node.escape_debug())
                    }
                    Sender::Remote(node, None) => write!(f, "node {}", node.escape_debug()),
                    Sender::Log(index) => write!(f, "log entry {index}"),
                    Sender::Client => f.write_str("a client"),
                }
            }
            EntryKind::Request {
                message,
                contents,
                to,
            } => {
                let (message, group) = (message_text(message, contents), to.name());
                let (protocol, group) = (to.protocol(), group.unwrap_or_default());
                write!(f, "sends {message} to {protocol} {group:?}")
            }
            EntryKind::Event(event) => f.write_str(&one_line(&event.to_string())),
            EntryKind::Fault(fault) => write!(f, "on purpose: {}", fault.phrase()),
            EntryKind::NodeFault(phrase) => write!(f, "on purpose: {phrase}"),
        }
    }
}

fn one_line(text: &str) -> String {
    text.lines().collect::<Vec<_>>().join(" ")
}

/// Returns a text as one line of a Mermaid diagram.
fn escaped(text: &str) -> String {
    tree_format::escaped(&one_line(text), ENTITIES)
}

const ENTITIES: Entities = &[('#', "#35;"), (';', "#59;"), ('"', "#quot;")];
