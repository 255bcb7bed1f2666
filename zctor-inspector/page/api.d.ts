// The JSON of internals/inspector-api.md, as far as the page reads it. Only the type checker uses this file.

type Ref = { id: number; name: string };
type Times = { count: number; mean: number; p50: number; p90: number; p99: number; max: number; sampled: boolean };
type Severity = "ok" | "warning" | "critical";
type Control = "pause" | "resume" | "stop" | "kill" | "restart";

interface Info {
  instance: string;
  system: string;
  started: number;
  interval: number;
  keeps: number;
  metrics: "off" | "sampled" | "exact";
  tracing: boolean;
  controls: boolean;
  show_data: boolean;
}

interface Cluster {
  own: string | null;
  nodes: ClusterNode[];
}

interface ClusterNode {
  name: string;
  status: "well" | "wrong" | "unknown" | "left";
  severity: Severity | null;
  lost: boolean;
  text: string;
  left_ago: number | null;
  figures: {
    actors: number;
    rate: number;
    failure_rate: number | null;
    mail: number;
    p99: number | null;
    busy: number | null;
    lost: number;
  } | null;
}

interface Live {
  node?: string | null;
  stores?: ListedStore[];
  info: Info;
  n: number;
  oldest: number;
  ended: boolean;
  points: Point[];
  events: LogEvent[];
  frame: Frame | null;
}

interface Point {
  n: number;
  at: number;
  actors: number;
  rate: number;
  mail: number;
  p99: number | null;
  busy: number | null;
  lost: number;
  restarts: number;
  crashes: number;
  problems: number;
  severity: Severity;
  failures: number;
  memory: number | null;
  cpu: number | null;
}

interface LogEvent {
  n: number;
  frame: number;
  at: number;
  kind: string;
  level: "info" | "warning" | "error";
  actor: Ref | null;
  text: string;
  location: string | null;
  has_backtrace: boolean;
  backtrace?: string | null;
}

interface Check {
  check: string;
  severity: Severity;
  title: string;
  status: "well" | "wrong" | "not_checked";
  rule: string;
  why_not: string | null;
}

interface Problem {
  check: string;
  severity: Severity;
  count: number;
  protocol: string | null;
  who: Ref | null;
  text: string;
  detail: string;
  rule: string;
  since: number;
  hurts: Ref[];
  hurt_count: number;
  chain: { actor: Ref; waits: string | null; message: string | null }[];
  event: number | null;
}

interface Failing {
  failures: Record<string, number> | null;
  errors?: number;
  failure_rate: number | null;
  failure_share: number | null;
}

interface Protocol extends Failing {
  name: string;
  actors: number;
  mail: number;
  rate: number;
  restarts: number;
  actor_growth: number;
  mail_growth: number;
  spawned: number;
  trouble: Severity | null;
  messages: Variant[];
}

interface Process {
  memory: number;
  memory_limit: number | null;
  memory_growth: number;
  cpu: number;
}

interface Panel {
  title: string;
  first_page?: boolean;
  note?: string;
  columns: string[];
  rows: { severity: Severity; cells: string[] }[];
  left_out: number;
}

interface Variant extends Failing {
  name: string;
  rate: number;
  handled: number;
  failed: number;
  dropped: number;
  skipped: number;
  last_error: string | null;
  handling: Times | null;
  waiting: Times | null;
}

interface Graph {
  groups: { key: string; kind: string; name: string; actors: number; mail: number; rate: number }[];
  counted: boolean;
  sampled: boolean;
  left_out: number;
  edges: { from: string | null; to: string; message: string; rate: number }[];
  actor_edges: { from: number | null; to: number; message: string; rate: number }[];
}

interface Frame {
  n: number;
  at: number;
  window: number;
  health: {
    status: "well" | "wrong";
    severity: Severity;
    live: boolean;
    starting: boolean;
    text: string;
    checked: number;
    problem_count: number;
    checks: Check[];
    problems: Problem[];
  };
  totals: Failing & {
    skipped: number;
    actors: number;
    rate: number;
    mail: number;
    lost: number;
    restarts: number;
    busy: number | null;
    blocked_workers: number | null;
    handling: Times | null;
    ready_wait: Times | null;
  };
  workers: { index: number; busy: number; steals: number }[];
  protocols: Protocol[];
  process: Process | null;
  panels: Panel[];
  internal_protocols?: string[];
  lists: {
    mail: { actor: Ref; mail: number; growth: number }[];
    slowest: { protocol: string; message: string; p99: number }[];
    failures: { actor: Ref; failed: number; restarts: number }[];
  };
  graph: Graph;
  actors: Actor[];
  left_out: number;
  cut: boolean;
  unlisted_keys?: number;
}

interface Keys {
  keys: Ref[];
  matches: number;
}

interface Actor extends Ref {
  protocol: string;
  state: string;
  role?: "supervisor" | "pool";
  parent?: number;
  child_name?: string;
  children?: number;
  group?: string;
  dedicated?: boolean;
  mail?: number;
  capacity?: number;
  oldest_mail?: number;
  rate?: number;
  mean?: number;
  max?: number;
  handled?: number;
  failed?: number;
  lost?: number;
  returned?: number;
  restarts?: number;
  restarts_left?: number;
  budget?: { left: number; max: number; within: number };
  in_hand?: { message: string; since: number };
  waits_for?: { actor: Ref; message: string; kind: string }[];
  breakers?: { message: string; state: string }[];
  stuck?: boolean;
  trouble?: "cause" | "hurt";
}

interface Detail {
  watched_since: number | null;
  handling: Times | null;
  waiting: Times | null;
  mail: { message: string; count: number }[];
  recent: { message: string; began: number; waited: number | null; took: number; failed: boolean }[];
}

interface ActorState {
  status: "shown" | "busy" | "not_inspectable" | "failed";
  text: string;
  cut: boolean;
}

interface Step {
  parent: number | null;
  actor: Ref;
  message: string;
  sent: number;
  began: number | null;
  ended: number | null;
  failed: boolean;
}

interface Follow {
  id: number;
  protocol: string;
  message: string;
  done: boolean;
  cut: boolean;
  steps: Step[];
}

interface Saved {
  live: Live;
  frames: Frame[];
  backtraces: Record<string, string | null>;
  actors: Record<string, Detail>;
  follows: Follow[];
  cluster?: Cluster | null;
  view?: string;
}

type ListedStore = { store: number; kinds: string[] };
type KeyName = { kind: string; key: string };

interface StoredMessage extends KeyName {
  id: string;
  variant: string;
  role: "tell" | "timer" | "ask" | "job" | "outcome";
  sender: KeyName | null;
  timer: string | null;
  bytes: number;
  json: string | null;
  is_running: boolean;
  due: number | null;
  period: number | null;
  attempts: number;
  error: string | null;
  failed_at: number | null;
}

interface StoredKey extends KeyName {
  owner: string | null;
  now: number;
  state: { version: number; bytes: number; json: string | null } | null;
  timers: StoredMessage[];
  tells: StoredMessage[];
  asks: StoredMessage[];
  jobs: StoredMessage[];
  dead_letters: StoredMessage[];
  is_truncated: boolean;
}

interface Cause {
  id: string;
  kind: string;
  variant: string;
  error: string;
  count: number;
  last_failed_at: number;
  examples: StoredMessage[];
}

interface Causes {
  causes: Cause[];
  is_truncated: boolean;
  failing_jobs?: Causes;
}
