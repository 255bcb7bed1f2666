// The tables that other crates add, for example for a cluster's certificates or for replicas.

import { h } from "./dom.js";
import { number } from "./format.js";
import { empty, mark, sentence } from "./parts.js";
import { matcher } from "./search.js";
import { markTone } from "./severity.js";
import { MOST_ROWS, sheet } from "./sheet.js";
import { cellValue } from "./sort.js";
import { state } from "./state.js";

/** @param {Frame} frame */
export function panels(frame) {
  const sections = ordinary(frame).map(panel).filter(Boolean);
  const none = empty(state.query ? "No row matches" : "No panels at this moment");
  return h("div.view.panels", { id: "view", tabindex: 0 }, sections.length ? sections : none);
}

/**
 * Returns the tone of the worst row of all panels, or null.
 * @param {Frame} frame
 */
export function panelsTone(frame) {
  const tones = ordinary(frame).flatMap(({ rows }) => rows.map((row) => markTone(row.severity)));
  return tones.find((tone) => tone === "wrong") ?? tones.find(Boolean) ?? null;
}

/** @param {Frame} frame */
function ordinary(frame) {
  return frame.panels.filter((each) => !each.first_page);
}

/** @param {Panel} shown */
function panel({ title, columns, rows, left_out }) {
  const matches = matcher(state.query);
  const found = rows.filter(({ cells }) => matches(`${title} ${cells.join(" ")}`));
  if (state.query && found.length === 0) return null;
  const sheetColumns = columns.map((head, index) => ({
    head,
    value: (/** @type {Panel["rows"][number]} */ { cells }) => cellValue(cells[index]),
    /** @param {Panel["rows"][number]} row */
    cell({ severity, cells }) {
      const text = h("span", {}, sentence(cells[index] ?? ""));
      return index > 0 ? text : h("span.marked", {}, mark(markTone(severity)), text);
    },
  }));
  const missing = left_out + Math.max(0, found.length - MOST_ROWS);
  return h(
    "section",
    { key: title, "aria-label": title },
    h("h3", {}, title, missing > 0 && h("small", {}, `${number(missing)} more left out`)),
    found.length ? h("div.scrolls", {}, sheet(title, sheetColumns, found)) : h("p.dim", {}, "Nothing to list."),
  );
}
