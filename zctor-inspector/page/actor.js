// The side panel of one actor: figures, controls, state, last messages and events.

/** @import { Content } from "./dom.js" */
import { control, deselect, follow } from "./actions.js";
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { eventLine, eventsUntil } from "./events.js";
import { ERRORS_HELP, failureKinds } from "./failures.js";
import { duration, number } from "./format.js";
import { actorLink, iconButton, sampledTag, sentence, table } from "./parts.js";
import { stateOf, troubleOf } from "./severity.js";
import { clock, isLive, state, update } from "./state.js";

/** @param {Ref} selected @param {Frame} frame */
export function actorPanel({ id, name }, frame) {
  const actor = frame.actors.find((each) => each.id === id);
  const parent = frame.actors.find((each) => each.id === actor?.parent);
  const events = eventsUntil(frame)
    .filter((event) => event.actor?.id === id)
    .slice(0, 20);
  // The row of a running actor says what is wrong with it.
  const causes = actor
    ? []
    : frame.health.problems.filter(({ who, hurts }) => [who, ...hurts].some((each) => each?.id === id));
  return h(
    "aside.side.actor.card",
    { id: "actor", tabindex: -1, "aria-label": "Actor" },
    h(
      "header",
      {},
      h("h2", {}, actor?.name ?? name),
      actor && h("span.tag.state", { class: troubleOf(actor, frame) ?? actor.state }, stateOf(actor)),
      iconButton("close", "Close", deselect),
      h(
        "p.dim",
        {},
        actor ? `${actor.protocol} #${id}` : whyAbsent(frame),
        parent && [" · child of ", actorLink(parent)],
        actor?.dedicated && " · own thread",
      ),
    ),
    causes.length > 0 &&
      section(
        "Problems",
        null,
        causes.map(({ text }) => h("p", {}, sentence(text))),
      ),
    actor && h("section", { key: "facts" }, controls(actor), counts(actor), facts(actor, frame)),
    actor && section("State", !isLive() && state.moment === null && state.actorState && "as last read", stateText()),
    actor && state.detail && state.moment === null && detail(actor, state.detail),
    section("Events", null, events.length ? events.map(eventLine) : h("p.dim", {}, "No events.")),
  );
}

/** @param {Frame} frame */
function whyAbsent({ actors, left_out, unlisted_keys }) {
  if (left_out && state.moment !== null) {
    const kept = `${number(actors.length)} of this moment's ${number(actors.length + left_out)} actors`;
    return `The program keeps only ${kept}, and not this one. To share it, freeze the live page and use “Save”.`;
  }
  return `It does not run at this moment${left_out || unlisted_keys ? ", or is left out of it" : ""}.`;
}

/** @param {string} title @param {Content} note @param {Content} content */
function section(title, note, content) {
  return h("section", { key: title, "aria-label": title }, h("h3", {}, title, h("small", {}, note)), content);
}

/** @param {Actor} actor */
function controls(actor) {
  if (!state.info?.controls || !isLive() || actor.state === "ended") return null;
  const paused = actor.state === "paused";
  /** @param {Control} action @param {string} label */
  const confirmed = (action, label) =>
    h(
      "button.button",
      {
        key: action,
        class: action === "kill" && "bad",
        onclick: () => update({ dialog: { kind: "confirm", actor, control: action } }),
      },
      label,
    );
  return h(
    "div.controls",
    {},
    h("button.button", { onclick: () => control(actor, paused ? "resume" : "pause") }, paused ? "Resume" : "Pause"),
    actor.restarts_left !== undefined && confirmed("restart", "Restart"),
    confirmed("stop", "Stop"),
    confirmed("kill", "Kill"),
  );
}

/** @param {Actor} actor */
function counts({ mail, rate, handled, failed, lost, restarts }) {
  const all = Object.entries({
    Mail: mail,
    "Msg/s": rate,
    Handled: handled,
    Errors: failed,
    Lost: lost,
    Restarts: restarts,
  });
  return h(
    "dl.counts",
    {},
    all.map(([label, value]) =>
      h("div", { title: label === "Errors" && ERRORS_HELP }, h("dt", {}, label), h("dd", {}, number(value ?? 0))),
    ),
  );
}

/** The `restarts_left` of a child whose supervisor never gives up. */
const UNLIMITED = 2 ** 32 - 1;

