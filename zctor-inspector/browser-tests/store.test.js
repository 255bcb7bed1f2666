// The first page of a durable service, one key, and the dead letters, against a mock of the store.
// With ZCTOR_SHOTS, the tests of the layout save their screenshots in that folder.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { browserTest } from "./browser-test.js";
import { healthyNews, openMock, problem, withProblems } from "./mock.js";
import { address, click, press, row, sees, until } from "./support.js";

/** @import { Locator, Page } from "playwright-core" */

const NOW = Date.now();
const ORDER = { kind: "Order", key: "7" };
const ORDER_PATH = "/#enum=Order&key=7";

/** @param {string} title @param {string} columns @param {string[]} rows */
function panel(title, columns, ...rows) {
  const parsed = rows.map((line) => ({ severity: line.includes("7 min") ? "warning" : "ok", cells: line.split("|") }));
  return { title, columns: columns.split("|"), rows: parsed, left_out: 0, first_page: true };
}

/** @param {string} id @param {Partial<StoredMessage>} fields @returns {StoredMessage} */
function message(id, fields) {
  const none = { sender: null, timer: null, due: null, period: null, attempts: 0, error: null, failed_at: null };
  return { id, ...ORDER, variant: id, role: "tell", bytes: 9, json: `{"${id}":{"order":7}}`, ...none, ...fields };
}

function shop() {
  const live = { ...healthyNews(), stores: [{ store: 0, kinds: ["Event", "Order"] }] };
  Object.assign(live.info, { controls: true, show_data: true });
  live.frame.internal_protocols = ["Gateway"];
  live.frame.actors.push({ id: 5, name: "Gateway#5", protocol: "Gateway", state: "running" });
  live.frame.panels = [
    panel(
      "Enums and workers",
      "Name|Type|Per second|Latency (p99)|Failures|Waiting|Oldest|Dead letters|Watches",
      "Payments|worker|31|2.1 s|33 %|200|7 min|3|",
      "Order|enum|1,204|12 ms|0|2|40 ms|0|18",
    ),
    panel("Views that are filling", "Table|Enum|Shards left|Keys written", "orders|Order|12|81,000"),
    panel("Nodes", "Node|Address|Shards|Link", "shop-7d9f8c6b5-x2k4q|10.0.12.7:7400|85|connected"),
    panel(
      "Database",
      "Server|Commit time|Commits per second|Status",
      "postgres://shop@shop.c9akciq32xyz.databases.example.org:5432/shop?schema=zctor|3.1 ms|420|well",
    ),
  ];
  const job = { role: "job", key: "made-up", sender: ORDER, attempts: 4, error: "the connection was reset" };
  const letter = message("Send", { ...job, kind: "Mail", failed_at: NOW - 300_000 });
  const cause = { ...letter, id: "cause", count: 200, last_failed_at: letter.failed_at, examples: [letter] };
  return {
    live,
    "store/key": {
      ...ORDER,
      owner: "shop-b",
      now: NOW,
      state: { version: 1, bytes: 70, json: '{"card":18446744073709551615,"note":"a\\",{b}: c","seats":[]}' },
      timers: [message("Remind", { role: "timer", timer: "daily", due: NOW + 600_000, period: 86_400_000 })],
      tells: [message("Held", { role: "outcome" })],
      asks: [message("Hold", { role: "ask", kind: "Event", key: "a&b #1", sender: ORDER })],
      jobs: [message("Charge", { ...job, kind: "Payments", due: NOW + 8000 })],
      dead_letters: [letter],
      is_truncated: false,
    },
    "store/causes": { causes: [cause], is_truncated: false },
    "store/retry": { done: false },
    "store/discard": { done: true },
    "store/retry-cause": { retried: 200 },
    "store/acknowledge-loss": { done: true },
  };
}

/** @param {Page} page @returns {string[]} the requests to the store from now on */
function requestsOf(page) {
  const requests = [];
  page.on("request", (request) => {
    const path = request.url().split("/api/store/")[1];
    if (path) requests.push(`${request.method()} ${path}`);
  });
  return requests;
}

/** @param {Page} page @param {string} name */
async function assertFits(page, name) {
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    if (process.env.ZCTOR_SHOTS)
      await page.screenshot({ path: `${process.env.ZCTOR_SHOTS}/${name}-${width}.png`, fullPage: true });
    const boxes = page.locator("html, #tabs, #view, #view section");
    assert.ok(
      await boxes.evaluateAll((all) => all.every((box) => box.scrollWidth <= box.clientWidth)),
      `${name} at ${width}`,
    );
  }
}

/** @param {Locator} part @param {string} button @param {string} consequence @param {string} answer */
async function confirm(part, button, consequence, answer) {
  await click(part, button);
  await sees(part.page(), "dialog", consequence);
  await click(part.page().locator("dialog"), answer);
}

