//! [`Feed`]: what a transport has learned about the actor behind a proxy, until the proxy's relay reads it.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Mutex, OnceLock};

use zctor_executor::util::lock::lock;

use crate::cells::progress::{Marks, Progress};
use crate::cells::proxy::Proxy;

#[derive(Default)]
pub(crate) struct Feed {
    /// Set if the other node reports progress.
    news: OnceLock<Box<Mutex<News>>>,
    has_news: AtomicBool,
    /// One of the nodes leaves in order, so the route takes no more messages.
    pub(crate) is_closing: AtomicBool,
}

#[derive(Default)]
pub(crate) struct News {
    pub(crate) progress: Progress,
    pub(crate) marks: Marks,
    /// The variants of tells that the other node has refused, each with the reason.
    pub(crate) refusals: Vec<(&'static str, String)>,
}

impl News {
    pub(crate) fn add(&mut self, progress: Progress, marks: Marks) {
        self.progress = progress;
        self.marks.arrived = marks.arrived;
        self.marks.is_sealed = marks.is_sealed;
        self.marks.runs.extend(marks.runs);
    }
}

impl Feed {
    /// Returns true if the other node reports progress.
    pub(crate) fn has_progress(&self) -> bool {
        self.news.get().is_some()
    }

    /// Returns true if the actor's node has said that it leaves in order.
    pub(crate) fn is_leaving(&self) -> bool {
        let shuts_down = self
            .news
            .get()
            .is_some_and(|it| lock(it).progress.is_leaving);
        shuts_down || self.is_closing.load(Acquire)
    }

    pub(crate) fn take_news(&self) -> Option<News> {
        let mut news = lock(self.news.get().filter(|_| self.has_news.load(Acquire))?);
        self.has_news.store(false, Release);
        Some(News {
            progress: news.progress,
            marks: std::mem::take(&mut news.marks),
            refusals: std::mem::take(&mut news.refusals),
        })
    }
}

impl Proxy {
    pub(crate) fn add_news(&self, add: impl FnOnce(&mut News)) {
        let mut news = lock(self.feed.news.get_or_init(Box::default));
        add(&mut news);
        self.feed.has_news.store(true, Release);
        drop(news);
        self.wake_relay();
    }

    pub(crate) fn set_closing(&self) {
        self.feed.is_closing.store(true, Release);
        self.wake_relay();
    }

    fn wake_relay(&self) {
        if let Some(relay) = self.relay() {
            relay.core().wake();
        }
    }
}
