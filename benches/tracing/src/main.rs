//! Measures tells between two actors on one worker: unobserved, with flows, with a follow that
//! waits, and with spans. Each figure is the fastest of several rounds.

use std::time::{Duration, Instant};

use zctor::prelude::*;

const ROUNDS: u32 = 10;
const BURSTS: u32 = if cfg!(debug_assertions) { 2 } else { 200 };
const BURST: u32 = 1_000;

#[actor]
enum Sink {
    Add(u32),
    #[reply(u32)]
    Take,
}

#[actor]
enum Source {
    #[reply(Duration)]
    Round,
}

struct Sum(u32);
struct Feeder(SinkHandle);

#[handlers]
impl SinkActor for Sum {
    fn add(&mut self, value: u32) {
        self.0 += value;
    }

    fn take(&mut self) -> u32 {
        std::mem::take(&mut self.0)
    }
}

#[handlers]
impl SourceActor for Feeder {
    async fn round(&mut self) -> zctor::Result<Duration> {
        let began = Instant::now();
        for _ in 0..BURSTS {
            for _ in 0..BURST {
                self.0.add(1)?;
            }
            assert_eq!(self.0.take().await?, BURST);
        }
        Ok(began.elapsed())
    }
}

fn nanos_per_tell(source: &SourceHandle) -> zctor::Result<f64> {
    let mut fastest = Duration::MAX;
    for _ in 0..ROUNDS {
        fastest = fastest.min(source.round().wait()?);
    }
    Ok(fastest.as_secs_f64() * 1e9 / f64::from(BURSTS * BURST))
}

fn main() -> zctor::Result<()> {
    let system = System::builder().workers(1).build()?;
    let source = Source::spawn(&system, Feeder(Sink::spawn(&system, Sum(0))));
    let base = nanos_per_tell(&source)?;
    let print = |case, nanos: f64| println!("{case:22}{nanos:8.1} ns{:7.2} ×", nanos / base);
    let Some(flows) = system.flows() else {
        print("without the feature", base);
        return system.shutdown().wait();
    };
    print("unobserved", base);
    print("flows", nanos_per_tell(&source)?);
    drop(flows);
    let follow = system.follow("Sink", "Never");
    print("a follow that waits", nanos_per_tell(&source)?);
    drop(follow);
    tracing::subscriber::set_global_default(tracing_subscriber::registry())?;
    print("spans in a registry", nanos_per_tell(&source)?);
    system.shutdown().wait()
}
