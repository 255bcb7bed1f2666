//! [`OmittedKeys`]: the keys that a view lacks because they are too large for its column `key`.
//!
//! Their commands succeed. Instead of writing rows, they void the marks of their shards and give them a gap, which
//! fails the view's reads. Those shards stay unfilled for the life of this process, because only a start notices a
//! wider column.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock};

use zctor::extend::guard::lock;
use zctor_health::Problem;

use crate::backend::batch::Batch;
use crate::backend::records::{Address, Write};
use crate::backend::roster::Shards;
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::Table;
use crate::backend::table::writes::MarkChange;
use crate::format::json::shard_of;

#[derive(Default)]
pub(super) struct OmittedKeys {
    shards: Mutex<Shards>,
    first: OnceLock<Address>,
    is_logged: AtomicBool,
}

impl OmittedKeys {
    /// Returns the write that replaces the key's rows.
    pub(super) fn add(&self, view: &Arc<Table>, key: &str) -> Write {
        let shard = shard_of(key);
        lock(&self.shards).insert(shard);
        self.first
            .get_or_init(|| Address::new(Arc::<str>::from(&*view.kind), Arc::<str>::from(key)));
        Write::Marks(Arc::clone(view), MarkChange::Begin(vec![shard]))
    }

    pub(super) fn shards(&self) -> Shards {
        *lock(&self.shards)
    }

    /// Opens the gaps, and keeps a pass that has missed such a key from closing one or from setting its mark. Also
    /// merges the keys' writes, because each is a column of PostgreSQL's statement.
    pub(super) fn correct_marks(&self, view: &Arc<Table>, batch: &mut Batch) {
        let omitted = self.shards();
        if omitted.is_empty() || batch.marks.is_empty() {
            return;
        }
        let closed = Gap::Closed.of(view);
        let mut begun = Shards::default();
        batch.marks.retain_mut(|(table, change)| match change {
            MarkChange::Begin(shards) if Arc::ptr_eq(table, view) => {
                shards.iter().for_each(|shard| begun.insert(*shard));
                false
            }
            MarkChange::Begin(shards) if **table == closed => {
                let lacking = shards.extract_if(.., |shard| omitted.contains(*shard));
                lacking.for_each(|shard| begun.insert(shard));
                true
            }
            MarkChange::Finish(shards) if Arc::ptr_eq(table, view) => {
                shards.retain(|shard| !omitted.contains(*shard));
                true
            }
            _ => true,
        });
        if !begun.is_empty() {
            let lacking = begun.iter().filter(|shard| omitted.contains(*shard));
            let gap = Arc::new(Gap::LargeKeys.of(view));
            batch.marks.extend([
                (Arc::clone(view), MarkChange::Begin(begun.iter().collect())),
                (gap, MarkChange::Begin(lacking.collect())),
            ]);
        }
    }

    pub(super) fn problem(&self, view: &Table) -> Option<Problem> {
        let first = self.first.get()?;
        let text = format!("the view `{}` lacks the keys above `i64::MAX`", view.name);
        Some(Problem::warning(text).detail(format!(
            "{first}: {}. If these keys are mistakes, purge them and restart instead",
            view.too_large()
        )))
    }

    /// Returns the problem once.
    pub(super) fn problem_to_log(&self, view: &Table) -> Option<Problem> {
        self.first
            .get()
            .filter(|_| !self.is_logged.swap(true, Relaxed))?;
        self.problem(view)
    }
}
