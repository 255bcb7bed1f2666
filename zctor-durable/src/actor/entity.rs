//! [`Entity`]: one activation of a key, which turns each message into a transaction.
//!
//! The actor does not wait for a commit. It queues the transaction with the reply, and handles the
//! next message on top of the new state. If a commit fails, the [`Chain`] fails all transactions on
//! top of it, and the next message loads the state again. Errors and the replies of queries go
//! through the same queue, because they too may reflect changes that are not stored yet.
//!
//! The key, the state and the message are behind [`Typed`], so this code is not compiled for each enum.

use std::collections::BTreeSet;
use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use zctor::Variant;
use zctor::extend::guard::catch;
use zctor::extend::{LogEntry, RouteError, Services};

use super::guarded::{guarded, with_timeout};
use super::input::Input;
use super::receipts::Receipts;
use super::shared::{KindState, is_same_row};
use super::staged::{Callback, Changes, Refusal, Staged};
use super::typed::Typed;
use crate::backend::records::{Address, StateRow, Write};
use crate::backend::{Found, Read};
use crate::base::error::{ErrorKind, StoreError};
use crate::engine::call::route::Miss;
use crate::engine::holds::Clearance;
use crate::engine::tenure::Tenure;
use crate::engine::transaction::{Chain, Lost, Transaction};
use crate::format::json::Kept;
use crate::ops::admin::own_handler;
use crate::rows::view::{AskView, Digest};
use crate::work::backlog::receivers::Backlogs;
use crate::work::delivery::unreadable::Record;

pub(super) struct Entity {
    pub(super) kind: Arc<KindState>,
    pub(super) chain: Arc<Chain>,
    /// None before the first message, and after a failure that has left the state unknown.
    pub(super) loaded: Option<Loaded>,
    /// The proof that no repair has changed the key's rows since they were read. It also keeps repairs waiting from
    /// `prepare` until the end of the message, so that the handler does not overwrite their changes.
    clearance: Option<Clearance>,
    /// Closes when the last step has its outcome. No message builds on a step before that: see `step.rs`.
    pub(super) step: Option<oneshot::AsyncReceiver<()>>,
    /// True if the engine's queue was full at the last transaction. The next message then waits for the queued
    /// commits, so that the queue does not grow without bound. Also set for a retried dead tick, because an open
    /// transaction may be cancelling its timer.
    pub(super) must_wait: bool,
    /// False while this activation has only run the queries of watches. It then stops after the last query, so that
    /// watched keys do not evict the keys that get messages.
    pub(super) is_in_use: bool,
}

pub(super) struct Loaded {
    /// Under any other tenure, another node may have changed the state.
    tenure: Arc<Tenure>,
    pub(super) address: Address,
    /// The state before the current message, or None if the key has no row.
    pub(super) row: Option<StateRow>,
    /// The unknown fields of `row`. Boxed, because few keys have any.
    kept: Option<Box<Kept>>,
    /// The rows of each view after the last change of the state. Empty before the first.
    views: Vec<Digest>,
    pub(super) receipts: Receipts,
}

impl Entity {
    pub(super) fn new(kind: Arc<KindState>) -> Self {
        Entity {
            kind,
            chain: Arc::default(),
            loaded: None,
            clearance: None,
            step: None,
            must_wait: false,
            is_in_use: false,
        }
    }

    pub(super) async fn handle(&mut self, input: Input, typed: &mut dyn Typed) {
        self.is_in_use |= !matches!(input, Input::Watched(..));
        match input {
            Input::Direct(id) => self.handle_direct(id, typed).await,
            Input::Routed(attempt, reply, queued) => {
                drop(queued);
                self.handle_call(attempt, reply, typed).await;
            }
            Input::Stored(ticket, reply) => self.handle_stored(ticket, reply, typed).await,
            Input::Step(outcome, handoff, reply) => {
                self.handle_step(outcome, handoff, reply, typed).await
            }
            Input::Watched(run, take_reply) => self.handle_watched(run, take_reply, typed).await,
        }
        self.clearance.iter().for_each(Clearance::leave);
    }

    pub(super) async fn on_stop(&mut self) {
        if self.chain.has_open() {
            self.kind.engine.barrier().await;
        }
    }

