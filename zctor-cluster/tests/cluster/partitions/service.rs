//! The program of `docs/clusters/deploying.md`, letter for letter.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use axum::{Router, routing::get};
use tokio::net::TcpListener;
use zctor::{prelude::*, supervising::Task};
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, Config};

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

#[supervisor]
enum Server {
    #[child(shutdown = "5s")]
    Http(Task),
}

struct ServerState(Router);

impl ServerChildren for ServerState {
    fn http(&mut self, _: &ServerHandle) -> Child<Task> {
        let routes = self.0.clone().route("/healthz", get(async || "ok"));
        Task::child(|stop| async move {
            let listener = TcpListener::bind((std::env::var("NODE_IP")?.trim(), 8080)).await?;
            let server = axum::serve(listener, routes);
            Ok(server.with_graceful_shutdown(stop).await?)
        })
    }
}

pub async fn serve<F>(system: System, app: fn(Cluster) -> F) -> zctor::Result<()>
where
    F: Future<Output = Router> + Send + 'static,
{
    let (node, config) = (system.unowned(), config()?);
    let server = Server::spawn_from(&system, async move {
        let cluster = Cluster::join(&node, config).await?;
        zctor::Result::<_>::Ok(ServerState(app(cluster).await))
    });
    system.shutdown_on_signal(&server).await
}
