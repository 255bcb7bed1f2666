//! `#[idempotent]`: failed asks are retried with growing delays, up to a maximum number of
//! attempts.

use crate::executors;
use crate::support::{rounds, within};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use zctor::Retry;
use zctor::prelude::*;
use zctor::sim::Sim;

const MS: Duration = Duration::from_millis(1);

/// Outcomes of the next calls, the first one first. Calls beyond the list succeed.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Mood {
    Fail,
    Crash,
    /// Never answers.
    Silent,
    /// Answers when this state has ended.
    Hold,
    Drop,
}

#[actor]
enum Site {
    #[idempotent]
    #[reply(String, error = &'static str, deferred)]
    #[timeout("1s")]
    Page { path: String },
    #[idempotent]
    #[reply(u32, error = &'static str)]
    #[breaker(failures = 1, recovery = "3s", successes = 1)]
    Guarded,
    #[idempotent]
    #[reply(u32)]
    #[limit(1, per = "1s")]
    Limited,
}

#[derive(Clone, Default)]
struct Server {
    moods: Arc<Mutex<Vec<Mood>>>,
    /// Time of each call, by the clock of the system.
    calls: Arc<Mutex<Vec<Instant>>>,
    kept: Arc<Mutex<Vec<Reply<String, &'static str>>>>,
    held: Held,
}

/// Deferred replies of one state. The next state begins without any.
#[derive(Default)]
struct Held(Vec<Reply<String, &'static str>>);

impl Clone for Held {
    fn clone(&self) -> Self {
        Held::default()
    }
}

impl Server {
    fn with(moods: &[Mood]) -> Server {
        let server = Server::default();
        server.moods.lock().unwrap().extend(moods.iter().rev());
        server
    }
    fn next(&self, ctx: &Context<Site>) -> Option<Mood> {
        self.calls.lock().unwrap().push(ctx.now());
        self.moods.lock().unwrap().pop()
    }
    /// Delays between the calls.
    fn gaps(&self) -> Vec<Duration> {
        let calls = self.calls.lock().unwrap();
        calls.windows(2).map(|two| two[1] - two[0]).collect()
    }
}

#[handlers]
impl SiteActor for Server {
    fn page(&mut self, path: String, reply: Reply<String, &'static str>, ctx: &mut Context<Site>) {
        match self.next(ctx) {
            None => reply.send(format!("the page {path}")),
            Some(Mood::Fail) => reply.fail("down"),
            Some(Mood::Crash) => panic!("as asked"),
            Some(Mood::Hold) => self.held.0.push(reply),
            Some(Mood::Silent) => self.kept.lock().unwrap().push(reply),
            Some(Mood::Drop) => drop(reply),
        }
    }
    fn guarded(&mut self, ctx: &mut Context<Site>) -> Result<u32, &'static str> {
        match self.next(ctx) {
            None => Ok(7),
            _ => Err("down"),
        }
    }
    fn limited(&self) -> u32 {
        7
    }
}

#[supervisor(max_restarts = 1000)]
enum Farm {
    #[child]
    Site(Site),
}

struct Ground(Server);

impl FarmChildren for Ground {
    fn site(&mut self, _: &FarmHandle) -> Child<Site> {
        Site::child(self.0.clone())
    }
}

/// A site in a simulation, which is restarted when it crashes.
fn farm(sim: &Sim, moods: &[Mood]) -> (FarmHandle, Server) {
    let server = Server::with(moods);
    let farm = Farm::start(sim.system(), Ground(server.clone()));
    (sim.block_on(farm).unwrap().unwrap(), server)
}

fn retry(times: u32) -> Retry {
    Retry::times(times).backoff(100 * MS, 400 * MS)
}

#[test]
fn transient_errors_are_retried_with_growing_delays() {
    within(60, || {
        for seed in 0..rounds(1_000) {
            let sim = Sim::builder(seed).quiet().build();
            let (farm, server) = farm(&sim, &[Mood::Crash, Mood::Drop, Mood::Crash, Mood::Drop]);
            let page = farm.site().page("x".to_owned()).retry(retry(4));
            assert_eq!(sim.block_on(page).unwrap().unwrap(), "the page x");
            let gaps = server.gaps();
            for (gap, most) in gaps.iter().zip([100, 200, 400, 400]) {
                let most = most * MS;
                assert!(*gap >= most / 2 && *gap <= most, "{gap:?} of {most:?}");
            }
            assert_eq!(gaps.len(), 4);
            assert_eq!(farm.site().stats().handled(), 5);
        }
    });
}

#[test]
fn last_attempt_returns_its_error() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Drop; 9]);
        let page = farm.site().page("x".to_owned()).retry(retry(2));
        let error = sim.block_on(page).unwrap().unwrap_err();
        assert!(matches!(error, AskError::NoReply { .. }));
        assert_eq!(server.calls.lock().unwrap().len(), 3);
        let page = farm.site().page("x".to_owned()).retry(retry(0));
        assert!(sim.block_on(page).unwrap().is_err());
        assert_eq!(server.calls.lock().unwrap().len(), 4);
    });
}

