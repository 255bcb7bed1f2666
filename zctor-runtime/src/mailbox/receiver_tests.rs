//! Tests of the receiving end of a mailbox, with both queues.

use super::*;
use crate::mailbox::lock_free::LockFreeQueue;
use crate::mailbox::queue::FlumeQueue;
use crate::mailbox::refused::Refused;

/// Runs each test with both queues.
macro_rules! with_both_queues {
    ($($test:ident,)*) => {
        mod flume {
            $(#[test]
            fn $test() {
                super::$test::<super::FlumeQueue<usize>>();
            })*
        }
        mod lock_free {
            $(#[test]
            fn $test() {
                super::$test::<super::LockFreeQueue<usize>>();
            })*
        }
    };
}
with_both_queues! {
    steadily_growing_queue_is_taken_without_a_yield,
    long_queue_shows_each_taken_message,
    withdrawn_message_is_not_waited_for,
    drained_messages_go_back_in_order,
    emptied_mailbox_returns_drained_and_queued_messages,
    held_messages_stay_for_the_next_inbox,
    actor_with_held_messages_goes_idle,
    high_priority_messages_are_counted,
    taken_message_frees_its_slot,
    single_message_is_counted_out_by_its_rest,
    message_behind_a_single_one_prevents_the_rest,
}

/// The two steps of a sender.
impl<Q: MailQueue<usize>> Mailbox<usize, Q> {
    fn push(&self, item: usize) -> Result<bool, Refused> {
        let entered = self.state.enter(Lane::Ordinary, self.capacity());
        entered.inspect(|_| self.queue.push(item))
    }

    fn push_high(&self, item: usize) -> Result<bool, Refused> {
        let entered = self.state.enter(Lane::High, self.capacity());
        entered.inspect(|_| self.high().push(item))
    }
}

fn take<Q: MailQueue<usize>>(inbox: &mut Inbox<'_, usize, Q>) -> Option<usize> {
    loop {
        match inbox.next() {
            Next::Item(item) => return Some(item),
            Next::Behind => {}
            Next::Nothing | Next::Closed => return None,
        }
    }
}

fn steadily_growing_queue_is_taken_without_a_yield<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    let mut sent = 0..;
    for expected in 0..1_000 {
        let burst = sent.by_ref().take(2 * FEW);
        burst.for_each(|n| drop(mailbox.push(n)));
        assert!(matches!(inbox.next(), Next::Item(item) if item == expected));
    }
}

/// One that is handled is counted out with the others that were seen.
#[test]
fn lock_free_messages_are_counted_out_together() {
    let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    (0..3).for_each(|n| drop(mailbox.push(n)));
    assert!(matches!(inbox.next(), Next::Item(0)));
    assert!(matches!(mailbox.push(3), Ok(false)), "it is at work");
    assert!(matches!(inbox.next(), Next::Item(1)));
    assert!(matches!(inbox.next(), Next::Item(2)));
    assert_eq!(mailbox.len(), 4);
    assert!(matches!(inbox.next(), Next::Item(3)));
    assert_eq!(mailbox.len(), 1, "the one in hand");
    assert!(matches!(inbox.next(), Next::Nothing));
    assert!(matches!(mailbox.push(4), Ok(true)), "it had gone idle");
}

/// Other threads see a long queue become shorter, even if it has more messages than [`Taken`] can count.
fn long_queue_shows_each_taken_message<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    (0..70_000).for_each(|n| drop(mailbox.push(n)));
    for left in (0..70_000).rev() {
        assert!(matches!(inbox.next(), Next::Item(_)));
        assert_eq!(mailbox.len_without(&taken, 0), left);
    }
    assert!(matches!(inbox.next(), Next::Nothing));
    assert_eq!(mailbox.len(), 0);
}

/// As when an actor is given up, whose task then comes back.
#[test]
fn lock_free_messages_may_be_evicted_after_the_look() {
    let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    (0..9).for_each(|n| drop(mailbox.push(n)));
    assert_eq!(take(&mut inbox), Some(0));
    mailbox.close();
    mailbox.clear(&mut drop);
    assert!(matches!(inbox.next(), Next::Behind));
    assert!(matches!(inbox.next(), Next::Closed));
}

