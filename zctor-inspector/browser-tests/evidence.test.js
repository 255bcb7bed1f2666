// What the page keeps when the program dies, hangs or starts again, and where a problem leads.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { browserTest } from "./browser-test.js";
import { crash, healthyNews, openMock, problem, ref, withProblems } from "./mock.js";
import { address, click, frameNumber, passTime, press, row, sees, until } from "./support.js";

/** @import { Page } from "playwright-core" */
/** @import { Stage } from "./support.js" */

const BACKTRACE = /shop(\.rs|::)/;

/** @param {Page} page @param {string} name */
const follow = (page, name) => page.getByRole("link", { name }).click();

/** @param {Stage} stage @param {string} trouble */
async function openTrouble(stage, trouble) {
  const program = await stage.troubles();
  const page = await stage.open(program.url);
  await row(page, "cache").waitFor();
  program.command(trouble);
  return { ...program, page };
}

browserTest("crash of a killed program can be read and saved, even after the next start", async (stage) => {
  const { page, url, kill } = await openTrouble(stage, "restarts");
  // No click has asked for this backtrace.
  const loaded = await page.waitForResponse(/api\/events\/\d+/);
  await loaded.finished();
  await page.waitForResponse(/api\/live/);
  await kill();
  await sees(page, "#verdict.unknown", "Connection lost");
  await page.evaluate((n) => void (location.hash = `event=${n}`), loaded.url().split("/").at(-1));
  await sees(page, "dialog pre", BACKTRACE);

  await stage.troubles(new URL(url).host);
  await sees(page, "#verdict.unknown", "The program has started again");
  await sees(page, "dialog pre", BACKTRACE);
  const { copy } = await stage.saveAndOpen(page, page.locator("dialog"));
  await sees(copy, "dialog pre", BACKTRACE);
  assert.equal(await copy.getByRole("button", { name: "Save" }).count(), 0);
  await Promise.all([page.waitForEvent("download"), press(page, "s")]);
  await sees(page, "dialog .toast", "Saved as");
  await press(page, "Escape");
  await address(page, /^#tab=Tree&run=[\w-]+$/);

  await follow(page, "Show the new run");
  await sees(page, "#verdict.well", "All well");
  await press(page, "5");
  assert.equal(await page.locator(".event", { hasText: "corrupt" }).count(), 0);
  await follow(page, "Show the earlier run");
  await sees(page, ".event", "corrupt");
});

browserTest("short backtrace has only the program's frames, with or without debug information", async (stage) => {
  const own = ["shop::lookup::{closure#0}", "<shop::Prices as shop::PriceActor>::quote\n      at ./src/price.rs:8:9"];
  const others = [
    "zctor_runtime::actor::task::poll_message_loop::{closure#1}",
    "<<zctor_executor::on_tokio::task::Task>::poll::{closure#0} as core::ops::function::FnOnce<()>>::call_once",
    "<&mut zctor_flow::Guarded as core::future::future::Future>::poll",
    "<tokio::runtime::task::raw::RawTask>::poll",
    "tokio::runtime::scheduler::multi_thread::worker::run",
    "poll<axum::Route>\n      at /home/a/.cargo/registry/src/index.crates.io-19/axum-0.8.4/src/route.rs:7:1",
    "start_thread\n      at ./nptl/pthread_create.c:442:8",
  ];
  const numbered = (/** @type {string[]} */ frames) => frames.map((frame, n) => `  ${n}: ${frame}`).join("\n");
  const live = { ...healthyNews(), events: [crash(1)] };
  const answers = { live, "events/1": { ...crash(1), backtrace: numbered([...own, ...others]) } };
  const page = await openMock(stage, answers, { path: "/#run=1&event=1" });
  await sees(page, "dialog summary", "All 9 frames");
  assert.equal(await page.locator("dialog pre").first().textContent(), numbered(own));
});

browserTest("unwatched page follows each restart and keeps one run, and no confirmation outlives it", async (stage) => {
  const answers = {};
  /** @param {string} instance */
  function start(instance) {
    answers.live = withProblems(healthyNews(), problem({ text: `trouble ${instance}` }));
    Object.assign(answers.live.info, { instance, controls: true });
  }
  start("1");
  const page = await openMock(stage, answers);
  for (const [before, next] of ["12", "23"]) {
    await sees(page, "#verdict", `trouble ${before}`);
    start(next);
    await sees(page, "#runs", `earlier run: trouble ${before}`);
  }
  await click(page, "Discard it");
  assert.equal(await page.locator("#runs").count(), 0);

  await row(page, "bank").click();
  await click(page, "Kill");
  await sees(page, "dialog", "Kill bank?");
  start("4");
  await sees(page, "#verdict", "The program has started again");
  await sees(page, "#actor h2", "bank");
  assert.equal(await page.locator("dialog[open], .controls").count(), 0);

  // The new run has ended before the page has seen a frame of it.
  await address(page, /run=3&actor=4$/);
  await page.route(/api/, (route) => route.abort());
  await follow(page, "Show the new run");
  await sees(page, "#verdict", "No connection");
  await sees(page, "#runs", /trouble 3.*Show the earlier run/);
  await page.goBack();
  await sees(page, "#actor h2", "bank");
  await sees(page, "header button", "Save");
});

browserTest(
  "reader of events or of a key stays with the run, and healthy runs leave the one with trouble",
  async (stage) => {
    const answers = { "store/causes": { causes: [], is_truncated: false } };
    /** @param {string} instance @param {Live} live */
    function start(instance, live = healthyNews()) {
      const events = [crash(1, { level: "info", text: `event of ${instance}`, has_backtrace: false })];
      const info = { ...live.info, instance, system: `run ${instance}` };
      answers.live = { ...live, info, events, stores: [{ store: 0, kinds: [] }] };
    }
    start("1", withProblems(healthyNews(), problem({ text: "trouble 1" })));
    const page = await openMock(stage, answers, { path: "/#tab=Events" });
    await sees(page, ".event", "event of 1");
    start("2");
    await sees(page, "#verdict", "The program has started again");
    await sees(page, ".event", "event of 1");
    await follow(page, "Show the new run");
    await sees(page, ".event", "event of 2");

    await press(page, "0");
    await follow(page, "Failed work");
    await sees(page, "#lookup");
    start("3");
    await sees(page, "#verdict", "The program has started again");
    await sees(page, "#lookup");
    await follow(page, "Show the new run");
    await sees(page, "#verdict", "All well");
    start("4");
    await sees(page, "h1", "run 4");
    await follow(page, "Show the earlier run");
    await sees(page, ".problem", "trouble 1");
  },
);

browserTest("state and frames stay when the program has gone, or wants another token", async (stage) => {
  const detail = { watched_since: null };
  const state = { status: "shown", text: "charged: 31", cut: false };
  const answers = { live: healthyNews(), "actors/4": detail, "actors/4/state": state };
  const page = await openMock(stage, answers);
  await row(page, "bank").click();
  await sees(page, "#actor pre", "charged: 31");
  await press(page, "f");
  // The chosen frame leaves the program's history.
  const points = answers.live.points.slice(0, 2).map((point, index) => ({ ...point, n: 400 + index, at: 399 + index }));
  const later = { ...answers.live, n: 401, oldest: 400, points, frame: { ...answers.live.frame, n: 401, at: 400 } };
  await page.route(/since=31/, (route) => route.fulfill({ json: later }));
  await page.route(/since=401/, (route) => route.fulfill({ json: { ...later, points: [] } }));
  await page.locator("#strip[aria-valuemax='401']").waitFor();
  await page.route(/api/, (route) => route.abort());
  await sees(page, ".notice", /2 moments and 0 events.*100,000 rows.*3,000 events/);
  for (const each of [(await stage.saveAndOpen(page)).copy, page]) {
    await each.locator("#strip").press(".");
    assert.equal(await frameNumber(each), 401);
    await each.locator("#strip").press(",");
    assert.equal(await frameNumber(each), 31);
  }
  await click(page, "To the end");
  await sees(page, "[aria-label=State]", /as last read.*charged: 31/);
  await page.route(/api/, (route) => route.fulfill({ status: 401, json: { error: "token" } }));
  await sees(page, "#token");
  assert.equal(await frameNumber(page), 401);
  await sees(page, "#actor pre", "charged: 31");
});

browserTest("suspended program is not live, and Save and the strip use what the tab has", async (stage) => {
  const { url, signal } = await stage.run("demo", ["--interval", "250"]);
  await until(async () => (await (await fetch(new URL("api/live", url))).json()).n > 3);
  const page = await stage.open(url);
  await sees(page, ".mode.live");
  signal("SIGSTOP");
  // The request to save would time out only after the patience of this test.
  const isSilent = () => passTime(page, 5).then(() => page.locator(".mode:disabled").count());
  const [{ copy }] = await Promise.all([
    stage.saveAndOpen(page),
    page.waitForRequest(/api\/save/).then(() => until(isSilent)),
  ]);
  await sees(copy, ".axis", "lacks the pale moments");
  await sees(page, ".mode", "Last moment");
  await sees(page, ".axis", "lacks the pale moments");
  const first = Number(await page.locator("#strip").getAttribute("aria-valuemin"));
  await page.locator("#strip").press("Home");
  assert.ok(first > 3);
  assert.equal(await frameNumber(page), first);
  await page.evaluate(() => void (location.hash = "frame=2"));
  await sees(page, ".empty", "no copy of this moment");
  signal("SIGCONT");
  assert.equal(await frameNumber(page), 2);
  await click(page, "Back to live");
  await sees(page, ".mode.live");
});

browserTest("program is silent before its request has failed", async (stage) => {
  const page = await openMock(stage, { live: healthyNews() });
  await sees(page, ".mode.live");
  // A request that began earlier could still bring news.
  await page.evaluate(() => {
    const { promise, resolve } = Promise.withResolvers();
    window.fetch = (url) => new Promise(() => url.pathname === "/api/live" && resolve());
    return promise;
  });
  await passTime(page, 5);
  await sees(page, "#verdict.unknown", "No news for");
  await sees(page, ".notice", "suspended");
  await sees(page, ".mode", "Last moment");
});

browserTest("dead tree leads to the crashed child, its crash and its backtrace", async (stage) => {
  const { page } = await openTrouble(stage, "dead-tree");
  const card = page.locator(".problem", { hasText: "the whole tree has stopped" });
  await click(card, "Inspect");
  await sees(page, "#actor h2", "cache");
  await sees(page, "#actor .event", "the cache is corrupt");
  await click(card, "Backtrace");
  await sees(page, "dialog pre", BACKTRACE);
});

browserTest(
  "cited crash outlasts the limits of events and backtraces, and a failed backtrace holds up no other",
  async (stage) => {
    const live = withProblems(
      healthyNews(),
      problem({ who: ref(9, "cache"), text: "a dead tree", event: 1, since: 2 }),
    );
    live.oldest = 10;
    live.events = Array.from({ length: 3100 }, (_, index) => crash(index + 1));
    Object.assign(live.events[0], { frame: 3, actor: ref(9, "cache") });
    const wholes = live.events.map((event) => [`events/${event.n}`, { ...event, backtrace: `0: shop::f${event.n}` }]);
    const { "events/3100": newest, ...others } = Object.fromEntries(wholes);
    const answers = { live, ...others };
    const page = await openMock(stage, answers, { status: 500 });
    await click(page, "Inspect");
    await sees(page, "#actor", /does not run.*a dead tree.*crash 1$/);
    await click(page, "Backtrace");
    await sees(page, "dialog pre", /shop::f1$/);
    assert.equal(await page.locator("[title='Go to this moment'], dialog button:text('Go to')").count(), 0);
    await press(page, "Escape");
    await page.evaluate(() => void (location.hash = "event=3037"));
    await sees(page, "dialog pre", "shop::f3037");
    await page.evaluate(() => void (location.hash = "event=3036"));
    await sees(page, "dialog pre", "shop::f3036");

    // The newest backtrace was the first request, and has failed.
    const requests = [];
    page.on("request", (request) => request.url().endsWith("events/3100") && requests.push(request));
    await page.evaluate(() => void (location.hash = "event=3100"));
    await sees(page, "dialog", /could not be loaded.*status 500/);
    await page.waitForResponse(/api\/live/);
    assert.equal(requests.length, 0);
    answers["events/3100"] = newest;
    await passTime(page, 15);
    await sees(page, "dialog pre", "shop::f3100");
    await press(page, "Escape");

    // Backtrace 3036 was beyond the limit, and was dropped before the last request.
    const { file } = await stage.saveAndOpen(page);
    const saved = JSON.parse(/id="zctor-saved">(.*?)<\//.exec(await readFile(file, "utf8"))[1]);
    assert.equal(saved.live.events.length, 3001);
    assert.deepEqual(
      Object.keys(saved.backtraces).filter((n) => n <= 3037),
      ["1", "3037"],
    );
  },
);

browserTest("refusals lead to the actor that has stopped, and say so", async (stage) => {
  const { page } = await openTrouble(stage, "refusals");
  const card = page.locator(".problem", { hasText: "Cache refuses requests" });
  await click(card, "Inspect");
  await sees(page, "#actor", /cache.*stopped, and its supervisor has not restarted it/);
  await click(card, "Event");
  await sees(page, "dialog", "has not restarted it");
});

browserTest("paused actor among a thousand is the one problem of its callers", async (stage) => {
  const { page, command } = await stage.demo();
  command("crowd 1000");
  command("greet visitor-7");
  await row(page, "visitor-7").click();
  await click(page, "Pause");
  await click(page, "Close");
  const card = page.locator(".problem", { hasText: /visitor-7 is paused.*time out/ });
  await click(card, "Inspect");
  await sees(page, "#actor .state", "paused");
  assert.equal(await page.locator(".problem", { hasText: "Visitor is too slow" }).count(), 0);
});

browserTest("problem without an actor leads to its kind or its panel", async (stage) => {
  const leak = problem({ check: "growth", protocol: "Bank", text: "memory grows while Bank handles messages" });
  const live = withProblems(healthyNews(), leak, problem({ check: "certificates", text: "a certificate expires" }));
  const rows = [{ severity: "warning", cells: ["b"] }];
  live.frame.panels = [{ title: "Certificates", columns: ["Node"], rows, left_out: 0 }];
  const page = await openMock(stage, { live });
  await click(page, "Actors by kind");
  await sees(page, "footer", "1 kind of actor");
  await click(page, "Panels");
  await sees(page, "[aria-label=Certificates] td", "b");
  Object.assign(leak, { protocol: null, text: "memory grows without bound" });
  await click(page.locator(".problem", { hasText: "without bound" }), "Actors by kind");
  await sees(page, "footer", "2 kinds of actors");
});
