//! [`Parts`]: the engine of one store, and the state that each feature keeps beside it.
//!
//! A feature that acts on commits gets a field here, and a line among the hooks.

use std::sync::Arc;

use zctor::System;
use zctor::extend::{Services, ShutdownPhase};
use zctor_health::Registration;

use crate::changes::sample::findings::Samples;
use crate::engine::call::traffic::AllTraffic;
use crate::engine::hook::CommitHook;
use crate::engine::shared::Engine;
use crate::engine::tenure::Term;
use crate::engine::{reader, writer};
use crate::format::packed::forget_defaults;
use crate::rows::open::OpenTables;
use crate::watch::owner::changes::ChangedKeys;
use crate::work::backlog::receivers::Backlogs;
use crate::work::backlog::surveyor::Surveyor;
use crate::work::delivery::shared::Delivery;
use crate::work::intake::shared::Intake;
use crate::work::jobs::shared::Queues;
use crate::work::poison::errands::AllErrands;

pub(crate) struct Parts {
    pub(crate) engine: Arc<Engine>,
    pub(crate) delivery: Arc<Delivery>,
    pub(crate) queues: Arc<Queues>,
    pub(crate) intake: Arc<Intake>,
    pub(crate) surveyor: Arc<Surveyor>,
    pub(crate) backlogs: Arc<Backlogs>,
    pub(crate) tables: Arc<OpenTables>,
    pub(crate) changes: Arc<ChangedKeys>,
    pub(crate) samples: Arc<Samples>,
    pub(crate) errands: AllErrands,
    #[cfg(feature = "test")]
    pub(crate) shapes: Arc<crate::changes::shapes::observed::Observed>,
    pub(crate) traffic: Arc<AllTraffic>,
}

impl Parts {
    pub(crate) fn new(engine: Engine) -> Arc<Parts> {
        // A simulation begins by opening a store.
        forget_defaults();
        let engine = Arc::new(engine);
        let surveyor = Surveyor::new(&engine);
        Arc::new(Parts {
            delivery: Delivery::new(&engine),
            queues: Arc::default(),
            intake: Intake::new(&engine),
            backlogs: Backlogs::new(&engine, &surveyor),
            tables: OpenTables::new(&engine),
            changes: ChangedKeys::new(&engine),
            samples: Arc::default(),
            errands: AllErrands::default(),
            #[cfg(feature = "test")]
            shapes: Arc::default(),
            traffic: Arc::default(),
            surveyor,
            engine,
        })
    }

    /// Starts the tasks. The store's `health` is reported until its last commit.
    pub(crate) fn start(&self, system: &System, term: &Arc<Term>, health: Registration) {
        let hooks: [Arc<dyn CommitHook>; _] = [
            self.queues.clone(),
            self.tables.clone(),
            self.surveyor.clone(),
            self.delivery.clone(),
            self.backlogs.clone(),
            self.changes.clone(),
            self.samples.clone(),
        ];
        #[cfg(feature = "test")]
        let hooks = Vec::from_iter(hooks.into_iter().chain([self.shapes.clone() as _]));
        let work = "the commits of a durable store".to_owned();
        let shutdown = system.shutdown_hook(ShutdownPhase::Replicas, work);
        let engine = Arc::clone(&self.engine);
        let term = Arc::clone(term);
        let services = &self.engine.system;
        services.spawn(async move {
            let _health = health;
            writer::run(engine, term, &hooks, shutdown).await;
        });
        services.spawn(Arc::clone(&self.backlogs).run());
        services.spawn(reader::run(Arc::clone(&self.engine)));
        services.spawn(Arc::clone(&self.surveyor).run());
        services.spawn(Arc::clone(&self.surveyor).request_after_start());
    }
}
