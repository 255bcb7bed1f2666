// The inspector's page: puts the views together and starts them.
//
// Data comes from poll.js or saved.js into state.js. Each change calls `draw`, whose views are functions from the state
// to descriptions of elements (dom.js). src/page/join.rs says which forms of import and export a module may use.

import { actorPanel } from "./actor.js";
import { readAddress, syncAddress } from "./address.js";
import { isolated } from "./bidi.js";
import { hasToken, takeTokenFromAddress, useToken } from "./client.js";
import { drawDialog } from "./dialogs.js";
import { byId, h, patch } from "./dom.js";
import { figures } from "./figures.js";
import { header, verdict } from "./header.js";
import { travel } from "./history.js";
import { onPageKey } from "./keys.js";
import { lists } from "./lists.js";
import { nodes } from "./nodes.js";
import { notices, runNotice } from "./notices.js";
import { empty } from "./parts.js";
import { noticeSilence, poll } from "./poll.js";
import { problems } from "./problems.js";
import { openSaved, saved } from "./saved.js";
import { clock, hasService, onUpdate, state } from "./state.js";
import { strip } from "./strip.js";
import { tabs } from "./tabs.js";
import { restoreTheme } from "./theme.js";

/** The icons of the browser's tab, which differ in shape as well as in colour. */
const TAB_ICONS = {
  well: '<circle cx="8" cy="8" r="6.5" fill="#16a06a"/>',
  warning: '<path d="M8 1l8 14H0z" fill="#ec9a18"/>',
  wrong: '<circle cx="8" cy="8" r="8" fill="#e5484d"/><path d="M8 3v6m0 2v2" stroke="#fff" stroke-width="2.5"/>',
  unknown: '<circle cx="8" cy="8" r="5.5" fill="none" stroke="#8b93a5" stroke-width="2"/>',
};

function draw() {
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  const graphWidth = () => state.tab === "Graph" && byId("tabs")?.clientWidth;
  const before = graphWidth();
  drawPage();
  // The graph is laid out for the width of its card, which the side panel changes.
  if (graphWidth() !== before) drawPage();
  // An element loses the focus when it moves in a list.
  if (focused?.isConnected && focused !== document.activeElement) focused.focus({ preventScroll: true });
  drawDialog();
  drawBrowserTab();
  syncAddress();
}

function drawPage() {
  patch(/** @type {HTMLElement} */ (byId("page")), [
    header(),
    nodes(),
    state.connection === "token" && tokenForm(),
    body(),
    h("div.toast", { role: "status" }, !state.dialog && state.toast),
  ]);
}

function body() {
  const { frame, selected, connection } = state;
  if (state.missing) return [runNotice(), missingMoment()];
  if (!frame) return [runNotice(), connection === "lost" && empty(state.failure, "Trying again.")];
  const side = selected ? actorPanel(selected, frame) : state.tab === "Tree" && lists(frame);
  const parts = [figures(frame), h("main", {}, tabs(frame), side)];
  // The tables of a service say more than the figures of its runtime.
  return [strip(frame), runNotice(), notices(frame), problems(frame), hasService() ? parts.reverse() : parts];
}

function missingMoment() {
  const label = state.connection === "live" ? "Show the present" : "Show the last moment";
  return empty(state.missing, "", h("button.button", { onclick: () => travel(null) }, label));
}

function tokenForm() {
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    useToken(/** @type {HTMLInputElement} */ (byId("token")).value.trim());
    void poll();
  }
  return h(
    "form.token.card",
    { onsubmit },
    h("label", { for: "token" }, "Enter the token that the program gave to its inspector."),
    h("input", { id: "token", type: "password", autofocus: true, required: true, autocomplete: "off" }),
    hasToken() && h("p.bad", { role: "alert" }, "This token was refused."),
    h("button.button.primary", {}, "Connect"),
  );
}

/** Shows the first line in the title and the icon, but not in a hidden tab, which gets no news. */
function drawBrowserTab() {
  const { status, text } = verdict();
  const shape = TAB_ICONS[document.hidden ? "unknown" : status];
  const image = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">${shape}</svg>`;
  const href = `data:image/svg+xml,${encodeURIComponent(image)}`;
  const { frame, moment, connection } = state;
  const time = frame && (moment !== null || connection === "saved") ? `at ${clock(frame.at)} · ` : "";
  const line = `${time}${status === "warning" ? "Warning: " : ""}${text.replaceAll("`", "")}`;
  // A title takes its direction from its first letter, unless that is isolated.
  const title = `${isolated(state.info?.system ?? "zctor")} · ${document.hidden ? "inspector" : isolated(line)}`;
  if (document.title !== title) document.title = title;
  if (byId("icon")?.getAttribute("href") !== href) byId("icon")?.setAttribute("href", href);
}

async function connect() {
  takeTokenFromAddress();
  noticeSilence();
  drawBrowserTab();
  await poll();
}

/** Keeps the age in the first line growing while no answer comes. */
function showAge() {
  if (document.hidden || Date.now() - state.arrived <= 1500) return;
  noticeSilence();
  draw();
}

async function start() {
  restoreTheme();
  onUpdate(draw);
  addEventListener("keydown", onPageKey);
  addEventListener("resize", draw);
  addEventListener("popstate", readAddress);
  draw();
  if (saved) {
    openSaved(saved);
  } else {
    addEventListener("hashchange", connect);
    document.addEventListener("visibilitychange", connect);
    setInterval(showAge, 1000);
    await connect();
  }
  byId("view")?.focus({ preventScroll: true });
}

void start();
