// Describes elements, and updates the document in place, so that focus, selection and scrolling survive a new frame.
// Strings become text nodes: the page never parses HTML.

import { directionRuns, isolated } from "./bidi.js";

/**
 * @typedef {{ [K in keyof HTMLElementEventMap as `on${K}`]?: (event: HTMLElementEventMap[K]) => unknown }} Listeners
 * @typedef {Listeners & { key?: string | number, style?: Record<string, string>, [attribute: string]: unknown }} Props
 * @typedef {{ tag: string, key: string, props: Props, children: Content[] }} View
 * @typedef {View | string | false | null | undefined | Content[]} Content
 */

const SVG_TAGS = new Set(["svg", "g", "path", "rect", "circle", "text", "title", "marker"]);
const TEXT_ATTRIBUTES = new Set(["title", "aria-label"]);

/** @type {WeakMap<Node, View>} */
const views = new WeakMap();

/**
 * Describes an element. Siblings with equal selectors are told apart by `key` or `id`, else by their order.
 * @param {string} selector a tag with classes, such as `div.card.wide`
 * @param {Props} props
 * @param {Content[]} children
 * @returns {View}
 */
export function h(selector, props = {}, ...children) {
  const [tag, ...classes] = selector.split(".");
  const { key, ...rest } = props;
  rest.class = [...classes, props.class].filter(Boolean).join(" ") || null;
  return { tag, key: `${selector} ${key ?? props.id ?? ""}`, props: rest, children };
}

/**
 * Makes the children of `parent` equal to `content`.
 * @param {Element} parent
 * @param {Content} content
 */
export function patch(parent, content) {
  const old = Map.groupBy([...parent.childNodes].reverse(), (node) => views.get(node)?.key ?? "");
  const nodes = flatten(content).map((child) => {
    const view = typeof child === "string" ? directed(child, parent) : child;
    if (typeof view !== "string") return element(view, old.get(view.key)?.pop());
    const text = old.get("")?.pop() ?? new Text();
    if (text.nodeValue !== view) text.nodeValue = view;
    return text;
  });
  for (const unused of old.values()) unused.forEach((node) => node.remove());
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/**
 * Isolates the right-to-left runs of a text. Elements do it where they can, so that a copied name has no hidden marks.
 * @param {string} text
 * @param {Element} parent
 */
function directed(text, parent) {
  if (parent.localName === "bdi") return text;
  const runs = directionRuns(text);
  if (runs.length === 1) return runs[0];
  if (parent instanceof SVGElement || parent.localName === "option") return isolated(text);
  return h(
    "span",
    {},
    runs.map((run, index) => (index % 2 ? h("bdi", {}, run) : run)),
  );
}

/** @param {Content} content @returns {(View | string)[]} */
function flatten(content) {
  if (Array.isArray(content)) return content.flatMap(flatten);
  return content ? [content] : [];
}

/** @param {View} view @param {ChildNode | undefined} existing */
function element(view, existing) {
  if (existing && views.get(existing) === view) return existing;
  const namespace = SVG_TAGS.has(view.tag) ? "http://www.w3.org/2000/svg" : "http://www.w3.org/1999/xhtml";
  const node = /** @type {HTMLElement} */ (existing ?? document.createElementNS(namespace, view.tag));
  const before = views.get(node)?.props ?? {};
  views.set(node, view);
  patch(node, view.children);
  for (const name of Object.keys({ ...before, ...view.props })) {
    const value = view.props[name];
    if (name === "value") {
      if (Reflect.get(node, name) !== value) Reflect.set(node, name, value);
    } else if (value === before[name]) continue;
    // The security policy forbids the attribute `style`, but not the object.
    else if (name === "style") Object.assign(node.style, value);
    else if (name.startsWith("on")) Reflect.set(node, name, typeof value === "function" ? listener(value) : null);
    else if (value == null || (value === false && !name.startsWith("aria-"))) node.removeAttribute(name);
    else node.setAttribute(name, TEXT_ATTRIBUTES.has(name) ? isolated(String(value)) : String(value));
  }
  return node;
}

/**
 * Drops the result of a handler, as `false` would cancel the event.
 * @param {Function} handler
 */
function listener(handler) {
  return (/** @type {Event} */ event) => void handler(event);
}

/** @param {string} id */
export function byId(id) {
  return document.getElementById(id);
}

/**
 * Returns the value of the field that listens to `event`.
 * @param {Event} event
 */
export function valueOf(event) {
  return /** @type {HTMLInputElement} */ (event.currentTarget).value;
}

/**
 * Runs the action of the pressed key, if it has one and is no shortcut of the browser.
 * @param {KeyboardEvent} event
 * @param {Record<string, () => unknown>} actions
 */
export function onKey(event, actions) {
  const shortcut = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
  if (shortcut || event.isComposing || !Object.hasOwn(actions, event.key)) return;
  event.preventDefault();
  event.stopPropagation();
  actions[event.key]();
}
