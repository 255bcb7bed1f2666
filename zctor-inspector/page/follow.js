// One message and all that it causes, as a waterfall with waiting and handling apart.

import { follow } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h, valueOf } from "./dom.js";
import { messageKinds } from "./failures.js";
import { duration, plural } from "./format.js";
import { actorLink, empty } from "./parts.js";
import { clock, state, update } from "./state.js";
import { depthFirst } from "./tree-rows.js";

/** @param {Frame} frame */
export function followView(frame) {
  const followed = state.follow;
  return [
    state.info?.tracing && !OTHER_NODE && state.connection === "live" && chooser(frame),
    h(
      "div.view.follow",
      { id: "view", tabindex: 0 },
      followed?.steps.length ? waterfall(followed) : explanation(followed),
    ),
    !!followed?.steps.length && summary(followed),
  ];
}

/** @param {Follow | null} followed */
function explanation(followed) {
  if (OTHER_NODE) return empty("Following is off", "It needs the node’s own inspector.");
  if (!state.info?.tracing) return empty("Following is off", "It needs the feature `tracing` of `zctor-inspector`.");
  if (state.connection !== "live") return empty("No message was followed");
  if (followed) return empty(`Waiting for the next ${followed.protocol}.${followed.message}…`);
  return empty(
    "Follow one message through all actors",
    "Choose its kind, and see where it and the messages that it causes spend their time.",
  );
}

/**
 * Offers the known kinds, or a text field: with metrics off, none are known.
 * @param {Frame} frame
 */
function chooser(frame) {
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    const [protocol, message] = state.followKind.split(".");
    void follow(protocol, message);
  }
  const kinds = messageKinds(frame).map(({ kind }) => h("option", { key: kind, value: kind }, kind));
  const field = {
    "aria-label": "Kind of message",
    required: true,
    value: state.followKind,
    oninput: (/** @type {Event} */ event) => update({ followKind: valueOf(event) }),
  };
  return h(
    "form.bar",
    { onsubmit },
    kinds.length
      ? h("select", field, h("option", { value: "" }, "Kind of message…"), kinds)
      : h("input", { ...field, placeholder: "Protocol.Message", pattern: "[^.]+[.][^.]+" }),
    h("button.button.primary", { id: "follow" }, "Follow the next"),
  );
}

/**
 * Returns the seconds from the first send to the last end, or until now.
 * @param {Follow} followed
 */
function length({ steps, done }) {
  const now = done ? 0 : (state.newest?.at ?? 0);
  return steps.reduce((end, step) => Math.max(end, step.ended ?? step.began ?? step.sent), now) - steps[0].sent;
}

/** @param {Follow} followed */
function waterfall(followed) {
  const { steps, done } = followed;
  const [start, total] = [steps[0].sent, length(followed) || 1e-9];
  const children = Map.groupBy(steps.keys(), (index) => steps[index].parent);
  /** @param {number | null} parent @param {number} depth */
  const below = (parent, depth) => (children.get(parent) ?? []).map((index) => ({ index, depth }));
  /** @param {string} tone @param {number} from @param {number | null} to */
  function bar(tone, from, to) {
    const seconds = (to ?? (done ? from : start + total)) - from;
    return h("span", {
      class: tone,
      style: { left: `${((from - start) / total) * 100}%`, width: `${(seconds / total) * 100}%` },
    });
  }

  const lines = depthFirst(below(null, 0), ({ index, depth }) => below(index, depth + 1)).map(({ index, depth }) => {
    const { actor, message, sent, began, ended, failed } = steps[index];
    return h(
      "div.step",
      { key: index },
      h(
        "span.who",
        {},
        h("span.indent", { style: { width: `${Math.min(depth, 8) * 16}px` } }),
        actorLink(actor),
        h("code.clip", {}, message),
        failed && h("span.tag.cause", {}, began === null ? "dropped" : "failed"),
      ),
      h(
        "span.lane",
        {},
        bar("mail", sent, began ?? ended),
        began !== null && bar(failed ? "crashes" : "rate", began, ended),
      ),
      h("span.cell", {}, began === null ? (ended === null ? "waits" : duration(ended - sent)) : duration(began - sent)),
      h("span.cell", {}, began === null ? "–" : ended === null ? "runs" : duration(ended - began)),
    );
  });
  const scale = h(
    "span.scale",
    {},
    [0, 0.5, 1].map((share) => h("span", {}, duration(share * total))),
  );
  return [
    h(
      "div.step.heads",
      {},
      h("span", {}, "Actor and message"),
      scale,
      h("span.cell", {}, "Waited"),
      h("span.cell", {}, "Took"),
    ),
    lines,
  ];
}

/** @param {Follow} followed */
function summary(followed) {
  const { steps, done, cut } = followed;
  const actors = plural(new Set(steps.map((step) => step.actor.id)).size, "actor");
  const text = `${plural(steps.length, "message")} through ${actors} in ${duration(length(followed))}, sent at ${clock(steps[0].sent)}`;
  return h(
    "footer",
    {},
    h("span", {}, done ? "Done: " : "Under way: ", text, cut && "; later messages are left out"),
    h("span.legend", {}, h("span.mail", {}, "in the queue"), h("span.rate", {}, "in the handler")),
  );
}
