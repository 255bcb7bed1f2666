//! Responses and refusals.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::task::{Context, Poll, ready};

use hyper::body::{Bytes, Frame, SizeHint};
use hyper::header::{self, HeaderValue};
use hyper::{Response, StatusCode};
use serde::Serialize;
use serde_json::json;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::model::encode::encode;
use crate::verdict::Stale;

pub(super) const JSON: &str = "application/json";
pub(super) const HTML: &str = "text/html; charset=utf-8";

pub(super) type Answer = Result<Response<Content>, Refusal>;

/// A body: its parts, then its stream.
#[derive(Default)]
pub(super) struct Content {
    pub(super) parts: VecDeque<Bytes>,
    pub(super) stream: Option<mpsc::Receiver<Bytes>>,
    /// A place among the answers of its kind, until it is sent.
    pub(super) permit: Option<OwnedSemaphorePermit>,
}

impl Content {
    pub(super) fn poll_frame(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let part = match (self.parts.pop_front(), &mut self.stream) {
            (None, Some(stream)) => ready!(stream.poll_recv(cx)),
            (part, _) => part,
        };
        Poll::Ready(part.map(|part| Ok(Frame::data(part))))
    }

    pub(super) fn size_hint(&self) -> SizeHint {
        match self.stream {
            Some(_) => SizeHint::new(),
            None => SizeHint::with_exact(self.parts.iter().map(|part| part.len() as u64).sum()),
        }
    }
}

pub(super) fn respond(
    media_type: &'static str,
    parts: impl IntoIterator<Item = Bytes>,
) -> Response<Content> {
    let mut response = Response::new(Content {
        parts: parts.into_iter().collect(),
        ..Content::default()
    });
    for (name, value) in [
        (header::CONTENT_TYPE, media_type),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::X_FRAME_OPTIONS, "DENY"),
        (header::REFERRER_POLICY, "same-origin"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

pub(super) fn respond_json(value: &impl Serialize) -> Response<Content> {
    respond(JSON, [encode(value).into()])
}

#[derive(Debug, PartialEq)]
pub(super) enum Refusal {
    BadRequest(String),
    Token,
    ForeignHost,
    ForeignOrigin,
    ControlsOff,
    ReadOnly,
    NotFound,
    NoSuchActor,
    NoSuchFrame,
    NoSuchEvent,
    NoSuchFollow,
    NoSuchStore,
    /// The path takes only this method.
    Method(&'static str),
    NotRestartable(String),
    TracingOff,
    Ended,
    Stopped,
    Body,
    Internal(String),
    Unreachable(String),
    Unavailable(String),
    TooMany(&'static str),
}

impl Refusal {
    pub(super) fn internal(error: impl ToString) -> Refusal {
        Refusal::Internal(error.to_string())
    }

    pub(super) fn response(&self) -> Response<Content> {
        let (status, error, text): (u16, &str, &str) = match self {
            Self::BadRequest(text) => (400, "bad_request", text),
            Self::Token => (
                401,
                "token",
                "send the token as `Authorization: Bearer TOKEN`",
            ),
            Self::ForeignHost => (
                403,
                "foreign_host",
                "this host name needs `Inspector::builder().allow_host(…)`",
            ),
            Self::ForeignOrigin => (403, "foreign_origin", "pages of other sites are refused"),
            Self::ControlsOff => (
                403,
                "controls_off",
                "controls need `Inspector::builder().controls(true)`",
            ),
            Self::ReadOnly => (403, "read_only", "this needs the node's own inspector"),
            Self::NotFound => (
                404,
                "not_found",
                "no such path; begin with / or /api/live. If a proxy passes a prefix on, set \
                 `Inspector::builder().path_prefix(…)`",
            ),
            Self::NoSuchActor => (404, "no_such_actor", "no running actor has this id"),
            Self::NoSuchFrame => (404, "no_such_frame", "this frame is not kept"),
            Self::NoSuchEvent => (404, "no_such_event", "this event is not kept"),
            Self::NoSuchFollow => (404, "no_such_follow", "this follow is not kept"),
            Self::NoSuchStore => (404, "no_such_store", "this store is not open"),
            Self::Method(method) => (405, "method", &format!("this path takes {method}")),
            Self::NotRestartable(text) => (409, "not_restartable", text),
            Self::TracingOff => (
                409,
                "tracing_off",
                "this needs the feature `tracing` of zctor-inspector",
            ),
            Self::Ended => (410, "ended", Stale::Ended.text()),
            Self::Stopped => (410, "stopped", Stale::Stopped.text()),
            Self::Body => (413, "body", "requests have no body"),
            Self::Internal(text) => (500, "internal", text),
            Self::Unreachable(text) => (502, "unreachable", text),
            Self::Unavailable(text) => (503, "unavailable", text),
            Self::TooMany(things) => (
                503,
                "too_many",
                &format!("too many {things}; try again later"),
            ),
        };
        let mut response = respond_json(&json!({"error": error, "text": text}));
        *response.status_mut() = StatusCode::from_u16(status).expect("the codes above are valid");
        let (name, value) = match self {
            Self::Token => (header::WWW_AUTHENTICATE, "Bearer"),
            Self::Method(method) => (header::ALLOW, *method),
            Self::TooMany(_) => (header::RETRY_AFTER, "1"),
            _ => return response,
        };
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
        response
    }
}
