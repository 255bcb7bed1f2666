// The table of all kinds of messages, with counts, failures and times.

/** @import { Content } from "./dom.js" */
/** @import { SheetColumn } from "./sheet.js" */
import { follow } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { ERRORS_HELP, FAILING_COLUMN, failureKinds, messageKinds } from "./failures.js";
import { duration, number, plural } from "./format.js";
import { empty, sampledTag, sentence } from "./parts.js";
import { matcher } from "./search.js";
import { figureColumn, MOST_ROWS, rare, sheet } from "./sheet.js";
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
    h(
      "div.view.messages",
      { id: "view", tabindex: 0 },
      found.length ? sheet("Messages", columns(frame), found, note) : none,
    ),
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
    { head: "Message", cell: name, value: (each) => each.kind },
    figureColumn("Msg/s", (each) => each.rate, number),
    countsFailures && FAILING_COLUMN,
    minor("Handled", (each) => each.handled, number),
    minor(
      "Errors",
      (each) => each.failed,
      (count) => rare(count, "bad"),
      ERRORS_HELP,
    ),
    countsFailures && minor("Skipped", (each) => each.skipped, rare, "Not handled, because the caller had gone"),
    minor("Dropped", (each) => each.dropped, rare),
    minor("Mean", (each) => each.handling?.mean, duration),
    figureColumn("99 %", (each) => each.handling?.p99, duration),
    minor("Max", (each) => each.handling?.max, duration),
    minor("In queue, 99 %", (each) => each.waiting?.p99, duration),
    canFollow && { head: "", cell: followButton },
  ];
}

/**
 * Returns a column that a phone leaves out.
 * @param {string} head
 * @param {(message: MessageKind) => number | undefined} value
 * @param {(value: number | undefined) => Content} show
 * @param {string} [help]
 */
function minor(head, value, show, help) {
  return { ...figureColumn(head, value, show), help, minor: true };
}

/** @param {MessageKind} message */
function name(message) {
  return [h("span.dim", {}, `${message.protocol}.`), h("strong", {}, message.name)];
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
