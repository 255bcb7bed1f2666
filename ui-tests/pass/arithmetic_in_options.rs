//! A number may be arithmetic on literals and constants, whose `<` opens no generics.
#![deny(warnings)]

use zctor::prelude::*;

const SHARDS: usize = 4;
const RATE: u32 = 5;

#[actor(mailbox = 1 << 6, overflow = reject)]
enum Shifted {
    #[limit(RATE << 1, per = "1s", burst = (RATE + 1) * 2)]
    Add,
    #[batch(max = 2 * SHARDS, within = "1ms")]
    Log(u8),
}

#[actor(mailbox = lock_free(SHARDS * 8))]
enum Scaled {
    Add,
}

#[actor(mailbox = 2 * N)]
enum Generic<const N: usize> {
    Add,
}

macro_rules! doubled {
    ($n:expr, $option:meta) => {
        #[actor(mailbox = 2 * $n, $option)]
        enum Doubled {
            Add,
        }
    };
}

doubled!(1 + 2, overflow = reject);

#[supervisor(max_restarts = 1 << 2, within = "1s")]
enum Tree {
    #[child(count = SHARDS / 2, mailbox = 1 << 3)]
    Part(Scaled),
}

fn main() {
    assert_eq!(Shifted::MAILBOX.capacity(), Some(64));
    assert_eq!(Scaled::MAILBOX.capacity(), Some(32));
    assert_eq!(Generic::<4>::MAILBOX.capacity(), Some(8));
    assert_eq!(Doubled::MAILBOX.capacity(), Some(6));
}
