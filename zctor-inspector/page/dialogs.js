// The modal dialog: checks, workers, keys, one event, or the confirmation of a control.

/** @import { Content } from "./dom.js" */
/** @import { Dialog } from "./state.js" */
/** @import { Question } from "./store.js" */
import { control, select } from "./actions.js";
import { byId, h, patch } from "./dom.js";
import { failingMessages, failureCounts } from "./failures.js";
import { duration, number, percent } from "./format.js";
import { isReachable, travel } from "./history.js";
import { KEY_HELP } from "./keys.js";
import { badge, iconButton, messageLink, meter, sampledTag, sentence, table } from "./parts.js";
import { saveButton } from "./save.js";
import { statusTone } from "./severity.js";
import { clock, state, update } from "./state.js";

/** @type {Record<string, [string, string]>} */
const CONTROLS = {
  restart: ["Restart", "It gets a new state. Its handles and its mail stay."],
  stop: ["Stop", "It stops in order, with its children. A supervisor may start it again."],
  kill: ["Kill", "It ends at once, with its children, and loses the message in hand. A supervisor may start it again."],
};

/** Matches a frame of the standard library, tokio or zctor by its function, and of any dependency by its file. */
const LIBRARY_FRAME =
  /^ *\d+: (<|&|mut |dyn )*(std|core|alloc|__rustc|tokio|async_task|zctor(_\w+)?)::|at .*([\\/]rustc[\\/]|[\\/]registry[\\/]src[\\/]|zctor-runtime|layers[\\/](executor|extend|supervision)[\\/]src)/;

const close = () => update({ dialog: null });

/** Opens, fills or closes the dialog, as the state says. */
export function drawDialog() {
  const element = /** @type {HTMLDialogElement} */ (byId("dialog"));
  if (!state.dialog) return element.close();
  const [title, body] = content(state.dialog);
  const header = h("header", {}, h("h2", { id: "dialog-title" }, title), iconButton("close", "Close", close));
  // The page's own toast is behind the dialog.
  patch(element, h("div", {}, header, body, h("div.toast", { role: "status" }, state.toast)));
  element.className = `of-${state.dialog.kind}`;
  element.oncancel = close;
  element.onpointerdown = (event) => void (event.target === element && close());
  if (!element.open) element.showModal();
}

/** @param {Dialog} dialog @returns {[string, Content]} */
function content(dialog) {
  switch (dialog.kind) {
    case "checks":
      return ["Checks", state.frame && checks(state.frame)];
    case "failures":
      return ["Failed requests", state.frame && failures(state.frame)];
    case "workers":
      return ["Workers", state.frame && workers(state.frame)];
    case "keys":
      return ["Keys", h("dl.facts", {}, KEY_HELP.map(keyLine))];
    case "event":
      return [`${dialog.event.actor?.name ?? "The system"} at ${clock(dialog.event.at)}`, eventBody(dialog.event)];
    case "question":
      return question(dialog.question);
    case "confirm": {
      const [verb, effect] = CONTROLS[dialog.control];
      const run = () => control(dialog.actor, dialog.control);
      return question({ title: `${verb} ${dialog.actor.name}?`, effect, verb, isHarmful: true, run });
    }
  }
}

/** @param {Question} asked @returns {[string, Content]} */
function question({ title, effect, verb, isHarmful, run }) {
  function onclick() {
    close();
    run();
  }
  const confirm = h("button.button", { class: isHarmful ? "danger" : "primary", onclick }, verb);
  const cancel = h("button.button", { autofocus: true, onclick: close }, "Cancel");
  return [title, [h("p", {}, sentence(effect)), h("div.tools", {}, cancel, confirm)]];
}

/** @param {string[]} help */
function keyLine([keys, effect]) {
  return [
    h(
      "dt",
      {},
      keys.split(" ").map((key) => h("kbd", {}, key)),
    ),
    h("dd", {}, effect),
  ];
}

/** @param {Frame} frame */
function checks({ health }) {
  const rank = (/** @type {Check} */ each) => ["warning", "wrong"].indexOf(statusTone(each));
  return [
    health.live === false && h("p.notice", {}, sentence("`/healthz` fails: a restart of the program would help.")),
    health.checks.toSorted((a, b) => rank(b) - rank(a)).map(check),
  ];
}

