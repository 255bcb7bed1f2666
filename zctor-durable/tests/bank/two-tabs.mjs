// @ts-check
// Buys seats in two tabs, and kills the event's owner meanwhile. `tickets.rs` starts the nodes, and compares the
// output with the database: the number of orders, and then the seats that each tab shows.

import assert from "node:assert/strict";
import process from "node:process";
import { click, launch, sees, Stage } from "../../../zctor-inspector/browser-tests/support.js";

/** @import { Page } from "../../../zctor-inspector/browser-tests/node_modules/playwright-core" */

const CUSTOMER = "<b>ann</b>&seats=9@example.org";
const [owner, ...urls] = process.argv.slice(2);
let [orders, sold] = [0, 0];

/**
 * Orders until an order is paid, because the provider declines some cards.
 * @param {Page} tab
 */
async function buy(tab) {
  await tab.getByLabel("E-mail address").fill(CUSTOMER);
  await click(tab, "Buy");
  orders += 1;
  const line = await tab.locator("li:last-child", { hasNotText: "…" }).innerText();
  if (line.endsWith("Declined")) return buy(tab);
  assert.equal(line, `2 for ${CUSTOMER}: Paid`);
  sold += 2;
}

const browser = await launch();
try {
  const stage = new Stage(browser);
  const context = await stage.context();
  let streams = 0;
  context.on("request", (/** @type {{ url(): string }} */ request) => (streams += +request.url().endsWith("/live")));
  /** @type {Page[]} */
  const tabs = await Promise.all(urls.map((url) => stage.open(url, context)));
  const allAreCurrent = () => Promise.all(tabs.map((tab) => sees(tab, "#seats", ` 0 held, ${sold} sold`)));
  await allAreCurrent();
  await buy(tabs[0]);
  await allAreCurrent();

  const buying = buy(tabs[1]);
  await sees(tabs[1], "li", CUSTOMER);
  process.kill(Number(owner), "SIGKILL");
  await Promise.all([buying, buy(tabs[0])]);
  await allAreCurrent();
  assert.equal(streams, tabs.length, "a stream has ended, and the browser has opened another");

  console.log(String(orders));
  for (const tab of tabs) console.log(await tab.locator("#seats").innerText());
  if (process.env.ZCTOR_SCREENSHOT) await tabs[0].screenshot({ path: process.env.ZCTOR_SCREENSHOT });
  await stage.close();
} finally {
  await browser.close();
}
