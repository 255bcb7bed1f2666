//! A bounded mailbox on flume, which is the default, beside a lock-free one.
//!
//! One actor sends numbers to another as fast as it can, and waits whenever the mailbox is full
//! (backpressure). The receivers differ only in the option `mailbox`.
//!
//! ```sh
//! cargo run --profile bench --example mailboxes
//! ```

use std::time::Instant;

use zctor::prelude::*;

const MESSAGES: u32 = 1_000_000;
const ROUNDS: u32 = 3;

#[actor(mailbox = 64)]
enum Flume {
    Add(u32),
    #[reply(u32)]
    Total,
}

#[actor(mailbox = lock_free(64))]
enum LockFree {
    Add(u32),
    #[reply(u32)]
    Total,
}

/// The state of both receivers.
struct SumState(u32);

#[handlers]
impl FlumeActor for SumState {
    fn add(&mut self, number: u32) {
        self.0 += number;
    }
    fn total(&self) -> u32 {
        self.0
    }
}

#[handlers]
impl LockFreeActor for SumState {
    fn add(&mut self, number: u32) {
        self.0 += number;
    }
    fn total(&self) -> u32 {
        self.0
    }
}

/// Sends all messages to a receiver, and replies with the number that arrived.
#[actor]
enum Producer {
    #[reply(u32)]
    FeedFlume(FlumeHandle),
    #[reply(u32)]
    FeedLockFree(LockFreeHandle),
}

struct ProducerState;

#[handlers]
impl ProducerActor for ProducerState {
    async fn feed_flume(&mut self, receiver: FlumeHandle) -> zctor::Result<u32> {
        for _ in 0..MESSAGES {
            receiver.add(1).await?;
        }
        Ok(receiver.total().await?)
    }
    async fn feed_lock_free(&mut self, receiver: LockFreeHandle) -> zctor::Result<u32> {
        for _ in 0..MESSAGES {
            receiver.add(1).await?;
        }
        Ok(receiver.total().await?)
    }
}

fn measure(queue: &str, feed: impl FnOnce() -> Result<u32, AskError>) -> zctor::Result<()> {
    let start = Instant::now();
    let arrived = feed()?;
    let each = (start.elapsed() / MESSAGES).as_nanos();
    println!("{queue:9} {arrived} of {MESSAGES} messages through 64 slots, {each} ns each");
    Ok(())
}

fn main() -> zctor::Result<()> {
    let system = System::new()?;
    let producer = Producer::spawn(&system, ProducerState);
    for _ in 0..ROUNDS {
        let flume = Flume::spawn(&system, SumState(0));
        measure("flume", || producer.feed_flume(flume).wait())?;
        let lock_free = LockFree::spawn(&system, SumState(0));
        measure("lock-free", || producer.feed_lock_free(lock_free).wait())?;
    }
    system.shutdown().wait()
}
