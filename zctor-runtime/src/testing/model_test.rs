//! Model tests: random messages to an actor, whose answers are compared with a model.

use std::any::Any;
use std::fmt::{self, Debug};
use std::time::Duration;

use proptest::arbitrary::Arbitrary;
use proptest::collection::vec;
use proptest::strategy::{BoxedStrategy, Strategy};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};

use crate::actor::behavior::Plain;
use crate::actor::handler::HandledBy;
use crate::actor::launch::spawn;
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::protocol::Protocol;
use crate::protocol::any_reply::{AnswerSlot, Received};
use crate::testing::handled::{Answered, Part};
use crate::testing::sim::models::nanos;
use crate::testing::sim::panic_hook::capture_panics;
use crate::testing::sim::run::next_crash;
use crate::testing::sim::simulation::Sim;

/// How long an ask is waited for by default, in virtual time.
const PATIENCE: Duration = Duration::from_secs(24 * 3600);

/// Compares an actor with a model of it, which the test writes. Both get the same
/// random messages of the protocol, and the test compares the answers of the actor
/// with the model. When they disagree, the error has the shortest sequence of
/// messages that was found. Requires the feature `proptest`.
///
/// The enum derives `Arbitrary` (of the crate `proptest-derive`, with
/// `#[proptest(skip)]` on messages that only the actor itself sends), or a strategy for
/// its messages is given to [`of`](ModelTest::of). The actor runs in a simulation, in virtual
/// time. It must not crash. The messages are the same in each run; another
/// [`seed`](ModelTest::seed) gives others.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::proptest::prelude::*;
/// use zctor::test::ModelTest;
///
/// #[actor]
/// #[derive(Debug, Clone)]
/// enum Counter { Add { by: i32 }, #[reply(i64)] Get }
/// #[derive(Default)]
/// struct Tally(i64);
/// #[handlers]
/// impl CounterActor for Tally {
///     fn add(&mut self, by: i32) { self.0 += i64::from(by) }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// // Or `#[derive(proptest_derive::Arbitrary)]` on the enum.
/// let messages = prop_oneof![
///     any::<i32>().prop_map(|by| Counter::Add { by }),
///     Just(Counter::Get),
/// ];
/// ModelTest::of(messages).check(Tally::default, || 0, |sum, message, answer| match message {
///     Counter::Add { by } => *sum += i64::from(*by),
///     Counter::Get => assert_eq!(answer.reply::<i64>(), *sum),
/// });
/// ```
#[derive(Debug, Clone)]
#[must_use = "nothing is compared before `check` or `run`"]
pub struct ModelTest<P: Debug> {
    messages: BoxedStrategy<P>,
    cases: u32,
    length: usize,
    pauses: Duration,
    patience: Duration,
    seed: u64,
}

/// The answer of the actor to a message, to be compared with the model.
pub struct Answer {
    answered: Answered,
    at: Duration,
}

/// The error of an actor and its model that disagree, returned by
/// [`ModelTest::run`].
///
/// ```
/// use zctor::prelude::*;
/// use zctor::proptest::prelude::*;
/// use zctor::test::ModelTest;
///
/// #[actor]
/// #[derive(Debug, Clone, PartialEq)]
/// enum Stack { Push(u8), #[reply(Option<u8>)] Pop }
/// struct Pile(Vec<u8>);
/// #[handlers]
/// impl StackActor for Pile {
///     fn push(&mut self, value: u8) { self.0.push(value) }
///     // The wrong end, as one sees with two values that differ.
///     fn pop(&mut self) -> Option<u8> {
///         (!self.0.is_empty()).then(|| self.0.remove(0))
///     }
/// }
///
/// let messages = prop_oneof![any::<u8>().prop_map(Stack::Push), Just(Stack::Pop)];
/// let outcome = ModelTest::of(messages).run(
///     || Pile(Vec::new()),
///     Vec::new,
///     |model, message, answer| match message {
///         Stack::Push(value) => model.push(*value),
///         Stack::Pop => assert_eq!(answer.reply::<Option<u8>>(), model.pop()),
///     },
/// );
/// let found = outcome.unwrap_err();
/// assert_eq!(found.messages().len(), 3);
/// assert_eq!(found.messages()[2], Stack::Pop);
/// ```
#[derive(Debug)]
pub struct Disagreement<P> {
    messages: Vec<P>,
    pauses: Vec<Duration>,
    why: String,
}

