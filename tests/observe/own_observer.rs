//! An observer from outside of zctor, as ARCHITECTURE.md describes it.

use std::any::TypeId;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Instant;

use zctor::ActorId;
use zctor::prelude::*;
use zctor_executor::Executor;
use zctor_runtime::internals::{MakeObserver, Meter, SystemObserver};

/// Counts the handlers that have run, in all actors together.
#[derive(Clone, Debug, Default)]
struct Handlers(Arc<AtomicU64>);

impl MakeObserver for Handlers {
    fn observer(&self, _: &Arc<dyn Executor>, _: Instant) -> Option<Box<dyn SystemObserver>> {
        Some(Box::new(self.clone()))
    }
}

impl SystemObserver for Handlers {
    fn meter(
        &self,
        _: ActorId,
        _: (TypeId, &'static str),
        _: &mut dyn Iterator<Item = &'static str>,
        _: bool,
    ) -> Arc<dyn Meter> {
        Arc::new(self.clone())
    }
}

impl Meter for Handlers {
    fn begin(&self, _variant: usize, _leaves_mailbox: bool) {
        self.0.fetch_add(1, Relaxed);
    }

    fn cancel(&self) {
        self.0.fetch_sub(1, Relaxed);
    }
}

#[actor]
enum Counter {
    Add(u64),
    #[reply(u64)]
    Get,
}

struct CounterState(u64);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self, value: u64) {
        self.0 += value;
    }

    fn get(&self) -> u64 {
        self.0
    }
}

#[test]
fn own_observer_sees_each_handler_in_place_of_metrics() -> zctor::Result<()> {
    let handlers = Handlers::default();
    let system = System::builder().metrics(handlers.clone()).build()?;
    let counter = Counter::spawn(&system, CounterState(0));
    counter.add(2)?;
    counter.add(3)?;
    assert_eq!(counter.get().wait()?, 5);
    assert_eq!(handlers.0.load(Relaxed), 3);
    assert!(system.metrics().is_none());
    system.shutdown().wait()
}
