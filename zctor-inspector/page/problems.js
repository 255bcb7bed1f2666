// The problems of a frame: the cause, the actors that it hurts, its beginning and its rule.

import { openTab, select, showEvent } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { number } from "./format.js";
import { isReachable, travel } from "./history.js";
import { panelsTone } from "./panels.js";
import { actorLink, mark, sentence } from "./parts.js";
import { problemTone } from "./severity.js";
import { clock, hasService, isLive, SERVICE, state, update } from "./state.js";
import { acknowledgeLoss, goTo, mayAct } from "./store.js";
import { withKeyLinks } from "./stored-text.js";

const AT_FIRST = 2;

/** A headline and a detail with more characters than this do not share a line. */
const ONE_LINE = 120;

/** @param {Frame} frame */
export function problems(frame) {
  const { health } = frame;
  if (health.problems.length === 0) return null;
  const { allProblems } = state;
  const shown = allProblems ? health.problems : health.problems.slice(0, AT_FIRST);
  const label = allProblems ? "Show fewer" : `Show ${health.problems.length - AT_FIRST} more`;
  return h(
    "section.problems.card",
    { id: "problems", class: problemTone(health), "aria-label": "Problems" },
    shown.map((each) => problem(each, frame)),
    health.problems.length > AT_FIRST &&
      h("button.more", { onclick: () => update({ allProblems: !allProblems }) }, label),
  );
}

/** @param {Problem} found @param {Frame} frame */
function problem(found, frame) {
  const { who, since, protocol, count } = found;
  const tone = problemTone(found);
  const event = state.events.find((each) => each.n === found.event);
  const detail = sentence(found.detail).map((part) => (typeof part === "string" ? withKeyLinks(part) : part));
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
        beginning(since),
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
      (!who || count > 1 || found.check === "failures") && tableButton(found, frame),
      found.check === "store_history" &&
        isLive() &&
        mayAct() &&
        h("button.button", { key: "seen", onclick: acknowledgeLoss }, "I have seen this"),
      who && h("button.button", { onclick: () => select(who) }, "Inspect"),
    ),
  );
}

/**
 * Shows the time at which a problem began, as a link if that moment is still there.
 * @param {number} since
 */
function beginning(since) {
  const { points } = state;
  const first = points.find((point) => point.at >= since);
  const hasExpired = since < points[0]?.at && points[0].n > 1;
  if (!first || hasExpired || !isReachable(first.n)) return clock(since);
  return h("button.link", { title: "Go to this moment", onclick: () => travel(first.n) }, clock(since));
}

/**
 * Leads from a problem that is not about one actor to the table with its figures.
 * @param {Problem} found
 * @param {Frame} frame
 */
function tableButton({ check, protocol }, frame) {
  /** @param {string} label @param {() => unknown} onclick */
  const button = (label, onclick) => h("button.button", { key: "table", onclick }, label);
  const { stores } = state;
  if (check === "store_dead_letters" && stores.length === 1 && !OTHER_NODE)
    return button("Failed work", () => goTo({ store: stores[0].store }));
  if (check.startsWith("store_") && hasService()) return button(SERVICE, () => openTab(SERVICE));
  if (protocol && check === "failures") return button("Messages", () => openTab("Messages", `${protocol}.`));
  if (protocol || check === "growth") return button("Actors by kind", () => openTab("Kinds", protocol ?? ""));
  return panelsTone(frame) && button("Panels", () => openTab("Panels"));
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
