//! The text and the dashboard, read by `promtool` and `prometheus` (Debian: prometheus):
//! `cargo test -p zctor-inspector --test inspector real_prometheus -- --ignored`.

use std::fs::{self, File};
use std::io::Write;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{self, Command, Stdio};

use serde_json::{Value, json};
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::{Inspector, prometheus_text_by_actor};

use super::added::awkward_series;
use super::{AWKWARD_NAME, DASHBOARD, Oven, Stone, eventually, namesake, system};

const MISSING: &str = "install prometheus and promtool";
const TOKEN: &str = "a-token-for-this-test";

#[test]
#[ignore = "needs promtool"]
fn promtool_accepts_text_of_each_mode() {
    for mode in [Metrics::Off, Metrics::Sampled, Metrics::Exact] {
        let system = system(AWKWARD_NAME, mode);
        let oven = Oven::builder(Stone)
            .name(AWKWARD_NAME)
            .spawn(&system)
            .unwrap();
        oven.bake().wait().unwrap();
        let mut promtool = Command::new("promtool")
            .args(["check", "metrics"])
            .stdin(Stdio::piped())
            .spawn()
            .expect(MISSING);
        let text = prometheus_text_by_actor(&system);
        promtool
            .stdin
            .take()
            .unwrap()
            .write_all(text.as_bytes())
            .unwrap();
        assert!(promtool.wait().unwrap().success(), "{text}");
    }
}

#[test]
#[ignore = "needs promtool"]
fn promtool_accepts_checks_and_series_of_other_crates() {
    let system = system("bakery", Metrics::Sampled);
    let _registration = awkward_series(&system);
    Inspector::builder().start(&system).unwrap();
    let mut promtool = Command::new("promtool")
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .spawn()
        .expect(MISSING);
    let text = prometheus_text_by_actor(&system);
    let mut input = promtool.stdin.take().unwrap();
    input.write_all(text.as_bytes()).unwrap();
    drop(input);
    assert!(promtool.wait().unwrap().success(), "{text}");
}

#[test]
#[ignore = "needs prometheus and promtool"]
fn scraped_inspector_answers_every_query_of_dashboard() {
    let system = system("bakery", Metrics::Sampled);
    let oven = Oven::builder(Stone)
        .name(AWKWARD_NAME)
        .spawn(&system)
        .unwrap();
    let other = namesake::Oven::spawn(&system, namesake::Steel);
    let inspector = Inspector::builder()
        .token(TOKEN)
        .serve(&system, "127.0.0.1:0")
        .unwrap();
    let prometheus = Prometheus::start(inspector.address());

    let mut baked = 0;
    let queries = dashboard_queries();
    assert!(queries.len() > 20);
    for query in queries {
        eventually(&query, || {
            oven.bake().wait().unwrap();
            for _ in 0..99 {
                other.bake().wait().unwrap();
            }
            baked += 100;
            // A quantile of nothing is NaN, which a panel shows as no data.
            prometheus
                .values(&query)
                .iter()
                .any(|value| value.is_finite())
        });
    }

    let by_name = format!("zctor_actor_messages_handled_total{{name={AWKWARD_NAME:?}}}");
    for (query, value) in [
        (r#"sum(zctor_messages_handled_total{job="plain"})"#, baked),
        (&by_name, baked / 100),
    ] {
        eventually(query, || prometheus.values(query) == [f64::from(value)]);
    }
    assert!(prometheus.values(r#"{job="plain",actor!=""}"#).is_empty());
    for name in [
        "messages_handled_total",
        "handling_seconds_bucket",
        "queue_seconds_bucket",
        "worker_busy_seconds_total",
    ] {
        assert_eq!(
            prometheus.values(&format!("sum(resets(zctor_{name}[1h]))")),
            [0.0],
            "{name}"
        );
    }
}

/// Returns the queries of all panels and variables, with Grafana's variables filled in.
fn dashboard_queries() -> Vec<String> {
    let variables = [
        ("$job", "plain"),
        ("$instance", ".*"),
        ("$protocol", "Oven"),
        ("$__rate_interval", "5m"),
        ("$__range", "1h"),
    ];
    let text = variables
        .iter()
        .fold(DASHBOARD.to_owned(), |text, (name, value)| {
            text.replace(name, value)
        });
    let dashboard: Value = serde_json::from_str(&text).unwrap();
    let mut queries = Vec::new();
    for variable in dashboard["templating"]["list"].as_array().unwrap() {
        if variable["type"] == "query" {
            let arguments = variable["query"]
                .as_str()
                .unwrap()
                .strip_prefix("label_values(")
                .unwrap();
            let (series, label) = arguments.trim_end_matches(')').rsplit_once(", ").unwrap();
            queries.push(format!(
                r#"{series} and on ({label}) zctor_actors{{{label}!=""}}"#
            ));
        }
    }
    for panel in dashboard["panels"].as_array().unwrap() {
        if panel["type"] != "row" {
            let targets = panel["targets"].as_array().unwrap();
            queries.extend(
                targets
                    .iter()
                    .map(|target| target["expr"].as_str().unwrap().to_owned()),
            );
        }
    }
    queries
}

/// A server on a free port of the loopback interface, killed when dropped.
struct Prometheus {
    process: process::Child,
    folder: PathBuf,
    url: String,
}

impl Prometheus {
    fn start(target: SocketAddr) -> Prometheus {
        let folder =
            Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("prometheus-{}", process::id()));
        fs::create_dir_all(&folder).unwrap();
        let job = |name, params| {
            json!({
                "job_name": name,
                "params": params,
                "scrape_interval": "2s",
                "authorization": {"credentials": TOKEN},
                "static_configs": [{"targets": [target.to_string()]}],
            })
        };
        let jobs = [
            job("plain", json!({})),
            job("by_actor", json!({"by": ["actor"]})),
        ];
        fs::write(
            folder.join("config.yml"),
            json!({"scrape_configs": jobs}).to_string(),
        )
        .unwrap();
        let log = folder.join("log");
        let process = Command::new("prometheus")
            .current_dir(&folder)
            .args([
                "--config.file=config.yml",
                "--storage.tsdb.path=data",
                "--web.listen-address=127.0.0.1:0",
            ])
            .stderr(File::create(&log).unwrap())
            .spawn()
            .expect(MISSING);
        let mut prometheus = Prometheus {
            process,
            folder,
            url: String::new(),
        };
        eventually("Prometheus is ready", || {
            let log = fs::read_to_string(&log).unwrap();
            assert!(prometheus.process.try_wait().unwrap().is_none(), "{log}");
            let listening = log.lines().find(|line| line.contains("Listening on"));
            let Some((_, address)) = listening.and_then(|line| line.split_once("address=")) else {
                return false;
            };
            prometheus.url = format!("http://{address}");
            log.contains("Server is ready")
        });
        prometheus
    }

    fn values(&self, query: &str) -> Vec<f64> {
        let output = Command::new("promtool")
            .args(["query", "instant", "--format=json", &self.url, query])
            .output()
            .expect(MISSING);
        assert!(output.status.success(), "{query}: {output:?}");
        let series: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
        series
            .iter()
            .map(|series| series["value"][1].as_str().unwrap().parse().unwrap())
            .collect()
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = fs::remove_dir_all(&self.folder);
    }
}
