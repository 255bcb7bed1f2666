// The figures of the whole system, each with its last minute.

/** @import { Content } from "./dom.js" */
import { chart, series } from "./chart.js";
import { h } from "./dom.js";
import { failingMessages } from "./failures.js";
import { bytes, duration, number, percent, signed } from "./format.js";
import { mark, sampledTag } from "./parts.js";
import { failuresTone } from "./severity.js";
import { state, update } from "./state.js";

/** @param {Frame} frame */
export function figures(frame) {
  const { totals, protocols, process, at } = frame;
  const points = state.points.filter((point) => point.at <= at && point.at > at - 60);

  /**
   * @param {Exclude<keyof Point, "severity">} name
   * @param {Content} label
   * @param {Content} value
   * @param {number} least the lowest top of the chart
   * @param {Content} [note]
   */
  function figure(name, label, value, least, note) {
    const x = (/** @type {Point} */ _, /** @type {number} */ index) => (index / (points.length - 1)) * 100;
    return h(
      "div.figure",
      { id: `figure-${name}` },
      h("span.label", {}, label),
      h("strong", {}, value),
      chart(series(points, name, (point) => point[name], x, least)),
      h("small", {}, note),
    );
  }

  /** @param {"actor_growth" | "mail_growth"} field */
  function growth(field) {
    const sum = protocols.reduce((total, kind) => total + kind[field], 0);
    return sum !== 0 && `${signed(sum)} in 1 min`;
  }

  /** @param {"workers" | "failures"} kind @param {string} label */
  const opens = (kind, label) => h("button.link", { onclick: () => update({ dialog: { kind } }) }, label);
  const blocked = !!totals.blocked_workers && h("span.bad", {}, `${totals.blocked_workers} blocked`);
  const tone = failuresTone(frame);
  const worst = failingMessages(frame).find((each) => !frame.internal_protocols?.includes(each.protocol));
  return h(
    "section.figures.card",
    { "aria-label": "Figures" },
    figure("actors", "Actors", number(totals.actors), 1, growth("actor_growth")),
    figure("rate", "Messages/s", number(totals.rate), 1),
    figure(
      "failures",
      opens("failures", "Failed requests"),
      h("span", { class: tone && `toned ${tone}` }, number(totals.failure_rate), !!totals.failure_rate && "/s"),
      5,
      h(
        "span.marked",
        {},
        mark(tone),
        worst && h("span.worst", {}, `${percent(worst.failure_share)} of ${worst.kind}`),
      ),
    ),
    figure("mail", "Mail waiting", number(totals.mail), 50, growth("mail_growth")),
    figure("p99", "99 % handled in", duration(totals.handling?.p99), 1e-6, sampledTag()),
    figure("busy", opens("workers", "Workers busy"), percent(totals.busy), 1, blocked),
    figure("lost", "Messages lost", number(totals.lost), 1, totals.lost > 0 && "since the start"),
    process && [
      figure("memory", memoryLabel(process), bytes(process.memory), 1, memoryGrowth(process)),
      figure("cpu", "CPU", process.cpu.toFixed(2), 1, "cores"),
    ],
  );
}

/** @param {Process} process */
function memoryLabel({ memory_limit }) {
  return memory_limit ? `Memory, of ${bytes(memory_limit)}` : "Memory";
}

/**
 * Leaves out changes below 1 %, which an allocator makes all the time.
 * @param {Process} process
 */
function memoryGrowth({ memory, memory_growth }) {
  return Math.abs(memory_growth) > memory / 100 && `${signed(memory_growth, bytes)} in 1 min`;
}