    /// Returns false if the state may have been purged.
    pub(super) fn may_show_state(&self) -> bool {
        self.clearance
            .as_ref()
            .is_some_and(|clearance| !clearance.is_revoked())
    }

    pub(super) fn unload(&mut self, typed: &mut dyn Typed) {
        self.loaded = None;
        typed.drop_state();
    }

    /// Waits until the handler of `variant` may run, with the state in memory. A load also looks for the
    /// receipt of `id`.
    pub(super) async fn prepare(
        &mut self,
        variant: &Variant,
        tenure: &Arc<Tenure>,
        id: Option<&Arc<str>>,
        typed: &mut dyn Typed,
    ) -> Result<(), Miss> {
        let KindState {
            parts,
            name,
            tables,
            ..
        } = &*self.kind;
        if !tables.is_empty()
            && !variant.is_query()
            && let Some(error) = parts.tables.refusal(name)
        {
            return Err(Miss::Retryable(error.to_string()));
        }
        if let Some(step) = self.step.take() {
            let _ = step.await;
        }
        // An async handler acts on the world, so it must see no change that may be taken back.
        let is_async = typed.is_async();
        if std::mem::take(&mut self.must_wait) || is_async && self.chain.has_open() {
            self.kind.engine.barrier().await;
        }
        if !self.clearance.as_ref().is_some_and(Clearance::enter) {
            self.unload(typed);
        }
        let is_current = |loaded: &Loaded| Arc::ptr_eq(&loaded.tenure, tenure);
        if !self.loaded.as_ref().is_some_and(is_current) || self.chain.is_broken() {
            self.unload(typed);
            self.loaded = Some(Box::pin(self.load(tenure, id, typed)).await?);
        }
        Ok(())
    }

    /// Like [`prepare`](Entity::prepare), for a transaction that changes only tells and timers.
    pub(super) async fn prepare_without_state(
        &mut self,
        tenure: &Arc<Tenure>,
        typed: &mut dyn Typed,
    ) -> Result<(), Miss> {
        self.unload(typed);
        self.read_rows(tenure, None, typed).await.map(drop)
    }

    /// Begins a new chain, reads the key's rows, and gives its timers to the context.
    async fn read_rows(
        &mut self,
        tenure: &Arc<Tenure>,
        id: Option<&Arc<str>>,
        typed: &mut dyn Typed,
    ) -> Result<(Address, Option<StateRow>, Receipts), Miss> {
        let KindState {
            engine,
            name,
            orphans,
            ..
        } = &*self.kind;
        let address = typed.address(name).map_err(Miss::of)?;
        // A repair may be waiting for the old clearance, and no new one is given during a repair. So the old
        // clearance is dropped first, or each would wait for the other.
        self.clearance = None;
        let chain = Chain::of(&tenure.term);
        self.clearance = Some(
            engine
                .holds
                .clearance(&address, Arc::clone(&chain), &engine.system)
                .await,
        );
        // A read would miss a write of this key that is still on its way.
        if self.chain.has_open() || orphans.load(SeqCst) > 0 {
            engine.barrier().await;
        }
        self.chain = chain;
        let mut receipts = Receipts::new(Arc::clone(&self.kind.hashes));
        let mut reads = vec![Read::Actor(address.clone())];
        let lookup = receipts.begin_lookup((&address, id), Vec::new(), engine.uptime(), &mut reads);
        let mut results = engine.read(reads).await.into_iter();
        let found = results.next().expect("each read has a result");
        // After a failure, the call that needs the receipt looks for it again.
        let _ = receipts.end_lookup(lookup, results, engine.uptime());
        match found.map_err(|error| Miss::Retryable(error.to_string()))? {
            Found::Actor(row, timers) => {
                let staged = Staged::new(Arc::clone(&self.kind), address.clone(), timers);
                typed.set_staged(staged);
                Ok((address, row, receipts))
            }
            Found::Unreadable(error) => {
                let error = format!("its version or text is invalid: {error}");
                Err(self.unreadable(&address, ErrorKind::Unreadable, &error))
            }
            Found::Receipt(_) | Found::ReceiptIds(_) => {
                unreachable!("a read finds what it asks for")
            }
        }
    }