browserTest("service with a store opens on its tables, and hides its gateway while that is well", async (stage) => {
  const answers = shop();
  const page = await openMock(stage, answers);
  await sees(page, ".parts tr.warning", "Payments");
  assert.deepEqual(
    await page.locator(".parts h2").allInnerTexts(),
    answers.live.frame.panels.map(({ title }) => title),
  );
  await assertFits(page, "service");
  await page.getByRole("searchbox").fill("gate");
  await row(page, "Gateway#5").waitFor();
  await press(page, "Escape");
  await row(page, "bank").waitFor();
  assert.equal(await row(page, "Gateway#5").count(), 0);
  answers.live.frame.actors[4].trouble = "cause";
  await row(page, "Gateway#5").waitFor();
  await press(page, "0");
  await sees(page, ".parts", "Database");
});

browserTest("typed key is read once, keeps its numbers, links to others and is not saved", async (stage) => {
  const page = await openMock(stage, shop());
  const requests = requestsOf(page);
  await page.getByLabel("Enum", { exact: true }).selectOption("Order");
  await page.getByPlaceholder("Key").fill("7");
  await press(page, "Enter");
  const state = '{\n  "card": 18446744073709551615,\n  "note": "a\\",{b}: c",\n  "seats": []\n}';
  assert.equal(await page.locator("[aria-label=State] pre").innerText(), state);
  await sees(page, "[aria-label=Jobs]", /4 attempts · next due in 8 s.*the connection was reset/);
  assert.ok(page.url().endsWith(ORDER_PATH));
  await assertFits(page, "key");
  await page.waitForResponse(/api\/live/);
  const { file, copy } = await stage.saveAndOpen(page);
  await sees(copy, ".parts", "Payments");
  assert.ok(!(await readFile(file, "utf8")).includes("18446744073709551615"));
  await page.getByRole("link", { name: 'Event["a&b #1"]' }).click();
  await until(() => requests.length > 1);
  assert.deepEqual(requests, ["GET key?store=0&kind=Order&key=7", "GET key?store=0&kind=Event&key=a%26b+%231"]);
  await page.goBack();
  await sees(page, "#lookup h2", "Order[7]");
});

browserTest("action is sent only after its consequence is confirmed", async (stage) => {
  const answers = shop();
  answers.live.stores.unshift({ store: 3, kinds: ["Other"] });
  withProblems(answers.live, problem({ check: "store_history", text: "acknowledged commits may have been lost" }));
  const page = await openMock(stage, answers, { path: ORDER_PATH });
  await sees(page, "#lookup", "Owned by shop-b");
  const requests = requestsOf(page);
  assert.equal(await page.getByLabel("Waiting messages").getByRole("button").count(), 0);
  await confirm(page.getByLabel("Timers"), "Discard", "ends the periodic timer", "Cancel");
  answers["store/key"].asks = [];
  await confirm(page.getByLabel("Open asks"), "Discard", "GaveUp", "Discard");
  await sees(page, "[aria-label='Open asks']", "none");
  await confirm(page.getByLabel("Jobs"), "Retry now", "runs again", "Retry");
  await sees(page, ".toast", "gone already");
  await page.getByRole("link", { name: "Failed work" }).click();
  await page.getByText("Show 1 of 200").click();
  await assertFits(page, "causes");
  await confirm(page.locator("#lookup"), "Retry all", "200 dead letters of Mail.Send", "Retry all");
  await sees(page, ".toast", "Retrying 200");
  await confirm(page.locator("#problems"), "I have seen this", "No commit is restored", "End the report");
  await sees(page, ".toast", "ends on all nodes");
  assert.deepEqual(
    requests.filter((line) => line.startsWith("POST")),
    [
      "POST discard?store=0&id=Hold",
      "POST retry?store=0&id=Charge",
      "POST retry-cause?store=0&id=cause",
      "POST acknowledge-loss?store=3",
      "POST acknowledge-loss?store=0",
    ],
  );
});

browserTest("failing jobs are listed by cause as text, and retried together", async (stage) => {
  const answers = shop();
  const [job] = answers["store/key"].jobs;
  const error = "<img src=x>\u202e";
  const cause = { ...job, id: "jobs-1", error, count: 46, last_failed_at: NOW - 60_000, examples: [job] };
  answers["store/causes"].failing_jobs = { causes: [cause], is_truncated: false };
  answers["store/retry-cause"].retried = 46;
  const page = await openMock(stage, answers, { path: "/#dead-letters" });
  await sees(page, "[aria-label='Failing jobs']", "<img src=x>\\u202e");
  await assertFits(page, "failing");
  const requests = requestsOf(page);
  await confirm(page.locator("#lookup"), "Retry all now", "46 failing jobs of Payments.Charge", "Retry all now");
  await sees(page, ".toast", "Retrying 46 failing jobs");
  assert.equal(requests[0], "POST retry-cause?store=0&id=jobs-1");
});

