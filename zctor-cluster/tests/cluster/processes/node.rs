//! The program of a node: it reads commands from stdin, and prints results and events.

use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, ClusterEvent, Config};

use crate::executors;
use crate::links::support::PATIENCE;

/// Begins each line for the test, since the test harness prints too.
pub const MARK: &str = "@@ ";

#[actor(remote)]
enum Store {
    Put {
        number: usize,
        text: String,
    },
    #[reply(String)]
    Echo {
        text: String,
    },
    /// The numbers of right and of wrong `Put`s.
    #[reply((usize, usize))]
    Count,
    #[reply(())]
    Hang,
}

#[derive(Default)]
struct Counts {
    right: usize,
    wrong: usize,
}

#[handlers]
impl StoreActor for Counts {
    fn put(&mut self, number: usize, text: String) {
        match number == self.right && text == text_of(number, text.len()) {
            true => self.right += 1,
            false => self.wrong += 1,
        }
    }

    fn echo(&self, text: String) -> String {
        text
    }

    fn count(&self) -> (usize, usize) {
        (self.right, self.wrong)
    }

    async fn hang(&mut self) {
        println!("{MARK}hanging");
        std::future::pending().await
    }
}

#[actor]
enum Log {
    Event(ClusterEvent),
}

struct Printer;

#[handlers]
impl LogActor for Printer {
    fn event(&mut self, event: ClusterEvent) {
        match event {
            ClusterEvent::Joined { node, .. } => {
                println!("{MARK}joined {node} {}", node.incarnation())
            }
            ClusterEvent::Left { node, reason, .. } => println!("{MARK}left {node} {reason}"),
            ClusterEvent::Lost { node, count, .. } => println!("{MARK}lost {node} {count}"),
            other => println!("{MARK}{other:?}"),
        }
    }
}

fn text_of(number: usize, length: usize) -> String {
    let mut text = format!("{number:06};").repeat(length / 7 + 1);
    text.truncate(length);
    text
}

fn variable(name: &str) -> String {
    std::env::var(format!("ZCTOR_NODE_{name}")).unwrap()
}

fn config(name: &str) -> Config {
    let config = match variable("ADDRESS") {
        #[cfg(feature = "nats")]
        url if url.starts_with("nats:") => {
            Config::new(name, zctor_cluster::link::Nats::new(url).token("test"))
        }
        address => {
            let tls = Tls::from_pem(
                variable("AUTHORITY"),
                variable("CERTIFICATE"),
                variable("KEY"),
            );
            Config::new(name, Direct::new(address).tls(tls.unwrap()))
        }
    };
    config
        .seeds(variable("SEEDS").split_whitespace())
        .failure_timeout(Duration::from_secs(variable("TIMEOUT").parse().unwrap()))
        .join_timeout(PATIENCE)
}

/// Runs a node until stdin ends, and exits, if this process was started as one.
pub fn run_if_child() {
    let Ok(name) = std::env::var("ZCTOR_NODE_NAME") else {
        return;
    };
    let system = executors::system();
    let cluster = Cluster::join(&system, config(&name))
        .wait()
        .unwrap_or_else(|error| {
            println!("{MARK}refused {error}");
            std::process::exit(1)
        });
    let log = Log::spawn(&system, Printer);
    cluster.subscribe(log.recipient(Log::Event));
    let mut store = Store::spawn(&system, Counts::default());
    cluster.register(&name, &store).unwrap();
    println!("{MARK}address {}", cluster.address());

    for line in std::io::stdin().lines().map(Result::unwrap) {
        let words: Vec<&str> = line.split(' ').collect();
        let number = |index: usize| words[index].parse().unwrap();
        let result = match words[0] {
            "use" => {
                store = cluster
                    .wait_for::<Store>(words[1])
                    .timeout(PATIENCE)
                    .wait()
                    .unwrap();
                cluster.node_of(&store).to_string()
            }
            "count" => format!("{:?}", store.count().timeout(PATIENCE).wait()),
            "hang" => format!("{:?}", store.hang().timeout(PATIENCE).wait()),
            "tell" => {
                let sent = (0..number(1)).filter(|&it| store.put(it, text_of(it, 100)).is_ok());
                sent.count().to_string()
            }
            "flood" => flood(&store, number(1), number(2)),
            "leave" => {
                cluster.leave().wait().unwrap();
                break;
            }
            other => panic!("unknown command {other}"),
        };
        println!("{MARK}result {result}");
    }
    std::process::exit(0)
}

/// Sends `count` tells and as many asks of `length` bytes, with up to eight of each on their way.
fn flood(store: &StoreHandle, count: usize, length: usize) -> String {
    let mut asks = std::collections::VecDeque::new();
    for number in 0..count {
        let text = text_of(number, length);
        store.put(number, text.clone()).unwrap();
        asks.push_back((store.echo(text.clone()).timeout(PATIENCE).send(), text));
        let stay = if number + 1 == count { 0 } else { 7 };
        for (reply, text) in asks.drain(..asks.len().saturating_sub(stay)) {
            assert!(reply.wait().unwrap() == text, "a reply differs");
        }
    }
    format!("{:?}", store.count().timeout(PATIENCE).wait())
}
