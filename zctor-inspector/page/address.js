// Keeps the address and the view equal, so that a link, a reload and Back show the same view.

import { actorNamed, refreshActor, showEvent, withSelected } from "./actions.js";
import { firstTab, fragment, namesPlace } from "./fragment.js";
import { OTHER_RUN, showExactly, travel } from "./history.js";
import { searchKeysSoon } from "./key-search.js";
import { poll } from "./poll.js";
import { switchRun } from "./runs.js";
import { hasService, SERVICE, state, TABS, toast, update } from "./state.js";
import { openPlace } from "./store.js";

/** The pause between two changes of the address. Browsers refuse frequent ones, as a drag would cause. */
const PAUSE_MS = 350;

/** The view after the address was last read or written, and its step for Back. */
let known = { text: "", step: "" };
/** What the page knew of the program at the last drawing. */
let before = { instance: "", hasService: false, hasStores: false };
let isReading = false;
let pause = 0;

/** Follows each drawing. Reads the address when the page has learned more of what it names, or else writes it. */
export function syncAddress() {
  if (isReading || !state.info || !state.newest) return;
  const now = { instance: state.info.instance, hasService: hasService(), hasStores: state.stores.length > 0 };
  // An empty address names nothing, so it chooses the tab only once.
  const isNewRun = now.instance !== before.instance && (!before.instance || location.hash !== "");
  const hasOpened = now.hasService > before.hasService || now.hasStores > before.hasStores;
  before = now;
  if (isNewRun || (hasOpened && namesPlace())) readAddress();
  else if (!pause) write();
}

function write() {
  const next = view();
  if (next.text === known.text || state.missing) return;
  history[next.step === known.step ? "replaceState" : "pushState"](null, "", next.text || location.href.split("#")[0]);
  known = next;
  pause = setTimeout(() => {
    pause = 0;
    syncAddress();
  }, PAUSE_MS);
}

/** Returns the fragment, and the part of it whose change is a step for Back. Typing, sorting and dragging are none. */
function view() {
  const text = fragment();
  const fields = new URLSearchParams(text.slice(1));
  const choices = ["run", "actor", "event", "enum", "key", "dead-letters"].map((name) => fields.get(name));
  return { text, step: JSON.stringify([state.tab, fields.has("frame"), choices]) };
}

/** Shows the view that the address names. */
export function readAddress() {
  const fields = new URLSearchParams(location.hash.slice(1));
  isReading = true;
  if (switchRun(fields.get("run"))) void poll();
  // A run without news has its turn with the first ones.
  if (state.newest) show(fields);
  else before.instance = "";
  known = view();
  isReading = false;
}

/** @param {URLSearchParams} fields */
function show(fields) {
  const sorts = [...fields].filter(([name]) => name.startsWith("sort."));
  update({
    tab: [SERVICE, ...TABS].find((tab) => tab === fields.get("tab")) ?? firstTab(),
    query: fields.get("search") ?? "",
    sorts: new Map(sorts.map(([name, column]) => [name.slice("sort.".length), column])),
    dialog: null,
  });
  openPlace(fields);
  if (fields.has("run") && fields.get("run") !== state.info?.instance) {
    return update({ ...withSelected(null), moment: 0, frame: null, missing: OTHER_RUN });
  }
  if (fields.has("frame")) showExactly(Number(fields.get("frame")));
  else travel(null);

  const id = /^\d+$/.exec(fields.get("actor") ?? "");
  update(withSelected(id && actorNamed(Number(id))));
  const event = state.events.find(({ n }) => String(n) === fields.get("event"));
  if (event && !state.missing) showEvent(event);
  if (!event && fields.has("event")) toast("The event in the address is no longer kept.");
  void refreshActor();
  searchKeysSoon();
}
