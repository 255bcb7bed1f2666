// Commands of the user that need the server: look at an actor, control it, follow a message, read an event.

import { json, RequestError } from "./client.js";
import { byId } from "./dom.js";
import { loadBacktraces } from "./evidence.js";
import { saved } from "./saved.js";
import { isLive, state, toast, update } from "./state.js";

let refreshingActor = false;

/** The element that gets the focus back when the actor's panel closes. @type {Element | null} */
let opener = null;

/**
 * Returns the changes that put an actor into the side panel, or close the panel.
 * @param {Ref | null} actor
 */
export function withSelected(actor) {
  if (!actor) return { selected: null, detail: null, actorState: null };
  const { id, name } = actor;
  const fresh = id === state.selected?.id ? {} : { detail: saved?.actors[id] ?? null, actorState: null };
  return { selected: { id, name }, cursor: id, ...fresh };
}

/**
 * Finds the name of an actor, which may have exited. An address has only the id, so that it cannot make a name up.
 * @param {number} id
 * @returns {Ref}
 */
export function actorNamed(id) {
  const frame = state.frame ?? state.newest;
  const inProblems = frame?.health.problems.flatMap(({ who, hurts }) => [who, ...hurts]) ?? [];
  const known = [...(frame?.actors ?? []), ...inProblems, ...state.events.map((event) => event.actor)];
  return known.find((actor) => actor?.id === id) ?? { id, name: `#${id}` };
}

/**
 * Shows an actor in the side panel.
 * @param {Ref} actor
 * @param {boolean} focus moves the focus there
 */
export function select(actor, focus = true) {
  if (!byId("actor")?.contains(document.activeElement)) opener = document.activeElement;
  update({ ...withSelected(actor), dialog: null });
  if (focus) byId("actor")?.focus({ preventScroll: true });
  void refreshActor();
}

/**
 * Shows a tab. A search belongs to the tab on which it began, because it would empty most others.
 * @param {string} tab
 * @param {string} query the search on it
 */
export function showTab(tab, query = tab === state.tab ? state.query : "") {
  update({ tab, query, dialog: null });
}

/**
 * Shows a tab, and moves the focus there.
 * @param {string} tab
 * @param {string} [query]
 */
export function openTab(tab, query) {
  showTab(tab, query);
  byId("view")?.focus();
}

export function deselect() {
  update(withSelected(null));
  const target = opener?.isConnected && opener !== document.body ? opener : byId("view");
  /** @type {HTMLElement | null} */ (target)?.focus({ preventScroll: true });
}

/** Loads the times, last messages and state of the selected actor. */
export async function refreshActor() {
  const id = state.selected?.id;
  if (id === undefined || refreshingActor || !isLive()) return;
  const { instance } = state.info ?? {};
  const current = () => state.selected?.id === id && state.info?.instance === instance;
  refreshingActor = true;
  try {
    /** @type {Detail} */
    const detail = await json(`actors/${id}`);
    if (current()) update({ detail });
    /** @type {ActorState | null} */
    const actorState = current() ? await json(`actors/${id}/state`) : null;
    if (current()) update({ actorState });
  } catch (error) {
    const text = /** @type {Error} */ (error).message;
    // A program that has gone leaves its last state on the page.
    const isGone = error instanceof RequestError && [0, 410, 502, 503, 504].includes(error.status);
    if (current() && !(isGone && state.actorState)) update({ actorState: { status: "failed", text, cut: false } });
  }
  refreshingActor = false;
  if (!current()) await refreshActor();
}

/** @param {Ref} actor @param {Control} action */
export async function control(actor, action) {
  update({ dialog: null });
  await json(`actors/${actor.id}/${action}`, "POST").then(() => toast(`Sent “${action}” to ${actor.name}.`), toast);
}

/**
 * Follows the next message of a kind.
 * @param {string} protocol
 * @param {string} message
 */
export async function follow(protocol, message) {
  try {
    /** @type {Follow} */
    const started = await json(`follows?${new URLSearchParams({ protocol, message })}`, "POST");
    update({ follow: started, followKind: `${protocol}.${message}`, tab: "Follow", query: "", selected: null });
    byId("follow")?.focus();
  } catch (error) {
    toast(error);
  }
}

/** Loads the steps of an unfinished follow. */
export async function refreshFollow() {
  const before = state.follow;
  if (!before || before.done) return;
  try {
    /** @type {Follow} */
    const after = await json(`follows/${before.id}`);
    if (state.follow === before) update({ follow: after });
  } catch (error) {
    if (state.follow !== before || !(error instanceof RequestError) || error.status !== 404) return;
    update({ follow: null });
    toast(error);
  }
}

/** @param {LogEvent} event */
export function showEvent(event) {
  update({ dialog: { kind: "event", event } });
  void loadBacktraces();
}
