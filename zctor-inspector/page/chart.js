// Lines over time, in a box of 100 by 100 that the style sheet stretches.

/** @import { Content } from "./dom.js" */
import { h } from "./dom.js";

/** @param {Content[]} content */
export function chart(...content) {
  return h("svg.chart", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": true }, content);
}

/**
 * Draws one figure of the points, from zero to its maximum.
 * @param {Point[]} points
 * @param {keyof Point} figure
 * @param {(point: Point, index: number) => number} x
 * @param {number} least the lowest top of the scale, so that noise stays flat
 */
export function series(points, figure, x, least) {
  const top = points.reduce((most, point) => Math.max(most, point[figure] ?? 0), least);
  const corners = points.flatMap((point, index) => {
    const value = point[figure];
    return value === null ? [] : [[x(point, index).toFixed(2), (98 - (value / top) * 80).toFixed(1)]];
  });
  if (corners.length < 2) return null;
  const line = `M${corners.join("L")}`;
  return h(
    "g.series",
    { class: points.some((point) => point[figure]) ? figure : "flat" },
    h("path.area", { d: `${line}V100H${corners[0][0]}Z` }),
    h("path.line", { d: line }),
  );
}
