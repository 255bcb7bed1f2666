//! Rebuilds the bloated indexes of the tables whose rows come and go.
//!
//! Vacuum reuses only those pages of an index that are wholly empty. If keys ascend and old keys still get calls,
//! each old page keeps a few receipts, and their index grows to over ten times its compact size. A long timer
//! among many short ones has the same effect. A table reuses all of its free space, so it is the yardstick.
//!
//! Each node checks by itself, and skips a table that another node's rebuild has locked.

mod remedy;
mod statements;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use self::remedy::{Index, Planner, Remedy};
use super::Shared;
use super::errors::Fault;

#[derive(Clone, Copy)]
pub(in crate::backend) struct Pace {
    /// The pause between two checks.
    pub(in crate::backend) interval: Duration,
    /// A rebuild that waits so long for another transaction is cancelled.
    pub(in crate::backend) rebuild_timeout: Duration,
    /// The timeout for dropping a leftover, which does nothing but wait.
    pub(in crate::backend) drop_timeout: Duration,
}

impl Pace {
    pub(in crate::backend) const DEFAULT: Pace = Pace {
        // A queue regains its working size within a few of autovacuum's minutes. A multiple of
        // that minute could meet a running vacuum each time.
        interval: Duration::from_secs(310),
        rebuild_timeout: Duration::from_secs(5 * 60),
        drop_timeout: Duration::from_secs(10),
    };
}

/// Runs until the store's thread ends.
pub(super) async fn limit(shared: Arc<Shared>, pace: Pace) {
    let mut planner = Planner::default();
    loop {
        sleep(pace.interval).await;
        if let Err((subject, text)) = check(&shared, pace, &mut planner).await
            && planner.may_warn(subject, Instant::now())
        {
            (shared.pool.target).report(LogEntry::warn("durable"), format_args!("{text}"));
        }
    }
}

/// The name of the index that a warning pauses, if any, and the warning's text.
type Warning = (Option<String>, String);

async fn check(shared: &Shared, pace: Pace, planner: &mut Planner) -> Result<(), Warning> {
    let target = &shared.pool.target;
    let found = match statements::survey(shared, pace.rebuild_timeout).await {
        Ok(found) => found,
        // The commits report an outage, and the next check repeats this one.
        Err(Fault::Unsent(_) | Fault::Busy(_)) => return Ok(()),
        Err(fault) if fault.needs_new_connection() => return Ok(()),
        Err(fault) => {
            let error = fault.explain("look for bloated indexes in", target);
            return Err((None, error.to_string()));
        }
    };
    // Only one, because another node may begin on the next index meanwhile.
    let Some((remedy, index)) = planner.choose(found, Instant::now()) else {
        return Ok(());
    };
    let sql = remedy.sql(&index);
    let advice = format!(
        "an index of the store {target} {}, so let its owner run `{}`",
        trouble_of(&index),
        plain(&sql),
    );
    let timeout = match remedy {
        Remedy::Drop => pace.drop_timeout,
        Remedy::Rebuild => pace.rebuild_timeout,
        Remedy::Advise => {
            let reason = "a node leaves the tables of other roles to you, and also partitions, \
                          on which that command can fail a concurrent commit";
            return Err((Some(index.name), format!("{advice}; {reason}")));
        }
    };
    match statements::run(shared, &index, &sql, timeout).await {
        Ok(true) => planner.note_remedy(index),
        Ok(false) => {}
        Err(fault) => {
            // A failed login has cost no work, so the next check tries again.
            let paused = (!matches!(fault, Fault::Unsent(_))).then_some(index.name);
            let cause = cause_of(fault, shared);
            return Err((paused, format!("{advice}, which blocks no commit: {cause}")));
        }
    }
    Ok(())
}

fn trouble_of(index: &Index) -> String {
    if index.is_leftover {
        "is left over from an interrupted rebuild".to_owned()
    } else {
        format!("is bloated to {} KiB", index.bytes >> 10)
    }
}

fn cause_of(fault: Fault, shared: &Shared) -> String {
    if fault.is_statement_timeout() {
        "this node's attempt has met a long transaction or a lock, or exceeded `statement_timeout`"
            .to_owned()
    } else {
        let error = fault.explain("maintain an index of", &shared.pool.target);
        error.to_string()
    }
}
