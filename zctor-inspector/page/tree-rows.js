// Turns the actors of a frame into the rows of the tree. No recursion: a chain of children can be thousands deep.

import { matcher, searchText } from "./search.js";
import { isQuietInternal, troubleOf } from "./severity.js";

/** @typedef {"mail" | "rate" | "mean" | "max" | "restarts"} Column */

/**
 * @typedef {object} Row
 * @property {Actor} actor
 * @property {Row | undefined} parent
 * @property {Row[]} children
 * @property {number} depth
 * @property {boolean} open
 * @property {boolean} found the search finds the actor
 * @property {boolean} visible the search finds the actor, or one below it
 * @property {"cause" | "hurt" | undefined} trouble
 * @property {{ cause: number, hurt: number }} below the numbers of its descendants in trouble
 * @property {Record<Column, number>} branch the sums of the actor and all below it; for times, the maximum
 */

/** A branch with more children is closed at first. */
const MANY_CHILDREN = 50;

/**
 * @param {Frame} frame
 * @param {{ query: string, sort?: Column, branches: Map<number, boolean>, showsInternal: boolean }} choices
 */
export function treeRows(frame, { query, sort, branches, showsInternal }) {
  const roots = link(frame, query, showsInternal);
  for (const row of depthFirst(roots, (each) => each.children).reverse()) addToParent(row);

  /** @param {Row[]} siblings */
  function arrange(siblings) {
    const visible = siblings.filter((row) => row.visible);
    return sort ? visible.sort((a, b) => b.branch[sort] - a.branch[sort]) : visible;
  }

  return depthFirst(arrange(roots), (row) => {
    const chosen = branches.get(row.actor.id) ?? row.children.length <= MANY_CHILDREN;
    const children = query || chosen ? arrange(row.children) : [];
    row.depth = row.parent ? row.parent.depth + 1 : 0;
    row.open = children.length > 0;
    return children;
  });
}

/**
 * Returns the roots, which include actors whose parent is not in the frame.
 * @param {Frame} frame
 * @param {string} query
 * @param {boolean} showsInternal
 */
function link(frame, query, showsInternal) {
  const matches = matcher(query);
  /** @type {Map<number | undefined, Row>} */
  const rows = new Map();
  for (const actor of frame.actors) {
    const { mail = 0, rate = 0, mean = 0, max = 0, restarts = 0 } = actor;
    const found = query ? matches(searchText(actor, query)) : showsInternal || !isQuietInternal(actor, frame);
    const branch = { mail, rate, mean, max, restarts };
    rows.set(actor.id, {
      actor,
      parent: undefined,
      children: [],
      depth: 0,
      open: false,
      found,
      visible: found,
      trouble: troubleOf(actor, frame),
      below: { cause: 0, hurt: 0 },
      branch,
    });
  }
  /** @type {Row[]} */
  const roots = [];
  for (const row of rows.values()) {
    row.parent = rows.get(row.actor.parent);
    (row.parent?.children ?? roots).push(row);
  }
  return roots;
}

/** @param {Row} row */
function addToParent({ parent, branch, visible, trouble, below }) {
  if (!parent) return;
  parent.visible ||= visible;
  parent.below.cause += below.cause;
  parent.below.hurt += below.hurt;
  if (trouble) parent.below[trouble] += 1;
  parent.branch.mail += branch.mail;
  parent.branch.rate += branch.rate;
  parent.branch.restarts += branch.restarts;
  parent.branch.mean = Math.max(parent.branch.mean, branch.mean);
  parent.branch.max = Math.max(parent.branch.max, branch.max);
}

/**
 * Lists a forest, each parent before its children.
 * @template T
 * @param {T[]} roots
 * @param {(node: T) => T[]} childrenOf
 */
export function depthFirst(roots, childrenOf) {
  const order = [];
  const stack = roots.toReversed();
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    order.push(node);
    for (const child of childrenOf(node).toReversed()) stack.push(child);
  }
  return order;
}
