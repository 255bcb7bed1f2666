//! Spawns, restarts and the shutdown, each of `size` actors.

use std::sync::Arc;
use std::time::Duration;

use kameo::actor::{ActorRef, Spawn as _};
use kameo::supervision::RestartPolicy;
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinHandle;
use zctor::prelude::*;

use crate::counters::{Command, Counter, CounterHandle, Crash, Kameo, Task, serve};
use crate::work::{Case, Load, Tally, in_system, timed};

/// Spawns `size` actors, and sends one message to each.
fn start_zctor<const N: usize>(
    system: &System,
    size: usize,
    tally: &Tally,
) -> Vec<CounterHandle<N>> {
    let start = |_| {
        let actor = Counter::spawn(system, tally.clone());
        actor.add(Load::new()).expect("it lives");
        actor
    };
    (0..size).map(start).collect()
}

fn start_tokio<const N: usize>(size: usize, tally: &Tally) -> (Vec<Task<N>>, Vec<JoinHandle<()>>) {
    let start = |_| {
        let (task, run) = Task::new(tally.clone());
        task.add(Load::new());
        (task, tokio::spawn(run))
    };
    (0..size).map(start).unzip()
}

async fn stop_tokio<const N: usize>((tasks, ends): (Vec<Task<N>>, Vec<JoinHandle<()>>)) {
    drop(tasks);
    for end in ends {
        end.await.expect("it ends");
    }
}

fn start_kameo<const N: usize>(size: usize, tally: &Tally) -> Vec<ActorRef<Kameo>> {
    let start = |_| {
        let actor = Kameo::unbounded(tally.clone());
        assert!(actor.tell(Load::<N>::new()).try_send().is_ok());
        actor
    };
    (0..size).map(start).collect()
}

async fn stop_kameo(actors: Vec<ActorRef<Kameo>>) {
    for actor in &actors {
        actor.stop_gracefully().await.expect("it lives");
    }
    for actor in actors {
        actor.wait_for_shutdown().await;
    }
}

pub async fn spawn_zctor<const N: usize>(case: Case) -> Duration {
    let tally = Tally::silent();
    in_system(async |system| {
        timed(async {
            for _ in 0..case.times / case.size {
                let actors = start_zctor::<N>(system, case.size, &tally);
                actors.iter().for_each(|actor| actor.stop());
                for actor in actors {
                    assert!(actor.stopped().await.is_orderly());
                }
            }
        })
        .await
    })
    .await
}

pub async fn spawn_tokio<const N: usize>(case: Case) -> Duration {
    let tally = Tally::silent();
    timed(async {
        for _ in 0..case.times / case.size {
            stop_tokio(start_tokio::<N>(case.size, &tally)).await;
        }
    })
    .await
}

pub async fn spawn_kameo<const N: usize>(case: Case) -> Duration {
    let tally = Tally::silent();
    timed(async {
        for _ in 0..case.times / case.size {
            stop_kameo(start_kameo::<N>(case.size, &tally)).await;
        }
    })
    .await
}

pub async fn shutdown_zctor<const N: usize>(case: Case) -> Duration {
    let ((tally, mut reports), mut time) = (Tally::new(1), Duration::ZERO);
    for _ in 0..case.times / case.size {
        let system = System::on_tokio().expect("it starts");
        let actors = start_zctor::<N>(&system, case.size, &tally);
        reports.wait_for(case.size).await;
        time += timed(async {
            system.shutdown().await.expect("it loses nothing");
            drop(actors);
        })
        .await;
    }
    time
}

pub async fn shutdown_tokio<const N: usize>(case: Case) -> Duration {
    let ((tally, mut reports), mut time) = (Tally::new(1), Duration::ZERO);
    for _ in 0..case.times / case.size {
        let tasks = start_tokio::<N>(case.size, &tally);
        reports.wait_for(case.size).await;
        time += timed(stop_tokio(tasks)).await;
    }
    time
}

pub async fn shutdown_kameo<const N: usize>(case: Case) -> Duration {
    let ((tally, mut reports), mut time) = (Tally::new(1), Duration::ZERO);
    for _ in 0..case.times / case.size {
        let actors = start_kameo::<N>(case.size, &tally);
        reports.wait_for(case.size).await;
        time += timed(stop_kameo(actors)).await;
    }
    time
}

pub async fn restart_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let tally = Tally::silent();
        let pool = Counter::<N>::pool_builder(move |_| tally.clone()).size(case.size);
        let pool = pool
            .max_restarts_per_worker(u32::MAX)
            .spawn(system)
            .expect("it starts");
        pool.next().count(Load::new()).await.expect("it answers");
        timed(async {
            for _ in 0..case.times {
                let child = pool.next();
                child.crash().expect("it lives");
                assert_eq!(child.count(Load::new()).await.expect("it answers"), 1);
            }
        })
        .await
    })
    .await
}

/// Spawns a task that starts the counter again after each panic, with the same mailbox.
fn supervised_task<const N: usize>(tally: Tally) -> Task<N> {
    let (sender, inbox) = mpsc::unbounded_channel();
    let inbox = Arc::new(Mutex::new(inbox));
    tokio::spawn(async move {
        loop {
            let (tally, inbox) = (tally.clone(), Arc::clone(&inbox));
            let child = tokio::spawn(async move { serve(tally, &mut *inbox.lock().await).await });
            if child.await.is_ok() {
                break;
            }
        }
    });
    Task(sender)
}

pub async fn restart_tokio<const N: usize>(case: Case) -> Duration {
    let children = Vec::from_iter((0..case.size).map(|_| supervised_task::<N>(Tally::silent())));
    timed(async {
        for child in children.iter().cycle().take(case.times) {
            assert!(child.0.send(Command::Crash).is_ok());
            assert_eq!(child.count(Load::new()).await, 1);
        }
    })
    .await
}

#[derive(kameo::Actor)]
struct Parent;

pub async fn restart_kameo<const N: usize>(case: Case) -> Duration {
    let (parent, mut children) = (Parent::spawn(Parent), Vec::new());
    for _ in 0..case.size {
        let child = Kameo::supervise(&parent, Tally::silent())
            .restart_policy(RestartPolicy::Permanent)
            .restart_limit(u32::MAX, Duration::from_secs(60));
        children.push(child.spawn_with_mailbox(kameo::mailbox::unbounded()).await);
    }
    timed(async {
        for child in children.iter().cycle().take(case.times) {
            child.tell(Crash).await.expect("it lives");
            // An ask may be lost while the child restarts.
            while child.ask(Load::<N>::new()).await.is_err() {
                tokio::task::yield_now().await;
            }
        }
    })
    .await
}
