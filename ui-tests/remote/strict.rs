//! Remote, keyed and durable actors under strict lints, and among names that shadow ours.

#![deny(
    warnings,
    missing_docs,
    rust_2018_idioms,
    unreachable_pub,
    unused_results
)]
#![deny(clippy::pedantic, clippy::nursery)]

/// A module with names that generated code uses too.
pub mod shadowed {
    use ::zctor_cluster as nodes;

    /// Not the one of the standard library.
    pub struct Ok;
    /// Not the one of the standard library.
    pub struct Default;
    /// Not the one of serde.
    pub struct Serialize;

    /// Parameters with the names that serde's methods use.
    #[::zctor::actor(remote(crate = nodes), evolvable)]
    #[tag("Store")]
    pub enum Cache<S, D> {
        /// Stores a value.
        #[tag("Put")]
        Insert(S, #[default] u8, #[default(u8::MAX)] u8),
        /// Returns a value.
        #[reply(D, error = S)]
        #[deprecated]
        Get(D),
    }
}

/// An actor without fields.
#[zctor::actor(remote)]
pub enum Bell {
    /// Rings.
    Ring,
}

/// An actor that other nodes can only monitor and stop.
#[zctor::actor(remote)]
pub enum Clock {
    /// Ticks.
    #[internal]
    Tick(&'static str),
}

/// A replicated actor.
#[zctor::actor(replicated(crate = ::zctor_raft), mailbox = 8)]
pub enum Register<T> {
    /// Writes.
    Write(T, #[default] u8),
    /// Reads.
    #[part(Reads)]
    #[query]
    #[reply(T)]
    Read,
    /// Reads the local value.
    #[query(stale)]
    #[reply(T)]
    Peek,
}

/// Keyed actors, with each form of key and of limit.
pub mod keyed {
    use std::time::Duration;

    use zctor::actor;
    use zctor_keyed::KeyedActor;

    const SHARDS: usize = 4;

    /// A key with two arguments.
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    pub struct Id<A, B>(pub A, pub B);

    /// An actor with all options.
    #[actor(key = String, idle = "2m", max_active = 10_000, mailbox = 8, double)]
    pub enum Room {
        /// Has a field whose bounds are checked.
        Join(Id<u8, u8>),
    }

    /// A tuple as the key, and a shift before a comma.
    #[actor(max_active = SHARDS << 10, key = (&'static str, u32))]
    pub enum Seat {
        /// Books the seat.
        Book,
    }

    /// A path as the key, and a constant as the limit.
    #[actor(key = std::net::IpAddr, max_active = SHARDS)]
    pub enum Client {
        /// Counts a request.
        Hit,
    }

    /// Parameters in the key and in the limit.
    #[actor(key = Id<K, u8>, max_active = N * 2, idle = "1.5s")]
    pub enum Entry<K, V, const N: usize> {
        /// Copies a value to another key.
        Copy(K, V),
    }

    const _: () = {
        assert!(matches!(Room::IDLE, Some(idle) if idle.as_secs() == 120));
        assert!(matches!(Room::MAX_ACTIVE, Some(10_000)));
        assert!(matches!(Seat::MAX_ACTIVE, Some(4096)));
        assert!(Option::<Duration>::is_none(&Client::IDLE));
        assert!(matches!(Entry::<u8, f64, 3>::MAX_ACTIVE, Some(6)));
    };

    /// Gets an actor by each form of key.
    #[must_use]
    pub fn get(rooms: &zctor_keyed::Keyed<Room>, name: String) -> [RoomHandle; 3] {
        [rooms.get("lobby"), rooms.get(&name), rooms.get(name)]
    }
}

/// Durable actors.
///
/// Only a build reports the functions that they refuse, and a refused call outside of a handler. The
/// cases in `fail/` are not built. So this program compiles, and each of the others differs from it in
/// one call.
///
/// ```no_run
/// # use {zctor::prelude::*, zctor_durable::prelude::*, zctor_keyed::prelude::*};
/// #[actor(durable, key = u8)]
/// enum Wallet { Pay }
/// #[handlers]
/// impl WalletActor for u8 { fn pay(&mut self, ctx: &mut Context<Wallet>) { ctx.stop(); } }
/// let system = System::new().unwrap();
/// let _ = Wallet::durable(&Store::memory(&system), |_| 0);
/// ```
///
/// ```compile_fail,E0080
/// # use {zctor::prelude::*, zctor_durable::prelude::*, zctor_keyed::prelude::*};
/// #[actor(durable, key = u8)]
/// enum Wallet { Pay }
/// #[handlers]
/// impl WalletActor for u8 { fn pay(&mut self, ctx: &mut Context<Wallet>) { clear(ctx); } }
/// fn clear(ctx: &mut Context<Wallet>) { ctx.clear_receive_timeout(); }
/// let system = System::new().unwrap();
/// let _ = Wallet::durable(&Store::memory(&system), |_| 0);
/// ```
///
/// ```compile_fail,E0080
/// # use {zctor::prelude::*, zctor_durable::prelude::*, zctor_keyed::prelude::*};
/// #[actor(durable, key = u8)]
/// enum Wallet { Pay }
/// #[handlers]
/// impl WalletActor for u8 { fn pay(&mut self, ctx: &mut Context<Wallet>) { ctx.stop(); } }
/// let system = System::new().unwrap();
/// let _ = Wallet::spawn(&system, 0);
/// ```
///
/// ```compile_fail,E0080
/// # use {zctor::prelude::*, zctor_durable::prelude::*, zctor_keyed::prelude::*};
/// #[actor(durable, key = u8)]
/// enum Wallet { Pay }
/// #[handlers]
/// impl WalletActor for u8 { fn pay(&mut self, ctx: &mut Context<Wallet>) { ctx.stop(); } }
/// let system = System::new().unwrap();
/// let _ = Wallet::keyed(&system, |_| 0);
/// ```
pub mod durable {
    use zctor::prelude::*;
    use zctor_durable::{DurableActor, KeyedActor};

