//! Answers whose status is the verdict. They do not need the inspector's thread.

use hyper::{Method, Response, StatusCode};
use zctor_health::Severity;

use super::answer::{Content, JSON, Refusal, respond};
use super::target::Target;
use crate::verdict::Verdict;

/// Answers `/healthz` and `/readyz`, and returns `None` for other paths. No guard comes before
/// this, so the answer has nothing but the status.
pub(super) fn answer(verdict: &Verdict, target: &Target) -> Option<Response<Content>> {
    let probe = match target.path.as_str() {
        "/healthz" => Verdict::is_live,
        "/readyz" => Verdict::is_ready,
        _ => return None,
    };
    if !matches!(target.method, Method::GET | Method::HEAD) {
        return Some(Refusal::Method("GET, HEAD").response());
    }
    let passes = probe(verdict);
    let word = if passes { "ok" } else { "unavailable" };
    let response = respond("text/plain; charset=utf-8", [word.into()]);
    Some(with_status(response, passes))
}

/// Answers `/api/health`.
pub(super) fn health(verdict: &Verdict) -> Response<Content> {
    let (severity, json) = verdict.json();
    with_status(respond(JSON, [json]), severity < Severity::Critical)
}

fn with_status(mut response: Response<Content>, passes: bool) -> Response<Content> {
    if !passes {
        *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
    }
    response
}
