//! The handling of one run of a watched query.

use std::sync::Arc;
use std::time::Duration;

use super::entity::Entity;
use super::staged::Refusal;
use super::typed::Typed;
use crate::base::error::StoreError;
use crate::format::messages::TakeReply;
use crate::watch::owner::run::Run;
use crate::watch::protocol::Content;

/// The wait of an async query for a commit is a part of its cost, but an outage is not.
const LONGEST_COMMIT: Duration = Duration::from_millis(50);

impl Entity {
    pub(super) async fn handle_watched(
        &mut self,
        mut run: Run,
        take_reply: TakeReply,
        typed: &mut dyn Typed,
    ) {
        let variant = typed.variant();
        // Otherwise the watches of idle keys would fill the memory after each takeover, and evict the keys
        // that are in use.
        if run.due.is_last && !self.is_in_use {
            typed.stop();
        }
        let (tenure, chain) = (Arc::clone(&run.due.tenure), Arc::clone(&self.chain));
        let _permit = match tenure.enter() {
            Ok(permit) => permit,
            Err(reason) => return run.settle(Content::Lost(reason)),
        };
        let arrived = self.kind.engine.system.now();
        if let Err(miss) = self.prepare(variant, &tenure, None, typed).await {
            return run.settle(miss.into());
        }
        let has_loaded = !Arc::ptr_eq(&chain, &self.chain);
        let begun = self.kind.engine.system.now();
        let has_waited = !has_loaded && typed.is_async();
        let wait = has_waited.then(|| LONGEST_COMMIT.min(begun - arrived));
        typed.staged().origin = None;
        let result = match self.transact(typed, take_reply).await {
            Ok(reply) => Content::Reply(reply.into_boxed_slice().into()),
            Err(Refusal::Invalid(error) | Refusal::NeedsNewer(error)) => {
                Content::Rejected(error.to_string())
            }
            Err(Refusal::Backlog(error) | Refusal::Unavailable(error)) => Content::Rejected(error),
        };
        run.ran(self.kind.engine.system.now() - begun + wait.unwrap_or_default());
        // Only the fence shows that no other node has a newer state. A later value need not be the newest,
        // so it saves that round trip.
        let needs_fence = run.due.is_read || has_loaded;
        let is_committed = !self.chain.has_open() && !self.chain.is_broken();
        let mut transaction = self.transaction(typed, move |stored| {
            let lost = |lost| Content::Lost(StoreError::from(lost).to_string());
            run.settle(stored.map_or_else(lost, |()| result));
        });
        if is_committed && !needs_fence {
            return transaction.settle(Ok(()));
        }
        transaction.needs_fence = needs_fence;
        self.must_wait = !self.kind.engine.submit(transaction);
    }
}
