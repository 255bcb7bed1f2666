// The notices below the first line, which say why the page is not live or not complete.

import { h } from "./dom.js";
import { number, plural } from "./format.js";
import { lastingFields } from "./fragment.js";
import { sentence } from "./parts.js";
import { clock, dateOf, state, update } from "./state.js";

/** @param {Frame} frame */
export function notices(frame) {
  const { connection, info, newest } = state;
  const readable = "The moments that this tab has seen can still be read and saved.";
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
  return [otherRun(readable), texts.map((text) => text && h("p.notice", {}, sentence(text)))];
}

/**
 * Leads from the present run to the one before, and back.
 * @param {string} readable
 */
function otherRun(readable) {
  const { info, newest } = state.otherRun ?? {};
  if (!info) return null;
  const fields = lastingFields();
  if (state.connection === "replaced") {
    const link = h("a.accent", { href: `#${fields}` }, "Show the new run");
    return h("p.notice", { id: "runs" }, `This is the run before the program's last start. ${readable} `, link);
  }
  fields.set("run", info.instance);
  return h(
    "p.notice",
    { id: "runs" },
    `The program has started again at ${clock(0)}. The last line of the run before: `,
    h("strong", {}, sentence(newest?.health.text ?? "")),
    " · ",
    h("a.accent", { href: `#${fields}` }, "Show the run before"),
    " · ",
    h("button.link", { onclick: () => update({ otherRun: null }) }, "Discard it"),
  );
}
