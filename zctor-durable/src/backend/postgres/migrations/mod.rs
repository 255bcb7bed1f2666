//! The migrations of a store in PostgreSQL. Never change one that was released.

use crate::backend::migration::{Migration, migration};

pub(in crate::backend) const MIGRATIONS: &[Migration] = &[
    migration!("0001_store": "tables", "nodes", "commit", "reads"),
    migration!("0002_delivery": "members", "checks", "delivery", "calls", "support"),
    migration!("0003_versions"),
    migration!("0004_operations": "rights", "statements"),
    migration!("0005_jobs": "locks", "changes", "bulk", "search", "survey"),
    migration!("0006_senders"),
    migration!("0007_node_keys"),
    migration!("0008_job_limits": "quotas", "deadlines"),
    migration!("0009_intake"),
    migration!("0010_dead_jobs"),
    migration!("0011_intake_turns"),
    migration!("0012_intake_order"),
];

/// An optional migration without which a feature cannot work. `opening::require` applies it on demand.
pub(super) struct Need {
    /// The feature, in the plural, for the error.
    pub(super) of: &'static str,
    pub(super) migration: &'static str,
    /// The name of a function, and a prefix. The migration is considered applied if the function exists, and its
    /// body names an object with that prefix in the store's schema.
    pub(super) sign: (&'static str, &'static str),
}

pub(super) const FOR_JOBS: Need = Need {
    of: "jobs",
    migration: "0005_jobs",
    sign: ("zctor_check_tells_1", "zctor_lock_tells_"),
};

pub(super) const FOR_QUOTAS: Need = Need {
    of: "workers with more than one `rate_limit`",
    migration: "0008_job_limits",
    sign: ("zctor_ration_jobs_1", "zctor_"),
};

pub(super) const FOR_INTAKE: Need = Need {
    of: "tells from outside of handlers, and jobs with an ID,",
    migration: "0009_intake",
    sign: ("zctor_admit_1", "zctor_"),
};

/// Only workers use the index of this migration, so an existing store gets it when the first one starts.
pub(super) fn is_for_workers(migration: &Migration) -> bool {
    matches!(
        migration.name,
        "0006_senders" | "0008_job_limits" | "0010_dead_jobs"
    )
}

/// A node starts without this migration if it cannot apply it.
pub(super) fn is_optional(migration: &Migration) -> bool {
    MIGRATIONS[2..].iter().any(|it| it.name == migration.name)
}

/// Returns what a store risks without this optional migration.
pub(super) fn risk_without(migration: &Migration) -> &'static str {
    match migration.name {
        "0003_versions" => {
            "an older node may get keys that it cannot read once you raise the version of a state"
        }
        "0004_operations" => "calls could be applied twice if you partition `zctor_receipts`",
        "0007_node_keys" => "any process of this machine can call the actors of `Store::open`",
        "0008_job_limits" => "jobs in a backlog give up long after their deadlines",
        "0009_intake" => "`store.tell` fails, as does `store.job` with an ID or in a transaction",
        "0010_dead_jobs" => "each cancellation of a job reads all dead letters",
        "0011_intake_turns" => {
            "a backlog from `to_sql` delays the jobs and tells of other receivers"
        }
        "0012_intake_order" => {
            "the tells of one transaction may change their order if the server's clock is set back"
        }
        _ => "workers may be unable to start",
    }
}

/// Returns the number of the last migration that a node needs.
pub(super) fn required(migrations: &[Migration]) -> usize {
    let last = migrations.iter().rposition(|it| !is_optional(it));
    last.map_or(0, |at| at + 1)
}
