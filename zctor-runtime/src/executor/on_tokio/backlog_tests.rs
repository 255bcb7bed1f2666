//! Tests of a runner's backlog. They force the pause, which otherwise depends on the machine's speed.

use std::collections::HashSet;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use super::*;
use crate::executor::load::Measuring;
use crate::executor::task::TaskTag;
use crate::executor::threads::{self, StallLimits};
use crate::executor::tokio_context::TokioContext;

const LIMIT: Duration = Duration::from_secs(120);

fn spawn(host: &Arc<Host>, work: impl FnOnce(&Arc<Host>) + Send + 'static) {
    let shared = Arc::clone(host);
    let builder = async_task::Builder::new().metadata(TaskTag::BACKGROUND);
    let (runnable, task) = builder.spawn(|_| async move { work(&shared) }, |_| {});
    task.detach();
    host.schedule(runnable, false);
}

/// Runs `first` ahead of a backlog of three tasks. Returns the number of runners that poll those.
fn runners_after(first: fn(&Arc<Host>)) -> usize {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(1).build().unwrap();
    let limits = StallLimits {
        grace: LIMIT,
        blocked_after: LIMIT,
    };
    let measuring = Measuring {
        load: false,
        coarse_clock: false,
    };
    let context = TokioContext::default();
    let own = threads::start("test", 1, limits, None, context, None, measuring).unwrap();
    let host = Arc::new(Host::new(runtime.handle().clone(), own.clone()));
    let (polled, runners) = channel();
    spawn(&host, move |host| {
        let until = Instant::now() + LIMIT;
        host.seats.sit().decision.set((true, until));
        for polled in vec![polled; 3] {
            spawn(host, move |_| polled.send(tokio::task::try_id()).unwrap());
        }
        // The last task goes to the slot, and not to the backlog.
        spawn(host, |_| {});
        first(host);
    });
    let runners: HashSet<_> = (0..3)
        .filter_map(|_| runners.recv_timeout(LIMIT).unwrap())
        .collect();
    host.leave();
    own.terminate(true);
    runners.len()
}

fn endless_chain(host: &Arc<Host>) {
    spawn(host, endless_chain);
}

#[test]
fn endless_chain_leaves_turns_to_the_backlog_of_its_runner() {
    assert_eq!(runners_after(endless_chain), 1);
}

#[test]
fn end_of_the_pause_or_a_rescue_shares_the_backlog() {
    let end_pause = |host: &Arc<Host>| {
        host.seats.sit().decision.update(|(_, end)| (false, end));
        host.ticker.tick();
    };
    assert_eq!(runners_after(end_pause), 3);
    assert_eq!(
        runners_after(|host| Arc::clone(host).check(&mut |_| true)),
        3
    );
}

#[test]
fn backlog_leaves_the_runtime_with_its_system() {
    assert_eq!(runners_after(|host| host.leave()), 0);
}

#[test]
fn backlog_of_a_runner_that_has_yielded_is_rescued() {
    let runners = runners_after(|host| {
        // With one worker, this runs between the yield of the runner and its next poll.
        let shared = Arc::clone(host);
        tokio::spawn(async move { shared.check(&mut |_| true) });
        endless_chain(host);
    });
    assert_eq!(runners, 3);
}
