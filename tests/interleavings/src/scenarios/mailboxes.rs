//! Each kind of mailbox, with timeouts, stops and crashes.

use std::task::Waker;
use std::thread;

use checker::{choose, pause, pick, saw, settle};
use zctor::extend::remote::Inlet;
use zctor::prelude::*;

use crate::actors::{
    Batched, Deferred, Holding, Local, LocalState, Narrow, Plain, Ring, Segments, State, Ticker,
    agent, one,
};
use crate::ledger::Act::{AnswerLater, Error, NeverAnswer, Nothing, Panic};
use crate::ledger::{Entry, Item, Ledger, check, ledger};
use crate::plot::Op::{
    Ask, AskAndLeave, AskInTime, Crash, CrashAsk, Tell, TellAndLeave, TellMade, TellUrgent,
};
use crate::plot::{Event, Plot, send};
use crate::scenarios::Scenario;
use crate::stage::{Clock, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[
    ("idle", || PLAIN.run()),
    ("idle_tells", || {
        Plot {
            ops: &[Tell],
            most_messages_of_a_sender: 5,
            ..PLAIN
        }
        .run()
    }),
    ("alarm", || ALARM.run()),
    ("alarm_end", || {
        Plot {
            ops: &[AskInTime(Nothing), AskAndLeave, Tell],
            events: ENDS,
            ..ALARM
        }
        .run()
    }),
    ("bounded", || NARROW.run()),
    ("bounded_tells", || {
        Plot {
            spawn: |system| one(Narrow::spawn(system, State::new(0))),
            ops: &[Tell],
            ..PLAIN
        }
        .run()
    }),
    ("bounded_timeouts", || {
        Plot {
            ops: &[Tell, AskInTime(Nothing)],
            clock: Clock::Moves,
            ..NARROW
        }
        .run()
    }),
    ("burst", || {
        Plot {
            ops: &[Tell, Tell, TellMade],
            most_messages_of_a_sender: 6,
            events: ANY,
            ..pick(&[PLAIN, SEGMENTS, WIDE, OLDEST])
        }
        .run()
    }),
    ("segments", || SEGMENTS.run()),
    ("ring", || RING.run()),
    ("holding", || HOLDING.run()),
    ("batch", || BATCHED.run()),
    ("end", || {
        Plot {
            events: ENDS,
            ..pick(&[PLAIN, NARROW, SEGMENTS])
        }
        .run()
    }),
    ("crash", || {
        Plot {
            spawn: pick(&[PLAIN, NARROW]).spawn,
            ..CRASH
        }
        .run()
    }),
    ("local", || LOCAL.run()),
    ("hand_over", hand_over),
    ("unneeded_slot", unneeded_slot),
    ("credit", credit),
    ("queued", queued),
    ("latest", latest),
    ("flush", flush),
];

pub(super) const ENDS: &[Event] = &[Event::Stop, Event::Kill, Event::Shutdown];
pub(super) const ANY: &[Event] = &[
    Event::Nothing,
    Event::Nothing,
    Event::Stop,
    Event::Kill,
    Event::Shutdown,
];

pub(super) const PLAIN: Plot = Plot {
    spawn: |system| one(Plain::spawn(system, State::new(0))),
    ops: &[Tell, Tell, TellMade, Ask, AskAndLeave],
    events: &[Event::Nothing],
    targets: 1,
    most_messages_of_a_sender: 3,
    clock: Clock::Stands,
    drops: false,
    restarts: false,
    has_other_counts: false,
};
pub(super) const NARROW: Plot = Plot {
    spawn: |system| {
        one(Narrow::builder(State::new(0))
            .mailbox(pick(&[1, 1, 2]))
            .spawn(system)
            .unwrap())
    },
    ops: &[Tell, Tell, TellMade, TellAndLeave, Ask, AskAndLeave],
    ..PLAIN
};
const ALARM: Plot = Plot {
    spawn: |system| one(Deferred::spawn(system, State::new(0))),
    ops: &[
        AskInTime(Nothing),
        AskInTime(Nothing),
        AskInTime(AnswerLater),
        AskInTime(NeverAnswer),
        AskAndLeave,
    ],
    clock: Clock::Moves,
    ..PLAIN
};
pub(super) const SEGMENTS: Plot = Plot {
    spawn: |system| one(Segments::spawn(system, State::new(0))),
    ops: &[Tell, Tell, Tell, Ask],
    ..PLAIN
};
const RING: Plot = Plot {
    spawn: |system| one(Ring::spawn(system, State::new(0))),
    drops: true,
    events: ANY,
    ..PLAIN
};
const HOLDING: Plot = Plot {
    spawn: |system| one(Holding::spawn(system, State::new(0))),
    ops: &[Tell, Tell, TellMade, TellUrgent, Ask, AskAndLeave],
    clock: Clock::Moves,
    has_other_counts: true,
    ..RING
};
const WIDE: Plot = Plot {
    spawn: |system| {
        one(Narrow::builder(State::new(0))
            .mailbox(4)
            .spawn(system)
            .unwrap())
    },
    ..PLAIN
};
const OLDEST: Plot = Plot {
    spawn: |system| {
        one(Holding::builder(State::new(0))
            .mailbox(4)
            .spawn(system)
            .unwrap())
    },
    ..RING
};
const BATCHED: Plot = Plot {
    spawn: |system| one(Batched::spawn(system, State::new(0))),
    clock: Clock::Moves,
    events: ANY,
    ..PLAIN
};
pub(super) const CRASH: Plot = Plot {
    ops: &[
        Tell,
        Tell,
        Ask,
        Ask,
        Crash(Error),
        Crash(Panic),
        CrashAsk(Error),
        CrashAsk(Panic),
    ],
    ..PLAIN
};
const LOCAL: Plot = Plot {
    spawn: |system| one(Local::spawn_from(system, LocalState::open(0))),
    events: ANY,
    ..NARROW
};

/// Two threads take turns at the only slot of a mailbox. It has no other step, because the races here are deep.
fn hand_over() {
    let stage = Stage::on_own_workers(1, System::builder());
    let narrow = Narrow::spawn(&stage, State::new(0));
    settle();
    for (sender, messages) in [(0, 2 + choose(2)), (1, 1 + choose(2))] {
        let narrow = narrow.clone();
        thread::spawn(move || {
            (0..messages).for_each(|_| narrow.put(Item::of(sender)).wait().unwrap());
            sender_is_done();
        });
    }
    finish(2, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// A sender that is woken for a slot replaces a queued message, or has a high priority, and so leaves the slot free.
fn unneeded_slot() {
    let stage = Stage::new();
    let ticker = Ticker::spawn(&stage, State::new(0));
    for sender in 0..3 {
        let ticker = ticker.clone();
        stage.run_sender(async move {
            for turn in 0..2 {
                let item = Item::of(2 * sender + turn);
                let is_accepted = match choose(4) {
                    0 => ticker.put(item).await.is_ok(),
                    1 => ticker.recipient(Ticker::Alarm).send(item).await.is_ok(),
                    _ => ticker.price(item).await.is_ok(),
                };
                check(is_accepted, "a live actor refuses nothing");
            }
        });
    }
    finish(3, Clock::Stands, Ledger::all_dropped);
    stage.shut_down();
}

/// A transport waits for credit beside a sender. It is polled without a wake, and takes no slot.
fn credit() {
    let stage = Stage::on_own_workers(1, System::builder());
    let reserved = Narrow::reserve(&stage);
    let narrow = reserved.handle();
    narrow.put(Item::of(0)).try_now().unwrap();
    let mut credit = Box::pin(Inlet::of(narrow.actor()).credit());
    check(
        credit
            .as_mut()
            .poll(&mut std::task::Context::from_waker(Waker::noop()))
            .is_pending(),
        "the mailbox is full",
    );
    thread::spawn(move || {
        narrow.put(Item::of(1)).wait().unwrap();
        sender_is_done();
    });
    settle();
    let _actor = reserved.spawn(State::new(0));
    pause(100);
    zctor::wait(credit).unwrap();
    finish(1, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// Without a sender, a queue that was seen empty stays empty, and none is longer than what is unhandled.
fn queued() {
    let stage = Stage::new();
    let target = (pick(&[PLAIN, NARROW, SEGMENTS]).spawn)(&stage)(0);
    for _ in 0..2 {
        for _ in 0..=choose(5) {
            zctor::wait(send(&*target, Entry::of(0), Tell)).unwrap();
        }
        let mut last = u64::MAX;
        for _ in 0..6 {
            let most = ledger(|all| all.count(|it| !it.is_handled));
            let queued = target.counts().queued();
            check(
                queued <= most,
                &format!("{queued} are queued, of {most} unhandled"),
            );
            check(
                last > 0 || queued == 0,
                &format!("the empty queue has {queued} again"),
            );
            saw(if queued > 0 { "queued" } else { "empty" });
            last = queued;
            pause(20);
        }
    }
    stage.shut_down();
}

/// The last value of `#[latest]` is handled, and a later ask sees it.
fn latest() {
    let stage = Stage::new();
    let actor = agent(&stage);
    let other = actor.clone();
    stage.run_sender(async move { drop(other.read().await) });
    for value in 1..=4 {
        actor.set(value).unwrap();
        pause(40);
        if choose(3) == 0 {
            check(
                actor.read().wait().unwrap() == value,
                "an ask sees the latest value",
            );
        }
    }
    finish(1, Clock::Stands, |_| true);
    check(
        actor.stats().queued() == 0 && actor.read().wait().unwrap() == 4,
        "the last value is handled",
    );
    stage.shut_down();
}

/// A flush has the tells before it handled, without the batch's timer.
fn flush() {
    let stage = Stage::new();
    let batched = Batched::spawn(&stage, State::new(0));
    for sender in 0..2 {
        let batched = batched.clone();
        stage.run_sender(async move {
            for _ in 0..=choose(3) {
                send(&batched, Entry::of(sender), Tell).await;
                pause(100);
            }
            batched.flush_put().unwrap();
        });
    }
    finish(2, Clock::Stands, Ledger::all_dropped);
    stage.shut_down();
}
