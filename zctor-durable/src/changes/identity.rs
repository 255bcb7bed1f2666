//! Refuses the start of an enum that would not find its stored states, and so would start each key empty.
//!
//! A state is found by the stored name of its enum and by the text of its key. Stored keys show whether the key's
//! type still fits. Nothing in the store leads from a new name to the former one, so each start records a digest of
//! the enum's variants. That record is a stored format: a receipt of the enum that never expires.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::{catch, plain};

use super::sample::keys;
use super::sample::record::CheckKey;
use crate::backend::records::{Address, ENUM_KEY, Receipt, Write};
use crate::backend::{Found, Read};
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::time::WallTime;
use crate::engine::shared::Engine;
use crate::format::json::fnv;

/// Returns true if this process runs the enum with that stored name.
type RunsHere<'a> = &'a (dyn Fn(&str) -> bool + Sync);

const RECORD_ID: &str = "variants";

/// The end of the year 9999, which the date functions of SQL still accept.
const NEVER: WallTime = WallTime(253_402_300_799_000);

const ATTEMPTS: u32 = 5;
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(1));

/// The properties of an enum by which it finds its states.
#[derive(Clone, Copy)]
pub(crate) struct Identity {
    /// The enum's name in the program.
    pub(crate) name: &'static str,
    /// Its stored name.
    pub(crate) kind: &'static str,
    pub(crate) has_tag: bool,
    /// The name and the tag of each variant.
    pub(crate) variants: &'static [(&'static str, &'static str)],
    pub(crate) check_key: CheckKey,
}

enum Verdict {
    Recorded,
    /// The record is missing, or has other variants.
    Unrecorded,
    Refused(StoreError),
}

impl Identity {
    /// Fails if the enum would miss its states. Otherwise returns the record to store once it has started, if that
    /// differs from the stored one.
    ///
    /// If the database stays away, the enum starts unchecked and unrecorded, and its calls wait.
    pub(crate) async fn check(
        self,
        engine: &Arc<Engine>,
        runs_here: RunsHere<'_>,
    ) -> Result<Option<Write>, StoreError> {
        for attempt in 0..ATTEMPTS {
            match self.judge(engine, runs_here).await {
                Ok(Verdict::Recorded) => break,
                Ok(Verdict::Unrecorded) => return Ok(Some(self.record())),
                Ok(Verdict::Refused(error)) => return Err(error),
                Err(_) if engine.is_stopping() => break,
                Err(_) => engine.system.sleep(BACKOFF.nth(attempt)).await,
            }
        }
        Ok(None)
    }

    async fn judge(
        self,
        engine: &Arc<Engine>,
        runs_here: RunsHere<'_>,
    ) -> Result<Verdict, StoreError> {
        let kind = Arc::from(self.kind);
        let first_key = first_key(engine, &kind).await?;
        if let Some(key) = &first_key
            && let Err(error) = self.fits(key)
        {
            // After a rollback, a few keys may be too wide for this release.
            let sample = keys::choose(&*engine.backend, &kind).await?;
            if sample.iter().all(|key| self.fits(key).is_err()) {
                return Ok(Verdict::Refused(self.unfit_keys(&error)));
            }
        }
        let recorded = recorded(engine, &kind).await?;
        if recorded == Some(self.digest()) {
            return Ok(Verdict::Recorded);
        }
        let is_new = recorded.is_none() && first_key.is_none();
        if is_new
            && !self.has_tag
            && let Some(former) = self.former_name(engine, runs_here).await?
        {
            return Ok(Verdict::Refused(self.renamed(&former)));
        }
        Ok(Verdict::Unrecorded)
    }

    fn fits(self, key: &str) -> Result<(), String> {
        catch(|| (self.check_key)(key)).flatten()
    }

    /// Returns the stored name of an enum that has states and the same variants.
    async fn former_name(
        self,
        engine: &Arc<Engine>,
        runs_here: RunsHere<'_>,
    ) -> Result<Option<Arc<str>>, StoreError> {
        let stored = engine.backend.summary(Address::new(self.kind, "")).await?;
        for other in stored.kinds {
            if !runs_here(&other)
                && recorded(engine, &other).await? == Some(self.digest())
                && first_key(engine, &other).await?.is_some()
            {
                // Shards show that a node has run the enum, even one that records no variants.
                let has_run = engine.backend.nodes().await?.shards.contains_key(self.kind);
                return Ok((!has_run).then_some(other));
            }
        }
        Ok(None)
    }

    fn digest(self) -> i64 {
        let tags = BTreeSet::from_iter(self.variants.iter().map(|(_, tag)| *tag));
        // UTF-8 never has this byte.
        fnv(tags.into_iter().flat_map(|tag| tag.bytes().chain([0xff]))).cast_signed()
    }

    fn record(self) -> Write {
        let receipt = Receipt {
            digest: self.digest(),
            reply: Arc::default(),
            expires: NEVER,
        };
        let address = Address::new(self.kind, ENUM_KEY);
        Write::Receipt(address, RECORD_ID.into(), receipt)
    }

    fn unfit_keys(self, error: &str) -> StoreError {
        StoreError::unreadable(format_args!(
            "no sampled key of `{}` fits its key type ({error}), so each key would start empty beside its stored \
             state; restore the key's type, with the names and the order of its fields, or leave those states \
             behind with a new `#[tag(\"…\")]` on the enum",
            self.name
        ))
    }

    fn renamed(self, former: &str) -> StoreError {
        let (name, former) = (self.name, plain(former));
        StoreError::configuration(format_args!(
            "`{name}` is new to the store, which has states of an enum `{former}` with the same variants, so each \
             key would start empty; if you have renamed the enum, give it `#[tag(\"{former}\")]`, and if it is \
             another enum, `#[tag(\"{name}\")]`"
        ))
    }
}

/// Stores the result of [`Identity::check`]. If the database stays away, the next start stores it.
pub(crate) async fn store(engine: &Engine, record: Write) {
    for attempt in 0..ATTEMPTS {
        if engine.commit(None, vec![record.clone()]).await.is_ok() || engine.is_stopping() {
            return;
        }
        engine.system.sleep(BACKOFF.nth(attempt)).await;
    }
}

async fn first_key(engine: &Engine, kind: &Arc<str>) -> Result<Option<Arc<str>>, StoreError> {
    Ok(engine.backend.keys(Arc::clone(kind), None, 1).await?.pop())
}

/// Returns the digest of the variants with which an enum has last started.
async fn recorded(engine: &Engine, kind: &Arc<str>) -> Result<Option<i64>, StoreError> {
    let read = Read::Receipt(Address::new(Arc::clone(kind), ENUM_KEY), RECORD_ID.into());
    match engine.backend.read(vec![read]).await?.pop().transpose()? {
        Some(Found::Receipt(Some(record))) => Ok(Some(record.digest)),
        _ => Ok(None),
    }
}
