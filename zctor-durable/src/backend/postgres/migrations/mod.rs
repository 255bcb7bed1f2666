//! The migrations of a store in PostgreSQL. Never change one that was released.

use crate::backend::migration::{Migration, migration};

pub(in crate::backend) const MIGRATIONS: &[Migration] = &[
    migration!("0001_store": "tables", "nodes", "commit", "reads"),
    migration!("0002_delivery": "members", "checks", "delivery", "calls", "support"),
];
