// The tree, the search, one actor, the graph and following, by mouse and by keyboard.

import assert from "node:assert/strict";
import { browserTest } from "./browser-test.js";
import { click, frames, press, row, sees, until } from "./support.js";

const names = (page) => page.locator("[role=treeitem] .name").allTextContents();

browserTest("shop under chaos shows its tree, its crashes and the three lists", async (stage) => {
  const page = await stage.open((await stage.run("shop", ["--chaos"])).url);
  await sees(page, "h1", "shop");
  const levels = { ledger: 2, line: 2, desk: 2, "packer[1]": 3, "picker[2]": 3 };
  for (const [name, level] of Object.entries(levels)) {
    await row(page, name)
      .and(page.locator(`[aria-level="${level}"]`))
      .first()
      .waitFor();
  }
  await sees(page, ".of-restarts", /^[1-9]/);
  await sees(page, "[aria-label='Most errors and restarts'] .entry", /[1-9]\d* restart/);
  await sees(page, "[aria-label=Slowest] .entry", /\w+\.\w+.*[mµ ]s$/);
  await sees(page, "[aria-label=Slowest]", "sampled");
  await sees(page, "[aria-label='Most mail']");
  await press(page, "5");
  await sees(page, ".events .event", "the cart is in the ditch");
});

browserTest("killed child goes and comes back", async (stage) => {
  const { page } = await stage.demo();
  const mailer = row(page, "mailer");
  await mailer.click();
  // The restart of a child waits for its supervisor, so the gap lasts until the page has shown it.
  await row(page, "warehouse").click();
  await click(page, "Pause");
  await sees(page, "#actor .state", "paused");
  await mailer.click();
  await click(page, "Kill");
  await click(page.locator("dialog"), "Kill");
  await sees(mailer, ".tag", "restarting");
  await row(page, "warehouse").click();
  await click(page, "Resume");
  await sees(mailer, ".of-restarts", /^1$/);
  await mailer.click();
  await sees(page, "#actor .state", "running");
  await sees(page, "#actor .event", "killed");
});

browserTest("paused actor leads the list of mail, and controls need a confirmation", async (stage) => {
  const { page, command } = await stage.demo();
  await row(page, "mailer").click();
  await click(page, "Pause");
  await click(page, "Close");
  await sees(page, "[aria-label='Most mail'] .entry:first-of-type", "mailer");
  await click(page, "Mail");
  await until(async () => (await names(page))[2] === "mailer");
  await click(page, "↓ Mail");
  await row(page, "gate").click();
  await click(page, "Restart");
  await click(page.locator("dialog"), "Restart");
  await sees(row(page, "gate"), ".of-restarts", /^1$/);

  command("visitor guest");
  await row(page, "guest").click();
  await click(page, "Kill");
  await click(page, "Cancel");
  await frames(page, 2);
  await sees(page, "#actor .state", "running");
  await click(page, "Stop");
  await click(page.locator("dialog"), "Stop");
  await sees(page, "#actor", "does not run");
});

browserTest("keyboard searches, opens an actor, and moves through the tree", async (stage) => {
  const { page } = await stage.demo();
  await press(page, "/", ..."STO");
  await frames(page, 1);
  await press(page, ..."ck");
  assert.deepEqual((await names(page)).slice(1), ["warehouse", "stock"]);
  await press(page, "Enter");
  await sees(page, "#actor pre", /"apples": \d+/);
  await sees(page, "[aria-label='Last messages'] td", "Reserve");
  await sees(page, "[aria-label=Times] td", /\d [nµm]s/);

  await press(page, "Escape", "Escape", "ArrowLeft", "ArrowLeft");
  await sees(page, ".cursor[aria-expanded=false]", "warehouse");
  assert.ok(!(await names(page)).includes("stock"));
  await press(page, "ArrowRight", "ArrowDown", "j", "Enter");
  await sees(page, "#actor h2", "mailer");
  await press(page, "Tab", "Enter");
  await sees(page, "#lists");
  await press(page, "?");
  await sees(page, "dialog", "Move in the tree");
  await press(page, "Escape", "/", ..."zzz");
  await sees(page, ".empty", "No actor matches");
});

browserTest("graph shows rates between protocols, and a pool opens into its actors", async (stage) => {
  const { page } = await stage.demo();
  await press(page, "2");
  for (const message of ["Order", "Sell", "Reserve", "Pay", "Charge", "Pack", "Confirm"]) {
    await sees(page, ".edge-label", new RegExp(`${message}: [1-9].*/s`));
  }
  await press(page, "Tab", "Tab");
  await sees(page, ".node:focus", "pool of 3");
  await press(page, "Enter");
  await until(async () => (await page.locator(".edge", { hasText: "Sell" }).count()) === 3);
  await page.locator(".node.single").first().click();
  await sees(page, "#actor header", "child of tills");
  await click(page, "Close tills");
  assert.equal(await page.locator(".node.single").count(), 0);
});

browserTest("followed order shows each message that it causes, also when saved", async (stage) => {
  const { page } = await stage.demo();
  await press(page, "4");
  await page.getByLabel("Kind of message").selectOption("Gate.Order");
  await click(page, "Follow the next");
  await sees(page, "footer", "Done: 7 messages through 7 actors");
  const steps = ["Order", "Sell", "Reserve", "Pay", "Charge", "Pack", "Confirm"];
  assert.deepEqual(await page.locator(".step code").allTextContents(), steps);
  await sees(page, ".step", /bankCharge.*\d m?s$/);
  const { copy } = await stage.saveAndOpen(page);
  await press(copy, "4");
  assert.deepEqual(await copy.locator(".step code").allTextContents(), steps);
});

browserTest("tree of 10,000 actors has elements only for the rows in view", async (stage) => {
  const { url, command } = await stage.run("demo", []);
  command("crowd 10000");
  const page = await stage.open(url);
  await sees(page, "#figure-actors", "10,013");
  await press(page, "End");
  await sees(page, ".cursor", "visitor-10000");
  await page.locator(".tree").evaluate((tree) => tree.scrollTo(0, tree.scrollHeight / 2));
  await row(page, "visitor-5000").waitFor();
  const before = await names(page);
  await frames(page, 1);
  assert.deepEqual(await names(page), before);
  assert.ok((await page.locator("*").count()) < 1500);
  await page.locator("#search").fill("visitor-777");
  await sees(page, "footer", "11 found");
  await press(page, "Enter");
  await sees(page, "#actor pre", '"visitor-777"');
});

browserTest("phone shows each view within its width, in both themes, and remembers the chosen one", async (stage) => {
  const context = { viewport: { width: 400, height: 800 }, hasTouch: true, colorScheme: "dark" };
  const { page, command } = await stage.demo([], { context });
  const name = "long".repeat(25);
  const fits = async () => assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 400);
  command(`visitor ${name}`);
  await row(page, name).tap();
  command(`faint ${name}`);
  await sees(page, "#actor .event", "fainted");
  await fits();
  await click(page, "Close");
  for (const tab of await page.getByRole("tab").all()) await tab.tap().then(fits);
  const red = () => page.evaluate(() => Number(getComputedStyle(document.body).backgroundColor.match(/\d+/)));
  assert.ok((await red()) < 50);
  await click(page, "Light or dark");
  assert.ok((await red()) > 200);
  await page.reload();
  await sees(page, "#strip");
  assert.ok((await red()) > 200);
});
