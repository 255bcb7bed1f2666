//! The server: `server [ADDRESS] [FOLDER]` serves the page from the folder of `wasm-bindgen`, and counts all clicks.

use std::path::{Path, PathBuf};

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::Html;
use axum::routing::{MethodRouter, get};
use clicks::{Counter, CounterHandle, CounterState};
use zctor::prelude::*;

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let address = arguments
        .next()
        .unwrap_or_else(|| "127.0.0.1:3000".to_owned());
    let folder = PathBuf::from(
        arguments
            .next()
            .unwrap_or_else(|| concat!(env!("CARGO_MANIFEST_DIR"), "/target/pkg").to_owned()),
    );

    let system = System::on_tokio()?;
    let routes = Router::new()
        .route("/", get(Html(include_str!("index.html"))))
        .route(
            "/clicks.js",
            file(&folder.join("clicks.js"), "text/javascript").await?,
        )
        .route(
            "/clicks_bg.wasm",
            file(&folder.join("clicks_bg.wasm"), "application/wasm").await?,
        )
        .route(
            "/clicks",
            get(|counter| add(counter, 0)).post(|counter| add(counter, 1)),
        )
        .with_state(Counter::spawn(&system, CounterState::default()));
    let listener = tokio::net::TcpListener::bind(address).await?;
    println!("listening on http://{}", listener.local_addr()?);
    axum::serve(listener, routes).await?;
    system.shutdown().await
}

async fn add(State(counter): State<CounterHandle>, clicks: u64) -> Result<String, StatusCode> {
    let count = counter.add(clicks).await;
    count.map(|count| count.to_string()).map_err(|error| {
        StatusCode::from_u16(error.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    })
}

async fn file(path: &Path, kind: &'static str) -> zctor::Result<MethodRouter<CounterHandle>> {
    let bytes = tokio::fs::read(path).await;
    let bytes =
        bytes.map_err(|error| format!("{}: {error}; build the page first", path.display()))?;
    Ok(get(([(CONTENT_TYPE, kind)], bytes)))
}
