//! The HTTP face. Each node takes all requests, since its handle finds the leader.
//!
//! | request | effect |
//! |---|---|
//! | `GET /keys/KEY` | a linearizable read: 200, or 404 |
//! | `GET /keys/KEY?stale` | a read of this replica, also without a majority |
//! | `GET /keys/KEY?after=N` | a watch: the latest value once its version is above N, or 304 after a minute |
//! | `PUT`, `POST`, `DELETE /keys/KEY` | sets the value, appends to it, removes it: 204 |
//! | a write with `?if=N` | compare-and-swap: 412 unless the version is N, which is 0 for a new key |
//! | `GET /status` | this replica's view of the group |
//! | `POST /leader/NODE` | makes that node the leader, for example before you stop the present one: 200, or 409 |
//!
//! The header `version` has the key's version. After 503 a write was not applied. After 504 it may
//! have been, or may still be: only a write with `?if` is then safe to repeat.
//!
//! A key is not percent-decoded. The server trusts its local clients: it limits the sizes of keys
//! and values, but not the number of keys or connections, nor the time that a request may take to arrive.

use std::convert::Infallible;
use std::fmt::{Debug, Display};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};
use zctor::AskError;
use zctor_raft::Replica;

use crate::store::{Change, Item, MAX_VALUE, Refusal, Store, StoreHandle};

const MAX_KEY: usize = 1024;
const ASK_LIMIT: Duration = Duration::from_secs(5);
const WATCH_LIMIT: Duration = Duration::from_secs(60);

pub async fn serve(listener: TcpListener, replica: Replica<Store>, reader: StoreHandle) {
    // All connections write by one handle, whose commands share entries of the log.
    let server = Server {
        writer: replica.handle(),
        reader,
        replica,
    };
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                eprintln!("kv: cannot accept a connection: {error}");
                sleep(Duration::from_secs(1)).await;
                continue;
            }
        };
        stream.set_nodelay(true).ok();
        let server = server.clone();
        tokio::spawn(async move {
            let service = service_fn(|request| server.respond(request));
            http1::Builder::new()
                .serve_connection(TokioIo::new(stream), service)
                .await
        });
    }
}

#[derive(Clone)]
struct Server {
    replica: Replica<Store>,
    writer: StoreHandle,
    /// Not a clone of `writer`, whose queries would wait for the writes of other connections.
    reader: StoreHandle,
}

impl Server {
    async fn respond(
        &self,
        request: Request<Incoming>,
    ) -> Result<hyper::Response<Full<Bytes>>, Infallible> {
        let (Ok(answer) | Err(answer)) = self.route(request).await;
        let mut response = hyper::Response::new(Full::new(answer.body));
        *response.status_mut() = answer.status;
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/plain"));
        headers.insert(
            header::X_CONTENT_TYPE_OPTIONS,
            HeaderValue::from_static("nosniff"),
        );
        if let Some(version) = answer.version {
            headers.insert("version", version.into());
        }
        Ok(response)
    }

