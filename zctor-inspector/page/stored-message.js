// One stored message, with its attempts and its buttons.

/** @import { Lookup } from "./store.js" */
import { h } from "./dom.js";
import { bytes, duration, plural } from "./format.js";
import { linkTo } from "./fragment.js";
import { state } from "./state.js";
import { act, confirmFirst, mayAct } from "./store.js";
import { errorText, jsonBlock, keyName, visible } from "./stored-text.js";

const DAY = 86_400_000;

/** @param {number} milliseconds */
function span(milliseconds) {
  return milliseconds < 2 * DAY ? duration(milliseconds / 1000) : plural(milliseconds / DAY, "day");
}

/**
 * Shows a time relative to the moment of the answer.
 * @param {number} time
 * @param {Lookup} lookup
 */
export function when(time, { answer, at }) {
  const ahead = time - (answer && "now" in answer ? answer.now : at);
  const text = Math.abs(ahead) < 1000 ? "just now" : ahead > 0 ? `in ${span(ahead)}` : `${span(-ahead)} ago`;
  return h("time", { title: new Date(time).toString() }, text);
}

/** @param {StoredMessage} message @param {Lookup} lookup @param {string} [knownError] is not repeated */
export function storedMessage(message, lookup, knownError) {
  const { id, kind, variant, role, timer, due, period, attempts, error, failed_at } = message;
  const next = due === null ? "as soon as possible" : when(due, lookup);
  const progress = message.is_running ? "running" : [attempts ? "next due " : "due ", next];
  const facts = [
    ...ends(message, lookup),
    timer !== null && `named “${visible(timer)}”`,
    period !== null && `every ${span(period)}`,
    attempts > 0 && plural(attempts, "attempt"),
    failed_at === null ? progress : ["gave up ", when(failed_at, lookup)],
    message.json === null && bytes(message.bytes),
  ].filter(Boolean);
  const tone = failed_at !== null ? "wrong" : error !== null ? "warning" : "info";
  return h(
    "article.stored",
    { key: id, class: tone },
    h(
      "header",
      {},
      h(
        "div",
        {},
        h("strong", {}, visible(`${kind}.${variant}`)),
        " ",
        h("span.tag", {}, role),
        h(
          "p.dim",
          {},
          facts.map((fact, index) => [index > 0 && " · ", fact]),
        ),
      ),
      mayAct() && buttons(message, lookup),
    ),
    error !== null && error !== knownError && errorText(error),
    jsonBlock(message),
  );
}

/**
 * Links to the receiver and the sender, except for the key on the page and the made-up keys of jobs.
 * @param {StoredMessage} message
 * @param {Lookup} lookup
 */
function ends(message, { place }) {
  const { role, sender } = message;
  /** @param {string} word @param {KeyName} name */
  function link(word, { kind, key }) {
    if ("key" in place && place.kind === kind && place.key === key) return null;
    return [word, h("a", { href: linkTo({ store: place.store, kind, key }) }, keyName({ kind, key }))];
  }
  const isFromJob = role === "outcome" && !state.stores.some(({ kinds }) => sender && kinds.includes(sender.kind));
  return [
    role !== "job" && link("to ", message),
    sender && (isFromJob ? `from ${visible(sender.kind)}` : link("from ", sender)),
  ];
}

/** @param {StoredMessage} message @param {Lookup} lookup */
function buttons(message, { place, isLoading }) {
  const { id, kind, variant, role, sender, attempts, failed_at } = message;
  const whose = role === "job" ? (sender ? ` of ${keyName(sender)}` : "") : ` to ${keyName(message)}`;
  const name = `the ${role} ${visible(`${kind}.${variant}`)}${whose}`;
  const retry = () =>
    confirmFirst({
      title: `Retry ${name}?`,
      effect: "Its handler runs again now. What it does outside the store, such as sending a mail, may happen again.",
      verb: "Retry",
      run: () => act(place, "retry", id),
    });
  const discard = () =>
    confirmFirst({
      title: `Discard ${name}?`,
      effect: `The message is deleted permanently. ${afterDiscard(message)}`,
      verb: "Discard",
      isHarmful: true,
      run: () => act(place, "discard", id),
    });
  /** @param {string} label @param {() => void} onclick */
  const button = (label, onclick) => h("button.button", { key: label, disabled: isLoading, onclick }, label);
  return h(
    "div.tools",
    {},
    (failed_at !== null || attempts > 0) && !message.is_running && button("Retry now", retry),
    (failed_at !== null || role !== "outcome") && button("Discard", discard),
  );
}

/** @param {StoredMessage} message */
function afterDiscard({ role, period, failed_at }) {
  if (role === "outcome") return "The key never learns how its ask or job has ended.";
  if (failed_at !== null) return "It can no longer be retried.";
  if (role === "ask") return "Its asker gets the outcome `GaveUp`.";
  if (role === "job")
    return "A key that waits for it gets the outcome `GaveUp`. An attempt that is running may still have its effect.";
  if (period !== null) return "This ends the periodic timer, so it never fires again.";
  return role === "timer" ? "The timer does not fire." : "Its sender is not told.";
}
