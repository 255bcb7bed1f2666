//! The settings and the state that all actors of one enum share.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use serde_json::Value;
use zctor::extend::RouteError;
use zctor::extend::guard::catch;

use zctor::{Failure, System};

use super::queued::QueuedIds;
use super::receipts;
use super::refused::Refused;
use crate::backend::records::{Address, StateRow};
use crate::base::error::StoreError;
use crate::engine::call::route::Access;
use crate::engine::call::traffic::Traffic;
use crate::engine::shared::Engine;
use crate::format::bounds::{DurableKey, DurableState};
use crate::format::json::{self, Kept, Source, Unstorable};
use crate::format::limits::{MAX_BYTES, check_size};
use crate::format::redact;
use crate::ops::parts::Parts;
use crate::rows::tables::Tables;
use crate::store::Store;
use crate::work::delivery::dispatcher::{self, Limits};
use crate::work::delivery::turn::TicketSink;
use crate::work::poison::errands::Errands;

pub(super) type Upgrade = Box<dyn Fn(u32, Value) -> Result<Value, Failure> + Send + Sync>;

pub(crate) struct Settings {
    pub(crate) has_strict_start: bool,
    pub(crate) keeps_unknown_fields: bool,
    pub(crate) handler_timeout: Duration,
    pub(crate) keep_receipts: Duration,
    pub(crate) max_attempts: u32,
    pub(crate) max_backlog: u64,
    pub(crate) version: u32,
    pub(crate) upgrade: Option<Upgrade>,
    pub(crate) resources: Vec<Arc<dyn Any + Send + Sync>>,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            has_strict_start: false,
            keeps_unknown_fields: false,
            handler_timeout: Duration::from_secs(20),
            keep_receipts: Duration::from_secs(24 * 60 * 60),
            max_attempts: 12,
            max_backlog: 100_000,
            version: 1,
            upgrade: None,
            resources: Vec::new(),
        }
    }
}

pub(crate) struct KindState {
    pub(super) access: Access,
    pub(crate) engine: Arc<Engine>,
    pub(crate) parts: Arc<Parts>,
    pub(crate) name: Arc<str>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) settings: Settings,
    pub(crate) tables: Arc<Tables>,
    pub(super) errands: Arc<Errands>,
    /// The number of activations that have ended while a transaction of theirs was open.
    pub(super) orphans: AtomicUsize,
    pub(super) queued: Arc<QueuedIds>,
    pub(super) hashes: receipts::Used,
    pub(super) refused: Refused,
    defaults: json::Defaults,
}

impl KindState {
    /// Claims a stored name in this process.
    pub(crate) fn claim(
        store: &Store,
        name: &str,
        protocol: &'static str,
        is_worker: bool,
        settings: Settings,
        tables: Arc<Tables>,
    ) -> Result<Arc<KindState>, StoreError> {
        let parts = Arc::clone(&store.parts);
        let engine = Arc::clone(&store.engine);
        let name = Arc::from(name);
        if !parts.surveyor.kinds.claim(&name, settings.max_backlog) {
            return Err(StoreError::configuration(format_args!(
                "the store already has actors of the kind `{name}`; clone their `Durable`, or give \
                 another enum of that name a `#[tag(\"…\")]`"
            )));
        }
        parts.tables.open(&tables);
        let views = tables.all().filter_map(|table| table.view);
        let versions = views.chain([settings.version]).collect();
        Ok(Arc::new(KindState {
            access: store.access.clone(),
            traffic: parts
                .traffic
                .add(&name, protocol, is_worker, &engine.system),
            errands: parts
                .errands
                .add(&engine, &parts.delivery.isolation, &name, versions),
            engine,
            parts,
            name,
            settings,
            tables,
            orphans: AtomicUsize::new(0),
            queued: Arc::default(),
            hashes: Arc::default(),
            refused: Refused::default(),
            defaults: json::Defaults::default(),
        }))
    }

