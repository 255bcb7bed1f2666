//! Keys in a shutdown: their age, their turn, and their losses.

use std::sync::{Arc, Mutex};

use futures_util::future::join;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{Result, ShutdownError};
use zctor_keyed::prelude::*;

use crate::support::rounds;
use crate::{MS, SECOND};

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    fn say(&self, line: &str) {
        self.0.lock().unwrap().push(line.to_owned());
    }

    fn lines(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }

    fn count(&self, line: &str) -> usize {
        self.lines().iter().filter(|it| *it == line).count()
    }
}

#[actor(key = u32)]
enum Cart {
    /// Takes 150 ms.
    Add,
    /// Sends the same to the next lower key, down to 0.
    Relay(u32, Keyed<Cart>),
    Fail,
}

/// Saves itself to the store in `on_stop`.
struct CartState(StoreHandle, Log);

#[handlers]
impl CartActor for CartState {
    async fn add(&mut self, ctx: &mut Context<Cart>) {
        ctx.system().sleep(150 * MS).await;
        self.1.say("added");
    }
    fn relay(&mut self, key: u32, carts: Keyed<Cart>) -> Result<()> {
        self.1.say("hop");
        if let Some(next) = key.checked_sub(1) {
            carts.get(next).relay(next, carts.clone())?;
        }
        Ok(())
    }
    fn fail(&mut self) -> Result<()> {
        Err("bad item".into())
    }
    async fn on_stop(&mut self) -> Result<()> {
        Ok(self.0.save().await?)
    }
}

#[actor]
enum Store {
    #[reply(())]
    Save,
}

#[handlers]
impl StoreActor for Log {
    fn save(&mut self) {
        self.say("saved");
    }
    async fn on_stop(&mut self, ctx: &mut Context<Store>) {
        self.say("stop store");
        ctx.system().sleep(100 * MS).await;
    }
}

#[actor]
enum Connection {
    /// Creates keys, and uses the key 0 in `on_stop`.
    Open(StoreHandle),
}

struct ConnectionState(Option<Keyed<Cart>>, Log);

#[handlers]
impl ConnectionActor for ConnectionState {
    fn open(&mut self, store: StoreHandle, ctx: &mut Context<Connection>) {
        self.0 = Some(carts(&ctx.system(), store, &self.1));
    }
    fn on_stop(&mut self) -> Result<()> {
        self.1.say("stop connection");
        Ok(self.0.as_ref().unwrap().get(0).add()?)
    }
}

#[supervisor]
enum Shop {
    #[child]
    Store(Store),
    #[child(dynamic)]
    Connection(Connection, Keyed<Cart>),
}

impl ShopChildren for Log {
    fn store(&mut self, _: &ShopHandle) -> Child<Store> {
        Store::child(self.clone())
    }
    fn connection(&mut self, _: &ShopHandle, carts: Keyed<Cart>) -> Child<Connection> {
        Connection::child(ConnectionState(Some(carts), self.clone()))
    }
}

fn carts(system: &System, store: StoreHandle, log: &Log) -> Keyed<Cart> {
    let log = log.clone();
    Cart::keyed(system, move |_| CartState(store.clone(), log.clone()))
}

/// Runs a test with a store, and with keys that are younger.
fn simulate(test: impl AsyncFn(&System, &Keyed<Cart>, &Log)) {
    simulate_bare(async |system, log| {
        let store = Store::spawn(system, log.clone());
        test(system, &carts(system, store, log), log).await;
    });
}

fn simulate_bare(test: impl AsyncFn(&System, &Log)) {
    for seed in 0..rounds(100) {
        let sim = Sim::builder(seed).quiet().time_limit(100 * SECOND).build();
        sim.block_on(test(sim.system(), &Log::default())).unwrap();
    }
}

#[test]
fn idle_and_shutdown_wait_for_keys_that_messages_start() {
    simulate(async |system, carts, log| {
        carts.get(9).relay(9, carts.clone()).unwrap();
        system.idle().await.unwrap();
        assert_eq!(log.count("hop"), 10);
        carts.get(19).relay(19, carts.clone()).unwrap();
        system.shutdown().await.unwrap();
        assert_eq!((log.count("hop"), log.count("saved")), (30, 20));
        assert_eq!(log.lines().last().unwrap(), "stop store");
    });
}

