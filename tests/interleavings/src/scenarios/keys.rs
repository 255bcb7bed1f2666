//! Keyed actors, which start on demand and stop when they are idle or evicted.

use checker::{advance, coin, pause, saw, settle};
use zctor_keyed::prelude::*;

use crate::actors::{Key, State, Target, keys};
use crate::ledger::{check, ledger};
use crate::plot::Op::{Ask, Tell, TellMade};
use crate::plot::{Event, Plot, send_twice};
use crate::scenarios::Scenario;
use crate::scenarios::mailboxes::{ANY, CRASH, ENDS, NARROW, PLAIN};
use crate::stage::{Clock, MS, Stage, finish};

pub(super) const ALL: &[Scenario] = &[
    ("key", || KEY.run()),
    ("burst_key", || {
        Plot {
            ops: &[Tell, Tell, TellMade],
            most_messages_of_a_sender: 6,
            events: ENDS,
            ..KEY
        }
        .run()
    }),
    ("key_bounded", || {
        Plot {
            spawn: |system| keys(system, true, 9),
            ops: NARROW.ops,
            ..KEY
        }
        .run()
    }),
    ("key_evicted", || {
        Plot {
            spawn: |system| keys(system, coin(), 1),
            targets: 2,
            ..KEY
        }
        .run()
    }),
    ("key_crash", || {
        Plot {
            spawn: |system| keys(system, coin(), 9),
            ops: CRASH.ops,
            ..KEY
        }
        .run()
    }),
    // An idle stop would wake all senders, and so hide a lost wake-up.
    ("key_hand_over", || {
        Plot {
            spawn: |system| keys(system, true, 9),
            ops: &[Tell],
            events: &[Event::Stop],
            clock: Clock::Stands,
            ..KEY
        }
        .run()
    }),
    ("key_waits", key_waits),
];

const KEY: Plot = Plot {
    spawn: |system| keys(system, false, 9),
    clock: Clock::Moves,
    restarts: true,
    has_other_counts: true,
    events: ANY,
    ..PLAIN
};

/// `started` and `stopped` of a key race with its stop, its kill and its idle stop.
fn key_waits() {
    let stage = Stage::new();
    let keys = Key::keyed(&stage, State::new);
    let (starts, stops) = (keys.get(0), keys.get(0));
    send_twice(&stage, keys.get(0), 0, &[Tell, Ask]);
    stage.run_sender(async move {
        pause(400);
        saw(if starts.started().await.is_ok() {
            "started"
        } else {
            "not started"
        });
    });
    stage.run_sender(async move {
        pause(400);
        let stopped = stops.stopped();
        stops.stop_or_kill();
        stopped.await;
    });
    pause(400);
    advance(10 * MS);
    finish(3, Clock::Moves, |all| {
        all.all_dropped() && all.states.is_empty()
    });
    check(ledger(|all| all.all_handled()), "a key loses no message");
    settle();
    check(
        keys.active_count() == 0 && !keys.is_active(0),
        "no key stays active",
    );
    stage.shut_down();
}