impl<P: Protocol + Debug + Clone + Arbitrary + 'static> Default for ModelTest<P> {
    fn default() -> ModelTest<P> {
        ModelTest::new()
    }
}

impl<P: Protocol + Debug + Clone + Arbitrary + 'static> ModelTest<P> {
    /// Makes a test whose messages the enum's `Arbitrary` draws.
    pub fn new() -> ModelTest<P> {
        ModelTest::of(P::arbitrary())
    }
}

impl<P: Protocol + Debug + Clone> ModelTest<P> {
    /// Makes a test whose messages `strategy` draws.
    pub fn of(strategy: impl Strategy<Value = P> + 'static) -> ModelTest<P> {
        ModelTest {
            messages: strategy.boxed(),
            cases: 256,
            length: 50,
            pauses: Duration::ZERO,
            patience: PATIENCE,
            seed: 0,
        }
    }

    /// Sets the number of sequences. 256 by default.
    pub fn cases(self, cases: u32) -> ModelTest<P> {
        ModelTest { cases, ..self }
    }

    /// Sets the maximum length of a sequence. 50 messages by default.
    pub fn length(mut self, most: usize) -> ModelTest<P> {
        self.length = most;
        self
    }

    /// Sets the maximum virtual time that passes before each message. None by default.
    /// [`Answer::at`] returns the time.
    pub fn pauses(mut self, up_to: Duration) -> ModelTest<P> {
        self.pauses = up_to;
        self
    }

    /// Sets how long an ask is waited for, in virtual time. A day by default. An ask
    /// that is answered only after a later message has no answer then.
    pub fn patience(self, patience: Duration) -> ModelTest<P> {
        ModelTest { patience, ..self }
    }

    /// Sets the seed of the random messages.
    pub fn seed(self, seed: u64) -> ModelTest<P> {
        ModelTest { seed, ..self }
    }

    /// Compares the actor that `state` makes with the model that `model` makes. Both
    /// are new for each sequence. `step` gets the model, a message, and its answer. It
    /// changes the model as the message should, and asserts that the answer is right.
    ///
    /// # Panics
    /// With the shortest sequence that was found, if they disagree, or if the
    /// actor crashes.
    #[track_caller]
    pub fn check<S, M>(
        self,
        state: impl Fn() -> S,
        model: impl Fn() -> M,
        step: impl Fn(&mut M, &P, &mut Answer),
    ) where
        P: HandledBy<S>,
        S: Send + 'static,
    {
        if let Err(found) = self.run(state, model, step) {
            panic!("{found}");
        }
    }

    /// Like [`check`](ModelTest::check), but returns the error.
    ///
    /// # Errors
    /// The shortest sequence that was found, if they disagree, or if the actor
    /// crashes.
    pub fn run<S, M>(
        self,
        state: impl Fn() -> S,
        model: impl Fn() -> M,
        step: impl Fn(&mut M, &P, &mut Answer),
    ) -> Result<(), Box<Disagreement<P>>>
    where
        P: HandledBy<S>,
        S: Send + 'static,
    {
        let config = Config {
            cases: self.cases,
            failure_persistence: None,
            ..Config::default()
        };
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&self.seed.to_le_bytes());
        let random = TestRng::from_seed(RngAlgorithm::ChaCha, &bytes);
        let mut runner = TestRunner::new_with_rng(config, random);
        let pause = (0..=nanos(self.pauses)).prop_map(Duration::from_nanos);
        let sequences = vec((pause, self.messages), 0..=self.length);
        let outcome = runner.run(&sequences, |sequence| {
            let run = || run_sequence(&sequence, self.patience, &state, &model, &step);
            let outcome = capture_panics(run).map_err(|panic| panic.to_string());
            outcome.flatten().map_err(TestCaseError::fail)
        });
        let (why, sequence) = match outcome {
            Ok(()) => return Ok(()),
            Err(TestError::Abort(why)) => {
                (format!("no messages could be drawn: {why}"), Vec::new())
            }
            Err(TestError::Fail(why, sequence)) => (why.message().to_owned(), sequence),
        };
        let (pauses, messages) = sequence.into_iter().unzip();
        Err(Box::new(Disagreement {
            messages,
            pauses,
            why,
        }))
    }
}