/** @param {Check} shown */
function check(shown) {
  const { title, status, rule, why_not } = shown;
  const tone = statusTone(shown);
  const result = { well: "well", warning: "warning", wrong: "critical", unknown: status.replace("_", " ") }[tone];
  return h(
    "div.check",
    {},
    badge(tone),
    h("div", {}, h("strong", {}, title), h("p.dim", {}, sentence(why_not ?? `Rule: ${rule}`))),
    h("span", { class: status === "wrong" ? `toned ${tone}` : "dim" }, result),
  );
}

/** @param {Frame} frame */
function failures(frame) {
  const { failures: counts, skipped } = frame.totals;
  if (!counts) return h("p.dim", {}, "Not measured: failed requests are counted only with metrics.");
  /** @param {string} label @param {string} meaning @param {number | undefined} count */
  const line = (label, meaning, count) =>
    h("div.tally", {}, h("div", {}, h("strong", {}, label), h("p.dim", {}, meaning)), number(count));
  const now = failingMessages(frame)
    .slice(0, 10)
    .map((each) => [messageLink(each.kind), percent(each.failure_share), number(each.failure_rate)]);
  return [
    now.length
      ? table([`In the last ${duration(frame.window)}`, "Share", "Failed/s"], now)
      : h("p", {}, `No request has failed in the last ${duration(frame.window)}.`),
    h("h3", {}, "Since the start"),
    failureCounts(frame.totals).map(({ label, meaning, count }) => line(label, meaning, count)),
    line("skipped", "The asks whose handler never ran, usually because they had timed out.", skipped),
  ];
}

/** @param {Frame} frame */
function workers(frame) {
  if (frame.workers.length === 0) return h("p.dim", {}, "Not measured.");
  const wait = frame.totals.ready_wait;
  const rows = frame.workers.map(({ index, busy, steals }) => [
    `Worker ${index}`,
    [percent(busy), " ", meter(busy)],
    number(steals),
  ]);
  return [
    table(["", "Busy", "Steals"], rows),
    wait &&
      h(
        "p",
        {},
        `A ready actor waits ${duration(wait.mean)} for a thread on average, 99 % at most ${duration(wait.p99)}. `,
        sampledTag(wait.sampled),
      ),
  ];
}

/**
 * Shows the program's own frames, and all on request.
 * @param {string} backtrace
 */
function stack(backtrace) {
  const frames = backtrace.split(/\n(?= *\d+: )/);
  const own = frames.filter((frame) => /::|\.rs:/.test(frame) && !LIBRARY_FRAME.test(frame));
  return [
    own.length > 0 && h("pre", { tabindex: 0 }, own.join("\n")),
    h(
      "details",
      { open: own.length === 0 },
      h("summary.dim", {}, `All ${frames.length} frames`),
      h("pre", { tabindex: 0 }, backtrace),
    ),
  ];
}

/** @param {number} n of the event */
function whyNoBacktrace(n) {
  if (state.backtraces.has(n)) return "The backtrace is no longer kept.";
  if (state.connection !== "live") return "This page has no copy of the backtrace.";
  const failure = state.backtraceFailures.get(n);
  return failure ? `The backtrace could not be loaded, and is tried again. ${failure.text}` : "Loading the backtrace…";
}

/** @param {LogEvent} event */
function eventBody({ n, actor, text, location, has_backtrace, frame }) {
  function goThere() {
    close();
    travel(frame);
  }
  const backtrace = state.backtraces.get(n);
  return [
    h("p", {}, sentence(text)),
    location && h("p.dim", {}, h("code", {}, location)),
    has_backtrace && (backtrace ? stack(backtrace) : h("p.dim", {}, whyNoBacktrace(n))),
    h(
      "div.tools",
      {},
      isReachable(frame) && h("button.button", { onclick: goThere }, "Go to this moment"),
      actor && h("button.button", { onclick: () => select(actor) }, "Inspect the actor"),
      saveButton(),
    ),
  ];
}
