// The keys that work anywhere on the page.

import { deselect, openTab } from "./actions.js";
import { byId, onKey } from "./dom.js";
import { step, toggleFreeze, travel } from "./history.js";
import { save } from "./save.js";
import { SERVICE, state, tabNames, TABS, update } from "./state.js";
import { toggleTheme } from "./theme.js";

export const KEY_HELP = [
  ["/", "Search; Enter opens the first actor found"],
  ["0", `${SERVICE}, if the program has a store`],
  ["1 2 3 4 5 6 7", TABS.join(", ")],
  ["↑ ↓ j k", "Move in the tree"],
  ["← →", "Close or open a branch"],
  ["Enter", "Open an actor, or a node of the graph"],
  ["Tab", "Go to the next button, link or node"],
  [", .", "One moment back, or forward"],
  ["< >", "Ten moments back, or forward"],
  ["f", "Freeze the page, or go back to live"],
  ["c", "Show the checks"],
  ["s", "Save the page with its data"],
  ["t", "Light or dark"],
  ["Esc", "Close the actor, clear the search, go back to live"],
];

/** @param {KeyboardEvent} event */
export function onPageKey(event) {
  if (state.dialog) return onKey(event, { s: save });
  if (event.target instanceof HTMLInputElement || event.target instanceof HTMLSelectElement) return;
  onKey(event, {
    ...Object.fromEntries(tabNames().map((tab) => [TABS.indexOf(tab) + 1, () => openTab(tab)])),
    "/": focusSearch,
    "?": () => update({ dialog: { kind: "keys" } }),
    ",": () => step(-1),
    ".": () => step(1),
    "<": () => step(-10),
    ">": () => step(10),
    f: toggleFreeze,
    c: () => update({ dialog: { kind: "checks" } }),
    s: save,
    t: toggleTheme,
    Escape: back,
  });
}

function focusSearch() {
  const field = /** @type {HTMLInputElement | null} */ (byId("search"));
  field?.focus();
  field?.select();
}

function back() {
  if (state.selected) deselect();
  else if (state.query) update({ query: "" });
  else travel(null);
}
