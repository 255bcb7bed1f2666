// What an event of the host wakes runs within that event, in Chromium. `src/events.rs` has the page's actors.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import process from "node:process";
import { after, before, test } from "node:test";
import { launch, until } from "../../zctor-inspector/browser-tests/support.js";

const WAYS = ["wasm-bindgen-futures", "a handler"];
const LOADS = [
  "a busy actor",
  "two actors that wake each other",
  "a loop over resolved promises",
  "a long computation",
  "a loop of asks from outside",
  "a loop of spawns from outside",
];
/** The requests of a transaction before its last write, as the number of writes. */
const [READ, WRITE] = [0, 1];
/** Milliseconds for each event. That is longer than a slice, so no test passes only on a fast machine. */
const SLOW = 6;
const ROUNDS = Number(process.env.ZCTOR_ROUNDS ?? 5);

const FILES = {
  "/events.js": new URL("events.page.mjs", import.meta.url),
  "/pkg/browser_tests.js": `${process.env.ZCTOR_PAGES}/events/browser_tests.js`,
  "/pkg/browser_tests_bg.wasm": `${process.env.ZCTOR_PAGES}/events/browser_tests_bg.wasm`,
};
const PAGE = `<!doctype html><button onclick="this.textContent++">0</button>`;

const server = createServer(async ({ url }, response) => {
  const type = { js: "text/javascript", wasm: "application/wasm" }[url.split(".").at(-1)] ?? "text/html";
  response.writeHead(200, { "content-type": type }).end(url in FILES ? await readFile(FILES[url]) : PAGE);
});
let browser, origin;
before(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  origin = `http://127.0.0.1:${server.address().port}`;
  browser = await launch();
});
after(() => (server.close(), browser.close()));

async function openTab(t) {
  const tab = await browser.newPage();
  t.after(() => tab.close());
  tab.setDefaultTimeout(90_000);
  tab.on("pageerror", (error) => assert.fail(error));
  await tab.goto(origin);
  return tab;
}

async function start(host, load) {
  await until(() => host.evaluate(() => "page" in globalThis));
  if (load) {
    await host.evaluate((load) => globalThis.page.load(load), load);
    // A load uses up the event that starts it, and is a backlog from then on.
    await until(() => host.evaluate(() => globalThis.worked > 50));
  }
  return host;
}

async function open(t, load) {
  const tab = await openTab(t);
  await tab.addScriptTag({ url: "/events.js", type: "module" });
  return start(tab, load);
}

async function openWorker(t, load) {
  const tab = await openTab(t);
  const create = () => void (globalThis.worker = new Worker("/events.js", { type: "module" }));
  const [worker] = await Promise.all([tab.waitForEvent("worker"), tab.evaluate(create)]);
  return start(worker, load);
}

async function commits(t, host, ways, writes, delay = SLOW) {
  for (const way of ways) {
    await t.test(`${way}, ${writes ? `${writes + 1} writes` : "a read and a write"}`, async () => {
      const run = async ([way, writes, delay, rounds]) => {
        const errors = [];
        globalThis.delay = delay;
        for (let round = 0; round < rounds; round++) {
          await new Promise((resolve) => setTimeout(resolve, 10));
          await globalThis.page.transact(way, writes).catch((error) => errors.push(error.name));
        }
        return errors;
      };
      const errors = await host.evaluate(run, [way, writes, delay, ROUNDS]);
      assert.equal(errors.length, 0, `${errors.length} of ${ROUNDS} failed: ${errors[0]}`);
    });
  }
}

async function keeps(t, load, leave, length) {
  for (const way of WAYS) {
    await t.test(`${way}, ${leave}, a chain of ${length}`, async (t) => {
      const tab = await open(t, load);
      const listen = ([way, length, delay]) => {
        addEventListener("pagehide", () => (globalThis.spin(delay), globalThis.page.keep(way, "draft", length)));
      };
      await tab.evaluate(listen, [way, length, SLOW]);
      await (leave === "a reload" ? tab.reload() : tab.goto(`${origin}/other`));
      await until(() => tab.evaluate(() => localStorage.getItem("draft")));
    });
  }
}

test("a transaction commits after a pause", async (t) => {
  const tab = await open(t);
  await commits(t, tab, WAYS, READ);
  await commits(t, tab, WAYS, WRITE);
});

test("a transaction commits after many events in a row", async (t) => {
  await commits(t, await open(t), WAYS, 100, 1);
});

test("a tell at pagehide is handled", async (t) => {
  await keeps(t, null, "a reload", 1);
  await keeps(t, null, "a link", 10);
});

for (const load of LOADS) {
  test(`beside ${load}`, async (t) => {
    const tab = await open(t, load);
    await t.test("the page renders and takes input, and the work continues", async () => {
      await tab.click("button");
      assert.equal(await tab.textContent("button"), "1");
      const worked = await tab.evaluate(() =>
        new Promise((resolve) => requestAnimationFrame(resolve)).then(() => globalThis.worked),
      );
      await until(() => tab.evaluate((worked) => globalThis.worked > worked + 50, worked));
    });
    await commits(t, tab, WAYS, READ);
    await commits(t, tab, WAYS, WRITE);
    await tab.close();
    await keeps(t, load, "a reload", 3);
  });
}

for (const load of ["a loop over resolved promises", "a loop of asks from outside"]) {
  test(`in a web worker, beside ${load}`, async (t) => {
    await commits(t, await openWorker(t, load), WAYS, WRITE);
  });
}

test("a page's polyfill of setImmediate runs no slice", async (t) => {
  const tab = await openTab(t);
  await tab.evaluate(() => void (globalThis.setImmediate = () => 1));
  await tab.addScriptTag({ url: "/events.js", type: "module" });
  await start(tab, "a busy actor");
});

test("spawn_local commits where the rule ends", async (t) => {
  const way = ["spawn_local in a handler"];
  await t.test("in a web worker, after many events in a row", async (t) =>
    commits(t, await openWorker(t), way, 100, 1),
  );
  await t.test("while the store waits for a slice", async (t) => {
    await commits(t, await open(t, "a busy actor and a timer of the store"), way, WRITE);
  });
});
