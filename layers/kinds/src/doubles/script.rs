//! The scripts of a double, and the behavior that answers messages with them.

use std::any::Any;
use std::collections::VecDeque;
use std::fmt;
use std::marker::PhantomData;
use std::ops::DerefMut;
use std::sync::{Arc, Mutex};

use zctor_executor::util::catch_panic::{self, Contained};
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{Behavior, Counters, Running, dispatch, hook};
use zctor_runtime::{Context, Failure, HandledBy, Kind, Protocol, Variant};
use zctor_trace::scoped;

use crate::doubles::waitable::Waitable;
use crate::local::state::LocalState;

/// The state of a double, which answers each message with a script. Generated code
/// implements the trait of its actor for it.
#[doc(hidden)]
pub struct Script<P: Protocol> {
    scripts: Arc<Waitable<Scripts>>,
    protocol: PhantomData<fn() -> P>,
}

/// A closure of the user. The lock lets several actors of a double take turns.
type Closure = Arc<Mutex<dyn Any + Send>>;

/// The scripts for all messages of a protocol, and the errors so far.
pub(crate) struct Scripts {
    protocol: &'static str,
    /// By the index of the message's variant.
    messages: Vec<Scripted>,
}

struct Scripted {
    variant: &'static Variant,
    /// Each is called once, in this order.
    expected: VecDeque<Closure>,
    /// Is called when nothing is expected.
    every: Option<Closure>,
    /// How many calls are in progress.
    running: u32,
    /// How many messages came without a script.
    unexpected: u64,
    panicked: bool,
}

impl Drop for Scripted {
    fn drop(&mut self) {
        catch_panic::drop_each(self.expected.drain(..).chain(self.every.take()));
    }
}

impl Scripts {
    pub(crate) fn new<P: Protocol>() -> Arc<Waitable<Scripts>> {
        let scripted = |variant| Scripted {
            variant,
            expected: VecDeque::new(),
            every: None,
            running: 0,
            unexpected: 0,
            panicked: false,
        };
        Waitable::new(Scripts {
            protocol: P::NAME,
            messages: P::VARIANTS.iter().map(scripted).collect(),
        })
    }

    /// Sets the script for every message of a variant. Returns the one that it replaces.
    pub(crate) fn set_every(&mut self, index: usize, closure: Closure) -> Option<Closure> {
        self.messages[index].every.replace(closure)
    }

    /// Adds a script for one message of a variant.
    pub(crate) fn expect(&mut self, index: usize, closure: Closure) {
        self.messages[index].expected.push_back(closure);
    }

    /// Takes the script for a message that has come.
    fn begin(&mut self, index: usize) -> Result<Closure, Failure> {
        let scripted = &mut self.messages[index];
        let expected = scripted.expected.pop_front();
        if let Some(closure) = expected.or_else(|| scripted.every.clone()) {
            scripted.running += 1;
            return Ok(closure);
        }
        scripted.unexpected += 1;
        let (name, method) = (scripted.variant.name(), scripted.variant.method());
        Err(Failure::msg(format!(
            "nothing was scripted for `{}::{name}`: script it with `on_{method}` or `expect_{method}`",
            self.protocol
        )))
    }

    /// Returns true if nothing is expected any more, or something has gone wrong.
    pub(crate) fn is_settled(&self) -> bool {
        let wrong = |one: &Scripted| one.unexpected > 0 || one.panicked;
        let open = |one: &Scripted| !one.expected.is_empty() || one.running > 0;
        self.messages.iter().any(wrong) || !self.messages.iter().any(open)
    }

    /// Checks that all messages came as scripted.
    ///
    /// # Errors
    /// The text of all that has gone wrong.
    pub(crate) fn check(&self) -> Result<(), String> {
        let mut text = String::new();
        for one in &self.messages {
            let (name, method) = (one.variant.name(), one.variant.method());
            if one.unexpected > 0 {
                let times = times(one.unexpected);
                text += &format!(
                    "\n  `{name}` has come {times} when nothing was scripted for it: \
                     script it with `on_{method}` or `expect_{method}`"
                );
            }
            if one.panicked {
                text += &format!("\n  what was scripted for `{name}` has panicked");
            }
            if !one.expected.is_empty() {
                let times = times(one.expected.len() as u64);
                text += &format!("\n  `{name}` was expected {times} more by `expect_{method}`");
            }
        }
        match text.is_empty() {
            true => Ok(()),
            false => Err(format!(
                "the double of `{}` is not content:{text}",
                self.protocol
            )),
        }
    }
}

fn times(number: u64) -> String {
    match number {
        1 => "once".to_owned(),
        number => format!("{number} times"),
    }
}

impl<P: Protocol> Script<P> {
    pub(crate) fn new(scripts: &Arc<Waitable<Scripts>>) -> Script<P> {
        Script {
            scripts: Arc::clone(scripts),
            protocol: PhantomData,
        }
    }

    /// Handles a message of an enum with `thread = local`, whose dispatch takes only a `LocalState`.
    pub fn call_locally<'a>(
        &self,
        envelope: P::Envelope,
        ctx: &'a mut Context<P>,
    ) -> impl Running + use<'a, P>
    where
        P: HandledBy<LocalState<P, Self>>,
    {
        let mut state = LocalState::new(Script::new(&self.scripts));
        hook(async move { dispatch(&mut state, envelope, ctx).await })
    }

    /// Answers a message by its script.
    ///
    /// # Errors
    /// If there is none: the double crashes.
    pub fn play<F: Send + 'static, T>(
        &self,
        kind: P::Kind,
        call: impl FnOnce(&mut F) -> T,
    ) -> Result<T, Failure> {
        let (mut panicked, closure) = begin_call(&self.scripts, kind.index())?;
        let value = match lock(&closure).downcast_mut::<F>() {
            Some(closure) => call(closure),
            None => return Err(Failure::msg("the script has another type")),
        };
        *panicked = false;
        Ok(value)
    }
}

/// Begins the call of a script. Returns a guard that ends the call, as panicked unless it is set to
/// false, and the closure, which is to be dropped before the guard.
fn begin_call(
    scripts: &Waitable<Scripts>,
    index: usize,
) -> Result<(impl DerefMut<Target = bool>, Contained<Closure>), Failure> {
    let closure = scripts.change(|scripts| scripts.begin(index))?;
    let panicked = scopeguard::guard(true, move |panicked| {
        scripts.change(|scripts| {
            scripts.messages[index].running -= 1;
            scripts.messages[index].panicked |= panicked;
        });
    });
    Ok((panicked, Contained::new(closure)))
}

impl<P: Protocol> fmt::Debug for Script<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Script({})", P::NAME)
    }
}

/// A double gets each message by itself, and no batches.
impl<P: HandledBy<Script<P>>> Behavior<P> for Script<P> {
    const WHOLE: bool = true;

    async fn dispatch(
        &mut self,
        mut envelope: P::Envelope,
        ctx: &mut Context<P>,
        _: Counters<'_>,
    ) -> Result<(), Failure> {
        scoped!(
            ctx.cell().message_scope(&mut envelope),
            polls dispatch(self, envelope, ctx)
        )
        .await
    }
}
