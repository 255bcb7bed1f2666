//! The functions that start a replica, or connect to a group.

use zctor::HandledBy;
use zctor_cluster::{Cluster, Remote};

use super::handlers::machine;
use super::snapshot::Snapshot;
use crate::network::Peers;
use crate::{Config, Pending, Replica, client, replica};

/// The enum of a replicated actor. `#[actor(replicated)]` implements this trait, so use it only as
/// a bound.
///
/// The context of its handlers has `time`, `random` and `name`:
///
/// ```
/// # use zctor::prelude::*;
/// #[actor(replicated)]
/// enum Alarm { Set }
/// # struct AlarmState;
/// #[handlers]
/// impl AlarmActor for AlarmState {
///     fn set(&mut self, ctx: &mut Context<Alarm>) { let _ = ctx.time(); }
/// }
/// # fn main() { let _ = Alarm::spawn(&System::new().unwrap(), AlarmState); }
/// ```
///
/// Any other method is an error of `cargo build`, though not always of `cargo check`:
///
/// ```compile_fail,E0080
/// # use zctor::prelude::*;
/// # #[actor(replicated)]
/// # enum Alarm { Set }
/// # struct AlarmState;
/// #[handlers]
/// impl AlarmActor for AlarmState {
///     fn set(&mut self, ctx: &mut Context<Alarm>) { let _ = ctx.now(); }
/// }
/// # fn main() { let _ = Alarm::spawn(&System::new().unwrap(), AlarmState); }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a replicated actor",
    note = "write `#[actor(replicated)]` on the enum"
)]
pub trait Replicated: Remote {}

/// Starts this node's replica of the group `name`. For an enum `Ledger`, the generated
/// `Ledger::replicate` calls this function.
///
/// The future does not wait for a quorum, so `Ok` does not mean that the group can commit commands
/// yet.
///
/// `state` is the state before the first command. Give all first voters the same. The state of the
/// one whose name sorts first becomes the first snapshot, which all other members get. Later members
/// and restarted replicas ignore this argument.
///
/// # Errors
///
/// Fails if the configuration is invalid, or if the storage cannot be used.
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
    state.start(cluster, name, config, None)
}

/// Like [`replicate`], but checks that handlers are deterministic.
///
/// For each command, the replica copies the state by saving and loading it, and applies the command
/// to both copies. If the copies differ before or after the command, the replica stops with a
/// [`Halt`](crate::Halt). Use this function only in tests, because each command takes time in
/// proportion to the whole state.
///
/// A query that changes the state is undone, and fails.
///
/// # Errors
///
/// Fails like [`replicate`].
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
    state.start(cluster, name, config, Some(S::eq))
}

/// Returns a handle to the group `name`, even on a node without a replica. For an enum `Ledger`,
/// the generated `Ledger::connect` calls this function.
///
/// The handle looks for the leader only when you send the first message. Clones share one session
/// and keep their commands in order, so clone the handle instead of connecting for each message.
#[must_use]
pub fn connect<P: Replicated>(cluster: &Cluster, name: &str) -> P::Handle {
    client::handle::<P>(cluster, name, Peers::new(cluster, name))
}

/// Joins the bounds of a state, because a future or a closure would fail each of them with a separate error.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the state of the replicated actor `{P}`",
    label = "a state needs `#[derive(Serialize, Deserialize)]`, and the `#[handlers]` of `{P}`",
    note = "pass the state itself, and no future or factory",
    note = "for a large state, implement `zctor_raft::Snapshot` instead of serde's traits"
)]
pub trait StateOf<P: Replicated>: Sized {
    /// Starts a replica, which compares the state with a copy if it has `equals`.
    fn start(
        self,
        cluster: &Cluster,
        name: &str,
        config: Config,
        equals: Option<fn(&Self, &Self) -> bool>,
    ) -> Pending<Replica<P>>;
}

#[diagnostic::do_not_recommend]
impl<P: Replicated + HandledBy<S>, S: Snapshot> StateOf<P> for S {
    fn start(
        self,
        cluster: &Cluster,
        name: &str,
        config: Config,
        equals: Option<fn(&S, &S) -> bool>,
    ) -> Pending<Replica<P>> {
        let machine = machine::<P, S>(cluster.system(), name, self, equals);
        replica::start(cluster, name, config, machine)
    }
}
