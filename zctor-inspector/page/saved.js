// Opens the data of a page that is a saved file.

import { byId } from "./dom.js";
import { update } from "./state.js";

/** The data of this page, if it is a saved file. @type {Saved | null} */
export const saved = JSON.parse(byId("zctor-saved")?.textContent ?? "null");

/** @param {Saved} data */
export function openSaved({ live, frames, backtraces, follows, cluster, view }) {
  const { info, points, events, node } = live;
  const newest = live.frame ?? frames[frames.length - 1];
  if (view && !location.hash) history.replaceState(null, "", `#${view}`);
  update({
    connection: "saved",
    info,
    node: node ?? null,
    cluster: cluster ?? null,
    points,
    events,
    backtraces: new Map(Object.entries(backtraces).map(([n, text]) => [Number(n), text])),
    kept: new Map([...frames, newest].map((frame) => [frame.n, frame])),
    newest,
    frame: newest,
    follow: follows.at(-1) ?? null,
  });
}
