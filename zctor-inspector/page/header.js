// The first line, which says that all is well or what is wrong, and the notices below it.

/** @import { Tone } from "./severity.js" */
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { duration, number, plural } from "./format.js";
import { badge, icon, iconButton, sentence } from "./parts.js";
import { save } from "./saved.js";
import { statusTone } from "./severity.js";
import { clock, dateOf, isLive, state, update } from "./state.js";

/**
 * Returns the first line. It is never "well" for data that has gone stale.
 * @returns {{ status: Tone, text: string, more: string }}
 */
export function verdict() {
  const { frame, connection, moment } = state;
  const unknown = (/** @type {string} */ text, more = "") => ({ status: /** @type {const} */ ("unknown"), text, more });
  if (connection === "token") return unknown("A token is needed");
  if (!frame) return unknown(connection === "lost" ? "No connection" : "Connecting…");

  const age = Math.round((Date.now() - state.arrived) / 1000);
  const last = `last checked at ${clock(frame.at)}`;
  if (moment === null && connection === "ended") return unknown("The system has ended", last);
  if (moment === null && connection === "lost") return unknown("Connection lost", last);
  if (isLive() && age > 4 + 2 * (state.info?.interval ?? 1)) return unknown(`No news for ${duration(age)}`, last);

  const { text, checked, checks, problems, problem_count, starting } = frame.health;
  const status = statusTone(frame.health);
  const when = isLive() ? `${duration(Math.max(1, age))} ago` : `at ${clock(frame.at)}`;
  if (frame.health.status !== "wrong")
    return {
      status: checked < checks.length ? "unknown" : status,
      text,
      more: starting ? `not ready, ${when}` : when,
    };
  const skipped = checked < checks.length ? `, ${checks.length - checked} not checked` : "";
  const found = plural(problem_count, status === "warning" ? "warning" : "problem");
  const more = `${found} in ${plural(checked, "check")}${skipped}, ${when}`;
  return { status, text: problems[0]?.text ?? text, more };
}

export function toggleTheme() {
  const { style } = document.documentElement;
  const dark = style.colorScheme ? style.colorScheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  style.colorScheme = dark ? "light" : "dark";
}

export function header() {
  const { status, text, more } = verdict();
  const showChecks = () => update({ dialog: { kind: "checks" } });
  const showKeys = () => update({ dialog: { kind: "keys" } });
  return h(
    "header.top",
    {},
    h(
      "h1",
      {},
      h("span.logo", { title: "zctor inspector" }, icon("logo")),
      h("span.clip", {}, state.node ?? OTHER_NODE ?? state.info?.system ?? "zctor"),
    ),
    h(
      "button.verdict",
      { id: "verdict", class: status, title: "Show the checks (c)", disabled: !state.frame, onclick: showChecks },
      badge(status),
      h("strong", { "aria-live": "polite" }, sentence(text)),
      h("span.dim", {}, more),
    ),
    h(
      "div.tools",
      {},
      state.frame &&
        state.connection !== "saved" &&
        h(
          "button.button",
          { title: "Save the page with its data as one file (s)", onclick: save },
          icon("save"),
          "Save",
        ),
      iconButton("theme", "Light or dark", toggleTheme),
      h("button.button.square.wide-only", { "aria-label": "Keys", title: "Keys (?)", onclick: showKeys }, "?"),
    ),
  );
}

/**
 * Says why the page is not live, or not complete.
 * @param {Frame} frame
 */
export function notices(frame) {
  const { connection, info, newest } = state;
  const readable = "The moments that this tab has seen can still be read and saved.";
  const texts = [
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
