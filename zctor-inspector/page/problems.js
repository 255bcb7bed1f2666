// The problems of a frame: the cause, the actors that it hurts, its beginning and its rule.

import { openTab, select, showEvent } from "./actions.js";
import { h } from "./dom.js";
import { number } from "./format.js";
import { travel } from "./history.js";
import { actorLink, mark, sentence } from "./parts.js";
import { problemTone } from "./severity.js";
import { clock, isLive, state, update } from "./state.js";
import { acknowledgeLoss, mayAct } from "./store.js";
import { withKeyLinks } from "./stored-text.js";

const AT_FIRST = 2;

/** A headline and a detail with more characters than this do not share a line. */
const ONE_LINE = 120;

/** @param {Frame} frame */
export function problems({ health }) {
  if (health.problems.length === 0) return null;
  const { allProblems } = state;
  const shown = allProblems ? health.problems : health.problems.slice(0, AT_FIRST);
  const label = allProblems ? "Show fewer" : `Show ${health.problems.length - AT_FIRST} more`;
  return h(
    "section.problems.card",
    { id: "problems", class: problemTone(health), "aria-label": "Problems" },
    shown.map(problem),
    health.problems.length > AT_FIRST &&
      h("button.more", { onclick: () => update({ allProblems: !allProblems }) }, label),
  );
}

/** @param {Problem} found */
function problem(found) {
  const { who, since, protocol, count } = found;
  const tone = problemTone(found);
  const event = state.events.find((each) => each.n === found.event);
  const detail = sentence(found.detail).map((part) => (typeof part === "string" ? withKeyLinks(part) : part));
  const toBeginning = () => travel(state.points.find((point) => point.at >= since)?.n ?? null);
  return h(
    "article.problem",
    { key: `${found.check} ${protocol} ${who?.id}`, class: tone },
    mark(tone),
    h(
      "div.words",
      {},
      h(
        "p",
        { class: found.text.length + found.detail.length > ONE_LINE && "long" },
        h("strong", {}, sentence(found.text)),
        " ",
        h("span", {}, detail),
      ),
      h(
        "p.dim",
        {},
        count > 1 && [h("span.tag.count", {}, `${number(count)} equal problems`), " "],
        "Since ",
        h("button.link", { title: "Go to this moment", onclick: toBeginning }, clock(since)),
        hurts(found),
        " · Rule: ",
        sentence(found.rule),
      ),
    ),
    chain(found),
    h(
      "div.tools",
      {},
      event &&
        h(
          "button.button",
          { key: "event", onclick: () => showEvent(event) },
          event.has_backtrace ? "Backtrace" : "Event",
        ),
      protocol && (!who || count > 1 || found.check === "failures") && tableButton(found.check, protocol),
      found.check === "store_history" &&
        isLive() &&
        mayAct() &&
        h("button.button", { key: "seen", onclick: acknowledgeLoss }, "I have seen this"),
      who && h("button.button", { onclick: () => select(who) }, "Inspect"),
    ),
  );
}

/**
 * Leads from a problem about a kind of actor to the table with its figures.
 * @param {string} check
 * @param {string} protocol
 */
function tableButton(check, protocol) {
  const [label, tab, query] =
    check === "failures" ? ["Messages", "Messages", `${protocol}.`] : ["Actors by kind", "Kinds", protocol];
  return h("button.button", { key: "table", onclick: () => openTab(tab, query) }, label);
}

/** @param {Problem} found */
function hurts(found) {
  const named = found.hurts.slice(0, 3);
  const others = found.hurt_count - named.length;
  const links = named.map((actor, index) => [index > 0 && ", ", actorLink(actor)]);
  return named.length > 0 && [" · Hurts ", links, others > 0 && ` and ${number(others)} more`];
}

/**
 * Shows the waits that lead to the cause.
 * @param {Problem} found
 */
function chain(found) {
  const links = found.chain.map(({ actor, waits, message }) => [
    h("span.chip", { class: actor.id === found.who?.id && "cause" }, actorLink(actor)),
    waits && h("span.arrow", { title: `waits for: ${waits}` }, message || waits),
  ]);
  return links.length > 1 && h("div.chain", { role: "group", "aria-label": "Chain of waits" }, links);
}
