//! [`Plot`]: senders do random things to an actor, which may be stopped meanwhile, and the promises are checked.

use std::future::poll_fn;
use std::task::Poll;
use std::thread;

use checker::{advance, choose, coin, elapsed, note, pause, pick, saw, settle};
use zctor::prelude::*;

use crate::actors::{Answer, Boxed, Target, Targets};
use crate::ledger::{Act, Entry, Item, Outcome, check, ledger};
use crate::stage::{Clock, MS, Stage, finish};

/// A way to send a message.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Op {
    Tell,
    /// Through a recipient, which makes the message after it is counted in.
    TellMade,
    TellUrgent,
    TellAndLeave,
    Ask,
    AskAndLeave,
    AskInTime(Act),
    Crash(Act),
    CrashAsk(Act),
}

/// An action of the main thread on the first actor, or on the system.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Event {
    Nothing,
    Stop,
    Kill,
    Shutdown,
}

#[derive(Clone, Copy)]
pub struct Plot {
    pub spawn: fn(&System) -> Targets,
    pub ops: &'static [Op],
    pub events: &'static [Event],
    pub targets: u64,
    pub most_messages_of_a_sender: u64,
    /// With `Moves`, the clock also moves while the senders work.
    pub clock: Clock,
    /// An accepted message may be dropped by the mailbox's policy.
    pub drops: bool,
    /// A crash, a stop or a kill is followed by a new state.
    pub restarts: bool,
    /// The actor sends itself messages, or its counts do not outlive it.
    pub has_other_counts: bool,
}

/// Polls once or twice, and returns None if that was not enough.
async fn briefly<T>(mut future: Boxed<T>) -> Option<T> {
    poll_fn(|cx| {
        for _ in 0..=choose(2) {
            if let Poll::Ready(value) = future.as_mut().poll(cx) {
                return Poll::Ready(Some(value));
            }
            pause(60);
        }
        Poll::Ready(None)
    })
    .await
}

/// Asks with a timeout, and checks that the ask ends neither before nor after it.
async fn ask_in_time(target: &dyn Target, item: Item) -> Answer {
    let (number, limit, began) = (item.number, pick(&[2, 5, 5, 10]) * MS, elapsed());
    let mut ask = target.ask(item, Some(limit));
    let answer = poll_fn(|cx| {
        let polled = ask.as_mut().poll(cx);
        ledger(|it| _ = it.entries[number].due.get_or_insert(elapsed() + limit));
        polled
    })
    .await;
    let is_early = answer.as_ref().is_err_and(AskError::is_timeout) && elapsed() < began + limit;
    check(!is_early, "no ask times out early");
    answer
}

fn outcome_of_ask(answer: Answer, number: usize) -> Outcome {
    match answer {
        Ok(reply) => {
            check(reply == number, "an ask gets its own reply");
            Outcome::Answered
        }
        Err(error) => {
            let text = format!("{error:?}");
            saw(text.split([' ', '(']).next().unwrap());
            check(
                !matches!(error, AskError::Deadlock { .. } | AskError::NoReply { .. }),
                &text,
            );
            if error.may_have_been_handled() {
                Outcome::Failed
            } else {
                Outcome::Refused
            }
        }
    }
}

/// Sends one message, and records its outcome.
pub async fn send(target: &dyn Target, mut entry: Entry, op: Op) {
    (entry.way, entry.is_urgent) = (format!("{op:?}"), op == Op::TellUrgent);
    let item = match op {
        Op::AskInTime(act) | Op::Crash(act) | Op::CrashAsk(act) => Item::new(entry, act),
        _ => Item::new(entry, Act::Nothing),
    };
    let number = item.number;
    let told = |is_accepted: bool| {
        if is_accepted {
            Outcome::Accepted
        } else {
            Outcome::Refused
        }
    };
    let asked = |answer: Answer| outcome_of_ask(answer, number);
    let outcome = match op {
        Op::Tell | Op::Crash(_) => told(target.tell(item).await),
        Op::TellMade => told(target.tell_made(item).await),
        Op::TellUrgent => told(target.tell_urgent(item).await),
        Op::TellAndLeave => briefly(target.tell(item)).await.map_or(Outcome::Left, told),
        Op::Ask | Op::CrashAsk(_) => asked(target.ask(item, None).await),
        Op::AskAndLeave => briefly(target.ask(item, pick(&[None, Some(5 * MS)])))
            .await
            .map_or(Outcome::Left, asked),
        Op::AskInTime(_) => asked(ask_in_time(target, item).await),
    };
    note(|| format!("ends message {number}"));
    saw(&format!("{outcome:?}"));
    ledger(|it| (it.entries[number].outcome, it.entries[number].due) = (outcome, None));
}

