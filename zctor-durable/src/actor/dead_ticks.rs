//! Cancelling a timer also removes its *dead ticks*: its dead letters, and the tells that retries have made of them.
//!
//! A search at each cancellation would slow every key. So a key gets a marker with its first dead tick, which is
//! loaded with its timers, and only a key with that marker searches.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::staged::{Origin, Refusal, Staged};
use crate::backend::lookup::{LetterSearch, start_of};
use crate::backend::records::{Address, Lane, Message, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::engine::shared::Engine;
use crate::engine::transaction::Chain;
use crate::format::body::NEVER;
use crate::ops::admin::letters::{as_tell, retried_timer};
use crate::ops::admin::withdrawal::forget;

/// The marker is a timer that is never due. It is named like the marker of an ask, so that reports and checks
/// leave it out. This is a stored format.
const HAS_DEAD_TICKS: &str = "#ask-dead-ticks";

/// The rows of one read.
const PAGE: usize = 256;

/// The most dead letters that one transaction removes by `Write::Revive`, whose cost on PostgreSQL is quadratic.
/// Further letters are deleted directly.
const MAX_REVIVED: usize = 1_024;

impl Staged {
    /// Sets the marker if this new dead letter is a tick.
    pub(super) fn note_dead_letter(&mut self, lane: &Lane) {
        self.dead_ticks = None;
        if (lane.is_timer || retried_timer(lane).is_some()) && !self.is_set(HAS_DEAD_TICKS) {
            let lane = Lane::of_timer(self.address.clone(), HAS_DEAD_TICKS.into());
            let marker = Message {
                due: NEVER,
                ..Message::new(lane, self.kind.engine.ids.next(), Arc::default())
            };
            self.put_timer(HAS_DEAD_TICKS.into(), Some(marker));
        }
    }

    /// Takes the stored name of a timer, or `#` and the ID of a tick.
    pub(super) fn cancel_dead_ticks(&mut self, timer: &str) {
        // A tick that cancels its own timer ends a series, such as instalments, whose failed ticks are still owed.
        let is_own = matches!(&self.origin, Some(Origin::Stored { timer: Some(own), .. }) if **own == *timer);
        let may_have_some = self
            .dead_ticks
            .as_ref()
            .is_none_or(|known| known.contains(timer));
        if !is_own && may_have_some && self.is_set(HAS_DEAD_TICKS) {
            self.changes.cancelled_timers.insert(timer.to_owned());
        }
    }

    /// Stages the removal of the dead ticks that the handler has cancelled, or fails its transaction.
    pub(super) async fn remove_dead_ticks(&mut self, chain: &Chain) {
        let (engine, key) = (Arc::clone(&self.kind.engine), self.address.clone());
        // An earlier transaction of this key may have a dead letter that is not committed yet, which the read would
        // miss.
        if chain.has_open() {
            engine.barrier().await;
        }
        let mut ticks = match read(&engine, &key).await {
            Ok(ticks) => ticks,
            Err(error) => {
                let reason = format!(
                    "the dead letters of the timer that it cancels cannot be read: {error}"
                );
                self.changes.refusal = Some(Refusal::Unavailable(reason));
                return;
            }
        };
        self.dead_ticks = Some(ticks.values().flat_map(names_of).collect());
        let (names, all) = (&self.changes.cancelled_timers, ticks.len());
        ticks.retain(|_, tick| names_of(tick).any(|name| names.contains(&name)));
        let count = ticks.len();
        if count == all {
            self.put_timer(HAS_DEAD_TICKS.into(), None);
        }
        for (at, (id, tick)) in ticks.into_iter().enumerate() {
            forget(&self.kind.parts, &tick);
            let tell = Write::Message(tick.message_key(), None);
            // A commit deletes letters after tells, so another node's retry could slip between the two. A revival
            // takes the letter first, and its tell is then deleted.
            let letter = if at < MAX_REVIVED {
                Write::Revive(tick)
            } else {
                Write::Dead(id, None)
            };
            self.changes
                .writes
                .extend([letter, tell, Write::Failure(id, None)]);
        }
        if count > 0 {
            self.changes.callbacks.push(Box::new(move || {
                // A retried tick may be in the key's mailbox already.
                engine.holds.outdate(&key.key);
                engine.warn(format_args!(
                    "{key} has cancelled a timer, which discards its dead letters: {count}"
                ));
            }));
        }
    }
}

/// Returns the names by which a dead tick can be cancelled.
fn names_of(tick: &Message) -> impl Iterator<Item = String> {
    let timer = retried_timer(&tick.lane).map(str::to_owned);
    timer.into_iter().chain([format!("#{}", tick.id.0)])
}

/// Returns all dead ticks of a key as tells without bodies. A retry turns a letter into a tell, and only the key
/// itself turns it back, so none is missed if the letters are read first.
async fn read(engine: &Engine, key: &Address) -> Result<BTreeMap<MessageId, Message>, StoreError> {
    let is_tick = |tell: &Message| tell.lane.to == *key && retried_timer(&tell.lane).is_some();
    let (mut rows, mut next) = (Vec::new(), Some(MessageId::MIN));
    while let Some(from) = next {
        let search = LetterSearch {
            of: Some(key.clone()),
            from,
            limit: PAGE,
            max_body: 0,
        };
        let page = engine.backend.letters(search).await?;
        rows.extend(page.found.into_iter().map(|row| as_tell(row.message)));
        next = page.next;
    }
    let mut next = Some(start_of(key, false, "/"));
    while let Some(from) = next {
        let page = engine.backend.messages(vec![from], PAGE, 0).await?;
        let last = page.get(PAGE - 1).filter(|row| is_tick(&row.message));
        next = last.map(|row| (row.message.lane.clone(), row.message.id.next()));
        rows.extend(page.into_iter().map(|row| as_tell(row.message)));
    }
    Ok(rows
        .into_iter()
        .filter(is_tick)
        .map(|tick| (tick.id, tick))
        .collect())
}
