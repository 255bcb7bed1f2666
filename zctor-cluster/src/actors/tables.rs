//! The data of this node and its sessions. The types refer to one another, so they share a file;
//! the other files add their functions, each for one concern.

use std::any::TypeId;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::hash::RandomState;
use std::num::NonZeroUsize;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::Waker;
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;
use zctor::System;
use zctor::extend::Unanswered;
use zctor::extend::remote::{Actor, StrongActor};
use zctor::extend::remote::{Marks, Progress, Recall};
use zctor_codec::Schema;

use crate::Node;
use crate::actors::ledger::Ledger;
use crate::actors::outbox::Outbox;
use crate::actors::record::{Exited, Key, Origin};
use crate::actors::traces::Traces;
use crate::events::Subscribers;

/// The name and the tag of each remote variant.
pub(super) type Tags = &'static [(&'static str, &'static str)];

/// Sizes in bytes.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) message: usize,
    /// Senders are refused when this much waits for one node.
    pub(crate) queue: usize,
}

/// This node, as all its sessions share it.
pub(crate) struct Host {
    pub(crate) system: System,
    /// The system for the timers of the node itself, which ignore tokio's paused clock.
    pub(crate) services: System,
    pub(crate) name: String,
    pub(crate) limits: Limits,
    pub(crate) exports: Exports,
    pub(crate) events: Subscribers,
    pub(crate) peers: Mutex<BTreeMap<String, Arc<Peer>>>,
    /// Called with the number of an exported actor that has ended, before other nodes are told.
    pub(super) at_end: Box<dyn Fn(u64) + Send + Sync>,
    /// Limits the actors that are starting at the request of other nodes. The limit is not per session, because a
    /// start can outlive its session.
    pub(crate) starts: Arc<Semaphore>,
    /// A handle has led through a middle node at some time.
    pub(super) has_indirect: AtomicBool,
    /// This node has begun to leave the cluster.
    pub(crate) is_leaving: AtomicBool,
    pub(super) began: Instant,
    pub(crate) traces: Traces,
}

/// One session with another node.
pub(crate) struct Peer {
    pub(crate) host: Arc<Host>,
    pub(crate) node: Node,
    /// None when the session has ended.
    pub(super) tables: Mutex<Option<Tables>>,
    /// The session goes on and its queue has room. Like `queued`, it is written under the lock.
    pub(super) is_ready: AtomicBool,
    pub(super) queued: AtomicUsize,
    pub(super) message_limit: usize,
}

#[derive(Default)]
pub(crate) struct Tables {
    pub(crate) outbox: Outbox,
    pub(super) driver: Option<Waker>,
    /// A payload has left the outbox, and the link has not taken all of it yet.
    pub(super) is_sending: bool,
    /// Senders that wait for room.
    pub(super) senders: Vec<Waker>,
    pub(super) is_closing: bool,
    pub(super) tells: Ledger<Address>,
    pub(super) requests: BTreeMap<u64, Box<dyn Waiting>>,
    /// Requests whose cancellation shows only in their reply ports.
    pub(super) relayed: Vec<u64>,
    /// The asks of the other node, each with the number of its actor.
    pub(super) asks: BTreeMap<u64, (u64, Arc<dyn OpenAsk>)>,
    /// The actors that the other node may reach.
    pub(super) leases: BTreeMap<u64, Lease>,
    /// The proxies of its actors: one for each type that an actor is known by.
    pub(super) imports: BTreeMap<u64, Vec<Import>>,
    /// The imports that lead on to a third node, by their keys there.
    pub(super) indirect: BTreeMap<Key, u64>,
    /// Our actors with a request for credit that waits for room, each with the requests that have come after it.
    pub(super) full: BTreeMap<u64, Vec<u64>>,
    /// Our hosted actors whose progress is to be sent.
    pub(super) progressed: Vec<u64>,
    /// The number of new imports until unused ones are removed.
    pub(super) until_sweep: usize,
    /// The labels of linked actors of the other node, by the numbers of our actor and theirs.
    pub(super) links: BTreeMap<(u64, u64), String>,
    /// The numbers of the schemas that were sent.
    pub(super) schemas: HashMap<TypeId, usize>,
}

/// The proxy and the variant of a tell.
#[derive(Clone)]
pub(crate) struct Address {
    pub(super) to: Option<Actor>,
    pub(super) message: &'static str,
    /// The session and the tag of a tell that was passed on. If the tell is lost, the next sender
    /// on the node of that session gets the error.
    pub(super) source: Option<Box<(Weak<Peer>, &'static str)>>,
    /// The tell is from the relay of a hosted actor, which counts its loss.
    pub(super) is_relayed: bool,
}

/// The body of a reply with its handles, or the reason why there is none.
pub(crate) type Answer<'a> = Result<(&'a [u8], Vec<Offer>), Unanswered>;

