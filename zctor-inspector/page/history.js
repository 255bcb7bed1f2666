// Moves the page to a moment of the past. Frames that the page has seen stay readable after the program has gone.

import { json } from "./client.js";
import { clamp } from "./format.js";
import { state, toast, update } from "./state.js";

/** The limit of actors, edges and variants in all kept frames together. */
const MOST_ROWS = 100_000;

/** Frames by number, in the order of their arrival. @type {Map<number, Frame>} */
export const kept = new Map();

let loading = false;

/**
 * Keeps a frame, and drops those that are too old or too many.
 * @param {Frame} frame
 */
export function keep(frame) {
  let rows = 0;
  for (const [n, { actors, graph, protocols }] of [...kept].reverse()) {
    rows += protocols.reduce((sum, each) => sum + each.messages.length, actors.length + graph.actor_edges.length);
    if (rows > MOST_ROWS || n < state.points[0]?.n) kept.delete(n);
  }
  kept.set(frame.n, frame);
}

/**
 * Shows frame `n`, or the present for null.
 * @param {number | null} n
 */
export function travel(n) {
  if (n === null || !state.newest || n > state.newest.n) return update({ moment: null, frame: state.newest });
  const wanted = clamp(n, state.points[0]?.n ?? n, state.newest.n);
  const moment = state.connection === "live" ? wanted : nearestKept(wanted);
  update({ moment, frame: kept.get(moment) ?? state.frame });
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
  const numbers = [...kept.keys()].sort((a, b) => a - b);
  if (n < (state.frame?.n ?? 0)) return numbers.findLast((each) => each <= n) ?? numbers[0];
  return numbers.find((each) => each >= n) ?? numbers[numbers.length - 1];
}

/** Loads the chosen frame. A drag has one request under way, and skips the frames that it passes meanwhile. */
async function load() {
  if (loading) return;
  loading = true;
  while (state.moment !== null && state.moment !== state.frame?.n) {
    const n = state.moment;
    try {
      /** @type {Frame} */
      const frame = await json(`frames/${n}`);
      keep(frame);
      if (state.moment !== null) update({ frame: kept.get(state.moment) ?? frame });
    } catch (error) {
      if (state.moment !== n) continue;
      // The oldest frame may have left the ring since the last poll.
      const expired = n < state.points[0]?.n + 2;
      update({ moment: expired ? n + 1 : (state.frame?.n ?? null) });
      if (!expired) toast(error);
    }
  }
  loading = false;
}
