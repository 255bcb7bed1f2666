// Whole programs, in Chromium and in Node.js. `scripts/check-browser programs` builds them.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import process from "node:process";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { launch, until } from "../../zctor-inspector/browser-tests/support.js";

const PAGES = process.env.ZCTOR_PAGES;
let browser;
before(async () => (browser = await launch()));
after(() => browser.close());

async function startServer(t, address = "127.0.0.1:0") {
  const server = spawn(process.env.ZCTOR_SERVER, [address, `${PAGES}/clicks`], { stdio: ["ignore", "pipe", 2] });
  t.after(() => server.kill());
  const [line] = await once(createInterface(server.stdout), "line");
  return { server, url: new URL(line.replace("listening on ", "")) };
}

async function openTab(t, url) {
  const tab = await browser.newPage();
  t.after(() => tab.close());
  const reports = [];
  tab.on("console", (message) => reports.push(message.text()));
  tab.on("pageerror", (error) => assert.fail(error));
  await tab.goto(String(url));
  const shows = (id, text) => until(async () => (await tab.textContent(`#${id}`)) === text);
  return { tab, reports, shows };
}

test("two tabs count their own clicks, and the server counts all", async (t) => {
  const { url } = await startServer(t);
  const [first, second] = [await openTab(t, url), await openTab(t, url)];
  await Promise.all([first.shows("total", "0"), second.shows("total", "0")]);
  await first.tab.click("#button", { clickCount: 3 });
  await second.tab.click("#button");
  await Promise.all([first.shows("yours", "3"), second.shows("yours", "1")]);
  await Promise.all([first.shows("total", "4"), second.shows("total", "4")]);
  assert.deepEqual(first.reports, []);
});

test("a fetch that hangs delays no click", async (t) => {
  const { tab, shows } = await openTab(t, (await startServer(t)).url);
  await shows("total", "0");
  await tab.route("**/clicks", () => {});
  // If each click waited for its timeout of 10 s, they would outlast the patience of `shows`.
  await tab.click("#button", { clickCount: 20 });
  await shows("yours", "20");
});

test("a fetch that hangs is aborted after its timeout", async (t) => {
  const { tab, shows } = await openTab(t, (await startServer(t)).url);
  await shows("total", "0");
  const failures = [];
  tab.on("requestfailed", (request) => failures.push(request.failure().errorText));
  await tab.route("**/clicks", () => {});
  await until(() => failures.includes("net::ERR_ABORTED"));
});

test("the view is restarted until its server is back, and the console says why", async (t) => {
  const { server, url } = await startServer(t);
  const { tab, reports, shows } = await openTab(t, url);
  await shows("total", "0");
  await tab.click("#button");
  await shows("total", "1");
  server.kill();
  await shows("total", "unknown");
  await until(() => reports.some((line) => /zctor: .*View.* crashed .*Failed to fetch/.test(line)));
  await startServer(t, url.host);
  await shows("total", "0");
  await tab.click("#button");
  await Promise.all([shows("yours", "2"), shows("total", "1")]);
});

test("a tab that was frozen continues, without a burst of fetches", async (t) => {
  const { url } = await startServer(t);
  const { tab, shows } = await openTab(t, url);
  await shows("total", "0");
  const session = await tab.context().newCDPSession(tab);
  await session.send("Debugger.enable");
  await Promise.all([once(session, "Debugger.paused"), session.send("Debugger.pause")]);
  await fetch(new URL("/clicks", url), { method: "POST" });
  await sleep(6000);
  const fetches = [];
  tab.on("request", () => fetches.push(Date.now()));
  const resumed = Date.now();
  await session.send("Debugger.resume");
  await shows("total", "1");
  await until(() => fetches.length >= 5);
  // One may have begun before the pause, and the ticks after it keep their second.
  assert.ok(fetches[4] - resumed >= 1900, `${fetches.map((at) => at - resumed)}`);
});

test("the manual's page counts", async (t) => {
  const types = { js: "text/javascript", wasm: "application/wasm", html: "text/html" };
  const server = createServer(async (request, response) => {
    const file = request.url === "/" ? "/counter.html" : request.url.replace("/pkg/", "/counter/");
    const body = await readFile(PAGES + file).catch(() => "");
    response.writeHead(200, { "content-type": types[file.split(".").at(-1)] ?? "text/plain" }).end(body);
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { tab, reports, shows } = await openTab(t, `http://127.0.0.1:${server.address().port}`);
  await shows("count", "0");
  await tab.click("#count", { clickCount: 2 });
  await shows("count", "2");
  assert.deepEqual(reports, []);
});

function runInNode(name) {
  const program = `require(${JSON.stringify(`${PAGES}/browser_tests/browser_tests.js`)}).${name}()`;
  return spawnSync(process.execPath, ["-e", program], { encoding: "utf8", timeout: 600_000 });
}

test("a panic names its actor and handler", () => {
  const { status, stderr } = runInNode("panic_in_a_handler");
  assert.equal(status, 1);
  assert.match(stderr, /^zctor: no actor runs any more.*Parser.*`Parse`.* panicked at src.lib.rs.*\n.*ParseIntError/);
});

test("a panic in background work names its actor", () => {
  const { status, stderr } = runInNode("panic_in_background_work");
  assert.equal(status, 1);
  assert.match(stderr, /^zctor: no actor runs any more.*background work of actor Parser.* panicked at src.lib.rs/);
});

for (const program of ["shut_down_with_a_timer", "finish_before_timeouts"]) {
  test(`Node.js exits after ${program}`, () => {
    const { status, stderr } = runInNode(program);
    assert.deepEqual([status, stderr], [0, ""]);
  });
}
