//! Which thread runs what, and that nothing is lost between them.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use tokio::runtime::Builder;
use zctor::prelude::*;
use zctor::{ExitReason, Metrics};

use super::{Clerk, ClerkState, clerk, multi_thread, on_each_runtime};
use crate::support::{eventually, rounds, within};

#[tokio::test]
async fn handlers_run_on_the_thread_of_a_tokio_test() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let name = clerk(&system).thread_name().await?;
    assert_eq!(Some(&*name), std::thread::current().name());
    system.shutdown().await
}

#[test]
fn handlers_run_on_tokio_workers_unless_their_actor_is_dedicated() {
    within(30, || {
        multi_thread(2).block_on(async {
            let system = System::on_tokio().unwrap();
            assert_eq!(clerk(&system).thread_name().await.unwrap(), "host");
            let own = Clerk::builder(ClerkState::default()).name("own");
            let own = own.dedicated().spawn(&system).unwrap();
            assert_eq!(own.thread_name().await.unwrap(), "zctor-own");
            own.nap(Duration::from_millis(1)).await.unwrap();
            system.shutdown().await.unwrap();
        });
    });
}

#[test]
fn messages_of_tasks_and_threads_are_each_handled_and_counted_once() {
    on_each_runtime(|runtime| {
        let each = rounds(20_000) as usize;
        runtime.block_on(async {
            let builder = System::builder().on_tokio().metrics(Metrics::Sampled);
            let system = builder.build().unwrap();
            let state = ClerkState::default();
            let clerks = [(); 8].map(|()| Clerk::spawn(&system, state.clone()));
            let mut senders = tokio::task::JoinSet::new();
            for _ in 0..4 {
                let (of_task, of_thread) = (clerks.clone(), clerks.clone());
                senders.spawn(async move {
                    for clerk in of_task.iter().cycle().take(each) {
                        clerk.add().unwrap();
                        assert!(clerk.total().await.unwrap() > 0);
                    }
                });
                senders.spawn_blocking(move || {
                    let all = of_thread.iter().cycle().take(each);
                    all.for_each(|clerk| clerk.add().unwrap());
                });
            }
            senders.join_all().await;
            system.shutdown().await.unwrap();
            assert_eq!(
                (state.total.load(SeqCst), state.stops.load(SeqCst)),
                (8 * each, 8)
            );
            let metrics = system.metrics().unwrap();
            assert_eq!(
                metrics.message("Clerk", "Add").unwrap().handled,
                8 * each as u64
            );
            let workers = tokio::runtime::Handle::current().metrics().num_workers();
            assert_eq!(metrics.workers.len(), workers);
        });
    });
}

#[tokio::test]
async fn actor_and_its_background_work_are_one_tokio_task_each() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let metrics = tokio::runtime::Handle::current().metrics();
    let before = metrics.num_alive_tasks();
    let clerks = [(); 10].map(|()| clerk(&system));
    system.spawn(std::future::pending());
    assert_eq!(clerks[9].total().await?, 0);
    assert_eq!(metrics.num_alive_tasks(), before + 11);
    system.shutdown().await
}

#[cfg(target_os = "linux")]
#[test]
fn system_has_one_thread_until_it_needs_more() {
    /// Returns the number of threads that the system `lean` has. A new thread has the name of its parent for a moment.
    fn threads() -> usize {
        let threads = std::fs::read_dir("/proc/self/task").unwrap().flatten();
        let names = threads.filter_map(|it| std::fs::read_to_string(it.path().join("comm")).ok());
        names.filter(|name| name.starts_with("lean-")).count()
    }

    on_each_runtime(|runtime| {
        runtime.block_on(async {
            let system = System::builder().name("lean").on_tokio().build().unwrap();
            let clerk = clerk(&system);
            clerk.remind(Duration::from_millis(1)).unwrap();
            while clerk.total().timeout(crate::support::HANG).await.unwrap() == 0 {}
            eventually("it has one thread", || threads() == 1);
            system.spawn_blocking(|| ()).await.unwrap();
            eventually("it has two threads", || threads() == 2);
            system.shutdown().await.unwrap();
            eventually("it has no thread", || threads() == 0);
        });
    });
}

#[test]
fn shutdown_leaves_no_task_on_the_runtime() {
    within(30, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { System::on_tokio().unwrap() });
        let clerks: Vec<_> = (0..1_000).map(|_| clerk(&system)).collect();
        clerks.iter().for_each(|clerk| clerk.add().unwrap());
        system.shutdown().wait().unwrap();
        let reason = clerks[0].stopped().wait().unwrap();
        assert!(matches!(reason, ExitReason::Shutdown));
        eventually("all tasks end", || runtime.metrics().num_alive_tasks() == 0);
    });
}

#[test]
fn timeouts_work_on_a_runtime_without_timers() {
    within(30, || {
        for mut builder in [Builder::new_current_thread(), Builder::new_multi_thread()] {
            builder.build().unwrap().block_on(async {
                let system = System::on_tokio().unwrap();
                let clerk = clerk(&system);
                let late = clerk.hang().timeout(Duration::from_millis(5)).await;
                assert!(matches!(late, Err(AskError::Timeout { .. })));
                clerk.kill();
                system.shutdown().await.unwrap();
            });
        }
    });
}
