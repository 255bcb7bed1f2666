//! Builds the systems of tests on the executor that `ZCTOR_TEST_EXECUTOR` names: our own workers if
//! it is not set, and those of a tokio runtime if it is `tokio`.

#![allow(dead_code, unreachable_pub, reason = "each test uses a part of it")]

use zctor::{System, SystemBuilder};

/// Returns true if actors run on tokio's workers, where a blocked worker is not replaced.
pub fn is_on_tokio() -> bool {
    match std::env::var("ZCTOR_TEST_EXECUTOR").as_deref() {
        Err(_) => false,
        Ok("tokio") => true,
        Ok(other) => panic!("ZCTOR_TEST_EXECUTOR is `tokio` or not set, not {other:?}"),
    }
}

/// Like `System::new()`.
pub fn system() -> System {
    builder().build().unwrap()
}

/// Like `System::builder()`.
pub fn builder() -> SystemBuilder {
    match is_on_tokio() {
        true => builder_with(std::thread::available_parallelism().unwrap().get().max(2)),
        false => System::builder(),
    }
}

/// Like `System::builder().workers(workers)`.
pub fn builder_with(workers: usize) -> SystemBuilder {
    match is_on_tokio() {
        true => on_tokio(workers),
        false => System::builder().workers(workers),
    }
}

/// Like `System::builder().on_tokio()`. It panics if zctor lacks the feature `tokio`.
pub fn on_current_runtime() -> SystemBuilder {
    System::builder().on_tokio()
}

/// Each thread of a test has its own runtimes, so that a handler which blocks a worker cannot stop
/// another test. They are never dropped, because a system can outlive the thread that has built it.
fn on_tokio(workers: usize) -> SystemBuilder {
    use std::cell::RefCell;
    use std::collections::BTreeMap;
    use tokio::runtime::{Builder, Runtime};

    thread_local! {
        static RUNTIMES: RefCell<BTreeMap<usize, &'static Runtime>> = RefCell::default();
    }
    let start = || {
        let mut builder = Builder::new_multi_thread();
        &*Box::leak(Box::new(
            builder
                .worker_threads(workers)
                .enable_all()
                .build()
                .unwrap(),
        ))
    };
    let runtime = RUNTIMES.with_borrow_mut(|all| *all.entry(workers).or_insert_with(start));
    System::builder()
        .on_tokio()
        .tokio_handle(runtime.handle().clone())
}

/// Replaces the builder's own methods if zctor lacks the feature `tokio`. The tests of other crates
/// include this file too, and cannot ask `cfg` for a feature of zctor.
trait WithoutTokio: Sized {
    fn on_tokio(self) -> Self {
        panic!("ZCTOR_TEST_EXECUTOR=tokio needs `--features zctor/tokio`")
    }

    fn tokio_handle(self, _: tokio::runtime::Handle) -> Self {
        self
    }
}

impl WithoutTokio for SystemBuilder {}
