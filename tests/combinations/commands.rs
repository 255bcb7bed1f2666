//! Rule 6: a command that waits for one child delays no restart of another.

use std::time::Duration;

use futures_util::future;
use zctor::prelude::*;
use zctor::{ChildError, ExitReason};

use crate::cases::{Desk, DeskState, Office, SECOND, simulate};

/// Crashes a desk after a second, and expects its restart immediately.
async fn expect_restart(system: &System, desk: crate::cases::DeskHandle) {
    system.sleep(SECOND).await;
    let began = system.now();
    desk.poison().await.unwrap_err();
    desk.work(Duration::ZERO).await.unwrap();
    assert_eq!(system.now(), began);
}

fn slow(start: u32) -> DeskState {
    DeskState {
        start: start * SECOND,
        ..DeskState::default()
    }
}

#[test]
fn slow_terminate_delays_no_restart_and_no_start() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state.clone()).await.unwrap();
        let child = Desk::child_with(move || state.clone());
        let busy = office.start_child("busy", child).await.unwrap();
        let (work, began) = (busy.work(3 * SECOND).send(), system.now());
        let commands =
            future::try_join(office.terminate_child("busy"), office.delete_child("busy"));
        let others = async {
            expect_restart(&system, office.front()).await;
            office.start_visit(Duration::ZERO).await.unwrap();
            assert_eq!(system.now() - began, SECOND);
        };
        future::join(commands, others).await.0.unwrap();
        assert_eq!(system.now() - began, 3 * SECOND);
        work.await.unwrap();
    });
}

#[test]
fn terminated_child_that_asks_a_crashed_sibling_gets_no_deadlock() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state.clone()).await.unwrap();
        let child = Desk::child_with(move || state.clone());
        let busy = office.start_child("busy", child).await.unwrap();
        let (_work, asked) = (
            busy.work(SECOND).send(),
            busy.wait_for(office.front()).send(),
        );
        let crash = async {
            let _work = office.front().work(2 * SECOND).send();
            office.front().poison().await.unwrap_err();
        };
        future::join(office.terminate_child("busy"), crash)
            .await
            .0
            .unwrap();
        asked.await.unwrap();
    });
}

#[test]
fn slow_restart_that_interrupts_a_command_does_not_delay_its_answer() {
    simulate(|system, state| async move {
        let office = Office::start(&system, slow(10)).await.unwrap();
        let child = Desk::child_with(move || state.clone());
        let busy = office.start_child("busy", child).await.unwrap();
        let (_work, began) = (busy.work(2 * SECOND).send(), system.now());
        let crash = async {
            system.sleep(SECOND).await;
            office.front().poison().await.unwrap_err();
        };
        future::join(office.terminate_child("busy"), crash)
            .await
            .0
            .unwrap();
        assert_eq!(system.now() - began, 2 * SECOND);
    });
}

#[test]
fn failed_restart_child_is_answered_after_an_interruption() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state).await.unwrap();
        let mut starts = 0;
        let child = Desk::child_with(move || {
            starts += 1;
            DeskState {
                fails: starts > 1,
                ..slow(2)
            }
        });
        office.start_child("slow", child).await.unwrap();
        office.terminate_child("slow").await.unwrap();
        let restart = expect_restart(&system, office.front());
        let error = future::join(office.restart_child("slow"), restart)
            .await
            .0
            .unwrap_err();
        assert!(matches!(&error, ChildError::NotStarted { child, .. } if child.as_str() == "slow"));
    });
}

#[supervisor]
enum Shop {
    #[child]
    Slow(Desk),
    #[child]
    Stuck(Desk),
}

impl ShopChildren for DeskState {
    fn slow(&mut self, _: &ShopHandle) -> Child<Desk> {
        Desk::child(slow(60))
    }

    fn stuck(&mut self, _: &ShopHandle) -> Child<Desk> {
        Desk::child(self.clone())
    }
}

#[test]
fn interrupted_terminate_keeps_its_timeout() {
    simulate(|system, state| async move {
        let shop = Shop::start(&system, state).await.unwrap();
        let (stuck, began) = (shop.stuck(), system.now());
        let _work = stuck.work(600 * SECOND).send();
        let others = async {
            system.sleep(SECOND).await;
            shop.slow().poison().await.unwrap_err();
            assert!(matches!(stuck.stopped().await, ExitReason::Killed));
            assert_eq!(system.now() - began, 5 * SECOND);
        };
        future::join(shop.terminate_child("stuck"), others)
            .await
            .0
            .unwrap();
    });
}

#[test]
fn resizes_keep_their_order_and_delay_no_restart() {
    simulate(|system, _| async move {
        let pool = Desk::pool(&system, 2, |index| slow(if index == 0 { 0 } else { 2 }));
        pool.started().await.unwrap();
        let workers = Vec::from_iter(pool.workers());
        let (work, began) = (workers[1].work(3 * SECOND).send(), system.now());
        let resizes = future::try_join(pool.resize(1), pool.resize(3));
        let crashes = async {
            expect_restart(&system, workers[0].clone()).await;
            system.sleep(2 * SECOND).await;
            expect_restart(&system, workers[0].clone()).await;
        };
        future::join(resizes, crashes).await.0.unwrap();
        work.await.unwrap();
        assert_eq!((pool.len(), system.now() - began), (3, 7 * SECOND));
    });
}

#[test]
fn slow_restart_of_a_worker_delays_no_other_restart() {
    simulate(|system, _| async move {
        let pool = Desk::pool(&system, 2, |index| slow(if index == 0 { 60 } else { 0 }));
        pool.started().await.unwrap();
        let workers = Vec::from_iter(pool.workers());
        workers[0].poison().await.unwrap_err();
        expect_restart(&system, workers[1].clone()).await;
    });
}

#[supervisor(auto_shutdown = all_significant)]
enum Shift {
    #[child(dynamic, significant)]
    Visit(Desk, DeskState),
}

impl ShiftChildren for () {
    fn visit(&mut self, _: &ShiftHandle, state: DeskState) -> Child<Desk> {
        Desk::child(state)
    }
}

#[test]
fn failed_start_of_the_last_significant_child_ends_the_supervisor() {
    simulate(|system, state| async move {
        let shift = Shift::start(&system, ()).await.unwrap();
        let first = shift.start_visit(state).await.unwrap();
        let stop = async {
            system.sleep(SECOND).await;
            first.stop();
        };
        let failing = shift.start_visit(DeskState {
            fails: true,
            ..slow(2)
        });
        assert!(future::join(failing, stop).await.0.is_err());
        assert!(shift.stopped().await.to_string().contains("significant"));
    });
}
