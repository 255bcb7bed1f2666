// Asks for news once an interval. A held stream would take one of the browser's six connections for each tab.

/** @import { Connection } from "./state.js" */
import { refreshActor, refreshFollow } from "./actions.js";
import { json, OTHER_NODE, RequestError } from "./client.js";
import { eventsAfter, loadBacktraces } from "./evidence.js";
import { keep, loadMissing } from "./history.js";
import { refreshKeys } from "./key-search.js";
import { refreshNodes } from "./nodes.js";
import { beginRun } from "./runs.js";
import { state, update } from "./state.js";

/** A program is silent if no frame has come for so many seconds, and for so many intervals. */
const SILENT_SECONDS = 4;
const SILENT_INTERVALS = 3;

let timer = 0;
let asking = false;

/** Asks now, and goes on while the tab is visible. */
export async function poll() {
  clearTimeout(timer);
  if (asking || (document.hidden && state.newest)) return;
  const began = performance.now();
  asking = true;
  void refreshNodes();
  await ask().catch(fail);
  asking = false;
  if (state.connection === "token") return;
  const period = state.connection === "live" ? (state.info?.interval ?? 1) * 1000 : 2000;
  timer = setTimeout(poll, Math.max(period / 4, period - (performance.now() - began)));
}

/** Notices a program that is suspended or overloaded, long before its request times out. */
export function noticeSilence() {
  const limit = Math.max(SILENT_SECONDS, SILENT_INTERVALS * (state.info?.interval ?? 1));
  if (state.connection === "live" && Date.now() - state.arrived > limit * 1000) interrupt("silent");
}

function showsEarlierRun() {
  return state.connection === "replaced";
}

async function ask() {
  if (showsEarlierRun()) return;
  const query = new URLSearchParams();
  if (state.newest) query.set("since", String(state.newest.n));
  if (state.tab === "Graph" && state.info?.tracing) query.set("flows", "1");
  /** @type {Live} */
  const live = await json(`live?${query}`);
  if (showsEarlierRun()) return;
  if (!state.newest || state.info?.instance === live.info.instance) return accept(live);
  beginRun(live.info);
  await ask();
}

/** @param {Live} live */
function accept(live) {
  const newest = live.frame ?? state.newest;
  if (live.frame) keep(live.frame);
  update({
    connection: live.ended ? "ended" : "live",
    info: { ...live.info, controls: live.info.controls && !OTHER_NODE },
    stores: live.stores ?? [],
    node: live.node ?? null,
    points: [...state.points, ...live.points].filter((point) => point.n >= live.oldest),
    events: eventsAfter(live),
    newest,
    frame: state.moment === null ? newest : state.frame,
    arrived: live.frame ? Date.now() : state.arrived,
  });
  if (!live.frame) noticeSilence();
  if (!state.cluster) void refreshNodes();
  void loadMissing();
  void loadBacktraces();
  void refreshActor();
  void refreshFollow();
  void refreshKeys();
}

/** @param {Error} error */
function fail(error) {
  if (showsEarlierRun()) return;
  state.failure = error.message;
  if (error instanceof RequestError && error.status === 401) interrupt("token");
  else if (state.connection !== "ended") interrupt("lost");
}

/**
 * Ends the wait for a chosen frame too, so that the strip points at the frame on the page.
 * @param {Connection} connection
 */
function interrupt(connection) {
  update({ connection, moment: state.moment === null ? null : (state.frame?.n ?? state.moment) });
}
