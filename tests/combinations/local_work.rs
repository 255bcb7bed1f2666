//! Futures and streams that are not `Send`, in the background of a local actor.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, ThreadId};

use futures_util::{StreamExt, stream};
use zctor::prelude::*;
use zctor::sim::Sim;

use crate::programs::MS;
use crate::support::within;

#[actor(thread = local, key = u8)]
enum Reader {
    /// Streams 100 rows, pipes one more, and replies with all of them.
    #[reply(Vec<u32>, deferred)]
    Read,
    Row(u32),
    /// Starts a future that never ends. Returns the number of such futures before it.
    #[reply(usize)]
    Lease,
    /// Aborts a future, and waits until it is dropped.
    #[reply(())]
    Abort,
    Panic,
    /// Replies whether a local future that blocks for an answer of this actor is refused.
    #[reply(bool, deferred)]
    WaitForItself,
    /// Starts a future that says when it runs, and then blocks the thread.
    Block {
        runs: Sender<()>,
        until: Receiver<()>,
    },
}

struct ReaderState {
    rows: Rc<RefCell<Vec<u32>>>,
    caller: Option<Reply<Vec<u32>>>,
    leases: Arc<AtomicUsize>,
}

/// Is not `Send`, and must be dropped on the thread that has made it.
struct Lease(Rc<ThreadId>, Arc<AtomicUsize>);

impl Drop for Lease {
    fn drop(&mut self) {
        if *self.0 == thread::current().id() {
            self.1.fetch_sub(1, SeqCst);
        }
    }
}

impl ReaderState {
    fn hold_lease(&self) -> impl Future<Output = ()> + use<> {
        self.leases.fetch_add(1, SeqCst);
        let lease = Lease(Rc::new(thread::current().id()), Arc::clone(&self.leases));
        async move {
            std::future::pending::<()>().await;
            drop(lease);
        }
    }
}

#[handlers]
impl ReaderActor for ReaderState {
    fn read(&mut self, reply: Reply<Vec<u32>>, ctx: &mut Context<Reader>) {
        self.caller = Some(reply);
        ctx.attach_local(stream::iter(0..100).map(Rc::new), |row| Reader::Row(*row));
        let (rows, system) = (Rc::clone(&self.rows), ctx.system().unowned());
        let last = async move {
            while rows.borrow().len() < 100 {
                system.sleep(MS).await;
            }
            Rc::new(100)
        };
        ctx.pipe_local(last, |row| Reader::Row(*row));
    }
    fn row(&mut self, row: u32) {
        self.rows.borrow_mut().push(row);
        if let Some(caller) = self.caller.take_if(|_| row == 100) {
            caller.send(self.rows.take());
        }
    }
    fn lease(&mut self, ctx: &mut Context<Reader>) -> usize {
        let before = self.leases.load(SeqCst);
        ctx.spawn_local(self.hold_lease());
        before
    }
    async fn abort(&mut self, ctx: &mut Context<Reader>) {
        let (before, key) = (self.leases.load(SeqCst), ctx.spawn_local(self.hold_lease()));
        assert!(ctx.abort(key));
        while self.leases.load(SeqCst) > before {
            ctx.system().sleep(MS).await;
        }
    }
    fn wait_for_itself(&mut self, reply: Reply<bool>, ctx: &mut Context<Reader>) {
        let this = ctx.handle();
        ctx.spawn_local(async move { reply.send(this.abort().wait().is_err()) });
    }
    fn panic(&mut self, ctx: &mut Context<Reader>) {
        ctx.spawn_local(async { panic!("a torn row") });
    }
    fn block(&mut self, runs: Sender<()>, until: Receiver<()>, ctx: &mut Context<Reader>) {
        ctx.spawn_local(async move { _ = (runs.send(()), until.recv()) });
    }
}

async fn open(leases: Arc<AtomicUsize>) -> zctor::Result<ReaderState> {
    Ok(ReaderState {
        rows: Rc::default(),
        caller: None,
        leases,
    })
}

#[supervisor]
enum Library {
    #[child]
    Reader(Reader),
}

impl LibraryChildren for Arc<AtomicUsize> {
    fn reader(&mut self, _: &LibraryHandle) -> Child<Reader> {
        Reader::child_from(open(Arc::clone(self)))
    }
}

fn on_threads(test: fn(&System)) {
    within(60, move || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let on_tokio = runtime.block_on(async { System::builder().on_tokio().quiet().build() });
        test(&on_tokio.unwrap());
        test(&System::builder().quiet().build().unwrap());
    });
}

async fn read_restart_and_stop(system: &System) {
    let leases = Arc::<AtomicUsize>::default();
    let library = Library::start(system, Arc::clone(&leases)).await.unwrap();
    let keys = Reader::keyed_from(system, |_| open(Arc::default()));
    for reader in [library.reader(), keys.get(7)] {
        assert_eq!(reader.read().await.unwrap(), Vec::from_iter(0..=100));
        reader.abort().await.unwrap();
        assert!(reader.wait_for_itself().await.unwrap());
    }

    let reader = library.reader();
    assert_eq!(reader.lease().await.unwrap(), 0);
    reader.panic().unwrap();
    // Each attempt adds a lease, until the restart has dropped them all.
    while reader.lease().await.unwrap() > 0 {
        system.sleep(MS).await;
    }

    library.stop();
    library.stopped().await;
    assert_eq!(leases.load(SeqCst), 0);
}

#[test]
fn local_work_runs_and_is_dropped_on_the_actors_thread() {
    on_threads(|system| futures_executor::block_on(read_restart_and_stop(system)));
}

#[test]
fn local_work_runs_in_a_simulation() {
    for seed in 0..100 {
        let sim = Sim::builder(seed).quiet().build();
        sim.block_on(read_restart_and_stop(sim.system())).unwrap();
    }
}

#[test]
fn kill_ends_a_child_whose_local_future_blocks_its_thread() {
    on_threads(|system| {
        let library = Library::start(system, Arc::<AtomicUsize>::default())
            .wait()
            .unwrap();
        let (blocked, (runs, is_running), (_release, until)) =
            (library.reader(), channel(), channel());
        blocked.block(runs, until).unwrap();
        is_running.recv().unwrap();
        blocked.kill();
        assert!(!blocked.stopped().wait().unwrap().is_orderly());
    });
}
