//! An actor as its handles and its task see it.
//!
//! [`Cell`] is the mailbox and the [`Core`], which does not depend on the protocol: generic code is
//! compiled once for each protocol, in the user's crate, so there is little of it. Code that needs
//! a whole actor takes a [`dyn AnyActor`](AnyActor).
//!
//! Begin with `core.rs`; the other files add functions to it, each for one concern. The files of this folder are what
//! every actor uses, and each subfolder has what only some do.

pub(crate) mod any_actor;
pub(crate) mod core;
pub(crate) mod current_activity;
pub(crate) mod deliver;
pub(crate) mod ending;
pub(crate) mod ends;
pub(crate) mod flags;
pub(crate) mod holder;
pub(crate) mod monitored;
pub(crate) mod observed;
pub(crate) mod options;
mod reservation;
pub(crate) mod restarter;
pub(crate) mod route;
mod shutdown;
pub(crate) mod start;
pub(crate) mod supervised;
pub(crate) mod terminate;
pub(crate) mod work;

use std::any::TypeId;
use std::ops::Deref;
use std::sync::{Arc, Weak};

pub use crate::cell::core::Core;
use crate::cell::core::Profile;
use crate::cell::route::on_demand::OnDemand;
use crate::mailbox::Mailbox;
use crate::protocol::{Protocol, QueueOf, Thread, declared_errors};
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::stacks::ALWAYS_FITS;

#[repr(C)]
pub struct Cell<P: Protocol> {
    pub(crate) core: Core,
    pub mailbox: Mailbox<P::Envelope, QueueOf<P>>,
}

/// Returns true if the messages of a protocol may be too large for a stack.
pub(crate) const fn is_large<P: Protocol>() -> bool {
    size_of::<P::Envelope>() > ALWAYS_FITS
}

/// Keeps the stack that `work` needs out of its caller's frame. Otherwise the caller could overflow
/// the stack before it has warned of that.
#[inline(never)]
pub(crate) fn in_own_frame<T>(work: impl FnOnce() -> T) -> T {
    work()
}

impl<P: Protocol> Deref for Cell<P> {
    type Target = Core;

    #[inline]
    fn deref(&self) -> &Core {
        &self.core
    }
}

impl<P: Protocol> Cell<P> {
    const PROFILE: &'static Profile = &Profile {
        type_id: TypeId::of::<P>(),
        name: P::NAME,
        variants: P::VARIANTS,
        is_durable: P::ZCTOR_DURABLE,
        is_task: P::VARIANTS.is_empty() && P::SUPERVISES.is_none(),
    };

    /// Returns a cell with one holder. The capacity of a pool is that of each of its workers.
    pub fn new(
        system: Arc<SystemInner>,
        name: Option<Arc<str>>,
        mailbox: crate::protocol::Mailbox,
    ) -> Arc<Cell<P>> {
        if const { is_large::<P>() } {
            let dedicated = matches!(P::THREAD, Thread::Dedicated);
            let bytes = size_of::<P::Envelope>();
            system.check_message_size(TypeId::of::<P>(), P::NAME, bytes, dedicated);
            return in_own_frame(|| Cell::of_enum(system, name, mailbox));
        }
        Cell::of_enum(system, name, mailbox)
    }

    fn of_enum(
        system: Arc<SystemInner>,
        name: Option<Arc<str>>,
        mailbox: crate::protocol::Mailbox,
    ) -> Arc<Cell<P>> {
        if const { P::SUPERVISES.is_some() }
            && let Some(supervises) = P::SUPERVISES
        {
            let own = if P::IS_POOL { P::MAILBOX } else { mailbox };
            let cell = Cell::childless(system, name, own);
            supervises.attach(Arc::<Cell<P>>::clone(&cell), mailbox.capacity());
            return cell;
        }
        Cell::childless(system, name, mailbox)
    }

    /// Like [`new`](Cell::new), but the actor has no children, even if its enum is that of a supervisor.
    pub fn childless(
        system: Arc<SystemInner>,
        name: Option<Arc<str>>,
        mailbox: crate::protocol::Mailbox,
    ) -> Arc<Cell<P>> {
        declared_errors::register::<P>();
        let cell = Arc::new(Cell {
            core: Core::new(system, name, Self::PROFILE, mailbox.overflow()),
            mailbox: match const { P::ZCTOR_NUMBERED } {
                true => Mailbox::growing(mailbox.capacity()),
                false => Mailbox::new(mailbox.capacity()),
            },
        });
        cell.at_start();
        if let Thread::Dedicated = P::THREAD {
            cell.set_dedicated();
        }
        cell
    }

    /// Returns the cell of an inactive on-demand actor, with one holder.
    pub fn inactive(
        system: Arc<SystemInner>,
        demand: impl FnOnce(Weak<dyn AnyActor>) -> Box<dyn OnDemand>,
    ) -> Arc<Cell<P>> {
        let dedicated = matches!(P::THREAD, Thread::Dedicated);
        if const { is_large::<P>() } {
            let bytes = size_of::<P::Envelope>();
            system.check_message_size(TypeId::of::<P>(), P::NAME, bytes, dedicated);
        }
        declared_errors::register::<P>();
        let cell = Arc::new_cyclic(|cell: &Weak<Cell<P>>| {
            let mut core = Core::new(system, None, Self::PROFILE, P::MAILBOX.overflow());
            *core.on_demand = Some(Box::new(demand(cell.clone())));
            let mailbox = Mailbox::new(P::MAILBOX.capacity());
            Cell { core, mailbox }
        });
        cell.mailbox.close();
        if dedicated {
            cell.set_dedicated();
        }
        cell
    }

    pub fn any(&self) -> &dyn AnyActor {
        self
    }
}
