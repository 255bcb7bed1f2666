//! The answers of the inspector, with the fields that are shown. internals/inspector-api.md defines them.

use serde::Deserialize;

/// The version of the API that these types describe.
pub const VERSION: u32 = 1;

#[derive(Clone, Copy, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    Ok,
    Warning,
    Critical,
    #[serde(other)]
    Unknown,
}

#[derive(Deserialize)]
pub struct Live {
    pub info: Info,
    pub n: u64,
    pub oldest: u64,
    pub ended: bool,
    pub points: Vec<Point>,
    pub events: Vec<Event>,
    pub frame: Option<Frame>,
}

#[derive(Deserialize)]
pub struct Info {
    pub api: u32,
    pub instance: String,
    pub system: String,
    pub interval: f64,
    pub metrics: String,
    pub tracing: bool,
    pub controls: bool,
}

#[derive(Deserialize)]
pub struct Point {
    pub n: u64,
    pub at: f64,
    pub rate: f64,
    pub crashes: u64,
    pub problems: u64,
    pub severity: Severity,
}

#[derive(Deserialize)]
pub struct Reference {
    pub id: u64,
    pub name: String,
}

#[derive(Deserialize)]
pub struct Event {
    pub n: u64,
    pub frame: u64,
    pub at: f64,
    pub level: String,
    pub actor: Option<Reference>,
    pub text: String,
    pub location: Option<String>,
    pub backtrace: Option<String>,
}

#[derive(Deserialize)]
pub struct Frame {
    pub n: u64,
    pub at: f64,
    pub health: Health,
    pub totals: Totals,
    pub workers: Vec<Worker>,
    pub protocols: Vec<Protocol>,
    pub lists: Lists,
    pub graph: Graph,
    pub process: Option<Process>,
    pub panels: Vec<Panel>,
    #[serde(default)]
    pub internal_protocols: Vec<String>,
    pub actors: Vec<Actor>,
    pub left_out: u64,
    #[serde(default)]
    pub unlisted_keys: u64,
    pub cut: bool,
}

#[derive(Deserialize)]
pub struct Process {
    pub memory: u64,
    pub memory_limit: Option<u64>,
    pub memory_growth: i64,
    pub cpu: f64,
}

#[derive(Deserialize)]
pub struct Panel {
    pub title: String,
    pub columns: Vec<String>,
    pub rows: Vec<PanelRow>,
    #[serde(default)]
    pub first_page: bool,
    pub note: Option<String>,
    pub left_out: u64,
}

#[derive(Deserialize)]
pub struct PanelRow {
    pub severity: Severity,
    pub cells: Vec<String>,
}

#[derive(Deserialize)]
pub struct Health {
    pub severity: Severity,
    pub status: String,
    pub text: String,
    pub problem_count: u64,
    pub checks: Vec<Check>,
    pub problems: Vec<Problem>,
}

#[derive(Deserialize)]
pub struct Check {
    pub severity: Severity,
    pub title: String,
    pub status: String,
    pub rule: String,
    pub why_not: Option<String>,
}

#[derive(Deserialize)]
pub struct Problem {
    pub severity: Severity,
    pub count: u64,
    pub who: Option<Reference>,
    pub text: String,
    pub detail: String,
    pub rule: String,
    pub since: f64,
    pub hurts: Vec<Reference>,
    pub hurt_count: u64,
    pub chain: Vec<ChainLink>,
    pub event: Option<u64>,
}

#[derive(Deserialize)]
pub struct ChainLink {
    pub actor: Reference,
    pub waits: Option<String>,
    pub message: Option<String>,
}

#[derive(Deserialize)]
pub struct Failing {
    pub failures: Option<Failures>,
    #[serde(default)]
    pub errors: u64,
    pub failure_rate: Option<f64>,
    pub failure_share: Option<f64>,
}

#[derive(Deserialize)]
pub struct Failures {
    pub timed_out: u64,
    pub cancelled: u64,
    pub refused: u64,
    pub crashed: u64,
    pub unreachable: u64,
}

#[derive(Deserialize)]
pub struct Totals {
    #[serde(flatten)]
    pub failing: Failing,
    pub actors: u64,
    pub rate: f64,
    pub mail: u64,
    pub lost: u64,
    pub restarts: u64,
    pub busy: Option<f64>,
    pub handling: Option<Times>,
    pub ready_wait: Option<Times>,
}

#[derive(Deserialize)]
pub struct Times {
    pub mean: f64,
    pub p50: f64,
    pub p99: f64,
    pub max: f64,
    pub sampled: bool,
}

#[derive(Deserialize)]
pub struct Worker {
    pub index: u64,
    pub busy: Option<f64>,
    pub steals: u64,
}

#[derive(Deserialize)]
pub struct Protocol {
    pub name: String,
    pub actors: u64,
    pub actor_growth: i64,
    pub mail: u64,
    pub mail_growth: i64,
    pub rate: f64,
    pub restarts: u64,
    pub trouble: Option<Severity>,
    #[serde(flatten)]
    pub failing: Failing,
    pub messages: Vec<Message>,
}

