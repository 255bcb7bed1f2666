// Draws the graph of senders and receivers: from left to right, or downwards where that is too wide.

/** @import { GraphEdge, GraphNode } from "./graph-model.js" */
/** @import { Slot } from "./graph-layout.js" */
import { select } from "./actions.js";
import { byId, h, onKey } from "./dom.js";
import { clamp, number, shorten } from "./format.js";
import { layout } from "./graph-layout.js";
import { graphModel } from "./graph-model.js";
import { sentence } from "./parts.js";
import { matcher } from "./search.js";
import { isLive, state, update } from "./state.js";

const [WIDTH, HEIGHT, MARGIN] = [132, 50, 12];
const LEAST_SCALE = 0.8;
const MOST_UNCONNECTED = 60;

/** Sizes along the flow (`node`, `gap`) and across it (`pitch`), and their conversion to x and y. */
const ACROSS = {
  node: WIDTH,
  gap: 76,
  pitch: HEIGHT + 44,
  xy: (/** @type {number} */ a, /** @type {number} */ b) => [a, b],
};
/** @type {typeof ACROSS} */
const DOWN = { node: HEIGHT, gap: 56, pitch: WIDTH + 12, xy: (a, b) => [b, a] };

/** @param {Frame} frame */
export function graph(frame) {
  const { nodes, edges, cut } = graphModel(frame, state.openGroups);
  const matches = matcher(state.query);
  const unconnected = nodes.filter(
    ({ key, name, idleSupervisor }) =>
      !idleSupervisor && matches(name) && !edges.some((edge) => edge.from === key || edge.to === key),
  );
  const open = frame.graph.groups.filter((group) => state.openGroups.includes(group.key));
  const tiles = unconnected
    .slice(0, MOST_UNCONNECTED)
    .map((each) => h("svg", { key: each.key, width: WIDTH, height: HEIGHT }, node(each, [WIDTH / 2, HEIGHT / 2])));
  const partial = cut || frame.graph.left_out > 0 || unconnected.length > MOST_UNCONNECTED;
  return [
    open.length > 0 &&
      h(
        "div.bar",
        {},
        open.map(({ key, name }) => h("button.button", { key, onclick: () => toggle(key) }, `Close ${name}`)),
      ),
    h(
      "div.view.graph",
      { id: "view", tabindex: 0 },
      edges.length ? drawing(nodes, edges) : h("p.dim", {}, sentence(whyNoEdges(frame))),
      tiles.length > 0 && h("div.unconnected", {}, tiles),
    ),
    h(
      "footer",
      {},
      h("span", {}, "Point at a node for its own arrows; choose it to open it into actors"),
      h("span", {}, "Messages a second", frame.graph.sampled && ", sampled", partial && "; some are left out"),
    ),
  ];
}

/** @param {Frame} frame */
function whyNoEdges(frame) {
  if (!state.info?.tracing)
    return "Arrows between senders and receivers need the feature `tracing` of `zctor-inspector`.";
  if (frame.graph.counted) return "No messages were counted in these seconds.";
  return isLive()
    ? "Counting senders…"
    : "Senders were not counted at this moment: they are counted only while a graph is open.";
}

/** @param {string} group */
function toggle(group) {
  const { openGroups } = state;
  update({
    spotlight: "",
    openGroups: openGroups.includes(group) ? openGroups.filter((key) => key !== group) : [...openGroups, group],
  });
  byId("view")?.focus({ preventScroll: true });
}

