//! [`Admin`]: retries and discards, each with a line in the log.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::extend::guard::{catch, lock, plain};

use super::causes::{cause_of, is_hash};
use super::key;
use super::letters::{self, Letters};
use super::own_handler;
use super::repair::OnOwner;
use super::repair::order::{Repair, Repaired};
use super::report::{KeyReport, Locator, MessageRole, Purged};
use crate::backend::lookup::{LetterSearch, Listed, Lookup, SHOWN_BODY};
use crate::backend::records::{Address, Message, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime};
use crate::engine::shared::Engine;
use crate::format::body::{Body, MARKER};
use crate::ops::parts::Parts;

/// A repair is repeated for so many milliseconds after its first failure, which outlasts a takeover.
const PATIENCE: Millis = 15_000;
const PAUSE: Duration = Duration::from_millis(250);

/// The messages of one read.
pub(super) const PAGE: usize = 128;

/// Fails if a text is no key of an enum.
type CheckKey = fn(&str) -> Result<(), String>;

#[derive(Clone)]
pub(crate) struct Admin {
    pub(crate) engine: Arc<Engine>,
    pub(crate) parts: Arc<Parts>,
    pub(crate) attempt: OnOwner,
    pub(crate) letters: Letters,
    /// For the enums that this node runs or calls.
    pub(crate) key_checks: Arc<Mutex<HashMap<Arc<str>, CheckKey>>>,
}

impl Admin {
    pub(crate) fn lookup(&self) -> &dyn Lookup {
        &*self.engine.backend
    }

    /// Returns the kinds that any node runs, or that this one calls.
    pub(super) fn kinds(&self) -> BTreeSet<Arc<str>> {
        let own = self.parts.traffic.all().into_keys();
        own.chain(self.parts.surveyor.kinds.hosted()).collect()
    }

    pub(crate) async fn inspect(
        &self,
        key: &Address,
        with_data: bool,
    ) -> Result<KeyReport, StoreError> {
        let report = key::read(
            self.lookup(),
            key,
            self.kinds(),
            self.engine.now(),
            with_data,
        )
        .await?;
        // A key of an earlier type is shown if it has rows. A mistyped one must not look like an unused one.
        let lists = [&report.timers, &report.tells, &report.dead_letters];
        let is_unused = report.state.is_none() && lists.iter().all(|list| list.is_empty());
        let check = lock(&self.key_checks)
            .get(&key.kind)
            .copied()
            .filter(|_| is_unused);
        match check.map(|check| catch(|| check(&key.key)).flatten()) {
            Some(Err(error)) => Err(StoreError::invalid_input(format_args!(
                "{:?} is not a key of {}: {error}",
                key.key, key.kind
            ))),
            _ => Ok(report),
        }
    }

    pub(crate) async fn retry(&self, id: &str) -> Result<bool, StoreError> {
        let locator = Locator::parse(id)?;
        if let Some(Listed {
            message, failure, ..
        }) = locator.find(self.lookup()).await?
        {
            if message.due <= self.engine.now() {
                return Ok(true);
            }
            if message.attempts == 0 && failure.is_none() {
                return Err(refusal(
                    &message,
                    "is a timer that has not failed, so it cannot be retried",
                ));
            }
            if self
                .change(&message, Repair::Retry(locator.clone()), "retried")
                .await?
            {
                return Ok(true);
            }
        }
        self.change_letter(locator.id(), letters::revive, "retried")
            .await
    }

    pub(crate) async fn discard(&self, id: &str) -> Result<bool, StoreError> {
        let locator = Locator::parse(id)?;
        if let Some(Listed { message, .. }) = locator.find(self.lookup()).await? {
            if MessageRole::of(&message) == MessageRole::Outcome
                || message.lane.name.starts_with(MARKER)
            {
                return Err(refusal(
                    &message,
                    "is the outcome of an ask or a job, which its key must get; correct its handler, or purge the key",
                ));
            }
            if self
                .change(&message, Repair::Discard(locator.clone()), "discarded")
                .await?
            {
                return Ok(true);
            }
        }
        self.change_letter(locator.id(), letters::delete, "discarded")
            .await
    }

