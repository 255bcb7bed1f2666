//! The paths of the API.

use std::borrow::Cow;
use std::rc::Rc;

use hyper::header::{CONTENT_SECURITY_POLICY, HeaderValue};
use hyper::{Method, Response, Uri};
use zctor::System;

use super::answer::{Answer, Content, HTML, Refusal, respond, respond_json};
use super::query::{Query, number};
use super::server::Server;
use super::target::Target;
use super::{actor, events, follow, frames, keys, nodes, probes, store};
use crate::{export, page};

/// Answers a client that the guard has admitted.
pub(super) async fn respond_to(server: &Rc<Server>, target: &Target) -> Response<Content> {
    let answer = route(server, target).await;
    let mut response = answer.unwrap_or_else(|refusal| refusal.response());
    if target.accepts_gzip {
        server.gzip.borrow_mut().compress(&mut response);
    }
    response
}

async fn route(server: &Rc<Server>, target: &Target) -> Answer {
    let (path, query) = (segments(&target.path), Query(&target.query));
    let changes = match path[..] {
        ["api", "actors", _, action] => action != "state",
        ["api", "follows"] => true,
        ["api", "store", action] => !matches!(action, "key" | "causes"),
        _ => false,
    };
    match (changes, &target.method) {
        (true, &Method::POST) | (false, &Method::GET | &Method::HEAD) => {}
        (true, _) => return Err(Refusal::Method("POST")),
        (false, _) => return Err(Refusal::Method("GET, HEAD")),
    }
    let is_own = |node: &str| {
        server
            .cluster
            .get()
            .is_some_and(|nodes| nodes.name() == node)
    };
    match query.get("node") {
        Some(node) if path != [""] && !is_own(&node) => {
            require_shared(&path)?;
            nodes::forward(server, &node, &format!("{}?{}", target.path, target.query)).await
        }
        _ => answer(server, &path, query).await,
    }
}

/// Answers another node. Its request is never forwarded again.
pub(super) async fn route_for_node(server: &Rc<Server>, target: &str) -> Answer {
    let uri: Uri = target.parse().map_err(|_| Refusal::NotFound)?;
    let path = segments(uri.path());
    require_shared(&path)?;
    answer(server, &path, Query(uri.query().unwrap_or_default())).await
}

fn segments(path: &str) -> Vec<&str> {
    path.splitn(6, '/').skip(1).collect()
}

/// Refuses the paths that other nodes cannot read.
fn require_shared(path: &[&str]) -> Result<(), Refusal> {
    match path {
        ["api", "live" | "summary" | "health" | "keys"]
        | ["api", "frames" | "actors" | "events", _]
        | ["api", "actors", _, "state"] => Ok(()),
        _ => Err(Refusal::ReadOnly),
    }
}

async fn answer(server: &Rc<Server>, path: &[&str], query: Query<'_>) -> Answer {
    match path[..] {
        [""] => page(),
        ["api", "nodes"] => Ok(nodes::list(server).await),
        ["api", "summary"] => Ok(respond_json(&nodes::summary(server))),
        ["api", "health"] => Ok(probes::health(&server.verdict)),
        ["metrics"] => metrics(server, query.get("by").as_deref()),
        ["api", "live"] => {
            let flows = query.number("flows")?.is_some_and(|flows| flows > 0);
            Ok(frames::live(
                server,
                query.number("since")?.unwrap_or(0),
                flows,
            ))
        }
        ["api", "frames", n] => frames::one(server, number("the frame", n)?),
        ["api", "save"] => frames::save(server).await,
        ["api", "actors", id] => actor::details(server, number("the actor", id)?).await,
        ["api", "actors", id, "state"] => actor::state(server, number("the actor", id)?).await,
        ["api", "actors", id, action] => actor::control(server, number("the actor", id)?, action),
        ["api", "keys"] => keys::search(server, &query.name("search")?).await,
        ["api", "store", "key"] => store::key(server, &query).await,
        ["api", "store", "causes"] => store::causes(server, &query).await,
        ["api", "store", action] => store::control(server, action, &query).await,
        ["api", "events"] => events::stream(server, query.number("since")?, query.number("limit")?),
        ["api", "events", n] => events::one(server, number("the event", n)?).await,
        ["api", "follows"] => {
            follow::start(server, query.name("protocol")?, query.name("message")?)
        }
        ["api", "follows", id] => follow::read(server, number("the follow", id)?),
        _ => Err(Refusal::NotFound),
    }
}

fn page() -> Answer {
    let page = page::load().map_err(Refusal::internal)?;
    let policy = HeaderValue::from_str(&page.policy).map_err(Refusal::internal)?;
    let html = match page.html {
        Cow::Borrowed(html) => html.into(),
        Cow::Owned(html) => html.into(),
    };
    let mut response = respond(HTML, [html]);
    response
        .headers_mut()
        .insert(CONTENT_SECURITY_POLICY, policy);
    Ok(response)
}

fn metrics(server: &Server, by: Option<&str>) -> Answer {
    let (index, write): (_, fn(&System) -> String) = match by {
        None => (0, export::prometheus_text),
        Some("actor") => (1, export::prometheus_text_by_actor),
        Some(_) => return Err(Refusal::BadRequest("`by` must be `actor`".to_owned())),
    };
    let system = server.running()?;
    let mut exports = server.exports.borrow_mut();
    let text = exports[index].get_or_insert_with(|| write(system).into());
    Ok(respond(
        "text/plain; version=0.0.4; charset=utf-8",
        [text.clone()],
    ))
}
