//! Tells and asks.

use zctor::events::DropReason;
use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor::{EventKind, EventKinds, ExitReason};
use zctor_cluster::ClusterError;

use super::net::{MOMENT, SECOND, simulate};
use super::store::{Shelf, Store, assert_names, end, log, lost, share, shared};

#[actor(remote, mailbox = 10_000, overflow = wait)]
enum Sink {
    Pour(String),
    #[batch(max = 100, within = "1h")]
    Drip(u8),
    #[priority(high)]
    #[reply(usize)]
    Level,
}

struct Basin(usize);

#[handlers]
impl SinkActor for Basin {
    fn pour(&mut self, text: String) {
        self.0 += text.len();
    }

    fn drip(&mut self, drops: Batch<u8>) {
        self.0 += drops.len();
    }

    fn level(&self) -> usize {
        self.0
    }
}

#[test]
fn remote_handle_has_tells_asks_errors_and_deferred_replies() {
    simulate(|_, a, b| {
        let (_, remote) = shared(b, a);
        remote.push(1)?;
        remote.recipient(Store::Push).tell(2)?;
        remote.tell(Store::Append(3))?;
        for item in [3, 2, 1] {
            assert_eq!(remote.pop().wait()?, item);
        }
        assert!(matches!(remote.pop().wait(), Err(AskError::Failed(error)) if error == "empty"));
        assert_eq!(remote.pop().wait().unwrap_err().to_string(), "empty");
        let later = remote.later().send();
        assert!(remote.resolve(Some(7)).wait()?);
        assert_eq!(later.wait()?, 7);
        let later = remote.later().send();
        remote.resolve(None).wait()?;
        assert!(matches!(later.wait(), Err(AskError::NoReply { .. })));
        Ok(())
    });
}

#[test]
fn large_and_small_messages_keep_their_order() {
    simulate(|_, a, b| {
        let (_, remote) = shared(b, a);
        let mut asks = Vec::new();
        for item in 0..300 {
            match item % 100 {
                7 => remote.blob(item, "x".repeat(700_000))?,
                8..20 => asks.push(remote.append(item).send()),
                _ => remote.push(item)?,
            }
        }
        assert_eq!(remote.items().wait()?, Vec::from_iter(0..300));
        Ok(())
    });
}

#[test]
fn tells_lost_with_a_link_are_counted_and_never_sent_again() {
    simulate(|net, a, b| {
        let ((real, remote), log) = (shared(b, a), log(a));
        let mut events = a.system().events_of(EventKinds::DROPS);
        remote.push(1)?;
        net.pass(SECOND);
        net.cut(a, b);
        remote.push(2)?;
        remote.push(3)?;
        assert!(matches!(end(&remote), ExitReason::NodeLeft(_)));
        assert_eq!((remote.dropped(), lost(&log)), (2, 2));
        let event = events.try_next().unwrap();
        assert!(matches!(
            event.kind(),
            EventKind::Dropped {
                message: "Push",
                reason: DropReason::Lost,
                count: 2,
                ..
            }
        ));
        net.heal(a, b);
        let error = remote.push(4).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Unreachable);
        assert_names(&error, &["Store#", "`b`"]);
        assert_eq!(share(&real, b, a).items().wait()?, [1]);
        Ok(())
    });
}

#[test]
fn ask_is_unreachable_only_if_it_was_never_sent() {
    simulate(|net, a, b| {
        let (_, remote) = shared(b, a);
        let sent = remote.later().send();
        net.pass(MOMENT);
        net.cut(a, b);
        // More than the link takes, so the next ask stays in the queue.
        remote.blob(0, "x".repeat(8 << 20))?;
        let queued = remote.append(1).send();
        let error = sent.wait().unwrap_err();
        assert!(matches!(error, AskError::NodeLeft { .. }), "{error}");
        assert_names(&error, &["Store#", "`b`"]);
        assert!(matches!(queued.wait(), Err(AskError::Unreachable { .. })));
        assert!(matches!(
            remote.items().wait(),
            Err(AskError::Unreachable { .. })
        ));
        Ok(())
    });
}

#[test]
fn ask_whose_time_is_over_in_the_mailbox_is_not_handled() {
    simulate(|_, a, b| {
        let (real, remote) = shared(b, a);
        remote.sleep(SECOND)?;
        // It is not polled, so the other node has only the deadline to go by.
        let late = remote.append(1).timeout(SECOND / 2).send();
        assert!(remote.items().wait()?.is_empty());
        assert!(late.wait().unwrap_err().is_timeout());
        assert_eq!(real.skipped(), 1);
        assert_eq!(remote.append(1).timeout(SECOND).wait()?, 1);
        Ok(())
    });
}

#[test]
fn ask_whose_time_is_over_on_the_way_is_not_handled() {
    simulate(|net, a, b| {
        let (_, remote) = shared(b, a);
        net.slow_down(a, b, SECOND / 2);
        let late = remote.append(1).timeout(SECOND / 4).send();
        assert!(remote.items().wait()?.is_empty());
        assert!(late.wait().unwrap_err().is_timeout());
        Ok(())
    });
}

#[test]
fn dropped_ask_is_withdrawn_on_the_other_node() {
    simulate(|net, a, b| {
        let (_, remote) = shared(b, a);
        let deferred = remote.later().send();
        remote.sleep(SECOND)?;
        let queued = remote.append(1).send();
        net.pass(MOMENT);
        drop((deferred, queued));
        assert!(!remote.resolve(Some(1)).wait()?);
        assert!(remote.items().wait()?.is_empty());
        Ok(())
    });
}

