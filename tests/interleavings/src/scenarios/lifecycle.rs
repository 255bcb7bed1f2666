//! Spawns, exits and what waits for them: monitors, names, reservations and background work.

use std::pin::Pin;
use std::sync::{Arc, Unchecked};
use std::task::{self, Poll};
use std::thread;

use checker::{advance, coin, pause, pick, saw, settle};
use zctor::prelude::*;
use zctor::sending::WeakHandle;

use crate::actors::{Agent, AgentState, Deferred, Narrow, Plain, State, agent, end};
use crate::ledger::{Act, Entry, Item, Ledger, Outcome, check, ledger};
use crate::plot::Op::{Ask, AskInTime, Tell};
use crate::plot::{send, send_twice};
use crate::scenarios::Scenario;
use crate::scenarios::mailboxes::{NARROW, PLAIN, SEGMENTS};
use crate::stage::{Clock, MS, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[
    ("last_handle", last_handle),
    ("watch", watch),
    ("background", background),
    ("stream", stream),
    ("spawn", spawn),
    ("name", name),
    ("reservation", reservation),
    ("drop_system", drop_system),
];

/// Senders upgrade weak handles while the last strong one is dropped.
fn last_handle() {
    let stage = Stage::new();
    let target = (pick(&[PLAIN, NARROW, SEGMENTS]).spawn)(&stage)(0);
    let ended = target.ended();
    for sender in 0..2 {
        let upgrade = target.weak();
        stage.run_sender(async move {
            for _ in 0..2 {
                pause(150);
                match upgrade() {
                    Some(target) => send(&*target, Entry::of(sender), pick(&[Tell, Ask])).await,
                    None => saw("no upgrade"),
                }
            }
        });
    }
    stage.run_sender(ended);
    pause(300);
    drop(target);
    finish(3, Clock::Stands, |all| all.states.is_empty());
    check(
        ledger(|all| all.count(|it| it.outcome == Outcome::Refused)) == 0,
        "a handle keeps its actor alive",
    );
    check(
        ledger(|all| all.all_handled()),
        "the last handle loses nothing",
    );
    stage.shut_down();
}

/// A monitor, a link and `stopped` race with the exit.
fn watch() {
    let stage = Stage::new();
    let (watcher, linked, watched) = (agent(&stage), agent(&stage), agent(&stage));
    let (other, exit) = (watched.clone(), Item::of(0));
    watcher
        .act(Box::new(move |ctx| {
            _ = ctx.monitor(&other, |_| Agent::Put(exit))
        }))
        .unwrap();
    let other = watched.clone();
    let link = move |ctx: &mut Context<Agent>| {
        ctx.trap_exits(|_| Agent::Act(Box::new(|_| sender_is_done())));
        ctx.link(&other);
    };
    linked.act(Box::new(link)).unwrap();
    let other = watched.clone();
    stage.run_sender(async move {
        pause(200);
        drop(other.started().await);
        other.stopped().await;
        check(!other.is_alive(), "it is dead after `stopped`");
    });
    pause(200);
    end(&watched);
    finish(2, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// Timers, pipes and blocking work deliver once, and not after their cancellation.
fn background() {
    let stage = Stage::new();
    let (actor, other) = (agent(&stage), agent(&stage));
    let (piped, timed, blocking) = (Item::of(0), Item::of(1), Item::of(2));
    let deed = move |ctx: &mut Context<Agent>| {
        ctx.pipe(other.read().into_future(), |_| Agent::Put(piped));
        ctx.send_after(5 * MS, Agent::Put(timed));
        ctx.spawn_blocking(|| pause(100), |_| Agent::Put(blocking));
        let cancelled = Arc::new(Unchecked::new(false));
        let seen = Arc::clone(&cancelled);
        let fires = move |_: &mut Context<Agent>| {
            check(!*seen.lock().unwrap(), "a cancelled timer is not handled")
        };
        let timer = ctx.send_after(5 * MS, Agent::Act(Box::new(fires)));
        let cancel = move |ctx: &mut Context<Agent>| {
            saw(if ctx.cancel(timer) {
                "cancelled"
            } else {
                "fired"
            });
            *cancelled.lock().unwrap() = true;
        };
        let me = ctx.handle();
        thread::spawn(move || {
            pause(400);
            drop(me.act(Box::new(cancel)));
            sender_is_done();
        });
    };
    actor.act(Box::new(deed)).unwrap();
    pause(400);
    advance(5 * MS);
    let ends = coin();
    if ends {
        pause(200);
        actor.stop();
    }
    finish(1, Clock::Moves, Ledger::all_dropped);
    check(
        ends || ledger(|all| all.all_handled()),
        "background work delivers",
    );
    check(
        actor.stats().queued() == 0,
        &format!("nothing stays queued: {}", actor.stats()),
    );
    stage.shut_down();
}

/// Yields so many items, and takes its time for each after it has left the source.
struct Items(usize);

impl zctor::Stream for Items {
    type Item = Item;

    fn poll_next(mut self: Pin<&mut Self>, _: &mut task::Context<'_>) -> Poll<Option<Item>> {
        let item = (self.0 > 0).then(|| Item::of(0));
        self.0 = self.0.saturating_sub(1);
        pause(200);
        Poll::Ready(item)
    }
}

/// An actor is stopped while its stream is polled. It handles each item that has left the source, and exits.
fn stream() {
    let stage = Stage::new();
    let actor = agent(&stage);
    let deed = |ctx: &mut Context<Agent>| _ = ctx.attach(Items(3), Agent::Put);
    actor.act(Box::new(deed)).unwrap();
    pause(600);
    actor.stop();
    finish(0, Clock::Stands, Ledger::all_handled);
    check(
        !actor.is_alive(),
        "a stop waits for no timer after the last item",
    );
    stage.shut_down();
}

/// Actors and children are spawned while their parent or their system ends. None is left behind.
fn spawn() {
    let stage = Stage::new();
    let (parent, spawner) = (agent(&stage), stage.system.clone());
    let deed = |ctx: &mut Context<Agent>| {
        if let Ok(child) = ctx.spawn_child(Plain::child(State::new(0))) {
            drop(child.put(Item::of(0)));
        }
    };
    parent.act(Box::new(deed)).unwrap();
    let late = thread::spawn(move || {
        pause(300);
        let builder = Plain::builder(State::new(1));
        let builder = if coin() { builder.dedicated() } else { builder };
        let Ok(actor) = builder.spawn(&spawner) else {
            return saw("refused");
        };
        zctor::wait(send(&actor, Entry::of(1), Ask)).unwrap();
        actor.stopped().wait().unwrap();
    });
    pause(200);
    end(&parent);
    pause(200);
    stage.shut_down();
    late.join().unwrap();
    settle();
    check(
        ledger(|it| it.states.is_empty()) && stage.actor_count() == 0,
        "no actor outlives its system",
    );
    check(
        ledger(|all| all.all_dropped()),
        "no message outlives its system",
    );
}

/// A name is free after `stopped`, and has one owner.
fn name() {
    let stage = Stage::new();
    let named = |system: &System| {
        Agent::builder(AgentState::default())
            .name("one")
            .spawn(system)
            .ok()
    };
    let (first, other) = (named(&stage).unwrap(), stage.system.clone());
    let weak: WeakHandle<Agent> = first.downgrade();
    stage.run_sender(async move {
        pause(200);
        if let Some(found) = other.whereis::<Agent>("one") {
            saw(if found.read().await.is_ok() {
                "found"
            } else {
                "stopped"
            });
        }
        drop(weak.upgrade());
    });
    end(&first);
    first.stopped().wait().unwrap();
    let second = named(&stage);
    check(second.is_some(), "the name is free after `stopped`");
    finish(1, Clock::Stands, |_| true);
    check(
        stage.whereis::<Agent>("one").map(|it| it.id()) == second.map(|it| it.id()),
        "the name has its new owner",
    );
    stage.shut_down();
}

/// Sends race with the spawn into a reservation, or with its drop.
fn reservation() {
    let stage = Stage::new();
    let seat = Narrow::reserve(&stage);
    let (handle, is_spawned) = (seat.handle(), coin());
    (0..2).for_each(|sender| send_twice(&stage, handle.clone(), sender, &[Tell, Ask]));
    pause(300);
    if is_spawned {
        drop(seat.spawn(State::new(0)))
    } else {
        drop(seat)
    }
    finish(2, Clock::Stands, Ledger::all_dropped);
    check(
        !is_spawned || ledger(|all| all.all_handled()),
        "a reservation keeps its messages",
    );
    check(
        handle.stats().sent() == 4,
        &format!("the counts add up: {}", handle.stats()),
    );
    stage.shut_down();
}

/// The last clone of a system is dropped on any thread, while asks with timeouts wait.
fn drop_system() {
    let stage = Stage::new();
    let (deferred, holder) = (Deferred::spawn(&stage, State::new(0)), agent(&stage));
    for sender in 0..2 {
        let deferred = deferred.clone();
        thread::spawn(move || {
            for _ in 0..2 {
                pause(400);
                zctor::wait(send(
                    &deferred,
                    Entry::of(sender),
                    pick(&[Tell, AskInTime(Act::Nothing)]),
                ))
                .unwrap();
            }
            sender_is_done();
        });
    }
    let other = stage.system.clone();
    drop(holder.act(Box::new(|_| drop(other))));
    if coin() {
        end(&holder);
    }
    pause(200);
    drop(stage.system);
    finish(2, Clock::Moves, |all| {
        all.all_dropped() && all.states.is_empty()
    });
    check(
        ledger(|all| all.all_accepted_handled()),
        "an accepted tell is handled",
    );
    check(
        deferred.stats().sent() == 4,
        &format!("the counts add up: {}", deferred.stats()),
    );
}
