//! A scenario in which senders race the starts and stops of a few keys. It uses only a `System`, so
//! it runs in a simulation and on threads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::oneshot;
use zctor::HandledBy;
use zctor::prelude::*;
use zctor_keyed::KeyedActor;
use zctor_keyed::prelude::*;

use crate::support::{HANG, eventually};
use crate::{MS, SECOND};

const KEYS: u64 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Note {
    pub sender: u64,
    pub number: u64,
}

/// The record of all states and messages. It collects violations, because a panic in an actor would
/// only crash that actor.
#[derive(Clone)]
pub struct Books(Arc<Mutex<Entries>>);

#[derive(Default)]
struct Entries {
    tick: Duration,
    max_active: usize,
    states: BTreeSet<u64>,
    /// The number of the last handled note, by key and sender.
    last: BTreeMap<(u64, u64), u64>,
    handled: BTreeSet<Note>,
    accepted: Vec<Note>,
    refused: Vec<Note>,
    failed_asks: u64,
    violations: Vec<String>,
}

impl Books {
    pub fn new(max_active: usize, tick: Duration) -> Books {
        Books(Arc::new(Mutex::new(Entries {
            tick,
            max_active,
            ..Entries::default()
        })))
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap()
    }

    fn violation(&self, text: String) {
        self.lock().violations.push(text);
    }

    pub fn handled(&self) -> BTreeSet<Note> {
        self.lock().handled.clone()
    }

    pub fn open(&self, key: u64, stop_time: Duration) -> TillState {
        let mut entries = self.lock();
        if !entries.states.insert(key) {
            entries.violations.push(format!("{key} has two states"));
        }
        if entries.states.len() > entries.max_active {
            entries.violations.push(format!("{key} exceeds max_active"));
        }
        TillState {
            key,
            tick: entries.tick,
            stop_time,
            books: self.clone(),
            replies: Vec::new(),
        }
    }
}

pub struct TillState {
    key: u64,
    tick: Duration,
    stop_time: Duration,
    books: Books,
    replies: Vec<Reply<u64>>,
}

impl TillState {
    fn book(&self, note: Note) {
        let mut entries = self.books.lock();
        let last = entries.last.insert((self.key, note.sender), note.number);
        if !entries.handled.insert(note) || last >= Some(note.number) {
            entries
                .violations
                .push(format!("{note:?} follows {last:?}"));
        }
    }
}

impl Drop for TillState {
    fn drop(&mut self) {
        self.books.lock().states.remove(&self.key);
    }
}

async fn pause(system: &System, time: Duration) {
    if !time.is_zero() {
        system.sleep(time).await;
    }
}

/// The calls of the scenario, for each kind of mailbox.
pub trait Till: KeyedActor<Key = u64> + HandledBy<TillState> {
    fn handle(tills: &Keyed<Self>, key: u64) -> Handle<Self>;
    fn put(note: Note) -> Self;
    fn crash(note: Note) -> Self;
    fn ask(
        till: Handle<Self>,
        note: Note,
        is_deferred: bool,
    ) -> impl Future<Output = Result<u64, AskError>> + Send;
}

macro_rules! till {
    ($name:ident, $actor:ident, $handle:ident, $($mailbox:tt)*) => {
        #[actor(key = u64, $($mailbox)*)]
        pub enum $name {
            Put(Note),
            Crash(Note),
            /// Returns the key.
            #[reply(u64)]
            Ask(Note),
            /// Returns the key after more than the idle time.
            #[reply(u64, deferred)]
            AskSlowly(Note),
            #[internal]
            Answer,
        }

        #[handlers]
        impl $actor for TillState {
            async fn put(&mut self, note: Note, ctx: &mut Context<$name>) {
                self.book(note);
                if ctx.random().is_multiple_of(8) {
                    pause(&ctx.system(), self.tick).await;
                }
            }
            fn crash(&mut self, note: Note) -> Result<(), &'static str> {
                self.book(note);
                Err("on purpose")
            }
            fn ask(&mut self, note: Note) -> u64 {
                self.book(note);
                self.key
            }
            fn ask_slowly(&mut self, note: Note, reply: Reply<u64>, ctx: &mut Context<$name>) {
                self.book(note);
                self.replies.push(reply);
                ctx.send_after(3 * self.tick, $name::Answer);
            }
            fn answer(&mut self) {
                self.replies.remove(0).send(self.key);
            }
            async fn on_stop(&mut self, ctx: &mut Context<$name>) {
                pause(&ctx.system(), self.stop_time).await;
            }
        }

        impl Till for $name {
            fn handle(tills: &Keyed<Self>, key: u64) -> Handle<Self> {
                Handle::clone(&tills.get(key))
            }
            fn put(note: Note) -> Self {
                $name::Put(note)
            }
            fn crash(note: Note) -> Self {
                $name::Crash(note)
            }
            async fn ask(till: Handle<Self>, note: Note, is_deferred: bool) -> Result<u64, AskError> {
                let till = $handle::from(till);
                match is_deferred {
                    true => till.ask_slowly(note).await,
                    false => till.ask(note).await,
                }
            }
        }
    };
}

