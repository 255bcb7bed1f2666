// Writes the page with its data as one file, and opens such a file.

import { request } from "./client.js";
import { byId } from "./dom.js";
import { kept } from "./history.js";
import { dateOf, offerService, state, toast, update } from "./state.js";

/** The document before the first drawing. */
const BLANK = `<!doctype html>\n${document.documentElement.outerHTML}`;

/** The data of this page, if it is a saved file. @type {Saved | null} */
export const saved = JSON.parse(byId("zctor-saved")?.textContent ?? "null");

/** @param {Saved} data */
export function openSaved({ live, frames, follows }) {
  const { info, points, events } = live;
  const newest = live.frame ?? frames[frames.length - 1];
  for (const frame of [...frames, newest]) kept.set(frame.n, frame);
  update({ connection: "saved", info, points, events, newest, frame: newest, follow: follows.at(-1) ?? null });
  offerService();
}

/** Downloads the server's history, or that of this page if the server has gone. */
export async function save() {
  const { info, newest } = state;
  if (!info || !newest || saved) return;
  const whole = await request("save")
    .then((response) => response.blob())
    .catch(() => null);
  const link = document.createElement("a");
  const time = dateOf(newest.at).toISOString().slice(0, 19).replaceAll(":", "");
  link.download = `${info.system.replace(/[^\w-]+/g, "-").slice(0, 40)}-${time}Z.html`;
  link.href = URL.createObjectURL(whole ?? ownCopy(info, newest));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  toast(`Saved as ${link.download}${whole ? ", which opens offline." : ", with the moments that this tab has seen."}`);
}

/** @param {Info} info @param {Frame} frame */
function ownCopy(info, frame) {
  const { points, events, follow } = state;
  /** @type {Saved} */
  const data = {
    live: { info, n: frame.n, oldest: points[0].n, ended: state.connection === "ended", points, events, frame },
    frames: [...kept.values()],
    backtraces: {},
    actors: {},
    follows: follow ? [follow] : [],
  };
  // This module is inlined, so it cannot spell the tag out. Without `<`, no name can end the element.
  const tag = "script";
  const text = JSON.stringify(data).replaceAll("<", "\\u003c");
  const at = BLANK.indexOf(`<${tag}`);
  const element = `<${tag} type="application/json" id="zctor-saved">${text}</${tag}>`;
  return new Blob([BLANK.slice(0, at), element, BLANK.slice(at)], { type: "text/html" });
}
