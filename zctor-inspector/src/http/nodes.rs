//! Answers about the nodes of a cluster: their list, and the data of one of them.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Bytes;
use hyper::{Response, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::answer::{Answer, Content, JSON, Refusal, respond};
use super::server::Server;
use crate::model::encode::{encode, rounded, seconds};
use crate::model::health::{Severity, Status};
use crate::model::text::{TEXT_BYTES, bounded, span};
use crate::nodes::{Document, Nodes};

/// The times in which a node must give its summary, and any other answer.
const SUMMARY_TIME: Duration = Duration::from_secs(2);
const ANSWER_TIME: Duration = Duration::from_secs(10);

/// The first line and the figures of a node.
#[derive(Deserialize, Serialize)]
pub(super) struct Summary {
    status: String,
    /// None if it is unknown.
    severity: Option<String>,
    text: String,
    figures: Option<Figures>,
}

#[derive(Deserialize, Serialize)]
struct Figures {
    actors: u64,
    rate: f64,
    mail: u64,
    p99: Option<f64>,
    busy: Option<f64>,
    lost: u64,
    failure_rate: Option<f64>,
}

#[derive(Serialize)]
struct Row {
    name: String,
    #[serde(flatten)]
    summary: Summary,
    left_ago: Option<f64>,
    lost: bool,
}

impl Summary {
    fn without_figures(status: &str, text: &str) -> Summary {
        Summary {
            status: status.to_owned(),
            severity: None,
            text: bounded(text, TEXT_BYTES),
            figures: None,
        }
    }
}

pub(super) fn summary(server: &Server) -> Summary {
    if server.ended.get() {
        return Summary::without_figures("unknown", "the system has ended");
    }
    let recorder = server.recorder.borrow();
    let (health, totals) = (&recorder.frame.health, &recorder.frame.totals);
    let status = match health.status {
        Status::Wrong => "wrong",
        Status::Well if health.checked == health.checks.len() => "well",
        _ => "unknown",
    };
    Summary {
        severity: Some(health.severity.to_string()),
        figures: Some(Figures {
            actors: totals.actors,
            rate: totals.rate,
            mail: totals.mail,
            p99: totals.handling.as_ref().map(|times| times.p99),
            busy: totals.busy,
            lost: totals.lost,
            failure_rate: totals.requests.failure_rate,
        }),
        ..Summary::without_figures(status, &health.text)
    }
}

pub(super) async fn list(server: &Server) -> Response<Content> {
    let Some(nodes) = server.cluster.get() else {
        return respond(JSON, [r#"{"own":null,"nodes":[]}"#.into()]);
    };
    let shared = Rc::clone(&server.nodes.borrow());
    respond(
        JSON,
        [shared.get_or_init(|| ask_all(server, nodes)).await.clone()],
    )
}

async fn ask_all(server: &Server, nodes: Arc<dyn Nodes>) -> Bytes {
    let mut asked = JoinSet::new();
    for name in nodes.others() {
        let nodes = Arc::clone(&nodes);
        asked.spawn_local(async move {
            let summary = read(&*nodes, &name, "/api/summary", SUMMARY_TIME)
                .await
                .and_then(|(_, json)| {
                    serde_json::from_str(&json).map_err(|_| "its answer is no summary".to_owned())
                });
            (
                name,
                summary.unwrap_or_else(|why| Summary::without_figures("unknown", &why)),
            )
        });
    }
    let mut present = asked.join_all().await;
    present.push((nodes.name().to_owned(), summary(server)));

    let departed = nodes.departed().into_iter().map(|gone| Row {
        name: gone.name,
        summary: Summary {
            severity: Some(gone.severity.to_string()),
            ..Summary::without_figures("left", &gone.reason)
        },
        left_ago: Some(rounded(seconds(gone.ago))),
        lost: gone.severity != Severity::Ok,
    });
    let present = present.into_iter().map(|(name, summary)| Row {
        name,
        summary,
        left_ago: None,
        lost: false,
    });
    // A node that has just left or come back is in both lists.
    let rows: BTreeMap<_, _> = departed
        .chain(present)
        .map(|row| (row.name.clone(), row))
        .collect();
    let rows: Vec<_> = rows.into_values().collect();
    encode(&json!({"own": nodes.name(), "nodes": rows})).into()
}

/// Returns the answer of another node.
pub(super) async fn forward(server: &Server, node: &str, target: &str) -> Answer {
    let document = match server.cluster.get() {
        Some(nodes) => read(&*nodes, node, target, ANSWER_TIME).await,
        None => Err("this inspector has no cluster".to_owned()),
    };
    let (status, json) = document.map_err(|why| {
        let text = format!("The node {node} cannot be read: {why}.");
        Refusal::Unreachable(bounded(text, TEXT_BYTES))
    })?;
    let mut response = respond(JSON, [json.into()]);
    *response.status_mut() = StatusCode::from_u16(status).map_err(Refusal::internal)?;
    Ok(response)
}

async fn read(nodes: &dyn Nodes, node: &str, target: &str, limit: Duration) -> Document {
    let answer = timeout(limit, nodes.read(node, target)).await;
    answer.unwrap_or_else(|_| Err(format!("no answer within {}", span(seconds(limit)))))
}
