// Tests that share one Chromium for each file.

import { after, test } from "node:test";
import { launch, Stage } from "./support.js";

let browser;

after(async () => (await browser)?.close());

export function browserTest(name, body) {
  test(name, { timeout: 600_000 }, async () => {
    const stage = new Stage(await (browser ??= launch()), { stopsClock: true });
    await body(stage).finally(() => stage.close());
  });
}
