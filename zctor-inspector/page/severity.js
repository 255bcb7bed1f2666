// How grave a thing is, as the class that colours it. A node of a later release may send other severities.

/** @typedef {"well" | "warning" | "wrong" | "unknown"} Tone */

/**
 * Returns the tone of a problem. Only a known warning is less than critical.
 * @param {{ severity: Severity | null }} problem
 */
export function problemTone({ severity }) {
  return severity === "warning" ? "warning" : "wrong";
}

/**
 * Returns the tone of a check, a node or a whole frame.
 * @param {{ status: string, severity: Severity | null }} checked
 * @returns {Tone}
 */
export function statusTone(checked) {
  if (checked.status === "wrong") return problemTone(checked);
  return checked.status === "well" ? "well" : "unknown";
}

/**
 * Returns the tone of a row that may need a mark, or null.
 * @param {Severity | null | undefined} severity
 */
export function markTone(severity) {
  return severity === "warning" || severity === "critical" ? problemTone({ severity }) : null;
}

/**
 * Returns the tone of the failed requests, or null. Some failures are ordinary, so only their check decides.
 * @param {Frame} frame
 */
export function failuresTone({ health }) {
  const check = health.checks.find((each) => each.check === "failures" && each.status === "wrong");
  return check ? problemTone(check) : null;
}

/**
 * Returns "cause" for the cause of a critical problem, "hurt" for any other actor in trouble, or else nothing.
 * @param {Actor} actor
 * @param {Frame} frame
 */
export function troubleOf(actor, { health, protocols }) {
  if (actor.trouble !== "cause") return actor.trouble || actor.stuck ? "hurt" : undefined;
  // Equal problems name only one of their actors; the others have the severity of their kind.
  const severity =
    health.problems.find((problem) => problem.who?.id === actor.id)?.severity ??
    protocols.find((kind) => kind.name === actor.protocol)?.trouble ??
    health.severity;
  return severity === "warning" ? "hurt" : "cause";
}

/**
 * Returns the state of an actor. The server calls a stuck actor "running".
 * @param {Actor} actor
 */
export function stateOf({ state, stuck }) {
  return stuck && state === "running" ? "stuck" : state;
}

/**
 * Returns true for an actor of zctor itself that needs no attention.
 * @param {Actor} actor
 * @param {Frame} frame
 */
export function isQuietInternal(actor, frame) {
  return !!frame.internal_protocols?.includes(actor.protocol) && actor.state !== "paused" && !troubleOf(actor, frame);
}
