// Severities, failed requests, kinds, nodes, panels and the direction of text, with fixed answers.

import assert from "node:assert/strict";
import { browserTest } from "./browser-test.js";
import { healthyNews, openMock, problem, ref, withProblems } from "./mock.js";
import { click, press, row, sees } from "./support.js";

const count = (page, selector) => page.locator(selector).count();
const fits = async (page) => assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 400);

/** Returns the words in the order in which the screen shows them, from the left. */
function fromTheLeft(element, words) {
  const texts = [];
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) texts.push(walker.currentNode);
  function left(word) {
    const node = texts.find((text) => text.data.includes(word));
    const range = new Range();
    range.setStart(node, node.data.indexOf(word));
    range.setEnd(node, node.data.indexOf(word) + word.length);
    return range.getBoundingClientRect().left;
  }
  return words.toSorted((a, b) => left(a) - left(b));
}

async function showsInOrder(locator, words) {
  assert.deepEqual(await locator.first().evaluate(fromTheLeft, words.toReversed()), words);
}

browserTest("critical problem marks its cause, and what is not measured is left out", async (stage) => {
  const live = withProblems(healthyNews(), problem({ who: ref(4, "bank"), text: "bank is stuck" }));
  live.frame.actors[3].trouble = "cause";
  const page = await openMock(stage, { live });
  await sees(page, "#verdict.wrong", "bank is stuck");
  assert.equal(await count(page, "#figure-memory, #tab-Panels"), 0);
  await sees(page, ".tops", "200/s");
  assert.deepEqual((await page.locator(".ticks span").allTextContents()).slice(0, 3), ["now", "−10 s", "−20 s"]);
  await row(page, "bank").click();
  await sees(page, "#actor .state.cause");
  for (const key of "23456") {
    await press(page, key);
    assert.doesNotMatch(await page.locator("#page").textContent(), /undefined|NaN|Failing/);
  }
  await sees(page, ".kinds tbody", /^Customer2/);
});

browserTest("warning is amber and says so, and an unknown severity is critical", async (stage) => {
  const polls = problem({ severity: "warning", count: 30, who: ref(3, "alice"), protocol: "Customer", text: "polls" });
  const live = withProblems(healthyNews(), polls);
  Object.assign(live.frame.health.checks[0], { status: "wrong", severity: "warning" });
  live.frame.actors[2].trouble = "cause";
  const page = await openMock(stage, { live });
  await sees(page, "#verdict.warning", "1 warning in 1 check");
  await sees(page, ".problem.warning", "30 equal problems");
  await sees(page, ".bands.warning");
  assert.equal(await page.title(), "shop · Warning: polls");
  assert.match(await page.locator("#icon").getAttribute("href"), /ec9a18/);
  assert.equal(await count(page, ".badge.wrong, .row.cause"), 0);
  await press(page, "c");
  await sees(page, ".check .toned.warning", "warning");

  withProblems(live, problem({ check: "comets", severity: "apocalyptic", text: "a comet" }), polls);
  live.frame.health.checks.push({ check: "comets", title: "Comets", status: "on_leave", rule: "", why_not: null });
  await sees(page, "#verdict.wrong", "a comet");
  await sees(page, ".check:has(.badge.unknown)", "Comets");
  assert.equal(await count(page, ".problem.warning"), 1);
});

browserTest("failed requests, growth and memory are shown, also on a phone with a long first line", async (stage) => {
  const error = `no route to ${"postgres.internal.".repeat(9)}:5432`;
  const found = problem({ check: "failures", severity: "critical", protocol: "Bank", text: `Pay fails: ${error}` });
  const live = withProblems(healthyNews(), found);
  const { frame } = live;
  const failing = { failures: { timed_out: 3, refused: 1200, eaten: 9 }, failure_rate: 45, failure_share: 0.25 };
  frame.health.checks.push({ check: "failures", title: "Failures", status: "wrong", severity: "critical", rule: "" });
  Object.assign(frame.totals, failing, { skipped: 2 });
  Object.assign(frame.protocols[0], failing, { trouble: "critical" });
  Object.assign(frame.protocols[0].messages[0], failing, { skipped: 2, last_error: error });
  Object.assign(frame.protocols[1], { actors: 5000, actor_growth: 1200, mail: 7, mail_growth: -3 });
  frame.process = { memory: 400 << 20, memory_limit: 1 << 30, memory_growth: 50 << 20, cpu: 0.35 };
  const page = await openMock(stage, { live }, { width: 400 });
  await sees(page, "#figure-failures:has(.badge.wrong)", /45\/s.*25 % of Bank\.Pay/);
  await sees(page, "#figure-memory", /of 1 GiB400 MiB\+50 MiB in 1 min/);
  await sees(page, "#figure-cpu", "0.35");
  await sees(page, "[aria-label='Failing requests']", /Bank.Pay25 %/);
  const isWhole = (line) => line.scrollHeight <= line.clientHeight + 1 && line.scrollWidth <= line.clientWidth;
  assert.ok(await page.locator("#verdict strong").evaluate(isWhole));
  await fits(page);

  await click(page, "Failed requests");
  await sees(page, ".tally", /^refused.*1,200$/);
  await click(page.locator("dialog"), "Bank.Pay");
  await sees(page, ".messages .note", `Failed: 1,200 refused, 3 timed out; 2 skippedLast error: ${error}`);
  await fits(page);
  await press(page, "6");
  await sees(page, ".kinds tbody:first-of-type:has(.badge.wrong)", /^Bank.*25 %.*Pay fails/);
  await sees(page, ".kinds tbody", "Customer5,000 +1,2007 −3");
  await fits(page);
  await click(page, "Customer");
  await sees(page, "footer", "1 found");
});