fn single_message_is_counted_out_by_its_rest<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    for n in 0..3 {
        let mut slot = None;
        assert!(!inbox.next_single(&mut slot));
        assert!(matches!(mailbox.push(n), Ok(true)), "it was idle");
        assert!(inbox.next_single(&mut slot) && slot == Some(n));
        assert!(inbox.rest_after_single());
    }
    drop(inbox);
    assert_eq!(mailbox.len(), 0);
}

fn message_behind_a_single_one_prevents_the_rest<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    let _ = mailbox.push(0);
    assert!(inbox.next_single(&mut None));
    assert!(matches!(mailbox.push(1), Ok(false)), "it is at work");
    assert!(!inbox.rest_after_single());
    assert!(matches!(inbox.next(), Next::Item(1)));
    assert!(matches!(inbox.next(), Next::Nothing));
    let _ = mailbox.push(2);
    assert!(inbox.next_single(&mut None));
    mailbox.close();
    assert!(!inbox.rest_after_single());
    assert!(matches!(inbox.next(), Next::Closed));
}

fn withdrawn_message_is_not_waited_for<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    let _ = mailbox.push(1);
    // As it looks while a sender at a closed door is half-way.
    let _ = mailbox.state.enter(Lane::Ordinary, None);
    mailbox.close();
    assert!(matches!(inbox.next(), Next::Item(1)));
    assert!(matches!(inbox.next(), Next::Behind));
    assert!(matches!(inbox.next(), Next::Behind));
    mailbox.state.remove();
    assert!(matches!(inbox.next(), Next::Closed));
}

fn drained_messages_go_back_in_order<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    for n in 0..MANY {
        assert_eq!(mailbox.push(n).ok(), Some(n == 0));
    }
    let taken = Taken::default();
    let mut first = Inbox::new(&mailbox, &taken);
    assert_eq!((take(&mut first), take(&mut first)), (Some(0), Some(1)));
    drop(first);
    assert_eq!(mailbox.len(), MANY - 2);
    let _ = mailbox.push(MANY);
    let mut second = Inbox::new(&mailbox, &taken);
    let rest: Vec<_> = std::iter::from_fn(|| take(&mut second)).collect();
    assert_eq!(rest, (2..=MANY).collect::<Vec<_>>());
    drop(second);
    assert_eq!(mailbox.len(), 0);
}

fn emptied_mailbox_returns_drained_and_queued_messages<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(None);
    for n in 0..=MANY {
        let _ = mailbox.push(n);
    }
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    assert_eq!(take(&mut inbox), Some(0));
    drop(inbox);
    let mut rest = Vec::new();
    mailbox.empty(&mut |n| rest.push(n));
    assert_eq!(rest, (1..=MANY).collect::<Vec<_>>());
    assert!(matches!(mailbox.push(9), Err(Refused::Closed)));
}

fn hold_next<Q: MailQueue<usize>>(inbox: &mut Inbox<'_, usize, Q>) {
    let item = loop {
        match inbox.fetch(Lane::Ordinary) {
            Next::Item(item) => break item,
            Next::Behind => {}
            other => panic!("{other:?}"),
        }
    };
    inbox.hold(Lane::Ordinary, item % 2, item, |_| false);
}

/// A crash loses nothing: the next incarnation is offered what was held,
/// then what was drained, then the queue.
fn held_messages_stay_for_the_next_inbox<Q: MailQueue<usize>>() {
    for capacity in [None, Some(MANY)] {
        let mailbox = Mailbox::<_, Q>::new(capacity);
        for n in 0..MANY {
            let _ = mailbox.push(n);
        }
        let taken = Taken::default();
        let mut first = Inbox::new(&mailbox, &taken);
        (0..10).for_each(|_| hold_next(&mut first));
        assert_eq!(first.release(Lane::Ordinary, 1), Some(1));
        drop(first);
        assert_eq!(mailbox.len(), MANY - 1);
        let mut second = Inbox::new(&mailbox, &taken);
        let held = |inbox: &Inbox<'_, usize, Q>, after| {
            inbox.held_after(Lane::Ordinary, after, |item| *item)
        };
        assert_eq!(held(&second, None), Some((0, 0)));
        assert_eq!(held(&second, Some(0)), Some((3, 3)));
        assert_eq!(held(&second, Some(3)), None);
        hold_next(&mut second);
        assert_eq!(second.release(Lane::Ordinary, 1), Some(3));
        let mut rest = Vec::new();
        drop(second);
        mailbox.empty(&mut |n| rest.push(n));
        let expected: Vec<_> = [0, 2].into_iter().chain(4..MANY).collect();
        assert_eq!(rest, expected, "in the order of arrival");
        assert_eq!(mailbox.len(), 0);
    }
}

