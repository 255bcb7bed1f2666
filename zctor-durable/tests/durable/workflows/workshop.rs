//! A worker whose jobs do as they are told, and note each attempt.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::SimNode;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

#[actor(durable, worker)]
pub enum Workshop {
    /// Sleeps for `time`, and replies with its tag.
    #[reply(u32, error = String)]
    Work {
        tag: u32,
        time: Duration,
        end: End,
    },
    #[reply(String)]
    Repeat(String, usize),
    Remind,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum End {
    Reply,
    Decline,
    Fail,
    FailIfBroken,
    /// Fails with an empty string.
    FailSilently,
    Panic,
    /// Fails like a call of an actor that has stopped.
    FailInShutdown,
    /// Ends the process, as a stack overflow would.
    Crash,
    /// Fails in so many attempts, and may name their delay.
    FailAtFirst(usize, Option<Duration>),
    /// Fails immediately on the node with this name.
    FailOn(char),
}

#[derive(Clone, Debug)]
pub struct Attempt {
    pub tag: u32,
    pub id: String,
    pub at: SystemTime,
    pub node: String,
    pub has_finished: bool,
    /// Unlike `at`, these are exact, so the times of different nodes can be compared.
    pub began: SystemTime,
    pub ended: Option<SystemTime>,
    /// The positions of the attempts that were running at its start. Nodes that were taken over are left out.
    pub beside: Vec<usize>,
    fences: Vec<i64>,
}

/// The attempts of the jobs of all nodes.
#[derive(Default)]
pub struct Site {
    pub is_broken: AtomicBool,
    attempts: Mutex<Vec<Attempt>>,
    running: AtomicUsize,
    pub most_running: AtomicUsize,
    /// Needed for [`Attempt::beside`].
    pub database: OnceLock<Database>,
}

impl Site {
    pub fn attempts(&self) -> Vec<Attempt> {
        self.attempts.lock().unwrap().clone()
    }

    pub fn attempts_of(&self, tag: u32) -> Vec<Attempt> {
        let attempts = self.attempts.lock().unwrap();
        attempts
            .iter()
            .filter(|it| it.tag == tag)
            .cloned()
            .collect()
    }

    /// Returns the most attempts that have begun within any period of this length.
    pub fn most_starts(&self, period: Duration) -> usize {
        let attempts = self.attempts();
        let from = |first: usize| {
            attempts[first..].partition_point(|it| it.began <= attempts[first].began + period)
        };
        (0..attempts.len()).map(from).max().unwrap_or(0)
    }

    pub fn tags(&self) -> Vec<u32> {
        self.attempts().iter().map(|attempt| attempt.tag).collect()
    }

    pub fn running(&self) -> usize {
        self.running.load(SeqCst)
    }
}

/// An attempt, by its position.
struct Running<'a>(&'a WorkshopState, usize);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let WorkshopState { site, node } = self.0;
        site.running.fetch_sub(1, SeqCst);
        site.attempts.lock().unwrap()[self.1].ended = Some(node.time());
    }
}

impl Running<'_> {
    async fn work(self, tag: u32, time: Duration, end: End) -> zctor::Result<Result<u32, String>> {
        let WorkshopState { site, node } = self.0;
        if matches!(end, End::FailOn(name) if node.name().starts_with(name)) {
            return Err("the node is broken".into());
        }
        node.system().sleep(time).await;
        site.attempts.lock().unwrap()[self.1].has_finished = true;
        match end {
            End::Reply | End::FailOn(_) => Ok(Ok(tag)),
            End::FailIfBroken if !site.is_broken.load(SeqCst) => Ok(Ok(tag)),
            End::FailInShutdown if !node.system().is_shutting_down() => Ok(Ok(tag)),
            End::FailAtFirst(times, _) if site.attempts_of(tag).len() > times => Ok(Ok(tag)),
            End::Decline => Ok(Err("declined".to_owned())),
            End::Fail | End::FailIfBroken | End::FailInShutdown | End::FailAtFirst(..) => {
                Err("the tool is broken".into())
            }
            End::FailSilently => Err("".into()),
            End::Panic => panic!("as ordered"),
            End::Crash => {
                node.kill();
                std::future::pending().await
            }
        }
    }
}

/// Not `Clone`, because all jobs share one state.
pub struct WorkshopState {
    pub site: Arc<Site>,
    pub node: SimNode,
}

impl WorkshopState {
    fn begin(&self, tag: u32, id: String, at: SystemTime) -> Running<'_> {
        let (site, node) = (&*self.site, self.node.name());
        let fences = |node: &str| {
            site.database
                .get()
                .map_or(Vec::new(), |it| it.live_fences(node))
        };
        let is_live = |it: &Attempt| {
            it.ended.is_none() && !it.fences.is_empty() && it.fences == fences(&it.node)
        };
        let mut attempt = Attempt {
            tag,
            id,
            at,
            node: node.to_owned(),
            has_finished: false,
            began: self.node.time(),
            ended: None,
            beside: Vec::new(),
            fences: fences(node),
        };
        let mut attempts = site.attempts.lock().unwrap();
        if is_live(&attempt) {
            attempt.beside = (0..attempts.len())
                .filter(|it| is_live(&attempts[*it]))
                .collect();
        }
        attempts.push(attempt);
        let running = site.running.fetch_add(1, SeqCst) + 1;
        site.most_running.fetch_max(running, SeqCst);
        Running(self, attempts.len() - 1)
    }
}

#[handlers]
impl WorkshopActor for WorkshopState {
    async fn work(
        &self,
        tag: u32,
        time: Duration,
        end: End,
        ctx: &mut Context<Workshop>,
    ) -> zctor::Result<Result<u32, String>> {
        if let End::FailAtFirst(_, Some(delay)) = end {
            ctx.retry_after(delay);
        }
        let running = self.begin(tag, ctx.message_id().unwrap(), ctx.time());
        running.work(tag, time, end).await
    }

    fn repeat(&self, text: String, times: usize) -> String {
        text.repeat(times)
    }

    fn remind(&self, ctx: &mut Context<Workshop>) {
        remind_later(ctx);
    }
}

/// The compiler refuses this call in a handler itself.
fn remind_later(ctx: &mut Context<Workshop>) {
    ctx.send_after(Duration::ZERO, Workshop::Remind);
}