/** @param {GraphNode[]} nodes @param {GraphEdge[]} edges */
function drawing(nodes, edges) {
  const { slots, routes, depth, breadth } = layout(edges);
  const size = (/** @type {typeof ACROSS} */ way) =>
    way.xy(depth * (way.node + way.gap) - way.gap + 2 * MARGIN, breadth * way.pitch + 2 * MARGIN);
  const room = (byId("tabs")?.clientWidth ?? innerWidth) - 16;
  const gap = ACROSS.gap + clamp((room - size(ACROSS)[0]) / depth, 0, 60);
  const way = size(ACROSS)[0] * LEAST_SCALE <= room ? { ...ACROSS, gap } : DOWN;
  const [width, height] = size(way);
  const scale = clamp(room / width, LEAST_SCALE, 1);
  /** @param {Slot} slot @param {number} along @param {number} across */
  const at = (slot, along = 0, across = 0) =>
    way.xy(
      MARGIN + slot.layer * (way.node + way.gap) + way.node / 2 + along,
      MARGIN + slot.offset * way.pitch + across,
    );

  const arrows = routes.map(({ edge, path, backward }) => {
    if (path.length === 1) return { edge, ...loop(at(path[0])) };
    // Edges in both directions run side by side.
    const side = edges.some((other) => other.from === edge.to && other.to === edge.from)
      ? (backward ? 1 : -1) * way.pitch * 0.2
      : 0;
    const stops = backward ? path.toReversed() : path;
    const [rim, bend] = [way.node / 2, (way.node + way.gap) / 2].map((length) => (backward ? -length : length));
    const curves = stops
      .slice(1)
      .map(
        (to, index) =>
          `${at(stops[index], rim, side)}C${at(stops[index], bend, side)} ${at(to, -bend, side)} ${at(to, -rim, side)}`,
      );
    const [a, b] = [at(stops[0], 0, side), at(stops[1], 0, side)];
    return { edge, d: `M${curves.join("L")}`, middle: stops.length > 2 ? b : [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2] };
  });

  const lit = (/** @type {GraphEdge} */ { from, to }) =>
    !slots.has(state.spotlight) || [from, to].includes(state.spotlight);
  const tip = {
    id: "tip",
    viewBox: "0 0 10 10",
    refX: 9,
    refY: 5,
    markerWidth: 9,
    markerHeight: 9,
    markerUnits: "userSpaceOnUse",
    orient: "auto",
  };
  return h(
    "svg.drawing",
    { viewBox: `0 0 ${width} ${height}`, width: width * scale, height: height * scale },
    h("marker", tip, h("path", { d: "M0 0L10 5L0 10Z" })),
    arrows.map(({ edge, d }) =>
      h(
        "path.edge",
        {
          d,
          class: !lit(edge) && "aside",
          "marker-end": "url(#tip)",
          "stroke-width": 1 + 2 * (edge.rate / edges[0].rate || 0),
        },
        tooltip(edge),
      ),
    ),
    labels(arrows.filter(({ edge }) => lit(edge))),
    [...slots]
      .sort(([, a], [, b]) => a.layer - b.layer)
      .map(([key, slot]) => nodes.filter((each) => each.key === key).map((each) => node(each, at(slot)))),
  );
}

/**
 * Returns the arrow from a node to itself.
 * @param {number[]} centre
 */
function loop([x, y]) {
  const top = y - HEIGHT / 2;
  return { d: `M${x - 58} ${top}c-4 -26 24 -26 20 0`, middle: [x - 4, top - 18] };
}

/** @param {GraphEdge} edge */
function tooltip(edge) {
  return h("title", {}, [...edge.messages].map(([message, rate]) => `${message}: ${number(rate)}/s`).join("\n"));
}

/**
 * Labels the arrows, but not where they cross: a label there fits either.
 * @param {{ edge: GraphEdge, middle: number[] }[]} arrows
 */
function labels(arrows) {
  return arrows.map(({ edge, middle: [x, y] }) => {
    const near = arrows.filter(({ middle }) => Math.abs(middle[0] - x) < 56 && Math.abs(middle[1] - y) < 28);
    if (near.length > 1) return null;
    const [[busiest], ...others] = [...edge.messages].sort((a, b) => b[1] - a[1]);
    const name = others.length ? `${shorten(busiest, 8)} +${others.length}` : shorten(busiest, 11);
    return h(
      "g.edge-label",
      {},
      tooltip(edge),
      h("text", { x, y: y - 6 }, name),
      h("text.note", { x, y: y + 13 }, `${number(edge.rate)}/s`),
    );
  });
}

/** @param {GraphNode} shown @param {number[]} centre */
function node({ key, name, note, rate, mail, trouble, group, actor }, [x, y]) {
  const choose = () => (actor ? select(actor) : group && toggle(group));
  // The focus also moves in the middle of a drawing, when the focused node is removed.
  const light = (/** @type {string} */ spotlight) => () => queueMicrotask(() => update({ spotlight }));
  const button = {
    role: "button",
    tabindex: 0,
    "aria-label": `${name}, ${note}`,
    onclick: choose,
    onpointerenter: light(key),
    onpointerleave: light(""),
    onfocus: light(key),
    onblur: light(""),
    onkeydown: (/** @type {KeyboardEvent} */ event) => onKey(event, { Enter: choose, " ": choose }),
  };
  const classes = [
    actor ? "single" : !group && "outside",
    trouble,
    !matcher(state.query)(`${name} ${note}`) && "faded",
  ];
  return h(
    "g.node",
    {
      key,
      class: classes.filter(Boolean).join(" "),
      transform: `translate(${x - WIDTH / 2} ${y - HEIGHT / 2})`,
      ...(actor || group ? button : {}),
    },
    h("title", {}, `${name}: ${note}, ${number(mail)} waiting`),
    h("rect", { width: WIDTH, height: HEIGHT, rx: actor ? 16 : 8 }),
    h("text.name", { x: 11, y: 21 }, shorten(name, mail ? 9 : 14)),
    mail > 0 && h("text.waiting.end", { x: WIDTH - 10, y: 21 }, number(mail)),
    h("text.note", { x: 11, y: 38 }, shorten(note, 12)),
    h("text.note.end", { x: WIDTH - 10, y: 38 }, `${number(rate)}/s`),
  );
}
