//! Compares a [`Line`] step by step with a model that counts milliseconds.

use std::time::Duration;

use zctor_runtime::Rate;

use super::*;

const MS: Nanos = 1_000_000;
const LANES: usize = 3;

/// The rules of a limit, for senders that collect their grants immediately.
struct Model {
    interval: u64,
    burst: u64,
    /// The content of the bucket, in milliseconds of refilling.
    credit: u64,
    waiting: [VecDeque<u32>; LANES],
    unstarted: [u64; LANES],
    /// For each lane, the lanes that were served while it could have been.
    overtaken_by: [Vec<usize>; LANES],
}

impl Model {
    fn tick(&mut self) {
        self.credit = (self.credit + 1).min(self.interval * self.burst);
    }

    fn can_admit(&self, lane: usize) -> bool {
        !self.waiting[lane].is_empty() && self.unstarted[lane] < self.burst
    }

    /// Returns the rule that is broken if exactly these senders pass now.
    fn admit(&mut self, senders: &[u32]) -> Result<(), &'static str> {
        let mut served = Vec::new();
        for sender in senders {
            let is_next = |lane: &usize| self.can_admit(*lane) && self.waiting[*lane][0] == *sender;
            let lane = (0..LANES)
                .find(is_next)
                .ok_or("the first sender of a lane with a slot passes")?;
            self.credit = self
                .credit
                .checked_sub(self.interval)
                .ok_or("a sender needs a permit")?;
            self.waiting[lane].pop_front();
            self.unstarted[lane] += 1;
            served.push(lane);
        }
        for lane in 0..LANES {
            if !self.can_admit(lane) || served.contains(&lane) {
                self.overtaken_by[lane].clear();
            } else if served.iter().any(|it| self.overtaken_by[lane].contains(it)) {
                return Err("the lanes take turns");
            } else {
                self.overtaken_by[lane].extend(&served);
            }
        }
        match self.credit >= self.interval && (0..LANES).any(|lane| self.can_admit(lane)) {
            true => Err("no sender waits beside a free permit"),
            false => Ok(()),
        }
    }
}

struct Sender {
    number: u32,
    lane: usize,
    ticket: Ticket,
}

/// The real line, which is served only after a change, and at the time that it has asked for.
struct Real {
    line: Line,
    senders: Vec<Sender>,
    alarm: Option<Nanos>,
}

impl Real {
    fn new(rate: Rate) -> Real {
        let mut line = Line::new(Bucket::new(rate));
        assert_eq!([(); LANES].map(|()| line.add_lane()), [1, 2, 3]);
        Real {
            line,
            senders: Vec::new(),
            alarm: None,
        }
    }

    fn join(&mut self, number: u32, lane: usize) {
        let mut ticket = None;
        self.line.join(lane + 1, &mut ticket);
        self.senders.push(Sender {
            number,
            lane: lane + 1,
            ticket: ticket.unwrap(),
        });
    }

    fn serve(&mut self, now: Nanos) -> usize {
        let mut woken = Vec::new();
        self.alarm = self.line.serve(now, &mut woken);
        woken.len()
    }

    fn admit(&mut self, now: Nanos) -> Vec<u32> {
        let (woken, line) = (self.serve(now), &mut self.line);
        let has_grant =
            |it: &mut Sender| !line.is_waiting(it.lane, it.ticket, &mut Waker::noop().clone());
        let granted = Vec::from_iter(self.senders.extract_if(.., has_grant));
        assert_eq!(granted.len(), woken, "only a sender with a grant is woken");
        assert!(
            granted
                .iter()
                .all(|it| self.line.collect(it.lane, it.ticket, true, now))
        );
        assert_eq!(self.serve(now), 0);
        granted.iter().map(|it| it.number).collect()
    }
}

#[test]
fn random_histories_agree_with_the_model() {
    let mut total = 0;
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        // All happens at multiples of 10 ms, because the model does not catch up after a stall of a few.
        let (interval, burst) = (10 * random.u64(1..4), random.u64(1..5));
        let mut real = Real::new(Rate::new(1, Duration::from_millis(interval)).burst(burst as u32));
        let mut model = Model {
            interval,
            burst,
            credit: interval * burst,
            waiting: Default::default(),
            unstarted: [0; LANES],
            overtaken_by: Default::default(),
        };
        let (arrivals, leaves, starts) = (random.u8(1..80), random.u8(..30), random.u8(1..90));
        for step in 0..3_000 {
            let (now, lane) = (u64::from(step) * MS, random.usize(..LANES));
            let mut compare = |real: &mut Real, model: &mut Model, is_served: bool| {
                let admitted = if is_served {
                    real.admit(now)
                } else {
                    Vec::new()
                };
                assert_eq!(model.admit(&admitted), Ok(()), "seed {seed}, at {step} ms");
                total += admitted.len();
            };
            let is_due = real.alarm.is_some_and(|alarm| alarm <= now);
            compare(&mut real, &mut model, is_due);
            if step % 10 == 0 {
                if random.u8(..100) < arrivals {
                    real.join(step, lane);
                    model.waiting[lane].push_back(step);
                    compare(&mut real, &mut model, true);
                }
                if random.u8(..100) < leaves && !real.senders.is_empty() {
                    let sender = real.senders.remove(random.usize(..real.senders.len()));
                    assert!(real.line.leave(sender.lane, sender.ticket, now).is_some());
                    model.waiting[sender.lane - 1].retain(|it| *it != sender.number);
                    compare(&mut real, &mut model, true);
                }
                if random.u8(..100) < starts && model.unstarted[lane] > 0 {
                    real.line.free_slot(lane + 1);
                    model.unstarted[lane] -= 1;
                    compare(&mut real, &mut model, true);
                }
            }
            model.tick();
        }
    }
    assert!(total > 10_000, "{total}");
}

