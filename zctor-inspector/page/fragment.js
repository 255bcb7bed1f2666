// The view on the page as the fragment of an address, such as `#tab=Kinds&search=Cache&run=18c2f0a4e1&frame=412`.
// internals/inspector-api.md lists the fields.

/** @import { Place } from "./store.js" */
import { openEvent } from "./evidence.js";
import { hasService, SERVICE, state, TABS } from "./state.js";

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
  return joined(viewFields(), state.tab === SERVICE ? state.lookup?.place : null);
}

/**
 * Returns a link to the tab "Service" that keeps the other choices, such as the frame and the actor.
 * @param {Place | null} place null for the overview
 */
export function linkTo(place) {
  const fields = viewFields();
  fields.set("tab", SERVICE);
  // A search belongs to the tab on which it began.
  fields.delete("search");
  return joined(fields, place) || "#";
}

/** @param {URLSearchParams} fields @param {Place | null} [place] */
function joined(fields, place) {
  if (fields.size === 1 && fields.get("tab") === firstTab() && state.connection !== "saved") fields.delete("tab");
  const text = [place && placeFields(place), String(fields)].filter(Boolean).join("&");
  return text && `#${text}`;
}

/** @param {Place} place */
export function placeFields(place) {
  const what = "key" in place ? new URLSearchParams({ enum: place.kind, key: place.key }) : "dead-letters";
  return `${what}${state.stores.length > 1 ? `&store=${place.store}` : ""}`;
}

/** Returns true if the address names a key or the dead letters. */
export function namesPlace() {
  return /[#&](enum=|dead-letters)/.test(location.hash);
}
