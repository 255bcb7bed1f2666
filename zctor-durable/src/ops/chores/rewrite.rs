//! Stores each state of an enum in the current version and form, by compare-and-swap.
//!
//! The key's owner takes no part. The new text decodes to the same state as the old one, so a state in memory and
//! the rows of views stay right, and so does an owner's decision to skip a write. A command that commits first
//! makes the swap miss, and one that commits later overwrites it.

use std::sync::Arc;

use zctor::extend::guard::plain;

use super::losses;
use super::pace::{Pace, sole_fence};
use crate::backend::chores::{Swap, runners};
use crate::backend::page::{Page, PagedState};
use crate::backend::records::{Address, StateRow};
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::format::json::{is_same_state, is_sealed, seal};

/// An error names at most so many keys.
const NAMED: usize = 5;

/// The task yields after so many bytes of states, because it runs the user's code on the caller's thread.
const BYTES_PER_POLL: usize = 4 << 10;

/// How often a state must be encoded in the same order before that order is considered a part of its form.
const REPEATS: usize = 16;

/// Loads a state, and returns the row that a command would store.
type Recode = Box<dyn Fn(&StateRow) -> Result<StateRow, String> + Send + Sync>;

/// The form in which this program stores the states of one enum.
pub(crate) struct Form {
    pub(crate) version: u32,
    pub(crate) recode: Recode,
}

/// Returns the number of states that it has changed.
pub(crate) async fn run(engine: &Engine, kind: &Arc<str>, form: &Form) -> Result<u64, StoreError> {
    let mut rewrite = Rewrite {
        engine,
        kind,
        form,
        pace: Pace::new(engine, format!("the rewrite of `{}`", plain(kind))),
        read: 0,
        rewritten: 0,
        unreadable: 0,
        examples: Vec::new(),
    };
    let result = rewrite.run().await;
    let progress = rewrite.progress();
    result.map_err(|error| rewrite.pace.fail(error, &progress))?;
    rewrite.pace.log(&format!("complete, {progress}"));
    Ok(rewrite.rewritten)
}

struct Rewrite<'a> {
    engine: &'a Engine,
    kind: &'a Arc<str>,
    form: &'a Form,
    pace: Pace<'a>,
    read: u64,
    rewritten: u64,
    unreadable: u64,
    /// The first unreadable keys, with their errors.
    examples: Vec<String>,
}