/// It does not look again and again, and is woken by the next message.
fn actor_with_held_messages_goes_idle<Q: MailQueue<usize>>() {
    for capacity in [None, Some(3)] {
        let mailbox = Mailbox::<_, Q>::new(capacity);
        let _ = mailbox.push(0);
        let _ = mailbox.push_high(1);
        let taken = Taken::default();
        let mut inbox = Inbox::new(&mailbox, &taken);
        match inbox.fetch(Lane::High) {
            Next::Item(item) => inbox.hold(Lane::High, 1, item, |_| false),
            other => panic!("{other:?}"),
        }
        hold_next(&mut inbox);
        assert!(!matches!(inbox.fetch(Lane::Ordinary), Next::Item(_)));
        assert!(matches!(inbox.fetch(Lane::Ordinary), Next::Nothing));
        assert!(inbox.rest_holding());
        assert_eq!(mailbox.len(), 2);
        assert!(matches!(mailbox.push(2), Ok(true)), "woken");
        assert!(capacity.is_none() || !inbox.rest_holding());
        hold_next(&mut inbox);
        assert!(matches!(inbox.fetch(Lane::Ordinary), Next::Nothing));
        assert!(inbox.rest_holding());
        assert!(matches!(mailbox.push_high(3), Ok(true)), "woken");
        mailbox.close();
        assert!(matches!(inbox.fetch(Lane::High), Next::Item(3)));
    }
}

fn high_priority_messages_are_counted<Q: MailQueue<usize>>() {
    for capacity in [None, Some(2)] {
        let mailbox = Mailbox::<_, Q>::new(capacity);
        let taken = Taken::default();
        let mut inbox = Inbox::new(&mailbox, &taken);
        for n in 0..4 {
            assert!(mailbox.push_high(n).is_ok());
        }
        assert!(mailbox.push(4).is_ok() && mailbox.push(5).is_ok());
        assert_eq!(mailbox.push(6).is_ok(), capacity.is_none());
        let high: Vec<_> = std::iter::from_fn(|| inbox.next_high()).collect();
        assert_eq!(high, [0, 1, 2, 3]);
        assert_eq!(take(&mut inbox), Some(4));
        drop(inbox);
        assert!(mailbox.push_high(7).is_ok());
        let mut rest = Vec::new();
        mailbox.empty(&mut |n| rest.push(n));
        assert_eq!(rest.len(), if capacity.is_none() { 3 } else { 2 });
        assert_eq!(rest[0], 7);
        assert_eq!(mailbox.len(), 0);
    }
}

fn taken_message_frees_its_slot<Q: MailQueue<usize>>() {
    let mailbox = Mailbox::<_, Q>::new(Some(2));
    let taken = Taken::default();
    let mut inbox = Inbox::new(&mailbox, &taken);
    assert!(
        matches!(mailbox.push(1), Ok(false)),
        "a new actor is scheduled already"
    );
    assert!(mailbox.push(2).is_ok());
    assert!(matches!(mailbox.push(3), Err(Refused::Full)));
    assert_eq!(take(&mut inbox), Some(1));
    assert!(mailbox.push(3).is_ok());
    assert_eq!(mailbox.evict_oldest(), Some(2));
    assert!(mailbox.push(4).is_ok());
    assert_eq!((take(&mut inbox), take(&mut inbox)), (Some(3), Some(4)));
    assert!(matches!(inbox.next(), Next::Nothing));
    assert!(inbox.rest());
    assert!(
        matches!(mailbox.push(5), Ok(true)),
        "a resting actor is woken"
    );
}