browserTest("key without data, controls or database says what is missing", async (stage) => {
  const answers = shop();
  Object.assign(answers.live.info, { controls: false, show_data: false });
  answers["store/key"].state.json = null;
  const page = await openMock(stage, answers, { path: "/#enum=Order&key=" });
  await sees(page, "#lookup", /Hidden.*show_data\(true\).*controls\(true\)/s);
  assert.equal(await page.locator(".stored button").count(), 0);
  await page.route(/api\/store/, (route) => route.fulfill({ status: 503, json: { text: "the database is away" } }));
  await click(page, "Refresh");
  await sees(page, "[role=alert]", "the database is away");
  await sees(page, "#lookup", /Owned by shop-b · Read at.*Hidden/s);
});

browserTest("markup, controls and huge strings of a key stay text", async (stage) => {
  const answers = shop();
  const odd = "<img src=x>\u202e\u0007שלום";
  const json = JSON.stringify([odd, "x".repeat(50_000), "the end"]);
  const sender = { kind: "Event", key: odd + "k".repeat(450) };
  answers["store/key"].tells = [message(odd, { json, sender, timer: odd, error: odd + "e".repeat(50_000) })];
  const page = await openMock(stage, answers, { path: ORDER_PATH });
  const text = await page.getByLabel("Waiting messages").innerText();
  assert.equal(text.split("<img src=x>\\u202e\\u0007שלום").length - 1, 5);
  assert.ok(text.length < 10_000);
  await assertFits(page, "odd");
  await page.getByRole("button", { name: "Show all" }).click();
  await page.waitForResponse(/api\/live/);
  await sees(page, "pre", "the end");
});

browserTest("key in the detail of a problem links to its view", async (stage) => {
  const answers = shop();
  withProblems(answers.live, problem({ text: "a job fails", detail: 'packer[1] fails for Order[7] and Event["a b"]' }));
  const page = await openMock(stage, answers);
  await page.getByRole("link", { name: "Event" }).click();
  await sees(page, "#lookup h2", 'Event["a b"]');
  assert.deepEqual(await page.locator("#problems a").allInnerTexts(), ["Order[7]", 'Event["a b"]']);
});

browserTest("problem of a store leads to its failed work, and the address follows the tabs", async (stage) => {
  const answers = shop();
  const found = ["store_dead_letters", "store_writes"].map((check) => problem({ check, text: check }));
  withProblems(answers.live, ...found);
  const page = await openMock(stage, answers, { path: "/#tab=Tree" });
  await row(page, "bank").waitFor();
  await click(page, "Service");
  await sees(page, ".parts", "Database");
  await address(page, /^$/);
  await click(page, "Failed work");
  await sees(page, "#lookup", "200 dead letters");
  await page.getByRole("tab", { name: "Kinds" }).click();
  await address(page, /^#tab=Kinds$/);
  await page.goBack();
  await sees(page, "#lookup", "200 dead letters");
  await page.goBack();
  await sees(page, ".parts", "Database");
});

browserTest(
  "store that opens late leaves the view, and its links keep the frame, the actor and the sort",
  async (stage) => {
    const answers = shop();
    withProblems(answers.live, problem({ check: "store_dead_letters", text: "dead letters", detail: "of Order[7]" }));
    const { live } = answers;
    answers.live = healthyNews();
    const page = await openMock(stage, answers);
    const linked = await stage.open(new URL(ORDER_PATH, page.url()).href, page.context());
    await row(linked, "bank").waitFor();
    await page.locator("#verdict").click();
    answers.live = live;
    await sees(linked, "#lookup h2", "Order[7]");
    await linked.close();
    await address(page, /^#tab=Tree$/);
    await sees(page, "dialog", "Checks");

    const view = "sort.Nodes=Shards&run=1&frame=31&actor=4";
    await page.evaluate((text) => void (location.hash = text), view);
    for (const [role, name, place] of [
      ["button", "Failed work", "dead-letters&"],
      ["link", "Order[7]", "enum=Order&key=7&"],
      ["link", 'Event["a&b #1"]', "enum=Event&key=[^&]+&"],
      ["link", "Failed work", "dead-letters&"],
      ["link", "Overview", ""],
    ]) {
      await sees(page, "#actor h2", "bank");
      await page.getByRole(role, { name }).first().click();
      await address(page, new RegExp(`^#${place}tab=Service&${view}$`));
    }
  },
);