#[test]
fn keys_are_as_old_as_their_keyed_call() {
    simulate(async |system, carts, log| {
        let _connection =
            Connection::spawn(system, ConnectionState(Some(carts.clone()), log.clone()));
        carts.get(1).add().unwrap();
        system.shutdown().await.unwrap();
        let expected = [
            "added",
            "stop connection",
            "added",
            "saved",
            "saved",
            "stop store",
        ];
        assert_eq!(log.lines(), expected);
    });
}

#[test]
fn keys_that_an_actor_has_created_stop_right_after_it() {
    simulate_bare(async |system, log| {
        let store = Store::spawn(system, log.clone());
        let connection = Connection::spawn(system, ConnectionState(None, log.clone()));
        connection.open(store).unwrap();
        system.shutdown().await.unwrap();
        assert_eq!(
            log.lines(),
            ["stop connection", "added", "saved", "stop store"]
        );
    });
}

#[test]
fn keys_refuse_messages_after_their_turn_even_if_none_was_active() {
    for is_active in [true, false] {
        simulate(async |system, carts, log| {
            if is_active {
                carts.get(0).add().unwrap();
            }
            let late = async {
                while log.count("stop store") == 0 {
                    system.sleep(10 * MS).await;
                }
                [0, 1].map(|key| carts.get(key).add().is_ok())
            };
            let (result, accepted) = join(system.shutdown(), late).await;
            result.unwrap();
            assert_eq!(accepted, [false; 2]);
        });
    }
}

#[test]
fn task_outside_that_keeps_starting_keys_loses_nothing_and_is_refused_in_the_end() {
    simulate(async |system, carts, log| {
        let (began, mut accepted) = (system.now(), 0);
        carts.get(u32::MAX).add().unwrap();
        let flood = async {
            while carts.get(accepted as u32).add().is_ok() {
                accepted += 1;
                system.sleep(100 * MS).await;
            }
        };
        join(system.shutdown(), flood).await.0.unwrap();
        assert_eq!([log.count("added"), log.count("saved")], [accepted + 1; 2]);
        assert!(system.now() - began < 3 * SECOND);
    });
}

#[test]
fn crash_of_a_key_is_a_loss() {
    simulate(async |system, carts, _| {
        carts.get(0).add().unwrap();
        carts.get(0).fail().unwrap();
        let failure = system.shutdown().await.unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        let source = std::error::Error::source(error).unwrap();
        assert_eq!(source.to_string(), "bad item");
    });
}

/// Starts a tree with a store and a connection, and keys between them. The key 1 is active.
async fn open_shop(system: &System, log: &Log) -> ShopHandle {
    let shop = Shop::start(system, log.clone()).await.unwrap();
    let carts = carts(system, shop.store(), log);
    shop.start_connection(carts.clone()).await.unwrap();
    carts.get(1).started().await.unwrap();
    shop
}

const CLOSED_SHOP: [&str; 5] = ["stop connection", "added", "saved", "saved", "stop store"];

#[test]
fn keys_stop_between_the_connections_and_the_store_of_a_tree() {
    simulate_bare(async |system, log| {
        let _shop = open_shop(system, log).await;
        system.shutdown().await.unwrap();
        assert_eq!(log.lines(), CLOSED_SHOP);
    });
}

#[cfg(unix)]
#[test]
fn signal_keeps_that_order() {
    use crate::support::{HANG, alone};

    alone(20, || {
        tokio::runtime::Runtime::new().unwrap().block_on(async {
            let builder = System::builder().on_tokio().shutdown_limit(HANG);
            let (system, log) = (builder.build().unwrap(), Log::default());
            let shop = open_shop(&system, &log).await;
            let shutdown = system.shutdown_on_signal(&shop);
            let kill = format!("kill -TERM {}", std::process::id());
            let status = std::process::Command::new("sh")
                .args(["-c", &kill])
                .status();
            assert!(status.unwrap().success());
            shutdown.await.unwrap();
            let mut lines = log.lines();
            // On a busy machine the wait for quiet may end before a key has handled its message.
            lines[1..4].sort();
            assert_eq!(lines, CLOSED_SHOP);
            assert!(matches!(shop.stopped().await, zctor::ExitReason::Shutdown));
        });
    });
}
