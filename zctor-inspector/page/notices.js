// The notices below the first line, which say why the page is not live or not complete.

import { h } from "./dom.js";
import { MOST_EVENTS } from "./evidence.js";
import { number, plural } from "./format.js";
import { lastingFields } from "./fragment.js";
import { MOST_ROWS } from "./history.js";
import { sentence } from "./parts.js";
import { clock, dateOf, state, update } from "./state.js";

/** @param {Frame} frame */
export function notices(frame) {
  const { connection, info, newest } = state;
  const readable = whatIsKept();
  const texts = [
    connection === "silent" && `The program sends no news: it may be suspended or overloaded. ${readable}`,
    connection === "lost" && `${state.failure} Trying again. ${readable}`,
    connection === "ended" && `No more data will come. ${readable}`,
    connection === "saved" &&
      `A saved copy from ${dateOf((newest ?? frame).at).toLocaleString()}. The strip still moves through its history.`,
    info?.metrics === "off" &&
      "Metrics are off: messages are counted, but not timed. Switch them on with `System::builder().metrics(Metrics::Sampled)`.",
    frame.left_out > 0 &&
      `This moment keeps the ${plural(frame.actors.length, "actor")} that matter most; ${number(frame.left_out)} are left out.`,
    frame.cut && "This moment was too large for the history: its quietest edges and messages are left out.",
  ];
  return texts.map((text) => text && h("p.notice", {}, sentence(text)));
}

function whatIsKept() {
  const kept = `${plural(state.kept.size, "moment")} and ${plural(state.events.length, "event")}`;
  const limits = `${number(MOST_ROWS)} rows of all moments, and ${number(MOST_EVENTS)} events`;
  return `You can still read and save ${kept}: a tab keeps the last ${limits}.`;
}

/** Leads from the present run to the earlier one, and back. It needs no frame, because a run may end without one. */
export function runNotice() {
  const fields = lastingFields();
  if (state.presentRun) {
    const link = h("a.accent", { href: `#${fields}` }, "Show the new run");
    return h("p.notice", { id: "runs" }, `This is a run before the program's last start. ${whatIsKept()} `, link);
  }
  const { info, newest } = state.earlierRun ?? {};
  if (!info || !newest || !state.info) return null;
  fields.set("run", info.instance);
  const end = clock(info.started + newest.at - state.info.started);
  return h(
    "p.notice",
    { id: "runs" },
    `The program has started again at ${clock(0)}. At ${end}, the last line of the earlier run: `,
    h("strong", {}, sentence(newest.health.text)),
    " · ",
    h("a.accent", { href: `#${fields}` }, "Show the earlier run"),
    " · ",
    h("button.link", { onclick: () => update({ earlierRun: null }) }, "Discard it"),
  );
}
