//! A node on each backend, and rows to write.

use std::fmt::Debug;
use std::hash::{BuildHasher, RandomState};
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI64, AtomicU32};
use std::sync::{Arc, LazyLock, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

use zctor::extend::Services;
use zctor::extend::guard::lock;
use zctor::sim::Sim;

use crate::backend::batch::Batch;
use crate::backend::delivery::{
    LanePage, LaneRange, LaneRead, Position, Scan, ScanIndex, ScanPage,
};
use crate::backend::memory::{Memory, MemoryDatabase};
use crate::backend::records::{
    Address, Dead, Failure, Lane, Message, Receipt, RunningOn, StateRow, Write,
};
use crate::backend::roster::{Applicant, Change, Contact, Registry, Roster, ShardRow, Shards};
use crate::backend::sqlite::Sqlite;
use crate::backend::{
    Answer, Backend, Commit, Failed, Fence, FenceMove, Found, Heads, Read, Session,
};
use crate::base::ids::{CommitNumber, Epoch, IdClock, MessageId, NodeId, ProcessId};
use crate::base::time::WallTime;

/// A process that has joined.
pub(super) struct Node<'a, B: ?Sized = dyn Backend> {
    /// None if the backend has a thread of its own.
    pub(super) sim: Option<&'a Sim>,
    pub(super) backend: Box<B>,
    pub(super) session: Session,
}

/// Lets another process join, which replaces the one before it.
pub(super) type Join<'a> = &'a dyn Fn() -> Node<'a>;

/// Runs a future without tokio, as the threads of a system do.
pub(super) fn block_on<F: Future>(future: F) -> F::Output {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let (waker, mut future) = (
        Waker::from(Arc::new(Unpark(thread::current()))),
        pin!(future),
    );
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

impl<B: Backend + ?Sized> Node<'_, B> {
    pub(super) fn wait<T, E: Debug>(&self, answer: Answer<T, E>) -> T {
        match self.sim {
            Some(sim) => sim.block_on(answer).unwrap().unwrap(),
            None => block_on(answer).unwrap(),
        }
    }

    pub(super) fn fence(&self) -> Fence {
        self.wait(self.backend.fence(self.session.node))
    }

    pub(super) fn send(&self, from: i64, now: i64, writes: &[Write]) -> Answer<Commit, Failed> {
        let answer = self.begin_commit(from, now, writes);
        Box::pin(async { Ok(answer.await?.0) })
    }

    pub(super) fn heads(&self, writes: &[Write]) -> Vec<i64> {
        let (_, heads) = self.wait(self.begin_commit(self.fence().number.0, 0, writes));
        heads.iter().map(|head| head.id.0).collect()
    }

    fn begin_commit(
        &self,
        from: i64,
        now: i64,
        writes: &[Write],
    ) -> Answer<(Commit, Heads), Failed> {
        let step = FenceMove {
            node: self.session.node,
            from: CommitNumber(from),
            slack: 0,
            to: CommitNumber(from + 1),
            clock: IdClock(self.session.clock.0 + 1_000),
            follows: false,
        };
        self.backend
            .commit(step, Arc::new(Batch::new(writes.iter(), WallTime(now))))
    }

    pub(super) fn commit(&self, from: i64, now: i64, writes: &[Write]) -> Commit {
        self.wait(self.send(from, now, writes))
    }

    pub(super) fn write(&self, writes: &[Write]) {
        assert_eq!(
            self.commit(self.fence().number.0, 0, writes),
            Commit::Applied
        );
    }

    pub(super) fn read(&self, read: Read) -> Found {
        self.wait(self.backend.read(vec![read])).remove(0).unwrap()
    }

    pub(super) fn has_receipt(&self, key: &str, id: &str) -> bool {
        matches!(
            self.read(Read::Receipt(at("K", key), id.into())),
            Found::Receipt(Some(_))
        )
    }

    pub(super) fn keys(&self, after: Option<&str>, limit: usize) -> String {
        self.wait(self.backend.keys("K".into(), after.map(Arc::from), limit))
            .join(",")
    }

    pub(super) fn scan(&self, scan: Scan) -> ScanPage {
        self.wait(self.backend.scan(scan))
    }

    /// Reads at most `limit` messages of each lane, behind the ID `after`.
    pub(super) fn lanes(
        &self,
        lanes: &[&Lane],
        after: i64,
        limit: usize,
        now: i64,
    ) -> Vec<LanePage> {
        self.wait(self.backend.lanes(lane_read(lanes, after, limit, now)))
    }

    /// Returns all messages of the lanes that a scan finds.
    pub(super) fn messages(&self, scan: Scan) -> Vec<Message> {
        let now = scan.now.0;
        let entries = self.scan(scan).entries.into_iter();
        let pages = entries.flat_map(|entry| self.lanes(&[&entry.lane], i64::MIN, 99, now));
        Vec::from_iter(
            pages
                .flat_map(|page| page.messages)
                .map(|waiting| waiting.message),
        )
    }

    /// Returns the IDs of the tells to the kind `K`.
    pub(super) fn tells(&self) -> Vec<i64> {
        let tells = self.messages(scan(ScanIndex::Tells, 0)).into_iter();
        tells.map(|tell| tell.id.0).collect()
    }
}

