// The order of a table's rows, which a click on a column's head chooses.

/** @import { Content } from "./dom.js" */
import { h } from "./dom.js";
import { state, update } from "./state.js";

/** @typedef {number | string | null | undefined} SortValue */

/** The factors of the units that the cells of other crates have. @type {Record<string, number>} */
const UNITS = {
  ...{ ns: 1e-9, µs: 1e-6, ms: 1e-3, min: 60, h: 3600, d: 86_400, day: 86_400, days: 86_400 },
  ...{ KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 },
};

/**
 * Returns the head of a column as a button. A second click restores the table's own order.
 * @param {string} table
 * @param {string} column
 * @param {string} [selector]
 * @returns {Content}
 */
export function sortButton(table, column, selector = "button.sort") {
  const isSorted = state.sorts.get(table) === column;
  function onclick() {
    const sorts = new Map(state.sorts).set(table, column);
    if (isSorted) sorts.delete(table);
    update({ sorts });
  }
  return column && h(selector, { "aria-pressed": isSorted, title: "Sort", onclick }, isSorted && "↓ ", column);
}

/**
 * Returns the rows in the chosen order: the greatest number first, then words from A to Z, then empty cells.
 * @template T
 * @param {string} table
 * @param {string[]} columns
 * @param {T[]} rows
 * @param {(row: T, column: number) => SortValue} valueOf
 */
export function sorted(table, columns, rows, valueOf) {
  const column = columns.findIndex((name) => name === state.sorts.get(table));
  return column < 0 ? rows : rows.toSorted((a, b) => compare(valueOf(a, column), valueOf(b, column)));
}

/** @param {SortValue} a @param {SortValue} b */
function compare(a, b) {
  if (typeof a === "number" && typeof b === "number") return b - a;
  if (typeof a === "string" && typeof b === "string") return a.localeCompare(b, "en", { numeric: true });
  const rank = (/** @type {SortValue} */ value) => ["string", "number"].indexOf(typeof value);
  return rank(b) - rank(a);
}

/**
 * Returns the value of a panel's cell: the number of a text such as `1,204` or `≥ 7 min`, or else the text.
 * @param {string} text
 * @returns {SortValue}
 */
export function cellValue(text = "") {
  const [, digits, unit] = /^[<>≥]? ?(\d[\d,]*(?:\.\d+)?)\+? ?([\p{L}%/]*)(?: ago)?$/u.exec(text) ?? [];
  if (digits) return Number(digits.replaceAll(",", "")) * (Object.hasOwn(UNITS, unit) ? UNITS[unit] : 1);
  return /^[-–]?$/.test(text) ? null : text;
}
