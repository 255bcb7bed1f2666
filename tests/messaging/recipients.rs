//! `Recipient<T>` accepts a value for an actor of any protocol.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use crate::executors;
use crate::support::{Gate, eventually, within};
use zctor::Recipient;
use zctor::prelude::*;
use zctor::sending::Undelivered;

#[actor]
enum Session {
    Push(String),
    Shout(String),
    #[reply(())]
    Ping,
}

#[actor(mailbox = 2, overflow = wait)]
enum Waiting {
    Push { text: String },
    Pass,
}

#[actor(mailbox = 2, overflow = drop_oldest)]
enum Dropping {
    Push { text: String },
    Pass,
}

#[actor(mailbox = 2, overflow = drop_newest)]
enum Refusing {
    Push { text: String },
    Pass,
}

struct Screen {
    lines: Sender<String>,
    gate: Gate,
}

#[handlers]
impl SessionActor for Screen {
    fn push(&mut self, value: String) {
        let _ = self.lines.send(value);
    }
    fn shout(&mut self, value: String) {
        let _ = self.lines.send(value.to_uppercase());
    }
    fn ping(&self) {}
}

#[handlers]
impl WaitingActor for Screen {
    fn push(&mut self, text: String) {
        let _ = self.lines.send(text);
    }
    fn pass(&mut self) {
        self.gate.pass();
    }
}

#[handlers]
impl DroppingActor for Screen {
    fn push(&mut self, text: String) {
        let _ = self.lines.send(text);
    }
    fn pass(&mut self) {
        self.gate.pass();
    }
}

#[handlers]
impl RefusingActor for Screen {
    fn push(&mut self, text: String) {
        let _ = self.lines.send(text);
    }
    fn pass(&mut self) {
        self.gate.pass();
    }
}

fn screen() -> (Screen, Receiver<String>, Gate) {
    let ((lines, read), gate) = (channel(), Gate::default());
    let screen = Screen {
        lines,
        gate: gate.clone(),
    };
    (screen, read, gate)
}

#[test]
fn recipients_of_different_protocols_share_a_list() {
    within(20, || {
        let system = executors::system();
        let ((one, first, _), (two, second, _)) = (screen(), screen());
        let session = Session::spawn(&system, one);
        let waiting = Waiting::spawn(&system, two);
        let all: [Recipient<String>; 3] = [
            session.recipient(Session::Push),
            session.recipient(Session::Shout),
            waiting.recipient(|text| Waiting::Push { text }),
        ];
        for recipient in &all {
            recipient.tell("hi".to_owned()).unwrap();
        }
        assert_eq!(
            (first.recv().unwrap(), first.recv().unwrap()),
            ("hi".into(), "HI".into())
        );
        assert_eq!(second.recv().unwrap(), "hi");
        assert_eq!(all[0], all[1], "of one actor");
        assert_ne!(all[0], all[2]);
        assert_eq!(all.iter().collect::<HashSet<_>>().len(), 2);
        assert_eq!(all[0].id(), session.id());
        assert_eq!(
            format!("{:?}", all[0]),
            format!("Recipient({})", session.label())
        );
    });
}

#[test]
fn recipient_keeps_its_actor_alive_and_weak_recipient_does_not() {
    within(20, || {
        let system = executors::system();
        let (one, lines, _) = screen();
        let session = Session::spawn(&system, one);
        let stopped = session.stopped();
        let recipient = session.recipient(Session::Push);
        drop(session);
        let weak = recipient.downgrade();
        let again = weak.upgrade().unwrap();
        assert_eq!(again, recipient);
        drop(recipient);
        again.tell("alive".to_owned()).unwrap();
        assert_eq!(lines.recv().unwrap(), "alive");
        let copy = again.clone();
        drop(again);
        assert!(copy.is_alive());
        drop(copy);
        stopped.wait().unwrap();
        assert!(weak.clone().upgrade().is_none());
    });
}

#[test]
fn refused_value_is_returned() {
    within(20, || {
        let system = executors::system();
        let (one, lines, gate) = screen();
        let waiting = Waiting::spawn(&system, one);
        let recipient = waiting.recipient(|text| Waiting::Push { text });
        waiting.pass().wait().unwrap();
        gate.await_arrival();
        recipient.tell("1".to_owned()).unwrap();
        recipient.tell("2".to_owned()).unwrap();
        // `tell` never waits.
        let error = recipient.tell("3".to_owned()).unwrap_err();
        assert!(error.is_full());
        assert_eq!(
            error.to_string(),
            format!("the mailbox of {} is full", waiting.label())
        );
        assert_eq!(error.into_value(), "3");
        gate.open();
        assert_eq!(lines.recv().unwrap(), "1");
        waiting.stop();
        let error = recipient.tell("4".to_owned()).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Stopped);
        assert_eq!(error.actor(), waiting.label());
        assert_eq!(error.into_value(), "4");
        waiting.stopped().wait().unwrap();
        recipient.tell("5".to_owned()).or_drop();
        assert_eq!(waiting.dropped(), 1);
        assert_eq!(lines.try_iter().collect::<Vec<_>>(), ["2"]);
    });
}