    async fn load(
        &mut self,
        tenure: &Arc<Tenure>,
        id: Option<&Arc<str>>,
        typed: &mut dyn Typed,
    ) -> Result<Loaded, Miss> {
        let (address, row, receipts) = self.read_rows(tenure, id, typed).await?;
        let restored = typed.restore(&self.kind, row.as_ref());
        let kind = match &row {
            None => ErrorKind::Panic,
            // During a rollout, a later owner can read it.
            Some(row) if row.version > self.kind.settings.version => ErrorKind::Unavailable,
            Some(_) => ErrorKind::Unreadable,
        };
        let kept = restored.map_err(|error| self.unreadable(&address, kind, &error))?;
        let unreadable = &self.kind.parts.delivery.unreadable;
        unreadable.clear(&address, Record::State);
        Ok(Loaded {
            tenure: Arc::clone(tenure),
            address,
            row,
            kept: kept.map(Box::new),
            views: Vec::new(),
            receipts,
        })
    }

    /// Reports a state that cannot be made.
    fn unreadable(&self, address: &Address, kind: ErrorKind, error: &str) -> Miss {
        let text = if kind == ErrorKind::Panic {
            format!("the factory of {address} {error}")
        } else {
            format!("the stored state of {address} cannot be read, and is left as it is: {error}")
        };
        let unreadable = &self.kind.parts.delivery.unreadable;
        unreadable.report(&self.kind.engine, address, Record::State, &text, error);
        Miss::Final(RouteError::Unavailable(text), kind)
    }

    /// Calls the handler and then `reply`, and stages the new state. After a failure, the state and
    /// the staged changes are as they were before the message.
    pub(super) async fn transact<T>(
        &mut self,
        typed: &mut dyn Typed,
        reply: impl FnOnce() -> Result<T, String>,
    ) -> Result<T, Refusal> {
        let variant = typed.variant();
        let Some(mut loaded) = self.loaded.take() else {
            unreachable!("`prepare` has loaded the state");
        };
        let before = typed.staged().changes.writes.len();
        let handled = self.call_handler(typed).await;
        let changes = &mut typed.staged().changes;
        if handled.is_ok() && changes.refusal.is_none() && !changes.crowded.is_empty() {
            let crowded = std::mem::take(&mut changes.crowded);
            changes.refusal = Box::pin(check_backlogs(&self.kind.parts.backlogs, crowded))
                .await
                .err();
        }
        if handled.is_ok() && changes.refusal.is_none() && !changes.cancellations.is_empty() {
            if variant.is_query() {
                let error = "a query cannot cancel a job; remove `#[query]` from its variant";
                changes.refusal = Some(Refusal::Invalid(StoreError::of_kind(
                    ErrorKind::Other,
                    error,
                )));
            } else {
                Box::pin(typed.staged().withdraw_cancelled(&self.chain)).await;
            }
        }
        let staged = typed.staged();
        if !staged.changes.cancelled_timers.is_empty()
            && staged.changes.refusal.is_none()
            && handled.is_ok()
            && !variant.is_query()
        {
            Box::pin(staged.remove_dead_ticks(&self.chain)).await;
        }
        let result = handled.map_err(Refusal::Invalid).and_then(|()| {
            let changes = &mut typed.staged().changes;
            changes.refusal.take().map_or(Ok(()), Err)?;
            let reply = reply().map_err(|error| Refusal::Invalid(StoreError::unstorable(error)))?;
            if !variant.is_query() {
                self.stage_state(&mut loaded, typed)?;
            } else if changes.writes.len() > before || changes.is_deleted {
                let error = "a query cannot tell, set a timer or delete, nor store an ask or a job, nor append a row; remove `#[query]` from its variant";
                return Err(Refusal::Invalid(StoreError::of_kind(ErrorKind::Other, error)));
            }
            Ok(reply)
        });
        if result.is_err() {
            self.kind.engine.traces.failed();
            typed.staged().roll_back();
            let Ok(kept) = typed.restore(&self.kind, loaded.row.as_ref()) else {
                // The next message loads the state, and gets the error.
                typed.drop_state();
                return result;
            };
            loaded.kept = kept.map(Box::new);
        }
        self.loaded = Some(loaded);
        result
    }

