//! The order in which an actor that exits stops its children.

use std::any::TypeId;
use std::collections::HashMap;
use std::sync::Arc;
use std::vec;

use crate::children::stop::{Entry, NextChild};
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::sort::sort_by_rank;

/// Returns the children to stop: first the spawned ones, then the supervised ones. Supervised
/// children keep their queued messages if the actor `goes_on` after a restart. Otherwise those
/// that wait for a restart end immediately, unless they restart for their queues.
pub(super) fn stop_order(
    actor: &Arc<dyn AnyActor>,
    goes_on: bool,
) -> Box<dyn Iterator<Item = NextChild> + Send> {
    let supervised = actor
        .supervised()
        .map_or_else(Vec::new, |it| it.begin_stop(goes_on));
    Box::new(spawned(Arc::clone(actor)).chain(supervised))
}

/// Returns the children of `spawn_child`, the last one first. Consecutive children with
/// `stops_concurrently` stop together.
fn spawned(parent: Arc<dyn AnyActor>) -> impl Iterator<Item = NextChild> {
    let since = parent.system.events.since_start();
    let take_last = move |parent: &dyn AnyActor| {
        let entry = lock(&parent.links().children).take_last()?;
        parent.share_stop_limit(entry.child.core(), since);
        Some(entry)
    };
    let mut follows_concurrent = false;
    let mut in_shutdown = None;
    std::iter::from_fn(move || {
        if parent.system.is_shutting_down() {
            let rest = || by_enum(std::iter::from_fn(|| take_last(&*parent)));
            return in_shutdown.get_or_insert_with(rest).next();
        }
        let entry = take_last(&*parent)?;
        // The list keeps exited children for a while, and they must not split a concurrent stop.
        if follows_concurrent && (entry.concurrent || entry.child.has_ended()) {
            return Some(NextChild::Together(entry));
        }
        follows_concurrent = entry.concurrent;
        Some(NextChild::Afterwards(entry))
    })
}

/// Orders children as a shutdown orders all actors: by enum, the youngest first. One after another, many children would
/// use up its timeout.
fn by_enum(children: impl Iterator<Item = Entry>) -> vec::IntoIter<NextChild> {
    let mut enums = HashMap::<TypeId, Vec<Entry>>::new();
    for entry in children.filter(|it| !it.child.has_ended()) {
        entry.child.exit_with_system();
        let of_enum = entry.child.profile.id();
        enums.entry(of_enum).or_default().push(entry);
    }
    let mut enums = Vec::from_iter(enums.into_values());
    sort_by_rank(&mut enums, |entries| {
        entries
            .last()
            .map_or(0, |oldest| oldest.child.id.get().into())
    });
    let mut order = Vec::new();
    for mut entries in enums.into_iter().rev().map(Vec::into_iter) {
        order.extend(entries.next().map(NextChild::Afterwards));
        order.extend(entries.map(NextChild::Together));
    }
    order.into_iter()
}