pub(super) fn on_memory_and_sqlite(case: fn(Join)) {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let simulation = Sim::new(0);
    let (sim, system) = (Some(&simulation), || simulation.system().for_services());
    let tables = Arc::<Mutex<MemoryDatabase>>::default();
    case(&|| {
        let (system, tables) = (system(), Arc::clone(&tables));
        let session = lock(&tables).join(WallTime(0));
        let backend = Box::new(Memory::new(system, tables));
        Node {
            sim,
            backend,
            session,
        }
    });
    let (process, number) = (std::process::id(), NEXT.fetch_add(1, Relaxed));
    let folder = std::env::temp_dir().join(format!("zctor-backend-{process}-{number}"));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir(&folder).unwrap();
    case(&|| {
        // Without its lock file, only the fence protects the store. The file is renamed, because under
        // Wine and on older Windows a deleted file keeps its name while it is open.
        let aside = folder.join(format!("db-lock-{}", NEXT.fetch_add(1, Relaxed)));
        let _ = std::fs::rename(folder.join("db-lock"), aside);
        let (sqlite, session) = Sqlite::open(system(), &folder.join("db"), WallTime(0)).unwrap();
        let backend = Box::new(sqlite);
        Node {
            sim,
            backend,
            session,
        }
    });
    std::fs::remove_dir_all(&folder).unwrap();
}

pub(super) fn at(kind: &str, key: &str) -> Address {
    let (kind, key) = (kind.into(), key.into());
    Address { kind, key }
}

pub(super) fn state(kind: &str, key: &str, json: &str) -> Write {
    let (version, json) = (3, json.into());
    Write::State(at(kind, key), Some(StateRow { version, json }))
}

pub(super) fn tell(kind: &str, key: &str, name: &str, id: i64) -> Message {
    let (to, is_timer, name) = (at(kind, key), false, name.into());
    let (lane, body) = (Lane { to, is_timer, name }, [0, 255].into());
    Message {
        lane,
        id: MessageId(id),
        due: WallTime::IMMEDIATELY,
        period: None,
        attempts: 2,
        body,
    }
}

pub(super) fn timer(kind: &str, key: &str, name: &str, id: i64, due: i64) -> Message {
    let mut timer = tell(kind, key, name, id);
    timer.lane.is_timer = true;
    timer.due = WallTime(due);
    timer.period = Some(7);
    timer
}

pub(super) fn put(message: Message) -> Write {
    Write::Message(message.message_key(), Some(message))
}

/// Returns a scan of the kind `K` from the start.
pub(super) fn scan(index: ScanIndex, now: i64) -> Scan {
    Scan {
        kind: "K".into(),
        shards: Shards::ALL,
        index,
        from: Position::start(),
        now: WallTime(now),
        horizon: WallTime::MAX,
        limit: 99,
    }
}

pub(super) fn lane_read(lanes: &[&Lane], after: i64, limit: usize, now: i64) -> LaneRead {
    let range = |lane: &&Lane| LaneRange {
        lane: (*lane).clone(),
        after: MessageId(after),
        limit,
    };
    LaneRead {
        kind: Arc::clone(&lanes[0].to.kind),
        lanes: lanes.iter().map(range).collect(),
        now: WallTime(now),
        max_body: usize::MAX,
    }
}

