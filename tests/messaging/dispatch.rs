//! The way from an envelope to its handler, and from the handler's future to the reply.

use crate::executors;
use crate::support::{Gate, within};
use std::future::poll_fn;
use std::pin::pin;
use std::sync::mpsc;
use std::task::{self, Poll, Waker};
use zctor::prelude::*;

/// More messages than one generated match takes. All in the first half are configured out.
#[actor]
enum Wide {
    #[cfg(any())]
    A,
    #[cfg(any())]
    #[reply(Unknown)]
    B,
    #[cfg(test)]
    #[cfg(any())]
    C(Unknown),
    #[cfg_attr(test, cfg(any()))]
    D,
    Pass,
    #[cfg(test)]
    #[reply(u32)]
    Count,
    #[reply(u32, error = String)]
    Refuse(String),
    #[reply(u32, deferred)]
    Later,
}

struct Counter(Gate, u32);

#[handlers]
impl WideActor for Counter {
    fn pass(&mut self) {
        self.0.pass();
    }
    fn count(&mut self) -> u32 {
        self.1 += 1;
        self.1
    }
    async fn refuse(&mut self, why: String) -> Result<u32, String> {
        Err(why)
    }
    fn later(&mut self, reply: Reply<u32>) {
        reply.send(self.1);
    }
}

#[test]
fn actor_with_many_messages_answers_skips_and_counts() {
    within(60, || {
        let (system, gate) = (executors::system(), Gate::default());
        let wide = Wide::spawn(&system, Counter(gate.clone(), 0));
        wide.pass().unwrap();
        let moment = std::time::Duration::from_millis(1);
        assert!(
            wide.count()
                .timeout(moment)
                .send()
                .wait()
                .unwrap_err()
                .is_timeout()
        );
        assert!(
            wide.later()
                .timeout(moment)
                .send()
                .wait()
                .unwrap_err()
                .is_timeout()
        );
        gate.open();
        assert_eq!(wide.count().wait().unwrap(), 1);
        assert_eq!(wide.later().wait().unwrap(), 1);
        let refused = wide.refuse("no".to_owned()).wait();
        assert!(matches!(refused, Err(AskError::Failed(why)) if why == "no"));
        let stats = wide.stats();
        assert_eq!((stats.skipped(), stats.failed()), (2, 1));
        system.shutdown().wait().unwrap();
    });
}

/// Reports its drop, and then waits for the gate.
struct Lease(mpsc::Sender<()>, Gate);

impl Drop for Lease {
    fn drop(&mut self) {
        self.0.send(()).unwrap();
        self.1.pass();
    }
}

#[actor]
enum Lender {
    #[reply(())]
    Borrow(Lease),
}

struct ByHand;

#[allow(refining_impl_trait)]
impl LenderActor for ByHand {
    fn borrow(&mut self, lease: Lease, _: &mut Context<Lender>) -> impl Future<Output = ()> + Send {
        poll_fn(move |_| {
            let _held = &lease;
            Poll::Ready(())
        })
    }
}

#[test]
fn future_of_a_handler_is_dropped_before_the_reply() {
    within(60, || {
        let (system, gate) = (executors::system(), Gate::default());
        let (dropping, dropped) = mpsc::channel();
        let lender = Lender::spawn(&system, ByHand);
        let mut reply = lender.borrow(Lease(dropping, gate.clone())).send();
        dropped.recv().unwrap();
        let early = pin!(&mut reply).poll(&mut task::Context::from_waker(Waker::noop()));
        gate.open();
        assert!(early.is_pending());
        reply.wait().unwrap();
        system.shutdown().wait().unwrap();
    });
}
