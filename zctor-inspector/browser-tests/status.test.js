// The first line, the history, saved files, and all that can go wrong between page and program.

import assert from "node:assert/strict";
import { appendFile, cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { browserTest } from "./browser-test.js";
import { click, frameNumber, frames, press, row, sees, until } from "./support.js";

/** Steps back until the first line says that all is well. */
async function backToWell(page) {
  // Leaves the present, where a new frame could come between the reading of the number and the step.
  await press(page, ",");
  while (!(await page.locator("#verdict").textContent()).includes("All well")) {
    const n = await frameNumber(page);
    await press(page, ",");
    await until(async () => (await frameNumber(page)) < n);
  }
}

browserTest("blocked actor is named in the first line with its cause, but not in the past", async (stage) => {
  const { page, command } = await stage.demo([], { interval: 1000 });
  await sees(page, "#verdict", /All well: \d+ checks.* ago/);
  command("stall 3600");
  await sees(page, "#verdict.wrong strong", /^bank /);
  await sees(page, ".problem", /Charge runs for.*Since \d\d:.*Hurts .*payments.*Rule: /);
  await sees(page, ".chain", /Pay.*payments.*Charge.*bank$/);
  await sees(row(page, "payments"), ".tag", "waits for bank");
  await click(page.locator(".problem").first(), "Inspect");
  await sees(page, "[aria-label=State] .tag", "busy");

  const { copy } = await stage.saveAndOpen(page);
  await sees(copy, ".notice", "A saved copy");
  for (const each of [page, copy]) {
    await sees(each, "#verdict.wrong", "bank");
    await backToWell(each);
    assert.equal(await each.locator(".problem, .row.cause, .controls").count(), 0);
  }
});

browserTest("strip moves the whole page to a moment before it was opened", async (stage) => {
  const { page, command } = await stage.demo([], { interval: 1000 });
  command("visitor latecomer");
  command("jam");
  await sees(page, ".event", "out of tape");
  await page.reload();
  await row(page, "latecomer").waitFor();
  const { x, y, width } = await page.locator("#strip").boundingBox();
  await page.mouse.move(x + width - 2, y + 20);
  await page.mouse.down();
  await page.mouse.move(x - 10, y + 200, { steps: 5 });
  await page.mouse.up();
  await until(async () => (await frameNumber(page)) === 1);
  await frames(page, 2);
  await sees(page, "#figure-actors strong", /^13$/);
  assert.equal(await row(page, "latecomer").or(page.locator(".event")).count(), 0);
  await press(page, "ArrowRight");
  await until(async () => (await frameNumber(page)) === 2);
  await click(page, "Back to live");
  await sees(page, "#figure-actors strong", /^14$/);

  const { copy } = await stage.saveAndOpen(page);
  for (const each of [page, copy]) {
    await press(each, "5");
    await each.locator(".event", { hasText: "out of tape" }).last().click();
    await sees(each, "dialog pre", /market(\.rs|::)/);
  }
});

browserTest("markup in a name, a state and a panic stays text, also in saved files", async (stage) => {
  const { page, command, kill } = await stage.demo();
  const name = "<img src=x onerror=alert(1)></script><!--";
  const noImage = async (each) => assert.equal(await each.locator("img").count(), 0);
  command(`visitor ${name}`);
  await row(page, name).click();
  await sees(page, "#actor h2", name);
  await sees(page, "#actor pre", name);
  await noImage(page);
  await press(page, "2");
  await page.locator(".node", { hasText: "Visitor" }).click();
  await sees(page, ".node.single", name);
  command(`faint ${name}`);
  await sees(page, ".event", `${name} has fainted`);

  const byServer = await stage.saveAndOpen(page);
  await kill();
  const byPage = await stage.saveAndOpen(page);
  for (const each of [page, byServer.copy, byPage.copy]) {
    await sees(each, ".event", `${name} has fainted`);
    await noImage(each);
    assert.match(await each.locator("meta[http-equiv]").getAttribute("content"), /script-src 'sha256-[^ ]+';/);
  }
});

browserTest("seven tabs of one browser all get news", async (stage) => {
  const { url, command } = await stage.run("demo", []);
  const context = await stage.context();
  const pages = await Promise.all(Array.from({ length: 7 }, () => stage.open(url, context)));
  await Promise.all(pages.map((page) => row(page, "bank").waitFor()));
  command("visitor latecomer");
  await Promise.all(pages.map((page) => row(page, "latecomer").waitFor()));
});

browserTest("ended system is said, and its history outlives the program", async (stage) => {
  // An inspector answers for only three seconds after the end, which a browser on a busy machine can miss.
  // So the program continues, and its answers get the flag here.
  const { page, kill } = await stage.demo();
  await page.evaluate(() => {
    const { json } = Response.prototype;
    Response.prototype.json = async function () {
      const body = await json.call(this);
      return body.ended === false ? { ...body, ended: true } : body;
    };
  });
  await sees(page, "#verdict.unknown", "The system has ended");
  await kill();
  await page.waitForEvent("requestfailed");
  await sees(page, "#verdict", "The system has ended");
  await page.locator("#strip").press("Home");
  await sees(row(page, "bank"), ".dot.running");
});

browserTest("metrics and controls that are off are not pretended", async (stage) => {
  const { page } = await stage.demo(["--no-metrics", "--no-controls"]);
  await sees(page, ".notice", "Metrics are off");
  await sees(page, "#verdict.unknown", "not checked");
  await sees(page, "#figure-p99 strong", "–");
  await row(page, "bank").click();
  await sees(page, "#actor h2", "bank");
  assert.equal(await page.locator(".controls, .sampled").count(), 0);
  await press(page, "c");
  await sees(page, ".check", "not checked");
});

browserTest("token is asked for, and stays out of the address and the saved file", async (stage) => {
  const token = "a-token-for-this-test-0123456789";
  const { origin } = new URL((await stage.run("demo", ["--token", token])).url);
  const page = await stage.open(origin);
  await page.locator("#token").fill("wrong");
  await press(page, "Enter");
  await sees(page, "[role=alert]", "refused");
  await page.locator("#token").fill(token);
  await press(page, "Enter");
  await row(page, "bank").waitFor();

  const linked = await stage.open(`${origin}/#token=${token}`);
  assert.equal(linked.url(), `${origin}/`);
  await linked.reload();
  const { file } = await stage.saveAndOpen(linked);
  assert.ok(!(await readFile(file, "utf8")).includes(token));

  const withView = await stage.open(`${origin}/#token=${token}&tab=Kinds`);
  await sees(withView, ".kinds");
  assert.equal(withView.url(), `${origin}/#tab=Kinds`);
});

browserTest("change in the folder of the page needs only a reload", async (stage) => {
  const folder = await stage.folder();
  await cp(new URL("../page", import.meta.url), folder, { recursive: true });
  const { page } = await stage.demo([], { env: { ZCTOR_INSPECTOR_PAGE: folder } });
  await appendFile(join(folder, "main.js"), 'document.body.append("changed without a build");\n');
  await page.reload();
  await sees(page, "body", "changed without a build");
});
