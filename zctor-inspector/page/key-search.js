// The search among the keyed actors that a frame does not list. The inspector adds what it finds to its next frames.

import { json } from "./client.js";
import { isLive, state, toast, update } from "./state.js";

const TYPING_MS = 250;
/** The inspector lists a found key for 30 s, so a search that stays is repeated before that. */
const REPEAT_MS = 20_000;
/** The inspector refuses a longer search, and cuts names there. */
const MOST_BYTES = 120;

let timer = 0;
let asking = false;

/** Returns the search that needs the inspector, or an empty string. */
function wanted() {
  const query = state.query.trim();
  const hasKeys = isLive() && state.tab === "Tree" && state.frame?.unlisted_keys;
  return hasKeys && new TextEncoder().encode(query).length <= MOST_BYTES ? query : "";
}

/** Searches when the user has stopped typing. */
export function searchKeysSoon() {
  clearTimeout(timer);
  timer = setTimeout(() => {
    timer = 0;
    void refreshKeys();
  }, TYPING_MS);
}

/** Searches, unless the last result still holds. */
export async function refreshKeys() {
  const [query, last] = [wanted(), state.keySearch];
  if (!query || asking || timer || (query === last?.query && Date.now() - last.at < REPEAT_MS)) return;
  asking = true;
  /** @type {Keys | void} */
  const found = await json(`keys?${new URLSearchParams({ search: query })}`).catch(toast);
  asking = false;
  const more = found ? found.matches - found.keys.length : 0;
  update({ keySearch: { query, more, at: Date.now(), n: state.newest?.n ?? 0 } });
  await refreshKeys();
}

/** Returns true until the keys of the search have arrived with a frame. */
export function isSearchingKeys() {
  const [query, last] = [wanted(), state.keySearch];
  return !!query && (query !== last?.query || last.n === state.newest?.n);
}
