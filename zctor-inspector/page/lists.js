// The lists (failing requests, most mail, slowest, most errors) and the last events.

/** @import { Content } from "./dom.js" */
import { h } from "./dom.js";
import { eventLine, eventsUntil } from "./events.js";
import { failingMessages } from "./failures.js";
import { duration, number, percent, plural } from "./format.js";
import { actorLink, messageLink, meter, sampledTag } from "./parts.js";
import { failuresTone } from "./severity.js";
import { state, update } from "./state.js";

/** @typedef {{ key: string | number, name: Content, value: number, text: Content }} Entry */

const AT_FIRST = 3;

/** @param {Frame} frame */
export function lists(frame) {
  const mail = frame.lists.mail.map(({ actor, mail: value, growth }) => ({
    key: actor.id,
    name: actorLink(actor),
    value,
    text: [number(value), growth > 0 && h("span.dim", {}, ` (+${number(growth)})`)],
  }));
  const hidden = (!state.showsInternal && frame.internal_protocols) || [];
  const timed = frame.lists.slowest.filter(({ protocol }) => !hidden.includes(protocol));
  const slowest = timed.map(({ protocol, message, p99 }) => ({
    key: `${protocol}.${message}`,
    name: messageLink(`${protocol}.${message}`),
    value: p99,
    text: duration(p99),
  }));
  const failures = frame.lists.failures.map(({ actor, failed, restarts }) => ({
    key: actor.id,
    name: actorLink(actor),
    value: failed + restarts,
    text: [failed && plural(failed, "error"), restarts && plural(restarts, "restart")].filter(Boolean).join(", "),
  }));
  const requests = failingMessages(frame)
    .slice(0, 10)
    .map(({ kind, failure_rate, failure_share }) => ({
      key: kind,
      name: messageLink(kind),
      value: failure_rate ?? 0,
      text: [percent(failure_share), h("span.dim", {}, ` (${number(failure_rate)}/s)`)],
    }));
  const events = eventsUntil(frame).slice(0, 4);
  const { longLists } = state;
  return h(
    "aside.side.card",
    { id: "lists", "aria-label": "Lists" },
    requests.length > 0 &&
      list("Failing requests", `last ${duration(frame.window)}`, failuresTone(frame) ?? "unknown", requests, ""),
    list("Most mail", `growth in ${duration(frame.window)}`, "mail", mail, "No mail is waiting."),
    list(
      "Slowest",
      ["99th percentile ", sampledTag()],
      "p99",
      slowest,
      state.info?.metrics === "off" ? "Not measured: metrics are off." : "No message was timed.",
    ),
    list("Most errors and restarts", "last minute", "crashes", failures, "None among the running actors."),
    [requests, mail, slowest, failures].some((entries) => entries.length > AT_FIRST) &&
      h(
        "button.more",
        { onclick: () => update({ longLists: !longLists }) },
        longLists ? "Shorter lists" : "Longer lists",
      ),
    h("section", {}, h("h3", {}, "Last events"), events.length ? events.map(eventLine) : h("p.dim", {}, "No events.")),
  );
}

/** @param {string} title @param {Content} note @param {string} tone @param {Entry[]} entries @param {string} none */
function list(title, note, tone, entries, none) {
  const top = Math.max(...entries.map((entry) => entry.value));
  const shown = state.longLists ? entries : entries.slice(0, AT_FIRST);
  return h(
    "section",
    { key: title, "aria-label": title },
    h("h3", {}, title, h("small", {}, note)),
    shown.map(({ key, name, value, text }) =>
      h("div.entry", { key }, name, h("span", {}, text), meter(value / top, tone)),
    ),
    entries.length === 0 && h("p.dim", {}, none),
  );
}
