//! The deadlines of asks that wait in the mailbox of a relay, which sends them to another node.
//!
//! A field for the deadline would enlarge the messages of all actors. So the caller leaves it in a
//! table, under the address of the reply channel.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Mutex;
use std::time::Instant;

use crate::util::lock::lock;

static DEADLINES: Mutex<BTreeMap<usize, Instant>> = Mutex::new(BTreeMap::new());

/// An entry of the table. It must be dropped before its channel, whose address is used again.
pub(crate) struct RelayedDeadline(usize);

impl RelayedDeadline {
    pub(crate) fn set(receiver: &dyn Debug, at: Instant) -> Option<RelayedDeadline> {
        let channel = address(receiver)?;
        lock(&DEADLINES).insert(channel, at);
        Some(RelayedDeadline(channel))
    }

    pub(crate) fn get(sender: &dyn Debug) -> Option<Instant> {
        if lock(&DEADLINES).is_empty() {
            return None;
        }
        let channel = address(sender)?;
        lock(&DEADLINES).get(&channel).copied()
    }
}

impl Drop for RelayedDeadline {
    fn drop(&mut self) {
        lock(&DEADLINES).remove(&self.0);
    }
}

/// Returns the address of a channel. `oneshot` shows it to safe code only through `Debug`. Should
/// that change, the test below fails, and late asks are withdrawn like dropped ones.
fn address(end: &dyn Debug) -> Option<usize> {
    let text = format!("{end:?}");
    let (_, rest) = text.split_once("0x")?;
    let digits = rest.split(|it: char| !it.is_ascii_hexdigit()).next()?;
    usize::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deadline_is_found_only_by_its_channel_and_until_its_drop() {
        let [(sender, receiver), (other, _open)] = [(); 2].map(|()| oneshot::async_channel::<()>());
        let at = Instant::now();
        let entry = RelayedDeadline::set(&receiver, at);
        assert_eq!(RelayedDeadline::get(&sender), Some(at));
        assert_eq!(RelayedDeadline::get(&other), None);
        drop(entry);
        assert_eq!(RelayedDeadline::get(&sender), None);
    }
}
