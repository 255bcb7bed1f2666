// The view of one key, and the view of the dead letters and failing jobs by their causes.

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

const LETTERS = {
  title: "Dead letters",
  noun: "dead letter",
  tone: "wrong",
  none: "A message that has used up its attempts appears here.",
  latest: "the latest ",
  verb: "Retry all",
  effect: "The handler runs again for each dead letter with this cause",
};

const JOBS = {
  title: "Failing jobs",
  noun: "failing job",
  tone: "warning",
  none: "A job appears here from its first error until it succeeds or gives up.",
  latest: "the latest first failed ",
  verb: "Retry all now",
  effect: "Each job with this cause uses its next attempt now",
};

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
        h("h2", {}, "key" in place ? keyName(place) : "Failed work"),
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
  return [found.failing_jobs && causeList(found.failing_jobs, JOBS, lookup), causeList(found, LETTERS, lookup)];
}

/** @param {Causes} found @param {typeof LETTERS} words @param {Lookup} lookup */
function causeList(found, words, lookup) {
  return h(
    "section",
    { key: words.title, "aria-label": words.title },
    h("h3", {}, words.title),
    found.is_truncated && h("p.notice", {}, `The store may have more ${words.noun}s than were counted.`),
    found.causes.length === 0 && h("p.dim", {}, `No ${words.noun}s. ${words.none}`),
    found.causes.map((each) => cause(each, found.is_truncated, words, lookup)),
  );
}

/** @param {Cause} shown @param {boolean} isTruncated @param {typeof LETTERS} words @param {Lookup} lookup */
function cause({ id, kind, variant, error, count, last_failed_at, examples }, isTruncated, words, lookup) {
  const name = visible(`${kind}.${variant}`);
  const amount = `${isTruncated ? "at least " : ""}${plural(count, words.noun)}`;
  const onclick = () =>
    confirmFirst({
      title: `Retry ${amount} of ${name}?`,
      effect: `${words.effect}, so mend the cause first. What it does outside the store, such as sending a mail, may happen again.`,
      verb: words.verb,
      run: () => act(lookup.place, "retry-cause", id, words.noun),
    });
  return h(
    "article.stored",
    { key: id, class: words.tone },
    h(
      "header",
      {},
      h(
        "div",
        {},
        h("strong", {}, name),
        " ",
        h("span.tag", {}, amount),
        h("p.dim", {}, words.latest, when(last_failed_at, lookup)),
      ),
      mayAct() && h("button.button", { disabled: lookup.isLoading, onclick }, words.verb),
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
