// All that the page shows. Views read `state`; `update` changes it and draws the page again.

/** @import { Lookup, Question } from "./store.js" */

/**
 * @typedef {"connecting" | "live" | "silent" | "lost" | "ended" | "replaced" | "token" | "saved"} Connection
 *   "silent" is a program whose frames are overdue, and "replaced" a run after which the program has started again
 * @typedef {ReturnType<typeof emptyRun>} Run
 * @typedef {{ kind: "checks" | "failures" | "keys" | "workers" } | { kind: "event", event: LogEvent }
 *   | { kind: "confirm", actor: Actor, control: Control } | { kind: "question", question: Question }} Dialog
 */

export const TABS = ["Tree", "Graph", "Messages", "Follow", "Events", "Kinds", "Panels"];
/** The tab that comes before the others if the program has a store. */
export const SERVICE = "Service";

/** Returns the part of the state that holds for one run of the program. */
export function emptyRun() {
  return {
    info: /** @type {Info | null} */ (null),
    points: /** @type {Point[]} */ ([]),
    events: /** @type {LogEvent[]} */ ([]),
    /** Backtraces by the number of their event. Null stands for one that the program no longer had. */
    backtraces: /** @type {Map<number, string | null>} */ (new Map()),
    /** The last failed request for each backtrace, with its time by the browser's clock. */
    backtraceFailures: /** @type {Map<number, { text: string, at: number }>} */ (new Map()),
    /** Frames by number, in the order of their arrival. */
    kept: /** @type {Map<number, Frame>} */ (new Map()),
    newest: /** @type {Frame | null} */ (null),
    /** The arrival of the newest frame by the browser's clock, which may differ from the server's. */
    arrived: 0,
    /** The frame on the page. */
    frame: /** @type {Frame | null} */ (null),
    /** The number of the chosen frame, or null to show each new one. */
    moment: /** @type {number | null} */ (null),
    /** The reason why the moment that the address names cannot be shown. */
    missing: "",
    /** The actor in the side panel. */
    selected: /** @type {Ref | null} */ (null),
    detail: /** @type {Detail | null} */ (null),
    actorState: /** @type {ActorState | null} */ (null),
    /** The actor under the keyboard's cursor in the tree. */
    cursor: /** @type {number | null} */ (null),
    /** Branches of the tree that the user has opened (true) or closed (false). */
    branches: /** @type {Map<number, boolean>} */ (new Map()),
    /** The last search among the keyed actors: the matches that it left out, its time and the frame before it. */
    keySearch: /** @type {{ query: string, more: number, at: number, n: number } | null} */ (null),
    openGroups: /** @type {string[]} */ ([]),
    /** The key of the graph's node under the mouse or with the focus. */
    spotlight: "",
    follow: /** @type {Follow | null} */ (null),
    /** The choice on the tab Follow, as `Protocol.Message`. */
    followKind: "",
    stores: /** @type {ListedStore[]} */ ([]),
    /** The key or the dead letters on the page. */
    lookup: /** @type {Lookup | null} */ (null),
    dialog: /** @type {Dialog | null} */ (null),
  };
}

export const state = {
  ...emptyRun(),
  connection: /** @type {Connection} */ ("connecting"),
  /** The reason for a lost connection. */
  failure: "",
  /** The present run while the page shows an earlier one. */
  presentRun: /** @type {Run | null} */ (null),
  /** An earlier run that is not on the page. */
  earlierRun: /** @type {Run | null} */ (null),
  /** The name of the node on the page, and all nodes, in a cluster. */
  node: /** @type {string | null} */ (null),
  cluster: /** @type {Cluster | null} */ (null),
  tab: TABS[0],
  keyForm: { store: 0, kind: "", key: "" },
  /** The tree includes zctor's own actors. */
  showsInternal: false,
  /** The search on the open tab. */
  query: "",
  /** The sorted column of each table, by the table's name. */
  sorts: /** @type {Map<string, string>} */ (new Map()),
  /** The point of the strip under the mouse. */
  hover: /** @type {Point | null} */ (null),
  allProblems: false,
  allEvents: false,
  longLists: false,
  toast: "",
};

let draw = () => {};
let toastTimer = 0;

/** @param {() => void} listener */
export function onUpdate(listener) {
  draw = listener;
}

/** @param {Partial<typeof state>} changes */
export function update(changes = {}) {
  Object.assign(state, changes);
  draw();
}

/**
 * Shows a sentence or an error for some seconds.
 * @param {unknown} news
 */
export function toast(news) {
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update({ toast: "" }), 5000);
  update({ toast: news instanceof Error ? news.message : String(news) });
}

/** Returns the tabs on the page. The tab "Panels" is included only if there are panels, or if it is open. */
export function tabNames() {
  const hasPanels = state.frame?.panels.some((panel) => !panel.first_page);
  const names = TABS.filter((tab) => tab !== "Panels" || tab === state.tab || hasPanels);
  return hasService() || state.tab === SERVICE ? [SERVICE, ...names] : names;
}

export function hasService() {
  return state.stores.length > 0 || !!state.newest?.panels.some((panel) => panel.first_page);
}

/** Returns true if the page shows the present of a running system. */
export function isLive() {
  return state.connection === "live" && state.moment === null;
}

/**
 * Converts seconds since the start of the system.
 * @param {number} at
 */
export function dateOf(at) {
  return new Date(((state.info?.started ?? 0) + at) * 1000);
}

/**
 * Returns the local time of day.
 * @param {number} at seconds since the start of the system
 */
export function clock(at) {
  return dateOf(at).toTimeString().slice(0, 8);
}
