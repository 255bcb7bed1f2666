//! Measures the nodes, the database and the latencies. A series is named `CHART.LINE`, such as `memory.a`.

use std::fs;

use zctor_rig::Server;

use super::customers::Customers;
use super::indexes::{self, Size};
use crate::tickets::Shop;

/// Each order stays in these tables, so their series are bytes for each order. The others are in MiB.
const TABLES_OF_ORDERS: [&str; 3] = ["zctor_states", "orders", "order_steps"];
const MIB: f64 = 1024.0 * 1024.0;

pub type Sample = Vec<(String, f64)>;

pub fn take(shop: &Shop, customers: &Customers, indexes: &[Size]) -> Sample {
    let mut sample = Sample::new();
    for (kind, mut times) in customers.take_latencies() {
        times.sort();
        let p99 = times[times.len() * 99 / 100];
        sample.push((format!("p99.{kind}"), p99.as_secs_f64() * 1000.0));
    }
    for node in &shop.nodes {
        node.check_alive();
        let (name, pid) = (node.name(), node.pid().to_string());
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).unwrap().count();
        sample.extend([
            (format!("memory.{name}"), memory(&pid).unwrap()),
            (format!("descriptors.{name}"), float(descriptors)),
            (format!("threads.{name}"), status(&pid, "Threads:").unwrap()),
        ]);
    }
    sample.extend(sessions(&shop.server));
    sample.extend(tables(&shop.server, customers.orders()));
    for Size { index, bytes, .. } in indexes {
        let mebibytes = float(usize::try_from(*bytes).unwrap()) / MIB;
        sample.push((format!("indexes.{index}"), mebibytes));
    }
    sample
}

/// A node could also leak in the server. A fail-over ends all sessions, so such a leak shows only in the plot.
fn sessions(server: &Server) -> [(String, f64); 2] {
    let pids = server.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
    [
        (
            "memory.sessions".into(),
            pids.lines().filter_map(memory).sum(),
        ),
        ("threads.sessions".into(), float(pids.lines().count())),
    ]
}

/// The sizes include dead rows, and the indexes that no node rebuilds.
fn tables(server: &Server, orders: u32) -> Sample {
    let sizes = server.sql(&format!(
        "SELECT relname, CASE WHEN relname IN {} THEN pg_table_size(relid) ELSE pg_total_relation_size(relid) END
        FROM pg_stat_user_tables",
        indexes::TABLES
    ));
    let series = sizes.lines().map(|line| {
        let (table, bytes) = line.split_once('|').unwrap();
        let bytes: f64 = bytes.parse().unwrap();
        if TABLES_OF_ORDERS.contains(&table) {
            (format!("per-order.{table}"), bytes / f64::from(orders))
        } else {
            (format!("tables.{table}"), bytes / MIB)
        }
    });
    series.collect()
}

/// Returns the resident MiB without files and shared buffers, unless the process has ended.
fn memory(pid: &str) -> Option<f64> {
    Some(status(pid, "RssAnon:")? / 1024.0)
}

fn status(pid: &str, field: &str) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let value = status.lines().find_map(|line| line.strip_prefix(field))?;
    value.split_whitespace().next()?.parse().ok()
}

fn float(count: usize) -> f64 {
    u32::try_from(count).unwrap().into()
}
