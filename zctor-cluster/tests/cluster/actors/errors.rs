//! The cause of an error crosses nodes, and so does the answer to `may_have_been_handled`.

use std::error::Error;

use zctor::prelude::*;
use zctor_cluster::link::{Direct, LinkError};
use zctor_cluster::{ClusterError, JoinError};

use super::net::{MOMENT, SECOND, simulate, simulate_once};
use super::store::{Store, StoreHandle, assert_names, shared, store};
use crate::support::with_causes;

/// A value whose serde code fails: 1 when it is written, 2 when it is read.
#[derive(Debug)]
struct Brittle(u8);

impl serde::Serialize for Brittle {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            1 => Err(serde::ser::Error::custom("unwritable")),
            value => to.serialize_u8(value),
        }
    }
}

impl<'de> serde::Deserialize<'de> for Brittle {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Brittle, D::Error> {
        match u8::deserialize(from)? {
            2 => Err(serde::de::Error::custom("unreadable")),
            value => Ok(Brittle(value)),
        }
    }
}

#[actor(remote)]
enum Desk {
    #[reply(Brittle)]
    Swap(Brittle, u8),
    #[reply(u32)]
    Swaps,
    #[reply(usize, deferred)]
    Order,
}

struct DeskState {
    swaps: u32,
    store: StoreHandle,
}

#[handlers]
impl DeskActor for DeskState {
    fn swap(&mut self, _given: Brittle, wanted: u8) -> Brittle {
        self.swaps += 1;
        Brittle(wanted)
    }

    fn swaps(&self) -> u32 {
        self.swaps
    }

    fn order(&mut self, reply: Reply<usize>) {
        self.store.append(1).forward(reply);
    }
}

fn desk(system: &System, store: StoreHandle) -> DeskHandle {
    Desk::spawn(system, DeskState { swaps: 0, store })
}

#[test]
fn encoding_error_tells_whether_the_handler_ran() {
    simulate(|net, a, b| {
        b.register("desk", &desk(b.system(), store(b)))?;
        let direct = a.lookup::<Desk>("desk").wait()?;
        let c = net.node("c");
        for desk in [direct, c.lookup::<Desk>("desk").wait()?] {
            for (given, wanted, ran) in [(1, 0, false), (2, 0, false), (0, 1, true), (0, 2, true)] {
                let before = desk.swaps().wait()?;
                let error = desk.swap(Brittle(given), wanted).wait().unwrap_err();
                assert!(matches!(error, AskError::Encoding { .. }), "{error}");
                assert_eq!(error.may_have_been_handled(), ran, "{error}");
                assert_eq!(desk.swaps().wait()? - before, u32::from(ran));
            }
        }
        Ok(())
    });
}

#[test]
fn failed_forward_on_another_node_names_its_cause() {
    simulate(|_, a, b| {
        let stopped = store(b);
        stopped.stop();
        b.register("desk", &desk(b.system(), stopped.clone()))?;
        let error = a.lookup::<Desk>("desk").wait()?.order().wait().unwrap_err();
        assert!(matches!(error, AskError::NoReply { .. }), "{error}");
        let cause = stopped.append(1).wait().unwrap_err().to_string();
        assert_names(&error, &["desk@b", "forwarded it", &cause]);
        assert_eq!(error.source().unwrap().to_string(), cause);
        assert!(error.may_have_been_handled());
        Ok(())
    });
}

#[test]
fn ask_to_a_node_that_left_is_in_doubt_only_if_it_was_sent() {
    simulate(|net, a, b| {
        let (_, remote) = shared(b, a);
        let sent = remote.later().send();
        net.pass(SECOND);
        net.cut(a, b);
        let error = sent.wait().unwrap_err();
        assert!(matches!(error, AskError::NodeLeft { .. }), "{error}");
        assert!(error.may_have_been_handled());

        let error = remote.append(1).wait().unwrap_err();
        assert!(matches!(error, AskError::Unreachable { .. }), "{error}");
        assert!(!error.may_have_been_handled());
        assert!(!remote.push(1).unwrap_err().may_have_been_handled());

        let error = desk(a.system(), remote).order().wait().unwrap_err();
        assert_names(&error, &["forwarded it", "the node `b`"]);
        let cause = error.source().unwrap().downcast_ref::<AskError>();
        assert!(matches!(cause, Some(AskError::Unreachable { .. })));
        Ok(())
    });
}

