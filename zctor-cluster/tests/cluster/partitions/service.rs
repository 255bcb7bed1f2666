//! The program of `docs/deploying.md`, letter for letter.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use axum::{Router, routing::get};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use zctor::System;
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, ClusterError, Config};

fn config() -> zctor::Result<Config> {
    let var = |name| std::env::var(name).map_err(|error| format!("{name}: {error}"));
    let dir = PathBuf::from(var("TLS_DIR")?);
    let tls = Tls::from_files(dir.join("ca.crt"), dir.join("tls.crt"), dir.join("tls.key"))?;
    let address = SocketAddr::new(var("NODE_IP")?.trim().parse()?, 7400);
    let link = Direct::new(address.to_string()).tls(tls);
    Ok(Config::new(var("NODE_NAME")?, link)
        .seeds(var("SEEDS")?.split_terminator(','))
        .cluster_name(var("CLUSTER_NAME")?)
        .require_cluster_name()
        .join_timeout(Duration::from_secs(60))
        .leave_at_shutdown())
}

pub async fn serve(system: System, app: impl AsyncFnOnce(Cluster) -> Router) -> zctor::Result<()> {
    let mut sigterm = signal(SignalKind::terminate())?;
    let mut same_sigterm = signal(SignalKind::terminate())?;
    let deadline = async move {
        same_sigterm.recv().await;
        tokio::time::sleep(Duration::from_secs(10)).await;
    };
    let config = config()?;
    let start = async { Ok::<_, ClusterError>(app(Cluster::join(&system, config).await?).await) };
    let routes = tokio::select! {
        routes = start => routes?.route("/healthz", get(async || "ok")),
        _ = sigterm.recv() => return system.shutdown().await,
    };
    let listener = TcpListener::bind((std::env::var("NODE_IP")?.trim(), 8080)).await?;
    let server = axum::serve(listener, routes)
        .with_graceful_shutdown(async move { _ = sigterm.recv().await });
    tokio::select! {
        served = server => served?,
        () = deadline => {}
    }
    system.shutdown().await
}