/// A request that waits for its answer.
pub(crate) trait Waiting: Send {
    fn answer(self: Box<Self>, peer: &Peer, answer: Answer<'_>);

    fn is_withdrawn(&self) -> bool {
        false
    }
}

#[derive(Default)]
pub(crate) struct Exports {
    pub(super) table: Mutex<ExportTable>,
    /// The key of the proofs. It is not from the system's generator, whose numbers other nodes see.
    /// A simulation still repeats itself, since proofs have one length and are only compared.
    pub(super) secret: RandomState,
}

#[derive(Default)]
pub(super) struct ExportTable {
    pub(super) alive: BTreeMap<u64, Arc<Export>>,
    pub(super) ended: VecDeque<(u64, Exited)>,
    pub(super) schemas: HashMap<TypeId, Arc<[u8]>>,
}

/// An actor that can be lent. It does not keep the actor alive.
pub(crate) struct Export {
    pub(crate) actor: Actor,
    pub(crate) key: Key,
    pub(super) target: Box<dyn Target>,
    /// The name that its proxies show.
    pub(super) name: String,
    pub(super) protocol: TypeId,
    pub(super) schema: Arc<[u8]>,
    /// Set before the sessions are told, which a new lease checks under the lock of its session.
    pub(super) end: OnceLock<Exited>,
}

/// A handle of an export.
pub(crate) struct Lent {
    pub(crate) export: Arc<Export>,
    /// The actor stops when the other node gives the handle back, or leaves.
    pub(crate) is_child: bool,
    pub(super) _hold: StrongActor,
}

/// The right of the other node to reach an export.
pub(crate) struct Lease {
    pub(super) export: Arc<Export>,
    pub(super) count: u64,
    /// Set while the count is not zero.
    pub(super) lent: Option<Lent>,
    /// The other node has the actor's relay, and gets its progress.
    pub(super) is_hosted: bool,
}

/// The mailbox of an export.
pub(crate) trait Target: Send + Sync {
    /// Decodes a message and queues it, without waiting. Returns false if an ask was refused through its
    /// port. After an error the caller tells the sender.
    fn deliver(
        &self,
        arrival: Arrival<'_>,
        body: &[u8],
        offers: Vec<Offer>,
    ) -> Result<bool, Unanswered>;
    fn credit(&self) -> Pin<Box<dyn Future<Output = usize> + Send>>;
    fn status(&self) -> usize;
    /// Returns the capacity of a mailbox that makes its senders wait.
    fn waiting_capacity(&self) -> Option<usize>;

    /// Makes the actor report its progress to `reader`. Returns false if it cannot.
    fn host(&self, reader: Waker) -> bool;
    /// Counts a message from the relay of a hosted actor.
    fn count_arrival(&self, is_accepted: bool);
    /// `is_last` means that this node leaves.
    fn progress(&self, is_last: bool) -> Option<(Progress, Marks)>;
    /// The variant of a `recall` is named by its tag.
    fn recall(&self, recall: Recall<'_>);
    /// Announces a stop by a supervisor, which kills the actor after `limit`.
    fn shut_down(&self, limit: Option<Duration>);
    fn stop(&self);
    fn kill(&self);
    fn batch(&self, tag: &str, plan: Option<(usize, Duration)>);
}

/// The circumstances of a message.
#[derive(Clone, Copy)]
pub(crate) struct Arrival<'a> {
    pub(super) peer: &'a Arc<Peer>,
    pub(super) actor: &'a Actor,
    /// The request and the deadline of an ask.
    pub(super) ask: Option<(u64, Option<Instant>)>,
    /// It is from the relay of a hosted actor.
    pub(super) is_relayed: bool,
}

/// An ask of another node that is not answered yet.
pub(crate) trait OpenAsk: Send + Sync {
    /// Begins to wait for the reply. The port must not be with the actor yet.
    fn begin(self: Arc<Self>, deadline: Option<Instant>);
    /// Closes the reply channel, so that the actor skips the message.
    fn withdraw(&self);
}

/// A proxy. It outlives its last handle, for monitors, until a sweep finds it unused.
pub(crate) struct Import {
    pub(super) actor: Actor,
    /// The incarnation of the actor, as far as it is known.
    pub(super) incarnation: u64,
    pub(super) protocol: TypeId,
    pub(super) tags: Tags,
    pub(super) key: Key,
    /// The number of times that the handle has arrived since it was last given back.
    pub(super) count: u64,
}

/// A protocol of the other node, and our types that were found to fit it.
pub(crate) struct TheirSchema {
    pub(super) schema: Schema,
    pub(super) fitting: Mutex<Vec<TypeId>>,
}

/// A handle in a message, before serde has shown its type.
pub(crate) enum Offer {
    Here(StrongActor),
    There(Box<Loan>),
}

/// A handle of another node. Its drop gives it back, unless a proxy has counted it.
pub(crate) struct Loan {
    pub(super) peer: Arc<Peer>,
    pub(super) key: Key,
    pub(super) schema: Arc<TheirSchema>,
    pub(super) name: String,
    pub(super) origin: Option<Origin>,
    /// The capacity of a mailbox that makes its senders wait.
    pub(super) capacity: Option<NonZeroUsize>,
    pub(super) is_counted: bool,
}
