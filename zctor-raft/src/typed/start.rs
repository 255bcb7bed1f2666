//! The functions that start a replica, or connect to a group.

use zctor::HandledBy;
use zctor_cluster::{Cluster, Remote};

use super::handlers::machine;
use super::snapshot::Snapshot;
use crate::network::Peers;
use crate::{Config, Pending, Replica, client, replica};

/// The enum of a replicated actor. `#[actor(replicated)]` implements it; use it only as a bound.
///
/// The context of its handlers has `time`, `random` and `name`:
///
/// ```
/// # use zctor::prelude::*;
/// #[actor(replicated)]
/// enum Alarm { Set }
/// # struct Bell;
/// #[handlers]
/// impl AlarmActor for Bell {
///     fn set(&mut self, ctx: &mut Context<Alarm>) { let _ = ctx.time(); }
/// }
/// # fn main() { let _ = Alarm::spawn(&System::new().unwrap(), Bell); }
/// ```
///
/// Any other method is an error of `cargo build`, though not of `cargo check`:
///
/// ```compile_fail,E0080
/// # use zctor::prelude::*;
/// # #[actor(replicated)]
/// # enum Alarm { Set }
/// # struct Bell;
/// #[handlers]
/// impl AlarmActor for Bell {
///     fn set(&mut self, ctx: &mut Context<Alarm>) { let _ = ctx.now(); }
/// }
/// # fn main() { let _ = Alarm::spawn(&System::new().unwrap(), Bell); }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a replicated actor",
    note = "write `#[actor(replicated)]` on the enum"
)]
pub trait Replicated: Remote {}

/// Starts this node's replica of the group `name`. It needs no quorum to return.
/// `Ledger::replicate` calls this function.
///
/// `state` is the state before the first command, and must be equal on all first voters.
/// It becomes the first snapshot, so later members and later starts ignore theirs.
///
/// # Errors
/// If the configuration is invalid, or the storage cannot be used.
pub fn replicate<P, S>(
    cluster: &Cluster,
    name: &str,
    config: Config,
    state: S,
) -> Pending<Replica<P>>
where
    P: Replicated + HandledBy<S>,
    S: Snapshot,
{
    let machine = machine::<P, S>(cluster.system(), name, state, None);
    replica::start(cluster, name, config, machine)
}

/// Like [`replicate`], but checks that handlers are deterministic.
///
/// For each command, the state is saved and loaded, and the command is applied to that copy too.
/// If the two differ before or after, the replica stops with a [`Halt`](crate::Halt). So each
/// command takes time in proportion to the whole state: use this in tests.
///
/// A query that changes the state is undone, and fails.
///
/// # Errors
/// As [`replicate`].
pub fn replicate_checked<P, S>(
    cluster: &Cluster,
    name: &str,
    config: Config,
    state: S,
) -> Pending<Replica<P>>
where
    P: Replicated + HandledBy<S>,
    S: Snapshot + PartialEq,
{
    let machine = machine::<P, S>(cluster.system(), name, state, Some(S::eq));
    replica::start(cluster, name, config, machine)
}

/// Returns a handle of the group `name`, also on a node without a replica. `Ledger::connect` calls
/// this function.
///
/// It looks for the leader at the first message. Clones share one session and one order of
/// commands, so clone the handle instead of connecting for each message.
#[must_use]
pub fn connect<P: Replicated>(cluster: &Cluster, name: &str) -> P::Handle {
    client::handle::<P>(cluster, name, Peers::new(cluster, name))
}
