// The view of one key, and the view of the dead letters by their causes.

/** @import { Content } from "./dom.js" */
/** @import { Lookup } from "./store.js" */
import { h } from "./dom.js";
import { bytes, number, plural } from "./format.js";
import { empty, sentence } from "./parts.js";
import { state } from "./state.js";
import { act, confirmFirst, load, mayAct } from "./store.js";
import { storedMessage, when } from "./stored-message.js";
import { errorText, jsonBlock, keyName, visible } from "./stored-text.js";

const LISTS = /** @type {const} */ ([
  ["dead_letters", "Dead letters"],
  ["jobs", "Jobs"],
  ["asks", "Open asks"],
  ["tells", "Waiting messages"],
  ["timers", "Timers"],
]);

/** @type {{ lookup?: Lookup, mayAct?: boolean, view?: Content }} */
let cache = {};

/**
 * Returns the same view for each frame, which `patch` then skips, because an answer may have megabytes.
 * @param {Lookup} lookup
 */
export function lookupView(lookup) {
  if (cache.lookup !== lookup || cache.mayAct !== mayAct()) cache = { lookup, mayAct: mayAct(), view: view(lookup) };
  return cache.view;
}

/** @param {Lookup} lookup */
function view(lookup) {
  const { place, answer, at, error, isLoading } = lookup;
  const owner = answer && "owner" in answer && answer.owner;
  const read = answer && `Read at ${new Date(at).toTimeString().slice(0, 8)}`;
  const hints = [
    !state.info?.show_data && "To see states and messages, set `Inspector::builder().show_data(true)`.",
    !state.info?.controls && "To retry or discard, set `Inspector::builder().controls(true)`.",
  ];
  return h(
    "div.lookup",
    { id: "lookup", "aria-busy": isLoading },
    h(
      "header",
      { id: "lookup-title" },
      h(
        "div",
        {},
        h("h2", {}, "key" in place ? keyName(place) : "Dead letters"),
        h("p.dim", {}, owner && `Owned by ${visible(owner)} · `, isLoading ? "Waiting for the store…" : read),
      ),
      h("button.button", { onclick: () => isLoading || load(place) }, "Refresh"),
    ),
    error && h("p.notice", { id: "lookup-error", role: "alert" }, sentence(visible(error))),
    answer && ("causes" in answer ? causes(answer, lookup) : oneKey(answer, lookup)),
    answer && hints.map((hint) => hint && h("p.dim", {}, sentence(hint))),
  );
}

/** @param {StoredKey} found @param {Lookup} lookup */
function oneKey(found, lookup) {
  if (!found.state && LISTS.every(([list]) => found[list].length === 0))
    return empty(
      "Nothing is stored for this key",
      "A key must match exactly, with its case and blanks. Write a key that is not a string as JSON, such as `null` for `()`.",
    );
  const lists = LISTS.map(([list, title]) =>
    h(
      "section",
      { key: list, "aria-label": title },
      h("h3", { class: !found[list].length && "dim" }, title, h("small", {}, String(found[list].length || "none"))),
      found[list].map((message) => storedMessage(message, lookup)),
    ),
  );
  return [
    found.is_truncated && h("p.notice", {}, "This key may have more messages than are listed."),
    h(
      "div.one-key",
      {},
      h(
        "section",
        { "aria-label": "State" },
        h(
          "h3",
          {},
          "State",
          h("small", {}, found.state ? `version ${found.state.version}, ${bytes(found.state.bytes)}` : "none"),
        ),
        found.state && jsonBlock(found.state, true),
      ),
      h("div", {}, lists),
    ),
  ];
}

/** @param {Causes} found @param {Lookup} lookup */
function causes(found, lookup) {
  if (found.causes.length === 0)
    return empty("No dead letters", "A message that has used up its attempts appears here.");
  return [
    found.is_truncated && h("p.notice", {}, "Only the first 10,000 dead letters were counted."),
    found.causes.map((each) => cause(each, found.is_truncated, lookup)),
  ];
}

/** @param {Cause} shown @param {boolean} isTruncated @param {Lookup} lookup */
function cause({ id, kind, variant, error, count, last_failed_at, examples }, isTruncated, lookup) {
  const name = visible(`${kind}.${variant}`);
  const letters = `${isTruncated ? "at least " : ""}${plural(count, "dead letter")}`;
  const onclick = () =>
    confirmFirst({
      title: `Retry ${letters} of ${name}?`,
      effect:
        "The handler runs again for each dead letter with this cause, so mend the cause first. What it does outside the store, such as sending a mail, may happen again.",
      verb: "Retry all",
      run: () => act(lookup.place, "retry-cause", id),
    });
  return h(
    "article.stored.wrong",
    { key: id },
    h(
      "header",
      {},
      h(
        "div",
        {},
        h("strong", {}, name),
        " ",
        h("span.tag", {}, letters),
        h("p.dim", {}, "the latest ", when(last_failed_at, lookup)),
      ),
      mayAct() && h("button.button", { disabled: lookup.isLoading, onclick }, "Retry all"),
    ),
    errorText(error),
    h(
      "details",
      {},
      h("summary.dim", {}, `Show ${number(examples.length)} of ${number(count)}`),
      examples.map((message) => storedMessage(message, lookup, error)),
    ),
  );
}
