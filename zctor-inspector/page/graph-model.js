// The nodes and edges of the graph: protocols and pools, or the actors of those that are open.

import { number, plural } from "./format.js";
import { troubleOf } from "./severity.js";

/**
 * @typedef {{ key: string, name: string, note: string, rate: number, mail: number, trouble?: string, group?: string,
 *   actor?: Actor, idleSupervisor?: boolean }} GraphNode
 * @typedef {{ from: string, to: string, rate: number, messages: Map<string, number> }} GraphEdge
 */

/** Graphs beyond these sizes are unreadable. */
const MOST_ACTORS = 12;
const MOST_EDGES = 80;

/** The key for senders that are no actors. No protocol has a space in its name. */
const OUTSIDE = " outside";

/** @param {Frame} frame @param {string[]} open the keys of the open groups */
export function graphModel(frame, open) {
  const { graph, actors } = frame;
  const members = Map.groupBy(actors, (actor) => actor.group ?? actor.protocol);
  /** @type {GraphNode[]} */
  const nodes = [];
  /** The node and the group of each sender. @type {Map<number | null, { key: string, group: string }>} */
  const places = new Map([[null, { key: OUTSIDE, group: OUTSIDE }]]);

  for (const { key: group, name, kind, rate, mail, actors: count } of graph.groups) {
    const all = members.get(group) ?? [];
    const workers = all.filter((actor) => actor.role !== "pool");
    const apart = open.includes(group) ? workers.toSorted(byImportance).slice(0, MOST_ACTORS) : [];
    const rest = {
      key: group,
      group,
      name,
      rate,
      mail,
      note: kind === "pool" ? `pool of ${number(count)}` : plural(count, "actor"),
    };
    for (const actor of all) places.set(actor.id, { key: group, group });
    for (const actor of apart) {
      const node = {
        key: `${group} ${actor.id}`,
        name: actor.name,
        note: actor.protocol,
        rate: actor.rate ?? 0,
        mail: actor.mail ?? 0,
      };
      nodes.push({ ...node, trouble: troubleOf(actor, frame), actor });
      places.set(actor.id, { key: node.key, group });
      rest.rate = Math.max(0, rest.rate - node.rate);
      rest.mail = Math.max(0, rest.mail - node.mail);
      rest.note = `${number(count - apart.length)} more`;
    }
    const trouble = ["cause", "hurt"].find((each) =>
      all.some((actor) => troubleOf(actor, frame) === each && !apart.includes(actor)),
    );
    const idleSupervisor = all[0]?.role === "supervisor" && !rate && !trouble;
    if (apart.length === 0 || count > apart.length) nodes.push({ ...rest, trouble, idleSupervisor });
  }

  const flows = graph.edges
    .map((edge) => ({ ...edge, from: edge.from ?? OUTSIDE }))
    .filter(({ from, to }) => !open.includes(from) && !open.includes(to));
  for (const edge of graph.actor_edges) {
    const [from, to] = [places.get(edge.from), places.get(edge.to)];
    if (from && to && (open.includes(from.group) || open.includes(to.group)))
      flows.push({ ...edge, from: from.key, to: to.key });
  }
  const incoming = flows.filter((flow) => flow.from === OUTSIDE);
  if (incoming.length)
    nodes.push({
      key: OUTSIDE,
      name: "outside",
      note: "no actor",
      mail: 0,
      rate: incoming.reduce((sum, flow) => sum + flow.rate, 0),
    });

  const keys = new Set(nodes.map((node) => node.key));
  const edges = merge(flows.filter(({ from, to }) => keys.has(from) && keys.has(to)));
  return {
    nodes: nodes.sort((a, b) => compareKeys(a.key, b.key)),
    edges: edges.slice(0, MOST_EDGES),
    cut: edges.length > MOST_EDGES,
  };
}

export const compareKeys = new Intl.Collator("en", { numeric: true }).compare;

/** @param {Actor} a @param {Actor} b */
function byImportance(a, b) {
  return Number(!!b.trouble) - Number(!!a.trouble) || (b.rate ?? 0) - (a.rate ?? 0);
}

/**
 * Returns one edge for each pair of nodes, the busiest first.
 * @param {{ from: string, to: string, message: string, rate: number }[]} flows
 */
function merge(flows) {
  /** @type {Map<string, GraphEdge>} */
  const edges = new Map();
  for (const { from, to, message, rate } of flows) {
    const edge = edges.get(`${from}\n${to}`) ?? { from, to, rate: 0, messages: new Map() };
    edge.rate += rate;
    edge.messages.set(message, (edge.messages.get(message) ?? 0) + rate);
    edges.set(`${from}\n${to}`, edge);
  }
  return [...edges.values()].sort((a, b) => b.rate - a.rate);
}
