// The first page of a durable service: the form for one key, and the tables of its enums, nodes and database.

import { OTHER_NODE } from "./client.js";
import { h, valueOf } from "./dom.js";
import { number } from "./format.js";
import { linkTo, namesPlace } from "./fragment.js";
import { lookupView } from "./lookup.js";
import { empty, mark, sentence } from "./parts.js";
import { markTone } from "./severity.js";
import { cellValue, sortButton, sorted } from "./sort.js";
import { state, update } from "./state.js";
import { goTo } from "./store.js";

/** A table with more columns gets the whole width. */
const HALF_WIDTH = 5;
/** Matches an empty cell, or a number with its unit. */
const FIGURE = /^(|[-–]|[<>≥]? ?[\d,]+(\.\d+)?\+?( ?[\p{L}%/]{1,4})?)$/u;

/** @param {Frame} frame */
export function service(frame) {
  const tables = frame.panels.filter((panel) => panel.first_page).map(table);
  const overview = tables.length ? h("div.parts", {}, tables) : empty("No store has reported at this moment");
  return h(
    "div.view.service",
    { id: "view", tabindex: -1 },
    state.stores.length > 0 && (OTHER_NODE ? linkToOwnNode() : keyForm()),
    state.lookup ? lookupView(state.lookup) : overview,
  );
}

function linkToOwnNode() {
  // The other fields of the address are about this node.
  const href = location.pathname + (namesPlace() ? location.hash : "");
  return h("p.bar", {}, h("a", { href }, "Look up keys and dead letters on the node that serves this page"));
}

function keyForm() {
  const { stores, keyForm: form } = state;
  const { store, kinds } = stores.find((each) => each.store === form.store) ?? stores[0];
  const kind = form.kind || kinds[0];
  /** @param {Partial<typeof form>} fields */
  const change = (fields) => update({ keyForm: { ...form, kind, ...fields } });
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    goTo({ store, kind, key: form.key });
  }
  return h(
    "form.bar",
    { onsubmit },
    stores.length > 1 &&
      h(
        "select",
        {
          key: "store",
          "aria-label": "Store",
          value: String(store),
          onchange: (event) => change({ store: Number(valueOf(event)), kind: "" }),
        },
        stores.map((each) => h("option", { value: String(each.store) }, `Store ${each.store}`)),
      ),
    kind && [
      h(
        "select",
        { "aria-label": "Enum", value: kind, onchange: (event) => change({ kind: valueOf(event) }) },
        [...new Set([...kinds, kind])].map((name) => h("option", { key: name, value: name }, name)),
      ),
      h("input", {
        "aria-label": "Key",
        placeholder: "Key",
        autocomplete: "off",
        autocapitalize: "off",
        spellcheck: "false",
        value: form.key,
        oninput: (event) => change({ key: valueOf(event) }),
      }),
      h("button.button.primary", {}, "Look up"),
    ],
    h(
      "div.tools",
      {},
      state.lookup && h("a.button", { key: "back", href: linkTo(null) }, "Overview"),
      h("a.button", { href: linkTo({ store }) }, "Failed work"),
    ),
  );
}

/** @param {Panel} panel */
function table({ title, columns, rows, left_out, note }) {
  const isWhole = columns.length > HALF_WIDTH;
  const aligns = columns.map((_, index) =>
    isWhole && index > 0 && rows.every(({ cells }) => FIGURE.test(cells[index] ?? "")) ? "amount" : "words",
  );
  const heads = columns.map((head, index) => h("th", { class: aligns[index] }, sortButton(title, head)));
  const lines = sorted(title, columns, rows, ({ cells }, index) => cellValue(cells[index])).map(({ severity, cells }) =>
    h(
      "tr",
      { class: markTone(severity) },
      columns.map((head, index) => {
        const text = cells[index] ?? "";
        const content = text && h("span", { class: /^0( ?%)?$/.test(text) && "none" }, sentence(text));
        const props = { class: aligns[index], "data-head": head };
        return h("td", props, index > 0 ? content : h("strong.marked", {}, content, mark(markTone(severity))));
      }),
    ),
  );
  return h(
    "section",
    { key: title, class: isWhole && "whole", "aria-label": title },
    h("h2", {}, title),
    h("table", {}, h("thead", {}, h("tr", {}, heads)), h("tbody", {}, lines)),
    left_out > 0 && h("p.dim", {}, `${number(left_out)} more are left out.`),
    note && h("p.dim", {}, note),
  );
}
