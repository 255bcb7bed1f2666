//! The migrations of a store in PostgreSQL. Never change one that was released.

use crate::backend::migration::{Migration, migration};

pub(in crate::backend) const MIGRATIONS: &[Migration] = &[
    migration!("0001_store": "tables", "nodes", "commit", "reads"),
    migration!("0002_delivery": "members", "checks", "delivery", "calls", "support"),
    migration!("0003_versions"),
    migration!("0004_operations": "rights", "statements"),
    migration!("0005_jobs": "locks", "changes", "bulk", "search", "survey"),
    SENDERS,
    migration!("0007_node_keys"),
    migration!("0009_intake"),
];

/// Only workers use this index, so an existing store gets it when the first one starts.
pub(super) const SENDERS: Migration = migration!("0006_senders");

/// A node starts without this migration if it cannot apply it.
pub(super) fn is_optional(migration: &Migration) -> bool {
    matches!(
        migration.name,
        "0003_versions"
            | "0004_operations"
            | "0005_jobs"
            | "0006_senders"
            | "0007_node_keys"
            | "0009_intake"
    )
}

/// Returns what a store risks without this optional migration.
pub(super) fn risk_without(migration: &Migration) -> &'static str {
    match migration.name {
        "0003_versions" => {
            "an older node may get keys that it cannot read once you raise the version of a state"
        }
        "0004_operations" => "calls could be applied twice if you partition `zctor_receipts`",
        "0007_node_keys" => "any process of this machine can call the actors of `Store::open`",
        "0009_intake" => "`store.tell` fails, as does `store.job` with an ID or in a transaction",
        _ => "workers may be unable to start",
    }
}

/// Returns the number of the last migration that a node needs.
pub(super) fn required(migrations: &[Migration]) -> usize {
    let last = migrations.iter().rposition(|it| !is_optional(it));
    last.map_or(0, |at| at + 1)
}