/** @param {Actor} actor @param {Frame} frame */
function facts(actor, frame) {
  const { in_hand, budget, restarts_left } = actor;
  const idle = state.info?.metrics === "off" ? "not measured" : "no message";
  const waits = actor.waits_for
    ?.slice(0, 8)
    .map((wait) => h("div", {}, actorLink(wait.actor), ` (${wait.kind}) `, h("code", {}, wait.message)));
  /** @type {Record<string, Content>} */
  const all = {
    "In hand": in_hand
      ? [h("code", {}, in_hand.message), frame.at > in_hand.since && ` for ${duration(frame.at - in_hand.since)}`]
      : idle,
    "Waits for": waits ?? "no actor",
    Mailbox: [
      actor.capacity ? `holds ${number(actor.capacity)}` : "unbounded",
      !!actor.oldest_mail && `, oldest mail ≥ ${duration(actor.oldest_mail)}`,
    ],
    Handling: !!actor.max && [`mean ${duration(actor.mean)}, max ${duration(actor.max)} `, sampledTag()],
    "Failed requests": failedRequests(actor, frame),
    "Given back": !!actor.returned && number(actor.returned),
    "Restarts left": restarts_left === UNLIMITED ? "unlimited" : restarts_left !== undefined && number(restarts_left),
    "For children": budget && `${budget.left} of ${budget.max} restarts in ${duration(budget.within)} left`,
    Breakers: actor.breakers?.map((breaker) =>
      h("div", {}, h("code", {}, breaker.message), ` ${breaker.state.replace("_", " ")}`),
    ),
  };
  return h(
    "dl.facts",
    {},
    Object.entries(all).map(([label, value]) => value && [h("dt", {}, label), h("dd", {}, value)]),
  );
}

/**
 * Returns the failures that the callers of the actor's kind have seen. The runtime does not count them for each actor.
 * @param {Actor} actor
 * @param {Frame} frame
 */
function failedRequests(actor, frame) {
  const kind = frame.protocols.find(({ name }) => name === actor.protocol);
  const counts = kind && failureKinds(kind);
  return counts && `${counts}${kind.spawned > 1 ? ` (all ${kind.name} actors together)` : ""}`;
}

function stateText() {
  const { actorState } = state;
  if (state.moment !== null || (!isLive() && !actorState))
    return h("p.dim", {}, "States are not recorded: they are shown only live.");
  if (!actorState) return h("p.dim", {}, "Asking…");
  if (actorState.status !== "shown")
    return h(
      "p.dim",
      {},
      actorState.status === "busy" && [h("span.tag.hurt", {}, "busy"), " "],
      sentence(actorState.text),
    );
  return [h("pre", { tabindex: 0 }, actorState.text), actorState.cut && h("p.dim", {}, "Cut at 64 KiB.")];
}

/** @param {Actor} actor @param {Detail} detail */
function detail(actor, { watched_since, handling, waiting, mail, recent }) {
  if (watched_since === null) return null;
  const times = Object.entries({ Handling: handling, "In queue": waiting }).map(([label, each]) => [
    label,
    ...[each?.p50, each?.p90, each?.p99, each?.max].map(duration),
  ]);
  const last = recent
    .toSorted((a, b) => b.began - a.began)
    .slice(0, 10)
    .map((each) => [
      [followLink(actor, each.message), each.failed && h("span.bad", {}, " failed")],
      clock(each.began),
      duration(each.waited),
      duration(each.took),
    ]);
  const since = `since ${clock(watched_since)} `;
  return [
    section(
      "Times",
      [since, sampledTag(!!(handling?.sampled || waiting?.sampled))],
      table(["", "50 %", "90 %", "99 %", "Max"], times),
    ),
    section(
      "Last messages",
      since,
      last.length ? table(["Message", "Began", "Waited", "Took"], last) : h("p.dim", {}, "None yet."),
    ),
    mail.length > 0 &&
      section(
        "Mail",
        null,
        table(
          ["Message", "Waiting"],
          mail.map((each) => [each.message, number(each.count)]),
        ),
      ),
  ];
}

/** @param {Actor} actor @param {string} message */
function followLink(actor, message) {
  if (!state.info?.tracing || OTHER_NODE || !isLive()) return message;
  return h("button.link", { title: "Follow the next one", onclick: () => follow(actor.protocol, message) }, message);
}
