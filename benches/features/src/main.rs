//! Times each feature of the manual's first part beside its twins on plain tokio and on kameo.
//!
//!     cargo run --profile no-lto --manifest-path benches/features/Cargo.toml

#![forbid(unsafe_code)]

mod batches;
mod counters;
mod keys;
mod lifecycle;
mod pipes;
mod pools;
mod routing;
mod streams;
mod timers;
mod work;

use std::process::Command;
use std::time::Duration;

use clap::Parser;
use futures_util::future::BoxFuture;

use crate::work::Case;

const LIBRARIES: [&str; 3] = ["zctor", "tokio", "kameo"];
const BYTES: [usize; 2] = [8, 1024];

type Twin = fn(Case) -> BoxFuture<'static, Duration>;

struct Feature {
    name: &'static str,
    /// The unit of `sizes`.
    of: &'static str,
    sizes: [usize; 2],
    times: usize,
    /// For each library that has the feature, and each size of a message.
    twins: &'static [[Twin; 2]],
}

macro_rules! feature {
    ($name:literal, $sizes:expr, $of:literal, $times:expr, $module:ident: $($twin:ident),+) => {
        Feature {
            name: $name,
            of: $of,
            sizes: $sizes,
            times: $times,
            twins: &[$([|it| Box::pin($module::$twin::<1>(it)), |it| Box::pin($module::$twin::<128>(it))]),+],
        }
    };
}

#[rustfmt::skip]
const FEATURES: &[Feature] = &[
    feature!("timer-fires", [1_000, 50_000], "timers", 50_000, timers: fire_zctor, fire_tokio, fire_kameo),
    feature!("timer-reset", [10, 10_000], "timers", 100_000, timers: reset_zctor, reset_tokio, reset_kameo),
    feature!("pipe", [1, 1_000], "futures", 50_000, pipes: on_zctor, on_tokio, on_kameo),
    feature!("stream", [1, 100], "streams", 100_000, streams: on_zctor, on_tokio, on_kameo),
    feature!("topic", [10, 1_000], "subscribers", 200_000, routing: topic_zctor, topic_tokio, topic_kameo),
    feature!("recipient", [1, 1_000], "actors", 200_000, routing: recipient_zctor, recipient_tokio, recipient_kameo),
    feature!("pool-next", [4, 256], "workers", 100_000, pools: next_zctor, next_tokio),
    feature!("pool-random", [4, 256], "workers", 100_000, pools: random_zctor, random_tokio),
    feature!("pool-by-key", [4, 256], "workers", 100_000, pools: by_key_zctor, by_key_tokio),
    feature!("pool-least-loaded", [4, 256], "workers", 100_000, pools: least_zctor, least_tokio, least_kameo),
    feature!("batch", [16, 1_000], "messages", 200_000, batches: on_zctor, on_tokio),
    feature!("key", [100, 50_000], "keys", 100_000, keys: on_zctor, on_tokio),
    feature!("spawn", [1, 10_000], "actors", 20_000, lifecycle: spawn_zctor, spawn_tokio, spawn_kameo),
    feature!("restart", [1, 1_000], "children", 5_000, lifecycle: restart_zctor, restart_tokio, restart_kameo),
    feature!("shutdown", [100, 20_000], "actors", 20_000, lifecycle: shutdown_zctor, shutdown_tokio, shutdown_kameo),
];

#[derive(Parser)]
struct Arguments {
    /// The features to time. The default is all.
    features: Vec<String>,
    /// The rounds in which the libraries take turns.
    #[arg(long, default_value_t = 7)]
    rounds: usize,
    /// The worker threads of tokio.
    #[arg(long, default_value_t = 2)]
    workers: usize,
    /// Makes one measurement in this process, for a profiler.
    #[arg(long, num_args = 4, value_names = ["LIBRARY", "SIZE", "BYTES", "TIMES"])]
    one: Vec<String>,
}

fn main() -> zctor::Result<()> {
    let arguments = Arguments::parse();
    let find = |name: &String| {
        let feature = FEATURES.iter().find(|it| it.name == name);
        let names = Vec::from_iter(FEATURES.iter().map(|it| it.name)).join(", ");
        feature
            .ok_or_else(|| zctor::Failure::msg(format!("no feature `{name}`; there are {names}")))
    };
    let features = match &arguments.features[..] {
        [] => FEATURES.iter().collect(),
        names => names.iter().map(find).collect::<Result<Vec<_>, _>>()?,
    };
    if let [library, size, bytes, times] = &arguments.one[..] {
        let library = LIBRARIES.iter().position(|it| it == library);
        let twins = library.and_then(|it| features[0].twins.get(it));
        let twins = twins.ok_or_else(|| zctor::Failure::msg("that library has no twin"))?;
        let (size, times) = (size.parse()?, times.parse()?);
        let twin = twins[usize::from(bytes.parse::<usize>()? > BYTES[0])];
        println!(
            "{}",
            measure(twin, Case { size, times }, arguments.workers)?
        );
        return Ok(());
    }
    println!("| feature | size | message | zctor, ns | over tokio | over kameo |");
    println!("|---|---|---:|---:|---:|---:|");
    for feature in features {
        for size in feature.sizes {
            for bytes in BYTES {
                print_row(feature, size, bytes, &arguments)?;
            }
        }
    }
    Ok(())
}

/// Returns the nanoseconds of one repetition, after a shorter run that warms up.
fn measure(twin: Twin, case: Case, workers: usize) -> zctor::Result<f64> {
    // The restarts panic on purpose. Any other panic would leave the measurement waiting.
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if panic.payload_as_str() != Some(work::ON_PURPOSE) {
            print(panic);
            std::process::exit(1);
        }
    }));
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(workers).enable_time().build()?;
    let run = |times| runtime.block_on(runtime.spawn(twin(Case { times, ..case })));
    run(case.size.max(case.times / 10))?;
    Ok(run(case.times)?.as_nanos() as f64 / case.times as f64)
}

fn print_row(
    feature: &Feature,
    size: usize,
    bytes: usize,
    arguments: &Arguments,
) -> zctor::Result<()> {
    let mut times = vec![Vec::new(); feature.twins.len()];
    for _ in 0..arguments.rounds {
        for (library, times) in LIBRARIES.iter().zip(&mut times) {
            let mut command = Command::new(std::env::current_exe()?);
            command.args([
                feature.name,
                "--workers",
                &arguments.workers.to_string(),
                "--one",
                library,
            ]);
            let output = command
                .args([size, bytes, feature.times].map(|it| it.to_string()))
                .output()?;
            if !output.status.success() {
                return Err(zctor::Failure::msg(String::from_utf8_lossy(&output.stderr)));
            }
            times.push(String::from_utf8(output.stdout)?.trim().parse::<f64>()?);
        }
    }
    let over = |library: usize| {
        let ratios = times
            .get(library)
            .map(|theirs| times[0].iter().zip(theirs).map(|(a, b)| a / b));
        ratios.map_or(String::new(), |ratios| with_spread(ratios.collect(), 2))
    };
    let (name, of, ours) = (feature.name, feature.of, with_spread(times[0].clone(), 0));
    println!(
        "| {name} | {size} {of} | {bytes} | {ours} | {} | {} |",
        over(1),
        over(2)
    );
    Ok(())
}

/// Returns the median, and in parentheses the least and the greatest value.
fn with_spread(mut values: Vec<f64>, digits: usize) -> String {
    values.sort_by(f64::total_cmp);
    let (median, least, most) = (
        values[values.len() / 2],
        values[0],
        values[values.len() - 1],
    );
    format!("{median:.digits$} ({least:.digits$}–{most:.digits$})")
}
