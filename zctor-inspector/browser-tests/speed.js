// Measures the CPU time of the page's main thread (script, layout and paint) with 100 and with 10,000 actors.

import { frames, launch, press, sees, Stage } from "./support.js";

async function scroll(tree, steps) {
  for (let step = 0; step < steps; step++) {
    tree.scrollTop += step % 60 < 30 ? 56 : -56;
    await new Promise(requestAnimationFrame);
  }
}

async function measure(stage, actors) {
  const { url, command } = await stage.run("demo", []);
  command(`crowd ${actors}`);
  const page = await stage.open(url);
  await sees(page, "#figure-actors", (actors + 13).toLocaleString("en"));
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const metric = async (wanted) =>
    (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === wanted).value;
  async function each(count, work) {
    const before = await metric("TaskDuration");
    await work(count);
    return Number(((((await metric("TaskDuration")) - before) * 1000) / count).toFixed(1));
  }

  await frames(page, 2);
  const second = await each(10, (seconds) => page.waitForTimeout(seconds * 1000));
  const step = await each(180, (steps) => page.locator(".tree").evaluate(scroll, steps));
  const key = await each(11, () => press(page, ..."/visitor-77"));
  await session.send("HeapProfiler.collectGarbage");
  const heap = Math.round((await metric("JSHeapUsedSize")) / 1e6);
  return { actors, "ms a second": second, "ms a scroll step": step, "ms a search key": key, "heap, MB": heap };
}

const browser = await launch();
try {
  const rows = [];
  for (const actors of [100, 10_000]) {
    const stage = new Stage(browser);
    rows.push(await measure(stage, actors).finally(() => stage.close()));
  }
  console.table(rows);
} finally {
  await browser.close();
}
