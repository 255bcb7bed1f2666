// The rule by which the search finds actors, messages and events.

import { stateOf } from "./severity.js";

/**
 * Returns a test for texts that contain each word of the query, in any case.
 * @param {string} query
 * @returns {(text: string) => boolean}
 */
export function matcher(query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  return (text) => {
    const lower = text.toLowerCase();
    return words.every((word) => lower.includes(word));
  };
}

/**
 * Returns the text by which an actor is found. The id counts only after `#`.
 * @param {Actor} actor
 * @param {string} query
 */
export function searchText(actor, query) {
  const id = query.includes("#") ? `#${actor.id}` : "";
  const state = stateOf(actor);
  return `${actor.name} ${actor.child_name ?? ""} ${actor.protocol}${id} ${state === "running" ? "" : state}`;
}
