//! Answers about a followed message.

use serde_json::{Value, json};

use zctor::observe::Observe;

use super::answer::{Answer, Refusal, respond_json};
use super::server::{Following, Server};
use crate::model::encode::seconds;
use crate::record::reference;

pub(super) fn start(server: &Server, protocol: String, message: String) -> Answer {
    let follow = server
        .running()?
        .follow(&protocol, &message)
        .ok_or(Refusal::TracingOff)?;
    let id = server.last_follow.get() + 1;
    server.last_follow.set(id);
    server.follows.borrow_mut().insert(
        id,
        Following {
            follow,
            protocol,
            message,
        },
    );
    read(server, id)
}

pub(super) fn read(server: &Server, id: u64) -> Answer {
    let mut follows = server.follows.borrow_mut();
    let following = follows.renew(id).ok_or(Refusal::NoSuchFollow)?;
    Ok(respond_json(&describe(server, id, following)))
}

pub(super) fn all(server: &Server) -> Value {
    let follows = server.follows.borrow();
    follows
        .iter()
        .map(|(id, following)| describe(server, id, following))
        .collect()
}

fn describe(server: &Server, id: u64, following: &Following) -> Value {
    let recorder = server.recorder.borrow();
    let followed = following.follow.read();
    let steps = followed.steps.iter().map(|step| {
        json!({
            "parent": step.parent,
            "actor": reference(&recorder.actors, &step.actor),
            "protocol": step.actor.protocol(),
            "message": step.message,
            "sent": seconds(step.sent),
            "began": step.began.map(seconds),
            "ended": step.ended.map(seconds),
            "failed": step.failed,
        })
    });
    json!({
        "id": id,
        "protocol": following.protocol,
        "message": following.message,
        "done": followed.done,
        "cut": followed.cut,
        "steps": steps.collect::<Value>(),
    })
}
