//! The migrations of a store in PostgreSQL. Each function is in the last migration that has changed it, and all
//! else in a released migration stays as it is.

use crate::backend::migration::{Migration, migration};

pub(in crate::backend) const MIGRATIONS: &[Migration] = &[
    migration!("0001_store": "tables", "nodes", "reads"),
    migration!("0002_delivery": "members", "checks", "delivery", "calls", "support"),
    migration!("0003_versions"),
    migration!("0004_operations": "rows", "statements"),
    migration!("0005_jobs": "locks", "changes", "bulk", "search", "survey"),
    migration!("0006_senders"),
    migration!("0007_node_keys"),
    migration!("0008_job_limits": "quotas", "deadlines"),
    migration!("0009_intake"),
    migration!("0010_dead_jobs"),
    migration!("0011_intake_turns"),
    migration!("0012_intake_order"),
    migration!("0013_releases"),
    migration!("0014_flushed_commits"),
    migration!("0015_reused_ids"),
];

/// Only workers use the index of this migration, so an existing store gets it when the first one starts.
pub(super) fn is_for_workers(migration: &Migration) -> bool {
    matches!(
        migration.name,
        "0006_senders" | "0008_job_limits" | "0010_dead_jobs"
    )
}