    async fn call_handler(&mut self, typed: &mut dyn Typed) -> Result<(), StoreError> {
        if !typed.is_async() {
            return guarded(typed.call_handler()).await;
        }
        let (system, key) = (typed.system(), typed.staged().address.clone());
        let handler = pin!(guarded(typed.call_handler()));
        let handler = own_handler::marked(Arc::clone(&self.kind.engine), key, handler);
        with_timeout(&system, self.kind.settings.handler_timeout, handler).await
    }

    fn stage_state(&self, loaded: &mut Loaded, typed: &mut dyn Typed) -> Result<(), Refusal> {
        let row = if typed.staged().changes.is_deleted {
            let restored = typed.restore(&self.kind, None);
            restored.map_err(|error| {
                Refusal::Invalid(StoreError::of_kind(
                    ErrorKind::Panic,
                    format!("its factory {error}"),
                ))
            })?;
            loaded.kept = None;
            None
        } else {
            let encoded = typed.encode_state(&self.kind, loaded.kept.as_deref());
            let (row, kept) = encoded.map_err(|error| match error.needs_newer {
                true => Refusal::NeedsNewer(StoreError::unstorable(error.reason)),
                false => Refusal::Invalid(StoreError::unstorable(error.reason)),
            })?;
            loaded.kept = kept.map(Box::new);
            Some(row)
        };
        if is_same_row(row.as_ref(), loaded.row.as_ref()) {
            return Ok(());
        }
        let mut views = Vec::with_capacity(self.kind.tables.views.len());
        for (at, view) in self.kind.tables.views.iter().enumerate() {
            let ask: AskView<'_> = &mut |query| typed.ask_view(query);
            let ask = row.is_some().then_some(ask);
            let (write, digest) = view
                .update(&loaded.address.key, ask, loaded.views.get(at))
                .map_err(Refusal::Invalid)?;
            typed.staged().changes.writes.extend(write);
            views.push(digest);
        }
        let write = Write::State(loaded.address.clone(), row.clone());
        typed.staged().changes.writes.push(write);
        (loaded.row, loaded.views) = (row, views);
        Ok(())
    }

    /// Queues the staged changes as one transaction.
    pub(super) fn submit(
        &mut self,
        typed: &mut dyn Typed,
        then: impl FnOnce(Result<(), Lost>) + Send + 'static,
    ) {
        self.must_wait = !self.kind.engine.submit(self.transaction(typed, then));
    }

    /// Takes the staged changes.
    pub(super) fn transaction(
        &self,
        typed: &mut dyn Typed,
        then: impl FnOnce(Result<(), Lost>) + Send + 'static,
    ) -> Transaction {
        let Changes {
            writes, callbacks, ..
        } = std::mem::take(&mut typed.staged().changes);
        let then = move |stored: Result<(), Lost>| {
            run_callbacks(callbacks, stored.is_ok());
            then(stored);
        };
        Transaction::new(Some(&self.chain), writes, then)
    }

    pub(super) fn report(&self, typed: &dyn Typed, text: fmt::Arguments<'_>) {
        let actor = typed.label();
        let entry = LogEntry::error("durable").actor(&actor);
        self.kind
            .engine
            .system
            .report(entry, format_args!("actor {actor} {text}"));
    }
}

impl Drop for Entity {
    fn drop(&mut self) {
        if !self.chain.has_open() {
            return;
        }
        // The activation was killed or has crashed. Its successor waits for these transactions.
        let kind = Arc::clone(&self.kind);
        kind.orphans.fetch_add(1, SeqCst);
        let settled = move |_| _ = kind.orphans.fetch_sub(1, SeqCst);
        self.kind
            .engine
            .submit(Transaction::new(None, Vec::new(), settled));
    }
}

/// Fails if one of these receivers, which had reached their `max_backlog`, is still full.
async fn check_backlogs(backlogs: &Backlogs, receivers: BTreeSet<Address>) -> Result<(), Refusal> {
    for to in receivers {
        if let Some(tells) = backlogs.excess(&to).await {
            return Err(Refusal::Backlog(format!(
                "{tells} tells wait for {to}, which is its `max_backlog`; try again later"
            )));
        }
    }
    Ok(())
}

fn run_callbacks(callbacks: Vec<Callback>, is_stored: bool) {
    for callback in callbacks {
        // The panic hook reports a panic, and the other callbacks run all the same.
        let _ = catch(|| is_stored.then(callback));
    }
}