impl Rewrite<'_> {
    async fn run(&mut self) -> Result<(), StoreError> {
        // The store forgets the version of a lost node, so each one may have a lower version.
        if self.form.version > 1 {
            self.check_nodes().await?;
            losses::check(self.engine, &mut self.pace, self.kind, "rewrite_states").await?;
        }
        let mut next = Some(String::new());
        while let Some(from) = next {
            self.check_nodes().await?;
            let page = self.page(&from).await?;
            next = page.next_key();
            let swaps = self.convert(page.rows).await;
            self.store(swaps).await?;
            self.pace.rest(self.progress()).await?;
        }
        if self.unreadable > 0 {
            return Err(StoreError::unreadable(format_args!(
                "correct the state's type or its upgrade, or purge the unreadable keys, and call \
                 `rewrite_states` again. The first are {}",
                self.examples.join("; ")
            )));
        }
        self.check_versions().await?;
        self.check_nodes().await
    }

    async fn page(&mut self, from: &str) -> Result<Page<PagedState>, StoreError> {
        let backend = &self.engine.backend;
        let from = self.address(from);
        let limit = self.pace.rows;
        self.pace
            .call(&|| backend.state_page(from.clone(), limit))
            .await
    }

    fn address(&self, key: &str) -> Address {
        Address::new(Arc::clone(self.kind), key)
    }

    fn progress(&self) -> String {
        format!(
            "{} states read, {} rewritten, {} unreadable",
            self.read, self.rewritten, self.unreadable
        )
    }

    /// A node with a lower version could not load the new states, and would keep storing old ones.
    async fn check_nodes(&mut self) -> Result<(), StoreError> {
        let backend = &self.engine.backend;
        let roster = self.pace.call(&|| backend.nodes()).await?;
        let versions = roster.versions.get(self.kind);
        for member in runners(&roster, self.kind) {
            let version = versions.and_then(|versions| versions.hosts.get(&member.node));
            let trouble = match version.copied() {
                Some(version) if version >= self.form.version => continue,
                Some(version) => format!("runs version {version} of the state"),
                None if self.form.version <= 1 => continue,
                None => "runs version 1 of the state, or has not recorded its version".to_owned(),
            };
            return Err(StoreError::unavailable(format_args!(
                "the node `{}` {trouble}; complete the rollout, and call `rewrite_states` again",
                plain(&member.contact.name)
            )));
        }
        Ok(())
    }

    /// An older node may have come and gone between two checks of the nodes.
    async fn check_versions(&mut self) -> Result<(), StoreError> {
        let mut next = Some(String::new());
        let mut checked = 0;
        while let Some(from) = next {
            let page = self.page(&from).await?;
            for row in &page.rows {
                if let Ok(StateRow { version, .. }) = row.state
                    && version < self.form.version
                {
                    return Err(StoreError::unavailable(format_args!(
                        "{} was stored with version {version} meanwhile; stop all older programs, and call \
                         `rewrite_states` again",
                        self.address(&row.key)
                    )));
                }
            }
            next = page.next_key();
            checked += page.rows.len();
            self.pace
                .rest(format!("{checked} of {} versions confirmed", self.read))
                .await?;
        }
        Ok(())
    }

    async fn convert(&mut self, page: Vec<PagedState>) -> Vec<Swap> {
        let mut swaps = Vec::new();
        let mut bytes_of_poll = 0;
        for PagedState {
            key, state, bytes, ..
        } in page
        {
            self.read += 1;
            bytes_of_poll += bytes;
            match state.and_then(|old| Ok((self.recode(&old)?, old))) {
                Ok((new, old)) if self.is_current(&old, &new) => {}
                Ok((new, old)) => swaps.push(Swap { key, old, new }),
                Err(error) => {
                    self.unreadable += 1;
                    if self.examples.len() < NAMED {
                        self.examples
                            .push(format!("{}: {error}", self.address(&key)));
                    }
                }
            }
            if bytes_of_poll >= BYTES_PER_POLL {
                bytes_of_poll = 0;
                self.pace.yield_now().await;
            }
        }
        swaps
    }

    /// A row without the seal loads even if `#[serde(other)]` replaces a variant. That loss must not be stored.
    fn recode(&self, old: &StateRow) -> Result<StateRow, String> {
        let new = (self.form.recode)(old)?;
        if old.version == new.version
            && !is_sealed(&old.json)
            && !is_same_state(&old.json, &new.json)
        {
            let mut json = String::from(&*old.json);
            seal(&mut json);
            let sealed = StateRow {
                version: old.version,
                json: json.into(),
            };
            (self.form.recode)(&sealed)?;
        }
        Ok(new)
    }

    /// A `HashMap` has another order after each load, which is no reason to write its state. Other marks of
    /// defaults are a reason, because a later release can drop only a marked field.
    fn is_current(&self, old: &StateRow, new: &StateRow) -> bool {
        let has_random_order =
            || (0..REPEATS).any(|_| (self.form.recode)(old).is_ok_and(|again| again != *new));
        old == new
            || old.version == new.version
                && sorted_pieces(&old.json) == sorted_pieces(&new.json)
                && has_random_order()
    }

    async fn store(&mut self, mut swaps: Vec<Swap>) -> Result<(), StoreError> {
        let engine = self.engine;
        let kind = self.kind;
        while !swaps.is_empty() {
            let swap = || {
                engine
                    .backend
                    .swap(Arc::clone(kind), swaps.clone(), sole_fence(engine))
            };
            let swapped = self.pace.call(&swap).await?;
            self.rewritten += swapped.count;
            // The transaction that has a lock may roll back.
            swaps.retain(|swap| swapped.locked.contains(&swap.key));
            if let Some(first) = swaps.first() {
                let locked = StoreError::unavailable(format_args!(
                    "another transaction keeps {} locked; end it, and call `rewrite_states` again",
                    self.address(&first.key)
                ));
                self.pace.back_off(locked).await?;
            }
        }
        Ok(())
    }
}

/// Returns the same pieces for two texts that differ only in the order of their entries and elements.
fn sorted_pieces(json: &str) -> Vec<&str> {
    let mut pieces = Vec::from_iter(json.split(['{', '}', '[', ']', ',']));
    pieces.sort_unstable();
    pieces
}
