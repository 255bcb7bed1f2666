//! The program that writes the samples. Each module uses what one release has added to the format.
//!
//! The samples contain these types and values, so never change a module. Add one for a new format.

mod actors;
mod marks;
mod outside;
mod workflows;

use std::path::Path;
use std::time::Duration;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use crate::support::HANG;

/// Keeps receipts, deadlines and limits from expiring.
pub const CENTURY: Duration = Duration::from_secs(100 * 365 * 24 * 60 * 60);

/// Fills a new store. On PostgreSQL, the caller then runs the returned SQL, which adds rows to the intake.
pub fn store(location: &str) -> String {
    actors::write(location);
    workflows::write(location);
    marks::write(location);
    outside::write(location)
}

/// Compares the types with a file of shapes, or writes a missing file and fails.
pub fn check_shapes(path: &Path) -> Result<(), zctor_durable::StoreError> {
    let system = System::new().unwrap();
    let database = Database::new();
    let store = database.open(&system);
    actors::start(&store, 1);
    workflows::start(&store);
    marks::start(&store);
    database.check_shapes(path)
}

/// Runs one node from its start to its shutdown. A message waits if the node does not start its receiver.
pub fn run_node<T>(location: &str, work: impl FnOnce(&Store) -> T) -> T {
    let builder = System::builder().workers(1).shutdown_limit(HANG);
    let system = builder.quiet().build().unwrap();
    let result = work(&Store::open(&system, location).wait().unwrap());
    system.shutdown().wait().unwrap();
    result
}
