// Moves the page to a moment of the past. Frames that the page has kept stay readable after the program has gone.

import { json, RequestError } from "./client.js";
import { state, toast, update } from "./state.js";

/** The limit of actors, edges and variants in all kept frames together. */
export const MOST_ROWS = 100_000;

const EXPIRED = "The program no longer keeps this moment.";
export const OTHER_RUN = "The address is from another run of the program, which this page does not have.";

let loading = false;
/** The frames for which `loadMissing` has a request under way. @type {Set<number>} */
const requested = new Set();

/**
 * Keeps a frame, and drops those that are too old or too many, except for the chosen one.
 * @param {Frame} frame
 */
export function keep(frame) {
  const { kept } = state;
  let rows = 0;
  for (const [n, { actors, graph, protocols }] of [...kept].reverse()) {
    rows += protocols.reduce((sum, each) => sum + each.messages.length, actors.length + graph.actor_edges.length);
    if (n !== state.moment && (rows > MOST_ROWS || n < state.points[0]?.n)) kept.delete(n);
  }
  kept.set(frame.n, frame);
}

/**
 * Returns true if the page has frame `n`, or can load it.
 * @param {number} n
 */
export function isReachable(n) {
  return state.kept.has(n) || (state.connection === "live" && n >= state.points[0]?.n);
}

/**
 * Shows frame `n` or says why it is missing. Unlike `travel`, it shows no other frame, even for an instant.
 * @param {number} n
 */
export function showExactly(n) {
  update({ moment: n, frame: state.frame?.n === n ? state.frame : (state.kept.get(n) ?? null), missing: "" });
  void loadMissing();
}

/** Loads the frame that the address names. All news start another attempt, unless the frame is gone permanently. */
export async function loadMissing() {
  const n = state.moment;
  const isWanted = () => !state.frame && ![EXPIRED, OTHER_RUN].includes(state.missing);
  if (n === null || !isWanted() || requested.has(n)) return;
  if (!isReachable(n))
    return update({ missing: state.connection === "live" ? EXPIRED : "This page has no copy of this moment." });
  requested.add(n);
  const result = await fetchFrame(n).then(
    (frame) => ({ frame, missing: "" }),
    (/** @type {Error} */ error) => ({
      missing: error instanceof RequestError && error.status === 404 ? EXPIRED : error.message,
    }),
  );
  requested.delete(n);
  if (state.moment === n && isWanted()) update(result);
}

/**
 * Shows the reachable frame that is nearest to `n`, or the present for null.
 * @param {number | null} n
 */
export function travel(n) {
  if (n === null || !state.newest || n > state.newest.n)
    return update({ moment: null, frame: state.newest, missing: "" });
  const mustLoad = state.connection === "live" && !state.kept.has(n);
  const moment = mustLoad ? Math.max(n, state.points[0]?.n ?? n) : nearestKept(n);
  update({ moment, frame: state.kept.get(moment) ?? state.frame });
  void load();
}

/**
 * Moves by a number of frames.
 * @param {number} frames
 */
export function step(frames) {
  if (state.frame) travel((state.moment ?? state.frame.n) + frames);
}

/** Stops at the frame on the page, or returns to the present. */
export function toggleFreeze() {
  travel(state.moment === null ? (state.frame?.n ?? null) : null);
}

/**
 * Returns the kept frame at `n`, or the next one in the direction of travel.
 * @param {number} n
 */
function nearestKept(n) {
  const numbers = [...state.kept.keys()].sort((a, b) => a - b);
  if (n < (state.frame?.n ?? 0)) return numbers.findLast((each) => each <= n) ?? numbers[0];
  return numbers.find((each) => each >= n) ?? numbers[numbers.length - 1];
}

/** @param {number} n */
async function fetchFrame(n) {
  /** @type {Frame} */
  const frame = await json(`frames/${n}`);
  // A program that has just started again has other frames with the same numbers.
  if (frame.at !== state.points.find((point) => point.n === n)?.at) throw new Error(EXPIRED);
  keep(frame);
  return frame;
}

/** Returns the number of the chosen frame while the page still shows another one. */
function awaited() {
  return state.connection === "live" && state.frame && state.frame.n !== state.moment ? state.moment : null;
}

/** Loads the chosen frame. A drag has one request under way, and skips the frames that it passes meanwhile. */
async function load() {
  if (loading) return;
  loading = true;
  for (let n = awaited(); n !== null; n = awaited()) {
    try {
      const frame = await fetchFrame(n);
      if (awaited() !== null) update({ frame });
    } catch (error) {
      if (awaited() !== n) continue;
      // The oldest frame may have left the ring since the last poll.
      const expired = n < state.points[0]?.n + 2;
      update({ moment: expired ? n + 1 : (state.frame?.n ?? null) });
      if (!expired) toast(error);
    }
  }
  loading = false;
}
