//! The hand-written ways to follow a row: `LISTEN` with `NOTIFY`, and polling.

use std::future::poll_fn;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::post;
use tokio_postgres::{AsyncMessage, Client, NoTls, Statement};

use super::stamps;
use crate::postgres::connect;

pub const POLL: Duration = Duration::from_millis(10);

const TABLE: &str = "CREATE TABLE IF NOT EXISTS tills (key bigint PRIMARY KEY, cents bigint);
    INSERT INTO tills VALUES (0, 0) ON CONFLICT DO NOTHING";
const UPDATE: &str = "UPDATE tills SET cents = cents + 1 WHERE key = 0 RETURNING cents";

struct Session {
    url: String,
    client: Client,
    update: Statement,
    notify: Statement,
    read: Statement,
}

async fn write(session: State<Arc<Session>>, Path(way): Path<String>) -> String {
    let statement = if way == "notify" {
        &session.notify
    } else {
        &session.update
    };
    let start = stamps::now();
    let row = session.client.query_one(statement, &[]).await.unwrap();
    stamps::written(row.get::<_, i64>(0).cast_unsigned(), start, stamps::now()).await
}

async fn listen(session: State<Arc<Session>>) {
    let (client, mut connection) = tokio_postgres::connect(&session.url, NoTls).await.unwrap();
    let client = Arc::new(client);
    let kept = Arc::clone(&client);
    stamps::observe(async move {
        // The connection closes when its client is dropped.
        let _client = kept;
        while let Some(message) = poll_fn(|cx| connection.poll_message(cx)).await {
            if let AsyncMessage::Notification(notification) = message.unwrap() {
                stamps::arrive(notification.payload().parse().unwrap());
            }
        }
    });
    client.batch_execute("LISTEN tills").await.unwrap();
}

async fn poll(session: State<Arc<Session>>) {
    stamps::observe(async move {
        let mut ticks = tokio::time::interval(POLL);
        loop {
            ticks.tick().await;
            let row = session.client.query_one(&session.read, &[]).await.unwrap();
            stamps::arrive(row.get::<_, i64>(0).cast_unsigned());
        }
    });
}

pub async fn router(url: &str) -> Router {
    let client = connect(url).await;
    client.batch_execute(TABLE).await.unwrap();
    let prepare = async |sql: &str| client.prepare(sql).await.unwrap();
    let session = Session {
        url: url.to_owned(),
        update: prepare(UPDATE).await,
        notify: prepare(&format!("{UPDATE}, pg_notify('tills', cents::text)")).await,
        read: prepare("SELECT cents FROM tills WHERE key = 0").await,
        client,
    };
    Router::new()
        .route("/write/{way}", post(write))
        .route("/observe/notify", post(listen))
        .route("/observe/poll", post(poll))
        .route("/arrivals/{last}", post(stamps::arrivals))
        .with_state(Arc::new(session))
}