#[test]
fn call_refused_on_this_node_was_not_handled() {
    simulate_once(|net, a, b| {
        a.register("main", &store(a))?;
        let refused = [
            a.register("", &store(a)).unwrap_err(),
            a.register("main", &store(a)).unwrap_err(),
            a.register("other", &store(b)).unwrap_err(),
            a.lookup_on::<Store>("nowhere", "main").wait().unwrap_err(),
        ];
        for error in refused {
            assert!(!error.may_have_been_handled(), "{error}");
        }
        net.cut(a, b);
        let error = a.lookup_on::<Store>("b", "main").wait().unwrap_err();
        assert!(matches!(error, ClusterError::NodeLeft { .. }), "{error}");
        assert!(error.may_have_been_handled());
        Ok(())
    });
}

#[test]
fn failed_join_offers_its_causes_and_shows_them_once() {
    let system = System::new().unwrap();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let link = Direct::new(taken.local_addr().unwrap().to_string());
    let config = zctor_cluster::Config::new("a", link);
    let error = zctor_cluster::Cluster::join(&system, config)
        .wait()
        .unwrap_err();
    let join = error.source().unwrap();
    assert!(join.is::<JoinError>());
    assert!(join.source().unwrap().is::<LinkError>());
    let text = error.to_string();
    assert_eq!(format!("{:?}", Failure::from(error)), text);
}

/// The enum `Mailer` of a later release.
mod later {
    #[zctor::actor(remote, evolvable)]
    pub enum Mailer {
        Send,
        Hint,
        #[reply(u32)]
        Sent,
    }
}

#[zctor::actor(remote, evolvable)]
enum Mailer {
    Send,
    #[reply(u32)]
    Sent,
}

struct Outbox(u32);

#[zctor::handlers]
impl MailerActor for Outbox {
    fn send(&mut self) {
        self.0 += 1;
    }

    fn sent(&self) -> u32 {
        self.0
    }
}

#[test]
fn tell_that_the_other_release_does_not_know_costs_no_other_message() {
    simulate(|net, a, b| {
        b.register("mailer", &Mailer::spawn(b.system(), Outbox(0)))?;
        let mailer = a.wait_for::<later::Mailer>("mailer").wait()?;
        for _ in 0..10 {
            mailer.hint()?;
            net.pass(MOMENT * 4);
            mailer.send()?;
        }
        assert_eq!((mailer.sent().wait()?, mailer.dropped()), (10, 10));

        b.register_kind::<Mailer, ()>("mailer", |system, ()| Mailer::spawn(system, Outbox(0)))?;
        let pool = a
            .pool::<later::Mailer>("mailer", ())
            .size(1)
            .spawn(a.system())?;
        for _ in 0..2000 {
            pool.next().hint()?;
            pool.next().send()?;
        }
        assert_eq!(pool.next().sent().wait()?, 2000);
        net.pass(SECOND);
        assert_eq!((pool.stats().dropped(), pool.stats().queued()), (2000, 0));
        Ok(())
    });
}

#[actor(remote, on_error = resume)]
enum Meter {
    #[part(Readings)]
    #[reply(u32)]
    Add(String),
}

#[handlers]
impl MeterActor for u32 {}

#[handlers(Meter)]
impl Readings for u32 {
    fn add(&mut self, text: String) -> zctor::Result<u32> {
        *self += text.parse::<u32>()?;
        Ok(*self)
    }
}

#[test]
fn resumed_error_on_another_node_names_its_cause() {
    simulate(|_, a, b| {
        b.register("meter", &Meter::spawn(b.system(), 5))?;
        let meter = a.lookup::<Meter>("meter").wait()?;
        let error = meter.add("x".to_owned()).wait().unwrap_err();
        assert!(matches!(error, AskError::HandlerFailed { .. }), "{error}");
        assert!(error.to_string().ends_with("\"meter@b\" failed"), "{error}");
        assert_names(&with_causes(error), &["invalid digit"]);
        assert_eq!(meter.add("2".to_owned()).wait()?, 7);
        Ok(())
    });
}

#[test]
fn variant_that_the_other_node_lacks_gets_status_503_and_a_bad_value_400() {
    mod old {
        use zctor::prelude::*;

        #[actor(remote, evolvable)]
        pub enum Meter {
            #[reply(())]
            Set { level: bool },
        }

        #[handlers]
        impl MeterActor for () {
            fn set(&mut self, _level: bool) {}
        }
    }

    #[actor(remote, evolvable)]
    enum Meter {
        #[reply(())]
        Set { level: u8 },
        #[reply(())]
        Reset,
    }

    simulate(|_, a, b| {
        b.register("meter", &old::Meter::spawn(b.system(), ()))?;
        let meter = a.lookup::<Meter>("meter").wait()?;
        let errors = [meter.reset().wait(), meter.set(7).wait()].map(Result::unwrap_err);
        assert_eq!(
            errors.each_ref().map(AskError::http_status),
            [503, 400],
            "{errors:?}"
        );
        Ok(())
    });
}