till!(
    Unbounded,
    UnboundedActor,
    UnboundedHandle,
    mailbox = unbounded
);
till!(Bounded, BoundedActor, BoundedHandle, mailbox = 2);

/// The events that race the senders. Each one includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// First uses, idle stops and evictions. Every ask succeeds.
    IdleStops,
    /// `stop`, `kill` and crashes. Every accepted message is still handled.
    Exits,
    /// Factories fail, which drops and counts messages.
    FailedStarts,
}

#[derive(Clone, Copy)]
pub struct Plan {
    pub trouble: Trouble,
    pub shuts_down: bool,
    /// Without idle stops, a key that waits for an eviction in vain waits forever.
    pub has_idle: bool,
    /// The unit of all pauses, and half of the idle time. With zero, threads race at full speed.
    pub tick: Duration,
    pub senders: u64,
    pub messages: u64,
}

fn tills<P: Till>(system: &System, plan: Plan) -> (Keyed<P>, Books) {
    let max_active = 1 + (system.random() % KEYS) as usize;
    let mut builder = P::keyed_builder().max_active(max_active);
    if plan.has_idle {
        builder = builder.idle(2 * plan.tick);
    }
    let books = Books::new(max_active, plan.tick);
    let (opener, clock) = (books.clone(), system.unowned());
    let open = move |key| opener.open(key, (clock.random() % 2) as u32 * plan.tick);
    let builder = builder.start_timeout(100 * HANG);
    let may_fail = plan.trouble == Trouble::FailedStarts;
    if !may_fail && system.random().is_multiple_of(2) {
        return (builder.build(system, open), books);
    }
    let clock = system.unowned();
    let one_in = if plan.tick.is_zero() { 50 } else { 5 };
    let tills = builder.build_from(system, move |key| {
        let (state, system) = (open(key), clock.clone());
        async move {
            pause(&system, (system.random() % 2) as u32 * plan.tick).await;
            match may_fail && system.random().is_multiple_of(one_in) {
                true => Err("on purpose"),
                false => Ok(state),
            }
        }
    });
    (tills, books)
}

