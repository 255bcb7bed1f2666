// Writes the page as one file: with what this tab has, and with the program's history if the program answers.

import { OTHER_NODE, request } from "./client.js";
import { h } from "./dom.js";
import { viewFields } from "./fragment.js";
import { icon } from "./parts.js";
import { dateOf, state, toast } from "./state.js";

/** The document before the first drawing. */
const BLANK = `<!doctype html>\n${document.documentElement.outerHTML}`;

/** This module is inlined, so it cannot spell the tags out. */
const TAG = "script";
const [OPEN, CLOSE] = [`<${TAG} type="application/json" id="zctor-saved">`, `</${TAG}>`];

const TIMEOUT_MS = 150_000;

export function saveButton() {
  if (!state.frame || state.connection === "saved") return null;
  const props = { key: "save", title: "Save the page with its data as one file (s)", onclick: save };
  return h("button.button", props, icon("save"), "Save");
}

export async function save() {
  const { info, newest } = state;
  if (!info || !newest || state.connection === "saved") return;
  const own = ownData(info, newest);
  const time = dateOf(newest.at).toISOString().slice(0, 19).replaceAll(":", "");
  const history = await programData();
  const isWhole = history?.live.info.instance === info.instance;
  const link = document.createElement("a");
  link.download = `${info.system.replace(/[^\w-]+/g, "-").slice(0, 40)}-${time}Z.html`;
  link.href = URL.createObjectURL(file(isWhole ? merged(own, history) : own));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  toast(
    `Saved as ${link.download}${isWhole ? ", which opens offline." : ", with the moments that this tab has kept."}`,
  );
}

/** @param {Info} info @param {Frame} newest @returns {Saved} */
function ownData(info, newest) {
  const { points, events, kept, frame, node, cluster, selected, detail, follow } = state;
  const ended = state.connection === "ended";
  return {
    live: { info, node, n: newest.n, oldest: points[0].n, ended, points, events, frame: newest },
    // The frame on the page may be older than all kept ones.
    frames: union([...kept.values()], frame ? [frame] : []),
    backtraces: Object.fromEntries([...state.backtraces].filter(([, text]) => text)),
    actors: selected && detail ? { [selected.id]: detail } : {},
    follows: follow ? [follow] : [],
    cluster,
    view: String(viewFields()),
  };
}

/**
 * Loads the program's history. It gives up when neither news nor parts of the history arrive.
 * @returns {Promise<Saved | null>}
 */
async function programData() {
  if (state.connection !== "live" || OTHER_NODE) return null;
  toast("Saving…");
  const stop = new AbortController();
  let [html, received] = ["", 0];
  const watch = setInterval(() => {
    if (state.connection !== "live" && html.length === received) stop.abort();
    received = html.length;
  }, 1000);
  try {
    const { body } = await request("save", "GET", AbortSignal.any([stop.signal, AbortSignal.timeout(TIMEOUT_MS)]));
    const collector = new WritableStream({ write: (/** @type {string} */ part) => void (html += part) });
    await body?.pipeThrough(new TextDecoderStream()).pipeTo(collector);
    const start = html.indexOf(OPEN) + OPEN.length;
    return JSON.parse(html.slice(start, html.indexOf(CLOSE, start)));
  } catch {
    return null;
  } finally {
    clearInterval(watch);
  }
}

/**
 * Adds to the program's history what only the tab still has: the frame on the page, events and backtraces.
 * @param {Saved} own
 * @param {Saved} history
 * @returns {Saved}
 */
function merged(own, history) {
  const shown = own.frames.filter(({ n }) => n === Number(new URLSearchParams(own.view).get("frame")));
  return {
    ...own,
    live: { ...history.live, events: union(history.live.events, own.live.events) },
    frames: union(history.frames, shown),
    backtraces: { ...own.backtraces, ...history.backtraces },
    actors: { ...own.actors, ...history.actors },
    follows: [...history.follows, ...own.follows],
  };
}

/**
 * Returns the items of both lists in the order of their numbers. Of two with one number, the second list's wins.
 * @template {{ n: number }} T
 * @param {T[]} first
 * @param {T[]} second
 */
function union(first, second) {
  const byNumber = new Map([...first, ...second].map((item) => [item.n, item]));
  return [...byNumber.values()].sort((a, b) => a.n - b.n);
}

/** @param {Saved} data */
function file(data) {
  // Without `<`, no name can end the element.
  const text = JSON.stringify(data).replaceAll("<", "\\u003c");
  const at = BLANK.indexOf(`<${TAG}`);
  return new Blob([BLANK.slice(0, at), OPEN, text, CLOSE, BLANK.slice(at)], { type: "text/html" });
}
