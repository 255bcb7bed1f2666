//! Durable handlers that a test calls without a store.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use zctor::sim::Sim;
use zctor::test::Direct;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, OutcomeError};

use super::planner::{ASKED, DELETED, GAVE_UP, HasLedger, Plan, Planner, PlannerState, ask, job};
use super::workshop::{End, Workshop, WorkshopState};
use crate::notebook::Notebook;
use crate::wallet::{Wallet, WalletState};

fn given() -> Vec<Arc<dyn Any + Send + Sync>> {
    vec![Arc::new("p".to_owned()), Arc::new(HasLedger(true))]
}

fn ledger(handled: &mut zctor::test::Handled<Planner>) -> Vec<u32> {
    let line = |(key, message): (String, _)| match message {
        Notebook::Append { line } if key == "ledger p" => line,
        _ => panic!("another tell to {key}"),
    };
    handled.take_tells().into_iter().map(line).collect()
}

#[test]
fn handler_shows_its_tells_asks_jobs_timers_and_deletion() {
    let plans = vec![
        ask(1, "n", &[]),
        job(2, Duration::ZERO, End::Reply),
        Plan::Delete,
        Plan::At(std::time::UNIX_EPOCH),
    ];
    let state = &mut PlannerState::default();
    let mut handled = Planner::handle_with(state, Planner::Do { plans }, given());
    assert_eq!(ledger(&mut handled), [8 + ASKED, 16 + ASKED, DELETED]);
    assert!(matches!(&handled.take_asks()[..], [(key, Notebook::Run { .. })] if key == "n"));
    assert!(matches!(
        handled.take_jobs()[..],
        [Workshop::Work { tag: 2, .. }]
    ));
    assert!(handled.take_jobs::<Workshop>().is_empty() && handled.is_deleted());
    assert_eq!(handled.timers()[0].after(), Duration::ZERO);
}

#[test]
fn continuation_takes_a_made_up_outcome() {
    let outcome = Outcome::from(Err(OutcomeError::GaveUp("no luck".to_owned())));
    let state = &mut PlannerState::default();
    let mut handled = Planner::handle_with(state, Planner::Worked(2, outcome), given());
    assert_eq!(ledger(&mut handled), [16 + GAVE_UP]);
}

#[test]
#[should_panic = "has no resource `durable::workflows::planner::HasLedger`: give it to `Planner::handle_with"]
fn missing_resource_names_the_remedy() {
    let plans = vec![Plan::Delete];
    let _ = Planner::handle(&mut PlannerState::default(), Planner::Do { plans });
}

#[test]
fn handler_without_key_or_resource_needs_nothing_given() {
    let state = &mut WalletState::default();
    let _ = Wallet::handle(state, Wallet::Deposit { cents: 9 });
    let (to, cents) = ("bob".to_owned(), 4);
    let tells = Wallet::handle(state, Wallet::Transfer { to, cents }).take_tells();
    assert!(matches!(&tells[..], [(key, Wallet::Deposit { cents: 4 })] if key == "bob"));
}

#[test]
fn job_has_an_id_in_a_direct_call() {
    let sim = Sim::new(0);
    sim.run(async |sim| {
        let (site, node) = (Arc::default(), sim.node("a"));
        let (tag, time, end) = (3, Duration::from_secs(9), End::Reply);
        let state = &mut WorkshopState { site, node };
        let mut handled = Workshop::handle_async(state, Workshop::Work { tag, time, end }).await;
        assert_eq!(
            (handled.reply::<u32>(), &*state.site.attempts()[0].id),
            (3, "test")
        );
    })
    .unwrap();
}
