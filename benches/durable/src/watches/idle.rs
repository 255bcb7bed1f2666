//! The memory and the statements of watches whose keys do not change.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::begin;
use crate::postgres::Postgres;
use crate::servers::Server;

const SETTLE: Duration = Duration::from_secs(2);
const TIME: Duration = Duration::from_secs(5);
const MEMORIES: &[&str] = if cfg!(feature = "heap") {
    &["resident", "heap"]
} else {
    &["resident"]
};

async fn memory(server: &Server) -> [f64; MEMORIES.len()] {
    let mut bytes = [0.0; MEMORIES.len()];
    for (bytes, name) in bytes.iter_mut().zip(MEMORIES) {
        *bytes = server.sum(&format!("GET /memory/{name}")).await;
    }
    bytes
}

/// Leaves the watches of the last size open.
pub async fn curve(postgres: &Postgres, owners: &Server, watching: &Server, sizes: &[u64]) {
    // The first watches page in code and open connections, which later ones do not.
    watching
        .sum(&format!("POST /spawn/{}/0/1", sizes[0].min(30)))
        .await;
    begin(watching, sizes[0].min(30), 1).await;
    watching.sum("POST /stop").await;
    let cpu_time = || owners.cpu_time() + watching.cpu_time();
    let rest = async || {
        sleep(SETTLE).await;
        let (before, begun) = (cpu_time(), Instant::now());
        let statements = postgres.statement_rate(TIME).await;
        (
            statements,
            (cpu_time() - before).div_duration_f64(begun.elapsed()) * 100.0,
        )
    };
    let (idle, cpu) = rest().await;
    println!("\nidle watches: bytes for each\n");
    println!(
        "| watches | memory | user's task | watching node, without the task | owners | statements/s (ratio) | % of a core, all nodes | s to open the added watches |"
    );
    println!("| 0 | | | | | {idle:.1} | {cpu:.1} | |");
    let empty = (memory(watching).await, memory(owners).await);
    let (mut tasks, mut open) = ([0.0; MEMORIES.len()], 0);
    for &size in sizes {
        let before = memory(watching).await;
        watching
            .sum(&format!("POST /spawn/{}/{open}/1", size - open))
            .await;
        let (spawned, begun) = (memory(watching).await, Instant::now());
        begin(watching, size, 1).await;
        let took = begun.elapsed().as_secs_f64();
        owners
            .until_sum("GET /series/zctor_durable_watched_queries", size)
            .await;
        let (statements, cpu) = rest().await;
        let full = (memory(watching).await, memory(owners).await);
        for (index, name) in MEMORIES.iter().enumerate() {
            tasks[index] += spawned[index] - before[index];
            print!("| {size} | {name} | {:.0} |", tasks[index] / size as f64);
            for bytes in [
                full.0[index] - empty.0[index] - tasks[index],
                full.1[index] - empty.1[index],
            ] {
                let each = bytes / size as f64;
                print!(" {each:.0} |");
            }
            let ratio = statements / idle;
            println!(" {statements:.1} ({ratio:.2}) | {cpu:.1} | {took:.2} |");
        }
        open = size;
    }
    let errors = watching.sum("GET /errors").await;
    let active = owners.sum("GET /series/zctor_keyed_active").await;
    println!(
        "\nThe watches have yielded {errors} errors, and the owners have {active} active keys."
    );
}
