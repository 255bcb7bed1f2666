//! Random faults: actors panic, and are killed and stopped.

use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use crate::shop::ShopHandle;

#[derive(Default)]
pub(crate) struct Faults {
    panics: u32,
    kills: u32,
    stops: u32,
}

impl fmt::Display for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Faults {
            panics,
            kills,
            stops,
        } = self;
        write!(f, "{panics} panics, {kills} kills and {stops} stops")
    }
}

/// Causes a fault every few milliseconds times `slowdown`, until `over` is set.
pub(crate) fn cause_faults(shop: &ShopHandle, over: &AtomicBool, slowdown: u64) -> Faults {
    let mut faults = Faults::default();
    while !over.load(Relaxed) {
        thread::sleep(Duration::from_millis(fastrand::u64(5..25) * slowdown));
        let line = shop.line();
        let (picker, packer) = (fastrand::usize(0..3), fastrand::usize(0..2));
        let told = match fastrand::u32(0..12) {
            0 => shop.ledger().panic().is_ok(),
            1 => shop.desk().panic().is_ok(),
            2..=4 => line.packer(packer).panic().try_now().is_ok(),
            5..=7 => line.picker(picker).panic().is_ok(),
            8 => {
                line.picker(picker).stop();
                faults.stops += 1;
                false
            }
            9 => {
                line.kill();
                faults.kills += 1;
                false
            }
            _ => {
                line.packer(packer).kill();
                faults.kills += 1;
                false
            }
        };
        faults.panics += u32::from(told);
    }
    faults
}
