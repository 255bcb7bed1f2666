// The main card: its tabs, and the search that filters the open one.

import { showTab } from "./actions.js";
import { byId, h, onKey, valueOf } from "./dom.js";
import { events } from "./events.js";
import { followView } from "./follow.js";
import { graph } from "./graph.js";
import { searchKeysSoon } from "./key-search.js";
import { kinds } from "./kinds.js";
import { messages } from "./messages.js";
import { panels, panelsTone } from "./panels.js";
import { icon, mark } from "./parts.js";
import { service } from "./service.js";
import { SERVICE, state, tabNames, TABS, update } from "./state.js";
import { goToMatch, tree } from "./tree.js";

/** In the order of `TABS`. */
const VIEWS = [tree, graph, messages, followView, events, kinds, panels];

/** @param {Frame} frame */
export function tabs(frame) {
  const names = tabNames();
  /** @param {number} by */
  function move(by) {
    showTab(names[(names.indexOf(state.tab) + by + names.length) % names.length]);
    byId(`tab-${state.tab}`)?.focus();
  }
  const keys = { ArrowLeft: () => move(-1), ArrowRight: () => move(1) };
  return h(
    "section.tabs.card",
    { id: "tabs" },
    h(
      "nav",
      {},
      h(
        "div",
        { role: "tablist", onkeydown: (event) => onKey(event, keys) },
        names.map((tab) => tabButton(tab, frame)),
      ),
      searchField(),
    ),
    h(
      "div.panel",
      { id: "panel", key: state.tab, role: "tabpanel", "aria-labelledby": `tab-${state.tab}` },
      state.tab === SERVICE ? service(frame) : VIEWS[TABS.indexOf(state.tab)](frame),
    ),
  );
}

/** @param {string} tab @param {Frame} frame */
function tabButton(tab, frame) {
  const open = tab === state.tab;
  return h(
    "button.tab",
    { id: `tab-${tab}`, role: "tab", "aria-selected": open, tabindex: open ? 0 : -1, onclick: () => showTab(tab) },
    tab,
    tab === "Panels" && mark(panelsTone(frame)),
  );
}

function searchField() {
  /** @param {string} query */
  function search(query) {
    byId("view")?.scrollTo(0, 0);
    update({ query, tab: query && ["Follow", SERVICE].includes(state.tab) ? "Tree" : state.tab });
    searchKeysSoon();
  }
  /** @param {boolean} open */
  function toResults(open) {
    byId("view")?.focus();
    if (state.tab === "Tree") goToMatch(open);
  }
  function leave() {
    search("");
    byId("view")?.focus();
  }
  const keys = { Enter: () => toResults(true), ArrowDown: () => toResults(false), Escape: leave };
  const field = h("input", {
    id: "search",
    type: "search",
    placeholder: state.tab === SERVICE ? "Search actors" : "Search",
    "aria-label": "Search",
    autocomplete: "off",
    spellcheck: "false",
    value: state.query,
    oninput: (event) => search(valueOf(event)),
    onkeydown: (event) => onKey(event, keys),
  });
  return h("label.search", {}, icon("search"), field, !state.query && h("kbd.wide-only", {}, "/"));
}
