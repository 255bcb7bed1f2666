// Takes screenshots into the folder of the first argument: of each view of the demo, and of each trouble of the example
// `troubles`. Further arguments choose among `views` and the names of the troubles.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { click, frames, launch, press, row, sees, Stage, until } from "./support.js";

const [folder, ...chosen] = process.argv.slice(2);
const isChosen = (name) => chosen.length === 0 || chosen.includes(name);

/** The number of programs that run at the same time. */
const SIDE_BY_SIDE = 5;
/** A trouble gets this many seconds to be named, and to be gone. */
const LIMIT = 100;

async function shoot(page, scene, schemes = ["light", "dark"]) {
  await page.mouse.move(0, 0);
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    for (const colorScheme of schemes) {
      await page.emulateMedia({ colorScheme });
      const fullPage = (await page.locator("#actor, dialog[open]").count()) === 0;
      await page.screenshot({ path: join(folder, `${scene}-${width}-${colorScheme}.png`), fullPage });
    }
  }
}

async function views(stage) {
  const { url, command } = await stage.run("demo", []);
  const page = await stage.open(url);
  const tab = (name) => page.getByRole("tab", { name }).click();
  await frames(page, 20);
  await shoot(page, "well");
  await row(page, "stock").click();
  await frames(page, 2);
  await shoot(page, "actor");
  await click(page, "Close");
  await tab("Graph");
  await sees(page, ".edge-label", "Charge");
  await shoot(page, "graph");
  await page.locator(".node", { hasText: "pool of" }).click();
  await shoot(page, "graph-open");
  await tab("Messages");
  await shoot(page, "messages");
  await click(page, "Follow Gate.Order");
  await sees(page, "footer", "Done");
  await shoot(page, "follow");
  await tab("Tree");
  command("jam");
  await frames(page, 8);
  command("stall 600");
  await sees(page, "#verdict", "bank");
  await frames(page, 3);
  await shoot(page, "wrong");
  await page.locator(".event", { hasText: "crashed" }).last().click();
  await frames(page, 2);
  await shoot(page, "crash");
  await press(page, "Escape", "<", "c");
  await shoot(page, "checks");
}

/** Shoots one trouble, and writes down each change of the first line, which shows delays and flapping. */
async function trouble(stage, name) {
  const { url, command } = await stage.troubles();
  const log = [];
  let [began, last] = [Date.now(), ""];
  async function watch(seconds, isDone = () => false) {
    for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(500)) {
      const { severity, problems } = await (await fetch(new URL("api/health", url))).json();
      const lines = problems.map((each) => `${each.severity} ×${each.count}: ${each.text} | ${each.detail}`);
      const shape = problems.map((each) => `${each.severity} ${each.text.replace(/[\d.,]+/g, "")}`).join();
      if (shape !== last) log.push(`${Math.round((Date.now() - began) / 1000)} s\t${lines.join("\n\t") || "ok"}`);
      last = shape;
      if (isDone(severity)) return;
    }
  }
  function send(line) {
    command(line);
    began = Date.now();
    log.push(`> ${line}`);
  }

  await watch(12);
  send(name);
  await watch(LIMIT, (severity) => severity !== "ok");
  await watch(20);
  const page = await stage.open(url);
  await sees(page, "#figure-actors");
  await shoot(page, `trouble-${name}`, ["light"]);
  for (const tab of ["Messages", "Kinds"]) {
    await page.getByRole("tab", { name: tab }).click();
    await shoot(page, `trouble-${name}-${tab.toLowerCase()}`, ["light"]);
  }
  await page.close();
  send("off");
  await watch(LIMIT, (severity) => severity === "ok");
  await watch(5);
  await writeFile(join(folder, `trouble-${name}.txt`), `${log.join("\n")}\n`);
}

async function troubleNames(stage) {
  const { lines } = await stage.troubles();
  await until(() => lines.some((line) => line.trim() === "quit"));
  const commands = lines.flatMap((line) => /^ {2}(\S+)/.exec(line)?.[1] ?? []);
  return commands.filter((name) => name !== "off" && name !== "quit");
}

const browser = await launch();

function onStage(work) {
  const stage = new Stage(browser);
  return work(stage).finally(() => stage.close());
}

try {
  if (isChosen("views")) await onStage(views);
  const waiting = (await onStage(troubleNames)).filter(isChosen);
  async function takeTurns() {
    for (let name = waiting.pop(); name; name = waiting.pop()) await onStage((stage) => trouble(stage, name));
  }
  // Each program must be ended, even if another one fails.
  const results = await Promise.allSettled(Array.from({ length: SIDE_BY_SIDE }, takeTurns));
  for (const { status, reason } of results) if (status === "rejected") throw reason;
} finally {
  await browser.close();
}
