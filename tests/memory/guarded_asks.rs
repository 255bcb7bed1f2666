//! An ask that passes its guards and succeeds allocates no memory.

use std::time::Duration;

use crate::heap::allocations;
use crate::support::alone;
use zctor::prelude::*;

const ASKS: u64 = 20_000;

#[actor(mailbox = 64)]
enum Guarded {
    #[reply(())]
    #[breaker]
    Counted,
    #[reply(())]
    #[breaker(calls = 20, rate = 50, slow = "1m")]
    Windowed,
    #[reply(())]
    #[limit(10_000_000, per = "1s")]
    Limited,
    #[reply(())]
    #[limit(10_000_000, per = "1s", overflow = wait)]
    Paced,
    #[reply(())]
    #[breaker]
    #[limit(10_000_000, per = "1s", overflow = wait)]
    All,
}

struct GuardedState;

#[handlers]
impl GuardedActor for GuardedState {
    fn counted(&self) {}
    fn windowed(&self) {}
    fn limited(&self) {}
    fn paced(&self) {}
    async fn all(&mut self) {}
}

#[test]
fn healthy_guarded_ask_allocates_no_memory() {
    alone(120, || {
        let system = System::new().unwrap();
        let it = Guarded::spawn(&system, GuardedState);
        let hour = Duration::from_hours(1);
        let cases: [(&str, &dyn Fn()); 6] = [
            ("a breaker", &|| it.counted().wait().unwrap()),
            ("a window", &|| it.windowed().wait().unwrap()),
            ("a limit", &|| it.limited().wait().unwrap()),
            ("a limit that waits", &|| it.paced().wait().unwrap()),
            ("all", &|| it.all().timeout(hour).wait().unwrap()),
            ("a send", &|| it.all().send().wait().unwrap()),
        ];
        for (name, ask) in cases {
            let counted = allocations(|| (0..ASKS).for_each(|_| ask()));
            assert!(
                counted < ASKS / 20,
                "{name}: {counted} allocations for {ASKS} asks"
            );
        }
        system.shutdown().wait().unwrap();
    });
}
