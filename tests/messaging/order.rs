//! Messages from one sender to one actor stay in order, and arrive once, with each kind of mailbox.

use crate::executors;
use crate::support::{rounds, within};
use std::collections::HashMap;
use std::thread;
use zctor::prelude::*;

const SENDERS: usize = 8;

/// Checks that the numbers of each sender are consecutive.
#[derive(Default)]
struct Checker {
    next: HashMap<usize, u64>,
    total: u64,
    /// The first message out of order.
    wrong: Option<(usize, u64)>,
}

impl Checker {
    fn see(&mut self, sender: usize, number: u64) {
        let next = self.next.entry(sender).or_default();
        if *next != number {
            self.wrong.get_or_insert((sender, number));
        }
        *next = number + 1;
        self.total += 1;
    }

    fn verdict(&self) -> Verdict {
        Verdict {
            total: self.total,
            wrong: self.wrong,
        }
    }
}

#[derive(Debug, PartialEq)]
struct Verdict {
    total: u64,
    wrong: Option<(usize, u64)>,
}

macro_rules! protocol {
    ($name:ident, $actor:ident, $mailbox:expr) => {
        #[actor(mailbox = $mailbox)]
        enum $name {
            Number {
                sender: usize,
                number: u64,
            },
            #[reply(Verdict)]
            Verdict,
        }

        #[handlers]
        impl $actor for Checker {
            fn number(&mut self, sender: usize, number: u64) {
                self.see(sender, number);
            }
            async fn verdict(&self) -> Verdict {
                Checker::verdict(self)
            }
        }
    };
}

protocol!(Free, FreeActor, unbounded);
protocol!(LockFree, LockFreeActor, lock_free);
protocol!(Bounded, BoundedActor, 64);
protocol!(Ring, RingActor, lock_free(64));

fn all_senders(send: impl Fn(usize, u64) + Sync, each: u64) {
    thread::scope(|scope| {
        for sender in 0..SENDERS {
            let send = &send;
            scope.spawn(move || (0..each).for_each(|number| send(sender, number)));
        }
    });
}

macro_rules! unbounded {
    ($test:ident, $name:ident) => {
        #[test]
        fn $test() {
            within(120, || {
                let system = executors::system();
                let checker = $name::spawn(&system, Checker::default());
                all_senders(
                    |sender, number| checker.number(sender, number).unwrap(),
                    rounds(100_000),
                );
                assert_eq!(checker.verdict().wait().unwrap(), all(rounds(100_000)));
                system.shutdown().wait().unwrap();
            });
        }
    };
}

macro_rules! bounded {
    ($test:ident, $name:ident, $capacity:expr, $each:expr) => {
        #[test]
        fn $test() {
            within(240, || {
                let system = executors::system();
                let builder = $name::builder(Checker::default()).mailbox($capacity);
                let checker = builder.spawn(&system).unwrap();
                all_senders(
                    |sender, number| checker.number(sender, number).wait().unwrap(),
                    $each,
                );
                assert_eq!(checker.verdict().wait().unwrap(), all($each));
                system.shutdown().wait().unwrap();
            });
        }
    };
}

/// Checks that all numbers arrived in order.
fn all(each: u64) -> Verdict {
    Verdict {
        total: SENDERS as u64 * each,
        wrong: None,
    }
}

unbounded!(unbounded_mailbox_keeps_the_order_of_each_sender, Free);
unbounded!(lock_free_mailbox_keeps_the_order_of_each_sender, LockFree);
bounded!(
    mailbox_of_64_keeps_the_order_of_each_sender,
    Bounded,
    64,
    rounds(100_000)
);
bounded!(
    mailbox_of_1_keeps_the_order_of_each_sender,
    Bounded,
    1,
    rounds(100_000) / 10
);
bounded!(
    lock_free_mailbox_of_64_keeps_the_order_of_each_sender,
    Ring,
    64,
    rounds(100_000)
);
bounded!(
    lock_free_mailbox_of_1_keeps_the_order_of_each_sender,
    Ring,
    1,
    rounds(100_000) / 10
);
bounded!(
    lock_free_mailbox_of_a_million_keeps_the_order_of_each_sender,
    Ring,
    1_000_000,
    rounds(100_000)
);
