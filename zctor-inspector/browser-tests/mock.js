// Mocks for what no example provides on demand: a rare problem, a cluster, and the panels of other crates.

import { once } from "node:events";
import { createServer } from "node:http";

export const ref = (id, name) => ({ id, name });

export function problem(fields) {
  const empty = { who: null, detail: "", since: 25, hurts: [], hurt_count: 0, chain: [], event: null };
  return { check: "blocked", severity: "critical", count: 1, protocol: null, rule: "a rule", ...empty, ...fields };
}

/** Returns the news of a healthy node. */
export function healthyNews() {
  const figures = { actors: 4, rate: 180, mail: 0, lost: 0, restarts: 0, busy: 0.1 };
  const failing = { failures: null, failure_rate: null, failure_share: null, skipped: 0 };
  const times = { handling: null, waiting: null };
  const message = {
    name: "Pay",
    rate: 180,
    handled: 5400,
    failed: 0,
    dropped: 0,
    last_error: null,
    ...times,
    ...failing,
  };
  const well = { status: "well", severity: "ok" };
  const check = { check: "blocked", title: "Handlers that block", ...well, rule: "a rule", why_not: null };
  const kind = { mail: 0, restarts: 0, spawned: 2, actor_growth: 0, mail_growth: 0, trouble: null, ...failing };
  const actor = (id, name, protocol, parent) => ({ id, name, protocol, parent, state: "running" });
  const frame = {
    n: 31,
    at: 30,
    window: 5,
    health: {
      ...well,
      live: true,
      starting: false,
      text: "All well",
      checked: 1,
      problem_count: 0,
      checks: [check],
      problems: [],
    },
    totals: { ...figures, ...failing, blocked_workers: 0, handling: null, ready_wait: null },
    workers: [],
    process: null,
    panels: [],
    protocols: [
      { name: "Bank", actors: 1, rate: 180, ...kind, messages: [message] },
      { name: "Customer", actors: 2, rate: 0, ...kind, messages: [] },
    ],
    lists: { mail: [], slowest: [], failures: [] },
    graph: { groups: [], counted: false, sampled: false, left_out: 0, edges: [], actor_edges: [] },
    actors: [
      { ...actor(1, "shop", "Shop"), role: "supervisor", children: 2 },
      { ...actor(2, "customers", "Shop", 1), role: "supervisor", children: 1 },
      actor(3, "alice", "Customer", 2),
      actor(4, "bank", "Bank", 1),
    ],
    left_out: 0,
    cut: false,
  };
  const calm = { crashes: 0, problems: 0, failures: 0, severity: "ok" };
  const point = (n) => ({ n, at: n - 1, ...figures, ...calm, p99: null, memory: null, cpu: null });
  const modes = { metrics: "sampled", tracing: false, controls: false, show_data: false };
  return {
    info: { instance: "1", system: "shop", started: 0, interval: 1, keeps: 300, ...modes },
    node: null,
    n: 31,
    oldest: 1,
    ended: false,
    points: Array.from({ length: 31 }, (_, index) => point(index + 1)),
    events: [],
    frame,
  };
}

/** @param {number} n @param {Partial<LogEvent>} [fields] @returns {LogEvent} a panic of the bank */
export function crash(n, fields) {
  const where = { frame: 26, at: 25, actor: ref(4, "bank"), location: null };
  return { n, kind: "crashed", level: "error", text: `crash ${n}`, has_backtrace: true, ...where, ...fields };
}

/** Gives the news these problems, the worst first. */
export function withProblems(live, ...problems) {
  const [{ severity, text }] = problems;
  Object.assign(live.frame.health, { status: "wrong", severity, text, problems, problem_count: problems.length });
  for (const point of live.points.slice(25)) Object.assign(point, { problems: problems.length, severity });
  return live;
}

let html;

/** Serves the real page with fixed answers below `prefix`, as a router of the user would, and opens it at `path`. */
export async function openMock(stage, answers, { prefix = "", path = "/", width = 1280, status = 404 } = {}) {
  if (!html) {
    const { url, kill } = await stage.run("demo", []);
    html = await (await fetch(url)).text();
    await kill();
  }
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(`http://mock${request.url}`);
    if ([prefix, `${prefix}/`].includes(pathname)) return response.setHeader("content-type", "text/html").end(html);
    const name = Object.keys(answers).find((each) => pathname === `${prefix}/api/${each}`);
    if (!name || request.headers["x-zctor-inspector"] !== "1") return response.writeHead(status).end();
    // The frame comes again and again, so that the page does not take it for stale.
    const known = searchParams.has("since") && { points: [], events: [] };
    response.end(JSON.stringify({ ...answers[name], ...known }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  stage.defer(() => server.close().closeAllConnections());
  const context = await stage.context({ viewport: { width, height: 800 } });
  return stage.open(`http://127.0.0.1:${server.address().port}${path}`, context);
}