async fn send<P: Till>(system: System, tills: Keyed<P>, books: Books, plan: Plan, sender: u64) {
    let mut kept = BTreeMap::new();
    for number in 0..plan.messages {
        let (note, key) = (Note { sender, number }, system.random() % KEYS);
        // The first sender keeps its handles, and the others let the directory forget a key.
        let till = match sender {
            0 => kept.entry(key).or_insert(P::handle(&tills, key)).clone(),
            _ => P::handle(&tills, key),
        };
        let has_exits = plan.trouble >= Trouble::Exits;
        // At full speed, the backoff after frequent crashes would take most of the time.
        let choices = if plan.tick.is_zero() { 64 } else { 16 };
        let told = match system.random() % choices {
            0 if has_exits => Some(till.tell(P::crash(note)).is_ok()),
            1 if has_exits => {
                till.stop();
                None
            }
            2 if has_exits => {
                till.kill();
                None
            }
            choice @ (3..=5 | 16..=40) => {
                match P::ask(till.clone(), note, choice == 3).await {
                    Ok(answer) if answer == key => books.lock().accepted.push(note),
                    Err(_) if plan.shuts_down && system.is_shutting_down() => {}
                    Err(_) if has_exits && choice == 3 => {}
                    Err(_) if plan.trouble == Trouble::FailedStarts => {}
                    other => books.violation(format!("{note:?} to {key} gets {other:?}")),
                }
                let mut entries = books.lock();
                entries.failed_asks += u64::from(!entries.handled.contains(&note));
                None
            }
            6..=9 => Some(till.recipient(P::put).tell(note).is_ok()),
            _ => Some(till.tell(P::put(note)).is_ok()),
        };
        match told {
            Some(true) => books.lock().accepted.push(note),
            Some(false) if till.capacity().is_none() && !system.is_shutting_down() => {
                books.violation(format!("{note:?} is refused"));
            }
            Some(false) => books.lock().refused.push(note),
            None => {}
        }
        drop(till);
        if system.is_shutting_down() {
            return;
        }
        // Pauses of about the idle time make messages meet the stops.
        let time = (system.random() % 8).saturating_sub(4) as u32 * plan.tick;
        pause(&system, time).await;
    }
}

/// Runs the scenario, and panics if a guarantee is broken.
pub async fn race<P: Till>(system: &System, plan: Plan) {
    let (tills, books) = tills::<P>(system, plan);
    // The count of dropped messages lives as long as a handle.
    let may_drop = plan.trouble == Trouble::FailedStarts;
    let keys = (0..KEYS).filter(|_| may_drop);
    let counters = Vec::from_iter(keys.map(|key| P::handle(&tills, key)));
    let senders = Vec::from_iter((0..plan.senders).map(|sender| {
        let (done, finished) = oneshot::channel();
        let sending = send(system.unowned(), tills.clone(), books.clone(), plan, sender);
        system.spawn(async move {
            sending.await;
            let _ = done.send(());
        });
        finished
    }));
    if plan.shuts_down {
        pause(
            system,
            (system.random() % plan.messages.min(40)) as u32 * MS,
        )
        .await;
        let result = system.shutdown().await;
        assert!(
            result.is_ok() || plan.trouble >= Trouble::Exits,
            "{result:?}"
        );
        let error = result
            .as_ref()
            .err()
            .and_then(|it| it.downcast_ref::<zctor::ShutdownError>());
        assert!(error.is_none_or(|it| it.killed().is_empty()), "{result:?}");
    }
    for finished in senders {
        // The end of the system drops its tasks.
        assert!(finished.await.is_ok() || plan.shuts_down);
    }
    let deadline = system.now() + HANG + 20 * SECOND;
    let has_actors = || !tills.active_keys().is_empty() || system.actor_count() > 0;
    while !plan.shuts_down && has_actors() {
        assert!(system.now() < deadline, "{:?} stay", tills.active_keys());
        for key in tills.active_keys().into_iter().filter(|_| !plan.has_idle) {
            P::handle(&tills, key).stop();
        }
        system.sleep(20 * MS).await;
    }

    let entries = books.lock();
    assert!(entries.violations.is_empty(), "{:?}", entries.violations);
    assert!(entries.states.is_empty(), "{:?} are left", entries.states);
    assert_eq!(tills.active_keys(), []);
    let is_handled = |note: &&Note| entries.handled.contains(note);
    assert_eq!(entries.refused.iter().find(is_handled), None);
    let lost = Vec::from_iter(entries.accepted.iter().filter(|note| !is_handled(note)));
    if !plan.shuts_down {
        // A failed start keeps its tells, and no key fails for as long as its timeout.
        assert!(lost.is_empty(), "{lost:?} are lost");
    }
    let dropped: u64 = counters.iter().map(Handle::dropped).sum();
    assert!(
        lost.len() as u64 <= dropped,
        "{lost:?} are lost, {dropped} counted"
    );
    if !plan.shuts_down {
        assert!(dropped <= lost.len() as u64 + entries.failed_asks);
        assert_eq!(tills.active_count(), 0);
    }
    // A key that the shutdown has refused may be counted until its last handle is dropped.
    drop((entries, counters));
    eventually("no key is counted", || tills.active_count() == 0);
}
