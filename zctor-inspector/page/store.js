// Loads a key or the dead letters, as the fragment of the address says, and sends actions to the store.
// Each load reads the database, so only the user causes one.

import { json, OTHER_NODE } from "./client.js";
import { byId } from "./dom.js";
import { plural } from "./format.js";
import { linkTo, placeFields } from "./fragment.js";
import { SERVICE, state, toast, update } from "./state.js";

/**
 * @typedef {{ store: number, kind: string, key: string }} KeyPlace
 * @typedef {KeyPlace | { store: number }} Place a key, or the dead letters of a store
 * @typedef {{ place: Place, isLoading: boolean, answer: StoredKey | Causes | null, at: number, error: string }} Lookup
 * @typedef {{ title: string, effect: string, verb: string, isHarmful?: boolean, run: () => unknown }} Question
 */

/** @param {Place} place */
function isOpen(place) {
  return !!state.lookup && placeFields(state.lookup.place) === placeFields(place);
}

/** @param {URLSearchParams} fields @returns {Place | null} */
function placeIn(fields) {
  if (state.stores.length === 0 || OTHER_NODE) return null;
  const [kind, key] = [fields.get("enum"), fields.get("key")];
  // Another node may have opened its stores in another order, so the enum decides if it can.
  const having = state.stores.filter(({ kinds }) => kind && kinds.includes(kind));
  const store = having.length === 1 ? having[0].store : Number(fields.get("store") ?? state.stores[0].store);
  if (kind && key !== null) return { store, kind, key };
  return fields.has("dead-letters") ? { store } : null;
}

/**
 * Shows the key or the dead letters that an address names, unless they are on the page.
 * @param {URLSearchParams} fields
 */
export function openPlace(fields) {
  const place = placeIn(fields);
  if (!place) return update({ lookup: null });
  if (isOpen(place)) return update({ tab: SERVICE });
  const form = "key" in place ? { kind: place.kind, key: place.key } : {};
  update({ tab: SERVICE, lookup: null, keyForm: { ...state.keyForm, ...form, store: place.store } });
  void load(place);
}

/** @param {Place} place */
export function goTo(place) {
  if (isOpen(place) && state.tab === SERVICE) void load(place);
  else location.hash = linkTo(place);
}

/** @param {Place} place */
export async function load(place) {
  const loading = { answer: null, at: 0, ...state.lookup, place, isLoading: true, error: "" };
  const isNew = !state.lookup;
  update({ lookup: loading });
  const query = new URLSearchParams({ ...place, store: String(place.store) });
  const result = await json(`store/${"key" in place ? "key" : "causes"}?${query}`).then(
    (/** @type {StoredKey | Causes} */ answer) => ({ answer, at: Date.now() }),
    // The last answer stays, with its time, because the program or its database may be gone.
    (/** @type {Error} */ error) => ({ error: error.message }),
  );
  if (state.lookup !== loading) return;
  update({ lookup: { ...loading, ...result, isLoading: false } });
  if (isNew) byId("lookup-title")?.scrollIntoView({ block: "nearest" });
}

/** Returns true if the user may change the store. */
export function mayAct() {
  return !!state.info?.controls && state.connection === "live" && state.stores.length > 0;
}

/** @param {Question} question */
export function confirmFirst(question) {
  update({ dialog: { kind: "question", question } });
}

/** @param {Place} place @param {"retry" | "discard" | "retry-cause"} action @param {string} id */
export async function act(place, action, id, noun = "message") {
  const acting = state.lookup && { ...state.lookup, isLoading: true, error: "" };
  update({ lookup: acting });
  try {
    /** @type {{ done?: boolean, retried?: number }} */
    const answer = await json(`store/${action}?${new URLSearchParams({ store: String(place.store), id })}`, "POST");
    if (answer.retried !== undefined) toast(`Retrying ${plural(answer.retried, noun)}.`);
    else if (!answer.done) toast("The message is gone already.");
    else toast(action === "retry" ? "Retrying the message." : "Discarded the message.");
    if (state.lookup) await load(state.lookup.place);
  } catch (error) {
    if (!acting || state.lookup !== acting) return toast(error);
    update({ lookup: { ...acting, isLoading: false, error: /** @type {Error} */ (error).message } });
    byId("lookup-error")?.scrollIntoView({ block: "nearest" });
  }
}

export function acknowledgeLoss() {
  async function run() {
    let news = "The report of the loss ends on all nodes.";
    for (const { store } of state.stores) {
      await json(`store/acknowledge-loss?store=${store}`, "POST").catch((error) => (news = error.message));
    }
    toast(news);
  }
  const effect = "This node stops reporting the loss. No commit is restored, and each other node keeps its own report.";
  confirmFirst({ title: "End the report of lost commits?", effect, verb: "End the report", isHarmful: true, run });
}
