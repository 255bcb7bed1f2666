//! [`Remote`]: a cell without a task, whose mailbox is always closed, and whose messages go elsewhere.

use std::any::Any;
use std::sync::Arc;
use std::task::{Poll, Waker};

use crate::cell::Core;
use crate::cell::route::Role;
use crate::cell::route::calls::{Caller, Command};
use crate::mailbox::refused::Refused;

/// The state that makes a cell a proxy. A `slot` is an `Option` of the envelope, and keeps a message that is not sent.
pub trait Remote: Any + Send + Sync {
    /// Returns the key for the actor's label.
    fn key(&self) -> Option<String>;
    fn commands(&self) -> &dyn Commands;
    /// Returns true if senders must wait for the mailbox of the actor behind it.
    fn lacks_credit(&self, core: &Core) -> bool;
    /// Sends a message that the mailbox has `refused`. Pending only with a `waker`, for a sender that may wait for capacity.
    fn send(
        &self,
        core: &Core,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>>;
    /// Checks that a tell that is not made yet can be sent.
    fn admit_tell(&self, core: &Core) -> Result<(), Refused>;
    /// Sends an admitted tell. It cannot be returned, so it is lost if it cannot be encoded.
    fn send_admitted(&self, core: &Core, message: &'static str, slot: &mut dyn Any);
}

/// Takes the calls on the handle of a proxy that are not messages.
pub trait Commands: Send + Sync {
    fn command(&self, command: Command<'_>);
}

/// An ask that a route has taken. Its drop cancels the ask, unless that is answered.
pub struct Outstanding {
    pub route: Arc<dyn Commands>,
    pub ask: u64,
}

impl Drop for Outstanding {
    fn drop(&mut self) {
        self.route.command(Command::Cancel(self.ask));
    }
}

impl Core {
    pub fn remote(&self) -> Option<&dyn Remote> {
        match self.role()? {
            Role::Proxy(proxy) => Some(&**proxy),
            _ => None,
        }
    }

    pub fn is_proxy(&self) -> bool {
        self.remote().is_some()
    }

    /// Sends `command` if this is a proxy. Returns false for a local actor.
    pub fn command_remote(&self, command: Command<'_>) -> bool {
        self.remote()
            .map(|it| it.commands().command(command))
            .is_some()
    }

    /// [Sends](Remote::send) a refused message if this is a proxy, and else returns the refusal.
    pub(crate) fn send_remote(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>> {
        match self.remote() {
            Some(remote) => remote.send(self, refused, slot, caller, waker),
            None => Poll::Ready(Err(refused)),
        }
    }

    /// Like [`send_remote`](Core::send_remote), but never waits.
    pub fn send_remote_now(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
    ) -> Result<Option<Outstanding>, Refused> {
        match self.send_remote(refused, slot, caller, None) {
            Poll::Ready(sent) => sent,
            Poll::Pending => Err(Refused::Full),
        }
    }
}
