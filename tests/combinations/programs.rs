//! The enums under test. They share their variants, and differ in the options of `#[actor]` and in `ready`.

use std::convert::identity;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::{self, StreamExt};
use zctor::events::Stats;
use zctor::prelude::*;
use zctor::sim::SimSystem;
use zctor::{ActorId, ActorPool, Batch, CircuitBreaker, Rate, Recipient, Retry, Tell, TellError};
use zctor_keyed::prelude::*;

use crate::ledger::{Job, Ledger, Seen, Verdict};
use crate::nodes;
use crate::places::{self, Place, Where};

pub const INTERVAL: Duration = Duration::from_millis(10);
pub const RECOVERY: Duration = Duration::from_millis(200);
pub const SLOW: Duration = Duration::from_millis(30);
pub const BURST: usize = 2;
pub const FAILURES: usize = 3;
pub const CAPACITY: usize = 4;

/// The variants that callers send. `Open` and `Close` decide what the hook `ready` holds back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Message {
    Ask,
    Guarded,
    Urgent,
    Paced,
    Retried,
    Spawned,
    Piped,
    Forwarded,
    Transferred,
    Gathered,
    Rationed,
    Pooled,
    Note,
    Alarm,
    Metered,
    Price,
    Quote,
    Reading,
    Entry,
    Mailed,
    Steps,
    Feed,
    Open,
    Close,
}

impl Message {
    pub const ALL: [Message; 24] = {
        use Message::*;
        [
            Ask,
            Guarded,
            Urgent,
            Paced,
            Retried,
            Spawned,
            Piped,
            Forwarded,
            Transferred,
            Gathered,
            Rationed,
            Pooled,
            Note,
            Alarm,
            Metered,
            Price,
            Quote,
            Reading,
            Entry,
            Mailed,
            Steps,
            Feed,
            Open,
            Close,
        ]
    };

    pub fn is_ask(self) -> bool {
        self < Message::Note
    }

    /// Returns true if the declaration of the variant has this attribute or option.
    pub fn has(self, option: &str) -> bool {
        let declared = PROGRAMS[0].variants.iter();
        let mut own = declared.filter(|(name, _)| *name == format!("{self:?}"));
        own.any(|(_, attributes)| attributes.replace(' ', "").contains(option))
    }
}

/// The handle of any of the enums.
pub trait Target: Send + Sync {
    /// Makes a call, which is lazy if its method is. With `attempts` above 1 it is retried.
    fn call(&self, message: Message, job: Job, attempts: usize) -> Made;
    fn breaker(&self, message: Message) -> Option<CircuitBreaker>;
    /// Gives some limits another rate, and a breaker as many trials as the rate has permits in 20 ms.
    fn configure(&self, system: &System, rate: Rate);
    fn notes(&self) -> Recipient<Job>;
    fn id(&self) -> ActorId;
    fn stats(&self) -> Stats;
    fn stop(&self);
    fn kill(&self);
}

