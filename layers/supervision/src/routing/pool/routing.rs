//! The methods of a pool that choose the worker for a message.

use std::hash::Hash;
use std::sync::atomic::Ordering::Relaxed;

use zctor_runtime::{Broadcast, Spawn, TellError};

use crate::routing::pool::ActorPool;
use crate::routing::pool::selection::{at_random, hash_of, in_turn, least_loaded, of_key};

impl<P: Spawn> ActorPool<P> {
    /// Returns the next worker. The workers take turns, across all handles of the pool.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| LampState);
    /// let (first, second) = (lamps.next(), lamps.next());
    /// assert_ne!(first, second);
    /// assert_eq!(lamps.next(), first);
    /// first.on()?;
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "handle")]
    #[doc(alias = "round_robin")]
    #[must_use]
    pub fn next(&self) -> P::Handle {
        P::Handle::from(self.choose(|workers| in_turn(workers, self.turn())))
    }

    /// Returns the worker with the fewest messages, including the one that it is handling. Workers
    /// with the same number take turns.
    ///
    /// This method reads the counts of all workers, so use it if your messages take much longer
    /// than that, and vary in duration. Otherwise round robin is as good. An ask counts from the
    /// choice of its worker, even if it is sent later, so the asks of a `join_all` are spread too.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use std::future::pending;
    /// # #[actor] enum Clerk { Wait, #[reply(())] Serve }
    /// # struct ClerkState;
    /// # #[handlers] impl ClerkActor for ClerkState {
    /// #     async fn wait(&mut self) { pending().await }
    /// #     fn serve(&self) {}
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let builder = Clerk::pool_builder(|_index| ClerkState).shutdown(zctor::Patience::Brutal);
    /// let clerks = builder.size(2).spawn(&system)?;
    /// let busy = clerks.next();
    /// for _ in 0..3 {
    ///     busy.wait()?; // the first of them takes forever
    /// }
    /// for _ in 0..10 {
    ///     clerks.least_loaded().serve().wait()?;
    /// }
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn least_loaded(&self) -> P::Handle {
        let tie = self.workers.ties.fetch_add(1, Relaxed);
        P::Handle::from(self.choose(|workers| least_loaded(workers, tie)))
    }

    /// Returns a random worker, each with the same probability. The random numbers come from the
    /// system, so a simulation repeats its choices.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 3, |_index| LampState);
    /// lamps.random().on()?;
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn random(&self) -> P::Handle {
        let random = self.actor().cell().system.executor.random();
        P::Handle::from(self.choose(|workers| at_random(workers, random)))
    }

    /// Returns the worker for a key, by consistent hashing. Equal keys get the same worker as long
    /// as the pool keeps its size. So all messages for one customer, for example, are handled in
    /// order and by one state. A [`resize`](ActorPool::resize) from n to n + 1 workers moves one
    /// key in n + 1, all to the new worker.
    ///
    /// This does not give an actor for each key: many keys share a worker, and each pool has
    /// separate workers, even if two nodes of a cluster build their pools from one kind. For an
    /// actor for each key in one process, use [zctor-keyed](https://docs.rs/zctor-keyed).
    ///
    /// Keys are spread by the jump consistent hash of John Lamping and Eric Veach ("A Fast, Minimal
    /// Memory, Consistent Hash Algorithm", 2014), over a hash that has no secret and is the same in
    /// every run (FNV-1a, with the finalizer of SplitMix64). So an attacker can choose keys that
    /// all go to one worker. Standard library types may hash differently with another compiler
    /// version, so if data on disk depends on the choice of worker, implement [`Hash`] for your
    /// keys yourself.
    ///
    /// If the key's worker has exited permanently, another worker takes the key until the exited
    /// worker is replaced.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Account { Pay(u32) }
    /// # struct AccountState;
    /// # #[handlers] impl AccountActor for AccountState { fn pay(&mut self, _value: u32) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let accounts = Account::pool(&system, 8, |_index| AccountState);
    /// assert_eq!(accounts.by_key("ann"), accounts.by_key("ann"));
    /// accounts.by_key(&("ann", 2026)).pay(10)?;
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "consistent_hash")]
    #[must_use]
    pub fn by_key<K: Hash + ?Sized>(&self, key: &K) -> P::Handle {
        // The hash is the user's code, which is called without the lock.
        let number = hash_of(key);
        P::Handle::from(self.choose(|workers| of_key(workers, number)))
    }

    /// Sends the message to the next worker, without waiting. If that worker refuses the message,
    /// the others are tried. If the message is an ask, its reply is discarded.
    ///
    /// # Errors
    /// If all workers refuse the message, because they have exited or their mailboxes are full. The
    /// error contains the message, and the last worker's reason.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { Dim(u8) }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn dim(&mut self, _value: u8) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| LampState);
    /// lamps.tell(Lamp::Dim(1))?;
    /// lamps.stop();
    /// lamps.stopped().wait()?;
    /// let Lamp::Dim(level) = lamps.tell(Lamp::Dim(2)).unwrap_err().into_message();
    /// assert_eq!(level, 2);
    /// # system.shutdown().wait() }
    /// ```
    pub fn tell(&self, message: P) -> Result<(), TellError<P>> {
        let mut envelope = message.seal();
        let mut others = self.len();
        let mut turn = self.turn();
        loop {
            let worker = self.choose(|workers| in_turn(workers, turn));
            // The next worker, also if other senders take turns meanwhile.
            turn = turn.wrapping_add(1);
            others = others.saturating_sub(1);
            envelope = match worker.cell().deliver(envelope) {
                Ok(()) => return Ok(()),
                Err((refused, envelope)) if others == 0 => {
                    return Err(TellError::new(worker.cell(), refused, envelope));
                }
                Err((_, envelope)) => envelope,
            }
        }
    }

    /// Sends a clone of the message to each worker, without waiting.
    ///
    /// This is not atomic: a worker that is added or stopped meanwhile may or may not get the
    /// message, and messages from other senders may be interleaved with it.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] #[derive(Clone)] enum Lamp { Dim(u8), #[reply(u8)] Level }
    /// # struct LampState(u8);
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn dim(&mut self, value: u8) { self.0 = value }
    /// #     fn level(&self) -> u8 { self.0 }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 3, |_index| LampState(0));
    /// let report = lamps.broadcast(Lamp::Dim(7));
    /// assert_eq!(report.delivered(), 3);
    /// for lamp in lamps.workers() {
    ///     assert_eq!(lamp.level().wait()?, 7);
    /// }
    /// # system.shutdown().wait() }
    /// ```
    pub fn broadcast(&self, message: P) -> Broadcast<P>
    where
        P: Clone,
    {
        Broadcast::to(&self.all(), message)
    }
}
