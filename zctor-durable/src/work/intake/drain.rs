//! The task that moves the rows of `zctor_intake` to the stored messages.
//!
//! Each node reads the first page, and commits it on the condition that all its rows are still there. So no node
//! leads, and a row is moved once. A page that lacks an earlier row was read after that row's commit, together with
//! that commit's clock. Its messages then get higher IDs, which keeps the tells to a key in order.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::{lock, plain};

use super::rows::{TABLE, admitted, letter};
use super::shared::{Intake, STUCK};
use crate::backend::intake::{Admission, IntakePage, IntakeTable};
use crate::backend::records::Write;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::time::Millis;
use crate::engine::call::route::CallRouter;
use crate::engine::shared::Engine;
use crate::engine::transaction::Chain;
use crate::format::entry::Entry;

const PAGE: usize = 512;

/// The pause after a page grows while no rows come. `NOTIFY` would serialize the callers' commits, and does not
/// pass a pooler.
const POLL: Backoff = Backoff::new(Duration::from_millis(30), Duration::from_millis(500));

/// The pause while the store lacks the table or cannot be read, and the longest pause after a slow read.
const REST: Duration = Duration::from_secs(3);

/// A table that makes no progress for so long is reported.
const LONG: Millis = 10_000;

/// The result of one read and its commit.
enum Round {
    NoTable,
    Empty,
    /// This node or another one has moved rows.
    Moved {
        is_full: bool,
    },
    /// The first row is the same as in the round before.
    Unmoved,
}

pub(crate) async fn run(intake: Arc<Intake>, router: Arc<dyn CallRouter>) {
    let engine = &*intake.engine;
    let Some(table) = engine.backend.intake() else {
        return;
    };
    let (mut first, mut poll, mut well_at) = (None, Some(REST), engine.uptime());
    while !engine.is_stopping() && !engine.is_closed() {
        let begun = engine.system.now();
        let round = take_page(engine, table, &*router, &mut first).await;
        poll.take_if(|_| matches!(round, Ok(Round::Moved { .. })));
        let next = *poll.insert(POLL.after(poll));
        let (pause, obstacle) = match round {
            Ok(Round::NoTable) => (REST, None),
            // While an old snapshot is open, each read passes over all rows that were deleted since.
            Ok(Round::Empty) => ((4 * engine.since(begun)).clamp(next, REST), None),
            Ok(Round::Moved { is_full: true }) => (Duration::from_millis(1), None),
            Ok(Round::Moved { is_full: false }) => (next, None),
            Ok(Round::Unmoved) => {
                let cause =
                    format!("another session has locked rows of `{TABLE}`; end its transaction");
                (next, Some(cause))
            }
            Err(error) => (REST / 3, Some(error.to_string())),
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

/// `first` is the ID of the first row in the last page.
async fn take_page(
    engine: &Engine,
    table: &dyn IntakeTable,
    router: &dyn CallRouter,
    first: &mut Option<Vec<u8>>,
) -> Result<Round, StoreError> {
    // A node that does not serve reports that itself.
    let Ok(term) = router.serving_term() else {
        return Ok(Round::Empty);
    };
    let Some(page) = table.page(PAGE).await? else {
        return Ok(Round::NoTable);
    };
    let Some((id, _)) = page.rows.first() else {
        return Ok(Round::Empty);
    };
    let is_unmoved = first.replace(id.clone()).as_ref() == Some(id);
    let admission = Arc::new(admission(engine, page));
    let writes = vec![Write::Admit(Arc::clone(&admission))];
    engine.commit(Some(&Chain::of(&term)), writes).await?;
    if is_unmoved {
        return Ok(Round::Unmoved);
    } else if let Some(dead) = admission.dead.first() {
        engine.warn(format_args!(
            "{}; the row becomes a dead letter",
            dead.error
        ));
    }
    let is_full = admission.rows.len() >= PAGE;
    Ok(Round::Moved { is_full })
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
