//! The promises that hold on every target.

use std::time::UNIX_EPOCH;

use wasm_bindgen_test::wasm_bindgen_test;
use web_time::Instant;
use zctor::prelude::*;
use zctor::{AskError, BlockingError, Metrics, ShutdownError};
use zctor_keyed::prelude::*;

use crate::actors::*;

#[wasm_bindgen_test]
async fn messages_are_handled_in_order_and_counted() {
    for metrics in [Metrics::Off, Metrics::Sampled] {
        let system = System::builder().metrics(metrics).build().unwrap();
        let worker = worker(&system);
        (0..10_000).for_each(|note| worker.note(note).unwrap());
        assert_eq!(worker.notes().await.unwrap(), Vec::from_iter(0..10_000));
        assert_eq!(worker.stats().handled(), 10_001);
        system.shutdown().await.unwrap();
    }
}

#[wasm_bindgen_test]
async fn full_mailbox_makes_the_sender_wait() {
    #[actor(mailbox = 2)]
    enum Narrow {
        Add,
    }
    #[handlers]
    impl NarrowActor for WorkerState {
        fn add(&mut self) {}
    }
    let system = quiet_system();
    let narrow = Narrow::spawn(&system, WorkerState::default());
    for _ in 0..100 {
        narrow.add().await.unwrap();
        assert!(narrow.stats().queued() <= 2);
    }
    system.shutdown().await.unwrap();
    assert_eq!(narrow.stats().handled(), 100);
}

#[wasm_bindgen_test]
async fn error_restarts_the_child_with_its_queue_until_the_budget_is_used() {
    let system = quiet_system();
    let app = App::start(&system, AppState).await.unwrap();
    let child = app.worker();
    child.note(1).unwrap();
    let failed = child.fail().send();
    child.note(2).unwrap();
    let error = failed.await.unwrap_err();
    assert!(
        matches!(error, AskError::Crashed { .. }) && format!("{error:?}").contains("out of paper")
    );
    assert_eq!(child.notes().await.unwrap(), [2]);
    child.fail().await.unwrap_err();
    child.fail().await.unwrap_err();
    assert!(app.stopped().await.to_string().contains("restart"));
}

#[wasm_bindgen_test]
async fn ask_times_out_and_a_kill_ends_its_handler() {
    let system = quiet_system();
    let (stuck, began) = (worker(&system), Instant::now());
    assert!(
        stuck
            .hang()
            .timeout(30 * MS)
            .await
            .unwrap_err()
            .is_timeout()
    );
    assert!(began.elapsed() >= 30 * MS);
    stuck.kill();
    assert!(!stuck.stopped().await.is_orderly());
}

#[wasm_bindgen_test]
async fn deadlock_is_an_error() {
    let system = quiet_system();
    let error = worker(&system).ask_itself().await.unwrap();
    assert!(error.contains("deadlock"), "{error}");
}

#[wasm_bindgen_test]
async fn limit_paces_and_breaker_opens() {
    let system = quiet_system();
    let (worker, began) = (worker(&system), Instant::now());
    for _ in 0..4 {
        worker.limited().await.unwrap();
    }
    assert!(began.elapsed() >= 59 * MS);
    for _ in 0..2 {
        assert!(matches!(worker.call().await, Err(AskError::Failed(_))));
    }
    assert!(matches!(
        worker.call().await,
        Err(AskError::CircuitOpen { .. })
    ));
}

#[wasm_bindgen_test]
async fn pool_takes_turns_and_grows() {
    let system = quiet_system();
    let pool = Worker::pool(&system, 2, |index| WorkerState(vec![index as u32]));
    pool.resize(3).await.unwrap();
    let mut seen = Vec::new();
    for _ in 0..6 {
        seen.extend(pool.next().notes().await.unwrap());
    }
    assert_eq!(seen, [0, 1, 2, 0, 1, 2]);
}

#[wasm_bindgen_test]
async fn idle_key_stops_and_starts_again() {
    let system = quiet_system();
    let workers = Worker::keyed(&system, |key| WorkerState(vec![key]));
    let seven = workers.get(7u32);
    seven.note(1).unwrap();
    assert_eq!(seven.notes().await.unwrap(), [7, 1]);
    until(&system, async || workers.active_count() == 0).await;
    assert_eq!(seven.notes().await.unwrap(), [7]);
}

#[wasm_bindgen_test]
async fn shutdown_drains_a_queue_and_kills_what_hangs() {
    let system = System::builder()
        .quiet()
        .shutdown_limit(50 * MS)
        .build()
        .unwrap();
    let (busy, stuck) = (worker(&system), worker(&system));
    let (notes, _hang) = (busy.notes().send(), stuck.hang().send());
    let failure = system.shutdown().await.unwrap_err();
    assert!(
        failure
            .downcast_ref::<ShutdownError>()
            .unwrap()
            .killed()
            .contains(&stuck.label())
    );
    assert!(notes.await.is_ok() && system.has_ended() && system.actor_count() == 0);
    // The clock of a system that has ended does not wait.
    system.sleep(3_600_000 * MS).await;
}

#[wasm_bindgen_test]
async fn what_needs_a_thread_says_so() {
    let system = quiet_system();
    let refused = worker(&system).notes().wait().unwrap_err().to_string();
    assert!(
        refused.contains("only thread of this WebAssembly program"),
        "{refused}"
    );
    assert_eq!(
        system.spawn_blocking(|| 1).await,
        Err(BlockingError::NotDone)
    );
}

#[wasm_bindgen_test]
async fn time_of_day_and_random_numbers_come_from_the_host() {
    let system = quiet_system();
    let before = js_sys::Date::now() as u128;
    let now = system
        .time()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_millis();
    assert!((before..=js_sys::Date::now() as u128).contains(&now));
    let bits = (0..100).map(|_| system.random());
    assert_eq!(
        bits.fold((0, !0), |(any, all), it| (any | it, all & it)),
        (!0, 0)
    );
}
