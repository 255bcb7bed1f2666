//! The worker list that all handles of a pool share, and the functions that choose a worker.

use std::hash::{Hash, Hasher};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{PoisonError, RwLock};

use zctor_runtime::internals::{Cell, used_options};
use zctor_runtime::{Handle, Protocol};

use crate::children::in_tree::InTree;
use crate::children::parent_link::ParentLink;
use crate::children::table::{ChildTable, Listing};
use crate::routing::pool::choices;

/// A copy of the worker list in the supervisor's table of children, shared by all handles of the
/// pool. It is updated after a change, so a choice usually reads only this.
pub(crate) struct PoolWorkers<P: Protocol> {
    /// The number of choices in turn.
    pub(crate) turns: AtomicUsize,
    /// The number of choices by load, for turns among workers with the same load.
    pub(crate) ties: AtomicUsize,
    list: RwLock<List<P>>,
}

struct List<P: Protocol> {
    /// The number of changes of the table when this was read. 0 before that.
    changes: u64,
    listing: Listing,
    workers: Vec<Handle<P>>,
}

impl<P: Protocol> Default for PoolWorkers<P> {
    fn default() -> Self {
        PoolWorkers {
            turns: AtomicUsize::new(0),
            ties: AtomicUsize::new(0),
            list: RwLock::new(List {
                changes: 0,
                listing: Listing::default(),
                workers: Vec::new(),
            }),
        }
    }
}

impl<P: Protocol> PoolWorkers<P> {
    /// Passes the current workers to `read`, in the order of their indices.
    pub(crate) fn read<R>(
        &self,
        child_table: &ChildTable,
        read: impl FnOnce(&[Handle<P>]) -> R,
    ) -> R {
        let changes = child_table.changes();
        {
            let list = self.list.read().unwrap_or_else(PoisonError::into_inner);
            if list.changes == changes {
                return read(&list.workers);
            }
        }
        let mut list = self.list.write().unwrap_or_else(PoisonError::into_inner);
        // Under the lock, as an update fits only the state of the list that it was made for.
        list.changes = child_table.changes();
        let update = child_table.list_update(&mut list.listing);
        let old = update.replaces.then(|| std::mem::take(&mut list.workers));
        for actor in update.workers {
            if let Ok(cell) = actor.downcast::<Cell<P>>() {
                list.workers.push(Handle::new(&cell));
            }
        }
        let result = read(&list.workers);
        drop(list);
        // Without the lock, because it may have the last handles of workers.
        drop(old);
        result
    }
}

/// Returns true if a worker takes messages: it has not ended, and was not stopped.
fn is_open<P: Protocol>(worker: &Handle<P>) -> bool {
    !worker.cell().mailbox.is_closed()
}

/// How well a worker can serve a message now, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// This includes a worker in its first start, which can serve in a moment.
    Serves,
    /// A breaker would refuse a call, but the worker's other messages work.
    Refuses,
    /// The message would wait for a restart or a move.
    Restarts,
    Closed,
}

fn rank<P: Protocol>(worker: &Handle<P>) -> Rank {
    let cell = worker.cell();
    let is_away = |link: &ParentLink| link.is_restarting() || link.is_draining.load(Relaxed);
    if !is_open(worker) {
        Rank::Closed
    } else if cell.is_over() || cell.parent_link().is_some_and(is_away) {
        Rank::Restarts
    } else if has_tripped(worker)
        && (cell.guards().is_some_and(|it| !it.admit()) || choices::unsent(&**cell) > 0)
    {
        // An ask is lazy, so the choice that is to become the trial may not have reached the breaker yet.
        Rank::Refuses
    } else {
        Rank::Serves
    }
}

/// Returns true if a breaker of the worker is open or half-open.
fn has_tripped<P: Protocol>(worker: &Handle<P>) -> bool {
    (const { used_options(P::VARIANTS).breaker })
        && worker.cell().guards().is_some_and(|it| !it.are_closed())
}