pub(super) fn ids(page: &ScanPage) -> Vec<i64> {
    page.entries.iter().map(|entry| entry.id.0).collect()
}

/// Returns the row of a message whose next attempt is at its `due`.
pub(super) fn failure(message: &Message) -> Failure {
    Failure {
        scheduled: WallTime(1),
        crashes: 2,
        running_on: RunningOn::Begun(NodeId(i64::MAX)),
        uptime: 4,
        error: "why\0".into(),
        ..Failure::first(message, WallTime(3))
    }
}

pub(super) fn failed(message: &Message) -> Write {
    Write::Failure(message.id, Some(failure(message)))
}

pub(super) fn dead(message: Message) -> Write {
    let (error, at) = ("why".to_owned(), 5);
    Write::Dead(
        message.id,
        Some(Dead {
            message,
            error,
            at: WallTime(at),
        }),
    )
}

pub(super) fn receipt(key: &str, id: &str, expires: i64) -> Write {
    let (digest, reply) = (-1, [0, 255].into());
    Write::Receipt(
        at("K", key),
        id.into(),
        Receipt {
            digest,
            reply,
            expires: WallTime(expires),
        },
    )
}

/// A backend that many nodes share.
pub(super) trait Shared: Backend + Registry {}

impl<B: Backend + Registry> Shared for B {}

/// Lets the process with this number join.
pub(super) type JoinAs<'a> = &'a dyn Fn(i64) -> Node<'a, dyn Shared>;

pub(super) fn tagged(process: i64) -> ProcessId {
    ProcessId::obeying_claims(process << 24)
}

pub(super) fn contact(process: i64) -> Contact {
    Contact {
        process: tagged(process),
        name: format!("node-{process}"),
        address: format!("127.0.0.1:{process}"),
        host: "host".to_owned(),
    }
}

pub(super) fn applicant(process: i64) -> Applicant {
    Applicant {
        node: new_node(),
        contact: contact(process),
        store_id: None,
        timeline: None,
        patience: Duration::from_secs(3_600),
        now: WallTime(0),
    }
}

/// Returns IDs of nodes that fall, so that their order is not the order of joining.
pub(super) fn new_node() -> NodeId {
    // Another range in each run, because a stored dump has the IDs of an earlier one.
    static NEXT: LazyLock<AtomicI64> =
        LazyLock::new(|| AtomicI64::new(i64::MAX - (RandomState::new().hash_one(0) >> 2) as i64));
    NodeId(NEXT.fetch_sub(1, Relaxed))
}

impl<B: Shared + ?Sized> Node<'_, B> {
    pub(super) fn change(&self, changes: impl IntoIterator<Item = Change>) {
        self.write(&Vec::from_iter(changes.into_iter().map(Write::Change)));
    }

    pub(super) fn roster(&self) -> Roster {
        self.wait(self.backend.roster(true))
    }

    /// Returns the node and the epoch of a shard of the kind `K`.
    pub(super) fn holder(&self, shard: u8) -> (NodeId, i64) {
        let holders = self.roster().shards.remove("K");
        let holder = holders.map_or_else(ShardRow::default, |all| all[usize::from(shard)]);
        (holder.node, holder.epoch.0)
    }

    /// Returns the change that revokes this node at a commit number.
    pub(super) fn revoke(&self, number: i64) -> Change {
        let node = self.session.node;
        Change::Revoke {
            node,
            number: CommitNumber(number),
        }
    }
}

pub(super) fn claim(shard: u8, epoch: i64) -> Change {
    let kind = "K".into();
    Change::Claim {
        kind,
        shard,
        epoch: Epoch(epoch),
    }
}

pub(super) fn on_memory(case: fn(JoinAs)) {
    let (sim, tables) = (Sim::new(0), Arc::<Mutex<MemoryDatabase>>::default());
    case(&|process| {
        let backend = Box::new(Memory::new(
            sim.system().for_services(),
            Arc::clone(&tables),
        ));
        let session = sim.block_on(backend.join(applicant(process)));
        let (sim, session) = (Some(&sim), session.unwrap().unwrap().unwrap().session);
        Node {
            sim,
            backend,
            session,
        }
    });
}