    /// An actor with all that `durable` allows.
    #[actor(durable, key = String, overflow = reject, thread = dedicated, double)]
    #[tag("Purse")]
    pub enum Wallet {
        /// A tell, with attributes that need an ask.
        #[timeout("1s")]
        #[breaker(failures = 3)]
        Deposit(u64, #[default] Option<String>),
        /// A query.
        #[query]
        #[reply(u64, error = String)]
        Balance,
        /// The method of its stored ask is named like a standard trait's method.
        Add(u64),
        /// That method takes `self`, which is unusual for this name.
        IsOpen,
        /// An internal message is stored too.
        #[internal]
        #[tag("Sleep")]
        FallDormant(#[default(1)] u8),
        /// Exists in no build.
        #[cfg(any())]
        Absent(Unknown),
    }

    /// Parameters in the key and in a field.
    #[actor(durable(crate = ::zctor_durable), key = K, idle = "1s", max_active = 8)]
    pub enum Entry<K, V> {
        /// Copies a value to another key.
        Copy(K, V, u8),
    }

    /// Looks for timers by each form of name.
    pub fn find_timers(ctx: &mut Context<Wallet>, name: impl Into<zctor::TimerName>) -> [bool; 5] {
        [
            ctx.timer("a").is_set(),
            ctx.timer("a".to_owned()).is_set(),
            ctx.timer(7).is_set(),
            ctx.timer(("a", 7)).is_set(),
            ctx.timer(name).is_set(),
        ]
    }

    const _: () = {
        assert!(matches!(Wallet::KIND.as_bytes(), b"Purse"));
        assert!(matches!(Wallet::MAX_ACTIVE, Some(100_000)));
        assert!(matches!(Entry::<u8, f64>::KIND.as_bytes(), b"Entry"));
    };
}

/// Workers, and the asks and jobs of a workflow.
pub mod workflows {
    use std::time::Duration;

    use zctor::prelude::*;
    use zctor_durable::__private::{Deserialize, DeserializeOwned, Deserializer};
    use zctor_durable::prelude::*;
    use zctor_durable::{DurableActor, DurableState, Outcome, Pending};

    /// A worker with conditional jobs and fields.
    #[actor(durable, worker)]
    pub enum Payments {
        /// Has a declared error.
        #[reply(u64, error = String)]
        Charge {
            /// The amount.
            cents: u64,
            /// Exists in no build.
            #[cfg(any())]
            absent: Unknown,
            /// Exists in each build.
            #[cfg(not(any()))]
            present: u8,
        },
        /// Has no reply.
        Refund(u64),
        /// Exists in no build.
        #[cfg(any())]
        Absent(Unknown),
    }

    /// The state of both workers.
    #[derive(Debug)]
    pub struct Client(pub u64);

    #[handlers]
    impl PaymentsActor for Client {
        async fn charge(
            &self,
            cents: u64,
            #[cfg(any())] absent: Unknown,
            #[cfg(not(any()))] present: u8,
            ctx: &mut Context<Payments>,
        ) -> Result<u64, String> {
            ctx.system().sleep(Duration::ZERO).await;
            Ok(self.0 + cents + u64::from(present))
        }
        fn refund(&self, cents: u64) {
            assert!(cents <= self.0);
        }
        #[cfg(any())]
        fn absent(&self, _absent: Unknown, ctx: &mut Context<Payments>) {
            ctx.fail("refused, if it existed");
        }
    }

    /// A generic worker.
    #[actor(durable, worker)]
    pub enum Echo<T> {
        /// Replies with its field.
        #[reply(T)]
        Say(T),
    }