pub enum Made {
    Done(Seen),
    Lazy(BoxFuture<'static, Seen>),
}

impl<P> From<Result<(), TellError<P>>> for Made {
    fn from(told: Result<(), TellError<P>>) -> Made {
        Made::Done(told.map_or(Seen::Refused, |()| Seen::Queued))
    }
}

impl<P: Protocol> From<Tell<P>> for Made {
    fn from(tell: Tell<P>) -> Made {
        told(tell)
    }
}

fn told<E>(tell: impl Future<Output = Result<(), E>> + Send + 'static) -> Made {
    Made::Lazy(
        tell.map(|told| told.map_or(Seen::Refused, |()| Seen::Queued))
            .boxed(),
    )
}

fn sent<P: Protocol>(actor: &Handle<P>, variant: fn(Job) -> P, job: Job) -> Made {
    told(actor.recipient(variant).send(job))
}

/// The judge expects the same of an error that is resumed as of a declared one.
fn asked(
    job: Job,
    ask: impl Future<Output = Result<usize, AskError<usize>>> + Send + 'static,
) -> Made {
    let as_declared = move |error: AskError<usize>| match &error {
        AskError::HandlerFailed { cause, .. } if **cause == *UNDECLARED => {
            assert!(error.may_have_been_handled());
            AskError::Failed(job.id)
        }
        _ => error,
    };
    let seen = move |reply: Result<_, _>| Seen::Answered(reply.map_err(as_declared));
    Made::Lazy(ask.map(seen).boxed())
}

const UNDECLARED: &str = "an undeclared error";

/// Makes half of the errors undeclared, for a handler with `on_error = resume`. `messages` is the size of its batch.
fn undeclared(
    ledger: &Ledger,
    result: Result<usize, usize>,
    messages: usize,
) -> zctor::Result<Result<usize, usize>> {
    match result {
        Err(id) if id % 2 == 1 => {
            ledger.entries().errors += messages;
            Err(UNDECLARED.into())
        }
        declared => Ok(declared),
    }
}

/// The actor to which the enums forward.
#[actor]
pub enum Provider {
    #[reply(usize, error = usize)]
    Serve(Job),
}

/// Transfers have their own provider, so that its count of refusals includes no reads.
#[derive(Clone, Debug)]
pub struct Providers {
    pub reads: ProviderHandle,
    pub transfers: ProviderHandle,
}

pub struct ProviderState(pub Ledger);

#[handlers]
impl ProviderActor for ProviderState {
    async fn serve(&mut self, mut job: Job) -> Result<usize, usize> {
        let now = self.0.now();
        self.0.entries().calls[job.id].forwarded.push(now);
        if job.result == Verdict::Panics {
            job.result = Verdict::Succeeds;
        }
        self.0.replying(self.0.work(job).await)
    }
}

#[derive(Clone)]
pub struct State {
    pub ledger: Ledger,
    pub providers: Providers,
    pub starts_after: Duration,
    pub is_closed: bool,
}

/// A state that is not `Send`.
pub struct Bound(State, PhantomData<Rc<()>>);

impl Bound {
    /// Returns a future that is `Send`.
    async fn later(state: State) -> zctor::Result<Bound> {
        Ok(Bound(state, PhantomData))
    }

    /// Returns a future that is not `Send`.
    fn open(state: State) -> impl Future<Output = zctor::Result<Bound>> {
        std::future::ready(Ok(Bound(state, PhantomData)))
    }
}

impl Deref for Bound {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

impl DerefMut for Bound {
    fn deref_mut(&mut self) -> &mut State {
        &mut self.0
    }
}

type Answer = Reply<usize, usize>;

fn answer(ledger: &Ledger, reply: Answer, result: Result<usize, usize>) {
    match ledger.replying(result) {
        Ok(id) => reply.send(id),
        Err(id) => reply.fail(id),
    }
}

impl State {
    async fn serve(&self, actor: ActorId, job: Job) -> Result<usize, usize> {
        self.ledger
            .replying(self.ledger.handle(actor, &[job]).await)
    }

    async fn serve_or_fail(&self, actor: ActorId, job: Job) -> zctor::Result<Result<usize, usize>> {
        let result = undeclared(&self.ledger, self.ledger.handle(actor, &[job]).await, 1)?;
        Ok(self.ledger.replying(result))
    }

    async fn tell(&self, actor: ActorId, jobs: Vec<Job>) {
        let _ = self.ledger.handle(actor, &jobs).await;
    }

    async fn tell_or_fail(&self, actor: ActorId, jobs: Vec<Job>) -> zctor::Result<()> {
        undeclared(
            &self.ledger,
            self.ledger.handle(actor, &jobs).await,
            jobs.len(),
        )
        .map(drop)
    }

