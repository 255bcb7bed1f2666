//! `System::shutdown_on_signal`, with real signals to a process of its own.

use std::process::Command;
use std::time::Duration;

use crate::support::alone;
use zctor::prelude::*;
use zctor::supervising::Task;

#[actor]
enum Outsider {
    #[reply(u32)]
    Get,
}

#[handlers]
impl OutsiderActor for u32 {
    fn get(&self) -> u32 {
        *self
    }
}

#[supervisor(max_restarts = 0)]
enum App {
    #[child(shutdown = "1h")]
    Server(Task),
}

struct Plan(Option<Child<Task>>);

impl AppChildren for Plan {
    fn server(&mut self, _: &AppHandle) -> Child<Task> {
        self.0.take().unwrap()
    }
}

fn signal_self(name: &str) {
    let kill = format!("kill -{name} {}", std::process::id());
    let status = Command::new("sh").args(["-c", &kill]).status().unwrap();
    assert!(status.success());
}

fn tree_stops_before_other_actors(signal: &'static str) {
    alone(60, move || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let system = System::on_tokio().unwrap();
            let outsider = Outsider::spawn(&system, 7);
            let (asked, (answers, answer)) = (outsider.clone(), std::sync::mpsc::channel());
            let server = Task::child(|stop| async move {
                stop.await;
                tokio::time::sleep(Duration::from_millis(50)).await;
                Ok(answers.send(asked.get().await?)?)
            });
            let app = App::start(&system, Plan(Some(server))).await.unwrap();
            let shutdown = system.shutdown_on_signal(&app);
            signal_self(signal);
            shutdown.await.unwrap();
            assert_eq!(answer.try_recv(), Ok(7));
            assert!(!outsider.is_alive());
        });
    });
}

#[test]
fn sigterm_stops_the_tree_and_then_the_system() {
    tree_stops_before_other_actors("TERM");
}

#[test]
fn ctrl_c_does_the_same() {
    tree_stops_before_other_actors("INT");
}

#[test]
fn tree_that_gives_up_is_an_error_with_its_cause() {
    alone(60, || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let system = System::on_tokio().unwrap();
            let outsider = Outsider::spawn(&system, 7);
            let server = Task::child(|_| async { Err("address in use".into()) });
            let app = App::spawn(&system, Plan(Some(server)));
            let error = system.shutdown_on_signal(&app).await.unwrap_err();
            assert!(error.to_string().contains("address in use"), "{error}");
            assert!(!outsider.is_alive());
        });
    });
}

#[cfg(feature = "extend")]
#[test]
fn services_learn_the_time_that_the_tree_has_left() {
    alone(60, || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let (system, drain) = (System::on_tokio().unwrap(), Duration::from_millis(200));
            let limit = system.shutdown_limit();
            let server = Task::child(move |stop| async move {
                stop.await;
                tokio::time::sleep(drain).await;
                Ok(())
            });
            let app = App::start(&system, Plan(Some(server))).await.unwrap();
            let shutdown = system.shutdown_on_signal(&app);
            signal_self("TERM");
            shutdown.await.unwrap();
            assert!(system.shutdown_limit() <= limit - drain);
        });
    });
}

#[test]
fn tree_that_does_not_stop_is_killed_at_the_limit() {
    alone(60, || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let limit = Duration::from_millis(100);
            let system = System::builder().on_tokio().shutdown_limit(limit);
            let system = system.build().unwrap();
            let server = Task::child(|_| std::future::pending());
            let app = App::start(&system, Plan(Some(server))).await.unwrap();
            let shutdown = system.shutdown_on_signal(&app);
            signal_self("TERM");
            let error = shutdown.await.unwrap_err();
            assert!(error.to_string().contains("App#1"), "{error}");
        });
    });
}
