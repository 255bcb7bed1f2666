//! A durable workflow whose service restarts in the middle.

use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

use crate::propagator::TraceParent;

#[actor(durable, key = u64)]
enum Refund {
    Request,
    #[internal]
    Paid(Outcome<()>),
    #[internal]
    Close,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct RefundState {
    is_paid: bool,
}

#[handlers]
impl RefundActor for RefundState {
    fn request(&mut self, ctx: &mut Context<Refund>) {
        ctx.job::<Payouts>().pay().then(Refund::Paid);
    }

    fn paid(&mut self, paid: Outcome<()>, ctx: &mut Context<Refund>) {
        self.is_paid = paid.into_result().is_ok();
        ctx.timer("close")
            .after(Duration::from_millis(10), Refund::Close);
    }

    fn close(&mut self, ctx: &mut Context<Refund>) -> zctor::Result<()> {
        Ok(ctx.resource::<Sender<()>>().send(())?)
    }
}

#[actor(durable, worker)]
enum Payouts {
    Pay,
}

struct PayoutsState;

#[handlers]
impl PayoutsActor for PayoutsState {
    fn pay(&self) {}
}

/// The first system has no worker, so the job waits in the store for the second.
pub fn run() -> zctor::Result<()> {
    let folder = std::env::temp_dir().join(format!("zctor-refunds-{}", std::process::id()));
    std::fs::create_dir(&folder)?;
    let (closed, is_closed) = channel::<()>();
    for has_restarted in [false, true] {
        let system = System::new()?;
        let store = Store::open(&system, folder.join("refunds.db")).wait()?;
        store.propagate_traces(TraceParent);
        let refunds = Refund::durable_builder().resource(closed.clone());
        let refunds = refunds
            .build(&store, |_| RefundState { is_paid: false })
            .wait()?;
        if has_restarted {
            Payouts::worker(&store, PayoutsState).wait()?;
            is_closed.recv()?;
        } else {
            tracing::info_span!("POST /refunds").in_scope(|| refunds.get(7).request().wait())?;
        }
        system.shutdown().wait()?;
    }
    Ok(std::fs::remove_dir_all(folder)?)
}
