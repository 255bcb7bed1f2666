//! The state that all connections share.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use hyper::body::Bytes;
use serde::Serialize;
use tokio::sync::{Notify, OnceCell, Semaphore};
use zctor::observe::Observe;
use zctor::observe::{Follow, Watch};
use zctor::{ActorId, Metrics, System};

use super::answer::Refusal;
use super::gzip::Gzip;
use super::leases::Leases;
use super::store_list::Stores;
use crate::model::actor::position;
use crate::model::encode::{rounded, seconds};
use crate::model::frame::FRAMES;
use crate::model::text::{NAME_BYTES, bounded};
use crate::nodes::Membership;
use crate::record::Recorder;
use crate::settings::Settings;
use crate::verdict::Verdict;

const STREAMS: usize = 8;
/// Each save that is being read keeps the frames of its moment alive.
const SAVES: usize = 2;
const SEARCHES: usize = 4;
const FOLLOW_LEASE: Duration = Duration::from_secs(60);

pub(crate) struct Server {
    pub(crate) settings: Settings,
    pub(super) system: System,
    pub(super) info: Info,
    pub(super) recorder: RefCell<Recorder>,
    pub(super) verdict: Arc<Verdict>,
    pub(super) gzip: RefCell<Gzip>,
    pub(super) ended: Cell<bool>,
    pub(super) new_frame: Notify,
    pub(super) watches: RefCell<Leases<Watching, 32>>,
    pub(super) follows: RefCell<Leases<Following, 8>>,
    /// The states of this frame: an actor is asked once, for all clients.
    pub(super) states: RefCell<BTreeMap<u64, Rc<OnceCell<Bytes>>>>,
    /// The Prometheus texts of this frame, without and with the series of actors.
    pub(super) exports: RefCell<[Option<Bytes>; 2]>,
    pub(super) cluster: Membership,
    /// The list of nodes of this frame: each is asked once, for all clients.
    pub(super) nodes: RefCell<Rc<OnceCell<Bytes>>>,
    pub(super) last_follow: Cell<u64>,
    pub(super) paused: RefCell<BTreeSet<u64>>,
    pub(super) streams: Arc<Semaphore>,
    pub(super) saves: Arc<Semaphore>,
    pub(super) searches: Semaphore,
    pub(super) stores: Stores,
    /// Admits one job at a time to the thread that looks up symbols, whose queue has no limit.
    pub(super) symbols: Arc<Semaphore>,
}

pub(super) struct Watching {
    pub(super) watch: Watch,
    pub(super) since: f64,
}

pub(super) struct Following {
    pub(super) follow: Follow,
    pub(super) protocol: String,
    pub(super) message: String,
}

#[derive(Serialize)]
pub(super) struct Info {
    api: u32,
    instance: String,
    system: String,
    started: f64,
    interval: f64,
    keeps: f64,
    metrics: &'static str,
    tracing: bool,
    controls: bool,
    show_data: bool,
}

impl Server {
    pub(crate) fn new(
        system: System,
        settings: Settings,
        cluster: Membership,
        verdict: Arc<Verdict>,
    ) -> Server {
        let recorder = Recorder::start(&system, &settings);
        verdict.publish(&recorder, settings.interval);
        let unix_time = UNIX_EPOCH.elapsed().unwrap_or_default();
        let info = Info {
            api: 1,
            instance: format!("{:x}-{:x}", unix_time.as_nanos(), std::process::id()),
            system: bounded(system.name(), NAME_BYTES),
            started: rounded(seconds(unix_time) - recorder.now()),
            interval: seconds(settings.interval),
            keeps: seconds(settings.interval * FRAMES as u32),
            metrics: match system.metrics().map(|metrics| metrics.mode) {
                None => "off",
                Some(Metrics::Exact) => "exact",
                Some(_) => "sampled",
            },
            // Any crate of the program may have switched the feature on.
            tracing: system.flows().is_some(),
            controls: settings.controls,
            show_data: settings.show_data,
        };
        Server {
            settings,
            system,
            info,
            recorder: RefCell::new(recorder),
            verdict,
            gzip: RefCell::default(),
            ended: Cell::new(false),
            new_frame: Notify::new(),
            watches: RefCell::new(Leases::new()),
            follows: RefCell::new(Leases::new()),
            states: RefCell::default(),
            exports: RefCell::default(),
            cluster,
            nodes: RefCell::default(),
            last_follow: Cell::new(0),
            paused: RefCell::default(),
            streams: Arc::new(Semaphore::new(STREAMS)),
            saves: Arc::new(Semaphore::new(SAVES)),
            searches: Semaphore::new(SEARCHES),
            stores: Stores::new(),
            symbols: Arc::new(Semaphore::new(1)),
        }
    }

    /// Takes a frame, and returns the time from its beginning until the next frame is due.
    pub(crate) fn take_frame(&self, is_last: bool) -> Duration {
        let begun = Instant::now();
        let mut recorder = self.recorder.borrow_mut();
        // A paused key that lost its row would be forgotten below, and never be resumed.
        for id in self.paused.borrow().iter() {
            recorder.pin_key(*id);
        }
        recorder.take_frame(&self.system, &self.settings);
        self.watches.borrow_mut().expire(self.settings.lease());
        self.follows.borrow_mut().expire(FOLLOW_LEASE);
        self.states.borrow_mut().clear();
        self.exports.take();
        self.gzip.take();
        self.nodes.take();
        self.paused
            .borrow_mut()
            .retain(|id| position(&recorder.actors, *id).is_some());
        self.ended.set(is_last);
        self.new_frame.notify_waiters();
        // With very many actors frames come less often, and take a fifth of a core at most.
        let pause = self.settings.interval.max(begun.elapsed() * 5);
        self.verdict.publish(&recorder, pause);
        pause
    }

    /// Returns the system, unless it has ended.
    pub(super) fn running(&self) -> Result<&System, Refusal> {
        if self.system.has_ended() {
            Err(Refusal::Ended)
        } else {
            Ok(&self.system)
        }
    }
}

/// Withdraws the verdict, and resumes the paused actors, which no client could do any more. This
/// runs even if the thread panics.
impl Drop for Server {
    fn drop(&mut self) {
        self.verdict.close();
        for id in self.paused.take() {
            self.system.resume_actor(ActorId::from_number(id));
        }
    }
}
