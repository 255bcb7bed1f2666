//! `ends_with_last_handle`: a child of `ctx.spawn_child` ends when its last handle is dropped, and
//! its parent keeps no memory for it.

use std::sync::mpsc::{Receiver, Sender, channel};

use crate::heap::bytes_in_use;
use crate::support::{alone, eventually, with_causes, within};
use zctor::prelude::*;
use zctor::sim::Sim;

#[actor]
enum Request {
    Note(u32),
    #[reply(())]
    Ping,
}

struct Work(Sender<String>);

#[handlers]
impl RequestActor for Work {
    fn note(&mut self, value: u32) {
        let _ = self.0.send(format!("note {value}"));
    }
    fn ping(&self) {}
    fn on_stop(&mut self) {
        let _ = self.0.send("stops".to_owned());
    }
}

#[actor]
enum Server {
    #[reply(RequestHandle)]
    Accept { name: Option<String> },
    #[reply(RequestHandle)]
    Keep,
}

struct Socket(Sender<String>);

#[handlers]
impl ServerActor for Socket {
    fn accept(
        &mut self,
        name: Option<String>,
        ctx: &mut Context<Server>,
    ) -> Result<RequestHandle, Failure> {
        let mut child = Request::child(Work(self.0.clone())).ends_with_last_handle();
        if let Some(name) = name {
            child = child.name(name);
        }
        Ok(ctx.spawn_child(child)?)
    }
    fn keep(&mut self, ctx: &mut Context<Server>) -> Result<RequestHandle, Failure> {
        Ok(ctx.spawn_child(Request::child(Work(self.0.clone())))?)
    }
}

fn server(system: &System) -> (ServerHandle, Receiver<String>) {
    let (log, entries) = channel();
    (Server::spawn(system, Socket(log)), entries)
}

#[test]
fn child_handles_queued_messages_and_ends_with_its_last_handle() {
    let sim = Sim::new(1);
    let (server, log) = server(sim.system());
    for name in [None, Some("first".to_owned())] {
        let request = server.accept(name).wait().unwrap();
        let other = request.clone();
        drop(request);
        sim.run_until_idle();
        assert!(other.is_alive());
        other.note(1).unwrap();
        let stopped = other.stopped();
        drop(other);
        assert!(stopped.wait().unwrap().is_orderly());
        assert_eq!(log.try_iter().collect::<Vec<_>>(), ["note 1", "stops"]);
    }
    assert_eq!(sim.system().actor_count(), 1);
    assert!(sim.system().whereis::<Request>("first").is_none());
}

#[test]
fn child_without_the_option_lives_as_long_as_its_parent() {
    let sim = Sim::new(1);
    let (server, log) = server(sim.system());
    let kept = server.keep().wait().unwrap().downgrade();
    sim.run_until_idle();
    kept.upgrade().unwrap().ping().wait().unwrap();
    server.stop();
    server.stopped().wait().unwrap();
    assert!(kept.upgrade().is_none());
    assert_eq!(log.try_iter().collect::<Vec<_>>(), ["stops"]);
}

#[test]
fn child_with_handles_ends_with_its_parent() {
    let sim = Sim::new(1);
    let (server, log) = server(sim.system());
    let request = server.accept(None).wait().unwrap();
    request.note(1).unwrap();
    server.stop();
    server.stopped().wait().unwrap();
    assert!(!request.is_alive());
    assert_eq!(log.try_iter().collect::<Vec<_>>(), ["note 1", "stops"]);
}

#[test]
fn many_ended_children_leave_no_memory() {
    alone(60, || {
        const CROWD: usize = 5_000;
        let system = System::new().unwrap();
        let (server, log) = server(&system);
        let before = bytes_in_use();
        let mut all = Vec::new();
        for _ in 0..CROWD {
            all.push(server.accept(None).wait().unwrap());
        }
        assert_eq!(system.actor_count(), CROWD + 1);
        let peak = bytes_in_use() - before;
        drop(all);
        eventually("they have ended", || system.actor_count() == 1);
        assert_eq!(log.try_iter().count(), CROWD);
        eventually("their memory is free", || {
            bytes_in_use() - before < peak / 4
        });
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn supervisor_refuses_children_with_the_option() {
    #[supervisor]
    enum Shop {
        #[child]
        Request(Request),
    }
    struct Plan {
        wrong: bool,
    }
    fn request() -> Child<Request> {
        Request::child(Work(channel().0))
    }
    impl ShopChildren for Plan {
        fn request(&mut self, _: &ShopHandle) -> Child<Request> {
            match self.wrong {
                true => request().ends_with_last_handle(),
                false => request(),
            }
        }
    }
    within(10, || {
        let system = System::builder().quiet().build().unwrap();
        let error = Shop::start(&system, Plan { wrong: true }).wait();
        let text = with_causes(error.unwrap_err());
        assert!(text.contains("`.ends_with_last_handle()` is for"), "{text}");
        let shop = Shop::start(&system, Plan { wrong: false }).wait().unwrap();
        let extra = shop.start_child("extra", request().ends_with_last_handle());
        let text = with_causes(extra.wait().unwrap_err());
        assert!(text.contains("`.ends_with_last_handle()` is for"), "{text}");
        system.shutdown().wait().unwrap();
    });
}
