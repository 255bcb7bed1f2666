//! Moves the rows of `zctor_intake` to the stored messages.
//!
//! Each node reads the first page, and commits it on the condition that all its rows are still there. So no node
//! leads, and a row is moved once. A page that lacks an earlier row was read after that row's commit, together with
//! that commit's clock. Its messages then get higher IDs, which keeps the tells to a key in order.

use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor::extend::ShutdownPhase;
use zctor::extend::guard::lock;

use super::page;
use super::rows::TABLE;
use super::shared::{Intake, STUCK};
use crate::backend::records::Address;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::time::{Millis, Uptime, to_duration};
use crate::engine::call::route::CallRouter;
use crate::format::entry::Entry;

/// The pause after a page grows while no rows come. `NOTIFY` would serialize the callers' commits, and does not
/// pass a pooler.
const POLL: Backoff = Backoff::new(Duration::from_millis(30), Duration::from_millis(500));

/// The pause after an error, and the time that a shutdown gives the last rows.
const PAUSE: Duration = Duration::from_secs(1);

/// A table that makes no progress for so long is reported.
const LONG: Millis = 10_000;

/// Drains the table of a store in PostgreSQL, until the shutdown has taken the last rows.
pub(crate) fn start(intake: &Arc<Intake>, router: Weak<dyn CallRouter>) {
    let system = &intake.engine.system;
    if intake.engine.backend.intake().is_none() {
        return;
    }
    intake.router.get_or_init(|| router);
    system.spawn(run(Arc::clone(intake)));
    let mut shutdown =
        system.shutdown_hook(ShutdownPhase::Leases, format!("the rows of `{TABLE}`"));
    let intake = Arc::clone(intake);
    system.spawn(async move {
        shutdown.due().await;
        // In a rollback, this may be the last node that knows the table.
        let system = &intake.engine.system;
        let limit = PAUSE.min(system.shutdown_limit() / 10);
        drop(system.timeout(limit, catch_up(&intake, None)).await);
    });
}

async fn run(intake: Arc<Intake>) {
    let (engine, mut drain) = (&*intake.engine, Drain::new(&intake));
    let (mut poll, mut well_at) = (Some(PAUSE), engine.uptime());
    while !engine.is_stopping() && !engine.is_closed() {
        let begun = engine.system.now();
        let round = drain.take_page().await;
        poll.take_if(|_| matches!(&round, Ok(Some(page)) if !page.is_repeated));
        let next = *poll.insert(POLL.after(poll));
        let (pause, obstacle) = match round {
            // While an old snapshot is open, each read passes over all rows that were deleted since.
            Ok(None) => ((4 * engine.since(begun)).clamp(next, PAUSE), None),
            Ok(Some(page)) if page.is_full && !page.is_repeated => (Duration::from_millis(1), None),
            Ok(Some(_)) => (next, None),
            Err(error) => (PAUSE, Some(error.to_string())),
        };
        let locked = || format!("another session has locked a row of `{TABLE}`");
        let obstacle = obstacle.or_else(|| drain.is_oldest_stuck.then(locked));
        let now = engine.uptime();
        // An outage of the whole store has its own report.
        if obstacle.is_none() || engine.meters.counts().is_failing(now) {
            well_at = now;
        }
        let obstacle = obstacle.filter(|_| now - well_at >= LONG);
        let before = std::mem::replace(&mut *lock(&intake.stuck_by), obstacle.clone());
        if let (None, Some(cause)) = (before, obstacle) {
            engine.warn(format_args!("{STUCK}, but none is lost: {cause}"));
        }
        engine.system.sleep(pause).await;
    }
}

/// Returns when the rows that were committed before this call are stored messages. With a `key`, it waits only for
/// the tells to that key.
pub(crate) async fn catch_up(intake: &Intake, key: Option<&Address>) -> Result<(), StoreError> {
    let Some((table, _)) = intake.engine.backend.intake().zip(intake.router.get()) else {
        return Ok(());
    };
    let is_awaited = |bytes: &[u8]| {
        key.is_none_or(|to| {
            Entry::decode(bytes)
                .is_ok_and(|it| *it.kind == *to.kind && it.key.as_deref() == Some(&*to.key))
        })
    };
    // `end` is the last row of the first read that reaches the table's end. Later rows must not prolong the wait.
    let (system, mut drain, mut end) = (&intake.engine.system, Drain::new(intake), None);
    let all = async {
        let mut taken = Ok(());
        loop {
            let page = table.page(false).await?;
            let Some((last, _)) = page.rows.last() else {
                return Ok(());
            };
            if !page.is_full {
                end.get_or_insert_with(|| last.clone());
            }
            if let Some(end) = end.as_ref().filter(|end| !page.is_full || *end <= last)
                && !page
                    .rows
                    .iter()
                    .any(|(id, bytes)| id <= end && is_awaited(bytes))
            {
                return Ok(());
            }
            // The error of the last commit matters only now, because it may be from the row of another key.
            taken?;
            let round = drain.take_page().await;
            if round
                .as_ref()
                .is_ok_and(|page| page.as_ref().is_none_or(|it| it.is_repeated))
            {
                system.sleep(POLL.after(None)).await;
            }
            taken = round.map(drop);
        }
    };
    let late = |_| {
        StoreError::unavailable(format_args!(
            "`{TABLE}` still has rows that wait; another session may have locked them"
        ))
    };
    system
        .timeout(to_duration(3 * LONG), all)
        .await
        .map_err(late)?
}

/// A page whose commit has landed. The database may have skipped it.
struct Tried {
    is_full: bool,
    /// True if the page before had the same first row, so that page was skipped.
    is_repeated: bool,
}

struct Drain<'a> {
    intake: &'a Intake,
    /// The first row of the last page.
    first: Option<Vec<u8>>,
    /// Until then the reads pass over locked rows, because a page was skipped.
    skips_until: Uptime,
    /// The first row of the last read that has passed over nothing.
    oldest: Option<Vec<u8>>,
    /// True if two such reads in a row have begun with the same row.
    is_oldest_stuck: bool,
}

impl Drain<'_> {
    fn new(intake: &Intake) -> Drain<'_> {
        Drain {
            intake,
            first: None,
            skips_until: Uptime::START,
            oldest: None,
            is_oldest_stuck: false,
        }
    }

    /// Returns None if there is no row to take.
    async fn take_page(&mut self) -> Result<Option<Tried>, StoreError> {
        let engine = &*self.intake.engine;
        let router = self.intake.router.get().and_then(Weak::upgrade);
        let Some((table, router)) = engine.backend.intake().zip(router) else {
            return Ok(None);
        };
        // The term precedes the read, so a page from a former primary is not committed to the new one.
        let term = router.serving_term().map_err(StoreError::unavailable);
        let skips_locked = engine.uptime() < self.skips_until;
        let page = table.page(skips_locked).await?;
        let first = page.rows.first().map(|(id, _)| id.clone());
        if !skips_locked {
            self.is_oldest_stuck = first.is_some() && first == self.oldest;
            self.oldest.clone_from(&first);
        }
        if first.is_none() {
            return Ok(None);
        }
        let (is_full, is_repeated) = (page.is_full, self.first == first);
        let bad_row = page::commit(engine, &term?, page).await?;
        self.first = first;
        if is_repeated {
            // Less than `LONG`, so that one skipped page is not reported.
            self.skips_until = engine.uptime() + LONG / 2;
        } else if let Some(error) = bad_row {
            engine.warn(format_args!("{error}; the row becomes a dead letter"));
        }
        Ok(Some(Tried {
            is_full,
            is_repeated,
        }))
    }
}