/// Starts a sender of two messages.
pub fn send_twice(stage: &Stage, target: impl Target + 'static, sender: usize, ops: &'static [Op]) {
    stage.run_sender(async move {
        for _ in 0..2 {
            pause(200);
            send(&target, Entry::of(sender), pick(ops)).await;
        }
    });
}

impl Plot {
    pub fn run(self) {
        self.run_on(Stage::new());
    }

    pub fn run_on(self, stage: Stage) {
        let targets = (self.spawn)(&stage);
        if coin() {
            settle();
        }
        let (senders, most) = (
            2 + choose(2) as usize,
            1 + choose(self.most_messages_of_a_sender),
        );
        for sender in 0..senders {
            stage.run_sender(self.script(sender, most, targets.clone()));
        }
        let clock = (self.clock == Clock::Moves).then(|| thread::spawn(move_clock));
        let event = pick(self.events);
        pause(500);
        note(|| format!("event: {event:?}"));
        match event {
            Event::Nothing => {}
            Event::Stop => targets(0).stop_actor(),
            Event::Kill => targets(0).kill_actor(),
            Event::Shutdown => stage.shut_down(),
        }
        clock.into_iter().for_each(|clock| clock.join().unwrap());
        finish(senders, self.clock, |all| all.all_dropped());
        (0..self.targets as usize).for_each(|number| self.judge(&*targets(number), number, event));
        if event != Event::Shutdown {
            stage.shut_down();
        }
        check(
            ledger(|it| it.states.is_empty()),
            "a shutdown drops all states",
        );
    }

    async fn script(self, sender: usize, most: u64, targets: Targets) {
        for _ in 0..=choose(most) {
            if choose(most + 1) == 0 {
                pause(150);
            }
            let target = choose(self.targets) as usize;
            send(
                &*targets(target),
                Entry {
                    target,
                    ..Entry::of(sender)
                },
                pick(self.ops),
            )
            .await;
        }
    }

    fn judge(self, target: &dyn Target, number: usize, event: Event) {
        let count = |counts: &dyn Fn(&Entry) -> bool| {
            ledger(|all| all.count(|it| it.target == number && counts(it)))
        };
        let crashes = self
            .ops
            .iter()
            .any(|op| matches!(op, Op::Crash(_) | Op::CrashAsk(_)));
        let has_timeouts = self
            .ops
            .iter()
            .any(|op| matches!(op, Op::AskInTime(_) | Op::AskAndLeave));
        let may_lose = self.drops
            || (event == Event::Kill || crashes) && (!self.restarts || event == Event::Shutdown);
        let lost = count(&|it| it.outcome == Outcome::Accepted && !it.is_handled);
        check(
            lost == 0 || may_lose,
            &format!("an accepted tell is handled (event: {event:?})"),
        );
        check(
            count(&|it| it.outcome == Outcome::Refused && it.is_handled) == 0,
            "a refused message is not handled",
        );
        check(
            count(&|it| it.outcome == Outcome::Answered && !it.is_handled) == 0,
            "an answered ask was handled",
        );
        if event == Event::Nothing && !may_lose && !has_timeouts {
            check(
                count(&|it| it.outcome == Outcome::Refused) == 0,
                "a live actor refuses nothing",
            );
        }
        let stats = target.counts();
        let promise = format!("the counts add up (event: {event:?}): {stats}");
        check(stats.queued() == 0, &promise);
        if !self.has_other_counts {
            check(
                stats.handled() - stats.skipped() == count(&|it| it.is_handled),
                &promise,
            );
            check(
                (count(&|it| it.outcome != Outcome::Left)..=count(&|_| true))
                    .contains(&stats.sent()),
                &promise,
            );
            check(stats.dropped() >= lost, &promise);
        }
    }
}

fn move_clock() {
    for _ in 0..choose(5) {
        pause(300);
        advance(pick(&[2, 5, 10, 10]) * MS);
    }
}
