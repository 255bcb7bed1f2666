//! Moves the rows of `zctor_intake` to the stored messages.
//!
//! Each node reads the first page, and commits it on the condition that all its rows are still there. So no node
//! leads, and a row is moved once. A page that lacks an earlier row was read after that row's commit, together with
//! that commit's clock. Its messages then get higher IDs, which keeps the tells to a key in order.

use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor::extend::ShutdownPhase;
use zctor::extend::guard::{lock, plain};

use super::rows::{TABLE, admitted, letter};
use super::shared::{Intake, STUCK};
use crate::backend::intake::{Admission, IntakePage};
use crate::backend::records::Write;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::time::{Millis, Uptime, to_duration};
use crate::engine::call::route::CallRouter;
use crate::engine::shared::Engine;
use crate::engine::transaction::Chain;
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
        drop(system.timeout(limit, catch_up(&intake)).await);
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
            Ok(Some(page)) if page.is_repeated => {
                (next, Some(format!("the rows of `{TABLE}` stay locked")))
            }
            Ok(Some(page)) if page.is_full => (Duration::from_millis(1), None),
            Ok(Some(_)) => (next, None),
            Err(error) => (PAUSE, Some(error.to_string())),
        };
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

/// Returns when the rows that were committed before this call are stored messages, unless another program has locked
/// them.
pub(crate) async fn catch_up(intake: &Intake) -> Result<(), StoreError> {
    let (system, mut drain, mut last) = (&intake.engine.system, Drain::new(intake), None);
    let all = async {
        while let Some(page) = drain.take_page().await?
            && last.as_ref().is_none_or(|last| page.first <= *last)
        {
            if !page.is_full {
                last.get_or_insert(page.last);
            }
            if page.is_repeated {
                system.sleep(POLL.after(None)).await;
            }
        }
        Ok(())
    };
    let late = |_| StoreError::unavailable(format_args!("`{TABLE}` still has rows that wait"));
    system
        .timeout(to_duration(3 * LONG), all)
        .await
        .map_err(late)?
}

/// A page whose commit has landed. The database may have skipped it.
struct Tried {
    /// The IDs of two rows.
    first: Vec<u8>,
    last: Vec<u8>,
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
}

impl Drain<'_> {
    fn new(intake: &Intake) -> Drain<'_> {
        Drain {
            intake,
            first: None,
            skips_until: Uptime::START,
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
        let page = table.page(engine.uptime() < self.skips_until).await?;
        let Some(((first, _), (last, _))) = page.rows.first().zip(page.rows.last()) else {
            return Ok(None);
        };
        let tried = Tried {
            first: first.clone(),
            last: last.clone(),
            is_full: page.is_full,
            is_repeated: self.first.as_ref() == Some(first),
        };
        let admission = Arc::new(admission(engine, page));
        let writes = vec![Write::Admit(Arc::clone(&admission))];
        engine.commit(Some(&Chain::of(&term?)), writes).await?;
        self.first = Some(tried.first.clone());
        if tried.is_repeated {
            self.skips_until = engine.uptime() + LONG;
        } else if let Some(dead) = admission.dead.first() {
            engine.warn(format_args!(
                "{}; the row becomes a dead letter",
                dead.error
            ));
        }
        Ok(Some(tried))
    }
}

fn admission(engine: &Engine, page: IntakePage) -> Admission {
    engine.ids.pass(page.clock);
    let (mut admission, now) = (Admission::default(), engine.now());
    for (row, bytes) in page.rows {
        let id = engine.tell_id();
        admission.rows.push(row);
        match Entry::decode(&bytes) {
            Ok(entry) => admission.messages.push(admitted(&entry, TABLE, id, now)),
            Err(error) => admission.dead.push(letter(bytes, &plain(&error), id, now)),
        }
    }
    admission
}