    #[handlers]
    impl<T: Send + 'static> EchoActor<T> for Client {
        fn say(&self, value: T) -> T {
            value
        }
    }

    /// An actor that asks, and begins jobs.
    #[actor(durable, key = String)]
    pub enum Order {
        /// Takes all steps.
        #[reply(u8)]
        Place(#[cfg(any())] Unknown),
        /// Continues an ask or a job.
        #[internal]
        Placed(Outcome<u8>),
        /// Continues a job, with a further field.
        #[internal]
        Charged(u8, Outcome<u64, String>),
    }

    /// Has a method with the name of one that durable actors refuse.
    #[derive(Debug)]
    pub struct Attempt(pub u8);

    impl Attempt {
        const fn fail(&self) -> u8 {
            self.0
        }
    }

    #[handlers]
    impl OrderActor for u8 {
        fn place(&mut self, ctx: &mut Context<Order>) -> u8 {
            ctx.tell("a", Order::Place());
            ctx.tell::<Order>(String::new(), Order::Place());
            ctx.ask::<Order>("a").place().then(Order::Placed);
            ctx.job::<Echo<Self>>().say(1).then(Order::Placed);
            ctx.job::<Payments>().refund(1).detach();
            let job = ctx.job::<Payments>().charge(450, 1);
            // Never run: the method call compiles only if the closure's parameter has a known type.
            job.within(Duration::from_secs(1))
                .then(|outcome| Order::Charged(1, outcome.into_result().into()));
            #[cfg(any())]
            ctx.fail("refused, if it existed");
            0
        }
        fn placed(&mut self, _outcome: Outcome<u8>, ctx: &mut Context<Order>) {
            ctx.delete();
            let ctx = Attempt(1);
            *self = ctx.fail();
        }
        fn charged(&mut self, _item: u8, _outcome: Outcome<u64, String>) {}
    }

    /// Starts the workers.
    pub fn start(store: &Store) -> [Pending<()>; 2] {
        [
            Payments::worker(store, Client(0)),
            Echo::<u8>::worker_builder().build(store, Client(0)),
        ]
    }

    /// Tells with only the public bounds.
    pub fn tell<P: DurableActor, Q: DurableActor>(
        ctx: &mut Context<P>,
        key: impl zctor_keyed::AsKey<Q::Key>,
        message: Q,
    ) {
        ctx.tell(key, message);
    }

    /// Starts an actor with only the public bounds.
    pub fn durable<P: DurableActor + zctor::HandledBy<S>, S: DurableState>(
        store: &Store,
        factory: fn(P::Key) -> S,
    ) -> Pending<Durable<P>> {
        P::durable(store, factory)
    }

    /// Infers the enum from the result, and the state from the bounds.
    pub fn inferred<P: DurableActor + zctor::HandledBy<S>, S: DurableState + From<u8>>(
        store: &Store,
    ) -> [Pending<Durable<P>>; 4] {
        [
            zctor_durable::SpawnDurable::durable(store, |_| S::from(0)),
            zctor_durable::SpawnDurable::durable_client(store),
            P::durable::<S>(store, |_| 0.into()),
            P::durable_builder().build(store, |_| 0.into()),
        ]
    }

    /// Infers the same for a keyed actor.
    #[must_use]
    pub fn keyed<P: zctor_keyed::KeyedActor + zctor::HandledBy<S>, S: From<u8> + Send + 'static>(
        system: &System,
    ) -> [zctor_keyed::Keyed<P>; 2] {
        use zctor_keyed::SpawnKeyed;
        [
            SpawnKeyed::keyed(system, |_| S::from(0)),
            P::keyed(system, |_| 0.into()),
        ]
    }

    /// Infers the type of the key in a closure.
    pub fn by_key(store: &Store) -> Pending<Durable<Order>> {
        Order::durable(store, |key| u8::from(key.is_empty()))
    }

    /// Has the name of a method that only reports a mistake.
    pub trait Succeeded {
        /// Is found first, even with this receiver.
        fn is_ok(&mut self) -> bool {
            true
        }
    }

    impl Succeeded for Outcome<u8> {}

    /// Calls the user's method.
    #[must_use]
    pub fn succeeded(mut outcome: Outcome<u8>) -> bool {
        outcome.is_ok()
    }

    /// Reads with only the bounds of the standard library.
    pub fn read<P, R>(
        rows: zctor_durable::Rows<P, R, (u8, ())>,
        range: impl std::ops::RangeBounds<u8>,
        cursor: impl Into<Option<String>>,
    ) -> zctor_durable::Rows<P, R, ()> {
        rows.range(range).after(None).after(cursor)
    }

    // The generated impl, which only refuses a handle in a state, must not conflict with this one.
    impl<'de> Deserialize<'de> for OrderHandle {
        fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
            unreachable!()
        }
    }

