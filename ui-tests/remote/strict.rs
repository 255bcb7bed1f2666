//! Remote and keyed actors under strict lints, and among names that shadow ours.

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
        assert!(matches!(Client::IDLE, None::<Duration>));
        assert!(matches!(Entry::<u8, f64, 3>::MAX_ACTIVE, Some(6)));
    };

    /// Gets an actor by each form of key.
    #[must_use]
    pub fn get(rooms: &zctor_keyed::Keyed<Room>, name: String) -> [RoomHandle; 3] {
        [rooms.get("lobby"), rooms.get(&name), rooms.get(name)]
    }
}
