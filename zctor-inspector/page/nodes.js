// The nodes of a cluster, each with its first line and figures. The list always shows the present.

import { json, OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { duration, number, percent } from "./format.js";
import { badge, sentence, table } from "./parts.js";
import { statusTone } from "./severity.js";
import { state, update } from "./state.js";

const HEADS = ["Node", "Now", "Actors", "Messages/s", "Failed/s", "Mail", "99 % in", "Busy", "Mail lost"];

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
  const rows = state.cluster?.nodes.map(cells);
  return !!rows?.length && h("section.nodes.card", { id: "nodes", "aria-label": "Nodes" }, table(HEADS, rows));
}

/** @param {ClusterNode} node */
function cells(node) {
  const { name, status, lost, text, left_ago, figures } = node;
  const tone = lost ? "wrong" : statusTone(node);
  const own = state.cluster?.own;
  const href = name === own ? location.pathname : `?${new URLSearchParams({ node: name })}`;
  const isOpen = name === (OTHER_NODE ?? own);
  const line = left_ago === null ? text : `${lost ? "Lost" : "Left"} ${duration(Math.ceil(left_ago))} ago: ${text}`;
  return [
    h(
      "a",
      { href: status !== "left" && href, title: name, "aria-current": isOpen && "page" },
      badge(tone),
      h("span.clip", {}, name),
    ),
    h("span", { class: tone === "wrong" || tone === "warning" ? `toned ${tone}` : !figures && "dim" }, sentence(line)),
    number(figures?.actors),
    number(figures?.rate),
    number(figures?.failure_rate),
    number(figures?.mail),
    duration(figures?.p99),
    percent(figures?.busy),
    number(figures?.lost),
  ];
}
