//! The tables that `#[supervisor]` generates: the settings of a supervisor and of its children.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::internals::{AnyActor, AnyChild, LIMIT, SystemInner};
use zctor_runtime::{Backoff, Patience};

use crate::children::options::{AutoShutdown, Restart, Strategy};

/// The most workers of a pool, and the highest `count` of a child. All are allocated in one step that nothing can
/// interrupt, so a wrong number would use up the memory.
const MAX_COUNT: usize = 100_000;

pub(crate) fn is_pool_size(size: usize) -> bool {
    (1..=MAX_COUNT).contains(&size)
}

/// A supervisor, as `#[supervisor(…)]` declares it.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct Supervision {
    #[doc(hidden)]
    pub rules: Rules,
    /// The `max_restarts` of the rules applies to each worker of a pool, and not to their sum.
    #[doc(hidden)]
    pub budget_per_worker: bool,
    pub(crate) children: &'static [ChildSpec],
    /// The capacity of the mailboxes of children without one of their own, unless their enums
    /// decide that.
    pub(crate) capacity: Option<usize>,
}

/// The rules by which a supervisor restarts its children.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    pub(crate) strategy: Strategy,
    pub max_restarts: u32,
    pub within: Duration,
    pub(crate) auto_shutdown: AutoShutdown,
    pub(crate) backoff: Option<Backoff>,
}

impl Supervision {
    /// The `max_restarts` of a supervisor that never gives up.
    pub const UNLIMITED: u32 = u32::MAX;

    pub const fn new(
        strategy: Strategy,
        max_restarts: u32,
        within: Duration,
        auto_shutdown: AutoShutdown,
        children: &'static [ChildSpec],
    ) -> Supervision {
        let rules = Rules {
            strategy,
            max_restarts,
            within,
            auto_shutdown,
            backoff: None,
        };
        Supervision {
            rules,
            budget_per_worker: false,
            children,
            capacity: None,
        }
    }

    /// Returns true if the children are the workers of a pool.
    #[doc(hidden)]
    pub const fn is_of_a_pool(&self) -> bool {
        matches!(self.children, [workers] if workers.together)
    }

    /// Sets the backoff of `#[supervisor]`. The default of one value yields to the other value.
    pub const fn declared_backoff(
        self,
        min: Option<Duration>,
        max: Option<Duration>,
    ) -> Supervision {
        const MIN: Duration = Duration::from_millis(200);
        const MAX: Duration = Duration::from_secs(10);
        match (min, max) {
            (Some(min), Some(max)) => self.backoff(min, max),
            (Some(min), None) if min.as_nanos() > MAX.as_nanos() => self.backoff(min, min),
            (Some(min), None) => self.backoff(min, MAX),
            (None, Some(max)) if max.as_nanos() < MIN.as_nanos() => self.backoff(max, max),
            (None, Some(max)) => self.backoff(MIN, max),
            (None, None) => self.backoff(MIN, MAX),
        }
    }

    pub const fn backoff(mut self, min: Duration, max: Duration) -> Supervision {
        self.rules.backoff = Some(Backoff { min, max });
        self
    }
}

/// A child, as `#[child(…)]` declares it, or as `start_child` was given it.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct ChildSpec {
    pub(crate) name: &'static str,
    pub(crate) protocol: &'static str,
    pub(crate) rules: ChildRules,
    pub(crate) shutdown: Option<Patience>,
    pub(crate) dynamic: bool,
    /// A failed first start is considered a crash, and does not fail the start of the supervisor.
    pub(crate) retries_start: bool,
    /// The children of this declaration are the workers of a pool. They are stopped at once, as
    /// they do not depend on each other.
    pub(crate) together: bool,
    /// The number of children. None is one, without an index in its name.
    pub(crate) count: Option<usize>,
    /// The capacity of its mailbox, or that of each worker of a pool, unless its enum decides that.
    /// The mailbox exists before the factory is called, as handles do.
    pub(crate) capacity: Option<usize>,
    pub(crate) supervises: fn() -> Option<&'static Supervision>,
    pub(crate) functions: &'static ChildFunctions,
}

/// The rules by which one child is restarted.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChildRules {
    pub(crate) restart: Restart,
    pub(crate) significant: bool,
    /// Consecutive children of one kind are stopped together. The kind is the declaration of
    /// dynamic children and of workers, or [`CONCURRENT`].
    pub(crate) kind: Option<&'static str>,
}

/// The kind of children with `stops_concurrently`. No declaration has this name.
const CONCURRENT: &str = "(concurrent)";

impl ChildRules {
    /// Returns true for a dynamic child and for a worker of a pool.
    pub(crate) fn is_dynamic(&self) -> bool {
        self.kind.is_some_and(|kind| kind != CONCURRENT)
    }

    /// Applies the setting `stops_concurrently`. Dynamic children keep their kind.
    pub(crate) fn set_concurrent(&mut self, concurrent: bool) {
        if !self.is_dynamic() {
            self.kind = concurrent.then_some(CONCURRENT);
        }
    }
}

/// The functions that a supervisor calls for a child and that depend on its protocol. They are
/// pointers, so that only protocols of supervised children have them compiled.
#[derive(Debug)]
pub(crate) struct ChildFunctions {
    /// Makes the cell of a child, whose mailbox has this capacity unless its enum decides that.
    pub(crate) cell: fn(Arc<SystemInner>, Option<usize>) -> Arc<dyn AnyActor>,
    /// Makes the [`Child`](zctor_runtime::Child) that was given to `start_child`, to give it back.
    pub(crate) child: fn(AnyChild) -> Box<dyn Any + Send>,
}

impl ChildSpec {
    pub const fn restart(mut self, restart: Restart) -> ChildSpec {
        self.rules.restart = restart;
        self
    }

    pub const fn shutdown(mut self, limit: Patience) -> ChildSpec {
        self.shutdown = Some(limit);
        self
    }

    pub const fn significant(mut self) -> ChildSpec {
        self.rules.significant = true;
        self
    }

    pub const fn retry_start(mut self) -> ChildSpec {
        self.retries_start = true;
        self
    }

    pub const fn dynamic(mut self) -> ChildSpec {
        self.dynamic = true;
        self.rules.kind = Some(self.name);
        self
    }

    pub const fn count(mut self, count: usize) -> ChildSpec {
        assert!(
            count <= MAX_COUNT,
            "the `count` of a child is at most 100,000"
        );
        self.count = Some(count);
        self
    }

    pub const fn mailbox(mut self, capacity: usize) -> ChildSpec {
        self.capacity = Some(capacity);
        self
    }

    pub(crate) const fn together(mut self) -> ChildSpec {
        self.together = true;
        self.rules.kind = Some(self.name);
        self
    }

    pub(crate) fn is_supervisor(&self) -> bool {
        (self.supervises)().is_some()
    }

    /// Returns the time that the child may take to stop. A supervisor has no limit unless it is
    /// given one.
    pub(crate) fn patience(&self) -> Patience {
        match self.shutdown {
            Some(given) => given,
            None if self.is_supervisor() => Patience::Infinity,
            None => LIMIT,
        }
    }
}

/// A trait that no supervisor implements. Items that stand for the variants of its children have it
/// as a bound, so that the compiler says why these variants are missing.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "the children of `{Self}` are no variants of it: a `#[derive(…)]` belongs below `#[supervisor]`",
    label = "`{Self}` has no such variant",
    note = "`#[supervisor]` takes the children out of the enum, and a derive above it still finds them there"
)]
pub trait HasVariantsForChildren {}
