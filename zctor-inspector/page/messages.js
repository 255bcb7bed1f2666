// The table of all kinds of messages, with counts and times.

import { follow } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { duration, number, plural } from "./format.js";
import { empty, sampledTag, table } from "./parts.js";
import { matcher } from "./search.js";
import { state } from "./state.js";

const MOST_ROWS = 300;
const HEADS = ["Message", "Msg/s", "Handled", "Failed", "Dropped", "Mean", "99 %", "Max", "In queue, 99 %", ""];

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

/** @param {Frame} frame */
export function messages(frame) {
  const matches = matcher(state.query);
  const found = messageKinds(frame).filter((each) => matches(each.kind));
  const canFollow = state.info?.tracing && !OTHER_NODE && state.connection === "live";
  const losses = (/** @type {number} */ count) => h("span", { class: count ? "bad" : "none" }, number(count));
  const rows = found
    .slice(0, MOST_ROWS)
    .map((each) => [
      [h("span.dim", {}, `${each.protocol}.`), h("strong", {}, each.name)],
      number(each.rate),
      number(each.handled),
      losses(each.failed),
      losses(each.dropped),
      ...[each.handling?.mean, each.handling?.p99, each.handling?.max, each.waiting?.p99].map(duration),
      canFollow &&
        h(
          "button.link.accent",
          { "aria-label": `Follow ${each.kind}`, onclick: () => follow(each.protocol, each.name) },
          "Follow",
        ),
    ]);
  const none =
    state.info?.metrics === "off"
      ? empty("Not measured", "Figures for each kind of message need metrics.")
      : empty("No message matches");
  return [
    h("div.view.messages", { id: "view", tabindex: 0 }, rows.length ? table(HEADS, rows) : none),
    h(
      "footer",
      {},
      h("span", {}, plural(found.length, "kind"), found.length > MOST_ROWS && `; search to see more than ${MOST_ROWS}`),
      h("span", {}, `Rates and times of the last ${duration(frame.window)} `, sampledTag()),
    ),
  ];
}
