//! The steps of a purge, and the withdrawal of the key's requests. Its owner removes the rest (`repair/purge.rs`).

use std::sync::Arc;

use super::actions::{Admin, PAGE};
use super::letters;
use super::own_handler;
use super::repair::order::Repair;
use super::report::{Locator, MessageRole, Purged};
use super::withdrawal::{delete_letter, forget, withdraw};
use crate::backend::jobs::change::{IfClaimed, Verdict};
use crate::backend::lookup::{LetterSearch, Listed, SHOWN_BODY, SentJobs};
use crate::backend::records::{Address, MessageKey, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::format::body::Body;
use crate::work::intake::drain;

/// The jobs of one commit, which all keys share.
const BATCH: usize = 512;

/// Enough bytes of a body for its header.
const HEADER: usize = 4 << 10;

impl Admin {
    pub(crate) async fn purge(&self, key: &Address) -> Result<Purged, StoreError> {
        own_handler::check(&self.engine, key)?;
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
        // Workers keep starting the key's jobs while the next step waits for its owner and its handler. After an
        // error here, the later steps find the same jobs.
        let _ = self.withdraw_jobs_early(key).await;
        // A tell from a caller's transaction would else arrive after the purge, and make the key again.
        drain::catch_up(&self.parts.intake, Some(key)).await?;
        let mut running = Vec::new();
        // The state must go after the requests (see `admin/repair/purge.rs`), but until then it can send more.
        for keeps_state in [true, false] {
            let last_id = self
                .repeat(key, Repair::Purge { keeps_state }, purged)
                .await?
                .last_id;
            running.clear();
            // The summary lacks a worker whose only job is a dead letter at this moment.
            let mut kinds = self.kinds();
            kinds.extend(self.lookup().summary(key.clone()).await?.kinds);
            for kind in kinds {
                running.extend(self.withdraw_jobs(key, Arc::clone(&kind), last_id).await?);
                if let Some(from) = self.lookup().start_of_asks(kind, self.engine.now()).await? {
                    running.extend(self.withdraw_asks(key, from, last_id).await?);
                }
            }
            self.delete_dead_jobs(key, last_id).await?;
        }
        // These go last, because one may be the caller, which must be tried again after any earlier error.
        for job in self.withdraw(running, IfClaimed::Abandon).await? {
            self.letters
                .take(&self.engine, job.message.id, letters::delete)
                .await?;
        }
        Ok(())
    }

    async fn withdraw_jobs_early(&self, sender: &Address) -> Result<(), StoreError> {
        let last_id = self.engine.tell_id();
        for kind in self.lookup().summary(sender.clone()).await?.kinds {
            self.withdraw_jobs(sender, kind, last_id).await?;
        }
        Ok(())
    }

    /// Returns the jobs that may have stayed, because they are running.
    async fn withdraw_jobs(
        &self,
        sender: &Address,
        kind: Arc<str>,
        last_id: MessageId,
    ) -> Result<Vec<Listed>, StoreError> {
        let (mut search, mut running) = (SentJobs::new(sender, kind, BATCH, HEADER), Vec::new());
        search.with_letters = true;
        loop {
            let mut page = self.lookup().jobs(search.clone()).await?;
            page.found.retain(|row| {
                row.message.id <= last_id && is_request(row, MessageRole::Job, sender)
            });
            running.extend(self.withdraw(page.found, IfClaimed::Spare).await?);
            match page.next {
                Some(key) => search.after = key,
                None => return Ok(running),
            }
        }
    }

    /// Returns the asks that stay, because their enum has become a worker that is running them.
    async fn withdraw_asks(
        &self,
        sender: &Address,
        from: MessageKey,
        last_id: MessageId,
    ) -> Result<Vec<Listed>, StoreError> {
        let (mut next, mut running) = (Some(from), Vec::new());
        while let Some(from) = next {
            let mut page = self.lookup().sent(sender.as_sender(), from, PAGE).await?;
            page.found.retain(|(_, id)| *id <= last_id);
            let mut asks = self.lookup().at(page.found, SHOWN_BODY).await?;
            asks.retain(|row| is_request(row, MessageRole::Ask, sender));
            // The owner of an ask's shard may be handling it, so only that node can withdraw it.
            for ask in asks {
                let repair = Repair::Withdraw(Locator::of(&ask));
                let repaired = self.on_owner(&ask.message.lane.to, repair).await?;
                if repaired.is_running {
                    running.push(ask);
                }
            }
            next = page.next;
        }
        Ok(running)
    }

    /// Returns the jobs that need another step. After `Spare` they may be running, and after `Abandon` they may
    /// have become dead letters.
    async fn withdraw(
        &self,
        jobs: Vec<Listed>,
        if_claimed: IfClaimed,
    ) -> Result<Vec<Listed>, StoreError> {
        if jobs.is_empty() {
            return Ok(jobs);
        }
        let changes = Vec::from_iter(
            jobs.iter()
                .map(|job| withdraw(&job.message, if_claimed, None)),
        );
        let mut writes = Vec::from_iter(changes.iter().cloned().map(Write::Job));
        writes.extend(jobs.iter().filter_map(|job| delete_letter(&job.message)));
        let mut first_failure = None;
        while let Err(lost) = self.engine.commit(None, writes.clone()).await {
            if !self.pause(&mut first_failure).await {
                return Err(lost.into());
            }
        }
        let mut left = Vec::new();
        for (job, change) in jobs.into_iter().zip(changes) {
            forget(&self.parts, &job.message);
            match (change.verdict.get(), if_claimed) {
                (Some(Verdict::Applied), _) | (Some(Verdict::Stale), IfClaimed::Spare) => {}
                _ => left.push(job),
            }
        }
        Ok(left)
    }

    /// Deletes the dead letters of a sender's jobs. A withdrawal misses a new one if this node does not know its worker.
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
}

/// With a slash in a tag, two enums can share the name of a lane.
fn is_request(row: &Listed, role: MessageRole, sender: &Address) -> bool {
    let asker = Body::parse(&row.message.body).header.asker;
    MessageRole::of(&row.message) == role && asker.is_none_or(|asker| *asker.kind == *sender.kind)
}
