// Arranges a directed graph in layers. The result depends on the keys alone, so it stays still while rates change.

/** @import { GraphEdge } from "./graph-model.js" */
import { compareKeys } from "./graph-model.js";

/**
 * The place of a node, or of an edge where it passes a layer.
 * @typedef {{ layer: number, offset: number, size: number, before: Slot[] }} Slot
 */

/** The room that a passing edge takes, as a share of a node's. */
const PASSAGE = 0.45;

/**
 * Returns the slot of each node, and the slots along each edge from the lower layer to the higher.
 * Offsets are in nodes, from 0 to `breadth`.
 * @param {GraphEdge[]} unordered
 */
export function layout(unordered) {
  const edges = unordered.toSorted((a, b) => compareKeys(a.from, b.from) || compareKeys(a.to, b.to));
  /** @type {Slot[][]} */
  const layers = [];
  /** @param {number} layer @param {number} size @returns {Slot} */
  function add(layer, size) {
    const slot = { layer, offset: 0, size, before: [] };
    (layers[layer] ??= []).push(slot);
    return slot;
  }

  const depths = [...assignLayers(edges)].sort(([a], [b]) => compareKeys(a, b));
  const slots = new Map(depths.map(([key, layer]) => [key, add(layer, 1)]));
  const routes = edges.map((edge) => {
    const [from, to] = /** @type {Slot[]} */ ([slots.get(edge.from), slots.get(edge.to)]);
    const backward = from.layer > to.layer;
    const [low, high] = backward ? [to, from] : [from, to];
    const path = [low];
    for (let layer = low.layer + 1; layer <= high.layer; layer++) {
      const next = layer === high.layer ? high : add(layer, PASSAGE);
      next.before.push(path[path.length - 1]);
      path.push(next);
    }
    return { edge, path, backward };
  });

  layers.forEach(spread);
  const all = layers.flat();
  const least = Math.min(...all.map((slot) => slot.offset - slot.size / 2));
  for (const slot of all) slot.offset -= least;
  return { slots, routes, depth: layers.length, breadth: Math.max(...all.map((slot) => slot.offset + slot.size / 2)) };
}

/**
 * Puts each node behind its senders, but for edges that close a cycle.
 * @param {GraphEdge[]} edges
 */
function assignLayers(edges) {
  const outgoing = Map.groupBy(edges, (edge) => edge.from);
  const seen = new Set();
  /** @type {string[]} */
  const order = [];
  /** @param {string} key */
  function visit(key) {
    if (seen.has(key)) return;
    seen.add(key);
    outgoing.get(key)?.forEach((edge) => visit(edge.to));
    order.unshift(key);
  }
  edges.forEach((edge) => visit(edge.from));

  /** @type {Map<string, number>} */
  const layers = new Map();
  for (const key of order) {
    const senders = edges.filter((edge) => edge.to === key).map((edge) => layers.get(edge.from) ?? -1);
    layers.set(key, Math.max(-1, ...senders) + 1);
  }
  return layers;
}

/**
 * Moves the slots of a layer near those before them, without overlap.
 * @param {Slot[]} layer
 */
function spread(layer) {
  const wanted = (/** @type {Slot} */ { before }) =>
    before.reduce((sum, slot) => sum + slot.offset, 0) / (before.length || 1);
  let [end, drift] = [-Infinity, 0];
  for (const slot of layer.sort((a, b) => wanted(a) - wanted(b))) {
    slot.offset = Math.max(wanted(slot), end + slot.size / 2);
    end = slot.offset + slot.size / 2;
    drift += slot.offset - wanted(slot);
  }
  for (const slot of layer) slot.offset -= drift / layer.length;
}
