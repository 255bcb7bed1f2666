//! With the feature `tokio`, handlers, hooks and drops run inside the context of a tokio runtime,
//! on every kind of thread.

#[cfg(target_os = "linux")]
use crate::support::threads_named;
use crate::support::{Gate, eventually, within};
use std::cell::OnceCell;
use std::future::Future;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Handle, Runtime};
use zctor::prelude::*;
use zctor::test::TestClock;

#[actor]
enum Guest {
    #[reply(Option<tokio::runtime::Id>)]
    Context,
    #[reply(Vec<u8>)]
    Echo(Vec<u8>),
    #[reply(Duration)]
    Sleep(Duration),
    #[reply(u32)]
    Spawn,
    Block(Gate),
    #[reply(u32)]
    SleepWithinTheHandler,
}

struct Room;

fn context() -> Option<tokio::runtime::Id> {
    Handle::try_current().ok().map(|handle| handle.id())
}

#[handlers]
impl GuestActor for Room {
    fn context(&self) -> Option<tokio::runtime::Id> {
        context()
    }
    async fn echo(&mut self, value: Vec<u8>) -> Result<Vec<u8>, Failure> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await?;
            let mut bytes = Vec::new();
            stream.read_to_end(&mut bytes).await?;
            Ok::<_, std::io::Error>(bytes)
        });
        let mut client = TcpStream::connect(address).await?;
        client.write_all(&value).await?;
        client.shutdown().await?;
        Ok(server.await??)
    }
    async fn sleep(&mut self, value: Duration) -> Duration {
        let begun = Instant::now();
        tokio::time::sleep(value).await;
        begun.elapsed()
    }
    async fn spawn(&mut self) -> Result<u32, Failure> {
        Ok(tokio::spawn(async { 7 }).await?)
    }
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn sleep_within_the_handler(&mut self) -> u32 {
        // On a dedicated thread the actor's task drives the tokio future to its end.
        Handle::current().block_on(async {
            tokio::time::sleep(Duration::from_millis(2)).await;
            9
        })
    }
}

#[test]
fn own_runtime_surrounds_every_handler() {
    within(30, || {
        let system = System::builder()
            .name("around")
            .workers(2)
            .blocked_after(Duration::from_millis(20))
            .tokio()
            .build()
            .unwrap();
        let guest = Guest::spawn(&system, Room);
        assert_eq!(guest.echo(b"hello".to_vec()).wait().unwrap(), b"hello");
        let slept = guest.sleep(Duration::from_millis(10)).wait().unwrap();
        assert!(slept >= Duration::from_millis(10));
        assert_eq!(guest.spawn().wait().unwrap(), 7);
        let id = guest.context().wait().unwrap();
        assert!(id.is_some());
        // A dedicated thread, a thread for blocking work, and a replacement of a blocked worker.
        let own = Guest::builder(Room).dedicated().spawn(&system).unwrap();
        assert_eq!(own.context().wait().unwrap(), id);
        assert_eq!(own.sleep_within_the_handler().wait().unwrap(), 9);
        assert_eq!(own.echo(vec![1, 2]).wait().unwrap(), [1, 2]);
        assert_eq!(system.spawn_blocking(context).wait().unwrap(), id);
        let gate = Gate::default();
        let blockers = [0; 2].map(|_| Guest::spawn(&system, Room));
        for guest in &blockers {
            guest.block(gate.clone()).unwrap();
        }
        assert_eq!(guest.context().wait().unwrap(), id);
        gate.open();
        system.shutdown().wait().unwrap();
    });
}

fn one_thread() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

fn many_threads() -> Runtime {
    Builder::new_multi_thread().enable_all().build().unwrap()
}

#[test]
fn plain_system_has_own_runtime_wherever_it_is_built() {
    async fn life(system: System) {
        let guest = Guest::spawn(&system, Room);
        let a_moment = Duration::from_millis(2);
        assert!(guest.sleep(a_moment).await.unwrap() >= a_moment);
        assert_ne!(guest.context().await.unwrap(), context());
        system.shutdown().await.unwrap();
    }
    within(60, || {
        let clock = TestClock::new();
        let systems = || {
            let with_clock = System::builder().clock(&clock).build();
            [System::new(), System::builder().build(), with_clock]
        };
        for system in systems() {
            zctor::wait(life(system.unwrap())).unwrap();
        }
        for runtime in [one_thread(), many_threads()] {
            runtime.block_on(async {
                for system in systems() {
                    life(system.unwrap()).await;
                }
            });
        }
    });
}

/// Places where code ran outside a runtime.
#[derive(Clone, Default)]
struct Places {
    missing: Arc<Mutex<Vec<&'static str>>>,
    seen: Arc<AtomicUsize>,
}