#[test]
fn error_of_the_handler_is_not_retried_by_default() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Fail; 3]);
        let page = || farm.site().page("x".to_owned()).retry(retry(5));
        let error = sim.block_on(page()).unwrap().unwrap_err();
        assert!(matches!(error, AskError::Failed("down")));
        assert_eq!(server.calls.lock().unwrap().len(), 1);
        let page = page().when(|error| matches!(error, AskError::Failed(_)));
        assert_eq!(sim.block_on(page).unwrap().unwrap(), "the page x");
        assert_eq!(server.calls.lock().unwrap().len(), 4);
    });
}

#[test]
fn ask_of_a_stopped_actor_is_not_retried() {
    within(20, || {
        let sim = Sim::new(1);
        let site = Site::spawn(sim.system(), Server::default());
        site.stop();
        let page = site.page("x".to_owned()).retry(retry(9)).when(|_| true);
        assert!(sim.block_on(page).unwrap().unwrap_err().is_stopped());
        assert_eq!(sim.elapsed(), Duration::ZERO);
    });
}

#[test]
fn ask_is_retried_after_the_kill_of_a_supervised_actor() {
    within(60, || {
        for seed in 0..300 {
            let sim = Sim::builder(seed).quiet().build();
            // Killed while it has the replies, or before it has received the messages.
            let begun = seed % 2 == 0;
            let moods = [Mood::Hold, Mood::Hold];
            let (farm, server) = farm(&sim, if begun { &moods } else { &[] });
            let site = farm.site();
            let ask = || site.page("x".to_owned()).retry(retry(3)).send();
            let asks = [ask(), ask().when(|_| true)];
            if begun {
                sim.run_until_idle();
            }
            site.kill();
            for ask in asks {
                assert_eq!(sim.block_on(ask).unwrap().unwrap(), "the page x");
            }
            assert!(server.calls.lock().unwrap().len() >= 2);
            assert!(sim.elapsed() < 1_000 * MS, "no try was too late");
        }
    });
}

#[test]
fn ask_is_retried_after_the_stop_of_a_permanent_actor() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, _) = farm(&sim, &[]);
        farm.site().stop();
        let page = farm.site().page("x".to_owned()).retry(retry(3));
        assert_eq!(sim.block_on(page).unwrap().unwrap(), "the page x");
    });
}

#[supervisor]
enum Fair {
    #[child(restart = temporary)]
    Site(Site),
}

impl FairChildren for Ground {
    fn site(&mut self, _: &FairHandle) -> Child<Site> {
        Site::child(self.0.clone())
    }
}

#[test]
fn ask_of_an_actor_that_is_never_restarted_is_not_retried() {
    within(20, || {
        let sim = Sim::new(1);
        let server = Server::with(&[Mood::Hold]);
        let fair = Fair::start(sim.system(), Ground(server));
        let fair = sim.block_on(fair).unwrap().unwrap();
        let site = fair.site();
        let page = site.page("x".to_owned()).retry(retry(9)).when(|_| true);
        let page = page.send();
        sim.run_until_idle();
        site.kill();
        assert!(sim.block_on(page).unwrap().unwrap_err().is_stopped());
        assert_eq!(sim.elapsed(), Duration::ZERO);
    });
}

#[test]
fn retry_condition_can_include_errors_of_the_handler() {
    within(20, || {
        let moods = [Mood::Fail, Mood::Drop, Mood::Crash, Mood::Fail];
        let tries = |change: fn(SiteRetrying) -> SiteRetrying| {
            let sim = Sim::builder(1).quiet().build();
            let (farm, server) = farm(&sim, &moods);
            let page = farm.site().page("x".to_owned()).retry(retry(5));
            let answer = sim.block_on(change(page)).unwrap();
            let calls = server.calls.lock().unwrap().len();
            (answer.is_ok(), calls)
        };
        assert_eq!(tries(|page| page), (false, 1));
        assert_eq!(tries(SiteRetrying::also_when_failed), (true, 5));
        assert_eq!(
            tries(|page| page.also_when(|error| error.is_timeout())),
            (false, 1)
        );
        assert_eq!(
            tries(|page| page.also_when(|error| matches!(error, AskError::Failed("down")))),
            (true, 5)
        );
        assert_eq!(
            tries(|page| page.when(|error| error.is_timeout()).also_when_failed()),
            (false, 2)
        );
    });
}

type SiteRetrying = zctor::flow_control::Retrying<Site, String, &'static str>;

#[test]
fn sent_ask_is_queued_at_once_and_retried() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Drop, Mood::Drop]);
        let site = farm.site();
        let first = site.page("x".to_owned()).retry(retry(3)).send();
        assert_eq!(site.queued(), 1);
        let second = site.page("y".to_owned()).send();
        assert!(sim.block_on(second).unwrap().is_err(), "the second mood");
        assert_eq!(server.calls.lock().unwrap().len(), 2);
        assert_eq!(sim.block_on(first).unwrap().unwrap(), "the page x");
        drop(site.page("z".to_owned()).retry(retry(3)).send());
        sim.run_until_idle();
        assert_eq!(server.calls.lock().unwrap().len(), 4);
    });
}

