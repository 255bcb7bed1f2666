//! `.or_drop()`: a message that cannot be delivered is dropped once, and counted.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use crate::executors;
use crate::support::{Gate, within};
use zctor::prelude::*;

#[derive(Debug)]
struct Counted(Arc<AtomicU32>);

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.fetch_add(1, SeqCst);
    }
}

#[actor(mailbox = 1, overflow = reject)]
enum Strict {
    Pass,
    Take(Counted),
}

#[actor(mailbox = 1)]
enum Patient {
    Pass,
    Take(Counted),
}

struct Bin {
    gate: Gate,
    taken: Arc<AtomicU32>,
}

#[handlers]
impl StrictActor for Bin {
    fn pass(&mut self) {
        self.gate.pass();
    }
    fn take(&mut self, _value: Counted) {
        self.taken.fetch_add(1, SeqCst);
    }
}

#[handlers]
impl PatientActor for Bin {
    fn pass(&mut self) {
        self.gate.pass();
    }
    fn take(&mut self, _value: Counted) {
        self.taken.fetch_add(1, SeqCst);
    }
}

fn bin() -> (Bin, Gate, Arc<AtomicU32>) {
    let (gate, taken) = (Gate::default(), Arc::new(AtomicU32::new(0)));
    let bin = Bin {
        gate: gate.clone(),
        taken: Arc::clone(&taken),
    };
    (bin, gate, taken)
}

#[test]
fn or_drop_ignores_full_and_stopped_actors() {
    within(20, || {
        let system = executors::system();
        let (bin, gate, taken) = bin();
        let strict = Strict::spawn(&system, bin);
        let dropped = Arc::new(AtomicU32::new(0));
        strict.pass().or_drop();
        gate.await_arrival();
        for _ in 0..5 {
            strict.take(Counted(Arc::clone(&dropped))).or_drop();
        }
        assert_eq!((strict.dropped(), dropped.load(SeqCst)), (4, 4));
        gate.open();
        strict.stop();
        strict.take(Counted(Arc::clone(&dropped))).or_drop();
        strict.stopped().wait().unwrap();
        assert_eq!((strict.dropped(), dropped.load(SeqCst)), (5, 6));
        assert_eq!(taken.load(SeqCst), 1);
    });
}

#[test]
fn or_drop_does_not_wait_for_room() {
    within(20, || {
        let system = executors::system();
        let (bin, gate, taken) = bin();
        let patient = Patient::spawn(&system, bin);
        let dropped = Arc::new(AtomicU32::new(0));
        patient.pass().wait().unwrap();
        gate.await_arrival();
        for _ in 0..3 {
            patient.take(Counted(Arc::clone(&dropped))).or_drop();
        }
        assert_eq!((patient.dropped(), dropped.load(SeqCst)), (2, 2));
        gate.open();
        patient.stop();
        patient.stopped().wait().unwrap();
        assert_eq!((taken.load(SeqCst), dropped.load(SeqCst)), (1, 3));
    });
}

/// Each undelivered message is counted once, for tells of handles and of recipients.
#[test]
fn or_drop_counts_as_dropped_and_not_as_returned() {
    within(10, || {
        let system = executors::system();
        let (bin, gate, drops) = bin();
        let strict = Strict::spawn(&system, bin);
        let recipient = strict.recipient(Strict::Take);
        let counted = || Counted(Arc::clone(&drops));
        strict.pass().unwrap();
        gate.await_arrival();
        strict.take(counted()).unwrap();
        assert!(strict.take(counted()).is_err());
        strict.take(counted()).or_drop();
        assert!(recipient.tell(counted()).is_err());
        recipient.tell(counted()).or_drop();
        let stats = strict.stats();
        assert_eq!((stats.returned(), stats.dropped()), (2, 2), "{stats}");
        gate.open();
        strict.stop();
        strict.stopped().wait().unwrap();
        let stats = strict.stats();
        assert_eq!((stats.sent(), stats.handled()), (6, 2), "{stats}");
    });
}
