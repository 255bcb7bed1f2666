//! [`Rig`]: a simulated process that can be restarted on the same database.

use std::fmt::{Debug, Display};
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::sim::{Sim, SimNode, SimSystem};
use zctor_durable::DurableBuilder;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use crate::notebook::{Notebook, NotebookState, World};
use crate::support::rounds;
use crate::wallet::{Wallet, WalletState};
use crate::{SECOND, YEAR};

/// A folder that is removed with this value.
pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new() -> Folder {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let (process, number) = (std::process::id(), NEXT.fetch_add(1, SeqCst));
        let path = std::env::temp_dir().join(format!("zctor-durable-{process}-{number}"));
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir(&path).unwrap();
        Folder(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

pub struct Rig {
    pub sim: SimSystem,
    pub node: SimNode,
    pub world: Arc<World>,
    /// Not used if there is a folder.
    pub database: Database,
    folder: Option<Folder>,
}

impl Rig {
    pub fn beside(&self, name: &str) -> PathBuf {
        self.folder.as_ref().expect("a test on a file").0.join(name)
    }

    pub fn path(&self) -> PathBuf {
        self.beside("actors.db")
    }

    /// Connects to the file, as another program would.
    pub fn sql(&self) -> rusqlite::Connection {
        rusqlite::Connection::open(self.path()).unwrap()
    }

    pub async fn open(&self) -> Store {
        let system = self.node.system();
        match self.folder {
            Some(_) => Store::open(&system, self.path()).await.unwrap(),
            None => self.database.open(&system),
        }
    }

    pub async fn start(&self) -> Durable<Notebook> {
        self.start_with(|builder| builder).await.1
    }

    pub async fn start_with(
        &self,
        set: fn(DurableBuilder<Notebook>) -> DurableBuilder<Notebook>,
    ) -> (Store, Durable<Notebook>) {
        let store = self.open().await;
        let notebooks = self.notebooks(&store, set).await;
        (store, notebooks)
    }

    pub async fn notebooks(
        &self,
        store: &Store,
        set: fn(DurableBuilder<Notebook>) -> DurableBuilder<Notebook>,
    ) -> Durable<Notebook> {
        let builder = set(Notebook::durable_builder().resource(Arc::clone(&self.world)));
        let notebooks = builder.build(store, |_| NotebookState::default());
        notebooks.await.unwrap()
    }

    /// Shuts the process down, and starts an empty one.
    pub async fn stop(&self) {
        self.node.system().shutdown().await.unwrap();
        self.node.restart();
    }

    pub async fn restart(&self) -> Durable<Notebook> {
        self.stop().await;
        self.start().await
    }

    pub async fn sleep(&self, duration: Duration) {
        self.sim.sleep(duration).await;
    }

    /// Returns a report with fresh counts. Each report asks for the counts of the next one.
    pub async fn report(&self) -> zctor_health::Report {
        self.sleep(SECOND).await;
        drop(zctor_health::collect(&self.node.system()));
        self.sleep(crate::MS).await;
        zctor_health::collect(&self.node.system())
    }

    pub async fn problems(&self) -> Vec<String> {
        let problems = self.report().await.problems.into_iter();
        problems.map(|(_, problem)| problem.text).collect()
    }
}

pub async fn wallets(store: &Store) -> Durable<Wallet> {
    let wallets = Wallet::durable(store, |_key| WalletState::default());
    wallets.await.unwrap()
}

/// Asserts that `result` is an error whose message has all of `words`, and returns the error. Of a `Rejected` it reads
/// the `Debug`, because its message leaves the cause out.
#[track_caller]
pub fn fails_with<T: Debug, E: Display + Debug>(result: Result<T, E>, words: &[&str]) -> E {
    let error = result.expect_err("it should fail");
    let text = match format!("{error:?}") {
        whole if whole.starts_with("Rejected(") => whole,
        _ => error.to_string(),
    };
    for word in words {
        assert!(text.contains(word), "no {word:?} in: {text}");
    }
    error
}

type Test<'a> = &'a dyn Fn(Rig) -> Pin<Box<dyn Future<Output = ()> + 'a>>;

fn run(seed: u64, folder: Option<Folder>, test: Test<'_>) {
    println!("seed {seed}, on a file: {}", folder.is_some());
    let sim = Sim::builder(seed)
        .quiet()
        .time_limit(5 * YEAR)
        .step_limit(3_000_000)
        .build();
    let scenario = |sim: SimSystem| {
        test(Rig {
            node: sim.node("server"),
            sim,
            world: Arc::default(),
            database: Database::new(),
            folder,
        })
    };
    sim.run(scenario).unwrap_or_else(|error| panic!("{error}"));
}

pub fn in_memory(test: impl AsyncFn(Rig)) {
    in_memory_with(30, test);
}

/// Like [`in_memory`], with so many seeds in a long run.
pub fn in_memory_with(seeds: u64, test: impl AsyncFn(Rig)) {
    for seed in 0..rounds(seeds) {
        run(seed, None, &|rig| Box::pin(test(rig)));
    }
}

/// Runs an expensive test with one seed.
pub fn in_memory_once(test: impl AsyncFn(Rig)) {
    run(0, None, &|rig| Box::pin(test(rig)));
}

pub fn on_file(test: impl AsyncFn(Rig)) {
    run(0, Some(Folder::new()), &|rig| Box::pin(test(rig)));
}

pub fn on_both(test: impl AsyncFn(Rig)) {
    in_memory(&test);
    on_file(&test);
}