#[test]
fn full_mailbox_refuses_asks_and_reports_tells() {
    simulate(|net, a, b| {
        let real = Store::builder(Shelf::default())
            .mailbox(2)
            .spawn(b.system())?;
        let (remote, log) = (share(&real, b, a), log(a));
        remote.sleep(SECOND)?;
        net.pass(MOMENT);
        for item in 0..5 {
            remote.push(item)?;
        }
        assert!(matches!(remote.items().wait(), Err(AskError::Full { .. })));
        assert_eq!((remote.dropped(), lost(&log)), (3, 3));
        net.pass(SECOND);
        let error = remote.push(5).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Lost);
        assert_names(&error, &["@b", "3 earlier tells", "full"]);
        remote.tell(error.into_message())?;
        assert_eq!(remote.items().wait()?, [0, 1, 5]);
        Ok(())
    });
}

#[test]
fn slow_actor_does_not_hold_up_its_node() {
    simulate(|_, a, b| {
        let ((_, slow), (_, other)) = (shared(b, a), shared(b, a));
        slow.sleep(SECOND * 4)?;
        for item in 0..500 {
            slow.blob(item, "x".repeat(1_000))?;
        }
        assert_eq!(other.append(1).timeout(SECOND).wait()?, 1);
        assert_eq!(slow.items().wait()?.len(), 500);
        Ok(())
    });
}

#[test]
fn full_queue_refuses_senders_or_lets_them_wait() {
    simulate(|net, a, _| {
        let c = net.node_with("c", |config| config.queue_limit(100_000));
        a.register("sink", &Sink::spawn(a.system(), Basin(0)))?;
        let sink = c.lookup::<Sink>("sink").wait()?;
        let pour = || sink.pour("x".repeat(60_000));
        pour().try_now()?;
        pour().try_now()?;
        assert!(pour().try_now().unwrap_err().is_full());
        assert!(matches!(
            sink.level().send().wait(),
            Err(AskError::Full { .. })
        ));
        for _ in 0..8 {
            pour().wait()?;
        }
        net.pass(SECOND);
        assert_eq!(sink.level().wait()?, 600_000);
        Ok(())
    });
}

#[test]
fn batches_are_flushed_and_configured_from_another_node() {
    simulate(|net, a, b| {
        let real = Sink::spawn(b.system(), Basin(0));
        b.register("sink", &real)?;
        let sink = a.lookup::<Sink>("sink").wait()?;
        sink.drip(1).wait()?;
        net.pass(MOMENT);
        assert_eq!(real.stats().handled(), 0);
        sink.flush_drip()?;
        net.pass(MOMENT);
        assert_eq!(real.stats().handled(), 1);
        sink.configure_drip(1, SECOND * 60)?;
        sink.drip(1).wait()?;
        net.pass(MOMENT);
        assert_eq!(real.stats().handled(), 2);
        Ok(())
    });
}

#[test]
fn leave_sends_what_is_queued_and_loses_nothing() {
    simulate(|_, a, b| {
        let (real, remote) = shared(b, a);
        for item in 0..100 {
            remote.push(item)?;
        }
        a.leave().wait()?;
        assert_eq!((real.items().wait()?.len(), remote.dropped()), (100, 0));
        assert!(!remote.is_alive());
        assert!(matches!(
            a.lookup::<Store>("any").wait(),
            Err(ClusterError::Closed { .. })
        ));
        Ok(())
    });
}

#[test]
fn thawed_node_is_new_and_does_not_handle_old_messages() {
    simulate(|net, a, b| {
        let (real, remote) = shared(b, a);
        let before = a.node_of(&remote);
        net.freeze(b);
        remote.push(1)?;
        assert!(matches!(end(&remote), ExitReason::NodeLeft(_)));
        net.thaw(b);
        let again = share(&real, b, a);
        assert!(again.items().wait()?.is_empty());
        assert_ne!(a.node_of(&again).incarnation(), before.incarnation());
        Ok(())
    });
}

#[test]
fn node_that_leaves_confirms_tells_on_their_way_and_refuses_new_ones() {
    simulate(|net, a, b| {
        let ((real, to_a), (_, to_b)) = (shared(a, b), shared(b, a));
        net.slow_down(b, a, SECOND / 2);
        to_a.push(1)?;
        assert!(a.leave().timeout(MOMENT).wait().is_err());
        for remote in [&to_a, &to_b] {
            assert_eq!(
                remote.push(2).unwrap_err().reason(),
                Undelivered::Unreachable
            );
        }
        end(&to_a);
        assert_eq!((real.items().wait()?, to_a.dropped()), (vec![1], 0));
        Ok(())
    });
}

#[test]
fn leave_that_times_out_still_frees_registered_actors() {
    simulate(|net, a, b| {
        let stopped = shared(a, b).0.stopped();
        net.freeze(b);
        assert!(a.leave().timeout(MOMENT).wait().is_err());
        let waited = a.wait_for_node("c").wait();
        assert!(matches!(waited, Err(ClusterError::Closed { .. })));
        assert!(matches!(stopped.wait()?, ExitReason::Normal));
        net.thaw(b);
        Ok(())
    });
}

#[actor(remote)]
#[tag("Sink")]
enum Renamed {
    Pour(String),
    #[tag("Drip")]
    #[batch(max = 100, within = "1h")]
    Trickle(u8),
    #[reply(usize)]
    Level,
}

#[test]
fn renamed_batch_is_flushed_by_its_tag() {
    simulate(|net, a, b| {
        let real = Sink::spawn(b.system(), Basin(0));
        b.register("sink", &real)?;
        let sink = a.lookup::<Renamed>("sink").wait()?;
        sink.trickle(1)?;
        sink.flush_trickle()?;
        net.pass(MOMENT);
        assert_eq!(real.stats().handled(), 1);
        Ok(())
    });
}