/// Returns the worker whose turn it is. The turns of workers that cannot serve are shared by the others.
pub(crate) fn in_turn<P: Protocol>(workers: &[Handle<P>], turn: usize) -> Option<&Handle<P>> {
    let position = turn.checked_rem(workers.len())?;
    let round = turn / workers.len();
    serving_at(workers, position, |open| round % open)
}

/// Returns a random worker. Those that can serve have the same probability.
pub(crate) fn at_random<P: Protocol>(workers: &[Handle<P>], random: u64) -> Option<&Handle<P>> {
    let (position, rest) = draw(random, workers.len());
    serving_at(workers, position, |open| draw(rest, open).0)
}

/// Returns the worker at `position`, or another one if that has a better rank.
fn serving_at<P: Protocol>(
    workers: &[Handle<P>],
    position: usize,
    other: impl FnOnce(usize) -> usize,
) -> Option<&Handle<P>> {
    let mut chosen = workers.get(position)?;
    if rank(chosen) != Rank::Serves {
        let best = workers.iter().map(rank).min()?;
        chosen = fit_at(workers, position, |it| rank(it) <= best, other).unwrap_or(chosen);
    }
    if has_tripped(chosen) {
        choices::note(&**chosen.cell());
    }
    Some(chosen)
}

/// Returns the worker at `position` if it `fits`, and else another that does: `other` gets their number, and
/// returns the position among them.
fn fit_at<P: Protocol>(
    workers: &[Handle<P>],
    position: usize,
    fits: impl Fn(&Handle<P>) -> bool,
    other: impl FnOnce(usize) -> usize,
) -> Option<&Handle<P>> {
    if let Some(own) = workers.get(position).filter(|own| fits(own)) {
        return Some(own);
    }
    let fitting = || workers.iter().filter(|worker| fits(worker));
    let count = Some(fitting().count()).filter(|count| *count > 0)?;
    // One of them may have stopped since they were counted.
    fitting().nth(other(count)).or_else(|| fitting().next())
}

/// Returns the worker with the fewest messages, including the one that it handles and those for which it was
/// chosen. Of several, it is the first from `position` on.
pub(crate) fn least_loaded<P: Protocol>(
    workers: &[Handle<P>],
    position: usize,
) -> Option<&Handle<P>> {
    let position = position.checked_rem(workers.len())?;
    let in_turn = workers[position..].iter().chain(&workers[..position]);
    let mut least = (&workers[position], (Rank::Closed, usize::MAX));
    for worker in in_turn {
        let cell = worker.cell();
        let load = cell.load();
        // The rank and the open choices cost more to read, and can only make a worker worse.
        if (Rank::Serves, load) >= least.1 {
            continue;
        }
        let found = (rank(worker), load + choices::unsent(&**cell) as usize);
        if found < least.1 {
            least = (worker, found);
        }
        if found == (Rank::Serves, 0) {
            break;
        }
    }
    let (least, _) = least;
    choices::note(&**least.cell());
    Some(least)
}

/// Returns the worker of a key. If it has ended permanently, another worker replaces it, always the
/// same one for a key, until it has a successor.
pub(crate) fn of_key<P: Protocol>(workers: &[Handle<P>], key: u64) -> Option<&Handle<P>> {
    let position = bucket(key, workers.len());
    let own = workers.get(position)?;
    match is_open(own) || own.is_alive() {
        true => Some(own),
        // The key is rotated, so that the choice of the substitute is independent of the choice of `position`.
        false => fit_at(workers, position, is_open, |open| {
            bucket(key.rotate_left(32), open)
        })
        .or(Some(own)),
    }
}

/// Maps a random number to one of `positions`. Returns the position, and the rest of the number, which is
/// random again.
fn draw(random: u64, positions: usize) -> (usize, u64) {
    let product = u128::from(random) * positions as u128;
    ((product >> u64::BITS) as usize, product as u64)
}

