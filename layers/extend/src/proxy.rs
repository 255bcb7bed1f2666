//! [`proxy`] and its [`Route`].

use std::any::Any;
use std::marker::PhantomData;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::task::{Wake, Waker};

use zctor_runtime::internals::{Caller, Cell, Command, Commands, Role, RouteError};
use zctor_runtime::{Handle, Mailbox, Overflow, Protocol, System};

use crate::cells::credit_window::CreditWindow;
use crate::cells::proxy::{AnyRoute, Proxy};
use crate::envelope::Envelope;
use crate::remote::actor::WeakActor;
use crate::remote::kept::Kept;

/// The result of [`Route::send`]: the number by which an ask can be cancelled, or an error with
/// the message that was not sent.
pub type Routed<P> = Result<Option<u64>, (RouteError, Envelope<P>)>;

#[doc(hidden)]
pub type RoutedAndKept<P> = Result<Option<(Kept<P>, usize)>, (RouteError, Envelope<P>)>;

/// The destination of the messages that are sent to a [`proxy`].
///
/// The methods are called on the sender's thread, which may be a worker of the system, so they
/// must not block. Several threads may call them at the same time. The [module](super) has an
/// example.
pub trait Route<P: Protocol>: Send + Sync + 'static {
    /// Takes a message. The envelope of an ask has the reply port, so the caller gets an error if
    /// the envelope is dropped.
    ///
    /// Return `Ok(Some(number))` to get [`Command::Cancel`] with that number when the caller of an
    /// ask waits no longer. Otherwise return `Ok(None)`.
    ///
    /// # Errors
    ///
    /// Return the envelope with the error, so that the sender gets its message back.
    fn send(&self, envelope: Envelope<P>, caller: Caller) -> Routed<P>;

    /// Returns false if the route is full. The route must then wake `waker` when it has capacity
    /// again. The default is never full.
    ///
    /// This is called before each [`send`](Route::send), but reserves nothing, so concurrent
    /// senders can exceed the capacity by one message each.
    ///
    /// # Errors
    ///
    /// Return an error if the route takes no messages, for example because its node has left.
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError> {
        let _ = waker;
        Ok(true)
    }

    /// Takes a call that is not a message, such as `stop`. The default ignores it.
    fn command(&self, command: Command<'_>) {
        let _ = command;
    }

    /// Like [`send`](Route::send), for the relay of an actor that reports marks. Returns the message and the size of its
    /// encoding, if the route can return the message.
    #[doc(hidden)]
    fn send_kept(&self, envelope: Envelope<P>, caller: Caller) -> RoutedAndKept<P> {
        self.send(envelope, caller).map(|_| None)
    }

    /// Returns the key of the actor behind the proxy, for its label.
    #[doc(hidden)]
    fn key(&self) -> Option<String> {
        None
    }
}

/// Returns a handle whose messages go to a [`Route`] instead of a mailbox.
///
/// A proxy has no task, and is not in the system's registry. Errors and traces show it with `name`.
/// `route` gets a reference to the new proxy, through which the route can report lost tells and the
/// exit of its actor. Convert the result into the typed handle with `into()`.
#[doc(alias = "stub")]
pub fn proxy<P: Protocol, R: Route<P>>(
    system: &System,
    name: &str,
    route: impl FnOnce(WeakActor) -> R,
) -> Handle<P> {
    waiting_proxy(system, name, None, route)
}

/// Like [`proxy`], but with a `capacity` its senders wait for the mailbox of the actor. The route must then answer each
/// [`Command::Credit`].
#[doc(hidden)]
pub fn waiting_proxy<P: Protocol, R: Route<P>>(
    system: &System,
    name: &str,
    capacity: Option<NonZeroUsize>,
    route: impl FnOnce(WeakActor) -> R,
) -> Handle<P> {
    let mailbox = capacity.map_or(P::MAILBOX, |it| Mailbox::bounded(it.get(), Overflow::Wait));
    let cell = Cell::<P>::childless(Arc::clone(system.inner()), None, mailbox);
    let window = capacity.map(|it| CreditWindow::new(it.get(), Arc::<Cell<P>>::downgrade(&cell)));
    let route = route(WeakActor(Arc::<Cell<P>>::downgrade(&cell)));
    let route: Arc<dyn AnyRoute> = Arc::new(Adapter::<P, R>(route, PhantomData));
    // Senders look for a route only after a refusal, so local messages pass no additional branch.
    cell.mailbox.close();
    cell.set_waker(Waker::from(Arc::new(Released(Arc::clone(&route)))));
    // The cell is new, so it has no name yet.
    let _ = cell.rare().name.set(name.into());
    cell.set_role(Role::Proxy(Box::new(Proxy::new(route, window))));
    cell.stage.set_started();
    Handle::first(cell)
}

/// Gives a typed route the messages of senders whose code is not generic.
struct Adapter<P, R>(R, PhantomData<fn(P)>);

impl<P: Protocol, R: Route<P>> Commands for Adapter<P, R> {
    fn command(&self, command: Command<'_>) {
        self.0.command(command);
    }
}

impl<P: Protocol, R: Route<P>> AnyRoute for Adapter<P, R> {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError> {
        self.0.has_room(waker)
    }

    fn send(&self, slot: &mut dyn Any, caller: Caller) -> Result<Option<u64>, RouteError> {
        send_from::<P, _>(slot, |envelope| self.0.send(envelope, caller))
    }

    fn send_kept(
        &self,
        slot: &mut dyn Any,
        caller: Caller,
        kept: &mut dyn Any,
    ) -> Result<(), RouteError> {
        let kept = kept
            .downcast_mut()
            .expect("a relay and its target have one protocol");
        *kept = send_from::<P, _>(slot, |envelope| self.0.send_kept(envelope, caller))?;
        Ok(())
    }

    fn key(&self) -> Option<String> {
        self.0.key()
    }

    fn as_any(&self) -> &dyn Any {
        &self.0
    }
}

/// Takes the message out of `slot`, and puts it back if `send` fails.
fn send_from<P: Protocol, T>(
    slot: &mut dyn Any,
    send: impl FnOnce(Envelope<P>) -> Result<Option<T>, (RouteError, Envelope<P>)>,
) -> Result<Option<T>, RouteError> {
    let slot = slot.downcast_mut::<Option<Envelope<P>>>();
    let slot = slot.expect("a proxy and its route have one protocol");
    let Some(envelope) = slot.take() else {
        return Ok(None);
    };
    send(envelope).map_err(|(error, envelope)| {
        *slot = Some(envelope);
        error
    })
}

/// The waker of a proxy, which the drop of its last handle calls.
struct Released(Arc<dyn AnyRoute>);

impl Wake for Released {
    fn wake(self: Arc<Self>) {
        self.0.command(Command::Release);
    }
}