#[test]
fn overflow_policies_apply_to_recipients() {
    within(20, || {
        let system = executors::system();
        let (one, oldest, first) = screen();
        let (two, newest, second) = screen();
        let dropping = Dropping::spawn(&system, one);
        let refusing = Refusing::spawn(&system, two);
        dropping.pass().unwrap();
        refusing.pass().unwrap();
        first.await_arrival();
        second.await_arrival();
        let recipients = [
            dropping.recipient(|text| Dropping::Push { text }),
            refusing.recipient(|text| Refusing::Push { text }),
        ];
        for number in 1..=5 {
            for recipient in &recipients {
                recipient.tell(number.to_string()).unwrap();
            }
        }
        assert_eq!((dropping.dropped(), refusing.dropped()), (3, 3));
        first.open();
        second.open();
        drop((dropping, refusing, recipients));
        assert_eq!(oldest.iter().collect::<Vec<_>>(), ["4", "5"]);
        assert_eq!(newest.iter().collect::<Vec<_>>(), ["1", "2"]);
    });
}

#[test]
fn panic_in_the_mapping_leaves_the_mailbox_intact() {
    within(20, || {
        let system = executors::system();
        let (one, lines, _) = screen();
        let session = Session::spawn(&system, one);
        let picky = session.recipient(|text: String| {
            assert!(!text.is_empty());
            Session::Push(text)
        });
        session.ping().wait().unwrap();
        let caught = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            let _ = picky.tell(String::new());
        }));
        assert!(caught.is_err());
        // The actor counts the previous ping as handled when it looks at its mailbox again.
        eventually("nothing is queued", || session.queued() == 0);
        picky.tell("fine".to_owned()).unwrap();
        assert_eq!(lines.recv().unwrap(), "fine");
        session.stop();
        assert!(session.stopped().wait().unwrap().is_orderly());
    });
}

#[test]
fn concurrent_tells_to_recipients_lose_no_message() {
    within(60, || {
        let system = executors::system();
        let (one, lines, _) = screen();
        let session = Session::spawn(&system, one);
        let recipient = Arc::new(session.recipient(Session::Push));
        std::thread::scope(|scope| {
            for _ in 0..4 {
                let recipient = Arc::clone(&recipient);
                scope.spawn(move || {
                    for number in 0..5_000 {
                        recipient.tell(format!("{number}")).unwrap();
                    }
                });
            }
        });
        drop((session, recipient));
        assert_eq!(lines.iter().count(), 20_000);
    });
}

#[test]
fn refusal_by_its_own_recipient_does_not_crash_a_stopping_actor() {
    #[actor]
    enum Echo {
        Begin,
        #[internal]
        Hear(u8),
    }
    struct Cave(Option<Recipient<u8>>);
    #[handlers]
    impl EchoActor for Cave {
        fn begin(&mut self, ctx: &mut Context<Echo>) -> Result<(), Failure> {
            self.0 = Some(ctx.handle().recipient(Echo::Hear));
            ctx.stop();
            Ok(self.0.as_ref().unwrap().tell(1)?)
        }
        fn on_stop(&mut self) -> Result<(), Failure> {
            Ok(self.0.as_ref().unwrap().tell(2)?)
        }
        fn hear(&mut self, _value: u8) {}
    }
    let system = executors::system();
    let echo = Echo::spawn(&system, Cave(None));
    echo.begin().unwrap();
    assert!(echo.stopped().wait().unwrap().is_orderly());
    assert_eq!(echo.stats().failed(), 1);
    system.shutdown().wait().unwrap();
}

#[test]
fn message_sent_by_the_conversion_precedes_the_converted_one() {
    within(20, || {
        let system = executors::system();
        let (screen, lines, _) = screen();
        let session = Session::spawn(&system, screen);
        let inner = session.clone();
        let recipient = session.recipient(move |text: String| {
            inner.shout(text.clone()).unwrap();
            Session::Push(text)
        });
        for _ in 0..20 {
            eventually("the actor is idle", || session.queued() == 0);
            recipient.tell("hi".to_owned()).unwrap();
            assert_eq!(Vec::from_iter(lines.iter().take(2)), ["HI", "hi"]);
        }
    });
}