/// Hashes a key. The result depends only on its bytes, and is the same in every run: FNV-1a
/// (Fowler, Noll, Vo) of the key's bytes, and over it the finalizer of
/// SplitMix64 (Steele, Lea and Flood, "Fast Splittable Pseudorandom Number
/// Generators", OOPSLA 2014; the constants are David Stafford's "Mix13"), as FNV
/// alone leaves short keys close together.
///
/// It is no protection against keys that are chosen to collide.
pub(crate) fn hash_of<K: Hash + ?Sized>(key: &K) -> u64 {
    let mut hasher = Fnv(0xcbf2_9ce4_8422_2325);
    key.hash(&mut hasher);
    hasher.finish()
}

struct Fnv(u64);

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }

    // Numbers are the same bytes on all machines.

    fn write_u16(&mut self, number: u16) {
        self.write(&number.to_le_bytes());
    }

    fn write_u32(&mut self, number: u32) {
        self.write(&number.to_le_bytes());
    }

    fn write_u64(&mut self, number: u64) {
        self.write(&number.to_le_bytes());
    }

    fn write_u128(&mut self, number: u128) {
        self.write(&number.to_le_bytes());
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    fn write_isize(&mut self, number: isize) {
        // With its sign, as on a machine of 64 bits.
        self.write_u64(number as i64 as u64);
    }

    fn finish(&self) -> u64 {
        let mut bits = self.0;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    }
}

/// Returns the bucket of a key. `buckets` is at least 1. With n + 1 buckets in place of n, one key
/// in n + 1 moves, always to the new bucket. John Lamping and Eric Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm" (2014,
/// arXiv:1406.2294).
pub(crate) fn bucket(mut key: u64, buckets: usize) -> usize {
    let (mut bucket, mut next) = (0, 0);
    while next < buckets as u64 {
        bucket = next;
        key = key.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        let jump = (1_u64 << 31) as f64 / ((key >> 33) + 1) as f64;
        next = ((bucket + 1) as f64 * jump) as u64;
    }
    bucket as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hash_of_key_is_the_same_in_every_run() {
        let mut hasher = Fnv(0xcbf2_9ce4_8422_2325);
        hasher.write(b"foobar");
        assert_eq!(hasher.0, 0x8594_4171_f739_67e8);
        assert_eq!(hash_of("a"), hash_of(&String::from("a")));
        assert_ne!(hash_of(&1_u32), hash_of(&2_u32));
        assert_eq!(hash_of(&(-1_isize)), hash_of(&u64::MAX));
    }

    /// The values are those of the reference implementation.
    #[test]
    fn buckets_equal_those_of_the_paper() {
        let of = |key, buckets| bucket(key, buckets);
        assert_eq!((of(0, 1), of(3, 1)), (0, 0));
        assert_eq!(of(1, 128), 55);
        assert_eq!(of(129, 2), 0);
        assert_eq!(of(0xdead_10cc, 666), 361);
        assert_eq!(of(256, 1024), 520);
        assert_eq!(of(0, 100_001), 0);
    }

    #[test]
    fn new_bucket_takes_its_share_of_keys_and_no_other_moves() {
        for buckets in [1, 2, 7, 16, 100] {
            let keys = 20_000;
            let mut moved = 0;
            for key in 0..keys {
                let number = hash_of(&key);
                let (before, after) = (bucket(number, buckets), bucket(number, buckets + 1));
                if before != after {
                    assert_eq!(after, buckets);
                    moved += 1;
                }
            }
            let share = f64::from(moved) * (buckets + 1) as f64 / f64::from(keys);
            assert!((0.7..1.3).contains(&share), "{buckets}: {share}");
        }
    }

    #[test]
    fn keys_are_distributed_evenly() {
        for spread in [1, 2, 64, 1000] {
            let mut counts = [0_u32; 10];
            for key in 0..20_000_u64 {
                counts[bucket(hash_of(&(key * spread)), 10)] += 1;
            }
            let even = counts.iter().all(|count| (1_800..2_200).contains(count));
            assert!(even, "{counts:?}");
        }
    }
}
