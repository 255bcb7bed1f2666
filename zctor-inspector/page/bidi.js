// Keeps names and texts of the program from reordering the text around them.
//
// The server puts names into its sentences unmarked, so this works on any text: it disarms the controls, and finds the
// runs of right-to-left script. Without isolation, a Hebrew name would change places with the number that follows it.

/** Embeddings, overrides and isolates, which act until the end of the paragraph. */
const CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;

/** The blocks of right-to-left scripts, and the invisible mark that counts as one of their letters. */
const LETTER = String.raw`[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]`;

/** A run continues over blanks, digits and punctuation, except for those that separate two names or two values. */
const GAP = String.raw`(?:[^\p{L}\p{Cc}\p{Zp};→"]*|")`;
const RUN = new RegExp(`(${LETTER}(?:${GAP}${LETTER})*)`, "u");

/**
 * Splits a text so that the parts with an odd index are its right-to-left runs. Controls become visible as `�`.
 * @param {string} text
 */
export function directionRuns(text) {
  return text.replace(CONTROLS, "\ufffd").split(RUN);
}

/**
 * Isolates the runs with invisible characters, for places that cannot hold elements, such as tooltips.
 * @param {string} text
 */
export function isolated(text) {
  return directionRuns(text)
    .map((part, index) => (index % 2 ? `\u2067${part}\u2069` : part))
    .join("");
}
