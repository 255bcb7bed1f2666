// The three lists (most mail, slowest, most failures) and the last events.

/** @import { Content } from "./dom.js" */
import { byId, h } from "./dom.js";
import { eventLine, eventsUntil } from "./events.js";
import { duration, number, plural } from "./format.js";
import { actorLink, meter, sampledTag } from "./parts.js";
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
  const slowest = frame.lists.slowest.map(({ protocol, message, p99 }) => ({
    key: `${protocol}.${message}`,
    name: messageLink(`${protocol}.${message}`),
    value: p99,
    text: duration(p99),
  }));
  const failures = frame.lists.failures.map(({ actor, failed, restarts }) => ({
    key: actor.id,
    name: actorLink(actor),
    value: failed + restarts,
    text: [failed && `${number(failed)} failed`, restarts && plural(restarts, "restart")].filter(Boolean).join(", "),
  }));
  const events = eventsUntil(frame).slice(0, 4);
  const { longLists } = state;
  return h(
    "aside.side.card",
    { id: "lists", "aria-label": "Lists" },
    list("Most mail", `growth in ${duration(frame.window)}`, "mail", mail, "No mail is waiting."),
    list(
      "Slowest",
      ["99th percentile ", sampledTag()],
      "p99",
      slowest,
      state.info?.metrics === "off" ? "Not measured: metrics are off." : "No message was timed.",
    ),
    list("Most failures", "last minute", "crashes", failures, "No failures."),
    [mail, slowest, failures].some((entries) => entries.length > AT_FIRST) &&
      h(
        "button.more",
        { onclick: () => update({ longLists: !longLists }) },
        longLists ? "Shorter lists" : "Longer lists",
      ),
    h("section", {}, h("h3", {}, "Last events"), events.length ? events.map(eventLine) : h("p.dim", {}, "No events.")),
  );
}

/** @param {string} query */
function messageLink(query) {
  function onclick() {
    update({ tab: "Messages", query });
    byId("view")?.focus();
  }
  return h("button.link", { title: query, onclick }, query);
}

/** @param {string} title @param {Content} note @param {string} tone @param {Entry[]} entries @param {string} none */
function list(title, note, tone, entries, none) {
  const top = Math.max(...entries.map((entry) => entry.value));
  const shown = state.longLists ? entries : entries.slice(0, AT_FIRST);
  return h(
    "section",
    { "aria-label": title },
    h("h3", {}, title, h("small", {}, note)),
    shown.map(({ key, name, value, text }) =>
      h("div.entry", { key }, name, h("span", {}, text), meter(value / top, tone)),
    ),
    entries.length === 0 && h("p.dim", {}, none),
  );
}