#[test]
fn grant_that_is_not_collected_delays_the_next_only_by_the_tolerance() {
    let mut real = Real::new(Rate::new(1, Duration::from_millis(1)).burst(1));
    (0..2).for_each(|number| real.join(number, 0));
    assert_eq!((real.serve(0), real.alarm), (1, Some(TOLERANCE)));
    assert_eq!(real.serve(TOLERANCE), 1);
    // Both come for the only slot.
    let collected = real
        .senders
        .iter()
        .map(|it| real.line.collect(1, it.ticket, true, TOLERANCE));
    assert_eq!(Vec::from_iter(collected), [true, false]);
}

#[test]
fn sender_that_leaves_returns_a_fresh_grant_but_not_an_old_one() {
    for (leaves_at, is_returned) in [(MS, true), (TOLERANCE, false)] {
        let mut real = Real::new(Rate::new(1, Duration::from_secs(1)));
        real.join(0, 0);
        assert_eq!(real.serve(0), 1);
        assert!(
            real.line
                .leave(1, real.senders[0].ticket, leaves_at)
                .is_none()
        );
        assert_eq!(real.line.take(1, true, leaves_at).is_ok(), is_returned);
    }
}

#[test]
fn old_grants_are_not_returned_beside_a_fresh_one() {
    let mut real = Real::new(Rate::new(1, Duration::from_millis(10)));
    (0..10).for_each(|number| real.join(number, 0));
    (0..9).for_each(|turn| assert_eq!(real.serve(turn * 10 * MS), 1));
    for sender in Vec::from_iter(real.senders.drain(..8)) {
        assert!(real.line.leave(1, sender.ticket, 80 * MS).is_none());
        assert_eq!(real.serve(80 * MS), 0);
    }
}

#[test]
fn sender_at_a_full_mailbox_is_passed_only_after_the_tolerance() {
    for comes_back in [true, false] {
        let mut real = Real::new(Rate::new(1, Duration::from_millis(1)).burst(2));
        let (mut away, start) = (None, 1_000 * MS);
        real.line
            .pause(1, &mut away, Some(Waker::noop().clone()), 0);
        (0..2).for_each(|_| real.line.take(1, true, 0).unwrap());
        real.join(0, 0);
        assert_eq!(real.serve(0), 0);
        // The starts of handlers free slots of the lane and of the mailbox, and the later sender is polled first.
        (0..2).for_each(|_| real.line.free_slot(1));
        assert_eq!(real.serve(start), 1);
        let later = real.senders[0].ticket;
        assert!(real.line.hand_on(1, later, start).is_some());
        real.line.join(1, &mut Some(later));
        assert_eq!(
            (real.serve(start), real.alarm),
            (0, Some(start + TOLERANCE))
        );
        assert!(!comes_back || real.line.collect(1, away.unwrap(), true, start));
        let now = start + if comes_back { 0 } else { TOLERANCE };
        assert_eq!(real.serve(now), 1);
        assert!(real.line.hand_on(1, later, now).is_none());
    }
}

#[test]
fn sender_at_a_full_mailbox_keeps_the_only_slot_if_it_comes_back() {
    for comes_back in [true, false] {
        let mut real = Real::new(Rate::new(1, Duration::from_millis(1)).burst(1));
        let (mut away, start) = (None, 1_000 * MS);
        real.line
            .pause(1, &mut away, Some(Waker::noop().clone()), 0);
        real.line.take(1, true, 0).unwrap();
        real.join(0, 0);
        assert_eq!(real.serve(0), 0);
        real.line.free_slot(1);
        assert_eq!(real.serve(start), 1);
        let later = real.senders[0].ticket;
        // It finds the slot promised to the later sender.
        assert!(!comes_back || real.line.come_back(1, away.unwrap()).is_some());
        assert!(real.line.hand_on(1, later, start).is_some());
        real.line.join(1, &mut Some(later));
        assert_eq!(
            (real.serve(start), real.alarm),
            (0, Some(start + TOLERANCE))
        );
        assert!(!comes_back || real.line.collect(1, away.unwrap(), true, start));
        let now = start + TOLERANCE;
        assert_eq!(real.serve(now), usize::from(!comes_back));
        let later_one_waits = real.line.leave(1, later, now).is_some();
        assert_eq!(later_one_waits, comes_back);
    }
}

#[test]
fn sender_that_a_full_mailbox_has_rejected_causes_no_later_pause() {
    let mut real = Real::new(Rate::new(1, Duration::from_millis(1)).burst(1));
    real.line.pause(1, &mut None, None, 0);
    real.line.take(1, true, 0).unwrap();
    real.join(0, 0);
    assert_eq!(real.serve(0), 0);
    real.line.free_slot(1);
    assert_eq!(real.serve(1_000 * MS), 1);
    let later = real.senders[0].ticket;
    assert!(real.line.hand_on(1, later, 1_000 * MS).is_none());
}

#[test]
fn paused_lane_keeps_its_turn() {
    let mut real = Real::new(Rate::new(1, Duration::from_secs(1)).burst(2));
    (0..2).for_each(|_| real.line.take(3, false, 0).unwrap());
    (0..2).for_each(|number| real.join(number, 0));
    real.join(2, 1);
    real.line.pause(2, &mut None, None, 1_000 * MS);
    assert_eq!(real.admit(1_000 * MS), [0]);
    assert_eq!(real.admit(2_000 * MS), [2]);
}
