//! Moves the rows of `zctor_intake` to the stored messages.
//!
//! Each node reads a page with the first rows of some receivers, and commits it on the condition that all its rows
//! are still there. So no node leads, and a row is moved once. A page that lacks an earlier row of the same receiver
//! was read after that row's commit, together with that commit's clock. Its messages then get higher IDs, which keeps
//! the tells to a key in order.

use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor::extend::{Services, ShutdownPhase};

use super::page::Pages;
use super::rows::TABLE;
use super::shared::{Intake, STUCK};
use super::turns::Turns;
use crate::backend::intake::{Choice, IntakePage, IntakeTable};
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

/// The time for which reads pass over locked rows after a skipped commit. Such a read locks each of its rows.
const SKIPPING: Millis = 5_000;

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
        let round = drain.take_page(None).await;
        poll.take_if(|_| matches!(round, Ok(Taken::Rows | Taken::FullPage)));
        let next = *poll.insert(POLL.after(poll));
        let pause = match round {
            // While an old snapshot is open, each read passes over all rows that were deleted since.
            Ok(Taken::Nothing) => (4 * engine.since(begun)).clamp(next, PAUSE),
            Ok(Taken::Rows) => next,
            Ok(Taken::FullPage) => Duration::from_millis(1),
            Err(_) => PAUSE,
        };
        let obstacle = round.map_or_else(|error| Some(error.to_string()), |_| drain.obstacle());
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
    let choice = key.map_or(Choice::Oldest, |to| {
        Choice::Like(Entry::sample(&to.kind, &to.key))
    });
    // `end` is the last row of the first read that reaches the table's end. Later rows must not prolong the wait.
    let (system, mut drain, mut end) = (&intake.engine.system, Drain::new(intake), None);
    let all = async {
        let mut pause = None;
        loop {
            let page = table.page(choice.clone(), false).await?;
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
            match drain.take_page(Some(choice.clone())).await? {
                Taken::Nothing => system.sleep(*pause.insert(POLL.after(pause))).await,
                Taken::Rows | Taken::FullPage => pause = None,
            }
        }
    };
    let result = system.timeout(to_duration(3 * LONG), all).await;
    result.map_err(|_| {
        let cause = drain
            .obstacle()
            .unwrap_or_else(|| "it has a backlog".to_owned());
        StoreError::unavailable(format_args!("`{TABLE}` still has rows that wait: {cause}"))
    })?
}

enum Taken {
    Nothing,
    Rows,
    /// More rows may wait behind the page.
    FullPage,
}

struct Drain<'a> {
    intake: &'a Intake,
    pages: Pages,
    /// Set while the table has more than a page.
    backlog: Option<Turns>,
    /// A row of the last page whose commit has landed. If the next page has it too, that commit was skipped.
    landed: Option<Vec<u8>>,
    /// A row of a skipped commit, until a read shows that the row is gone.
    skipped: Option<Vec<u8>>,
    /// Until then the reads pass over locked rows, because a commit was skipped.
    skips_until: Uptime,
    /// True if `skipped` has outlasted those reads. Otherwise another node was merely taking the same rows.
    is_locked: bool,
}

impl Drain<'_> {
    fn new(intake: &Intake) -> Drain<'_> {
        Drain {
            intake,
            pages: Pages::default(),
            backlog: None,
            landed: None,
            skipped: None,
            skips_until: Uptime::START,
            is_locked: false,
        }
    }

    /// Returns the reason why some rows are left in the table.
    fn obstacle(&self) -> Option<String> {
        let locked = || format!("another session has locked a row of `{TABLE}`");
        let failure = self.pages.error().map(StoreError::to_string);
        failure.or_else(|| self.is_locked.then(locked))
    }

    /// Reads the oldest rows, or in a backlog those whose turn it is.
    async fn next_page(
        &mut self,
        table: &dyn IntakeTable,
        skips_locked: bool,
    ) -> Result<IntakePage, StoreError> {
        let engine = &self.intake.engine;
        // After an error it starts anew, because a restore may have removed the functions.
        if let Some(mut turns) = self.backlog.take() {
            let begun = engine.uptime();
            let is_new = turns.choice(begun).is_none();
            if is_new
                && let Some(heads) = table
                    .heads(turns.served.clone(), turns.rows_of_a_kind())
                    .await?
            {
                turns.set_list(heads, begun, engine.uptime());
            }
            if let Some(choice) = turns.choice(if is_new { engine.uptime() } else { begun }) {
                let mut page = table.page(choice, skips_locked).await?;
                turns.note_page(&page);
                // A new list would have the same locked rows. The oldest rows are read past any number of them.
                if !(skips_locked && page.rows.is_empty() && turns.is_used_up()) {
                    // A backlog has ended when a new list has less than a page.
                    page.is_full |= !is_new || turns.is_crowded();
                    self.backlog = page.is_full.then_some(turns);
                    return Ok(page);
                }
            }
        }
        let page = table.page(Choice::Oldest, skips_locked).await?;
        self.backlog = page.is_full.then(Turns::default);
        Ok(page)
    }

    /// Commits a page of `choice`, or else the next one.
    async fn take_page(&mut self, choice: Option<Choice>) -> Result<Taken, StoreError> {
        let engine = &*self.intake.engine;
        let router = self.intake.router.get().and_then(Weak::upgrade);
        let Some((table, router)) = engine.backend.intake().zip(router) else {
            return Ok(Taken::Nothing);
        };
        // The term precedes the read, so a page from a former primary is not committed to the new one.
        let term = router.serving_term().map_err(StoreError::unavailable);
        let skips_locked = engine.uptime() < self.skips_until;
        let page = match choice {
            Some(choice) => table.page(choice, skips_locked).await?,
            None => self.next_page(table, skips_locked).await?,
        };
        let is_left = |row: &Vec<u8>| page.rows.iter().any(|(id, _)| id == row);
        if !skips_locked {
            self.skipped.take_if(|row| !is_left(row));
            self.is_locked = self.skipped.is_some();
        }
        let repeated = self.landed.take().filter(is_left);
        let (is_full, is_repeated) = (page.is_full, repeated.is_some());
        if is_repeated && !skips_locked {
            (self.skipped, self.skips_until) = (repeated, engine.uptime() + SKIPPING);
        }
        if page.rows.is_empty() && is_full {
            // A list is used up, or another node has taken its next rows.
            return Ok(Taken::FullPage);
        } else if page.rows.is_empty() {
            self.pages = Pages::default();
            return Ok(Taken::Nothing);
        }
        let landed = self.pages.commit(engine, &term?, page).await;
        self.landed = landed.first().map(|it| it.first_row.clone());
        if is_repeated || landed.is_empty() {
            return Ok(Taken::Nothing);
        }
        if let Some(error) = landed.into_iter().find_map(|it| it.bad_row) {
            engine.warn(format_args!("{error}; the row becomes a dead letter"));
        }
        Ok(if is_full {
            Taken::FullPage
        } else {
            Taken::Rows
        })
    }
}
