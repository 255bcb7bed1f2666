// The supervision tree. Only the rows in view exist as elements.

/** @import { Content, View } from "./dom.js" */
/** @import { Column, Row } from "./tree-rows.js" */
import { select } from "./actions.js";
import { byId, h, onKey, patch } from "./dom.js";
import { clamp, duration, number, plural } from "./format.js";
import { isSearchingKeys } from "./key-search.js";
import { empty, icon, mark, meter, sampledTag } from "./parts.js";
import { isQuietInternal, stateOf } from "./severity.js";
import { sortButton } from "./sort.js";
import { state, update } from "./state.js";
import { treeRows } from "./tree-rows.js";

/** The height of `.row` in the style sheet. */
const ROW_HEIGHT = 28;
const SPARE_ROWS = 10;

/** @type {[Column, string, (value: number) => string][]} */
const COLUMNS = [
  ["mail", "Mail", number],
  ["rate", "Msg/s", number],
  ["mean", "Mean", duration],
  ["max", "Max", duration],
  ["restarts", "Restarts", number],
];

/** @type {{ inputs: unknown[], rows: Row[], topRate: number }} */
let cache = { inputs: [], rows: [], topRate: 0 };

/** Returns all rows. Scrolling does not compute them again. */
function rows() {
  const inputs = [state.frame, state.query, state.sorts, state.branches, state.showsInternal];
  if (inputs.some((input, index) => input !== cache.inputs[index])) {
    const [sort] = COLUMNS.find(([, label]) => label === state.sorts.get("Tree")) ?? [];
    const all = state.frame ? treeRows(state.frame, { ...state, sort }) : [];
    cache = { inputs, rows: all, topRate: all.reduce((top, row) => Math.max(top, figure(row, "rate")), 0) };
  }
  return cache.rows;
}

/**
 * Returns a figure of a row. A closed row stands for its whole branch.
 * @param {Row} row
 * @param {Column} column
 */
function figure(row, column) {
  return row.open ? (row.actor[column] ?? 0) : row.branch[column];
}

/**
 * @param {Frame} frame
 * @param {Map<Row, View>} drawn the lines before a scroll, which `patch` then skips
 * @returns {Content}
 */
export function tree(frame, drawn = new Map()) {
  const all = rows();
  const count = Math.ceil(innerHeight / ROW_HEIGHT) + 2 * SPARE_ROWS;
  const scrolled = document.querySelector(".tree")?.scrollTop ?? 0;
  const first = clamp(Math.floor(scrolled / ROW_HEIGHT) - SPARE_ROWS, 0, all.length - count);
  const inView = all.slice(first, first + count);
  const lines = new Map(inView.map((row) => [row, drawn.get(row) ?? line(row, frame)]));
  const props = {
    id: "view",
    role: "tree",
    tabindex: 0,
    "aria-label": "Actors",
    "aria-activedescendant": inView.some((row) => row.actor.id === state.cursor) ? `row-${state.cursor}` : null,
    onscroll: () => state.tab === "Tree" && patch(/** @type {HTMLElement} */ (byId("panel")), tree(frame, lines)),
    onkeydown: navigate,
  };
  const style = { height: `${all.length * ROW_HEIGHT}px`, paddingTop: `${first * ROW_HEIGHT}px` };
  const summary = state.query
    ? `${number(all.filter((row) => row.found).length)} found`
    : plural(frame.totals.actors, "actor");
  return [
    h(
      "div.row.heads",
      {},
      h("span", {}, "Actor"),
      COLUMNS.map(([column, label]) => sortButton("Tree", label, `button.cell.of-${column}`)),
    ),
    h("div.view.tree", props, h("div", { style }, [...lines.values()]), all.length === 0 && noRows(frame)),
    h(
      "footer",
      {},
      h("span", {}, summary, keysNote(frame), internalNote(frame)),
      h(
        "span",
        {},
        `Rates and means of the last ${duration(frame.window)}`,
        state.info?.metrics === "sampled" && ["; times are ", sampledTag()],
      ),
    ),
  ];
}

/** @param {Frame} frame */
function noRows(frame) {
  if (isSearchingKeys()) return empty("Searching the keys…");
  if (state.query) return empty("No actor matches", "Search by name, key, protocol, state or `#id`.");
  return frame.unlisted_keys ? empty("All keys are idle", "Search for a key to open it.") : empty("No actors");
}

/** @param {Frame} frame */
function internalNote(frame) {
  const { query, showsInternal } = state;
  if (query || !frame.actors.some((actor) => isQuietInternal(actor, frame))) return null;
  const onclick = () => update({ showsInternal: !showsInternal });
  return [" · ", h("button.link.accent", { onclick }, `${showsInternal ? "Hide" : "Show"} zctor's own actors`)];
}

/**
 * Says how many keyed actors the tree lacks.
 * @param {Frame} frame
 */
function keysNote({ unlisted_keys }) {
  const { keySearch, query } = state;
  if (!unlisted_keys) return null;
  if (!query) return ` · ${plural(unlisted_keys, "key")} not listed: search for one`;
  if (keySearch?.query !== query.trim()) return isSearchingKeys() && " · searching the keys…";
  return keySearch.more > 0 && ` · ${plural(keySearch.more, "more key matches", "more keys match")}`;
}