    /// Starts the delivery of the kind's stored messages.
    pub(crate) fn dispatch(
        &self,
        actors: System,
        inbox: Arc<dyn TicketSink>,
        limits: Limits,
    ) -> Result<(), StoreError> {
        if self.engine.is_closed() {
            return Err(self.engine.end());
        }
        dispatcher::spawn(&self.parts.delivery, &self.name, actors, inbox, limits);
        self.parts.surveyor.request();
        Ok(())
    }

    /// Returns the row of a state with the `kept` fields of its last row, and the fields that are still kept.
    pub(super) fn encode<S: DurableState>(
        &self,
        state: &S,
        kept: Option<&Kept>,
    ) -> Result<(StateRow, Option<Kept>), Unstorable> {
        self.row_of(&|| json::encode_state_with(state, &self.defaults, kept))
    }

    fn row_of(
        &self,
        encode: &dyn Fn() -> Result<(String, Option<Kept>), Unstorable>,
    ) -> Result<(StateRow, Option<Kept>), Unstorable> {
        let encoded = catch(encode).map_err(Unstorable::from).flatten();
        let (json, kept) = encoded.map_err(|error| Unstorable {
            reason: format!("its new state cannot be stored: {}", error.reason),
            ..error
        })?;
        // Marks do not count, or a state that was stored without them could become too large.
        if json.len() > MAX_BYTES {
            check_size("its new state", json::unmarked(&json).len())?;
        }
        let row = StateRow {
            version: self.settings.version,
            json: json.into(),
        };
        Ok((row, kept))
    }

    /// Returns the state of a row, and its unknown fields if the enum keeps them.
    pub(super) fn decode<S: DurableState>(
        &self,
        row: &StateRow,
    ) -> Result<(S, Option<Kept>), String> {
        self.decode_with(row, self.settings.keeps_unknown_fields)
    }

    pub(super) fn decode_with<S: DurableState>(
        &self,
        row: &StateRow,
        keeps: bool,
    ) -> Result<(S, Option<Kept>), String> {
        let mut loaded = None;
        self.read(row, &mut |json, source| {
            loaded = Some(match keeps {
                true => json::load_state_keeping(json, source)?,
                false => (json::load_state_from(json, source)?, None),
            });
            Ok(())
        })?;
        Ok(loaded.expect("`read` has loaded it"))
    }

    /// Calls `load` with the JSON of a row in the current version.
    fn read(
        &self,
        row: &StateRow,
        load: &mut dyn FnMut(&str, Source) -> Result<(), String>,
    ) -> Result<(), String> {
        let stored = row.version;
        let known = self.settings.version;
        let decode = || match &self.settings.upgrade {
            _ if stored == known => load(&row.json, Source::Row),
            Some(upgrade) if stored < known => {
                let change =
                    |value| catch(|| upgrade(stored, value).map_err(redact::error)).flatten();
                let load = |json: &str| load(json, Source::Upgrade);
                json::upgrade_text(&row.json, &change, load).map_err(|error| {
                    format!("its upgrade from version {stored} has failed: {error}")
                })
            }
            _ => Err(format!(
                "it has version {stored}, and this program has version {known}; run the newer program"
            )),
        };
        catch(decode).flatten()
    }
}

/// Returns true if two rows have the same state. Their marks can differ, since each process learns its own.
pub(super) fn is_same_row(first: Option<&StateRow>, second: Option<&StateRow>) -> bool {
    match (first, second) {
        (Some(first), Some(second)) => {
            first.version == second.version && json::is_same_state(&first.json, &second.json)
        }
        _ => first.is_none() && second.is_none(),
    }
}

pub(crate) fn address<K: DurableKey + Eq>(kind: &Arc<str>, key: &K) -> Result<Address, RouteError> {
    let refuse = |error| RouteError::MessageEncoding(format!("the key cannot be stored: {error}"));
    Ok(Address {
        kind: Arc::clone(kind),
        key: catch(|| json::encode_key(key)).flatten().map_err(refuse)?,
    })
}
