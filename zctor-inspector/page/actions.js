// Commands of the user that need the server: look at an actor, control it, follow a message, read an event.

import { json, RequestError } from "./client.js";
import { byId } from "./dom.js";
import { saved } from "./saved.js";
import { isLive, state, toast, update } from "./state.js";

let refreshingActor = false;

/** The element that gets the focus back when the actor's panel closes. @type {Element | null} */
let opener = null;

/**
 * Shows an actor in the side panel.
 * @param {Ref} actor
 * @param {boolean} focus moves the focus there
 */
export function select({ id, name }, focus = true) {
  if (!byId("actor")?.contains(document.activeElement)) opener = document.activeElement;
  const fresh = id === state.selected?.id ? {} : { detail: saved?.actors[id] ?? null, actorState: null };
  update({ selected: { id, name }, cursor: id, dialog: null, ...fresh });
  if (focus) byId("actor")?.focus({ preventScroll: true });
  void refreshActor();
}

/**
 * Shows a tab.
 * @param {string} tab
 * @param {string} query the search on it
 */
export function openTab(tab, query = state.query) {
  update({ tab, query, dialog: null });
  byId("view")?.focus();
}

export function deselect() {
  update({ selected: null, detail: null, actorState: null });
  const target = opener?.isConnected && opener !== document.body ? opener : byId("view");
  /** @type {HTMLElement | null} */ (target)?.focus({ preventScroll: true });
}

/** Loads the times, last messages and state of the selected actor. */
export async function refreshActor() {
  const id = state.selected?.id;
  if (id === undefined || refreshingActor || !isLive()) return;
  const current = () => state.selected?.id === id;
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
    if (current()) update({ actorState: { status: "failed", text, cut: false } });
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
    update({ follow: started, followKind: `${protocol}.${message}`, tab: "Follow", selected: null });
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

/**
 * Opens an event, and loads its backtrace.
 * @param {LogEvent} event
 */
export async function showEvent(event) {
  update({ dialog: { kind: "event", event } });
  if (!event.has_backtrace || event.backtrace) return;
  /** @type {LogEvent | null} */
  const whole = saved ? null : await json(`events/${event.n}`).catch(() => null);
  event.backtrace = whole?.backtrace ?? saved?.backtraces[event.n] ?? null;
  update();
}
