//! Passes requests about keys and dead letters on to the durable stores of the system.
//!
//! The answers hold customers' data, so they go only to the client that has asked, and are never kept.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::OwnedSemaphorePermit;
use tokio::task::spawn_local;
use tokio::time::timeout;
use zctor_health::stores::{self, Request};

use super::answer::{Answer, JSON, Refusal, respond};
use super::query::Query;
use super::server::Server;
use crate::model::text::{TEXT_BYTES, bounded};

/// Shorter than the page's own timeout, so that the page can say which side is slow.
const ANSWER_TIME: Duration = Duration::from_secs(10);
/// An action continues without its client, because a retry of many dead letters should not end halfway.
const ACTION_TIME: Duration = Duration::from_secs(120);
const KEY_BYTES: usize = 512;
const ID_BYTES: usize = 8 << 10;

pub(super) async fn key(server: &Server, query: &Query<'_>) -> Answer {
    let request = Request::Key {
        kind: query.text("kind", 1..=KEY_BYTES)?,
        key: query.text("key", 0..=KEY_BYTES)?,
        with_data: server.settings.show_data,
    };
    read(server, query, request).await
}

pub(super) async fn causes(server: &Server, query: &Query<'_>) -> Answer {
    let with_data = server.settings.show_data;
    read(server, query, Request::Causes { with_data }).await
}

async fn read(server: &Server, query: &Query<'_>, request: Request) -> Answer {
    let (answer, permit) = begin(server, query, request)?;
    finish(answer, permit, ANSWER_TIME).await
}

pub(super) async fn control(server: &Server, action: &str, query: &Query<'_>) -> Answer {
    if !server.settings.controls {
        return Err(Refusal::ControlsOff);
    }
    let id = || query.text("id", 1..=ID_BYTES);
    let request = match action {
        "retry" => Request::Retry(id()?),
        "discard" => Request::Discard(id()?),
        "retry-cause" => Request::RetryCause(id()?),
        "acknowledge-loss" => Request::AcknowledgeLoss,
        _ => return Err(Refusal::NotFound),
    };
    let (answer, permit) = begin(server, query, request)?;
    // Before the answer, because an action that fails or times out may still have taken effect.
    server.recorder.borrow_mut().note_store_control(action);
    let task = spawn_local(finish(answer, permit, ACTION_TIME));
    match timeout(ANSWER_TIME, task).await {
        Ok(answer) => answer.map_err(Refusal::internal)?,
        Err(_) => Err(Refusal::Unavailable(format!(
            "the store has not answered within {ANSWER_TIME:?}, but the action may still take effect"
        ))),
    }
}

fn begin(
    server: &Server,
    query: &Query<'_>,
    request: Request,
) -> Result<(stores::Answer, OwnedSemaphorePermit), Refusal> {
    let open = server.stores.open(server.running()?);
    let wanted = query.number("store")?;
    if wanted.is_none() && open.len() > 1 {
        let text = "this system has several stores, so `store` must name one";
        return Err(Refusal::BadRequest(text.to_owned()));
    }
    let (_, store) = open
        .iter()
        .find(|(number, _)| wanted.is_none_or(|wanted| wanted == *number))
        .ok_or(Refusal::NoSuchStore)?;
    let permit = Arc::clone(&server.stores.requests)
        .try_acquire_owned()
        .map_err(|_| Refusal::TooMany("requests to the store"))?;
    Ok((store.answer(request), permit))
}

async fn finish(answer: stores::Answer, permit: OwnedSemaphorePermit, limit: Duration) -> Answer {
    let json = timeout(limit, answer)
        .await
        .map_err(|_| Refusal::Unavailable(format!("the store has not answered within {limit:?}")))?
        .map_err(|refusal| match refusal {
            stores::Refusal::Invalid(text) => Refusal::BadRequest(bounded(text, TEXT_BYTES)),
            stores::Refusal::Unavailable(text) => Refusal::Unavailable(bounded(text, TEXT_BYTES)),
        })?;
    let mut response = respond(JSON, [json.into()]);
    response.body_mut().permit = Some(permit);
    Ok(response)
}
