//! Appended rows, views and their filling, and the typed read. `src/backend/tests` has the SQL of each store.

mod faults;
mod filling;
mod large_keys;
mod reads;
pub mod shelf;
mod sizes;
mod versions;
mod writes;

use zctor_durable::Durable;

use self::shelf::{Shelf, is_complete};
use crate::rig::Rig;
use crate::{MINUTE, MS};

async fn until_complete(rig: &Rig, shelves: &Durable<Shelf>) {
    let end = rig.sim.elapsed() + MINUTE;
    while !is_complete(shelves).await {
        assert!(rig.sim.elapsed() < end, "the view stays incomplete");
        rig.sleep(50 * MS).await;
    }
}
