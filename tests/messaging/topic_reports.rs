//! The log reports a subscriber that misses values, or that stops only because its handle was dropped.

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{Slow, Topic};

use crate::support::child_process;

#[actor(mailbox = 2, overflow = reject)]
enum Chart {
    Draw(u32),
    #[reply(())]
    Subscribe(Topic<u32>),
}

struct ChartState;

#[handlers]
impl ChartActor for ChartState {
    fn draw(&self, _value: u32) {}
    fn subscribe(&self, value: Topic<u32>, ctx: &mut Context<Chart>) {
        let recipient = ctx.handle().recipient(Chart::Draw);
        value.subscribe(recipient).detach();
    }
}

/// Returns the reports of a simulation, without their prefix.
fn reports_of(work: fn(&Sim)) -> Vec<String> {
    let output = child_process(|| work(&Sim::new(1))).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{stderr}");
    let reports = stderr.lines().filter_map(|it| it.split_once("`: actor "));
    reports.map(|(_, text)| text.to_owned()).collect()
}

fn subscriber(sim: &Sim, topic: &Topic<u32>, slow: Slow) -> ChartHandle {
    let chart = Chart::spawn(sim.system(), ChartState);
    let subscription = topic.subscribe_with(chart.recipient(Chart::Draw), slow);
    subscription.detach();
    chart
}

fn drop_last_handle(sim: &Sim, chart: ChartHandle) {
    drop(chart);
    sim.block_on(sim.system().sleep(std::time::Duration::from_secs(1)))
        .unwrap();
}

#[test]
fn subscriber_without_handles_is_reported_once() {
    let reports = reports_of(|sim| {
        let rates = sim.system().topic("rates").unwrap();
        for _ in 0..3 {
            drop_last_handle(sim, subscriber(sim, &rates, Slow::Drop));
            assert_eq!(rates.subscriber_count(), 0);
        }
    });
    let text = "Chart#1 has stopped because its last handle was dropped, although it was subscribed to the topic \
                \"rates\"; a subscription does not keep its actor alive, so keep a handle, or call `detach` on it";
    assert_eq!(reports, [text]);
}

#[test]
fn intended_exit_of_a_subscriber_is_not_reported() {
    let reports = reports_of(|sim| {
        let rates = Topic::new();
        let stopped = subscriber(sim, &rates, Slow::Drop);
        stopped.stop();
        drop_last_handle(sim, stopped);

        let own = Chart::spawn(sim.system(), ChartState);
        sim.block_on(own.subscribe(rates.clone())).unwrap().unwrap();
        drop_last_handle(sim, own);

        let left = Chart::spawn(sim.system(), ChartState);
        drop(rates.subscribe(left.recipient(Chart::Draw)));
        drop_last_handle(sim, left);

        let of_dropped_topic = subscriber(sim, &Topic::new(), Slow::Drop);
        drop_last_handle(sim, of_dropped_topic);

        let _kept = subscriber(sim, &rates, Slow::Drop);
        sim.block_on(sim.system().shutdown()).unwrap().unwrap();
    });
    assert_eq!(reports, [""; 0]);
}

#[test]
fn missed_values_are_reported_ever_more_rarely() {
    let reports = reports_of(|sim| {
        let rates = Topic::new();
        let charts = [Slow::Drop, Slow::Unsubscribe].map(|slow| subscriber(sim, &rates, slow));
        for value in 0..500 {
            rates.publish(value);
        }
        charts.iter().for_each(|chart| chart.stop());
    });
    let expected = [
        "Chart#1 has missed a value of",
        "Chart#2 has missed a value, and is unsubscribed from",
        "Chart#1 has missed 10 values of",
        "Chart#1 has missed 100 values of",
    ];
    let whole = |start| format!("{start} a topic of `u32`, because its mailbox is full");
    assert_eq!(reports, expected.map(whole));
}
