//! The latest moves of shards, for the inspector.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::directory::Directory;
use crate::ids::Epoch;

const KEPT: usize = 20;

/// The steps of one hand-over follow one another within this time, and are shown as one move.
const STEPS: Duration = Duration::from_secs(5);

pub(super) struct Move {
    pub(super) at: Instant,
    pub(super) kind: Arc<str>,
    pub(super) shards: usize,
    /// Empty if this node has seen no earlier owner.
    pub(super) from: Arc<str>,
    pub(super) to: Arc<str>,
}

#[derive(Default)]
pub(super) struct Moves {
    /// The epoch and the name of the last owner of each shard.
    owners: HashMap<(Arc<str>, u8), (Epoch, Arc<str>)>,
    has_looked: bool,
    /// The latest first.
    pub(super) latest: VecDeque<Move>,
}

impl Moves {
    pub(super) fn record(&mut self, directory: &Directory, now: Instant) {
        let is_news = std::mem::replace(&mut self.has_looked, true);
        for kind in directory.shards.keys() {
            for shard in 0..=u8::MAX {
                let Some((owner, epoch)) = directory.owner(kind, shard) else {
                    continue;
                };
                let last = self.owners.entry((Arc::clone(kind), shard)).or_default();
                if last.0 != epoch {
                    let to = Arc::<str>::from(&*owner.contact.name);
                    let (_, from) = std::mem::replace(last, (epoch, Arc::clone(&to)));
                    if is_news {
                        self.add(kind, from, to, now);
                    }
                }
            }
        }
    }

    fn add(&mut self, kind: &Arc<str>, from: Arc<str>, to: Arc<str>, now: Instant) {
        let is_same = |it: &Move| {
            (&it.kind, &it.from, &it.to) == (kind, &from, &to)
                && now.saturating_duration_since(it.at) < STEPS
        };
        let place = self.latest.iter().position(is_same);
        let earlier = place.and_then(|place| self.latest.remove(place));
        self.latest.push_front(Move {
            at: now,
            kind: Arc::clone(kind),
            shards: 1 + earlier.map_or(0, |it| it.shards),
            from,
            to,
        });
        self.latest.truncate(KEPT);
    }
}