impl Places {
    fn look(&self, place: &'static str) {
        self.seen.fetch_add(1, SeqCst);
        if context().is_none() {
            self.missing.lock().unwrap().push(place);
        }
    }
}

/// Records on drop if it is inside a runtime.
struct Dropped(Places, &'static str);

impl Drop for Dropped {
    fn drop(&mut self) {
        self.0.look(self.1);
    }
}

#[test]
fn hooks_and_drops_run_inside_the_context() {
    #[actor]
    enum Witness {
        Carry(Dropped),
        Block(Gate),
        Hang,
    }
    struct Eyes(Places, #[allow(dead_code)] Dropped);
    #[handlers]
    impl WitnessActor for Eyes {
        fn on_start(&mut self, ctx: &mut Context<Witness>) {
            self.0.look("on_start");
            let places = self.0.clone();
            ctx.attach(futures(places), |_| Witness::Hang);
        }
        fn on_stop(&mut self) {
            self.0.look("on_stop");
        }
        fn carry(&mut self, _value: Dropped) {}
        fn block(&mut self, value: Gate) {
            value.pass();
        }
        async fn hang(&mut self) {
            std::future::pending().await
        }
    }
    /// Stream without items that never ends.
    fn futures(places: Places) -> impl zctor::Stream<Item = ()> + Send + 'static {
        struct Looks(Places);
        impl zctor::Stream for Looks {
            type Item = ();
            fn poll_next(
                self: std::pin::Pin<&mut Self>,
                _: &mut std::task::Context<'_>,
            ) -> std::task::Poll<Option<()>> {
                self.0.look("a stream");
                std::task::Poll::Pending
            }
        }
        Looks(places)
    }
    within(60, || {
        let places = Places::default();
        let dropped = |place| Dropped(places.clone(), place);
        let spawn = |system: &System| {
            let eyes = Eyes(places.clone(), dropped("a state"));
            Witness::spawn(system, eyes)
        };
        let gate = Gate::default();
        for dropped_system in [false, true] {
            let system = System::builder()
                .workers(1)
                .quiet()
                .grace(Duration::from_millis(20))
                .blocked_after(Duration::from_millis(20))
                .shutdown_limit(Duration::from_millis(50))
                .build()
                .unwrap();
            let [stopped, hanging, stuck] = [0; 3].map(|_| spawn(&system));
            stopped.carry(dropped("a message")).unwrap();
            hanging.hang().unwrap();
            hanging.carry(dropped("mail of one that hangs")).unwrap();
            stuck.block(gate.clone()).unwrap();
            gate.await_arrival();
            stuck.carry(dropped("mail of one that blocks")).unwrap();
            let left = dropped("blocking work");
            drop(system.spawn_blocking(move || drop(left)));
            if dropped_system {
                drop(system);
            } else {
                assert!(system.shutdown().wait().is_err());
            }
        }
        gate.open();
        eventually("all states are dropped", || {
            places.seen.load(SeqCst) >= 2 * 11
        });
        assert_eq!(*places.missing.lock().unwrap(), [""; 0]);
    });
}

#[test]
fn borrowed_runtime_outlives_the_system() {
    within(30, || {
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let id = runtime.handle().id();
        for _ in 0..3 {
            let handle = runtime.handle().clone();
            let system = System::builder()
                .workers(1)
                .tokio_handle(handle)
                .build()
                .unwrap();
            let guest = Guest::spawn(&system, Room);
            assert_eq!(guest.context().wait().unwrap(), Some(id));
            assert_eq!(guest.spawn().wait().unwrap(), 7);
            guest.sleep(Duration::from_millis(1)).wait().unwrap();
            drop(system);
        }
        assert_eq!(runtime.block_on(async { 1 }), 1);
    });
}

#[test]
fn system_with_own_runtime_can_be_dropped_in_async_code() {
    within(60, || {
        for runtime in [one_thread(), many_threads()] {
            runtime.block_on(async {
                for dropped in [true, false] {
                    let system = System::builder().workers(1).tokio().build().unwrap();
                    let guest = Guest::spawn(&system, Room);
                    assert_eq!(guest.spawn().await.unwrap(), 7);
                    assert_ne!(guest.context().await.unwrap(), context());
                    // A task still sleeps on the system's runtime.
                    let asleep = guest.sleep(Duration::from_secs(1_000)).send();
                    guest.kill();
                    if dropped {
                        drop(system);
                    } else {
                        system.shutdown().await.unwrap();
                    }
                    assert!(asleep.await.unwrap_err().is_stopped());
                }
            });
        }
    });
}

/// Tasks on the system's own runtime own the system, so that the last owner is dropped on a thread
/// of that runtime.
#[test]
fn system_dropped_by_its_own_runtime_ends() {
    within(30, || {
        let system = System::builder().workers(1).tokio().build().unwrap();
        let guest = Guest::spawn(&system, Room);
        let handle = system.spawn_blocking(Handle::current).wait().unwrap();
        let ended = guest.stopped();
        handle.spawn(async move {
            tokio::time::sleep(Duration::from_millis(5)).await;
            drop(system);
        });
        assert!(ended.wait().unwrap().is_orderly());
        drop(guest);
    });
}

/// Tokio's thread-local storage is destroyed by then.
#[test]
fn system_in_a_thread_local_ends_with_its_thread() {
    thread_local! {
        static SYSTEM: OnceCell<System> = const { OnceCell::new() };
    }
    within(30, || {
        let thread = std::thread::spawn(|| {
            SYSTEM.with(|system| {
                let system = system.get_or_init(|| System::new().unwrap());
                let guest = Guest::spawn(system, Room);
                assert_eq!(guest.spawn().wait().unwrap(), 7);
                guest.stopped()
            })
        });
        assert!(thread.join().unwrap().wait().unwrap().is_orderly());
    });
}

#[cfg(target_os = "linux")]
#[test]
fn own_runtime_ends_its_threads_with_the_system() {
    within(60, || {
        for _ in 0..30 {
            let system = System::builder()
                .name("gone")
                .workers(2)
                .tokio()
                .build()
                .unwrap();
            let guest = Guest::spawn(&system, Room);
            assert_eq!(guest.spawn().wait().unwrap(), 7);
            // A thread gets its name when it begins to run.
            eventually("they are there", || threads_named("gone-tokio") >= 2);
            system.shutdown().wait().unwrap();
        }
        eventually("all have ended", || threads_named("gone-") == 0);
    });
}

/// Tokio makes its own tasks yield after some 128 items, but not those of other executors.
#[test]
fn loop_over_a_tokio_channel_yields_only_at_yield_now() {
    use tokio::sync::mpsc;

    #[actor]
    enum Drain {
        /// Counts the polls until the channel is empty.
        #[reply(usize)]
        Empty,
        Circulate(Arc<AtomicUsize>),
    }
    struct Pipe;
    #[handlers]
    impl DrainActor for Pipe {
        async fn empty(&mut self) -> usize {
            let (sender, mut receiver) = mpsc::unbounded_channel();
            (0..10_000).for_each(|item| sender.send(item).unwrap());
            drop(sender);
            let mut polls = 0;
            let mut all = std::pin::pin!(async { while receiver.recv().await.is_some() {} });
            std::future::poll_fn(|cx| {
                polls += 1;
                all.as_mut().poll(cx)
            })
            .await;
            polls
        }
        async fn circulate(&mut self, over: Arc<AtomicUsize>) {
            let (sender, mut receiver) = mpsc::unbounded_channel();
            sender.send(()).unwrap();
            while over.load(SeqCst) == 0 {
                receiver.recv().await.unwrap();
                sender.send(()).unwrap();
                tokio::task::yield_now().await;
            }
        }
    }
    within(30, || {
        let system = System::builder()
            .workers(1)
            .blocked_after(Duration::MAX)
            .build()
            .unwrap();
        let drain = Drain::spawn(&system, Pipe);
        assert_eq!(drain.empty().wait().unwrap(), 1);
        let over = Arc::new(AtomicUsize::new(0));
        drain.circulate(Arc::clone(&over)).unwrap();
        // The other actor gets a turn on the only worker.
        let other = Guest::spawn(&system, Room);
        assert!(other.context().wait().unwrap().is_some());
        over.store(1, SeqCst);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn future_of_a_state_connects_a_tokio_socket() {
    use std::io;

    #[actor]
    enum Client {
        #[reply(u8)]
        Read,
    }
    struct Connection(TcpStream);
    #[handlers]
    impl ClientActor for Connection {
        async fn read(&mut self) -> io::Result<u8> {
            self.0.read_u8().await
        }
    }
    within(10, || {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = server.local_addr().unwrap();
        let system = System::new().unwrap();
        let client = Client::spawn_from(&system, async move {
            let socket = TcpStream::connect(address).await?;
            Ok::<_, io::Error>(Connection(socket))
        });
        let (mut peer, _) = server.accept().unwrap();
        io::Write::write_all(&mut peer, &[7]).unwrap();
        assert_eq!(client.read().wait().unwrap(), 7);
        system.shutdown().wait().unwrap();
    });
}