    /// Uses the impl above.
    #[must_use]
    pub fn readable(order: OrderHandle) -> impl DeserializeOwned {
        order
    }
}

/// Rows and views.
pub mod rows {
    use std::time::SystemTime;

    use zctor::prelude::*;
    use zctor_durable::__private::{Deserialize, Deserializer, Serialize, Serializer};
    use zctor_durable::Row;
    use zctor_durable::prelude::*;

    /// Not the one of the standard library.
    pub struct Ok;

    enum Private {
        Paid,
    }

    /// An index on a private type, keywords as names, and a conditional field.
    #[derive(Row)]
    #[row(table = "order", index = [r#type, placed], index = [placed])]
    pub struct Listing {
        r#type: Private,
        placed: Option<SystemTime>,
        #[cfg(any())]
        absent: Unknown,
    }

    /// A row without fields.
    #[derive(Row)]
    #[row(crate = ::zctor_durable, table = "lines")]
    pub struct Line {}

    /// This crate has no dependency on serde, which its derives would need.
    macro_rules! serde_stubs {
        ($($name:ident),*) => {$(
            impl Serialize for $name {
                fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                    to.serialize_unit()
                }
            }

            impl<'de> Deserialize<'de> for $name {
                fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
                    unreachable!("this crate is only compiled")
                }
            }
        )*};
    }

    serde_stubs!(Private, Listing, Line);

    /// A private row of a public enum, with an unused index.
    #[derive(Row)]
    #[row(table = "steps", index(at))]
    struct Step {
        at: SystemTime,
    }

    /// An actor with each kind of table.
    #[actor(durable, key = u64, appends(Step), double, unknown_fields = keep)]
    pub enum Order {
        /// Appends a row.
        Pay,
        /// A view that can be called.
        #[view]
        #[reply(Option<Listing>)]
        Listing,
        /// A view that only fills its table.
        #[view(version = 2)]
        #[internal]
        #[reply(Vec<Line>)]
        Lines,
        /// Exists in no build.
        #[cfg(any())]
        #[view]
        #[reply(Vec<Unknown>)]
        Absent,
    }

    #[handlers]
    impl OrderActor for Option<SystemTime> {
        fn pay(&mut self, ctx: &mut Context<Order>) {
            *self = Some(ctx.time());
            ctx.append(Step { at: ctx.time() });
        }

        fn listing(&self) -> Option<Listing> {
            self.map(|placed| Listing {
                r#type: Private::Paid,
                placed: Some(placed),
            })
        }

        fn lines(&self) -> Vec<Line> {
            self.iter().map(|_| Line {}).collect()
        }
    }

    /// Watches a view.
    pub fn watch(orders: &Durable<Order>) -> zctor_durable::Watch<Option<Listing>> {
        orders.watch(1).listing()
    }

    /// Parameters in the key and as the row.
    #[actor(durable, key = K, appends(R))]
    pub enum Log<K, R: Row> {
        /// Appends a row.
        Write(K, R),
    }
}

/// Watches of queries.
pub mod watches {
    use std::time::Duration;

    use zctor::prelude::*;
    use zctor_durable::Watch;
    use zctor_durable::prelude::*;

    use crate::durable::Wallet;

    /// Parameters in the key, in a field, in a reply and in an error.
    #[actor(durable, key = K)]
    pub enum Log<K, V> {
        /// A command, whose refused method must not be an error by itself.
        Append(K, V),
        /// Has named fields.
        #[query]
        #[reply(Vec<V>)]
        Since {
            /// The last entry that the reader has.
            number: u64,
            /// Exists in no build.
            #[cfg(any())]
            absent: Unknown,
        },
        /// Its method takes `self`, which is unusual for this name.
        #[query]
        #[reply(bool, error = K)]
        IsLast(V),
        /// Exists in no build.
        #[cfg(any())]
        #[query]
        #[reply(Unknown)]
        Absent,
    }

    /// Watches by each form of key.
    pub fn balances(wallets: &Durable<Wallet>, name: String) -> [Watch<u64, String>; 3] {
        [
            wallets.watch("ann").balance(),
            wallets.watch(&name).balance(),
            wallets.watch(name).balance(),
        ]
    }

    /// Watches a generic actor.
    pub fn is_last(logs: &Durable<Log<u8, char>>) -> Watch<bool, u8> {
        logs.watch(7).is_last('a')
    }

    /// Returns a future that can be spawned, because it does not borrow `logs`.
    pub fn first_entries(
        logs: &Durable<Log<u8, char>>,
    ) -> impl Future<Output = Result<Vec<char>, AskError>> + Send + use<> {
        let entries = logs.watch(7).since(0).until(|entries| !entries.is_empty());
        entries.timeout(Duration::from_secs(1))
    }
}
