//! Times the shutdown of an idle system with one actor, with 100,000 actors, and with 1,000 enums.
//!
//!     cargo run --profile no-lto --manifest-path benches/stops/Cargo.toml

use std::any::Any;
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;
use zctor::prelude::*;

const ROUNDS: usize = 15;

/// Each pair of numbers is another enum.
#[actor]
enum Sleeper<const TEN: usize, const ONE: usize> {
    Wake,
}

struct SleeperState;

#[handlers]
impl<const TEN: usize, const ONE: usize> SleeperActor<TEN, ONE> for SleeperState {
    fn wake(&mut self) {}
}

fn spawn<const TEN: usize, const ONE: usize>(system: &System) -> Box<dyn Any> {
    Box::new(Sleeper::<TEN, ONE>::spawn(system, SleeperState))
}

macro_rules! for_digits {
    ($digit:ident => $value:expr) => {
        for_digits!($digit => $value; 0 1 2 3 4 5 6 7 8 9)
    };
    ($digit:ident => $value:expr; $($each:literal)*) => {
        [$({ const $digit: usize = $each; $value }),*]
    };
}

fn one_of_each_enum(system: &System) -> Vec<Box<dyn Any>> {
    let all =
        for_digits!(A => for_digits!(B => for_digits!(C => spawn::<{ 10 * A + B }, C>(system))));
    all.into_iter().flatten().flatten().collect()
}

fn time(runtime: &Runtime, system: System, fill: fn(&System) -> Vec<Box<dyn Any>>) -> Duration {
    let _actors = fill(&system);
    // All actors have started and are idle by then.
    std::thread::sleep(Duration::from_millis(200));
    let began = Instant::now();
    runtime.block_on(system.shutdown()).unwrap();
    began.elapsed()
}

fn main() -> zctor::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    let on_tokio = System::builder()
        .on_tokio()
        .tokio_handle(runtime.handle().clone());
    type Fill = fn(&System) -> Vec<Box<dyn Any>>;
    let rows: [(&str, Fill); 3] = [
        ("one actor", |system| vec![spawn::<0, 0>(system)]),
        ("100,000 actors", |system| {
            (0..100_000).map(|_| spawn::<0, 0>(system)).collect()
        }),
        ("1,000 enums", one_of_each_enum),
    ];
    for (name, fill) in rows {
        for (executor, builder) in [
            ("own workers", System::builder()),
            ("tokio", on_tokio.clone()),
        ] {
            let mut times =
                [(); ROUNDS].map(|()| time(&runtime, builder.clone().build().unwrap(), fill));
            times.sort();
            let [least, median, most] = [0, ROUNDS / 2, ROUNDS - 1].map(|it| times[it]);
            println!("{name}, {executor}: {median:.2?} ({least:.2?} to {most:.2?})");
        }
    }
    Ok(())
}
