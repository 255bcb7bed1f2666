//! Measures the fixed price of each library: the clean release build of a counter on tokio, and its
//! size. Also measures what each further actor adds to a release build.

use std::fs;
use std::path::Path;

use crate::programs::{PROGRAMS, Program, Shape, Types};
use crate::{measure, package};

/// Two numbers of actors. The difference of their builds leaves out the code that all actors share.
const ACTORS: [usize; 2] = [2, 10];
const MESSAGES: usize = 10;

const TOKIO: &str = r#"tokio = { version = "1", features = ["macros", "rt-multi-thread"] }"#;

/// The dependency and the counter of each library, in the order of [`PROGRAMS`].
const COUNTERS: [(&str, &str); 3] = [
    (r#"zctor = { path = "ZCTOR", features = ["tokio"] }"#, ZCTOR),
    (r#"kameo = "0.22""#, KAMEO),
    (r#"ractor = "0.16""#, RACTOR),
];

const ZCTOR: &str = r#"
use zctor::prelude::*;

#[actor]
enum Counter { Add { by: i64 }, #[reply(i64)] Get }

struct CounterState(i64);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self, by: i64) { self.0 += by }
    fn get(&self) -> i64 { self.0 }
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let counter = Counter::spawn(&system, CounterState(0));
    counter.add(5)?;
    println!("{}", counter.get().await?);
    system.shutdown().await
}
"#;

const KAMEO: &str = r#"
use kameo::prelude::*;

#[derive(Actor)]
struct Counter(i64);

#[messages]
impl Counter {
    #[message]
    fn add(&mut self, by: i64) { self.0 += by }
    #[message]
    fn get(&self) -> i64 { self.0 }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let counter = Counter::spawn(Counter(0));
    counter.tell(Add { by: 5 }).await?;
    println!("{}", counter.ask(Get).await?);
    counter.stop_gracefully().await?;
    counter.wait_for_shutdown().await;
    Ok(())
}
"#;

const RACTOR: &str = r#"
use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, call};

struct Counter;

enum Message { Add(i64), Get(RpcReplyPort<i64>) }

impl Actor for Counter {
    type Msg = Message;
    type State = i64;
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<Message>, (): ()) -> Result<i64, ActorProcessingErr> { Ok(0) }

    async fn handle(&self, _: ActorRef<Message>, message: Message, sum: &mut i64) -> Result<(), ActorProcessingErr> {
        match message {
            Message::Add(by) => *sum += by,
            Message::Get(reply) => reply.send(*sum)?,
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (counter, task) = Actor::spawn(None, Counter, ()).await?;
    counter.cast(Message::Add(5))?;
    println!("{}", call!(counter, Message::Get)?);
    counter.stop(None);
    Ok(task.await?)
}
"#;

/// Prints a row for each library.
pub fn run(folder: &Path) -> Result<(), String> {
    println!("release builds with one job; seconds of the processor\n");
    println!("| library | counter, clean | stripped, bytes | each further actor |");
    println!("|---------|---------------:|----------------:|-------------------:|");
    for (program, (library, counter)) in PROGRAMS.iter().zip(COUNTERS) {
        let folder = folder.join(program.name);
        write_package(&folder, library)?;
        measure::cargo(&folder, "fetch -q")?;
        measure::cargo(&folder, "clean -q")?;
        let clean = build(&folder, counter)?;
        let path = folder.join("target/release/program");
        let file = fs::metadata(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let further = further_actor(program, &folder)?;
        println!(
            "| {:7} | {clean:14.1} | {:15} | {further:18.2} |",
            program.name,
            file.len()
        );
    }
    Ok(())
}

fn write_package(folder: &Path, library: &str) -> Result<(), String> {
    let checkout = package::this_checkout()?;
    let rest = format!("{library}\n{TOKIO}\n\n[profile.release]\nstrip = true");
    package::write_manifest(&rest, folder, &checkout)?;
    // This lock file has the rivals, and keeps new releases of other crates from changing a figure.
    let lock = package::read(&checkout.join("benches/Cargo.lock"))?;
    package::write(&folder.join("Cargo.lock"), &lock)?;
    package::write(&folder.join("src/main.rs"), "")
}

/// Returns the processor time that one more actor adds to a build.
fn further_actor(program: &Program, folder: &Path) -> Result<f64, String> {
    let time = |actors| {
        build(
            folder,
            &(program.source)(Shape::plain(actors, MESSAGES, Types::Own)),
        )
    };
    let [few, many] = ACTORS;
    Ok((time(many)? - time(few)?) / (many - few) as f64)
}

/// Builds a program, and returns the processor time.
fn build(folder: &Path, source: &str) -> Result<f64, String> {
    package::write(&folder.join("src/main.rs"), source)?;
    measure::cargo(folder, "build -q --release --jobs 1").map(|cost| cost.processor)
}
