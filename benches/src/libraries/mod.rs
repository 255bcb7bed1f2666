//! A file for each library. Its function `measure` runs the work of a row, and returns the result,
//! or `None` if the library does not support it.

mod actix;
mod erlang;
mod flume;
mod kameo;
mod lock_free;
mod mpsc;
mod ractor;
mod tokio;
mod zctor;

use ::zctor::Metrics;

use crate::work::Row;

pub struct Library {
    pub name: &'static str,
    pub measure: fn(&Row, bool) -> Option<f64>,
}

pub const LIBRARIES: &[Library] = &[
    Library {
        name: "zctor",
        measure: zctor::measure,
    },
    Library {
        name: "lock_free",
        measure: lock_free::measure,
    },
    Library {
        name: "sampled",
        measure: |row, quick| zctor::measure_with(Metrics::Sampled, row, quick),
    },
    Library {
        name: "exact",
        measure: |row, quick| zctor::measure_with(Metrics::Exact, row, quick),
    },
    Library {
        name: "flume",
        measure: flume::measure,
    },
    Library {
        name: "mpsc",
        measure: mpsc::measure,
    },
    Library {
        name: "actix",
        measure: actix::measure,
    },
    Library {
        name: "kameo",
        measure: kameo::measure,
    },
    Library {
        name: "ractor",
        measure: ractor::measure,
    },
    Library {
        name: "erlang",
        measure: erlang::measure,
    },
];
