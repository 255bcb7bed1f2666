//! [`Admin`]: retries, discards and purges, each with a line in the log.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::extend::guard::{catch, lock, plain};

use super::causes::cause_of;
use super::key;
use super::letters::{self, Letters};
use super::repair::OnOwner;
use super::repair::order::{Repair, Repaired};
use super::report::{KeyReport, Locator, MessageRole, Purged};
use crate::backend::lookup::{LetterSearch, Listed, Lookup, SHOWN_BODY, start_of_kind};
use crate::backend::records::{Address, Message, Write};
use crate::engine::shared::Engine;
use crate::error::StoreError;
use crate::format::body::{Body, MARKER};
use crate::ids::MessageId;
use crate::parts::Parts;
use crate::time::Millis;

/// A repair is repeated for so many milliseconds after its first failure, which outlasts a takeover.
const PATIENCE: Millis = 15_000;
const PAUSE: Duration = Duration::from_millis(250);

/// The messages of one read.
const PAGE: usize = 128;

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
        take: fn(Message) -> Vec<Write>,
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
        if cause.len() != 16 || !cause.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return Err(StoreError::invalid_input(
                "the ID is invalid; pass the `id` of a `DeadLetterCause`",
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
                        .flat_map(|letter| letters::revive(letter.message.clone()));
                    self.engine.commit(None, writes.collect()).await?;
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

    pub(crate) async fn purge(&self, key: &Address) -> Result<Purged, StoreError> {
        let mut purged = Purged::default();
        if let Err(error) = self.try_purge(key, &mut purged).await {
            let tells = purged.discarded_tells;
            let error = error.context(format_args!(
                "the purge of {key} is incomplete, so repeat it (tells discarded so far: {tells})"
            ));
            self.engine.warn(format_args!("{error}"));
            return Err(error);
        }
        self.engine.warn(format_args!("{key} was purged"));
        Ok(purged)
    }

    async fn try_purge(&self, key: &Address, purged: &mut Purged) -> Result<(), StoreError> {
        let mut running = Vec::new();
        // The state must go after the requests (see `admin/repair/purge.rs`), but until then it can send more.
        for keeps_state in [true, false] {
            let last_id = self
                .repeat(key, Repair::Purge { keeps_state }, purged)
                .await?
                .last_id;
            running.clear();
            for kind in self.lookup().summary(key.clone()).await?.kinds {
                running.extend(self.withdraw_requests(key, kind, last_id).await?);
            }
            self.delete_dead_jobs(key, last_id).await?;
        }
        // These go last, because one may be the caller, which must be tried again after any earlier error.
        for job in running {
            if !self
                .on_owner(&job.message.lane.to, Repair::Abandon(Locator::of(&job)))
                .await?
                .is_done
            {
                self.letters
                    .take(&self.engine, job.message.id, letters::delete)
                    .await?;
            }
        }
        Ok(())
    }

    /// Returns the jobs that stay, because they are running.
    async fn withdraw_requests(
        &self,
        sender: &Address,
        kind: Arc<str>,
        last_id: MessageId,
    ) -> Result<Vec<Listed>, StoreError> {
        let (mut next, mut running) = (Some(start_of_kind(kind)), Vec::new());
        while let Some(from) = next {
            let mut page = self.lookup().sent(sender.as_sender(), from, PAGE).await?;
            page.found.retain(|(_, id)| *id <= last_id);
            for row in self.lookup().at(page.found, SHOWN_BODY).await? {
                // With a slash in a tag, two enums can share the name of a lane.
                let is_request = match Body::parse(&row.message.body).header.asker {
                    Some(asker) => *asker.kind == *sender.kind,
                    None => MessageRole::of(&row.message) == MessageRole::Job,
                };
                let withdraw = Repair::Withdraw(Locator::of(&row));
                if is_request
                    && self
                        .on_owner(&row.message.lane.to, withdraw)
                        .await?
                        .is_running
                {
                    running.push(row);
                }
            }
            next = page.next;
        }
        Ok(running)
    }

    /// A job may have become a dead letter before it was withdrawn.
    async fn delete_dead_jobs(
        &self,
        sender: &Address,
        last_id: MessageId,
    ) -> Result<(), StoreError> {
        let mut next = Some(MessageId::MIN);
        while let Some(from) = next {
            let page = self
                .lookup()
                .letters(LetterSearch {
                    of: Some(sender.clone()),
                    from,
                    limit: PAGE,
                    max_body: 0,
                })
                .await?;
            let messages = page.found.iter().map(|letter| &letter.message);
            let jobs = messages.filter(|message| {
                message.id <= last_id && MessageRole::of(message) == MessageRole::Job
            });
            self.engine
                .commit(None, jobs.map(|job| Write::Dead(job.id, None)).collect())
                .await?;
            next = page.next;
        }
        Ok(())
    }

    async fn on_owner(&self, key: &Address, repair: Repair) -> Result<Repaired, StoreError> {
        self.repeat(key, repair, &mut Purged::default()).await
    }

    /// Makes attempts on the key's owner, and adds up what they have purged.
    async fn repeat(
        &self,
        key: &Address,
        repair: Repair,
        purged: &mut Purged,
    ) -> Result<Repaired, StoreError> {
        let (engine, mut first_failure) = (&self.engine, None);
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
            let now = engine.uptime();
            if result.is_ok()
                || now - *first_failure.get_or_insert(now) >= PATIENCE
                || engine.system.is_shutting_down()
                || engine.is_closed()
            {
                return result;
            }
            engine.system.sleep(PAUSE).await;
        }
    }
}

fn describe(Message { lane, body, .. }: &Message) -> String {
    format!(
        "the stored `{}` to {} ({lane})",
        plain(Body::parse(body).variant()),
        lane.to
    )
}

fn refusal(message: &Message, reason: &str) -> StoreError {
    StoreError::invalid_input(format_args!("{} {reason}", describe(message)))
}
