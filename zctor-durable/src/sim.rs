//! A database for tests, which outlives the process and fails on purpose.

use std::fmt;
use std::sync::{Arc, Mutex};

use zctor::System;
use zctor::extend::guard::lock;

use crate::backend::memory::MemoryDatabase;
use crate::backend::records::Address;
use crate::backend::table::value::Value;
#[cfg(feature = "test")]
use crate::changes::shapes::{check::check, observed::Observed};
use crate::format::json::unmarked;
use crate::store::Store;

/// A database in memory that several systems can open in turn, as processes open a file, or share,
/// as nodes share PostgreSQL.
///
/// It takes its delays and random numbers from the system that opens it. So in `zctor::sim`, the
/// seed decides its faults, and a failure can be repeated. Cloning is cheap.
///
/// # Examples
///
/// The `Wallet` of the [crate's example](crate) survives a kill and an outage. The
/// [guide](crate::guide::durable_testing) has tests with random faults, and with several nodes.
///
/// ```
#[doc = include_str!("hidden_wallet.txt")]
/// use zctor_durable::ErrorKind;
/// use zctor_durable::sim::Database;
///
/// # fn main() {
/// zctor::sim::explore(0..3, |system| async move {
///     let (server, database) = (system.node("server"), Database::new());
///     let start = || Wallet::durable(&database.open(&server.system()), |_| WalletState::default());
///     start().await?.get("alice").deposit(100).await?;
///
///     server.kill();
///     server.restart();
///     let alice = start().await?.get("alice");
///
///     database.set_down(true);
///     let error = alice.deposit(5).id("request-1").await.unwrap_err();
///     assert_eq!(ErrorKind::of(&error), ErrorKind::Unavailable);
///
///     database.set_down(false);
///     assert_eq!(alice.deposit(5).id("request-1").await?, 105);
///     Ok::<(), Failure>(())
/// });
/// # }
/// ```
#[derive(Clone, Default)]
pub struct Database(
    Arc<Mutex<MemoryDatabase>>,
    /// The enums of the store that was opened last.
    #[cfg(feature = "test")]
    Arc<Mutex<Arc<Observed>>>,
);

impl Database {
    /// Returns an empty database without faults.
    #[must_use]
    pub fn new() -> Database {
        Database::default()
    }

    /// Opens the database, as a new process would. A store that was opened earlier can write nothing
    /// more.
    #[must_use]
    pub fn open(&self, system: &System) -> Store {
        let store = Store::on_tables(system, Arc::clone(&self.0));
        #[cfg(feature = "test")]
        lock(&self.1).clone_from(&store.parts.shapes);
        store
    }