browserTest("stuck actor is not running, and marks each folded row above it", async (stage) => {
  const live = withProblems(
    healthyNews(),
    problem({ severity: "critical", who: ref(3, "alice"), text: "alice hangs" }),
  );
  Object.assign(live.frame.actors[2], { stuck: true, trouble: "cause", in_hand: { message: "Buy", since: 20 } });
  live.frame.actors[3].stuck = true;
  const page = await openMock(stage, { live });
  await sees(row(page, "alice"), ".tag.cause", "stuck in Buy for 10 s");
  await row(page, "bank").click();
  await sees(page, "#actor .state.hurt", "stuck");
  assert.equal(await count(page, ".dot.running, .inside"), 0);
  await row(page, "customers").locator(".twist").click();
  await sees(row(page, "customers"), ".inside.wrong", "1 in trouble");
  await row(page, "shop").locator(".twist").click();
  await sees(row(page, "shop"), ".inside.wrong", "2 in trouble");
});

browserTest("lost node is red, one that said goodbye is not, and panels of other crates are shown", async (stage) => {
  const live = { ...healthyNews(), node: "a" };
  const rows = [
    { severity: "ok", cells: ["a", "in 80 days"] },
    { severity: "warning", cells: ["b", "in 3 days", "a cell without a column"] },
    { severity: "ok", cells: [] },
  ];
  live.frame.panels = [{ title: "Certificates", columns: ["Node", "Expires"], rows, left_out: 4 }];
  const node = (name, fields) => ({ name, text: "why", left_ago: null, figures: null, ...fields });
  const nodes = [
    node("a", { status: "wrong", severity: "warning" }),
    node("b", { status: "left", left_ago: 4, lost: true }),
    node("c", { status: "left", left_ago: 9 }),
    node("d", { status: "wrong", severity: "critical" }),
  ];
  const page = await openMock(stage, { live, nodes: { own: "a", nodes } });
  await sees(page, "#nodes .toned.wrong", "Lost 4 s ago: why");
  await sees(page, "#nodes .dim", "Left 9 s ago: why");
  const tones = await page.locator("#nodes .badge").evaluateAll((all) => all.map((each) => each.classList[1]));
  assert.deepEqual(tones, ["warning", "wrong", "unknown", "wrong"]);
  await page.locator("#tab-Panels:has(.badge.warning)").click();
  await sees(page, "[aria-label=Certificates] tr:has(.badge.warning)", /^bin 3 days$/);
  await sees(page, "[aria-label=Certificates] h3", "4 more");
});

browserTest("overrides and Hebrew names do not reorder the text around them", async (stage) => {
  const [name, hebrew] = ["evil\u202ename", "שלום עולם"];
  const text = `${name} holds up ${hebrew} 37 times`;
  const live = withProblems(healthyNews(), problem({ who: ref(4, name), text, detail: "\u2067one, 22 two" }));
  live.frame.actors[3].name = name;
  live.frame.graph.groups = [{ key: "Bank", kind: "pool", name: "שלום 37\u202e ab", actors: 1, mail: 0, rate: 0 }];
  live.events = [{ n: 1, frame: 1, at: 0, kind: "reported", level: "info", actor: null, text }];
  const page = await openMock(stage, { live });
  // The Hebrew name itself reads from the right.
  const words = ["evil", "name", "holds", "עולם", "שלום", "37", "times"];
  for (const selector of ["#verdict strong", ".problem strong"]) await showsInOrder(page.locator(selector), words);
  await showsInOrder(page.locator(".problem p"), ["times", "one", "22", "two"]);
  await press(page, "5");
  await showsInOrder(page.locator(".events .event"), words);
  assert.equal(await page.title(), `shop · evil�name holds up \u2067${hebrew}\u2069 37 times`);
  await press(page, "2");
  await showsInOrder(page.locator(".node .name"), ["שלום", "37", "ab"]);
  await press(page, "1");
  await row(page, "evil�name").waitFor();
  assert.doesNotMatch(await page.locator("#page").evaluate((all) => all.outerHTML), /\u202e/);
});

browserTest("page works below a prefix, with and without the last slash", async (stage) => {
  for (const path of ["/admin/v1.0/actors", "/admin/v1.0/actors/", "/admin/v1.0/actors?node=b"]) {
    const page = await openMock(stage, { live: healthyNews() }, { prefix: "/admin/v1.0/actors", path });
    await sees(page, "#verdict.well", "All well");
  }
});

browserTest("login of a proxy is not taken for the inspector's token", async (stage) => {
  const page = await openMock(stage, {}, { status: 401 });
  await sees(page, ".empty", "wants a login");
});
