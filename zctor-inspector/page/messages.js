// The table of all kinds of messages, with counts, failures and times.

/** @import { SheetColumn } from "./sheet.js" */
import { follow } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { failing, failureKinds, messageKinds } from "./failures.js";
import { duration, number, plural } from "./format.js";
import { empty, sampledTag, sentence } from "./parts.js";
import { matcher } from "./search.js";
import { MOST_ROWS, rare, sheet } from "./sheet.js";
import { state } from "./state.js";

/** @typedef {ReturnType<typeof messageKinds>[number]} MessageKind */

/** @param {Frame} frame */
export function messages(frame) {
  const matches = matcher(state.query);
  const found = messageKinds(frame).filter((each) => matches(each.kind));
  const none =
    state.info?.metrics === "off"
      ? empty("Not measured", "Figures for each kind of message need metrics.")
      : empty("No message matches");
  return [
    h("div.view.messages", { id: "view", tabindex: 0 }, found.length ? sheet(columns(frame), found, note) : none),
    h(
      "footer",
      {},
      h("span", {}, plural(found.length, "kind"), found.length > MOST_ROWS && `; search to see more than ${MOST_ROWS}`),
      h("span", {}, `Counts since the start; rates and times of the last ${duration(frame.window)} `, sampledTag()),
    ),
  ];
}

/** @param {Frame} frame @returns {(SheetColumn<MessageKind> | false)[]} */
function columns({ totals }) {
  const countsFailures = !!totals.failures;
  const canFollow = !!state.info?.tracing && !OTHER_NODE && state.connection === "live";
  return [
    { head: "Message", cell: (each) => [h("span.dim", {}, `${each.protocol}.`), h("strong", {}, each.name)] },
    { head: "Msg/s", cell: (each) => number(each.rate) },
    countsFailures && { head: "Failing", help: "The share of the requests that fail now", cell: failing },
    { head: "Handled", minor: true, cell: (each) => number(each.handled) },
    {
      head: "Errors",
      help: "The handler returned an error, or crashed",
      minor: true,
      cell: (each) => rare(each.failed, "bad"),
    },
    countsFailures && {
      head: "Skipped",
      help: "Not handled, because the caller had gone",
      minor: true,
      cell: (each) => rare(each.skipped),
    },
    { head: "Dropped", minor: true, cell: (each) => rare(each.dropped) },
    { head: "Mean", minor: true, cell: (each) => duration(each.handling?.mean) },
    { head: "99 %", cell: (each) => duration(each.handling?.p99) },
    { head: "Max", minor: true, cell: (each) => duration(each.handling?.max) },
    { head: "In queue, 99 %", minor: true, cell: (each) => duration(each.waiting?.p99) },
    canFollow && { head: "", cell: followButton },
  ];
}

/** @param {MessageKind} message */
function followButton({ kind, protocol, name }) {
  return h("button.link.accent", { "aria-label": `Follow ${kind}`, onclick: () => follow(protocol, name) }, "Follow");
}

/** @param {MessageKind} message */
function note(message) {
  const { last_error, skipped } = message;
  const kinds = failureKinds(message);
  const lines = [
    kinds && h("p", {}, `Failed: ${kinds}`, !!skipped && `; ${number(skipped)} skipped`),
    last_error && h("p", {}, "Last error: ", h("span.quoted", {}, sentence(last_error))),
  ];
  return lines.some(Boolean) && lines;
}
