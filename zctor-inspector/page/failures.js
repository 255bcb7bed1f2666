// Failed requests, as their callers saw them.

import { h } from "./dom.js";
import { number, percent } from "./format.js";

/** The ways in which a request can fail. @type {Record<string, [string, string]>} */
const FAILURE_KINDS = {
  timed_out: ["timed out", "The timeout expired before the reply came."],
  cancelled: ["cancelled", "The caller stopped waiting, for example because its client disconnected."],
  refused: ["refused", "The mailbox was full, a circuit breaker was open, or the actor had stopped."],
  crashed: ["crashed", "The handler of the request crashed."],
  unreachable: ["unreachable", "The node had left the cluster, or the replica group was unavailable."],
  errors: ["answered with an error", "The handler returned its declared error, which may be an ordinary answer."],
};

export const ERRORS_HELP = "The handler returned an error, or crashed";

/** The column of the requests that fail now. */
export const FAILING_COLUMN = {
  head: "Failing",
  help: "The share of the worst message now, and all failures a second",
  cell: failing,
  value: (/** @type {Failing} */ counted) => counted.failure_share,
};

/**
 * Returns each way to fail with its count since the start. A node of 0.1.7 does not count declared errors.
 * @param {Failing} counted
 */
export function failureCounts({ failures, errors }) {
  /** @type {Record<string, number | undefined>} */
  const counts = { ...failures, errors };
  return Object.entries(FAILURE_KINDS).map(([kind, [label, meaning]]) => ({ label, meaning, count: counts[kind] }));
}

/**
 * Returns the kinds that have occurred, the most frequent first, such as `120 timed out, 3 refused`.
 * @param {Failing} counted
 */
export function failureKinds(counted) {
  return failureCounts(counted)
    .map(({ label, count }) => ({ label, count: count ?? 0 }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .map(({ label, count }) => `${number(count)} ${label}`)
    .join(", ");
}

/**
 * Shows the share and the rate of the requests that fail now.
 * @param {Failing} counted
 */
function failing({ failure_rate, failure_share }) {
  if (!failure_rate) return h("span.none", {}, number(failure_rate));
  return [h("strong", {}, percent(failure_share)), h("span.dim.wide-only", {}, ` · ${number(failure_rate)}/s`)];
}

/**
 * Returns the variants of all protocols, each with `kind` as `Protocol.Message`.
 * @param {Frame} frame
 */
export function messageKinds(frame) {
  return frame.protocols
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .flatMap(({ name, messages }) =>
      messages.map((each) => ({ ...each, protocol: name, kind: `${name}.${each.name}` })),
    );
}

/**
 * Returns the kinds of messages whose requests fail now, the worst first.
 * @param {Frame} frame
 */
export function failingMessages(frame) {
  const harm = (/** @type {Failing} */ each) => (each.failure_rate ?? 0) * (each.failure_share ?? 0);
  return messageKinds(frame)
    .filter((each) => each.failure_rate)
    .sort((a, b) => harm(b) - harm(a));
}
