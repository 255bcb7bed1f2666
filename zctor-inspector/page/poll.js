// Asks for news once an interval. A held stream would take one of the browser's six connections for each tab.

import { refreshActor, refreshFollow } from "./actions.js";
import { json, OTHER_NODE, RequestError } from "./client.js";
import { keep, kept } from "./history.js";
import { refreshKeys } from "./key-search.js";
import { refreshNodes } from "./nodes.js";
import { emptyRun, offerService, state, toast, update } from "./state.js";
import { openAddress } from "./store.js";

const MOST_EVENTS = 3000;

let timer = 0;
let asking = false;

/** Asks now, and goes on while the tab is visible. */
export async function poll() {
  clearTimeout(timer);
  if (asking || (document.hidden && state.newest)) return;
  const began = performance.now();
  asking = true;
  void refreshNodes();
  await news().then(accept).catch(fail);
  asking = false;
  if (state.connection === "token") return;
  const period = state.connection === "live" ? (state.info?.interval ?? 1) * 1000 : 2000;
  timer = setTimeout(poll, Math.max(period / 4, period - (performance.now() - began)));
}

/** @returns {Promise<Live>} */
async function news() {
  const query = new URLSearchParams();
  if (state.newest) query.set("since", String(state.newest.n));
  if (state.tab === "Graph" && state.info?.tracing) query.set("flows", "1");
  /** @type {Live} */
  const live = await json(`live?${query}`);
  if (!state.info || state.info.instance === live.info.instance) return live;
  kept.clear();
  update({ ...emptyRun(), connection: "connecting" });
  toast("The program has started again.");
  return json("live");
}

/** @param {Live} live */
function accept(live) {
  const newest = live.frame ?? state.newest;
  const hadStores = state.stores.length > 0;
  if (live.frame) keep(live.frame);
  update({
    connection: live.ended ? "ended" : "live",
    info: { ...live.info, controls: live.info.controls && !OTHER_NODE },
    stores: live.stores ?? [],
    node: live.node ?? null,
    points: [...state.points, ...live.points].filter((point) => point.n >= live.oldest),
    events: [...state.events, ...live.events].slice(-MOST_EVENTS),
    newest,
    frame: state.moment === null ? newest : state.frame,
    arrived: live.frame ? Date.now() : state.arrived,
  });
  offerService();
  if (!hadStores && live.stores) openAddress();
  if (!state.cluster) void refreshNodes();
  void refreshActor();
  void refreshFollow();
  void refreshKeys();
}

/** @param {Error} error */
function fail(error) {
  if (error instanceof RequestError && error.status === 401) update({ connection: "token" });
  else if (state.connection !== "ended") update({ connection: "lost", failure: error.message });
}
