//! Starts the tasks of a store, and reports its health for as long as they run.

use std::sync::Arc;

use zctor::System;
use zctor::extend::ShutdownPhase;

use super::clock::Clock;
use super::health::{database, doctor, kinds};
use super::shared::Engine;
use super::tenure::{OwnedShards, Term};
use super::{backlog, reader, writer};
use crate::backend::{Backend, Session};

pub(crate) fn start(
    system: &System,
    backend: Box<dyn Backend>,
    session: &Session,
    term: &Arc<Term>,
    owned: OwnedShards,
    clock: Clock,
) -> Arc<Engine> {
    let engine = Arc::new(Engine::new(system, backend, session, owned, clock));
    let work = "the commits of a durable store".to_owned();
    let shutdown = system.shutdown_hook(ShutdownPhase::Replicas, work);
    let reported = Arc::clone(&engine);
    let health = zctor_health::register(system, move |report| {
        let engine = &reported;
        // The result is for the next report.
        if engine.findings.take_turn(engine.now()) {
            engine.request_survey();
        }
        kinds::describe(engine, report);
        engine
            .tables
            .describe(engine.system.now(), &engine.traffic, report);
        database::describe(engine, report);
    });
    let writer = writer::run(Arc::clone(&engine), Arc::clone(term), shutdown);
    engine.system.spawn(async move {
        let _health = health;
        writer.await;
    });
    if engine.backend.diagnosis().is_some() {
        engine.system.spawn(doctor::run(Arc::clone(&engine)));
    }
    engine.system.spawn(backlog::count(Arc::clone(&engine)));
    engine.system.spawn(reader::read(Arc::clone(&engine)));
    engine.system.spawn(reader::survey(Arc::clone(&engine)));
    engine
        .system
        .spawn(reader::survey_after_grace(Arc::clone(&engine)));
    engine
}