#[test]
fn refused_sent_ask_is_retried() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Fail]);
        let site = farm.site();
        assert!(sim.block_on(site.guarded()).unwrap().is_err());
        let guarded = site.guarded().retry(retry(1)).send();
        let limited = [site.limited(), site.limited()].map(|ask| ask.retry(retry(1)).send());
        assert_eq!(
            site.queued(),
            1,
            "one breaker is open, and one limit reached"
        );
        assert_eq!(sim.block_on(guarded).unwrap().unwrap(), 7);
        assert_eq!(sim.elapsed(), 3_000 * MS);
        for ask in limited {
            assert_eq!(sim.block_on(ask).unwrap().unwrap(), 7);
        }
        assert_eq!(server.calls.lock().unwrap().len(), 2);
        let late = site
            .guarded()
            .timeout(Duration::ZERO)
            .retry(retry(0))
            .send();
        assert!(sim.block_on(late).unwrap().unwrap_err().is_timeout());
    });
}

#[test]
fn attempts_and_the_whole_ask_have_separate_timeouts() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Silent; 99]);
        let page = || farm.site().page("x".to_owned());
        let error = sim.block_on(page().retry(retry(1))).unwrap().unwrap_err();
        assert!(error.is_timeout());
        assert!(sim.elapsed() >= 2_050 * MS && sim.elapsed() <= 2_100 * MS);
        let began = sim.elapsed();
        let ask = page().timeout(300 * MS).retry(retry(99).within(1_000 * MS));
        assert!(sim.block_on(ask).unwrap().unwrap_err().is_timeout());
        let took = sim.elapsed() - began;
        assert!(took <= 1_000 * MS && took > 600 * MS, "{took:?}");
        assert!(server.calls.lock().unwrap().len() >= 4);
    });
}

#[test]
fn retry_waits_for_an_open_breaker_and_a_rate_limit() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Fail]);
        let site = farm.site();
        assert!(sim.block_on(site.guarded()).unwrap().is_err());
        assert_eq!(
            sim.block_on(site.guarded().retry(retry(1)))
                .unwrap()
                .unwrap(),
            7
        );
        assert_eq!(sim.elapsed(), 3_000 * MS);
        assert_eq!(server.calls.lock().unwrap().len(), 2, "one was turned away");
        let began = sim.elapsed();
        assert_eq!(sim.block_on(site.limited()).unwrap().unwrap(), 7);
        assert!(
            sim.block_on(site.limited())
                .unwrap()
                .unwrap_err()
                .is_limited()
        );
        assert_eq!(
            sim.block_on(site.limited().retry(retry(1)))
                .unwrap()
                .unwrap(),
            7
        );
        assert_eq!(sim.elapsed() - began, 1_000 * MS);
    });
}

#[test]
fn dropped_ask_is_not_retried() {
    within(20, || {
        let sim = Sim::new(1);
        let (farm, server) = farm(&sim, &[Mood::Drop; 9]);
        let mut page = farm.site().page("x".to_owned()).retry(retry(9));
        let waker = std::task::Waker::noop();
        let mut cx = std::task::Context::from_waker(waker);
        assert!(std::pin::Pin::new(&mut page).poll(&mut cx).is_pending());
        sim.run_until_idle();
        assert!(std::pin::Pin::new(&mut page).poll(&mut cx).is_pending());
        drop(page);
        sim.advance(10_000 * MS);
        assert_eq!(server.calls.lock().unwrap().len(), 1);
    });
}

#[test]
fn idempotent_ask_without_retry_is_sent_once() {
    within(20, || {
        let system = executors::system();
        let site = Site::spawn(&system, Server::with(&[Mood::Drop]));
        let ask = site.page("x".to_owned());
        assert!(matches!(ask.wait(), Err(AskError::NoReply { .. })));
        assert_eq!(site.page("y".to_owned()).wait().unwrap(), "the page y");
        assert_eq!(
            site.page("y".to_owned()).send().wait().unwrap(),
            "the page y"
        );
        let none = site.page("y".to_owned()).timeout(Duration::ZERO);
        assert!(none.wait().unwrap_err().is_timeout());
        drop(site.page("never sent".to_owned()));
        assert_eq!(site.stats().handled(), 3);
        let page = site.page("z".to_owned()).retry(retry(3));
        assert_eq!(page.wait().unwrap(), "the page z");
        system.shutdown().wait().unwrap();
    });
}

/// Calls `.wait()` in its handler.
#[actor]
enum Reader {
    #[reply(bool)]
    Read,
}

struct Desk(SiteHandle);

#[handlers]
impl ReaderActor for Desk {
    fn read(&mut self) -> bool {
        let page = self.0.page("x".to_owned()).retry(retry(3)).when(|_| true);
        matches!(page.wait(), Err(AskError::WaitInHandler { .. }))
    }
}

#[test]
fn retrying_wait_in_a_handler_is_refused_at_once() {
    within(20, || {
        let system = executors::system();
        let site = Site::spawn(&system, Server::default());
        let reader = Reader::spawn(&system, Desk(site));
        assert!(reader.read().wait().unwrap());
        system.shutdown().wait().unwrap();
    });
}
