// The table of actors by kind (protocol): how many there are, and whether they or their mail grow.

/** @import { SheetColumn } from "./sheet.js" */
import { openTab } from "./actions.js";
import { h } from "./dom.js";
import { FAILING_COLUMN, failureKinds } from "./failures.js";
import { duration, number, plural, signed } from "./format.js";
import { empty, mark, sentence } from "./parts.js";
import { matcher } from "./search.js";
import { markTone } from "./severity.js";
import { figureColumn, MOST_ROWS, rare, sheet } from "./sheet.js";
import { state } from "./state.js";

/** @param {Frame} frame */
export function kinds(frame) {
  const matches = matcher(state.query);
  const rank = (/** @type {Protocol} */ { trouble }) => ["warning", "critical"].indexOf(trouble ?? "");
  const found = frame.protocols
    .filter((kind) => matches(kind.name))
    .sort((a, b) => rank(b) - rank(a) || b.actors - a.actors || a.name.localeCompare(b.name));
  const table = sheet("Kinds", columns(frame), found, (kind) => note(kind, frame));
  return [
    h("div.view.kinds", { id: "view", tabindex: 0 }, found.length ? table : empty("No kind of actor matches")),
    h(
      "footer",
      {},
      h(
        "span",
        {},
        plural(found.length, "kind of actor", "kinds of actors"),
        found.length > MOST_ROWS && `; search to see more than ${MOST_ROWS}`,
      ),
      h("span", {}, `Growth (+, −) of the last minute; rates of the last ${duration(frame.window)}`),
    ),
  ];
}

/** @param {Frame} frame @returns {(SheetColumn<Protocol> | false)[]} */
function columns({ totals }) {
  return [
    { head: "Kind", cell: name, value: (kind) => kind.name },
    { head: "Actors", cell: (kind) => growing(kind.actors, kind.actor_growth), value: (kind) => kind.actors },
    { head: "Mail", cell: (kind) => growing(kind.mail, kind.mail_growth), value: (kind) => kind.mail },
    figureColumn("Msg/s", (kind) => kind.rate, rare),
    !!totals.failures && FAILING_COLUMN,
    { ...figureColumn("Spawned", (kind) => kind.spawned, number), help: "Since the start", minor: true },
    { ...figureColumn("Restarts", (kind) => kind.restarts, rare), help: "Since the start", minor: true },
  ];
}

/** @param {Protocol} kind */
function name({ name, trouble }) {
  const props = { title: `Show the actors of ${name}`, onclick: () => openTab("Tree", `${name}#`) };
  return h("span.marked", {}, mark(markTone(trouble)), h("button.link", props, h("strong", {}, name)));
}

/** @param {number} count @param {number} growth */
function growing(count, growth) {
  return [rare(count), !!growth && h("span.growth", {}, ` ${signed(growth)}`)];
}

/** @param {Protocol} kind @param {Frame} frame */
function note(kind, { health }) {
  const problem = health.problems.find((each) => each.protocol === kind.name);
  if (problem) return h("p.quoted", {}, sentence(problem.text));
  return !!kind.failure_rate && !!failureKinds(kind) && h("p", {}, `Failed since the start: ${failureKinds(kind)}`);
}
