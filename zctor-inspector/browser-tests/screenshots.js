// Takes screenshots of the demo into the folder of the first argument: wide and narrow, light and dark.

import { join } from "node:path";
import { click, frames, launch, press, row, sees, Stage } from "./support.js";

async function shoot(page, scene) {
  await page.mouse.move(0, 0);
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      const fullPage = (await page.locator("#actor, dialog[open]").count()) === 0;
      await page.screenshot({ path: join(process.argv[2], `${scene}-${width}-${colorScheme}.png`), fullPage });
    }
  }
}

const browser = await launch();
const stage = new Stage(browser);
try {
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
} finally {
  await stage.close().finally(() => browser.close());
}
