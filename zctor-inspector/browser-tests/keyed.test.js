// Keyed actors, which the tree lists only while they have work or a search has found them.

import assert from "node:assert/strict";
import { browserTest } from "./browser-test.js";
import { press, sees } from "./support.js";

browserTest("search finds idle keys of any text and opens them", async (stage) => {
  // The page repeats a search by its clock.
  stage.stopsClock = false;
  const { page, command } = await stage.demo();
  const keys = ["<script>alert(1)</script>", "", "غرفة 7", "long".repeat(5000)];
  for (const key of keys) command(`cart ${key}`);
  command("carts 1000");
  await sees(page, "footer", "1,004 keys not listed");
  const names = {
    "<script>": 'Cart["<script>alert(1)</script>"]',
    '[""]': 'Cart[""]',
    غرفة: 'Cart["غرفة 7"]',
    longlong: /^Cart\["(long)+lo…$/,
    "customer-777": 'Cart["customer-777"]',
  };
  for (const [query, name] of Object.entries(names)) {
    await page.locator("#search").fill(query);
    await sees(page, "[role=treeitem] .name", name);
    await press(page, "Enter");
    await sees(page, "#actor h2", name);
    await sees(page, "#actor pre", "items: 1");
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  }
  await page.locator("#search").fill("customer");
  await sees(page, "footer", "980 more keys match");
});
