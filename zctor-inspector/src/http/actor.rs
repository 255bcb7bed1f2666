//! Answers about one actor: its details, its state, and the controls.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use hyper::body::Bytes;
use serde_json::{Value, json};
use tokio::time::timeout;
use zctor::observe::Observe;
use zctor::observe::{RestartError, StateError};
use zctor::{ActorId, System};

use super::answer::{Answer, JSON, Refusal, respond, respond_json};
use super::server::{Server, Watching};
use crate::keys;
use crate::model::actor::{Actor, State, find};
use crate::model::encode::{encode, rounded, seconds};
use crate::model::text::{TEXT_BYTES, bounded};
use crate::record::{Recorder, timing};

const EVENTS: usize = 50;
/// The most actors that are asked for their state between two frames.
const STATES: usize = 64;
const STATE_TIME: Duration = Duration::from_millis(400);

pub(super) async fn details(server: &Server, id: u64) -> Answer {
    if !server.ended.get() && keys::is_active(&server.system, id) {
        server.recorder.borrow_mut().pin_key(id);
        let has_row = find(&server.recorder.borrow().actors, id).is_some();
        if !has_row {
            server.new_frame.notified().await;
        }
    }
    let recorder = server.recorder.borrow();
    let actor = find(&recorder.actors, id).ok_or(Refusal::NoSuchActor)?;
    let mut watches = server.watches.borrow_mut();
    if watches.renew(id).is_none()
        && let Some(watch) = server.system.watch(ActorId::from_number(id))
    {
        watches.insert(
            id,
            Watching {
                watch,
                since: rounded(recorder.now()),
            },
        );
    }
    Ok(respond_json(&describe(&recorder, actor, watches.renew(id))))
}

pub(super) fn all_watched(server: &Server) -> BTreeMap<u64, Value> {
    let (recorder, watches) = (server.recorder.borrow(), server.watches.borrow());
    let entry = |(id, watching)| {
        Some((
            id,
            describe(&recorder, find(&recorder.actors, id)?, Some(watching)),
        ))
    };
    watches.iter().filter_map(entry).collect()
}

fn describe(recorder: &Recorder, actor: &Actor, watching: Option<&Watching>) -> Value {
    let watched = watching.map(|watching| watching.watch.read());
    let recent = watched
        .iter()
        .flat_map(|watched| &watched.recent)
        .map(|handled| {
            json!({
                "message": handled.message,
                "began": seconds(handled.began),
                "waited": handled.waited.map(seconds),
                "took": seconds(handled.took),
                "failed": handled.failed,
            })
        });
    let mail = actor.mail_by_variant.iter().filter(|(_, count)| *count > 0);
    let mail = mail.map(|(message, count)| json!({"message": message, "count": count}));
    let events = recorder.history.events();
    let events: Vec<_> = events
        .filter(|event| event.actor.as_ref().is_some_and(|of| of.id == actor.id))
        .collect();
    let running = watching.filter(|_| actor.state != State::Ended);
    json!({
        "actor": actor,
        "age": rounded(actor.age),
        "watched_since": running.map(|watching| watching.since),
        "handling": watched.as_ref().and_then(|watched| timing(&watched.handling)),
        "waiting": watched.as_ref().and_then(|watched| timing(&watched.waiting)),
        "mail": mail.collect::<Value>(),
        "recent": recent.collect::<Value>(),
        "events": events[events.len().saturating_sub(EVENTS)..],
    })
}

pub(super) async fn state(server: &Server, id: u64) -> Answer {
    let system = server.running()?;
    let shared = {
        let mut states = server.states.borrow_mut();
        if states.len() == STATES && !states.contains_key(&id) {
            return Err(Refusal::TooMany("requests for states"));
        }
        Rc::clone(states.entry(id).or_default())
    };
    let state = shared.get_or_try_init(|| ask_state(system, id)).await?;
    Ok(respond(JSON, [state.clone()]))
}

async fn ask_state(system: &System, id: u64) -> Result<Bytes, Refusal> {
    // The second limit is in real time: the clock of a system under test may stand still.
    let result = timeout(
        STATE_TIME,
        system.state_of(ActorId::from_number(id), STATE_TIME),
    )
    .await;
    let (status, text, cut) = match result.unwrap_or(Err(StateError::Busy)) {
        Ok(state) => ("shown", state.text, state.cut),
        Err(error) => {
            let status = match error {
                StateError::NoSuchActor => return Err(Refusal::NoSuchActor),
                StateError::NotInspectable => "not_inspectable",
                StateError::Busy => "busy",
                _ => "failed",
            };
            (status, bounded(error, TEXT_BYTES), false)
        }
    };
    Ok(encode(&json!({"status": status, "text": text, "cut": cut})).into())
}

pub(super) fn control(server: &Server, id: u64, action: &str) -> Answer {
    if !server.settings.controls {
        return Err(Refusal::ControlsOff);
    }
    let (system, actor) = (server.running()?, ActorId::from_number(id));
    let at = server.recorder.borrow().now();
    let exists = match action {
        "pause" => system.pause_actor(actor),
        "resume" => system.resume_actor(actor),
        "stop" => system.stop_actor(actor),
        "kill" => system.kill_actor(actor),
        "restart" => match system.restart_actor(actor) {
            Ok(()) => true,
            Err(RestartError::NoSuchActor) => false,
            Err(error) => return Err(Refusal::NotRestartable(bounded(error, TEXT_BYTES))),
        },
        _ => return Err(Refusal::NotFound),
    };
    if !exists {
        return Err(Refusal::NoSuchActor);
    }
    if action == "pause" {
        server.paused.borrow_mut().insert(id);
    } else if action == "resume" {
        server.paused.borrow_mut().remove(&id);
    }
    server.recorder.borrow_mut().note_control(at, id, action);
    Ok(respond_json(&json!({"done": action})))
}
