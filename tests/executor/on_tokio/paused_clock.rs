//! Under tokio's paused clock, the timers and timeouts of actors follow that clock.

use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, SystemTime};

use tokio::time::{Instant, advance, sleep, timeout};
use zctor::ShutdownError;
use zctor::prelude::*;

use super::{Clerk, ClerkState, clerk};
use crate::support::Gate;

const HOUR: Duration = Duration::from_secs(3600);
const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn timer_fires_when_the_clock_reaches_it_and_not_before() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let (clerk, began) = (clerk(&system), system.now());
    clerk.remind(HOUR)?;
    sleep(HOUR - SECOND).await;
    assert_eq!(clerk.total().await?, 0);
    sleep(2 * SECOND).await;
    assert_eq!(clerk.total().await?, 1);
    assert_eq!(system.now() - began, HOUR + SECOND);
    system.shutdown().await
}

#[tokio::test]
async fn timer_that_was_set_before_the_pause_follows_the_clock() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let clerk = clerk(&system);
    clerk.remind(HOUR)?;
    assert_eq!(clerk.total().await?, 0);
    tokio::time::pause();
    advance(HOUR).await;
    sleep(SECOND).await;
    assert_eq!(clerk.total().await?, 1);
    system.shutdown().await
}

#[tokio::test(start_paused = true)]
async fn timeout_of_an_ask_takes_its_time_by_the_clock() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let (clerk, began) = (clerk(&system), Instant::now());
    clerk.nap(HOUR).timeout(2 * HOUR).await?;
    assert_eq!(began.elapsed(), HOUR);
    let late = clerk.nap(2 * HOUR).timeout(HOUR).await;
    assert!(matches!(late, Err(AskError::Timeout { .. })));
    assert_eq!(began.elapsed(), 2 * HOUR);
    assert_eq!(timeout(2 * HOUR, clerk.total()).await??, 0);
    assert_eq!(began.elapsed(), 3 * HOUR);
    system.shutdown().await
}

#[tokio::test(start_paused = true)]
async fn clock_waits_for_blocking_work_and_ignores_cancelled_timers() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let began = Instant::now();
    let work = system.spawn_blocking(|| std::thread::sleep(Duration::from_millis(20)));
    system.timeout(SECOND, work).await??;
    let (done, finished) = tokio::sync::oneshot::channel();
    std::thread::spawn(|| {
        std::thread::sleep(Duration::from_millis(20));
        done.send(())
    });
    finished.await?;
    assert_eq!(began.elapsed(), Duration::ZERO);
    system.shutdown().await
}

#[tokio::test(start_paused = true)]
async fn shutdown_limit_passes_by_the_clock() -> zctor::Result<()> {
    let system = System::builder().on_tokio().shutdown_limit(HOUR).build()?;
    let (_hung, began) = (clerk(&system).hang().send(), Instant::now());
    let failure = system.shutdown().await.unwrap_err();
    assert_eq!(
        failure
            .downcast_ref::<ShutdownError>()
            .unwrap()
            .killed()
            .len(),
        1
    );
    assert_eq!(began.elapsed(), HOUR);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn shutdown_waits_in_real_time_for_a_dedicated_thread() -> zctor::Result<()> {
    let system = System::builder().on_tokio().shutdown_limit(HOUR).build()?;
    let (state, gate) = (ClerkState::default(), Gate::default());
    let own = Clerk::builder(state.clone()).dedicated().spawn(&system)?;
    let _blocked = own.block(gate.clone()).send();
    std::thread::spawn(move || {
        std::thread::sleep(Duration::from_millis(50));
        gate.open();
    });
    system.shutdown().await?;
    assert_eq!(state.stops.load(SeqCst), 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn time_of_day_follows_the_clock() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let began = system.time();
    sleep(HOUR).await;
    assert_eq!(system.time(), began + HOUR);
    system.shutdown().await
}

#[tokio::test]
async fn time_of_day_is_real_without_a_pause() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    for _ in 0..1000 {
        let (before, time, after) = (SystemTime::now(), system.time(), SystemTime::now());
        assert!((before..=after).contains(&time));
    }
    system.shutdown().await
}
