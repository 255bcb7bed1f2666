// The same figure in each place, and tables that can be sorted.

import assert from "node:assert/strict";
import { browserTest } from "./browser-test.js";
import { healthyNews, openMock } from "./mock.js";
import { click, press, row, sees } from "./support.js";

const CASES = [
  { trouble: "errors", headline: "Db answers", label: "answered with an error" },
  { trouble: "slow", headline: /Db is too slow.*time out/, label: "timed out" },
];

for (const { trouble, headline, label } of CASES) {
  browserTest(`failed requests of \`${trouble}\` add up in the totals, the actor and its messages`, async (stage) => {
    const { url, command } = await stage.troubles();
    command(trouble);
    const page = await stage.open(url);
    await sees(page, ".problem", headline);
    await press(page, "f");
    /** @param {string} selector @returns {Promise<number>} the sum of the counts with this label */
    async function sum(selector) {
      await sees(page, selector, label);
      const text = (await page.locator(selector).allInnerTexts()).join().replaceAll(/(?<=\d),(?=\d)/g, "");
      return text.matchAll(new RegExp(`(\\d+) ${label}`, "g")).reduce((all, [, count]) => all + Number(count), 0);
    }
    await page.locator("#search").fill("db");
    await row(page, "db").click();
    const ofActor = await sum("#actor .facts");
    assert.doesNotMatch(await page.locator("#page").textContent(), /Failed0|Most failures/);
    await press(page, "3");
    const ofAll = await sum(".messages .note");
    await page.locator("#search").fill("Db.");
    assert.equal(await sum(".messages .note"), ofActor);
    await page.locator("#search").fill("");
    const [share, worst] = (await page.locator("#figure-failures .worst").textContent()).split(" of ");
    await sees(page, `.messages tbody:has-text("${worst}") td strong`, new RegExp(`^${share}$`));
    await click(page, "Failed requests");
    await sees(page, ".tally", new RegExp(`^${label}.*\\.${ofAll.toLocaleString("en")}$`));
  });
}

browserTest("search of a link stays on its tab", async (stage) => {
  const live = healthyNews();
  live.frame.lists.slowest = [{ protocol: "Bank", message: "Pay", p99: 0.2 }];
  const page = await openMock(stage, { live });
  await click(page, "Bank.Pay");
  await sees(page, ".messages tbody", "Bank.Pay");
  await page.getByRole("tab", { name: "Tree" }).click();
  await row(page, "alice").waitFor();
});

browserTest("kinds, messages, panels and the tables of a service sort by a column, with its units", async (stage) => {
  const live = healthyNews();
  const [bank, customer] = live.frame.protocols;
  customer.messages = [{ ...bank.messages[0], name: "Buy", handled: 10_000 }];
  const cells = [
    ["b", "900 ms"],
    ["a10", "–"],
    ["a9", "7 min"],
    ["c", "1,204 µs"],
  ];
  const rows = cells.map((each) => ({ severity: "ok", cells: each }));
  const panel = { title: "Queues", columns: ["Name", "Oldest"], rows, left_out: 0 };
  live.frame.panels = [panel, { ...panel, title: "Enums", first_page: true }];
  const page = await openMock(stage, { live });
  const firstCells = async () => (await page.locator("#view td:first-child").allInnerTexts()).join(" ");
  for (const [tab, column, own, inOrder] of [
    ["Service", "Oldest", "b a10 a9 c", "a9 b c a10"],
    ["Panels", "Name", "b a10 a9 c", "a9 a10 b c"],
    ["Kinds", "Msg/s", "Customer Bank", "Bank Customer"],
    ["Messages", "Handled", "Bank.Pay Customer.Buy", "Customer.Buy Bank.Pay"],
  ]) {
    await page.getByRole("tab", { name: tab }).click();
    await click(page, column);
    assert.equal(await firstCells(), inOrder);
    await click(page, `↓ ${column}`);
    assert.equal(await firstCells(), own);
  }
});
