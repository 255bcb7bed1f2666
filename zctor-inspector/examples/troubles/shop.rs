//! The actors. Each connection asks the cache and the database, and writes to the journal.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use zctor::prelude::*;

use super::trouble::{Switch, Trouble};

/// The time of a long poll.
pub(crate) const POLL: Duration = Duration::from_secs(12);
const UPLOAD_BYTES: usize = 256 << 10;

#[actor(timeout = "1s")]
pub(crate) enum Db {
    #[reply((), error = io::Error)]
    Query,
    #[reply((), error = io::Error)]
    #[breaker(failures = 5, recovery = "2s")]
    Charge,
    /// Its timeout is too long to end the cycle with `Forget` before that is a deadlock.
    #[reply(())]
    #[timeout("5s")]
    Invalidate(CacheHandle),
}

#[actor(timeout = "1s")]
pub(crate) enum Cache {
    #[reply(())]
    Get,
    #[reply(())]
    #[timeout("5s")]
    Forget,
}

#[actor]
pub(crate) enum Journal {
    Write,
    Audit,
}

#[actor]
pub(crate) enum Uploads {
    Store,
}

/// Its drop policy is at work all the time, which is no trouble.
#[actor(mailbox = 2, overflow = drop_oldest)]
pub(crate) enum Cursor {
    Moved,
}

#[actor(timeout = "20s")]
pub(crate) enum Conn {
    #[reply(bool)]
    Request(ShopHandle),
    /// A long poll that is declared, and one that is not.
    #[reply(())]
    Poll,
    #[reply(())]
    Watch,
}

#[supervisor(max_restarts = 10, within = "5s")]
pub(crate) enum Shop {
    #[child]
    Db(Db),
    #[child(restart = transient)]
    Cache(Cache),
    #[child]
    Journal(Journal),
    #[child]
    Uploads(Uploads),
    #[child]
    Cursor(Cursor),
}

/// The state of every actor, since they differ only in their handlers.
#[derive(Clone)]
pub(crate) struct State {
    pub(crate) switch: Switch,
    /// The bytes that uploads have leaked.
    pub(crate) leaked: Arc<AtomicUsize>,
    system: System,
    started: Instant,
    shop: Option<ShopHandle>,
    uploads: Vec<Vec<u8>>,
}

impl State {
    pub(crate) fn new(system: &System) -> State {
        State {
            switch: Switch::default(),
            leaked: Arc::default(),
            system: system.unowned(),
            started: system.now(),
            shop: None,
            uploads: Vec::new(),
        }
    }

    fn child(&self, shop: &ShopHandle) -> State {
        State {
            started: self.system.now(),
            shop: Some(shop.clone()),
            ..self.clone()
        }
    }

    async fn work(&self, milliseconds: u64) {
        self.system.sleep(Duration::from_millis(milliseconds)).await;
    }
}

impl ShopChildren for State {
    fn db(&mut self, shop: &ShopHandle) -> Child<Db> {
        Db::child(self.child(shop))
    }

    fn cache(&mut self, shop: &ShopHandle) -> Child<Cache> {
        Cache::child(self.child(shop))
    }

    fn journal(&mut self, shop: &ShopHandle) -> Child<Journal> {
        Journal::child(self.child(shop))
    }

    fn uploads(&mut self, shop: &ShopHandle) -> Child<Uploads> {
        Uploads::child(self.child(shop))
    }

    fn cursor(&mut self, shop: &ShopHandle) -> Child<Cursor> {
        Cursor::child(self.child(shop))
    }
}

#[handlers]
impl DbActor for State {
    async fn query(&mut self) -> Result<(), io::Error> {
        while self.switch.is(Trouble::Hang) {
            self.work(100).await;
        }
        match self.switch.get() {
            Some(Trouble::Slow | Trouble::Impatient) => self.work(300).await,
            Some(Trouble::Errors) => return Err(io::Error::other("too many connections")),
            _ => self.work(2).await,
        }
        Ok(())
    }

    fn charge(&mut self) -> Result<(), io::Error> {
        if self.switch.is(Trouble::Breaker) {
            return Err(io::Error::other("the payment provider is down"));
        }
        Ok(())
    }

    async fn invalidate(&mut self, value: CacheHandle) {
        let _ = value.forget().await;
    }
}

#[handlers]
impl CacheActor for State {
    async fn get(&mut self) {
        let is_old = self.system.now() - self.started > Duration::from_secs(2);
        match (self.switch.get(), &self.shop) {
            (Some(Trouble::Restarts), _) if is_old => panic!("the cache is corrupt"),
            (Some(Trouble::DeadTree), _) => panic!("the cache is corrupt"),
            (Some(Trouble::Deadlock), Some(shop)) => {
                let _ = shop.db().invalidate(shop.cache()).await;
            }
            _ => {}
        }
    }

    fn forget(&mut self) {}
}

#[handlers]
impl JournalActor for State {
    fn write(&mut self) {}

    async fn audit(&mut self) {
        self.work(20).await;
    }
}

#[handlers]
impl UploadsActor for State {
    fn store(&mut self) {
        // A simulation takes only the count, so it need not have the memory.
        if cfg!(not(test)) {
            self.uploads.push(vec![1; UPLOAD_BYTES]);
        }
        self.leaked.fetch_add(UPLOAD_BYTES, Relaxed);
    }
}

#[handlers]
impl CursorActor for State {
    async fn moved(&mut self) {
        self.work(200).await;
    }
}

#[handlers]
impl ConnActor for State {
    async fn request(&mut self, value: ShopHandle) -> bool {
        assert!(
            !self.switch.is(Trouble::Panics),
            "the session has no customer"
        );
        let db = value.db();
        let _ = value.cursor().moved();
        let is_cached = value.cache().get().await.is_ok();
        let is_read = if self.switch.is(Trouble::Impatient) {
            let answer = self.system.timeout(Duration::from_millis(250), db.query());
            answer.await.is_ok()
        } else {
            db.query().await.is_ok()
        };
        is_cached && is_read && db.charge().await.is_ok() && value.journal().write().is_ok()
    }

    async fn poll(&mut self) {
        self.system.sleep(POLL).await;
    }

    async fn watch(&mut self) {
        while self.switch.is(Trouble::LongPolls) {
            self.work(500).await;
        }
    }
}
