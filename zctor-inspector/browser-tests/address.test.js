// The address names the view: for a link, a reload, Back and a saved file.

import assert from "node:assert/strict";
import { browserTest } from "./browser-test.js";
import { crash, healthyNews, openMock } from "./mock.js";
import { nginx } from "./nginx.js";
import { address, click, frameNumber, frames, press, row, sees, until } from "./support.js";

/** @import { Page } from "playwright-core" */

/** @param {Page} page @param {string} fragment */
const go = (page, fragment) => page.evaluate((text) => void (location.hash = text), fragment);

browserTest("link, reload, Back and saved file show the same view, behind nginx with a prefix", async (stage) => {
  const { url } = await stage.run("demo", []);
  const origin = await nginx(stage, `location /ops/inspector/ { proxy_pass ${new URL(url).origin}/; }`);
  const page = await stage.open(`${origin}/ops/inspector/`);
  await frames(page, 2);
  await page.locator("#strip").press("Home");
  await address(page, /frame=1$/);
  await press(page, ".");
  await address(page, /frame=2$/);
  await row(page, "bank").click();
  await address(page, /actor=/);
  await page.getByRole("tab", { name: "Kinds" }).click();
  await page.locator("#search").pressSequentially("Ban");
  await click(page, "Spawned");
  const link = await address(page, /^#tab=Kinds&search=Ban&sort.Kinds=Spawned&run=[\w-]+&frame=2&actor=\d+$/);
  assert.ok(link.startsWith(`${origin}/ops/inspector/#`));

  const { copy } = await stage.saveAndOpen(page);
  await page.reload();
  for (const each of [page, await stage.open(link), copy]) {
    await sees(each, "#actor h2", "bank");
    await sees(each, "footer", "1 kind of actor");
    await sees(each, ".kinds [aria-pressed=true]", "Spawned");
    assert.equal(await frameNumber(each), 2);
    const time = await each.locator(".moment time").innerText();
    assert.match(await each.title(), new RegExp(`^market · at ${time} · `));
  }

  // Typing, sorting and the move from one frame to the next were no steps.
  await page.goBack();
  await sees(page, "#tab-Tree[aria-selected=true]");
  await sees(page, "#actor h2", "bank");
  await page.goBack();
  await sees(page, "#lists");
  assert.equal(await frameNumber(page), 2);
  await page.goBack();
  await sees(page, ".mode.live");
  await page.goForward();
  await until(async () => (await frameNumber(page)) === 2);
});

browserTest("moment that is gone says so, and no other moment is shown in its place", async (stage) => {
  const live = { ...healthyNews(), oldest: 10 };
  const old = { ...live.frame, n: 11, at: 10, left_out: 4996 };
  // Frame 12 is from a run that has started since the last news.
  const answers = { live, "frames/11": old, "frames/12": { ...live.frame, n: 12, at: 3 } };
  const page = await openMock(stage, answers, { path: "/#run=1&frame=9" });
  const reasons = {
    "run=1&frame=9": "no longer keeps",
    "run=0&frame=11": "another run",
    "run=1&frame=12": "no longer keeps",
    "run=0&actor=4": "another run",
    "run=1&frame=13": "no longer keeps",
    "run=%3Cimg%3E": "another run",
    "frame=%3Cimg%3E": "no longer keeps",
  };
  for (const [fragment, reason] of Object.entries(reasons)) {
    await go(page, fragment);
    await sees(page, ".empty", reason);
    await sees(page, "#verdict.unknown", "This moment is not available");
    assert.equal(await page.locator("#strip, #tabs, #actor, img").count(), 0);
    assert.ok(page.url().endsWith(fragment));
  }
  await page.waitForResponse(/api\/live/);
  assert.equal(await page.locator("#strip").count(), 0);
  await click(page, "Show the present");
  await sees(page, ".mode.live");
  await address(page, /^$/);

  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route(/frames\/11/, (route) => released.then(() => route.continue()));
  await Promise.all([page.waitForRequest(/frames\/11/), go(page, "run=1&frame=11&actor=777")]);
  assert.equal(await page.locator("#strip").count(), 0);
  release();
  assert.equal(await frameNumber(page), 11);
  await sees(page, "#actor", /keeps only 4 of this moment's 5,000 actors.*Save/);
});

browserTest("text in the address stays text, and an event in it opens", async (stage) => {
  const markup = "<img src=x onerror=alert(1)>";
  const fields = ["tab", "search", "actor", "event", "sort.Tree", "sort.__proto__"].map((name) => [name, markup]);
  const live = { ...healthyNews(), events: [crash(7)] };
  const answers = { live, "events/7": crash(7, { backtrace: "0: bank::charge" }) };
  const page = await openMock(stage, answers, { path: `/#${new URLSearchParams(fields)}` });
  await sees(page, ".empty", "No actor matches");
  assert.equal(await page.locator("#search").inputValue(), markup);
  assert.equal(await page.locator("img, #actor, dialog[open]").count(), 0);
  await go(page, "run=1&event=7");
  await sees(page, "dialog pre", "bank::charge");
  await page.goBack();
  await page.locator("dialog").waitFor({ state: "hidden" });
});

browserTest("node of 0.1.7 opens with the same tab, and its saved file names it and its cluster", async (stage) => {
  const live = { ...healthyNews(), node: "a" };
  const node = (name, rate) => ({ name, status: "well", text: "All well", left_ago: null, figures: { rate } });
  const nodes = { own: "a", nodes: [node("a", 5), node("b", 70)] };
  const page = await openMock(stage, { live, nodes }, { path: "/#tab=Kinds&search=Bank&run=1&actor=4" });
  await click(page.locator("#nodes"), "Messages/s");
  assert.deepEqual(await page.locator("#nodes a").allInnerTexts(), ["b", "a"]);
  await page.route(/api\/live.*node=b/, (route) => route.fulfill({ json: { ...live, node: "b" } }));
  await page.getByRole("link", { name: "b", exact: true }).click();
  await sees(page, "h1", /^b$/);
  await sees(page, "footer", "1 kind of actor");
  assert.equal(await page.locator("#actor").count(), 0);
  await sees(page, "#nodes");

  const { copy } = await stage.saveAndOpen(page);
  await sees(copy, "h1", /^b$/);
  await sees(copy, "#nodes", /When saved.*70/);
  await sees(copy, ".kinds");
  assert.equal(await copy.locator("#nodes [href]").count(), 0);
});