    /// Compares the enums on the store from the last [`open`](Database::open) with a *file of shapes* in
    /// your repository, and says what each change means for a rolling update and a rollback. It needs the
    /// feature `test`.
    ///
    /// The file describes the keys, states, messages, replies, errors and tables of the last release. It
    /// also has samples of them, which your real decoders, upgrades and views read.
    ///
    /// | verdict | meaning |
    /// |---|---|
    /// | safe | old and new nodes run side by side, and a rollback works, within any condition that the report names |
    /// | safe in place | a new field below the top of a state. It is safe if the last release only edits the value around it, and wrong or lost if that release replaces or moves the value |
    /// | two steps | safe as two releases, which the report names |
    /// | one way | the new release reads everything, but there is no way back |
    /// | breaking | stored data becomes unreadable, invisible or different |
    /// | unchecked | the type hides its shape, so only its samples are checked. Or a default looks like a time, so its changes go unnoticed |
    ///
    /// To accept the changes and update the file, run the test with `ZCTOR_SHAPES=accept`, or for a
    /// breaking change with `ZCTOR_SHAPES=accept-breaking`. The accepted file stands for the last release,
    /// so deploy between the two steps of a change.
    ///
    /// Most samples are made from the types, and the file also keeps up to 32 values of each type that the test has
    /// stored or sent. For a new field of a state, the check runs your factory once.
    ///
    /// # Limits
    ///
    /// - The check cannot see a new meaning of the same shape, such as cents instead of euros.
    /// - Some types hide their shape: an untagged enum, a string with your own format, and, beside `flatten`, a field
    ///   with `skip_serializing_if` or an enum without `tag`. First make calls that send or store each form, because
    ///   a change of a form without a sample goes unnoticed.
    /// - An enum that is stored as a number has no names to compare. A new number directly after an old one is
    ///   "breaking", because a variant in the middle looks the same as one at the end.
    /// - serde hides a field's alias in a reply, and under `tag` or `flatten`. There the second step of a rename is
    ///   "one way", and the check can miss a removed alias.
    /// - Upgrades and views run only on the samples, and there are none from before the file. [`Store::check`] runs
    ///   them on your real states.
    ///
    /// # Errors
    ///
    /// Fails with the report if the program differs from the file. Also fails if the file is damaged or has a
    /// merge conflict, or if no enum runs. A missing file is written, and that call fails too, so that a file
    /// that was never committed does not pass in CI.
    ///
    /// # Examples
    ///
    /// ```no_run
    /// # async fn start(_: &zctor_durable::Store) -> zctor::Result<()> { Ok(()) }
    /// # async fn test() -> zctor::Result<()> {
    /// let system = zctor::System::on_tokio()?;
    /// let database = zctor_durable::sim::Database::new();
    /// // The function with which `main` starts the enums and the workers.
    /// start(&database.open(&system)).await?;
    /// database.check_shapes("shapes.txt").unwrap();
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "test")]
    #[doc(alias = "compatibility", alias = "schema", alias = "snapshot")]
    pub fn check_shapes(&self, path: impl AsRef<std::path::Path>) -> Result<(), crate::StoreError> {
        let observed = Arc::clone(&lock(&self.1));
        check(&observed, path.as_ref()).map_err(crate::StoreError::configuration)
    }

    /// Joins the database as a node of a simulated cluster, like [`Store::join`] with PostgreSQL. Do
    /// not use both this and [`open`](Database::open) on one database.
    ///
    /// Nodes commit a heartbeat several times a second, so give the simulation a time limit, and skip
    /// minutes instead of years.
    ///
    /// # Errors
    ///
    /// Fails if the join meets a fault, as a start fails while the database is down.
    #[cfg(feature = "postgres")]
    pub fn join(&self, cluster: &zctor_cluster::Cluster) -> crate::Pending<Store> {
        use zctor::extend::Services;

        use crate::backend::memory::Memory;

        let (cluster, name) = (cluster.clone(), cluster.name().to_owned());
        let system = cluster.system().clone();
        let memory = Memory::new(system.for_services(), Arc::clone(&self.0)).of_node(name.clone());
        let joined = async move { Store::shared(&cluster, name, memory).await };
        crate::Pending::named(&system, "opening the store".to_owned(), joined)
    }

    /// Cuts the node with this name off from the database, until you pass `false`. It still reaches other nodes.
    #[cfg(feature = "postgres")]
    pub fn set_cut_off(&self, node: &str, is_cut_off: bool) {
        let cut_off = &mut lock(&self.0).cut_off;
        if is_cut_off {
            cut_off.insert(node.to_owned());
        } else {
            cut_off.remove(node);
        }
    }

    /// Returns another database with the present rows, as a backup or a former primary has them.
    #[doc(hidden)]
    #[must_use]
    pub fn copy(&self) -> Database {
        let copy = Database::new();
        copy.restore(self);
        copy
    }

    /// Replaces all rows with the rows of a copy.
    #[doc(hidden)]
    pub fn restore(&self, copy: &Database) {
        let rows = lock(&copy.0).rows.clone();
        lock(&self.0).rows = rows;
    }

    /// Makes each write to a table of rows fail, as another program's lock does, or ends that.
    #[doc(hidden)]
    pub fn set_locked(&self, table: &str, is_locked: bool) {
        let locked = &mut lock(&self.0).rows.locked;
        locked.remove(table);
        locked.extend(is_locked.then(|| table.to_owned()));
    }

    /// Returns true if a table is a complete view, and the integers of each of its rows.
    #[doc(hidden)]
    #[must_use]
    pub fn table(&self, name: &str) -> (bool, Vec<Vec<i64>>) {
        let rows = &lock(&self.0).rows;
        let integer = |value: &Value| match value {
            Value::Integer(number) => Some(*number),
            _ => None,
        };
        let integers = rows
            .tables
            .rows(name)
            .map(|row| row.iter().filter_map(integer).collect());
        (rows.is_complete(name), integers.collect())
    }

    /// Returns the number of calls that have read stored messages for their delivery.
    #[doc(hidden)]
    #[must_use]
    pub fn lane_reads(&self) -> u64 {
        lock(&self.0).lane_reads
    }

    /// Returns the number of calls that have looked for jobs or their claims.
    #[doc(hidden)]
    #[must_use]
    pub fn job_reads(&self) -> u64 {
        lock(&self.0).job_reads
    }

    /// Returns the number of records of attempts, which include the claims of jobs.
    #[doc(hidden)]
    #[must_use]
    pub fn attempt_records(&self) -> usize {
        lock(&self.0).attempt_records()
    }

    /// Returns the IDs of the fences under this node's name that are not revoked.
    #[doc(hidden)]
    #[must_use]
    pub fn live_fences(&self, node: &str) -> Vec<i64> {
        lock(&self.0).live_fences(node)
    }

    /// Begins a new timeline, as the promotion of a standby does.
    #[doc(hidden)]
    pub fn promote(&self) {
        lock(&self.0).rows.promote();
    }

    /// Sends the calls of the node with this name to another database, or ends that.
    #[doc(hidden)]
    pub fn redirect(&self, node: &str, to: Option<&Database>) {
        let redirected = &mut lock(&self.0).redirected;
        match to {
            Some(other) => redirected.insert(node.to_owned(), Arc::clone(&other.0)),
            None => redirected.remove(node),
        };
    }

    /// Sets the share of calls that meet a fault, from 0.0 to 1.0. A commit then fails, lands without
    /// an answer, or lands long after it was given up. Reads fail too, and those of
    /// many nodes can reach a standby that is behind. With any rate above zero, calls take a few
    /// milliseconds, and some hang for seconds.
    pub fn set_fault_rate(&self, rate: f64) {
        lock(&self.0).fault_rate = rate;
    }

    /// Simulates an outage: each read and each commit fails, until you pass `false`.
    pub fn set_down(&self, is_down: bool) {
        lock(&self.0).is_down = is_down;
    }

    /// Returns the number of stored tells, asks, jobs and outcomes that are not handled yet. Wait for 0
    /// before you check an invariant across keys, such as the sum of all balances.
    #[must_use]
    pub fn waiting_tells(&self) -> usize {
        lock(&self.0).rows.tells.len()
    }

    /// Returns the stored JSON of a state. `kind` is the enum's name, and `key` is a string key as
    /// it is, or any other key as JSON.
    #[must_use]
    pub fn state(&self, kind: &str, key: &str) -> Option<String> {
        let tables = lock(&self.0);
        let row = tables.rows.states.get(&Address::new(kind, key))?;
        Some(unmarked(&row.json).into_owned())
    }
}

impl fmt::Debug for Database {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Database")
    }
}
