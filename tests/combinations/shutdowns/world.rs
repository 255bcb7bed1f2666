//! [`World`]: what the actors of one run share, and the way of a job from one actor to the next.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::Semaphore;
use zctor::pools_and_topics::{Subscription, Topic};
use zctor::{AskError, System};

use super::layout::Kind;
use super::ledger::{Feature, Ledger, Piece, What};
use super::program::{Hop, Program, Route, Trouble, Way, Work};

#[derive(Clone, Debug)]
pub struct Job {
    pub route: Route,
    pub at: usize,
    pub piece: Piece,
}

impl Job {
    pub fn hop(&self) -> Hop {
        self.route[self.at]
    }
}

/// The handle of an actor of any enum.
pub trait Peer: Send {
    fn tell(&self, job: Job) -> zctor::Result<()>;
    fn ask(&self, job: Job) -> BoxFuture<'static, Result<(), AskError>>;
    fn attach(&self, route: Route);
    fn subscribe(&self, topic: &Topic<Job>) -> Subscription;
    fn kill(&self);
}

/// Returns an actor of a node, for a key.
type Finder = Arc<dyn Fn(u8) -> Box<dyn Peer> + Send + Sync>;

#[derive(Clone, Copy)]
pub struct Times {
    pub tick: Duration,
    /// The timeout of the shutdown.
    pub limit: Duration,
}

pub struct World {
    pub system: System,
    pub program: Arc<Program>,
    pub topic: Topic<Job>,
    /// It has no permits, and is closed when the tasks may send.
    pub gate: Semaphore,
    times: Times,
    finders: Mutex<BTreeMap<usize, Finder>>,
    ledger: Mutex<Ledger>,
}

impl World {
    pub fn new(system: &System, program: Arc<Program>, times: Times) -> Arc<World> {
        Arc::new(World {
            system: system.clone(),
            program,
            topic: Topic::new(),
            gate: Semaphore::new(0),
            times,
            finders: Mutex::default(),
            ledger: Mutex::default(),
        })
    }

    pub fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap()
    }

    pub fn reach(&self, feature: Feature) {
        let is_late = self.system.is_shutting_down();
        self.ledger().reached.insert((feature, is_late));
    }

    pub fn reach_node(&self, node: usize) {
        let nodes = &self.program.layout.0;
        let kind = nodes[node].kind;
        self.reach(match nodes[node].parent.map(|it| nodes[it]) {
            Some(it) if it.kind != Kind::Supervisor => Feature::NodeOfAnActor(kind),
            Some(it) if it.parent.is_some() => Feature::NodeOfABranch(kind),
            _ => Feature::Node(kind),
        });
    }

    /// Returns true if the node had been added before.
    pub fn add<P: Peer + 'static>(
        &self,
        node: usize,
        find: impl Fn(u8) -> P + Send + Sync + 'static,
    ) -> bool {
        let finder: Finder = Arc::new(move |key| Box::new(find(key)));
        let former = self.finders.lock().unwrap().insert(node, finder);
        former.is_some()
    }

    pub fn peer(&self, node: usize, key: u8) -> Box<dyn Peer> {
        let finder = Arc::clone(&self.finders.lock().unwrap()[&node]);
        finder(key)
    }

    /// Returns the ledger as it is now, and drops the handles, which would keep the world alive through the factories.
    pub fn end(&self) -> Ledger {
        let ledger = self.ledger().clone();
        let finders = std::mem::take(&mut *self.finders.lock().unwrap());
        drop(finders);
        ledger
    }

    pub async fn wait(&self, ticks: u32) {
        let time = self.times.tick * ticks;
        if !time.is_zero() {
            self.system.sleep(time).await;
        }
    }

    /// Takes the time of a hop.
    pub async fn work(&self, hop: Hop) {
        match hop.trouble {
            Some(trouble @ Trouble::Hang) => {
                self.reach(Feature::Trouble(trouble));
                pending().await
            }
            Some(trouble @ (Trouble::Overload | Trouble::Cycle)) => {
                self.reach(Feature::Trouble(trouble));
                self.system.sleep(self.times.limit / 8).await;
            }
            Some(trouble @ Trouble::Kill) if self.system.is_shutting_down() => {
                self.reach(Feature::Trouble(trouble));
                self.peer(hop.to, hop.key).kill();
            }
            _ => self.wait(hop.ticks).await,
        }
    }

    pub fn open(&self, route: &Route, at: usize) -> Job {
        Job {
            route: Arc::clone(route),
            at,
            piece: self.ledger().open(What::Job(route[at])),
        }
    }

    /// Sends a job to the hop `at`, if the route has one. Returns a refusal only if the program returns those.
    pub async fn send(&self, route: &Route, at: usize) -> zctor::Result<()> {
        let Some(hop) = route.get(at) else {
            return Ok(());
        };
        if hop.trouble == Some(Trouble::Held) {
            self.reach(Feature::Trouble(Trouble::Held));
        }
        let job = self.open(route, at);
        let piece = job.piece;
        let (sent, is_refusal) = match hop.way {
            Way::Tell | Way::Batch => (self.peer(hop.to, hop.key).tell(job), true),
            Way::Ask => {
                let ask = self.peer(hop.to, hop.key).ask(job);
                let answer = ask.await;
                let is_refusal = matches!(answer, Err(AskError::Stopped { .. }));
                (answer.map_err(Into::into), is_refusal)
            }
            Way::Topic => {
                let receivers = self.topic.publish(job).delivered();
                self.ledger().set_receivers(piece, receivers);
                if receivers < self.program.subscribers.len() {
                    self.ledger()
                        .excuses
                        .push(format!("{hop:?}: a subscriber is gone"));
                }
                return Ok(());
            }
        };
        if let Err(error) = &sent {
            self.ledger().excuse(piece, error);
        }
        if is_refusal && self.program.returns_refusals {
            return sent;
        }
        Ok(())
    }

    /// Sends the job to its next hop. If a refusal is returned, the job stays unfinished.
    pub async fn pass_on(&self, job: &Job) -> zctor::Result<()> {
        let hop = job.hop();
        // A topic would multiply the job, and a round must take time, which blocking work does not.
        let circles = hop.trouble == Some(Trouble::Cycle)
            && hop.way != Way::Topic
            && hop.work != Work::Blocking;
        self.send(&job.route, if circles { 0 } else { job.at + 1 })
            .await?;
        self.ledger().finish(job.piece);
        self.reach(Feature::Way(hop.way));
        self.reach(Feature::Work(hop.work));
        Ok(())
    }
}
