//! How a system shares the host's event loop.

use wasm_bindgen_test::wasm_bindgen_test;
use zctor::prelude::*;

use crate::actors::*;
use crate::host;

/// Runs 600 ms of work. A slow machine only gives the host more turns.
async fn leaves_the_host_its_turns(work: impl Future<Output = ()>) {
    let turns = host::count_turns();
    work.await;
    let turns = turns.finish().as_f64().unwrap();
    assert!(turns >= 30.0, "{turns} turns, of 120 slices");
}

#[wasm_bindgen_test]
async fn backlog_leaves_the_host_its_turns() {
    let system = quiet_system();
    let dedicated = Worker::builder(WorkerState::default()).dedicated();
    for worker in [worker(&system), dedicated.spawn(&system).unwrap()] {
        (0..600).for_each(|_| worker.spin().unwrap());
        leaves_the_host_its_turns(async { drop(worker.notes().await.unwrap()) }).await;
    }
}

#[wasm_bindgen_test]
async fn asks_in_a_loop_leave_the_host_its_turns() {
    let system = quiet_system();
    let worker = worker(&system);
    leaves_the_host_its_turns(async {
        for _ in 0..600 {
            spin();
            worker.notes().await.unwrap();
        }
    })
    .await;
}

#[wasm_bindgen_test]
async fn loops_over_futures_that_are_ready_leave_the_host_its_turns() {
    let system = quiet_system();
    let stopped = worker(&system);
    stopped.stop();
    stopped.stopped().await;
    let refusals = async move {
        for _ in 0..600 {
            spin();
            stopped.notes().await.unwrap_err();
        }
    };
    leaves_the_host_its_turns(refusals).await;

    let (clock, (done, is_done)) = (
        system.unowned(),
        futures_util::future::AbortHandle::new_pair(),
    );
    system.spawn(async move {
        for _ in 0..600 {
            spin();
            clock.sleep(std::time::Duration::ZERO).await;
        }
        done.abort();
    });
    let finished = futures_util::future::Abortable::new(std::future::pending::<()>(), is_done);
    leaves_the_host_its_turns(async { _ = finished.await }).await;
}

#[wasm_bindgen_test]
async fn backlog_delays_no_other_actor_or_system() {
    let systems = [quiet_system(), quiet_system()];
    let busy = worker(&systems[0]);
    (0..500).for_each(|_| busy.spin().unwrap());
    for system in &systems {
        worker(system).notes().await.unwrap();
    }
    assert!(busy.stats().queued() > 400, "{:?}", busy.stats());
    busy.kill();
}

#[wasm_bindgen_test]
async fn timers_of_a_throttled_tab_fire_in_order_and_without_a_burst() {
    let system = quiet_system();
    let _throttled = host::throttle(1000);
    let (once, ticking) = (worker(&system), worker(&system));
    let now = system.now();
    for note in [3, 1, 2] {
        once.at(now + note * 300 * MS, note).unwrap();
    }
    ticking.every(10 * MS).unwrap();
    until(&system, async || once.notes().await.unwrap().len() == 3).await;
    assert_eq!(once.notes().await.unwrap(), [1, 2, 3]);
    let ticks = ticking.notes().await.unwrap().len();
    assert!(
        (1..10).contains(&ticks),
        "{ticks} ticks of 100 that were missed"
    );
    system.shutdown().await.unwrap();
}

#[wasm_bindgen_test]
async fn backlog_does_not_wait_for_throttled_timeouts() {
    let system = quiet_system();
    let throttled = host::throttle(1000);
    let worker = worker(&system);
    (0..200).for_each(|_| worker.spin().unwrap());
    worker.notes().await.unwrap();
    // An actor that was idle since an earlier test may have had a timer.
    assert!(throttled.finish().as_f64().unwrap() < 10.0);
}

#[wasm_bindgen_test]
async fn timer_beyond_the_range_of_set_timeout_neither_fires_nor_spins() {
    let system = quiet_system();
    let worker = worker(&system);
    let timeouts = host::throttle(0);
    worker
        .at(system.now() + 30 * 24 * 3_600_000 * MS, 1)
        .unwrap();
    worker.notes().await.unwrap();
    host::sleep(200).await;
    assert!(timeouts.finish().as_f64().unwrap() < 10.0);
    assert!(worker.notes().await.unwrap().is_empty());
}

#[wasm_bindgen_test]
async fn crash_reaches_the_console_as_text() {
    let console = host::record_console();
    let system = System::new().unwrap();
    worker(&system).fail().await.unwrap_err();
    system.shutdown().await.unwrap();
    let calls = console.finish().as_string().unwrap();
    assert!(
        calls.starts_with(r#"[["%s","zctor: system `zctor`: "#),
        "{calls}"
    );
    assert!(calls.ends_with(r#"out of paper at 100%s"]]"#), "{calls}");
}

#[wasm_bindgen_test]
async fn flood_of_reports_is_counted_without_a_later_report() {
    let console = host::record_console();
    let system = System::new().unwrap();
    let failures = Vec::from_iter((0..1000).map(|_| worker(&system).fail().send()));
    futures_util::future::join_all(failures).await;
    system.sleep(1100 * MS).await;
    let calls = console.finish().as_string().unwrap();
    let counts = calls
        .split(": ")
        .filter_map(|it| it.split_once(" more such")?.0.parse::<usize>().ok());
    assert_eq!(
        calls.matches("out of paper").count() + counts.sum::<usize>(),
        1000
    );
}

#[wasm_bindgen_test]
async fn dropped_system_stops_its_actors_and_says_so() {
    let console = host::record_console();
    let worker = worker(&System::new().unwrap());
    assert!(worker.stopped().await.is_orderly());
    assert!(
        console
            .finish()
            .as_string()
            .unwrap()
            .contains("std::mem::forget(system)")
    );
}
