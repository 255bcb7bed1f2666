//! The reports of a node to zctor-health. `nodes.rs` has the decisions of the check `nodes`. The
//! check `certificates` belongs to the links, in `link/renewal/health.rs`.

mod nodes;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use zctor::System;
use zctor::extend::guard::lock;
use zctor_health::Registration;

use crate::driver::Driver;

#[cfg(feature = "inspector")]
pub(crate) use nodes::severity_of_loss;

/// The registrations of a node. Its keeper and each `Cluster` own them, so a node that has failed
/// is reported until the program drops it.
pub(crate) struct Reports {
    _node: Registration,
    /// The reports of replicas that have failed, by name. None after the node has left.
    kept: Mutex<Option<BTreeMap<String, Registration>>>,
}

impl Reports {
    pub(crate) fn new(system: &System, driver: &Arc<Driver>, is_secondary: bool) -> Arc<Reports> {
        let (driver, own_system) = (Arc::downgrade(driver), system.unowned());
        let node = zctor_health::register(system, move |report| {
            let Some(driver) = driver.upgrade().filter(|_| !is_secondary) else {
                return;
            };
            // This comes first, so that a leave between the two calls does not look like a failure.
            let is_running = driver.is_running();
            let overview = driver.overview();
            if (!overview.is_leaving || overview.is_replaced) && !own_system.has_ended() {
                nodes::write(report, driver.node().name(), &overview, is_running);
            }
        });
        Arc::new(Reports {
            _node: node,
            kept: Mutex::new(Some(BTreeMap::new())),
        })
    }

    /// Keeps `report` under `name`, or drops the report that is kept there.
    pub(crate) fn keep(&self, name: &str, report: Option<Registration>) {
        let _earlier = lock(&self.kept).as_mut().and_then(|kept| match report {
            Some(report) => kept.insert(name.to_owned(), report),
            None => kept.remove(name),
        });
    }

    pub(crate) fn close(&self) {
        let kept = lock(&self.kept).take();
        drop(kept);
    }
}
