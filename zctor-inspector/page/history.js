// Moves the page to a moment of the past. Frames that the page has seen stay readable after the program has gone.

import { json, RequestError } from "./client.js";
import { clamp } from "./format.js";
import { state, toast, update } from "./state.js";

/** The limit of actors, edges and variants in all kept frames together. */
const MOST_ROWS = 100_000;

const EXPIRED = "The program no longer keeps this moment.";

let loading = false;

/**
 * Keeps a frame, and drops those that are too old or too many.
 * @param {Frame} frame
 */
export function keep(frame) {
  const { kept } = state;
  let rows = 0;
  for (const [n, { actors, graph, protocols }] of [...kept].reverse()) {
    rows += protocols.reduce((sum, each) => sum + each.messages.length, actors.length + graph.actor_edges.length);
    if (rows > MOST_ROWS || n < state.points[0]?.n) kept.delete(n);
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
export async function showExactly(n) {
  const frame = state.frame?.n === n ? state.frame : (state.kept.get(n) ?? null);
  const lack = state.connection === "live" ? EXPIRED : "This page has no copy of this moment.";
  update({ moment: n, frame, missing: frame || isReachable(n) ? "" : lack });
  if (frame || state.missing) return;
  const result = await fetchFrame(n).then(
    (loaded) => ({ frame: loaded }),
    (/** @type {Error} */ error) => ({
      missing: error instanceof RequestError && error.status === 404 ? EXPIRED : error.message,
    }),
  );
  if (state.moment === n && !state.frame) update(result);
}

/**
 * Shows the reachable frame that is nearest to `n`, or the present for null.
 * @param {number | null} n
 */
export function travel(n) {
  if (n === null || !state.newest || n > state.newest.n)
    return update({ moment: null, frame: state.newest, missing: "" });
  const wanted = clamp(n, state.points[0]?.n ?? n, state.newest.n);
  const moment = state.connection === "live" ? wanted : nearestKept(wanted);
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
