//! The steps of starting an enum on a store that do not depend on its type.

use std::sync::Arc;

use zctor::Variant;

use super::inbox::KeyedInbox;
use super::mailbox::Mailboxes;
use super::shared::{KindState, Settings};
use crate::backend::Backend;
use crate::backend::records::{StateRow, Write};
use crate::base::error::StoreError;
use crate::changes::check::program::{CheckMessage, Role};
use crate::changes::identity::{self, Identity};
use crate::changes::sample::record::{CheckKey, Checker};
use crate::changes::sample::{strict, task};
use crate::engine::call::route::Access;
use crate::format::json::Kept;
use crate::ops::chores::rewrite::Form;
use crate::rows::fill::{self, Compute};
use crate::rows::tables::Tables;
use crate::store::Store;
use crate::work::delivery::dispatcher::Limits;

/// Runs the user's decoder on a stored state.
type OnRow<T> = fn(&KindState, &StateRow) -> Result<T, String>;

/// Checks that an enum will find its states, prepares its tables, and claims its stored name. Also returns the
/// argument of [`record`].
pub(crate) async fn claim(
    store: &Store,
    identity: Identity,
    settings: Settings,
    tables: fn() -> Result<Tables, StoreError>,
) -> Result<(Arc<KindState>, Option<Write>), StoreError> {
    let (name, protocol) = (identity.kind, identity.name);
    // If the database is away, the enum starts, and its calls wait.
    if let Some(database) = store.engine.backend.diagnosis()
        && let Ok(Some(grants)) = database.missing_grants().await
    {
        return Err(StoreError::configuration(format_args!(
            "the store's role lacks rights that `{protocol}` needs; have an administrator run `{grants}`"
        )));
    }
    // The check of a store reads all keys and names itself.
    let record = match store.checked {
        Some(_) => None,
        None => {
            let runs_here = |kind: &str| store.parts.surveyor.kinds.runs_here(kind);
            identity.check(&store.parts.engine, &runs_here).await?
        }
    };
    // Only the real store knows whether a key column was widened.
    let backend: &dyn Backend = match &store.checked {
        Some(program) => &*program.pages,
        None => &*store.engine.backend,
    };
    let tables = Arc::new(tables()?.hosted(backend, settings.version).await?);
    store
        .prepare_tables(name, tables.all().cloned().collect())
        .await?;
    let kind = KindState::claim(store, name, protocol, false, settings, tables)?;
    store.erasures.wait(&kind.name, &store.engine.system).await;
    Ok((kind, record))
}

/// Records the enum in the store. This is the last step, so that a refused start leaves no record.
pub(crate) async fn record(store: &Store, record: Option<Write>) {
    if let Some(record) = record {
        identity::store(&store.engine, record).await;
    }
}

/// Returns what a rewrite needs to know about the enum's states.
pub(crate) fn form(kind: &Arc<KindState>, recode: OnRow<(StateRow, Option<Kept>)>) -> Arc<Form> {
    let kind = Arc::clone(kind);
    Arc::new(Form {
        version: kind.settings.version,
        recode: Box::new(move |row| Ok(recode(&kind, row)?.0)),
    })
}

/// The actors of one enum, with the limits of the delivery to them.
pub(crate) struct Actors {
    pub(crate) protocol: &'static str,
    pub(crate) mailboxes: Box<dyn Mailboxes>,
    pub(crate) is_async: fn(&'static Variant) -> bool,
    pub(crate) limits: Limits,
}

/// Lets stored messages, watches and the calls of other nodes reach the actors, and takes the sample.
/// The scratch store of a check only keeps the decoders.
pub(crate) async fn host(
    store: &Store,
    kind: &Arc<KindState>,
    actors: Actors,
    checker: Checker,
    message: CheckMessage,
) -> Result<(), StoreError> {
    let protocol = actors.protocol;
    if let Some(program) = &store.checked {
        let role = Role::Actors {
            checker,
            tables: Arc::clone(&kind.tables),
            version: kind.settings.version,
            message,
        };
        program.add(&kind.name, protocol, role);
        return Ok(());
    }
    if kind.settings.has_strict_start {
        strict::require_fit(&kind.engine, &kind.name, protocol, checker).await?;
        return connect(store, kind, actors).await;
    }
    connect(store, kind, actors).await?;
    task::spawn(
        &store.system,
        &kind.errands,
        &kind.parts.samples,
        protocol,
        &kind.tables,
        checker,
    );
    Ok(())
}

async fn connect(store: &Store, kind: &Arc<KindState>, actors: Actors) -> Result<(), StoreError> {
    let inbox = Arc::new(KeyedInbox {
        protocol: actors.protocol,
        mailboxes: actors.mailboxes,
        is_async: actors.is_async,
        kind: Arc::clone(kind),
    });
    kind.dispatch(store.system.clone(), inbox.clone(), actors.limits)?;
    let queues = &kind.parts.queues;
    queues.add_askers(Arc::clone(&kind.name), Arc::downgrade(&inbox) as _);
    let publisher = &store.watches.publisher;
    publisher.host(Arc::clone(&kind.name), Arc::downgrade(&inbox) as _);
    if let Access::Shared(router) = &store.access {
        router.host(Arc::clone(&kind.name), kind.settings.version, inbox);
        router.prepare(Arc::clone(&kind.name)).await;
    }
    Ok(())
}

/// Begins to fill the enum's views in the background.
pub(crate) fn fill_views(store: &Store, kind: &KindState, computer: &dyn Fn(usize) -> Compute) {
    if store.checked.is_none() {
        fill::spawn(&store.system, &kind.errands, &kind.tables, computer);
    }
}

/// The check of a store also encodes each state as a command would, because a state may load and still refuse each
/// command. The sample only loads it, so that such a state, which a handler can mend, fails no strict start.
pub(crate) fn checker(
    store: &Store,
    kind: &Arc<KindState>,
    check_key: CheckKey,
    (load, recode): (OnRow<()>, OnRow<(StateRow, Option<Kept>)>),
    computer: &dyn Fn(usize) -> Compute,
) -> Checker {
    let views = kind.tables.views.iter().enumerate();
    let views = views.map(|(at, view)| (Arc::clone(&view.filling.table), computer(at)));
    let (shared, encodes) = (Arc::clone(kind), store.checked.is_some());
    let check_state = move |row: &StateRow| match encodes {
        true => recode(&shared, row).map(|(_, kept)| kept),
        false => load(&shared, row).map(|()| None),
    };
    Checker::new(check_key, Box::new(check_state), views.collect())
}
