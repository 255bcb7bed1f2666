// The page keeps the present run of the program and one earlier run, of which it may have the only copy.

/** @import { Run } from "./state.js" */
import { emptyRun, SERVICE, state, update } from "./state.js";

/**
 * Begins a new run. The page stays with its run if the user is reading it.
 * @param {Info} info of the new run
 */
export function beginRun(info) {
  // A confirmation would send its ids to the new run, where they mean something else.
  const dialog = state.dialog?.kind === "confirm" || state.dialog?.kind === "question" ? null : state.dialog;
  const presentRun = { ...emptyRun(), info };
  if (state.frame && (dialog || isReading())) update({ connection: "replaced", presentRun, dialog });
  else showPresent(presentRun);
}

/** Returns true if the view has something that a new run would take away. */
function isReading() {
  /** @type {Record<string, unknown>} */
  const onTab = { Events: state.events.length, Follow: state.follow, [SERVICE]: state.lookup };
  return state.moment !== null || !!state.selected || !!onTab[state.tab];
}

/**
 * Puts a run on the page. Returns false if that run is on the page already, or if the page does not have it.
 * @param {string | null} instance null for the present run
 */
export function switchRun(instance) {
  const { presentRun, earlierRun } = state;
  if (presentRun && (instance === null || instance === presentRun.info?.instance)) showPresent(presentRun);
  else if (earlierRun && instance === earlierRun.info?.instance) showEarlier(earlierRun);
  else return false;
  return true;
}

/**
 * Of two earlier runs the later one is kept, unless only the other one had trouble.
 * @param {Run} run
 */
function showPresent(run) {
  const runs = [state.earlierRun ?? [], runOnPage()].flat();
  runs.sort((a, b) => (a.info?.started ?? 0) - (b.info?.started ?? 0));
  const earlierRun = runs.findLast(hadTrouble) ?? runs.at(-1);
  update({ ...run, connection: "connecting", presentRun: null, earlierRun });
}

/** @param {Run} run */
function showEarlier(run) {
  const others = state.presentRun ? { earlierRun: runOnPage() } : { presentRun: runOnPage(), earlierRun: null };
  update({ ...run, connection: "replaced", ...others });
}

/** @param {Run} run */
function hadTrouble({ points, events }) {
  return points.some((point) => point.problems > 0) || events.some((event) => event.level === "error");
}

/** @returns {Run} */
function runOnPage() {
  const entries = Object.keys(emptyRun()).map((name) => [name, Reflect.get(state, name)]);
  return { ...Object.fromEntries(entries), dialog: null };
}
