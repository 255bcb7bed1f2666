//! Attribute macros on handlers see the function that the user has written.

use std::cell::Cell;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex};

use tracing::field::Field;
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{self, Layer, SubscriberExt};
use zctor::prelude::*;
use zctor::sim::Sim;

use crate::support::alone;

#[actor]
enum Table {
    #[reply(u32)]
    Count,
    #[reply(u32, error = String)]
    Remove { rows: u32 },
    #[reply(u32)]
    Reload,
    #[reply(u32)]
    Estimate { by: u32 },
}

/// It is not `Sync`, which an async handler with `&self` must not need.
struct TableState(u32, PhantomData<Cell<()>>);

#[handlers]
impl TableActor for TableState {
    #[tracing::instrument(skip(self), ret)]
    fn count(&self) -> u32 {
        self.0
    }
    #[tracing::instrument(skip(self), err)]
    fn remove(&mut self, rows: u32) -> Result<u32, String> {
        self.0 = self.0.checked_sub(rows).ok_or("too many")?;
        Ok(self.0)
    }
    #[tracing::instrument(skip_all, ret)]
    async fn reload(&mut self) -> u32 {
        8
    }

    #[tracing::instrument(skip(self), ret)]
    async fn estimate(&self, mut by: u32) -> u32 {
        std::future::ready(()).await;
        by += self.0;
        by
    }
}

struct Fields(Arc<Mutex<Vec<String>>>);

impl<S: Subscriber> Layer<S> for Fields {
    fn on_event(&self, event: &Event<'_>, _: layer::Context<'_, S>) {
        event.record(&mut |field: &Field, value: &dyn Debug| {
            self.0.lock().unwrap().push(format!("{field}={value:?}"));
        });
    }
}

#[test]
fn instrument_logs_the_result_of_the_handler() {
    alone(10, || {
        let fields = Arc::new(Mutex::default());
        let subscriber = tracing_subscriber::registry().with(Fields(Arc::clone(&fields)));
        tracing::subscriber::set_global_default(subscriber).unwrap();
        let sim = Sim::new(1);
        let table = Table::spawn(sim.system(), TableState(7, PhantomData));
        assert_eq!(table.count().wait().unwrap(), 7);
        table.remove(9).wait().unwrap_err();
        table.reload().wait().unwrap();
        table.estimate(2).wait().unwrap();
        let expected = ["return=7", "error=too many", "return=8", "return=9"];
        assert_eq!(*fields.lock().unwrap(), expected);
    });
}
