//! A shutdown waits for a deferred reply until it has reached its caller.

use std::time::Duration;

use zctor::prelude::*;

use crate::executors;
use crate::support::within;

const PAUSE: Duration = Duration::from_millis(100);

/// Runs while the reply is on its way, and so stands for a thread that loses its processor there.
fn slowly(_: &AskError<u8>) -> bool {
    std::thread::sleep(PAUSE);
    false
}

#[actor(timeout = "1h", thread = dedicated)]
enum Fetcher {
    #[reply((), error = u8, deferred)]
    #[breaker(ignore = slowly)]
    Fetch,
}

struct FetcherState;

#[handlers]
impl FetcherActor for FetcherState {
    fn fetch(&mut self, reply: Reply<(), u8>, ctx: &mut Context<Fetcher>) {
        let key = ctx.spawn(std::future::pending::<()>());
        ctx.abort_at_stop(key);
        std::thread::spawn(move || reply.fail(7));
    }
}

#[test]
fn reply_on_its_way_is_not_overtaken_by_the_shutdown() {
    within(60, || {
        let system = executors::system();
        let fetcher = Fetcher::spawn(&system, FetcherState);
        let sent = fetcher.fetch().send();
        system.shutdown().wait().unwrap();
        let answer = sent.wait();
        assert!(matches!(answer, Err(AskError::Failed(7))), "{answer:?}");
    });
}
