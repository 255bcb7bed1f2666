// The page keeps two runs of the program: the present one, and the one before, of which it may have the only copy.

/** @import { Run } from "./state.js" */
import { emptyRun, state, update } from "./state.js";

/**
 * Begins a new run, and drops the older of the two others. The page stays with its run if the user is reading it.
 * @param {Info} info of the new run
 */
export function beginRun(info) {
  // A confirmation would send its ids to the new run, where they mean something else.
  const dialog = state.dialog?.kind === "confirm" || state.dialog?.kind === "question" ? null : state.dialog;
  const next = { ...emptyRun(), info };
  const isReading = state.frame && (state.moment !== null || state.selected || dialog);
  if (isReading) update({ connection: "replaced", otherRun: next, dialog });
  else update({ ...next, connection: "connecting", otherRun: runOnPage() });
}

/** Puts the other run on the page. */
export function switchRun() {
  const connection = state.connection === "replaced" ? "connecting" : "replaced";
  update({ ...state.otherRun, connection, otherRun: runOnPage() });
}

/** @returns {Run} */
function runOnPage() {
  const entries = Object.keys(emptyRun()).map((name) => [name, Reflect.get(state, name)]);
  return { ...Object.fromEntries(entries), dialog: null };
}