/** @param {Row} row @param {Frame} frame */
function line(row, frame) {
  const { actor, depth, children, trouble } = row;
  const props = {
    id: `row-${actor.id}`,
    role: "treeitem",
    class: [trouble, actor.id === state.cursor && "cursor", (!row.found || actor.state === "ended") && "faded"]
      .filter(Boolean)
      .join(" "),
    "aria-level": depth + 1,
    "aria-expanded": children.length ? row.open : null,
    "aria-selected": actor.id === state.selected?.id,
    onclick: () => select(actor, false),
  };
  /** @param {Event} event */
  function toggle(event) {
    event.stopPropagation();
    setOpen(row, !row.open);
  }
  const kind = actor.role ? `${actor.role} of ${number(actor.children ?? 0)}` : actor.protocol;
  return h(
    "div.row",
    props,
    h(
      "span.who",
      {},
      h("span.indent", { style: { width: `${Math.min(depth, 10) * 16}px` } }),
      children.length
        ? h("span.twist", { onclick: toggle }, icon("branch"))
        : h("span.dot", { class: trouble ?? actor.state }),
      h("span.name.clip", { title: actor.name }, actor.name),
      !["#", "["].some((sign) => actor.name.startsWith(kind + sign)) && h("span.kind.clip.wide-only", {}, kind),
      activity(row, frame),
      !row.open && hiddenTrouble(row),
    ),
    COLUMNS.map(([column, , format]) => {
      const value = figure(row, column);
      return h(
        "span.cell",
        { class: `of-${column} ${value ? "some" : "none"}` },
        value ? format(value) : format === number ? "0" : "–",
        column === "mail" &&
          !!actor.capacity &&
          !children.length &&
          h("span.dim.wide-only", {}, `/${number(actor.capacity)}`),
        column === "rate" && meter(value / cache.topRate),
      );
    }),
  );
}

/**
 * Tags an actor that does not simply run.
 * @param {Row} row
 * @param {Frame} frame
 */
function activity({ actor, trouble }, frame) {
  const busy = actor.in_hand ? frame.at - actor.in_hand.since : 0;
  const awaited = actor.waits_for?.[0]?.actor;
  const stuck = stateOf(actor) === "stuck";
  const tag = (/** @type {Content} */ text) => h("span.tag.clip", { class: trouble ?? actor.state }, text);
  if (actor.state !== "running") return tag(actor.state);
  if (awaited && (busy >= 0.5 || trouble)) return tag([h("span.waits", {}, "waits for "), awaited.name]);
  if (busy >= 0.5)
    return tag([
      stuck && "stuck",
      h("span", { class: stuck && "wide-only" }, stuck && " in ", `${actor.in_hand?.message} for ${duration(busy)}`),
    ]);
  if (stuck) return tag("stuck");
  return actor.breakers?.some((breaker) => breaker.state === "open") && tag("breaker open");
}

/**
 * Marks a closed row that hides actors in trouble.
 * @param {Row} row
 */
function hiddenTrouble({ below: { cause, hurt } }) {
  if (cause + hurt === 0) return null;
  const tone = cause ? "wrong" : "warning";
  return h(
    "span.inside.marked.toned",
    { class: tone, title: `${plural(cause + hurt, "actor")} in trouble in this branch` },
    mark(tone),
    h("span", {}, number(cause + hurt), h("span.wide-only", {}, " in trouble")),
  );
}

/** @param {Row} row @param {boolean} open */
function setOpen(row, open) {
  update({ branches: new Map(state.branches).set(row.actor.id, open) });
}

/**
 * Puts the cursor on a row and scrolls to it. An open side panel follows.
 * @param {number} wanted
 */
function moveTo(wanted) {
  const index = clamp(wanted, 0, rows().length - 1);
  const [row, view] = [rows()[index], byId("view")];
  if (!row || !view) return;
  view.scrollTop = clamp(view.scrollTop, (index + 1) * ROW_HEIGHT - view.clientHeight, index * ROW_HEIGHT);
  if (state.selected) select(row.actor, false);
  else update({ cursor: row.actor.id });
}

/**
 * Moves to the actor that is named like the query, else to the first one found.
 * @param {boolean} open
 */
export function goToMatch(open) {
  const query = state.query.trim().toLowerCase();
  const row = rows().find((each) => each.actor.name.toLowerCase() === query) ?? rows().find((each) => each.found);
  if (!row) return;
  moveTo(rows().indexOf(row));
  if (open) select(row.actor, false);
}

/** @param {KeyboardEvent} event */
function navigate(event) {
  const index = rows().findIndex((row) => row.actor.id === state.cursor);
  const row = index < 0 ? null : rows()[index];
  const page = Math.floor((byId("view")?.clientHeight ?? 0) / ROW_HEIGHT);
  onKey(event, {
    ArrowDown: () => moveTo(index + 1),
    ArrowUp: () => moveTo(index - 1),
    j: () => moveTo(index + 1),
    k: () => moveTo(index - 1),
    PageDown: () => moveTo(index + page),
    PageUp: () => moveTo(index - page),
    Home: () => moveTo(0),
    End: () => moveTo(Infinity),
    ArrowRight: () => (!row || row.open ? moveTo(index + 1) : setOpen(row, true)),
    ArrowLeft: () =>
      row?.open && !state.query ? setOpen(row, false) : row?.parent && moveTo(rows().indexOf(row.parent)),
    Enter: () => row && select(row.actor, false),
  });
}