    /// Handles a batch with one call of a provider, so the first job decides for all.
    async fn gather(&self, actor: ActorId, batch: Batch<(Job, Answer)>) -> zctor::Result<()> {
        let (jobs, replies): (Vec<_>, Vec<_>) = batch.unzip();
        let result = self.ledger.handle(actor, &jobs).await;
        let result = undeclared(&self.ledger, result, jobs.len())?;
        for (job, reply) in jobs.iter().zip(replies) {
            answer(
                &self.ledger,
                reply,
                result.map(|_| job.id).map_err(|_| job.id),
            );
        }
        Ok(())
    }
}

type Starting = BoxFuture<'static, Box<dyn Place>>;

pub struct Program {
    pub options: &'static str,
    /// Each variant with its attributes.
    pub variants: &'static [(&'static str, &'static str)],
    pub holds: bool,
    pub place: fn(Where, Option<SimSystem>, State) -> Starting,
}

impl Program {
    pub fn drops(&self) -> bool {
        self.options.contains("drop_")
    }

    pub fn is_bounded(&self) -> bool {
        self.options.contains("CAPACITY")
    }
}

macro_rules! declare {
    ([$($options:tt)*] $($(#[$($attribute:tt)*])* $name:ident $(($($field:ty),*))?,)*) => {
        #[actor($($options)*, on_error = resume)]
        pub enum Subject { $($(#[$($attribute)*])* $name $(($($field),*))?,)* }

        const VARIANTS: &[(&str, &str)] = &[$((stringify!($name), stringify!($($($attribute)*;)*))),*];
    };
}

/// Implements `Starts` for the enum of a program.
macro_rules! starts {
    (nodes, State) => {};
    (places, State) => {
        starts!(spawn, child, pool_builder, keyed, identity, identity);
    };
    (places, Bound) => {
        starts!(
            spawn_from,
            child_from,
            pool_builder_from,
            keyed_from,
            Bound::later,
            Bound::open
        );
    };
    ($spawn:ident, $child:ident, $pool:ident, $keyed:ident, $once:path, $each:path) => {
        impl places::Starts for Subject {
            fn alone(system: &System, state: State) -> SubjectHandle {
                Subject::$spawn(system, $once(state))
            }
            fn supervised(state: State) -> Child<Subject> {
                Subject::$child($once(state))
            }
            fn in_pool(system: &System, state: State) -> ActorPool<Subject> {
                let builder = Subject::$pool(move |_| $each(state.clone())).size(3);
                builder.backoff(20 * MS, 40 * MS).spawn(system).unwrap()
            }
            fn by_key(system: &System, state: State) -> Keyed<Subject> {
                Subject::$keyed(system, move |key: u8| {
                    let mut state = state.clone();
                    state.ledger.key = Some(key);
                    $each(state)
                })
            }
        }
    };
}

macro_rules! program {
    ($module:ident, [remote, $($options:tt)*] $(, $ready:ident)?) => {
        program!(@nodes, State, $module, [remote, $($options)*] $(, $ready)?);
    };
    ($module:ident, [thread = local, $($options:tt)*] $(, $ready:ident)?) => {
        program!(@places, Bound, $module, [key = u8, idle = "50ms", max_active = 2, thread = local, $($options)*] $(, $ready)?);
    };
    ($module:ident, [$($options:tt)*] $(, $ready:ident)?) => {
        program!(@places, State, $module, [key = u8, idle = "50ms", max_active = 2, $($options)*] $(, $ready)?);
    };
    (@$places:ident, $state:ident, $module:ident, [$($options:tt)*] $(, $ready:ident)?) => { mod $module {
        use super::*;

        declare! { [$($options)*]
            #[reply(usize, error = usize)]
            Ask(Job),
            #[reply(usize, error = usize)] #[breaker(failures = 3, recovery = RECOVERY, slow = SLOW)]
            Guarded(Job),
            #[reply(usize, error = usize)] #[priority(high)] #[idempotent] #[timeout("40ms")]
            #[breaker(failures = 3, recovery = RECOVERY)] #[limit(100, per = "1s", burst = 2, overflow = reject)]
            Urgent(Job),
            #[reply(usize, error = usize)] #[idempotent] #[timeout("300ms")]
            #[breaker(failures = 3, recovery = RECOVERY)] #[limit(100, per = "1s", burst = 2, overflow = wait)]
            Paced(Job),
            #[reply(usize, error = usize)] #[idempotent]
            Retried(Job),
            #[reply(usize, error = usize, deferred)] #[priority(high)] #[idempotent] #[timeout("300ms")]
            #[breaker(failures = 3, recovery = RECOVERY)] #[limit(100, per = "1s", burst = 2, overflow = wait)]
            Spawned(Job),
            #[reply(usize, error = usize, deferred)]
            #[breaker(failures = 3, recovery = RECOVERY)] #[limit(2, per = "1s", burst = 2, overflow = reject)]
            Piped(Job),
            #[reply(usize, error = usize, deferred)] #[part(Forwards)]
            Forwarded(Job),
            #[reply(usize, error = usize, deferred)] #[breaker(failures = 3, recovery = RECOVERY)] #[part(Forwards)]
            Transferred(Job),
            #[reply(usize, error = usize)] #[batch(max = 8, within = "5ms")] #[idempotent] #[timeout("300ms")]
            #[breaker(failures = 3, recovery = RECOVERY)] #[limit(1000, per = "1s", burst = 8, overflow = wait)]
            Gathered(Job),
            #[reply(usize, error = usize)] #[batch(max = 8, within = "5ms")]
            #[limit(100, per = "1s", burst = 2, overflow = reject, shared)]
            Rationed(Job),
            #[reply(usize, error = usize, deferred)] #[priority(high)] #[idempotent] #[timeout("300ms")]
            #[breaker(failures = 3, recovery = RECOVERY, shared)] #[limit(100, per = "1s", burst = 2, overflow = wait, shared)]
            Pooled(Job),
            Note(Job),
            #[priority(high)] #[limit(100, per = "1s", burst = 2, overflow = wait)]
            Alarm(Job),
            #[limit(100, per = "1s", burst = 2, overflow = wait)]
            Metered(Job),
            #[latest] #[priority(high)] #[limit(100, per = "1s", burst = 2, overflow = reject, shared)]
            Price(Job),
            #[latest(by = 0)] #[priority(high)] #[limit(100, per = "1s", burst = 2, overflow = wait)]
            Quote(bool, Job),
            #[latest] #[batch(max = 8, within = "5ms")] #[limit(100, per = "1s", burst = 2, overflow = reject)]
            Reading(Job),
            #[batch(max = 8, within = "5ms")] #[limit(1000, per = "1s", burst = 8, overflow = wait, shared)]
            Entry(Job),
            #[limit(100, per = "1s", burst = 2, overflow = wait, shared)]
            Mailed(Job),
            #[on_error(crash)]
            Steps(Job),
            Feed(Job),
            #[priority(high)]
            Open(Job),
            Close(Job),
            #[internal] #[on_error(crash)]
            Step(u8),
            #[internal]
            Fetched(Answer, Result<usize, usize>),
            #[latest(by = 0)]
            Item(usize, Duration),
            #[every("100ms")] #[internal]
            Tick,
        }

        #[handlers]
        impl SubjectActor for $state {
            async fn on_start(&mut self) {
                if !self.starts_after.is_zero() {
                    self.ledger.system.sleep(self.starts_after).await;
                }
                self.ledger.entries().starts += 1;
            }
            fn on_stop(&mut self) {
                self.ledger.entries().stops += 1;
            }
            $(fn $ready(&self, next: SubjectKind) -> bool {
                use SubjectKind::*;
                !self.is_closed || !matches!(next, Ask | Guarded | Paced | Forwarded | Gathered)
            })?

            async fn ask(&mut self, job: Job, ctx: &mut Context<Subject>) -> zctor::Result<Result<usize, usize>> {
                self.serve_or_fail(ctx.id(), job).await
            }
            async fn guarded(&mut self, job: Job, ctx: &mut Context<Subject>) -> zctor::Result<Result<usize, usize>> {
                self.serve_or_fail(ctx.id(), job).await
            }
            async fn urgent(&mut self, job: Job, ctx: &mut Context<Subject>) -> Result<usize, usize> {
                self.serve(ctx.id(), job).await
            }
            async fn paced(&mut self, job: Job, ctx: &mut Context<Subject>) -> zctor::Result<Result<usize, usize>> {
                self.serve_or_fail(ctx.id(), job).await
            }
            async fn retried(&mut self, job: Job, ctx: &mut Context<Subject>) -> Result<usize, usize> {
                self.serve(ctx.id(), job).await
            }
            fn spawned(&mut self, job: Job, reply: Reply<usize, usize>, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                let ledger = self.ledger.clone();
                ctx.spawn(async move { answer(&ledger, reply, ledger.work(job).await) });
            }
            fn piped(&mut self, job: Job, reply: Reply<usize, usize>, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                let ledger = self.ledger.clone();
                ctx.pipe(async move { ledger.work(job).await }, |result| Subject::Fetched(reply, result));
            }
            fn fetched(&mut self, reply: Answer, result: Result<usize, usize>) {
                self.ledger.entries().own_messages += 1;
                answer(&self.ledger, reply, result);
            }
            async fn gathered(&mut self, batch: Batch<(Job, Answer)>, ctx: &mut Context<Subject>) -> zctor::Result<()> {
                self.gather(ctx.id(), batch).await
            }
            async fn rationed(&mut self, batch: Batch<(Job, Answer)>, ctx: &mut Context<Subject>) -> zctor::Result<()> {
                self.gather(ctx.id(), batch).await
            }
            async fn pooled(&mut self, job: Job, reply: Answer, ctx: &mut Context<Subject>) -> zctor::Result<()> {
                let result = undeclared(&self.ledger, self.ledger.handle(ctx.id(), &[job]).await, 1)?;
                answer(&self.ledger, reply, result);
                Ok(())
            }

            async fn mailed(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), vec![job]).await;
            }
            async fn note(&mut self, job: Job, ctx: &mut Context<Subject>) -> zctor::Result<()> {
                self.tell_or_fail(ctx.id(), vec![job]).await
            }
            async fn alarm(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), vec![job]).await;
            }
            async fn metered(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), vec![job]).await;
            }
            async fn price(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), vec![job]).await;
            }
            async fn quote(&mut self, _: bool, job: Job, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), vec![job]).await;
            }
            async fn reading(&mut self, batch: Batch<Job>, ctx: &mut Context<Subject>) {
                self.tell(ctx.id(), batch.collect()).await;
            }
            async fn entry(&mut self, batch: Batch<Job>, ctx: &mut Context<Subject>) -> zctor::Result<()> {
                self.tell_or_fail(ctx.id(), batch.collect()).await
            }
            fn steps(&mut self, job: Job, ctx: &mut Context<Subject>) -> Result<(), Failure> {
                self.ledger.begin(ctx.id(), &[job]);
                Ok(ctx.send(Subject::Step(2))?)
            }
            fn step(&mut self, left: u8, ctx: &mut Context<Subject>) -> Result<(), Failure> {
                self.ledger.entries().own_messages += 1;
                if left > 0 {
                    ctx.send(Subject::Step(left - 1))?;
                }
                Ok(())
            }
            fn feed(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                let (ledger, last) = (self.ledger.clone(), self.ledger.now() + 12 * MS);
                let times = stream::iter(0..12).then(move |_| {
                    let ledger = ledger.clone();
                    async move {
                        ledger.system.sleep(MS).await;
                        let early = last.saturating_sub(ledger.now());
                        ledger.entries().whole_feeds.extend(early.is_zero().then_some((job.id, last)));
                        early
                    }
                });
                // An item has the time by which the stream's last item will have been made.
                ctx.attach(times, move |early| Subject::Item(job.id, if early.is_zero() { Duration::MAX } else { last }));
            }
            async fn item(&mut self, feed: usize, outdated_at: Duration) {
                let is_stale = self.ledger.now() > outdated_at && self.ledger.entries().whole_feeds.contains(&(feed, outdated_at));
                self.ledger.entries().own_messages += 1;
                self.ledger.entries().stale_items += usize::from(is_stale);
                self.ledger.system.sleep(5 * MS).await;
            }
            fn open(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                self.is_closed = false;
            }
            fn close(&mut self, job: Job, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                self.is_closed = true;
            }
            fn tick(&mut self) {
                self.ledger.entries().own_messages += 1;
            }
        }

        #[handlers(Subject)]
        impl Forwards for $state {
            fn forwarded(&self, job: Job, reply: Reply<usize, usize>, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                self.providers.reads.serve(job).forward(reply);
            }
            fn transferred(&mut self, job: Job, reply: Reply<usize, usize>, ctx: &mut Context<Subject>) {
                self.ledger.begin(ctx.id(), &[job]);
                self.providers.transfers.serve(job).forward(reply);
            }
        }

        starts!($places, $state);

        impl Target for SubjectHandle {
            fn call(&self, message: Message, job: Job, attempts: usize) -> Made {
                let retry = Retry::times(attempts as u32 - 1).backoff(MS, 4 * MS);
                let retried = |ask: zctor::sending::IdempotentAsk<Subject, usize, usize>| match attempts {
                    1 => asked(job, ask),
                    _ => asked(job, ask.retry(retry)),
                };
                // Some calls go through a recipient, and the judge expects the same of them.
                let erased = job.id % 3 == 2 && attempts == 1;
                match message {
                    Message::Ask if erased => asked(job, self.ask_recipient(Self::ask).ask(job)),
                    Message::Guarded if erased => asked(job, self.ask_recipient(Self::guarded).ask(job)),
                    Message::Paced if erased => asked(job, self.ask_recipient(Self::paced).ask(job)),
                    Message::Forwarded if erased => asked(job, self.ask_recipient(Self::forwarded).ask(job)),
                    Message::Gathered if erased => asked(job, self.ask_recipient(Self::gathered).ask(job)),
                    Message::Note if erased => sent(self, Subject::Note, job),
                    Message::Alarm if erased => sent(self, Subject::Alarm, job),
                    Message::Metered if erased => sent(self, Subject::Metered, job),
                    Message::Price if erased => sent(self, Subject::Price, job),
                    Message::Entry if erased => sent(self, Subject::Entry, job),
                    Message::Mailed if erased => sent(self, Subject::Mailed, job),
                    Message::Pooled => retried(self.pooled(job)),
                    Message::Mailed => self.mailed(job).into(),
                    Message::Ask => asked(job, self.ask(job)),
                    Message::Guarded => asked(job, self.guarded(job)),
                    Message::Urgent => retried(self.urgent(job)),
                    Message::Paced => retried(self.paced(job)),
                    Message::Retried => retried(self.retried(job)),
                    Message::Spawned => retried(self.spawned(job)),
                    Message::Piped => asked(job, self.piped(job)),
                    Message::Forwarded => asked(job, self.forwarded(job)),
                    Message::Transferred => asked(job, self.transferred(job)),
                    Message::Gathered => retried(self.gathered(job)),
                    Message::Rationed => asked(job, self.rationed(job)),
                    Message::Note => self.note(job).into(),
                    Message::Alarm => self.alarm(job).into(),
                    Message::Metered => self.metered(job).into(),
                    Message::Price => self.price(job).into(),
                    Message::Quote => self.quote(job.id.is_multiple_of(2), job).into(),
                    Message::Reading => self.reading(job).into(),
                    Message::Entry => self.entry(job).into(),
                    Message::Steps => self.steps(job).into(),
                    Message::Feed => self.feed(job).into(),
                    Message::Open => self.open(job).into(),
                    Message::Close => self.close(job).into(),
                }
            }
            fn breaker(&self, message: Message) -> Option<CircuitBreaker> {
                self.actor().breaker(match message {
                    Message::Guarded => SubjectKind::Guarded,
                    Message::Urgent => SubjectKind::Urgent,
                    Message::Paced => SubjectKind::Paced,
                    Message::Spawned => SubjectKind::Spawned,
                    Message::Piped => SubjectKind::Piped,
                    Message::Transferred => SubjectKind::Transferred,
                    Message::Gathered => SubjectKind::Gathered,
                    Message::Pooled => SubjectKind::Pooled,
                    _ => return None,
                })
            }
            fn configure(&self, system: &System, rate: Rate) {
                use SubjectKind::*;
                for kind in [Urgent, Paced, Pooled, Metered, Price, Mailed] {
                    system.configure_limit::<Subject>(kind, rate).unwrap();
                }
                let trials = (2 * INTERVAL).div_duration_f32(rate.interval()) as u32;
                let declared = Subject::VARIANTS[Guarded.index()].breaker().unwrap();
                system.configure_breaker::<Subject>(Guarded, declared.successes(trials).trials(trials)).unwrap();
            }
            fn notes(&self) -> Recipient<Job> {
                self.recipient(Subject::Note)
            }
            fn id(&self) -> ActorId {
                self.actor().id()
            }
            fn stats(&self) -> Stats {
                self.actor().stats()
            }
            fn stop(&self) {
                self.actor().stop();
            }
            fn kill(&self) {
                self.actor().kill();
            }
        }

        pub const PROGRAM: Program = Program {
            options: stringify!($($options)*),
            variants: VARIANTS,
            holds: !stringify!($($ready)?).is_empty(),
            place: |place, sim, state| $places::start::<Subject>(place, sim, state).boxed(),
        };
    } };
}

