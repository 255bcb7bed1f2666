// The strip of the last minutes: a slider that moves the whole page.

import { chart, roundTop, series, topLine } from "./chart.js";
import { h, onKey } from "./dom.js";
import { clamp, number, plural } from "./format.js";
import { isReachable, step, toggleFreeze, travel } from "./history.js";
import { problemTone } from "./severity.js";
import { clock, isLive, state, update } from "./state.js";

/** The seconds that the strip covers while the history is shorter. */
const LEAST_SPAN = 20;

/** The seconds between two labels of the time axis. */
const TICK_STEPS = [5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600];
const MOST_TICKS = 5;

/** The events of `describe_takeovers` in zctor-durable. */
const TAKEOVER = /^node .* took (over|back) [0-9]+ shard/;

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
  const reachable = points.filter(({ n }) => isReachable(n));

  /** @param {PointerEvent} event */
  function point(event) {
    if (!last) return;
    const track = /** @type {HTMLElement} */ (event.currentTarget);
    const box = track.getBoundingClientRect();
    const at = ((event.clientX - box.left) / box.width) * 100;
    const nearest = reachable.reduce(
      (best, each) => (Math.abs(x(each) - at) < Math.abs(x(best) - at) ? each : best),
      last,
    );
    if (event.type === "pointerdown" && event.button === 0) track.setPointerCapture(event.pointerId);
    if (nearest !== hover) update({ hover: nearest });
    if (track.hasPointerCapture(event.pointerId)) travel(nearest === last ? null : nearest.n);
  }

  const slider = {
    id: "strip",
    role: "slider",
    tabindex: 0,
    "aria-label": "Moment",
    "aria-valuemin": (reachable[0] ?? last).n,
    "aria-valuemax": last.n,
    "aria-valuenow": frame.n,
    "aria-valuetext": isLive() ? "now" : clock(frame.at),
    onpointerdown: point,
    onpointermove: point,
    onpointerleave: () => update({ hover: null }),
  };
  /** @param {(point: Point) => unknown} isCovered */
  function boxes(isCovered) {
    const all = points.map((each, index) => {
      const from = x(points[index - 1] ?? each);
      return isCovered(each) ? `M${from} 0H${x(each)}V100H${from}Z` : "";
    });
    return all.join("");
  }
  /** @param {"warning" | "wrong"} tone */
  function bands(tone) {
    // A warning is a low band, so that it differs from a critical problem in more than its colour.
    return h("path.bands", {
      class: tone,
      d: boxes((each) => each.problems && problemTone(each) === tone),
      transform: tone === "warning" && "matrix(1 0 0 .35 0 65)",
    });
  }
  const failed = points.map((_, index) => failureRate(points, index));
  const topRate = roundTop([...points.map((each) => each.rate), ...failed], 1);
  // A few ordinary failures would only paint the axis red.
  const failuresShow = failed.some((rate) => rate > topRate / 40);
  const topMail = roundTop(
    points.map((each) => each.mail),
    50,
  );
  const marks = points.map((each) => (each.crashes + each.restarts ? `M${x(each)} 22v.01` : ""));
  const events = state.events.filter(({ kind, text }) => kind === "reported" && TAKEOVER.test(text));
  const takeovers = points.filter(({ n }) => events.some((event) => event.frame === n));
  const hasGaps = reachable.length < points.length;
  const hint = hasGaps ? "this page lacks the pale moments" : "drag to go back in time";
  const chosen = points.find((each) => each.n === moment) ?? frame;
  return h(
    "section.strip.card",
    { "aria-label": "History", class: moment !== null && "past" },
    h(
      "div.track",
      { ...slider, onkeydown: (event) => onKey(event, KEYS) },
      chart(
        bands("warning"),
        bands("wrong"),
        topLine(),
        series(points, "rate", (each) => each.rate, x, topRate),
        series(points, "mail", (each) => each.mail, x, topMail),
        failuresShow && series(points, "failures", (_, index) => failed[index], x, topRate),
        h("path.marks", { d: marks.join("") }),
        hasGaps && h("path.lacking", { d: boxes(({ n }) => !isReachable(n)) }),
      ),
      h("span.tops", {}, h("span.rate", {}, `${number(topRate)}/s`), h("span.mail", {}, `${number(topMail)} mail`)),
      h(
        "span",
        {},
        takeovers.map((each) => h("span.takeover-line", { style: { left: `${x(each)}%` } })),
      ),
      hover && h("span.hairline", { style: { left: `${x(hover)}%` } }),
      h("span.thumb", { style: { left: `${x(chosen)}%` } }),
    ),
    ticks(span, state.connection === "live" ? "now" : "end"),
    h(
      "div.axis",
      {},
      legend(hover, hover ? failed[points.indexOf(hover)] : 0, takeovers),
      h("span.wide-only", {}, hover ? clock(hover.at) : hint),
    ),
    h("div.moment", {}, h("time", {}, clock(frame.at)), modeButton()),
  );
}

/**
 * Returns the failed requests a second between a point and the one before it.
 * @param {Point[]} points
 * @param {number} index
 */
function failureRate(points, index) {
  const { at, failures } = points[index];
  return failures / (index > 0 ? at - points[index - 1].at : (state.info?.interval ?? 1)) || 0;
}

/**
 * Labels the time axis at round distances from its end.
 * @param {number} span seconds
 * @param {string} end the label of the last point
 */
function ticks(span, end) {
  const gap = TICK_STEPS.find((each) => span / each <= MOST_TICKS) ?? span / MOST_TICKS;
  const labels = Array.from({ length: Math.floor(span / gap) + 1 }, (_, index) => {
    const ago = index * gap;
    const text = gap % 60 ? `−${number(ago)} s` : `−${number(ago / 60)} min`;
    const left = 100 - (ago / span) * 100;
    return h("span", { class: left < 3 && "edge-tick", style: { left: `${left}%` } }, ago ? text : end);
  });
  return h("div.ticks", { "aria-hidden": true }, labels);
}

/**
 * Names the series, with their values at `point`.
 * @param {Point | null} point
 * @param {number} failed requests a second at `point`
 * @param {Point[]} takeovers
 */
function legend(point, failed, takeovers) {
  const crashes = point && `${plural(point.crashes, "crash", "crashes")}, ${plural(point.restarts, "restart")}`;
  const tone = point?.problems ? problemTone(point) : "wrong";
  return h(
    "span.legend",
    {},
    h("span.rate", {}, point && `${number(point.rate)} `, "messages/s"),
    h("span.failures", {}, point && `${number(failed)} `, "failed/s"),
    h("span.mail", {}, point && `${number(point.mail)} `, "mail"),
    h("span.crashes", {}, crashes ?? "crashes"),
    h(
      "span.problem-band",
      { class: tone },
      point ? plural(point.problems, tone === "warning" ? "warning" : "problem") : "critical",
    ),
    !point && h("span.problem-band.warning", {}, "warning"),
    takeovers.some((each) => !point || each === point) && h("span.takeover", {}, "takeover"),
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
