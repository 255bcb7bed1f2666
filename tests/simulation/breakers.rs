//! Circuit breakers: when they open, for how long, and how many trials they admit.
//!
//! The callers use the breaker by hand, so that they see each of its steps. tests/combinations has the attribute.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::prelude::*;
use zctor::sim::Faults;
use zctor::{BreakerSettings, CircuitBreaker, CircuitState};

use super::{MS, Notes, promise};

const FAILURES: u32 = 2;
const TRIALS: u32 = 2;
/// Shorter than some calls take, so that these end in a later state of the breaker.
const RECOVERY: Duration = Duration::from_millis(20);
const SUCCESSES: u32 = 3;

#[actor]
enum Upstream {
    #[reply(u32, error = Down)]
    #[timeout("50ms")]
    Fetch(u32),
}

#[derive(Debug)]
struct Down;

/// Fails a third of its calls, and takes up to 30 ms for each.
struct Server;

#[handlers]
impl UpstreamActor for Server {
    async fn fetch(&mut self, value: u32, ctx: &mut Context<Upstream>) -> Result<u32, Down> {
        let takes = MS * (ctx.random() % 30) as u32;
        ctx.system().sleep(takes).await;
        match ctx.random() % 3 {
            0 => Err(Down),
            _ => Ok(value),
        }
    }
}

#[supervisor(max_restarts = 1000)]
enum Site {
    #[child]
    Upstream(Upstream),
}

struct Ground;

impl SiteChildren for Ground {
    fn upstream(&mut self, _: &SiteHandle) -> Child<Upstream> {
        Upstream::child(Server)
    }
}

/// State of a breaker as its callers can know it.
#[derive(Default)]
struct Seen {
    /// Grows with each change of the state.
    term: u64,
    state: Option<CircuitState>,
    since: Option<Instant>,
    in_a_row: u32,
    /// Start times of the pending trials.
    trying: Vec<Instant>,
    succeeded: u32,
    wrong: Notes<String>,
}

impl Seen {
    fn see(&mut self, state: CircuitState, now: Instant) {
        if self.state != Some(state) {
            self.state = Some(state);
            self.term += 1;
            self.since = Some(now);
            (self.in_a_row, self.succeeded) = (0, 0);
            self.trying.clear();
        }
    }

    fn check(&mut self, holds: bool, what: &str) {
        if !holds {
            // Without the time, which differs from run to run.
            let (state, row) = (self.state, self.in_a_row);
            let (trying, succeeded) = (self.trying.len(), self.succeeded);
            self.wrong.add(format!(
                "{what}: {state:?}, {row} failures, {trying} tried, {succeeded} succeeded"
            ));
        }
    }

    /// Records a call that was admitted in the current state.
    fn admitted(&mut self, before: CircuitState, open_for: Duration, now: Instant) -> u64 {
        match self.state {
            Some(CircuitState::HalfOpen) => {
                if before == CircuitState::Open {
                    self.check(open_for >= RECOVERY, "tried before its recovery");
                }
                self.trying.push(now);
                // A trial that takes longer makes room for the next.
                let places = self.trying.iter().filter(|began| now - **began < RECOVERY);
                let places = places.count() as u32;
                self.check(places <= TRIALS, "too many trials at once");
                self.check(
                    places + self.succeeded <= SUCCESSES,
                    "more trials than needed",
                );
            }
            Some(CircuitState::Closed) => {}
            _ => self.check(false, "let through while it is open"),
        }
        self.term
    }

    /// Records the end of a call, and `after`, the state that follows.
    fn settled(&mut self, call: (u64, Instant), failed: bool, after: CircuitState, now: Instant) {
        let (term, began) = call;
        if term == self.term {
            match self.state {
                Some(CircuitState::Closed) => {
                    self.in_a_row = if failed { self.in_a_row + 1 } else { 0 };
                    let opens = self.in_a_row >= FAILURES;
                    self.check((after == CircuitState::Open) == opens, "opens by failures");
                }
                Some(CircuitState::HalfOpen) => {
                    let place = self.trying.iter().position(|trial| *trial == began);
                    self.trying.remove(place.unwrap());
                    self.succeeded += u32::from(!failed);
                    let expected = match (failed, self.succeeded >= SUCCESSES) {
                        (true, _) => CircuitState::Open,
                        (false, true) => CircuitState::Closed,
                        (false, false) => CircuitState::HalfOpen,
                    };
                    self.check(after == expected, "goes on from half-open");
                }
                _ => {}
            }
        } else {
            self.check(
                self.state == Some(after),
                "moved by a call of an earlier term",
            );
        }
        self.see(after, now);
    }
}

#[actor]
enum Client {
    #[reply(())]
    Run(u32),
}

struct Person {
    upstream: UpstreamHandle,
    breaker: CircuitBreaker,
    seen: Arc<Mutex<Seen>>,
}

#[handlers]
impl ClientActor for Person {
    async fn run(&mut self, value: u32, ctx: &mut Context<Client>) {
        for number in 0..value {
            let now = ctx.now();
            let before = self.breaker.state();
            let guarded = self.breaker.begin();
            let turned_away = guarded.is_err();
            let admitted = {
                let mut seen = self.seen.lock().unwrap();
                let open_for = seen.since.map_or(Duration::ZERO, |since| now - since);
                seen.see(self.breaker.state(), now);
                match turned_away {
                    true => None,
                    false => Some((seen.admitted(before, open_for, now), now)),
                }
            };
            if let Some((call, guarded)) = admitted.zip(guarded.ok()) {
                let outcome = self.upstream.fetch(number).await;
                match outcome {
                    Ok(_) => guarded.succeed(),
                    Err(_) => guarded.fail(),
                }
                let now = ctx.now();
                let after = self.breaker.state();
                let mut seen = self.seen.lock().unwrap();
                seen.settled(call, outcome.is_err(), after, now);
            } else {
                ctx.system().sleep(RECOVERY / 2).await;
            }
            let rest = MS * (ctx.random() % 20) as u32;
            ctx.system().sleep(rest).await;
        }
    }
}

#[test]
fn half_open_breaker_limits_its_trials() {
    let faults = Faults::new()
        .panic::<Upstream>(20)
        .hold::<Upstream>(30, 40 * MS);
    promise(
        3_200,
        move |explorer| explorer.faults(faults.clone()).fail_on_crash(),
        |system| async move {
            let site = Site::start(&system, Ground).await.unwrap();
            let upstream = site.upstream();
            let settings = BreakerSettings::new().failures(FAILURES).recovery(RECOVERY);
            let settings = settings.trials(TRIALS).successes(SUCCESSES);
            let breaker = CircuitBreaker::new(settings, &system).unwrap();
            let seen = Arc::new(Mutex::new(Seen::default()));
            let wrong = seen.lock().unwrap().wrong.clone();
            system.always("what is known of the breaker", move || wrong.are_none());
            seen.lock().unwrap().state = Some(CircuitState::Closed);
            let clients: Vec<_> = (0..4)
                .map(|_| {
                    let person = Person {
                        upstream: upstream.clone(),
                        breaker: breaker.clone(),
                        seen: Arc::clone(&seen),
                    };
                    Client::spawn(&system, person)
                })
                .collect();
            let runs: Vec<_> = clients.iter().map(|client| client.run(8).send()).collect();
            for run in runs {
                run.await.unwrap();
            }
        },
    );
}
