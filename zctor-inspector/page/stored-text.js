// Customers' keys, errors and JSON as readable text.

import { OTHER_NODE } from "./client.js";
import { h, patch } from "./dom.js";
import { bytes } from "./format.js";
import { linkTo } from "./fragment.js";
import { state } from "./state.js";

/** Longer JSON is shown on request, because a key may have 500 messages. */
const AT_FIRST = 4000;
/** A message of this length stays on one line. */
const ONE_LINE = 80;
const DEEPEST_INDENT = 20;

/**
 * Writes control characters and invisible marks as the escapes of JSON.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(
    /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/**
 * Names a key. The quotation marks show an empty key, and blanks at its ends.
 * @param {KeyName} name
 */
export function keyName({ kind, key }) {
  return visible(/^-?\d+$/.test(key) ? `${kind}[${key}]` : `${kind}["${key}"]`);
}

/**
 * Links the keys that a text names, such as `Order[7]`. A key with escapes stays text.
 * @param {string} text
 */
export function withKeyLinks(text) {
  if (OTHER_NODE || state.stores.length === 0) return text;
  return text.split(/\b(\w+\[(?:-?\d+|"[^"\\]*")\])/).map((part, index) => {
    const kind = part.split("[", 1)[0];
    const having = state.stores.filter(({ kinds }) => index % 2 && kinds.includes(kind));
    if (having.length !== 1) return part;
    const key = part.slice(kind.length + 1, -1).replaceAll('"', "");
    const place = { store: having[0].store, kind, key };
    return h("a.accent", { href: linkTo(place) }, part);
  });
}

/** @param {string} error */
export function errorText(error) {
  const lines = error.slice(0, AT_FIRST).split(/\r?\n/).map(visible);
  return h("p.stored-error", {}, withKeyLinks(lines.join("\n")), error.length > AT_FIRST && "…");
}

/**
 * Lays out JSON, which may be cut. `JSON.parse` would round large numbers.
 * @param {string} json
 * @param {boolean} isOneLine
 */
function indented(json, isOneLine) {
  let [depth, inString] = [0, false];
  const line = () => (isOneLine ? " " : `\n${"  ".repeat(Math.max(0, Math.min(depth, DEEPEST_INDENT)))}`);
  return json.replace(/\\.|\{\}|\[\]|[^\w]/gs, (token) => {
    if (token === '"') inString = !inString;
    if (inString) return visible(token);
    if (token === "{" || token === "[") depth += 1;
    if (token === "}" || token === "]") {
      depth -= 1;
      return line() + token;
    }
    if (token === "{" || token === "[" || token === ",") return token + line();
    return token === ":" ? ": " : token.trim();
  });
}

/**
 * Shows a state or a message, or says why it is missing.
 * @param {{ json: string | null, bytes: number }} value
 * @param {boolean} isState
 */
export function jsonBlock({ json, bytes: size }, isState = false) {
  if (json === null) {
    const why = state.info?.show_data ? `Too large to show, or unreadable (${bytes(size)}).` : isState && "Hidden.";
    return why && h("p.dim", {}, why);
  }
  /** @param {string} text */
  const block = (text) => h("pre", { tabindex: 0 }, text);
  if (json.length <= AT_FIRST) return block(indented(json, !isState && json.length <= ONE_LINE));
  /** @param {Event} event */
  function onclick(event) {
    const parent = /** @type {Element} */ (event.currentTarget).parentElement;
    if (parent && json) patch(parent, block(indented(json, false)));
  }
  const start = block(`${indented(json.slice(0, AT_FIRST), false)}…`);
  return h("div", {}, start, h("button.more", { onclick }, `Show all ${bytes(size)}`));
}