#[derive(Deserialize)]
pub struct Message {
    pub name: String,
    pub rate: f64,
    pub handled: u64,
    pub failed: u64,
    pub dropped: u64,
    pub skipped: u64,
    #[serde(flatten)]
    pub failing: Failing,
    pub last_error: Option<String>,
    pub handling: Option<Times>,
    pub waiting: Option<Times>,
}

#[derive(Deserialize)]
pub struct Lists {
    pub mail: Vec<MostMail>,
    pub slowest: Vec<Slowest>,
    pub failures: Vec<MostFailures>,
}

#[derive(Deserialize)]
pub struct MostMail {
    pub actor: Reference,
    pub mail: u64,
    pub growth: i64,
}

#[derive(Deserialize)]
pub struct Slowest {
    pub protocol: String,
    pub message: String,
    pub p99: f64,
    pub mean: f64,
}

#[derive(Deserialize)]
pub struct MostFailures {
    pub actor: Reference,
    pub failed: u64,
    pub restarts: u64,
}

#[derive(Deserialize)]
pub struct Graph {
    pub groups: Vec<Group>,
    pub counted: bool,
    pub sampled: bool,
    pub left_out: u64,
    pub edges: Vec<Edge<String>>,
    pub actor_edges: Vec<Edge<u64>>,
}

#[derive(Deserialize)]
pub struct Group {
    pub key: String,
    pub name: String,
}

#[derive(Deserialize)]
pub struct Edge<K> {
    pub from: Option<K>,
    pub to: K,
    pub message: String,
    pub rate: f64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Actor {
    pub id: u64,
    pub name: String,
    pub protocol: String,
    pub state: String,
    pub parent: Option<u64>,
    pub mail: u64,
    pub capacity: Option<u64>,
    pub oldest_mail: Option<f64>,
    pub rate: f64,
    pub mean: Option<f64>,
    pub handled: u64,
    pub failed: u64,
    pub lost: u64,
    pub returned: u64,
    pub restarts: u64,
    pub restarts_left: Option<u64>,
    pub budget: Option<Budget>,
    pub in_hand: Option<InHand>,
    pub waits_for: Vec<Wait>,
    pub breakers: Vec<Breaker>,
    pub trouble: Option<String>,
    pub stuck: bool,
}

#[derive(Deserialize)]
pub struct Budget {
    pub left: u64,
    pub max: u64,
    pub within: f64,
}

#[derive(Deserialize)]
pub struct InHand {
    pub message: String,
    pub since: f64,
}

#[derive(Deserialize)]
pub struct Wait {
    pub actor: Reference,
    pub message: String,
    pub kind: String,
}

#[derive(Deserialize)]
pub struct Breaker {
    pub message: String,
    pub state: String,
}

#[derive(Deserialize)]
pub struct ActorDetail {
    pub actor: Actor,
    pub watched_since: Option<f64>,
    pub handling: Option<Times>,
    pub waiting: Option<Times>,
    pub mail: Vec<Mail>,
    pub recent: Vec<Handled>,
}

#[derive(Deserialize)]
pub struct Mail {
    pub message: String,
    pub count: u64,
}

#[derive(Deserialize)]
pub struct Handled {
    pub message: String,
    pub began: f64,
    pub waited: Option<f64>,
    pub took: f64,
    pub failed: bool,
}

#[derive(Deserialize)]
pub struct ActorState {
    pub text: String,
    pub cut: bool,
}

#[derive(Deserialize)]
pub struct Follow {
    pub id: u64,
    pub protocol: String,
    pub message: String,
    pub done: bool,
    pub cut: bool,
    pub steps: Vec<Step>,
}

#[derive(Deserialize)]
pub struct Step {
    pub parent: Option<usize>,
    pub actor: Reference,
    pub message: String,
    pub sent: f64,
    pub began: Option<f64>,
    pub ended: Option<f64>,
    pub failed: bool,
}

#[derive(Deserialize)]
pub struct Refusal {
    pub error: String,
    pub text: String,
}

impl Actor {
    /// Returns the state to show. The inspector calls a stuck actor "running".
    pub fn shown_state(&self) -> &str {
        if self.stuck && self.state == "running" {
            "stuck"
        } else {
            &self.state
        }
    }
}

impl Frame {
    pub fn has_first_page(&self) -> bool {
        self.panels.iter().any(|panel| panel.first_page)
    }

    pub fn is_internal(&self, protocol: &str) -> bool {
        self.internal_protocols.iter().any(|name| name == protocol)
    }

    pub fn actor(&self, id: u64) -> Option<&Actor> {
        let index = self
            .actors
            .binary_search_by_key(&id, |actor| actor.id)
            .ok()?;
        self.actors.get(index)
    }
}
