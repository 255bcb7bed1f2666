// The event log, up to the moment on the page.

import { showEvent } from "./actions.js";
import { h } from "./dom.js";
import { number } from "./format.js";
import { empty, sentence } from "./parts.js";
import { matcher } from "./search.js";
import { clock, state, update } from "./state.js";

const AT_FIRST = 100;

/**
 * Returns the events up to a frame, newest first.
 * @param {Frame} frame
 */
export function eventsUntil(frame) {
  return state.events.filter((event) => event.frame <= frame.n).reverse();
}

/** @param {LogEvent} event */
export function eventLine(event) {
  return h(
    "button.event",
    { key: event.n, onclick: () => showEvent(event) },
    h("span.dot", { class: event.level, title: event.level }),
    h("time.dim", {}, clock(event.at)),
    h("span.text", {}, event.actor && h("strong", {}, `${event.actor.name} `), sentence(event.text)),
  );
}

/** @param {Frame} frame */
export function events(frame) {
  const matches = matcher(state.query);
  const found = eventsUntil(frame).filter((event) => matches(`${event.actor?.name ?? ""} ${event.kind} ${event.text}`));
  const shown = state.allEvents ? found : found.slice(0, AT_FIRST);
  return h(
    "div.view.events",
    { id: "view", tabindex: 0 },
    shown.map(eventLine),
    shown.length < found.length &&
      h("button.more", { onclick: () => update({ allEvents: true }) }, `Show all ${number(found.length)}`),
    found.length === 0 &&
      empty(
        state.query ? "No event matches" : "No events",
        "Crashes, restarts, lost messages and deadlocks appear here.",
      ),
  );
}
