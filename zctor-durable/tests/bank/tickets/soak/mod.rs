//! The shop for hours, with deployments, rollbacks, kills and fail-overs, while customers order and watch.
//!
//! ```sh
//! ZCTOR_SOAK_MINUTES=120 cargo test --release -p zctor-durable --test bank -- --ignored --nocapture soak::shop
//! ```
//!
//! It fails if a seat, a charge or an answer is wrong, or if something grows without its work. The plots and
//! the samples are in `target/tmp/soak`, also while it runs. The logs are copied there when it passes or fails.

mod customers;
mod events;
mod growth;
mod indexes;
mod operator;
mod report;
mod samples;

use std::ops::Range;
use std::time::{Duration, Instant};
use std::{env, thread};

use self::customers::Customers;
use self::indexes::Histories;
use self::operator::{Action, Operator};
use self::report::Report;
use super::CANCELLED;

/// Each action begins a period, and all periods are equally long.
const PLAN: [Action; 24] = {
    use Action::{Deploy, FailOver, Freeze, Kill, Nothing, RollBack};
    [
        Nothing,
        Deploy("abc"),
        Kill("a"),
        RollBack("abc"),
        Nothing,
        FailOver,
        Deploy("bc"),
        Kill("bc"),
        Freeze("b"),
        RollBack("bc"),
        // The two halves of `growth::COMPARED` have the same actions.
        Nothing,
        Deploy("bc"),
        Kill("b"),
        FailOver,
        RollBack("bc"),
        Freeze("c"),
        Nothing,
        Deploy("bc"),
        Kill("b"),
        FailOver,
        RollBack("bc"),
        Freeze("c"),
        Deploy("abc"),
        RollBack("abc"),
    ]
};

/// A restart would hide a leak, so one process of node `a` runs through these periods.
const UNBROKEN: Range<usize> = 4..22;

/// Long enough for a 99th percentile, with 240 orders.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(30);

#[test]
#[ignore = "needs PostgreSQL and gnuplot, and takes minutes"]
fn shop_stays_exact_and_grows_only_with_its_orders() {
    let minutes = env::var("ZCTOR_SOAK_MINUTES").map_or(Ok(2), |text| text.parse::<u32>());
    let minutes = minutes.expect("ZCTOR_SOAK_MINUTES must be a whole number");
    let length = Duration::from_secs(60) * minutes / u32::try_from(PLAN.len()).unwrap();
    let mut report = Report::create();
    let mut operator = Operator::open_shop(report.folder());
    let customers = Customers::new(operator.balancer.clone());

    let mut histories = Histories::default();
    let begun = Instant::now();
    let port_of_a = operator.shop.nodes[0].port();
    let mut run = |periods: Range<usize>| {
        for period in periods {
            let (time, end) = (begun.elapsed(), Instant::now() + length);
            operator.carry_out(PLAN[period]);
            let name = format!("{:?}", PLAN[period]).replace('"', "");
            report.add_action(time, &name, begun.elapsed().saturating_sub(time));
            every_interval_until(end, || {
                let sizes = indexes::measure(&operator.shop.server);
                if UNBROKEN.contains(&period) {
                    sizes
                        .iter()
                        .for_each(|it| histories.add(begun.elapsed(), it));
                }
                let sample = samples::take(&operator.shop, &customers, &sizes);
                report.add_sample(begun.elapsed(), period, sample);
            });
            report::print_problems(&operator.shop.nodes);
            report.plot();
            operator.shop.audit_rows();
            customers.check();
        }
    };
    customers.visit_during(|| {
        run(0..UNBROKEN.start);
        customers.watch_during(port_of_a, || run(UNBROKEN));
        run(UNBROKEN.end..PLAN.len());
    });

    let grown = growth::find(report.series());
    let bloated = histories.find_bloated();
    let shop = &mut operator.shop;
    shop.orders = customers.orders();
    let paid = shop.audit();
    customers.audit(shop);
    assert_eq!(shop.server.sql(CANCELLED), "0");
    assert!(paid > shop.orders / 2, "only {paid} orders are paid");
    println!(
        "{paid} of {} orders are paid; seats, charges and answers are exact",
        shop.orders
    );
    let views = customers.complete_views();
    println!(
        "{:.1}% of the short watches have run to their end",
        100.0 * views
    );
    assert!(bloated.is_empty(), "no node rebuilds {bloated:?}");
    if minutes < growth::LEAST_MINUTES {
        println!(
            "other growth is judged only from {} minutes",
            growth::LEAST_MINUTES
        );
    } else {
        // A watch ends early only with its node.
        assert!(views > 0.95);
        assert!(grown.is_empty(), "these grow without their work: {grown:?}");
    }
}

/// Calls `sample` at least once, and for the last time at `end`.
fn every_interval_until(end: Instant, mut sample: impl FnMut()) {
    loop {
        let left = end.saturating_duration_since(Instant::now());
        thread::sleep(left.min(SAMPLE_INTERVAL));
        sample();
        if left <= SAMPLE_INTERVAL {
            return;
        }
    }
}
