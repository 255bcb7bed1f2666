//! The supervisor of a pool: an actor whose protocol has no messages, and whose children, the
//! workers, share one declaration.
//!
//! Before the first worker starts, it applies the settings of the builder to its table of
//! children. The workers are stopped all at once, and not in reverse order, since they do not depend
//! on one another. Everything else is common to all supervisors.

use std::convert::Infallible;
use std::future::ready;
use std::time::Duration;

use zctor_runtime::internals::{
    AnyChild, Arguments, Cell, Counters, Fault, Locked, NoGate, POOL_SIZES, PortMaker, PortTaker,
    Running, Supervises, hook,
};
use zctor_runtime::{
    Child, Context, Failure, Handle, HandledBy, Mailbox, Patience, Protocol, Spawn, Variant,
};

use crate::children::in_tree::InTree;
use crate::children::options::{AutoShutdown, Strategy};
use crate::children::spec::{ChildSpec, Supervision, is_pool_size};
use crate::routing::pool::{ActorPool, PoolOf};

impl<P: Spawn> PoolOf<P> {
    const WORKERS: &'static [ChildSpec] =
        &[ChildSpec::of::<P>(P::NAME, "worker").count(1).together()];

    pub(crate) const SUPERVISION: Supervision = Supervision {
        budget_per_worker: true,
        ..Supervision::new(
            Strategy::OneForOne,
            3,
            Duration::from_secs(60),
            AutoShutdown::Never,
            Self::WORKERS,
        )
    };
}

#[diagnostic::do_not_recommend]
impl<P: Spawn> Protocol for PoolOf<P> {
    const NAME: &'static str = "ActorPool";
    const VARIANTS: &'static [Variant] = &[];
    const MAILBOX: Mailbox = Mailbox::unbounded();
    const SUPERVISES: Option<&'static dyn Supervises> = Some(&Self::SUPERVISION);
    const IS_POOL: bool = true;
    type Envelope = Self;
    type Queue = Locked;
    type Batch = Infallible;
    type Latest = Infallible;
    type Gate = NoGate;
    type Kind = Infallible;
    type Handle = ActorPool<P>;

    fn seal_with<M: PortMaker>(self, _: &mut M) -> Self {
        self
    }

    fn open_with<T: PortTaker>(envelope: Self, _: &mut T) -> Self {
        envelope
    }

    fn kind(envelope: &Self) -> Infallible {
        envelope.never
    }

    fn refuse(envelope: Self, _: Fault) {
        match envelope.never {}
    }
}

/// The settings of a pool, which are the state of its supervisor.
pub(crate) struct PoolState<P, F> {
    pub(crate) factory: F,
    /// Makes the worker with this index by the factory.
    pub(crate) make: fn(&mut F, usize) -> Child<P>,
    pub(crate) size: usize,
    pub(crate) supervision: Supervision,
    /// How long a worker may take to stop.
    pub(crate) shutdown: Option<Patience>,
}

impl<P: Spawn, F> PoolState<P, F> {
    /// Applies the settings to the table of children, before the first worker starts.
    fn prepare(&self, cell: &Cell<PoolOf<P>>) -> Result<(), Failure> {
        if !is_pool_size(self.size) {
            return Err(Failure::msg(format!("{POOL_SIZES}, not {}", self.size)));
        }
        let Some(child_table) = cell.child_table() else {
            return Ok(());
        };
        let mut supervision = self.supervision;
        // Workers that exist already keep their mailboxes.
        supervision.capacity = child_table.supervision().capacity;
        child_table.set_supervision(&supervision);
        Ok(())
    }
}

impl<P, F> HandledBy<PoolState<P, F>> for PoolOf<P>
where
    P: Spawn,
    F: Send + 'static,
{
    fn on_start<'a>(state: &'a mut PoolState<P, F>, ctx: &'a mut Context<Self>) -> impl Running {
        let prepared = state.prepare(ctx.cell());
        if let (Ok(()), Some(table)) = (&prepared, ctx.cell().child_table()) {
            table.fill(state.size);
        }
        hook(ready(prepared))
    }

    fn child(
        state: &mut PoolState<P, F>,
        _: &Handle<Self>,
        _: &'static str,
        index: usize,
        _: Option<Arguments>,
    ) -> AnyChild {
        let mut worker = (state.make)(&mut state.factory, index);
        worker.any.settings.limit = worker.any.settings.limit.or(state.shutdown);
        AnyChild::of(worker)
    }

    fn call_handler<'a>(
        _: &'a mut PoolState<P, F>,
        _: Self,
        _: &'a mut Context<Self>,
        _: Counters<'a>,
    ) -> impl Running {
        hook(ready(()))
    }
}
