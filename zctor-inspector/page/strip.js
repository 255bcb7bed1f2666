// The strip of the last minutes: a slider that moves the whole page.

import { chart, series } from "./chart.js";
import { h, onKey } from "./dom.js";
import { clamp, duration, number, plural } from "./format.js";
import { step, toggleFreeze, travel } from "./history.js";
import { clock, isLive, state, update } from "./state.js";

/** The seconds that the strip covers while the history is shorter. */
const LEAST_SPAN = 20;

const KEYS = {
  ArrowLeft: () => step(-1),
  ArrowRight: () => step(1),
  PageDown: () => step(-10),
  PageUp: () => step(10),
  Home: () => travel(0),
  End: () => travel(null),
};

/** @param {Frame} frame */
export function strip(frame) {
  const { points, hover, moment } = state;
  const last = points.at(-1);
  if (!last) return null;
  const span = Math.max(LEAST_SPAN, last.at - points[0].at);
  const x = (/** @type {{ at: number }} */ { at }) => clamp(100 - ((last.at - at) / span) * 100, 0, 100);

  /** @param {PointerEvent} event */
  function point(event) {
    const track = /** @type {HTMLElement} */ (event.currentTarget);
    const box = track.getBoundingClientRect();
    const at = ((event.clientX - box.left) / box.width) * 100;
    const nearest = points.reduce((best, each) => (Math.abs(x(each) - at) < Math.abs(x(best) - at) ? each : best));
    if (event.type === "pointerdown" && event.button === 0) track.setPointerCapture(event.pointerId);
    if (nearest !== hover) update({ hover: nearest });
    if (track.hasPointerCapture(event.pointerId)) travel(nearest === last ? null : nearest.n);
  }

  const slider = {
    id: "strip",
    role: "slider",
    tabindex: 0,
    "aria-label": "Moment",
    "aria-valuemin": points[0].n,
    "aria-valuemax": last.n,
    "aria-valuenow": frame.n,
    "aria-valuetext": isLive() ? "now" : clock(frame.at),
    onpointerdown: point,
    onpointermove: point,
    onpointerleave: () => update({ hover: null }),
  };
  const bands = points.map((each, index) =>
    each.problems ? `M${x(points[index - 1] ?? each)} 0H${x(each)}V100H${x(points[index - 1] ?? each)}Z` : "",
  );
  const marks = points.map((each) => (each.crashes + each.restarts ? `M${x(each)} 8v.01` : ""));
  const chosen = points.find((each) => each.n === moment) ?? frame;
  return h(
    "section.strip.card",
    { "aria-label": "History", class: moment !== null && "past" },
    h(
      "div.track",
      { ...slider, onkeydown: (event) => onKey(event, KEYS) },
      chart(
        h("path.bands", { d: bands.join("") }),
        series(points, "rate", x, 1),
        series(points, "mail", x, 50),
        h("path.marks", { d: marks.join("") }),
      ),
      hover && h("span.hairline", { style: { left: `${x(hover)}%` } }),
      h("span.thumb", { style: { left: `${x(chosen)}%` } }),
    ),
    h(
      "div.axis",
      {},
      h("span", {}, hover ? clock(hover.at) : `−${duration(span)}`),
      legend(hover),
      h("span.wide-only", {}, "drag to go back in time"),
    ),
    h("div.moment", {}, h("time", {}, clock(frame.at)), modeButton()),
  );
}

/**
 * Names the series, with their values at `point`.
 * @param {Point | null} point
 */
function legend(point) {
  return h(
    "span.legend",
    {},
    h("span.rate", {}, point && `${number(point.rate)} `, "messages/s"),
    h("span.mail", {}, point && `${number(point.mail)} `, "mail"),
    h(
      "span.crashes",
      {},
      point ? `${plural(point.crashes, "crash", "crashes")}, ${plural(point.restarts, "restart")}` : "failures",
    ),
    h("span.problem-band", {}, point ? plural(point.problems, "problem") : "problems"),
  );
}

function modeButton() {
  const connected = state.connection === "live";
  if (state.moment !== null)
    return h("button.mode", { class: "back", onclick: toggleFreeze }, connected ? "Back to live" : "To the end");
  if (connected)
    return h("button.mode", { class: "live", title: "Freeze the page (f)", onclick: toggleFreeze }, "Live");
  return h("button.mode", { disabled: true }, "Last moment");
}
