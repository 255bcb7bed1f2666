// The figures of the whole system, each with its last minute.

/** @import { Content } from "./dom.js" */
import { chart, series } from "./chart.js";
import { h } from "./dom.js";
import { duration, number, percent } from "./format.js";
import { sampledTag } from "./parts.js";
import { state, update } from "./state.js";

/** @param {Frame} frame */
export function figures({ totals, at }) {
  const points = state.points.filter((point) => point.at <= at && point.at > at - 60);

  /** @param {keyof Point} name @param {Content} label @param {string} value @param {number} least */
  function figure(name, label, value, least) {
    const line = series(points, name, (_, index) => (index / (points.length - 1)) * 100, least);
    return h("div.figure", { id: `figure-${name}` }, h("span.label", {}, label), h("strong", {}, value), chart(line));
  }

  const workers = h("button.link", { onclick: () => update({ dialog: { kind: "workers" } }) }, "Workers busy");
  const blocked = !!totals.blocked_workers && h("span.bad", {}, `${totals.blocked_workers} blocked`);
  return h(
    "section.figures.card",
    { "aria-label": "Figures" },
    figure("actors", "Actors", number(totals.actors), 1),
    figure("rate", "Messages/s", number(totals.rate), 1),
    figure("mail", "Mail waiting", number(totals.mail), 50),
    figure("p99", ["99 % handled in", sampledTag()], duration(totals.handling?.p99), 1e-6),
    figure("busy", [workers, blocked], percent(totals.busy), 1),
    figure("lost", "Messages lost", number(totals.lost), 1),
  );
}
