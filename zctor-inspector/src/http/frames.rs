//! Answers that are made of frames: the news, one frame, and the saved page.

use std::sync::Arc;

use hyper::Response;
use hyper::body::Bytes;
use hyper::header::{CONTENT_DISPOSITION, HeaderValue};
use serde::Serialize;
use serde_json::json;

use super::answer::{Answer, Content, HTML, JSON, Refusal, respond};
use super::server::{Info, Server};
use super::{actor, events, follow, store_list};
use crate::model::encode::encode_open;
use crate::model::event::Event;
use crate::model::frame::Point;
use crate::page;

#[derive(Serialize)]
struct News<'a> {
    info: &'a Info,
    node: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stores: Vec<store_list::Listed>,
    n: u64,
    oldest: u64,
    ended: bool,
    points: Vec<&'a Point>,
    events: Vec<&'a Event>,
}

pub(super) fn live(server: &Server, since: u64, flows: bool) -> Response<Content> {
    if flows {
        server.recorder.borrow_mut().count_senders(&server.system);
    }
    respond(JSON, news(server, since))
}

fn news(server: &Server, since: u64) -> [Bytes; 3] {
    let recorder = server.recorder.borrow();
    let (n, history) = (recorder.frame.n, &recorder.history);
    // A number from the future is one of an earlier run of the program.
    let since = if since > n { 0 } else { since };
    let mut head = encode_open(&News {
        info: &server.info,
        node: server.cluster.get().map(|nodes| nodes.name().to_owned()),
        stores: server.stores.list(&server.system),
        n,
        oldest: history.since(0).next().map_or(n, |moment| moment.point.n),
        ended: server.ended.get(),
        points: history.since(since).map(|moment| &moment.point).collect(),
        events: history.events().filter(|it| it.frame > since).collect(),
    });
    head.extend(br#","frame":"#);
    [
        head.into(),
        if since < n {
            recorder.newest()
        } else {
            "null".into()
        },
        "}".into(),
    ]
}

pub(super) fn one(server: &Server, n: u64) -> Answer {
    let recorder = server.recorder.borrow();
    if n == recorder.frame.n {
        return Ok(respond(JSON, [recorder.newest()]));
    }
    let moment = recorder.history.since(0).find(|moment| moment.point.n == n);
    Ok(respond(
        JSON,
        [moment.ok_or(Refusal::NoSuchFrame)?.frame.clone()],
    ))
}

pub(super) async fn save(server: &Server) -> Answer {
    let permit = Arc::clone(&server.saves)
        .try_acquire_owned()
        .map_err(|_| Refusal::TooMany("saves"))?;
    let html = page::load().map_err(Refusal::internal)?.html.into_owned();
    let script = html
        .find("<script")
        .ok_or_else(|| Refusal::internal("the page has no script"))?;
    let html = Bytes::from(html);
    let backtraces = events::backtraces(server, |_| true).await?;
    let details = json!({
        "backtraces": backtraces,
        "actors": actor::all_watched(server),
        "follows": follow::all(server),
    });

    let mut parts = vec![
        html.slice(..script),
        r#"<script type="application/json" id="zctor-saved">"#.into(),
        encode_open(&details).into(),
        r#","live":"#.into(),
    ];
    parts.extend(news(server, 0));
    parts.push(r#","frames":["#.into());
    for (index, moment) in server.recorder.borrow().history.since(0).enumerate() {
        parts.extend((index > 0).then(|| ",".into()));
        parts.push(moment.frame.clone());
    }
    parts.extend(["]}</script>".into(), html.slice(script..)]);

    let mut response = respond(HTML, parts);
    response.body_mut().permit = Some(permit);
    let file = HeaderValue::from_static(r#"attachment; filename="zctor-inspector.html""#);
    response.headers_mut().insert(CONTENT_DISPOSITION, file);
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nodes::Membership;
    use crate::settings::Settings;
    use crate::verdict::Verdict;

    #[test]
    fn news_after_the_last_frame_says_that_the_system_has_ended() {
        let system = zctor::System::new().unwrap();
        let verdict = Verdict::new(&system);
        let server = Server::new(
            system.unowned(),
            Settings::default(),
            Membership::default(),
            verdict,
        );
        let read =
            || serde_json::from_slice::<serde_json::Value>(&news(&server, 0).concat()).unwrap();
        assert_eq!(read()["ended"], false);
        system.shutdown().wait().unwrap();
        server.take_frame(true);
        assert_eq!(read()["ended"], true);
        assert_eq!(read()["oldest"], 1);
    }
}
