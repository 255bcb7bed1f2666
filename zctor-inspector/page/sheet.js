// The tables that fill a tab: a row can have a note below it, and a phone shows only the main columns.

/** @import { Content } from "./dom.js" */
/** @import { SortValue } from "./sort.js" */
import { h } from "./dom.js";
import { number } from "./format.js";
import { sortButton, sorted } from "./sort.js";

/**
 * @template T
 * @typedef {{ head: string, cell: (row: T) => Content, value?: (row: T) => SortValue, help?: string, minor?: boolean }} SheetColumn
 */

/** Longer tables are cut; the search finds their other rows. */
export const MOST_ROWS = 300;

/**
 * @template T
 * @param {string} name
 * @param {(SheetColumn<T> | false)[]} columns
 * @param {T[]} rows
 * @param {(row: T) => Content} noteOf
 */
export function sheet(name, columns, rows, noteOf = () => null) {
  const shown = columns.filter((column) => column !== false);
  const heads = shown.map(({ head, help, minor }) =>
    h("th", { class: minor && "minor", title: help }, sortButton(name, head)),
  );
  const names = shown.map(({ head }) => head);
  const inOrder = sorted(name, names, rows, (row, index) => shown[index].value?.(row));
  const bodies = inOrder.slice(0, MOST_ROWS).map((row) => {
    const cells = shown.map(({ cell, minor }) => h("td", { class: minor && "minor" }, cell(row)));
    const note = noteOf(row);
    return h("tbody", {}, h("tr", {}, cells), note && h("tr.note", {}, h("td", { colspan: shown.length }, note)));
  });
  return h("table.sheet", {}, h("thead", {}, h("tr", {}, heads)), bodies);
}

/**
 * Returns a column that shows one figure, and is sorted by it.
 * @template T
 * @template {SortValue} V
 * @param {string} head
 * @param {(row: T) => V} value
 * @param {(value: V) => Content} show
 * @returns {SheetColumn<T>}
 */
export function figureColumn(head, value, show) {
  return { head, value, cell: (row) => show(value(row)) };
}

/**
 * Shows a count that is usually zero, faintly if it is.
 * @param {number | undefined} count
 * @param {string} [tone] the class of any other count
 */
export function rare(count, tone) {
  return h("span", { class: count ? tone : "none" }, number(count));
}
