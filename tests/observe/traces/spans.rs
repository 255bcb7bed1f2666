//! Spans of handlers. Each test has a process of its own, since `tracing` caches the interest of
//! subscribers for the whole process.

use tracing::span::{Attributes, Id};
use tracing::{Instrument, info_span};
use tracing_subscriber::layer::{self, Layer, SubscriberExt};
use tracing_subscriber::{Registry, filter};
use zctor::Retry;
use zctor::prelude::*;
use zctor::sim::Sim;

use super::nodes::{Greeter, Items, Narrow, Node, SECOND, Worker, nodes, run, threads};
use super::span_log::{Row, SpanLog};
use crate::support::{Gate, alone, eventually};

fn simulated(test: fn(&Sim, &SpanLog)) {
    alone(5, move || test(&Sim::new(1), &SpanLog::global()));
}

fn parents(rows: &[Row]) -> Vec<usize> {
    rows.iter().map(|row| row.parent.unwrap()).collect()
}

fn indices(rows: &[Row]) -> Vec<usize> {
    rows.iter().map(|row| row.index).collect()
}

#[track_caller]
fn assert_root_with_link(row: &Row, to: &Row) {
    assert_eq!(
        (row.parent, &*row.links),
        (None, &[to.index][..]),
        "{row:?}"
    );
}

fn assert_request_is_one_trace(log: &SpanLog) {
    let system = threads();
    let all = nodes::<5>(&system);
    info_span!("request").in_scope(|| all[0].chain(all[1..].to_vec()).wait().unwrap());
    eventually("all spans are closed", || log.closed() == 6);
    let spans = log.all("Node.Chain");
    assert_eq!(parents(&spans), [0, 1, 2, 3, 4]);
    for (span, node) in spans.iter().zip(&all) {
        assert_eq!(span.fields["actor"], node.label().to_string());
        assert_eq!(span.fields["protocol"], "Node");
        assert_eq!(span.fields["variant"], "Chain");
        assert_eq!((span.fields.len(), span.events), (3, 1));
    }
}

#[test]
fn request_through_five_actors_is_one_trace() {
    alone(5, || assert_request_is_one_trace(&SpanLog::global()));
}

#[test]
fn subscriber_of_the_sender_gets_the_trace_instead_of_the_global_one() {
    alone(5, || {
        let global = SpanLog::global();
        let (log, _guard) = SpanLog::on_this_thread();
        assert_request_is_one_trace(&log);
        assert_eq!(global.most_open(), 0);
    });
}

#[test]
fn ten_thousand_messages_to_itself_nest_no_deeper() {
    alone(10, || {
        let (log, system) = (SpanLog::global(), threads());
        let [node] = nodes(&system);
        node.countdown(10_000).unwrap();
        eventually("all spans are closed", || log.closed() == 10_001);
        for pair in log.all("Node.Countdown").windows(2) {
            assert_root_with_link(&pair[1], &pair[0]);
        }
        assert_eq!(log.most_open(), 2);
    });
}

#[test]
fn endless_ping_pong_keeps_few_spans_open() {
    simulated(|sim, log| {
        let [ping, pong] = nodes(sim.system());
        ping.bounce(pong, 10_000).unwrap();
        sim.run_until_idle();
        assert_eq!((log.closed(), log.most_open()), (10_001, 33));
        let spans = log.all("Node.Bounce");
        assert!(spans.iter().all(|span| span.depth == span.index % 32 + 1));
        assert_root_with_link(&spans[32], &spans[31]);
    });
}

#[test]
fn timers_and_streams_begin_traces_and_let_the_request_close() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        run(&node, |ctx| {
            ctx.send_every(SECOND, || Node::Note);
            ctx.send_after(SECOND, Node::Countdown(0));
            ctx.set_receive_timeout(SECOND * 3 / 4, || Node::Chain(Vec::new()));
            ctx.attach(Items(2), |()| Node::Cursor(0));
            ctx.spawn(std::future::pending());
        });
        sim.advance(SECOND / 2);
        let request = log.one("Node.Run");
        assert!(request.closed);
        sim.advance(SECOND * 2);
        let timers = log.all("timer");
        for (source, name, count) in [
            (&timers[0], "Node.Note", 2),
            (&timers[1], "Node.Countdown", 1),
            (&timers[2], "Node.Chain", 2),
            // The second item replaces the first, because the message has `#[latest]`.
            (&log.one("stream"), "Node.Cursor", 1),
        ] {
            assert_root_with_link(source, &request);
            assert_eq!(source.closed, name == "Node.Countdown");
            assert_eq!(log.all(name).len(), count, "{name}");
            log.all(name)
                .iter()
                .for_each(|span| assert_root_with_link(span, source));
        }
    });
}

#[test]
fn pipes_and_blocking_work_continue_the_trace() {
    simulated(|sim, log| {
        let [node, other] = nodes(sim.system());
        run(&node, move |ctx| {
            ctx.pipe(other.chain(Vec::new()), |_| Node::Note);
            ctx.spawn_blocking(move || other.countdown(0).unwrap(), |_| Node::Cursor(0));
        });
        sim.advance(SECOND);
        for name in ["Node.Chain", "Node.Note", "Node.Countdown", "Node.Cursor"] {
            assert_eq!(log.one(name).parent, Some(log.one("Node.Run").index));
        }
        assert_eq!(log.closed(), 5);
    });
}

