//! Routes that show the metrics and the memory of a node.

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::get;
use zctor::System;

use crate::process::resident_kib;

#[cfg(feature = "heap")]
#[global_allocator]
static HEAP: &stats_alloc::StatsAlloc<std::alloc::System> = &stats_alloc::INSTRUMENTED_SYSTEM;

pub fn router(system: &System) -> Router {
    let series = async |system: State<System>, Path(name): Path<String>| {
        let samples = zctor_health::collect(&system).samples.into_iter();
        let named = samples.filter(|sample| sample.series.name == name);
        named.map(|sample| sample.value).sum::<f64>().to_string()
    };
    let resident = async || (resident_kib(std::process::id()) << 10).to_string();
    let router = Router::new().route("/series/{name}", get(series));
    #[cfg(feature = "heap")]
    let router = router.route(
        "/memory/heap",
        get(async || {
            let stats = HEAP.stats();
            (stats.bytes_allocated - stats.bytes_deallocated).to_string()
        }),
    );
    router
        .route("/memory/resident", get(resident))
        .with_state(system.clone())
}