    async fn route(&self, request: Request<Incoming>) -> Result<Answer, Answer> {
        let (head, body) = request.into_parts();
        if is_from_web_page(&head.headers) {
            return Err(Answer::text(
                StatusCode::FORBIDDEN,
                "use the host 127.0.0.1 or localhost, and no Origin",
            ));
        }
        if head.method == Method::GET && head.uri.path() == "/status" {
            return Ok(Answer::text(
                StatusCode::OK,
                format!("{:#?}", self.replica.status()),
            ));
        }
        if head.method == Method::POST
            && let Some(node) = head.uri.path().strip_prefix("/leader/")
        {
            return match self.replica.transfer_leadership(node).await {
                Ok(()) => Ok(Answer::text(StatusCode::OK, format!("{node} leads"))),
                Err(error) => Err(Answer::text(StatusCode::CONFLICT, error)),
            };
        }
        let key = parse_key(head.uri.path())?;
        let query = head.uri.query();
        let change = match head.method {
            Method::GET => return self.read(key, query).await,
            Method::PUT => Change::Put(read_body(body).await?),
            Method::POST => Change::Append(read_body(body).await?),
            Method::DELETE => Change::Delete,
            _ => {
                return Err(Answer::text(
                    StatusCode::NOT_IMPLEMENTED,
                    "use GET, PUT, POST or DELETE",
                ));
            }
        };
        let expected = query.map(|it| parse_version(it, "if=")).transpose()?;
        match self
            .writer
            .write(key, change, expected)
            .timeout(ASK_LIMIT)
            .await
        {
            Ok(version) => Ok(Answer::empty(StatusCode::NO_CONTENT, version)),
            Err(AskError::Failed(refusal)) => Err(refusal.into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn read(&self, key: String, query: Option<&str>) -> Result<Answer, Answer> {
        match query {
            None => Ok(self.reader.read(key).timeout(ASK_LIMIT).await?.into()),
            Some("stale") => self.wait_for(key, 0).await,
            Some(query) => {
                let seen = parse_version(query, "after=")?;
                timeout(WATCH_LIMIT, self.wait_for(key, seen.saturating_add(1)))
                    .await
                    .unwrap_or(Ok(Answer::empty(StatusCode::NOT_MODIFIED, seen)))
            }
        }
    }

    /// Waits until this replica has `version` of a key, or a later one.
    async fn wait_for(&self, key: String, version: u64) -> Result<Answer, Answer> {
        // Before the first read, so that no write falls between the two.
        let mut changes = self.replica.changes();
        loop {
            let peek = self.reader.peek(key.clone(), version);
            if let Some(item) = peek.timeout(ASK_LIMIT).await? {
                return Ok(item.into());
            }
            if changes.next().await.is_none() {
                return Err(Answer::text(
                    StatusCode::SERVICE_UNAVAILABLE,
                    "the replica has stopped",
                ));
            }
        }
    }
}

/// Recognizes cross-site requests and DNS rebinding, by which a page could reach a loopback port.
fn is_from_web_page(headers: &HeaderMap) -> bool {
    let host = headers
        .get(header::HOST)
        .and_then(|it| it.to_str().ok()?.split(':').next());
    headers.contains_key(header::ORIGIN) || !matches!(host, Some("127.0.0.1" | "localhost"))
}

fn parse_key(path: &str) -> Result<String, Answer> {
    match path.strip_prefix("/keys/") {
        Some(key) if (1..=MAX_KEY).contains(&key.len()) => Ok(key.to_owned()),
        _ => Err(Answer::text(
            StatusCode::BAD_REQUEST,
            format!("use /status, or /keys/KEY with a key of 1 to {MAX_KEY} bytes"),
        )),
    }
}

fn parse_version(query: &str, prefix: &str) -> Result<u64, Answer> {
    let version = query.strip_prefix(prefix).and_then(|it| it.parse().ok());
    let help = "a read takes ?stale or ?after=VERSION, and a write ?if=VERSION";
    version.ok_or_else(|| Answer::text(StatusCode::BAD_REQUEST, help))
}

async fn read_body(body: Incoming) -> Result<Bytes, Answer> {
    match Limited::new(body, MAX_VALUE).collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(Refusal::TooLarge.into()),
        Err(error) => Err(Answer::text(StatusCode::BAD_REQUEST, error)),
    }
}

struct Answer {
    status: StatusCode,
    version: Option<u64>,
    body: Bytes,
}

impl Answer {
    fn text(status: StatusCode, text: impl Display) -> Answer {
        Answer {
            status,
            version: None,
            body: format!("{text}\n").into(),
        }
    }

    fn empty(status: StatusCode, version: u64) -> Answer {
        Answer {
            status,
            version: Some(version),
            body: Bytes::new(),
        }
    }
}

impl From<Item> for Answer {
    fn from(item: Item) -> Answer {
        match item.value {
            Some(body) => Answer {
                body,
                ..Answer::empty(StatusCode::OK, item.version)
            },
            None => Answer::empty(StatusCode::NOT_FOUND, item.version),
        }
    }
}

impl From<Refusal> for Answer {
    fn from(refusal: Refusal) -> Answer {
        match refusal {
            Refusal::Conflict { version } => {
                Answer::empty(StatusCode::PRECONDITION_FAILED, version)
            }
            Refusal::TooLarge => Answer::text(
                StatusCode::PAYLOAD_TOO_LARGE,
                format!("a value has at most {MAX_VALUE} bytes"),
            ),
        }
    }
}

impl<E: Debug> From<AskError<E>> for Answer {
    fn from(error: AskError<E>) -> Answer {
        let status = match error {
            AskError::Unavailable { .. } | AskError::Full { .. } => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::GATEWAY_TIMEOUT,
        };
        Answer::text(status, error)
    }
}
