//! The messages between actors: their counts, and messages that are followed. Both need the feature `tracing`, by
//! which a message knows its sender.

mod flow_tables;
pub(crate) mod flows;
pub(crate) mod follow;
mod follow_logs;
pub(crate) mod records;
mod sampler;

use std::any::Any;
use std::sync::Arc;

use zctor_runtime::internals::{AnyActor, Core, Follower};
use zctor_runtime::{ActorId, System};
use zctor_trace::{Actor, Sender, Step, Steps};

use crate::traffic::flow_tables::FlowTables;
use crate::traffic::follow_logs::FollowLogs;
use crate::traffic::records::Flow;
use crate::traffic::sampler::Sample;

#[derive(Default)]
struct Traffic {
    flows: FlowTables,
    follows: Arc<FollowLogs>,
}

impl Traffic {
    /// Returns the follower of a system, which the first call makes.
    fn of(system: &System) -> Option<Arc<Traffic>> {
        let follower = zctor_trace::IS_ON.then_some(&system.inner().follower)?;
        let follower = follower.get_or_init(|| Arc::<Traffic>::default());
        (Arc::clone(follower) as Arc<dyn Any + Send + Sync>)
            .downcast()
            .ok()
    }

    #[cold]
    fn add_flow(&self, from: Sender, to: &Core, variant: usize, sample: &Sample) {
        let from = (from.system == to.system_address()).then_some(ActorId::new(from.id));
        self.flows.add((from, to.id, variant), sample, || {
            Some(Flow {
                from: match from {
                    Some(id) => Some(to.system.registry.find(id)?.core().label()),
                    None => None,
                },
                to: to.label(),
                message: to.names(variant).1,
                count: 0,
            })
        });
    }
}

impl Follower for Traffic {
    fn waits(&self) -> bool {
        self.follows.any_waits()
    }

    fn steps(&self, parents: &[Arc<dyn Step>], to: &dyn AnyActor, variant: usize) -> Steps {
        let to = to.core();
        let (protocol, message) = to.names(variant);
        match !parents.is_empty() || self.follows.may_want(protocol, message) {
            true => self
                .follows
                .add_steps(parents, &to.label(), message, &to.system.events),
            false => Vec::new(),
        }
    }

    fn count(&self, from: Sender, to: &dyn AnyActor, variant: usize) {
        if let Some(period) = self.flows.period()
            && let Some(sample) = sampler::sample(
                period,
                from.protocol,
                to.core().as_sender().protocol,
                variant,
            )
        {
            self.add_flow(from, to.core(), variant, &sample);
        }
    }
}
