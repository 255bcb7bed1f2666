// The first line, which says that all is well or what is wrong.

/** @import { Tone } from "./severity.js" */
import { OTHER_NODE } from "./client.js";
import { h } from "./dom.js";
import { duration, plural } from "./format.js";
import { badge, icon, iconButton, sentence } from "./parts.js";
import { saveButton } from "./save.js";
import { statusTone } from "./severity.js";
import { clock, isLive, state, update } from "./state.js";
import { toggleTheme } from "./theme.js";

/**
 * Returns the first line. It is never "well" for data that has gone stale.
 * @returns {{ status: Tone, text: string, more: string }}
 */
export function verdict() {
  const { frame, connection, moment } = state;
  const unknown = (/** @type {string} */ text, more = "") => ({ status: /** @type {const} */ ("unknown"), text, more });
  if (connection === "token") return unknown("A token is needed");
  if (state.missing) return unknown("This moment is not available");
  if (!frame) return unknown(connection === "lost" ? "No connection" : "Connecting…");

  const age = Math.round((Date.now() - state.arrived) / 1000);
  /** @type {Partial<Record<typeof connection, string>>} */
  const interruptions = {
    connecting: "Connecting…",
    silent: `No news for ${duration(age)}`,
    lost: "Connection lost",
    ended: "The system has ended",
    replaced: "The program has started again",
  };
  const interruption = moment === null && interruptions[connection];
  if (interruption) return unknown(interruption, `last checked at ${clock(frame.at)}`);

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
      saveButton(),
      iconButton("theme", "Light or dark", toggleTheme),
      h("button.button.square.wide-only", { "aria-label": "Keys", title: "Keys (?)", onclick: showKeys }, "?"),
    ),
  );
}
