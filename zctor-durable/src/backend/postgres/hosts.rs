//! Chooses the first server to use, if the URL lists several.
//!
//! A former primary that has returned accepts writes again. Its rows may list only nodes that are long
//! gone, so a node that starts there would meet no node that knows better.

use std::cmp::Reverse;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::timeout;
use zctor::extend::LogEntry;

use super::Target;
use super::connection::Connection;
use super::schema::identifier;
use super::statement::Statement;

/// A host that is down delays each start by this time at most.
const TIMEOUT: Duration = Duration::from_secs(3);

/// A writable server that has the store.
struct Candidate {
    host: usize,
    store_id: String,
    /// In hexadecimal digits of a fixed length. Each promotion of a standby raises it.
    timeline: String,
}

/// Makes the target begin with the server that was promoted last.
pub(super) async fn choose(target: &Target) {
    if target.hosts() < 2 {
        return;
    }
    let asked = (0..target.hosts()).map(|host| timeout(TIMEOUT, ask(target, host)));
    let candidates = Vec::from_iter(join_all(asked).await.into_iter().flatten().flatten());
    let is_copy = |candidate: &&Candidate| candidate.store_id == candidates[0].store_id;
    let copies = || candidates.iter().filter(is_copy);
    let Some(latest) = copies().min_by_key(|copy| Reverse(&copy.timeline)) else {
        return;
    };
    target.try_first(latest.host);
    for former in copies().filter(|copy| copy.timeline < latest.timeline) {
        let (former, latest) = (target.of_host(former.host), target.of_host(latest.host));
        let warning = format_args!(
            "the server of {former} is a former primary and accepts writes, so stop it; this node \
             uses {latest}"
        );
        target.report(LogEntry::warn("durable"), warning);
    }
}

/// The errors of a host are reported when the store connects.
async fn ask(target: &Target, host: usize) -> Option<Candidate> {
    let connection = Connection::open(&target.of_host(host)).await.ok()?;
    let select = Statement::new(format!(
        "SELECT id, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM {}.zctor_store",
        identifier(target.schema())
    ));
    let row = connection.query_one(&select).await.ok()?;
    Some(Candidate {
        host,
        store_id: row.try_get(0).ok()?,
        timeline: row.try_get(1).ok()?,
    })
}
