// @ts-check
// Looks up an order whose charge fails, discards the charge, and retries the refund, each on another node.
// `tickets/inspector_page.rs` starts the nodes, and passes the URLs of each one's shop and inspector.

import assert from "node:assert/strict";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { click, launch, sees, Stage, until } from "../../../zctor-inspector/browser-tests/support.js";

/** @import { Page } from "../../../zctor-inspector/browser-tests/node_modules/playwright-core" */

const [shops, inspectors] = [0, 1].map((rest) => process.argv.slice(2).filter((_, index) => index % 2 === rest));
const SHOTS = process.env.ZCTOR_SHOTS;

/** @param {number} node @param {string} path @returns {Promise<string>} */
async function post(node, path) {
  const response = await fetch(shops[node % shops.length] + path, { method: "POST" });
  const text = await response.text();
  // On a slow machine a call may time out, and each of these may be repeated.
  if (response.status === 503) return post(node, path);
  assert.ok(response.ok, text);
  return text;
}

/** @param {Page} page @param {string} name */
async function shoot(page, name) {
  for (const width of SHOTS ? [400, 1280] : []) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: `${SHOTS}/${name}-${width}.png`, fullPage: true });
  }
}

/** @param {Page} page */
async function shootUnderLoad(page) {
  for (let event = 10; event < 30; event++) await post(0, `events/${event}/open/100000`);
  let [order, isOpen] = [100, true];
  const customers = Array.from({ length: 30 }, async (_, index) => {
    await sleep(index * 300);
    while (isOpen) await post(index, `orders/${order++}?event=${10 + (order % 20)}&seats=2&customer=c@example.org`);
  });
  await sleep(50_000);
  await shoot(page, "service");
  isOpen = false;
  await Promise.all(customers);
}

/**
 * Reads the key again, and returns the text of one section.
 * @param {Page} page
 * @param {string} section
 */
async function read(page, section) {
  await click(page, "Refresh");
  await sees(page, "#lookup[aria-busy=false]", "");
  return (await page.locator(`#lookup [aria-label='${section}']`).allTextContents()).join();
}

/**
 * Opens an address. The page reads the store only once, and on a slow machine may say that the store is busy.
 * @param {Page} page
 * @param {string} url
 */
async function visit(page, url) {
  await page.goto(url);
  await sees(page, "#lookup[aria-busy=false]", "");
  await until(async () => {
    if ((await page.locator("#lookup-error").count()) === 0) return true;
    await read(page, "State");
  });
}

/** @param {Page} page @param {string} message @param {string} button @param {string} answer */
async function confirm(page, message, button, answer) {
  await click(page.locator(".stored", { hasText: message }).first(), button);
  await click(page.locator("dialog"), answer);
  await sees(page, "#lookup[aria-busy=false]", "");
}

const browser = await launch();
try {
  const stage = new Stage(browser);
  /** @type {Page} */
  const page = await stage.open(inspectors[0], await stage.context());
  await sees(page, "[aria-label='Enums and workers'] tr", /Payments.*worker/);
  await sees(page, ".parts [aria-label=Nodes] tbody tr:nth-child(3)", "");
  await sees(page, "[aria-label=Database]", "127.0.0.1");
  if (SHOTS) await shootUnderLoad(page);

  const checkout = post(0, "orders/7?event=1&seats=2&customer=<b>ann</b>@example.org");
  await page.getByLabel("Enum", { exact: true }).selectOption("Order");
  await page.getByPlaceholder("Key").fill("7");
  await click(page, "Look up");
  await until(async () => /Payments\.Charge.*attempt.*"cents": 9000/s.test(await read(page, "Jobs")));
  await sees(page, "[aria-label=State]", '"customer": "<b>ann</b>@example.org"');
  await sees(page, "[aria-label=Timers]", /Order\.Expire.*expiry/);
  await shoot(page, "key");

  const { hash } = new URL(page.url());
  await visit(page, inspectors[1] + hash);
  await confirm(page, "Payments.Charge", "Discard", "Discard");
  await until(async () => (await read(page, "State")).includes("Cancelled"));
  assert.match(await checkout, /Cancelled|Pending/);

  // Without these retries, the refund would become a dead letter only after seven minutes.
  for (let attempts = 1; attempts < 12; attempts++) {
    await until(async () => {
      // A running job has no "Retry now", and the page shows the attempt's end only after a refresh.
      const failed = Number(/Payments\.Refund\D*(\d+) attempts? · next due/.exec(await read(page, "Jobs"))?.[1]);
      if (failed === attempts) await confirm(page, "Payments.Refund", "Retry now", "Retry");
      // The store refuses a retry while another transaction changes the job.
      if (await page.locator("#lookup-error", { hasText: "try again" }).count()) return false;
      return failed >= attempts || (await read(page, "Dead letters")).includes("Payments.Refund");
    });
  }
  await until(async () => (await read(page, "Dead letters")).includes("Payments.Refund"));

  await visit(page, `${inspectors[2]}#dead-letters`);
  await page.getByText("Show 1 of 1").click();
  await sees(page, ".stored a", "Order[7]");
  await shoot(page, "causes");
  await confirm(page, "Payments.Refund", "Retry all", "Retry all");
  await sees(page, "#lookup", "No dead letters");
  await stage.close();
} catch (error) {
  for (const page of browser.contexts().flatMap((it) => it.pages())) {
    console.error(`${page.url()} shows:\n${await page.locator("body").innerText()}`);
  }
  throw error;
} finally {
  await browser.close();
}