/// Runs one sequence in a simulation.
fn run_sequence<P, S, M>(
    sequence: &[(Duration, P)],
    patience: Duration,
    state: &impl Fn() -> S,
    model: &impl Fn() -> M,
    step: &impl Fn(&mut M, &P, &mut Answer),
) -> Result<(), String>
where
    P: HandledBy<S> + Debug + Clone,
    S: Send + 'static,
{
    let sim = Sim::new(0);
    let mut events = sim.system().events().capacity(usize::MAX);
    let mut crash = move || next_crash(&mut events);
    let handle = spawn::<P, _>(sim.system(), Plain(state()));
    let mut model = model();
    sim.run_until_idle();
    if let Some(crash) = crash() {
        return Err(crash);
    }
    for (pause, message) in sequence {
        sim.advance(*pause);
        let mut slot = AnswerSlot::default();
        let envelope = message.clone().seal_with(&mut slot);
        let open = "it was not answered in time";
        let mut answer = Answer {
            answered: Answered::new::<P>(P::kind(&envelope), slot, open),
            at: Duration::ZERO,
        };
        let mut delivery = Delivery::new(&handle, envelope);
        let delivered = sim.block_on(std::future::poll_fn(|cx| delivery.queue(cx)));
        let text = &answer.answered.message;
        match delivered {
            Ok(Ok(())) => {}
            Ok(Err(_)) => {
                let why = crash().unwrap_or_else(|| "it had ended, or no room".to_owned());
                return Err(format!("{text} was not taken: {why}"));
            }
            Err(stalled) => return Err(format!("{text} waits for ever: {stalled}")),
        }
        sim.run_until_idle();
        let until = sim.elapsed().saturating_add(patience);
        while answer.answered.is_open() && sim.executor.step_or_advance(Some(until)) {}
        answer.at = sim.elapsed();
        if let Some(crash) = crash() {
            return Err(crash);
        }
        step(&mut model, message, &mut answer);
    }
    handle.stop();
    sim.run_until_idle();
    crash().map_or(Ok(()), Err)
}

impl Answer {
    /// Returns the virtual time since the start of the sequence, after the message was
    /// handled.
    #[must_use]
    pub fn at(&self) -> Duration {
        self.at
    }

    /// Takes the reply.
    ///
    /// # Panics
    /// If there is none, or it has another type.
    #[track_caller]
    pub fn reply<T: Any>(&mut self) -> T {
        self.answered.expect(Part::Reply)
    }

    /// Takes the error of `#[reply(T, error = E)]` that it was answered with.
    ///
    /// # Panics
    /// If there is none, or it has another type.
    #[track_caller]
    pub fn error<E: Any>(&mut self) -> E {
        self.answered.expect(Part::Error)
    }

    /// Takes the answer to an ask with `#[reply(T, error = E)]`, as the handler has
    /// returned it.
    ///
    /// # Panics
    /// If it was not answered, or with another type.
    #[track_caller]
    pub fn result<T: Any, E: Any>(&mut self) -> Result<T, E> {
        match self.answered.look() {
            Some(Received::Failed(..)) => Err(self.error()),
            _ => Ok(self.reply()),
        }
    }

    /// Returns true if it was answered, with a reply or with its error.
    #[must_use]
    pub fn is_answered(&self) -> bool {
        matches!(
            self.answered.received,
            Some(Received::Reply(..) | Received::Failed(..))
        )
    }
}

impl Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answer")
            .field("message", &self.answered.message)
            .field("at", &self.at)
            .finish_non_exhaustive()
    }
}

impl<P> Disagreement<P> {
    /// Returns the messages of the shortest sequence that was found.
    #[must_use]
    pub fn messages(&self) -> &[P] {
        &self.messages
    }

    /// Returns the virtual time that passes before each message.
    #[must_use]
    pub fn pauses(&self) -> &[Duration] {
        &self.pauses
    }

    /// Returns the text of the panic, the crash or the stall.
    #[must_use]
    pub fn why(&self) -> &str {
        &self.why
    }
}

impl<P: Protocol + Debug> fmt::Display for Disagreement<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.messages.len();
        let after = match count {
            0 => "before any message".to_owned(),
            1 => "after one message".to_owned(),
            _ => format!("after {count} messages"),
        };
        writeln!(
            f,
            "`{}` and its model disagree {after}: {}\n\nThe shortest sequence that was found:",
            P::NAME,
            self.why
        )?;
        for (place, (message, pause)) in self.messages.iter().zip(&self.pauses).enumerate() {
            write!(f, "  {}. ", place + 1)?;
            if !pause.is_zero() {
                write!(f, "after {pause:?}, ")?;
            }
            writeln!(f, "{message:?}")?;
        }
        Ok(())
    }
}

impl<P: Protocol + Debug> std::error::Error for Disagreement<P> {}