pub const MS: Duration = Duration::from_millis(1);

program!(plain, [mailbox = unbounded, thread = shared]);
program!(
    holding,
    [mailbox = lock_free, timeout = "500ms", thread = dedicated],
    ready
);
program!(waiting, [mailbox = CAPACITY, overflow = wait], ready);
program!(
    waiting_lock_free,
    [mailbox = lock_free(CAPACITY), timeout = "500ms"]
);
program!(
    rejecting,
    [mailbox = lock_free(CAPACITY), overflow = reject],
    ready
);
program!(
    dropping_newest,
    [
        mailbox = CAPACITY,
        overflow = drop_newest,
        thread = dedicated
    ],
    ready
);
program!(
    dropping_oldest,
    [
        mailbox = CAPACITY,
        overflow = drop_oldest,
        timeout = "500ms"
    ],
    ready
);
program!(local, [thread = local, mailbox = CAPACITY], ready);

pub const PROGRAMS: [Program; 8] = [
    plain::PROGRAM,
    holding::PROGRAM,
    waiting::PROGRAM,
    waiting_lock_free::PROGRAM,
    rejecting::PROGRAM,
    dropping_newest::PROGRAM,
    dropping_oldest::PROGRAM,
    local::PROGRAM,
];

// An enum cannot have both `key` and `remote`.
program!(remote_plain, [remote, mailbox = unbounded]);
program!(
    remote_waiting,
    [remote, mailbox = CAPACITY, overflow = wait],
    ready
);
program!(
    remote_rejecting,
    [
        remote,
        mailbox = lock_free(CAPACITY),
        overflow = reject,
        thread = dedicated
    ],
    ready
);
program!(
    remote_dropping,
    [
        remote,
        mailbox = CAPACITY,
        overflow = drop_oldest,
        timeout = "500ms"
    ]
);

pub const REMOTE_PROGRAMS: [Program; 4] = [
    remote_plain::PROGRAM,
    remote_waiting::PROGRAM,
    remote_rejecting::PROGRAM,
    remote_dropping::PROGRAM,
];
