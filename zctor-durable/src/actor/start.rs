//! The steps of starting an enum on a store that do not depend on its type.

use std::sync::Arc;

use super::inbox::KeyedInbox;
use super::mailbox::Mailboxes;
use super::shared::{KindState, Settings};
use crate::backend::records::StateRow;
use crate::call::route::Access;
use crate::delivery::dispatcher::Limits;
use crate::error::StoreError;
use crate::rows::fill::Compute;
use crate::rows::tables::Tables;
use crate::sample::record::{CheckKey, Checker};
use crate::sample::task;
use crate::store::Store;

/// Prepares the tables of an enum, and claims its stored name.
pub(crate) async fn claim(
    store: &Store,
    name: &str,
    protocol: &'static str,
    settings: Settings,
    tables: fn() -> Result<Tables, StoreError>,
) -> Result<Arc<KindState>, StoreError> {
    let tables = Arc::new(tables()?);
    store
        .prepare_tables(name, tables.all().cloned().collect())
        .await?;
    KindState::claim(store, name, protocol, false, settings, tables)
}

/// Lets stored messages, watches and the calls of other nodes reach the actors.
pub(crate) async fn host(
    store: &Store,
    kind: &KindState,
    protocol: &'static str,
    mailboxes: Box<dyn Mailboxes>,
    limits: Limits,
) -> Result<(), StoreError> {
    let inbox = Arc::new(KeyedInbox {
        protocol,
        mailboxes,
        parts: Arc::clone(&store.parts),
        queued: Arc::clone(&kind.queued),
    });
    kind.dispatch(store.system.clone(), inbox.clone(), limits)?;
    let publisher = &store.watches.publisher;
    publisher.host(Arc::clone(&kind.name), Arc::downgrade(&inbox) as _);
    if let Access::Shared(router) = &store.access {
        router.host(Arc::clone(&kind.name), inbox);
        router.prepare(Arc::clone(&kind.name)).await;
    }
    Ok(())
}

/// Begins to check some of the enum's stored keys in the background.
pub(crate) fn sample(
    store: &Store,
    kind: &Arc<KindState>,
    protocol: &'static str,
    check_key: CheckKey,
    check_state: fn(&KindState, &StateRow) -> Result<(), String>,
    computer: &dyn Fn(usize) -> Compute,
) {
    let views = kind.tables.views.iter().enumerate();
    let views = views.map(|(at, view)| (Arc::clone(&view.filling.table), computer(at)));
    let shared = Arc::clone(kind);
    let checker = Checker::new(
        check_key,
        Box::new(move |row| check_state(&shared, row)),
        views.collect(),
    );
    task::spawn(
        &store.system,
        &kind.engine,
        &kind.parts.samples,
        &kind.name,
        protocol,
        &kind.tables,
        checker,
    );
}