#[test]
fn batch_links_once_to_each_of_its_first_128_senders() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        info_span!("request").in_scope(|| (0..2).for_each(|n| node.item(n).unwrap()));
        (2..200).for_each(|n| info_span!("request").in_scope(|| node.item(n).unwrap()));
        sim.run_until_idle();
        let batch = log.one("Node.Item");
        assert_eq!((batch.parent, &*batch.fields["batch"]), (None, "200"));
        assert_eq!(batch.links, indices(&log.all("request")[..128]));
        assert_eq!(log.closed(), 200);
    });
}

#[test]
fn forwarded_ask_that_waits_for_room_keeps_its_parent() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        let narrow = Narrow::spawn(sim.system(), Greeter(None));
        let _asks = [(); 4].map(|()| node.forward(narrow.clone()).send());
        sim.advance(SECOND * 5);
        assert_eq!(
            parents(&log.all("Narrow.Slow")),
            indices(&log.all("Node.Forward"))
        );
        assert_eq!(log.closed(), 8);
    });
}

#[test]
fn each_try_of_an_instrumented_ask_is_a_child() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        let ask = node.refuse().retry(Retry::times(3)).also_when_failed();
        sim.block_on(ask.instrument(info_span!("request")))
            .unwrap()
            .unwrap_err();
        let tries = parents(&log.all("Node.Refuse"));
        assert!(tries.len() >= 3 && tries.iter().all(|parent| *parent == 0));
    });
}

#[test]
fn messages_through_pools_and_topics_are_children() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        let pool = Node::pool(sim.system(), 2, |_| Worker);
        let topic = sim.system().topic::<()>("news").unwrap();
        let _subscription = topic.subscribe(node.recipient(|()| Node::Note));
        info_span!("request").in_scope(|| {
            pool.tell(Node::Note).unwrap();
            let _ = topic.publish(());
        });
        sim.run_until_idle();
        assert_eq!(parents(&log.all("Node.Note")), [0, 0]);
    });
}

#[test]
fn latest_message_is_a_child_of_its_newest_sender() {
    simulated(|sim, log| {
        let [node] = nodes(sim.system());
        (0..3).for_each(|at| info_span!("request").in_scope(|| node.cursor(at).unwrap()));
        sim.run_until_idle();
        assert_eq!((log.one("Node.Cursor").parent, log.closed()), (Some(2), 4));
    });
}

#[test]
fn failed_handlers_mark_their_spans_and_leave_them() {
    alone(5, || {
        let log = SpanLog::global();
        let system = System::builder().workers(1).quiet().build().unwrap();
        let [panics, fails, refuses, killed, last] = nodes(&system);
        run::<()>(&panics, |_| panic!("expected"));
        run(&fails, |ctx| ctx.fail(std::fmt::Error));
        refuses.refuse().wait().unwrap_err();
        killed.sleep(SECOND * 10_000).unwrap();
        eventually("the handler begins", || log.all("Node.Sleep").len() == 1);
        killed.kill();
        eventually("all spans are closed", || log.closed() == 4);
        for span in ["Node.Run", "Node.Refuse", "Node.Sleep"]
            .map(|name| log.all(name))
            .concat()
        {
            assert_eq!(span.fields["otel.status_code"], "error", "{span:?}");
        }
        // A hook has no span, so its message would show a span that was left on the thread.
        let _greeter = Narrow::spawn(&system, Greeter(Some(last)));
        eventually("the note is handled", || log.closed() == 5);
        assert_eq!(log.one("Node.Note").parent, None);
    });
}

#[test]
fn filter_without_the_target_zctor_gets_no_spans_of_handlers() {
    alone(5, || {
        let log = SpanLog::default();
        let filter = filter::filter_fn(|metadata| metadata.target() != "zctor");
        let _guard = tracing::subscriber::set_default(log.subscriber().with(filter));
        let system = threads();
        let [first, second] = nodes(&system);
        info_span!("request").in_scope(|| first.chain(vec![second]).wait().unwrap());
        assert_eq!((log.most_open(), log.closed()), (1, 1));
    });
}

#[test]
fn subscriber_that_panics_crashes_no_actor() {
    struct Panics(Gate);

    impl Layer<Registry> for Panics {
        fn on_new_span(&self, span: &Attributes<'_>, _: &Id, _: layer::Context<'_, Registry>) {
            assert!(span.is_root(), "expected");
        }
        fn on_exit(&self, _: &Id, _: layer::Context<'_, Registry>) {
            self.0.arrive();
            panic!("expected");
        }
        fn on_close(&self, _: Id, _: layer::Context<'_, Registry>) {
            panic!("expected");
        }
    }

    alone(5, || {
        let gate = Gate::default();
        let subscriber = Registry::default().with(Panics(gate.clone()));
        tracing::subscriber::set_global_default(subscriber).unwrap();
        let system = threads();
        let [first, second] = nodes(&system);
        for _ in 0..2 {
            first.note().unwrap();
            first.chain(vec![second.clone()]).wait().unwrap();
        }
        gate.await_arrival();
    });
}
