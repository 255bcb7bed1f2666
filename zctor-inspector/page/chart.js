// Lines over time, in a box of 100 by 100 that the style sheet stretches.

/** @import { Content } from "./dom.js" */
import { h } from "./dom.js";

/** @param {Content[]} content */
export function chart(...content) {
  return h("svg.chart", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": true }, content);
}

/** The heights of zero and of the top of the scale. */
const [BOTTOM, TOP] = [98, 22];

/**
 * Returns the first round number that no value exceeds.
 * @param {number[]} values
 * @param {number} least
 */
export function roundTop(values, least) {
  const most = Math.max(least, ...values);
  const unit = 10 ** Math.floor(Math.log10(most));
  return unit * ([1, 2, 3, 4, 5, 6, 8].find((factor) => factor * unit >= most) ?? 10);
}

/** Draws the line at the top of the scale. */
export function topLine() {
  return h("path.grid", { d: `M0 ${TOP}H100` });
}

/**
 * Draws one figure of the points, from zero to its maximum.
 * @param {Point[]} points
 * @param {string} name the class of the line
 * @param {(point: Point, index: number) => number | null | undefined} figure
 * @param {(point: Point, index: number) => number} x
 * @param {number} least the lowest top of the scale, so that noise stays flat
 */
export function series(points, name, figure, x, least) {
  const values = points.map(figure);
  const top = Math.max(least, ...values.map((value) => value ?? 0));
  const corners = values.flatMap((value, index) =>
    value == null ? [] : [[x(points[index], index).toFixed(2), (BOTTOM - (value / top) * (BOTTOM - TOP)).toFixed(1)]],
  );
  if (corners.length < 2) return null;
  const line = `M${corners.join("L")}`;
  return h(
    "g.series",
    { class: values.some(Boolean) ? name : "flat" },
    h("path.area", { d: `${line}V100H${corners[0][0]}Z` }),
    h("path.line", { d: line }),
  );
}
