//! A worker whose jobs do as they are told, and note each attempt.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::SimNode;
use zctor_durable::prelude::*;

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
    Panic,
    /// Fails like a call of an actor that has stopped.
    FailInShutdown,
    /// Ends the process, as a stack overflow would.
    Crash,
}

#[derive(Clone, Debug)]
pub struct Attempt {
    pub tag: u32,
    pub id: String,
    pub at: SystemTime,
    pub node: String,
    pub has_finished: bool,
}

/// The attempts of the jobs of all nodes.
#[derive(Default)]
pub struct Site {
    pub is_broken: AtomicBool,
    attempts: Mutex<Vec<Attempt>>,
    running: AtomicUsize,
    pub most_running: AtomicUsize,
}

impl Site {
    pub fn attempts(&self) -> Vec<Attempt> {
        self.attempts.lock().unwrap().clone()
    }

    pub fn tags(&self) -> Vec<u32> {
        self.attempts().iter().map(|attempt| attempt.tag).collect()
    }

    pub fn running(&self) -> usize {
        self.running.load(SeqCst)
    }
}

struct Running<'a>(&'a Site);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, SeqCst);
    }
}

/// Not `Clone`, because all jobs share one state.
pub struct WorkshopState {
    pub site: Arc<Site>,
    pub node: SimNode,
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
        let site = &*self.site;
        let attempt = Attempt {
            tag,
            id: ctx.message_id().unwrap(),
            at: ctx.time(),
            node: self.node.name().to_owned(),
            has_finished: false,
        };
        let place = {
            let mut attempts = site.attempts.lock().unwrap();
            attempts.push(attempt);
            attempts.len() - 1
        };
        let running = site.running.fetch_add(1, SeqCst) + 1;
        let _running = Running(site);
        site.most_running.fetch_max(running, SeqCst);
        ctx.system().sleep(time).await;
        site.attempts.lock().unwrap()[place].has_finished = true;
        match end {
            End::Reply => Ok(Ok(tag)),
            End::FailIfBroken if !site.is_broken.load(SeqCst) => Ok(Ok(tag)),
            End::FailInShutdown if !ctx.system().is_shutting_down() => Ok(Ok(tag)),
            End::Decline => Ok(Err("declined".to_owned())),
            End::Fail | End::FailIfBroken | End::FailInShutdown => Err("the tool is broken".into()),
            End::Panic => panic!("as ordered"),
            End::Crash => {
                self.node.kill();
                std::future::pending().await
            }
        }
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
