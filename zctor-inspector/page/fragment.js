// The view on the page as the fragment of an address, such as `#tab=Kinds&search=Cache&run=18c2f0a4e1&frame=412`.
// internals/inspector-api.md lists the fields.

import { openEvent } from "./evidence.js";
import { hasService, SERVICE, state, TABS } from "./state.js";
import { fragmentOf } from "./store.js";

/** Returns the tab of an address that names none. */
export function firstTab() {
  return hasService() ? SERVICE : TABS[0];
}

/** Returns the choices that mean the same in each run and on each node. */
export function lastingFields() {
  const fields = new URLSearchParams({ tab: state.tab });
  if (state.query) fields.set("search", state.query);
  for (const [table, column] of state.sorts) fields.set(`sort.${table}`, column);
  return fields;
}

/** Returns all choices except for a stored key, which a saved file must not name. */
export function viewFields() {
  const { connection, info, moment, frame, selected } = state;
  const fields = lastingFields();
  const numbers = { frame: moment === null ? null : (frame?.n ?? moment), actor: selected?.id, event: openEvent()?.n };
  const chosen = Object.entries(numbers).filter(([, number]) => number != null);
  if (chosen.length > 0 || connection === "replaced") fields.set("run", info?.instance ?? "");
  for (const [name, number] of chosen) fields.set(name, String(number));
  return fields;
}

/** Returns the fragment with its `#`, or an empty string for the view with which the page opens. */
export function fragment() {
  const fields = viewFields();
  if (fields.size === 1 && state.tab === firstTab() && state.connection !== "saved") fields.delete("tab");
  const place = state.tab === SERVICE && state.lookup && fragmentOf(state.lookup.place);
  if (place) return fields.size > 0 ? `${place}&${fields}` : place;
  return fields.size > 0 ? `#${fields}` : "";
}
