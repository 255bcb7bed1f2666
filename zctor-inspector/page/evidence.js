// Keeps events and their backtraces. A backtrace is loaded before anyone opens it, because by then the program may be gone.

import { json, RequestError } from "./client.js";
import { state, update } from "./state.js";

/** The limits, beside the events that are cited. A backtrace has at most 32 KiB. */
export const MOST_EVENTS = 3000;
const MOST_BACKTRACES = 64;

/** The pause before a failed request for a backtrace is repeated. */
const RETRY_MS = 15_000;

let loading = false;

/**
 * Returns the last events, and the earlier ones that are open or to which a problem leads.
 * @param {LogEvent[]} events
 * @param {number} most
 * @param {Frame | null} newest
 */
function lastAndCited(events, most, newest) {
  const problems = [newest, state.frame].flatMap((frame) => frame?.health.problems ?? []);
  const cited = new Set([openEvent()?.n, ...problems.map((problem) => problem.event)]);
  return events.filter((event, index) => index >= events.length - most || cited.has(event.n));
}

export function openEvent() {
  return state.dialog?.kind === "event" ? state.dialog.event : null;
}

/**
 * Returns the events to keep after these news.
 * @param {Live} live
 */
export function eventsAfter(live) {
  return lastAndCited([...state.events, ...live.events], MOST_EVENTS, live.frame ?? state.newest);
}

/** Returns the next event whose backtrace is to be loaded, and drops the backtraces beyond the limit. */
function nextWanted() {
  const { backtraces, backtraceFailures, events, newest } = state;
  const panics = events.filter((event) => event.has_backtrace);
  const wanted = lastAndCited(panics, MOST_BACKTRACES, newest);
  for (const byNumber of [backtraces, backtraceFailures])
    for (const n of byNumber.keys()) if (!wanted.some((event) => event.n === n)) byNumber.delete(n);
  const isDue = (/** @type {number} */ n) => Date.now() - (backtraceFailures.get(n)?.at ?? 0) >= RETRY_MS;
  const lacking = wanted.filter(({ n }) => !backtraces.has(n) && isDue(n));
  return lacking.find((event) => event.n === openEvent()?.n) ?? lacking.at(-1);
}

/** Loads the missing backtraces, one at a time. One that fails does not hold up the others. */
export async function loadBacktraces() {
  if (loading) return;
  loading = true;
  for (let event; state.connection === "live" && (event = nextWanted());) {
    const { backtraces, backtraceFailures } = state;
    try {
      /** @type {LogEvent} */
      const whole = await json(`events/${event.n}`);
      // A program that has just started again has other events with the same numbers.
      backtraces.set(event.n, (whole.at === event.at && whole.backtrace) || null);
    } catch (error) {
      if (error instanceof RequestError && error.status === 404) backtraces.set(event.n, null);
      else backtraceFailures.set(event.n, { text: /** @type {Error} */ (error).message, at: Date.now() });
    }
    if (event.n === openEvent()?.n) update();
  }
  loading = false;
}
