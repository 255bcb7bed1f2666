// Starts Chromium and the example programs.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";

/** The limit of each wait, which only a failing test reaches. */
const PATIENCE_MS = Number(process.env.ZCTOR_PATIENCE_MS ?? 90_000);

export function launch() {
  const names = ["chromium", "chromium-browser", "google-chrome"];
  const onPath = process.env.PATH.split(delimiter).flatMap((folder) => names.map((name) => join(folder, name)));
  const executablePath = process.env.CHROMIUM ?? onPath.find(existsSync);
  assert.ok(executablePath, "Chromium is not on PATH: install it, or name it in CHROMIUM");
  const off = ["gpu", "quic", "background-networking", "component-update", "sync"].map((name) => `--disable-${name}`);
  // Chromium's sandbox does not start for root.
  return chromium.launch({
    executablePath,
    args: [...off, "--no-first-run"],
    chromiumSandbox: process.getuid?.() !== 0,
  });
}

/** Repeats `read` until it returns a truthy value, and returns that. */
export async function until(read) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(50)) {
    const value = await read();
    if (value) return value;
  }
  assert.fail(`never true: ${read}`);
}

/** Waits for a visible element with this text. */
export function sees(page, selector, hasText) {
  return page.locator(selector, { hasText }).first().waitFor();
}

/** Returns the row of an actor in the tree. */
export function row(page, name) {
  return page.locator("[role=treeitem]", { has: page.getByTitle(name, { exact: true }) });
}

export function click(page, name) {
  return page.getByRole("button", { name, exact: true }).click();
}

export async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

/** Waits until the fragment of the address matches, and returns the address. */
export async function address(page, pattern) {
  let url;
  const matches = async () => pattern.test((url = new URL(await page.evaluate(() => location.href))).hash);
  await until(matches).catch(() => assert.match(url.hash, pattern));
  return url.href;
}

/** Returns the number of the frame on the page. */
export async function frameNumber(page) {
  return Number(await page.locator("#strip").getAttribute("aria-valuenow"));
}

/** Waits until the page has heard of `count` more frames. */
export async function frames(page, count) {
  const newest = async () => Number(await page.locator("#strip").getAttribute("aria-valuemax"));
  const first = await newest();
  await until(async () => (await newest()) >= first + count);
}

/** Moves the stopped clock of a page forward. */
export function passTime(page, seconds) {
  return page.evaluate((ms) => {
    const now = Date.now() + ms;
    Date.now = () => now;
  }, seconds * 1000);
}

/** The programs and pages of one test. Script errors and breaches of the security policy fail it. */
export class Stage {
  #cleanups = [];
  #errors = [];

  /** With `stopsClock`, a page never takes a slow machine for a silent program. Its timers still run. */
  constructor(browser, { stopsClock = false } = {}) {
    this.browser = browser;
    this.stopsClock = stopsClock;
  }

  /** Runs `cleanup` when the test ends. */
  defer(cleanup) {
    this.#cleanups.push(cleanup);
  }

  async folder() {
    const folder = await mkdtemp(join(tmpdir(), "zctor-page-"));
    this.#cleanups.push(() => rm(folder, { recursive: true }));
    return folder;
  }

  run(example, args, { address = "127.0.0.1:0", env } = {}) {
    return this.#start(example, [...args, "--inspect", address], "stderr", env);
  }

  /** Runs the example with a switch for each trouble. `lines` collects its output, which lists them. */
  troubles(address = "127.0.0.1:0") {
    return this.#start("troubles", [address], "stdout");
  }

  /** Starts an example, and waits for the address of its inspector on the stream `output`. */
  async #start(example, args, output, env) {
    assert.ok(process.env.ZCTOR_EXAMPLES, "run scripts/check-inspector-page, which builds the examples");
    const child = spawn(join(process.env.ZCTOR_EXAMPLES, example), args, {
      env: { ...process.env, RUST_BACKTRACE: "0", TMPDIR: await this.folder(), ...env },
      stdio: ["pipe", ...["stdout", "stderr"].map((stream) => (stream === output ? "pipe" : "ignore"))],
    });
    const exited = once(child, "close");
    const kill = () => (child.kill("SIGKILL"), exited);
    this.#cleanups.push(kill);
    const lines = [];
    const url = await new Promise((resolve, reject) => {
      createInterface(child[output]).on("line", (line) => {
        lines.push(line);
        if (line.startsWith("inspector: http")) resolve(line.split(" ")[1]);
      });
      exited.then(() => reject(new Error(`${example} has ended: ${lines.at(-1)}`)), reject);
    });
    const signal = (name) => child.kill(name);
    return { url, kill, signal, lines, command: (line) => child.stdin.write(`${line}\n`) };
  }

  /** Runs the demo with short intervals, and opens its page. */
  async demo(args = [], options = {}) {
    const program = await this.run("demo", ["--interval", String(options.interval ?? 250), ...args], options);
    const page = await this.open(program.url, await this.context(options.context));
    await row(page, "bank").waitFor();
    return { ...program, page };
  }

  async context(options) {
    const context = await this.browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
    context.setDefaultTimeout(PATIENCE_MS);
    if (this.stopsClock) await context.addInitScript((now) => void (Date.now = () => now), Date.now());
    context.on("weberror", (error) => this.#errors.push(error.error().stack));
    context.on("console", (line) => {
      if (line.type() === "error" && !line.text().startsWith("Failed to load resource")) this.#errors.push(line.text());
    });
    this.#cleanups.push(() => context.close());
    return context;
  }

  async open(url, context) {
    const page = await (context ?? (await this.context())).newPage();
    await page.goto(url);
    return page;
  }

  /** Presses Save in a part of the page, and opens the file in a browser without a network. */
  async saveAndOpen(page, part = page) {
    const [download] = await Promise.all([page.waitForEvent("download"), click(part, "Save")]);
    const file = join(await this.folder(), download.suggestedFilename());
    await download.saveAs(file);
    const url = pathToFileURL(file).href;
    const context = await this.context({ offline: true });
    context.on("request", (request) => request.url() === url || this.#errors.push(`request for ${request.url()}`));
    return { file, copy: await this.open(url, context) };
  }

  async close() {
    for (const cleanup of this.#cleanups.reverse()) await cleanup();
    assert.deepEqual(this.#errors, []);
  }
}
