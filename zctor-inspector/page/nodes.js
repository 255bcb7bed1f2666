// The nodes of a cluster, each with its first line and figures. The list has no history.

import { json, OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { duration, number, percent } from "./format.js";
import { lastingFields } from "./fragment.js";
import { badge, sentence, table } from "./parts.js";
import { statusTone } from "./severity.js";
import { sortButton, sorted } from "./sort.js";
import { state, update } from "./state.js";

/** @type {[string, keyof NonNullable<ClusterNode["figures"]>, (value: number | null | undefined) => string][]} */
const FIGURES = [
  ["Actors", "actors", number],
  ["Messages/s", "rate", number],
  ["Failed/s", "failure_rate", number],
  ["Mail", "mail", number],
  ["99 % in", "p99", duration],
  ["Busy", "busy", percent],
  ["Mail lost", "lost", number],
];
/** The name of the table. The tab "Service" has a table "Nodes". */
const TABLE = "Cluster";

let asking = false;

/** Loads the list. Without an answer it goes, as old lines must not say that all is well. */
export async function refreshNodes() {
  if (asking || !(state.node || OTHER_NODE)) return;
  asking = true;
  /** @type {Cluster | null} */
  const cluster = await json("nodes").catch(() => null);
  asking = false;
  update({ cluster });
}

export function nodes() {
  if (!state.cluster?.nodes.length) return null;
  const names = ["Node", state.connection === "saved" ? "When saved" : "Now", ...FIGURES.map(([name]) => name)];
  /** @param {ClusterNode} node @param {number} column */
  const valueOf = (node, column) =>
    [node.name, node.text, ...FIGURES.map(([, field]) => node.figures?.[field])][column];
  const rows = sorted(TABLE, names, state.cluster.nodes, valueOf).map(cells);
  const heads = names.map((name) => sortButton(TABLE, name));
  return h("section.nodes.card", { id: "nodes", "aria-label": "Nodes" }, table(heads, rows));
}

/** @param {ClusterNode} node */
function cells(node) {
  const { name, status, lost, text, left_ago, figures } = node;
  const tone = lost ? "wrong" : statusTone(node);
  const own = state.cluster?.own;
  const page = name === own ? location.pathname : `?${new URLSearchParams({ node: name })}`;
  const href = status !== "left" && state.connection !== "saved" && `${page}#${lastingFields()}`;
  const isOpen = name === (OTHER_NODE ?? state.node ?? own);
  const line = left_ago === null ? text : `${lost ? "Lost" : "Left"} ${duration(Math.ceil(left_ago))} ago: ${text}`;
  return [
    h("a", { href, title: name, "aria-current": isOpen && "page" }, badge(tone), h("span.clip", {}, name)),
    h("span", { class: tone === "wrong" || tone === "warning" ? `toned ${tone}` : !figures && "dim" }, sentence(line)),
    ...FIGURES.map(([, field, format]) => format(figures?.[field])),
  ];
}