    async fn change(
        &self,
        message: &Message,
        repair: Repair,
        verb: &str,
    ) -> Result<bool, StoreError> {
        own_handler::check(&self.engine, &message.lane.to)?;
        let repaired = self.on_owner(&message.lane.to, repair).await;
        let failed = |error: StoreError| {
            error.context(format_args!(
                "{} may not have been {verb}",
                describe(message)
            ))
        };
        let is_done = repaired.map_err(failed)?.is_done;
        if is_done {
            self.engine
                .warn(format_args!("an operator has {verb} {}", describe(message)));
        }
        Ok(is_done)
    }

    pub(crate) async fn change_letter(
        &self,
        id: MessageId,
        take: fn(Message) -> Result<Vec<Write>, StoreError>,
        verb: &str,
    ) -> Result<bool, StoreError> {
        let taken = self.letters.take(&self.engine, id, take).await?;
        let log = |message: &Message| {
            self.engine.warn(format_args!(
                "an operator has {verb} {}, a dead letter",
                describe(message)
            ))
        };
        Ok(taken.inspect(log).is_some())
    }

    pub(crate) async fn retry_cause(&self, cause: &str) -> Result<u64, StoreError> {
        if !is_hash(cause) {
            return Err(StoreError::invalid_input(
                "the ID is invalid; pass the `id` of a `DeadLetterCause` from `Store::dead_letter_causes`",
            ));
        }
        let (mut next, mut count) = (Some(MessageId::MIN), 0);
        while let Some(from) = next {
            let search = LetterSearch {
                of: None,
                from,
                limit: PAGE,
                max_body: SHOWN_BODY,
            };
            let mut page = self.lookup().letters(search).await?;
            page.found.retain(|letter| cause_of(letter) == cause);
            for run in page
                .found
                .chunk_by(|one, next| one.is_whole() && next.is_whole())
            {
                if run[0].is_whole() {
                    let writes = run
                        .iter()
                        .map(|letter| letters::revive(letter.message.clone()))
                        .collect::<Result<Vec<_>, _>>()?;
                    self.engine.commit(None, writes.concat()).await?;
                } else {
                    self.letters
                        .take(&self.engine, run[0].message.id, letters::revive)
                        .await?;
                }
                let (number, first) = (run.len(), describe(&run[0].message));
                self.engine.warn(format_args!("an operator has retried dead letters of one cause: {number}, beginning with {first}"));
                count += number as u64;
            }
            next = page.next;
        }
        Ok(count)
    }

    pub(super) async fn on_owner(
        &self,
        key: &Address,
        repair: Repair,
    ) -> Result<Repaired, StoreError> {
        self.repeat(key, repair, &mut Purged::default()).await
    }

    /// Makes attempts on the key's owner, and adds up what they have purged.
    pub(super) async fn repeat(
        &self,
        key: &Address,
        repair: Repair,
        purged: &mut Purged,
    ) -> Result<Repaired, StoreError> {
        let mut first_failure = None;
        loop {
            let result = (self.attempt)(key.clone(), repair.clone()).await;
            let result = result.and_then(|mut repaired| {
                purged.add(std::mem::take(&mut repaired.purged));
                repaired
                    .interruption
                    .take()
                    .map(StoreError::unavailable)
                    .map_or(Ok(repaired), Err)
            });
            if result.is_ok() || !self.pause(&mut first_failure).await {
                return result;
            }
        }
    }

    /// Waits after a failure. Returns false if no further attempt should follow.
    pub(super) async fn pause(&self, first_failure: &mut Option<Uptime>) -> bool {
        let (engine, now) = (&self.engine, self.engine.uptime());
        if now - *first_failure.get_or_insert(now) >= PATIENCE
            || engine.system.is_shutting_down()
            || engine.is_closed()
        {
            return false;
        }
        engine.system.sleep(PAUSE).await;
        true
    }
}

pub(super) fn describe(Message { lane, body, .. }: &Message) -> String {
    format!(
        "the stored `{}` to {} ({lane})",
        plain(Body::parse(body).variant()),
        lane.to
    )
}

fn refusal(message: &Message, reason: &str) -> StoreError {
    StoreError::invalid_input(format_args!("{} {reason}", describe(message)))
}
