// Small pieces that several views use.

/** @import { Content } from "./dom.js" */
/** @import { Tone } from "./severity.js" */
import { openTab, select } from "./actions.js";
import { h } from "./dom.js";
import { clamp } from "./format.js";
import { state } from "./state.js";

const ICONS = {
  logo: "M4.5 4.5h7l-7 7h7",
  well: "M4 8.5l2.7 2.7L12 5.3",
  wrong: "M8 4v4.5M8 11.7v.1",
  warning: "M8 6.3v3.4M8 12.5v.1",
  unknown: "M4.5 8h7",
  search: "M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9M10.5 10.5l3 3",
  save: "M8 2.5v7.5M5 7l3 3 3-3M3 13.5h10",
  theme: "M13.5 9.5A5.8 5.8 0 116.5 2.5a5.2 5.2 0 007 7",
  close: "M4 4l8 8M12 4l-8 8",
  branch: "M6.5 4.5L10 8l-3.5 3.5",
};

/** @param {keyof typeof ICONS} name */
export function icon(name) {
  return h("svg.icon", { viewBox: "0 0 16 16", "aria-hidden": true }, h("path", { d: ICONS[name] }));
}

/**
 * Shows a status by colour and by shape.
 * @param {Tone} status
 */
export function badge(status) {
  return h("span.badge", { class: status }, icon(status));
}

/**
 * Marks a row as a warning or as critical, or not at all.
 * @param {"warning" | "wrong" | null} tone
 */
export function mark(tone) {
  const label = tone === "warning" ? "warning" : "critical";
  return tone && h("span.badge.small", { class: tone, role: "img", "aria-label": label, title: label }, icon(tone));
}

/** @param {keyof typeof ICONS} name @param {string} label @param {() => unknown} onclick */
export function iconButton(name, label, onclick) {
  return h("button.button.square", { "aria-label": label, title: label, onclick }, icon(name));
}

/** @param {Ref} actor */
export function actorLink(actor) {
  return h("button.link", { key: actor.id, title: actor.name, onclick: () => select(actor) }, actor.name);
}

/** @param {string} kind as `Protocol.Message` */
export function messageLink(kind) {
  return h("button.link", { title: kind, onclick: () => openTab("Messages", kind) }, kind);
}

/**
 * Sets the parts of a sentence that are between backticks as code.
 * @param {string} text
 */
export function sentence(text) {
  return text.split(/`([^`]+)`/).map((part, index) => (index % 2 ? h("code", {}, part) : part));
}

/** @param {number} share from 0 to 1 @param {string} [tone] */
export function meter(share, tone) {
  return h("span.meter", { class: tone }, h("span", { style: { width: `${clamp(share || 0, 0, 1) * 100}%` } }));
}

/**
 * Marks figures that come from a sample of the messages.
 * @param {boolean} sampled
 */
export function sampledTag(sampled = state.info?.metrics === "sampled") {
  const title = "Every message is counted, but only some are timed: one in 64, the first ones, and slow ones.";
  return sampled && h("span.sampled", { title }, "sampled");
}

/**
 * Explains why a view is empty.
 * @param {string} title
 * @param {string} [text]
 * @param {Content} [action]
 */
export function empty(title, text = "", action = null) {
  return h("div.empty", {}, h("strong", {}, title), h("p", {}, sentence(text)), action);
}

/** @param {Content[]} heads @param {Content[][]} rows */
export function table(heads, rows) {
  const head = h(
    "tr",
    {},
    heads.map((text) => h("th", {}, text)),
  );
  const body = rows.map((cells) =>
    h(
      "tr",
      {},
      cells.map((cell) => h("td", {}, cell)),
    ),
  );
  return h("table", {}, h("thead", {}, head), h("tbody", {}, body));
}
