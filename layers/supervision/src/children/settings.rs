//! Finds the settings of a `Child` that would have no effect under a supervisor.

use std::any::Any;

use zctor_runtime::internals::{AnyActor, ChildSettings, MOST};

use crate::children::in_tree::capacity_of;
use crate::children::options::Restart;
use crate::children::spec::ChildSpec;

pub(crate) fn restart_of(settings: &ChildSettings) -> Option<Restart> {
    (settings.restart.as_deref()? as &dyn Any)
        .downcast_ref()
        .copied()
}

/// Returns the error for such a setting, which says where it belongs. A factory may repeat what its `spec` says.
pub(crate) fn unusable(
    settings: &ChildSettings,
    spec: &ChildSpec,
    child: &dyn AnyActor,
) -> Option<String> {
    let differs =
        |capacity: &usize| capacity_of(child).map(|has| has.min(MOST)) != Some(MOST.min(*capacity));
    let declare = |setting: &str, mark: &str| match spec.together {
        true => format!("`{setting}` has no effect on the worker of a pool: remove it"),
        false => format!(
            "`{setting}` has no effect on a declared child: write `#[child({mark})]` in the enum of its supervisor"
        ),
    };
    Some(if let Some(capacity) = settings.capacity.filter(differs) {
        format!(
            "`.mailbox({capacity})` has no effect on a declared child, which has its mailbox before its factory is called: write `#[child(mailbox = {capacity})]` in the enum of its supervisor"
        )
    } else if let Some(restart) = restart_of(settings).filter(|it| *it != spec.rules.restart) {
        declare(
            &format!(".restart(Restart::{restart:?})"),
            &format!("restart = {restart}"),
        )
    } else if settings.significant && !spec.rules.significant {
        declare(".significant()", "significant")
    } else if settings.max_restarts.is_some() {
        "`.max_restarts(…)` is for `ctx.spawn_child`: set `max_restarts` in `#[supervisor(…)]`, or on the builder of the pool".to_owned()
    } else if settings.backoff.is_some() && spec.rules.restart == Restart::Temporary {
        "`.backoff(…)` has no effect on a temporary child, which is never restarted: make it transient or permanent".to_owned()
    } else if settings.ends_with_last_handle {
        "`.ends_with_last_handle()` is for `ctx.spawn_child`: a supervisor holds its children, so remove it, and let the child call `ctx.stop()` when it is done".to_owned()
    } else {
        return None;
    })
}
