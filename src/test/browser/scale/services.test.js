/** Services in Chromium, before a server with a failing service that no real cluster has at hand. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { MockServer } from "../fixture/mock-server.js";
import { MARKUP, MockServices } from "../fixture/mock-services.js";

const server = new MockServer(new MockServices());
let browser;
let page;

before(async () => {
  const url = await server.start();
  browser = await openBrowser();
  page = browser.page;
  page.setDefaultTimeout(60_000);
  await page.goto(url);
});

after(async () => {
  await browser?.close();
  await server.stop();
});

const text = (selector) => page.locator(selector).innerText();
const visible = (selector) => page.waitForSelector(selector);
const values = (selector, name) => page.locator(selector).evaluateAll((all, key) => all.map((one) => one.dataset[key]), name);

test("a service has one card, with both rates and its failing replicas; equal events are grouped", async () => {
  await visible('[data-service="shop"]:has-text("3,100 × NullPointerException")');
  assert.deepEqual(await values("article", "service"), ["billing", "shop"]);
  assert.match(await text("#headline"), /shop: 10% of requests fail/);
  assert.match(await text('[data-service="shop"]'), /version 2 · shop-1\.4\.jar · port 8888 · orders.*120\s+requests\/s\s+10\s+messages\/s\s+13\s+errors\/s.*version 3 was rolled back/s);
  assert.deepEqual(await values('[data-service="shop"] .replica', "state"), ["running", "failing", "unhealthy"]);
  // The server keeps only the latest repetition of an exception, so the page cannot count those.
  assert.deepEqual(await page.locator(".events .what").allInnerTexts(), ["shop replicas 0-1 threw", "shop replica 2 failed 2 ×", "shop replica 0 being replaced"]);
  assert.doesNotMatch(await text("main"), /\b(rank|mesh)/i);
});

test("its page is opened by keyboard, and shows verdicts, routes, exceptions and a log, all as text", async () => {
  for (const key of ["s", "s", "Enter"]) {
    await page.keyboard.press(key);
  }
  await visible("#service:focus #exceptions");
  assert.match(await text('[data-version="3"]'), /rolled back.*Worse.*POST \/checkout\s+0 of 41 failed\s+12 of 12 failed/s);
  assert.match(await text("#failing tbody tr >> nth=0"), /POST \/checkout\s+4,200\s+3,100\s+74%/);
  assert.match(await text("#slowest tbody tr >> nth=0"), /GET \/search\s+5,000\s+160 ms\s+320 ms/);
  assert.match(await text("#holds"), /Search\.index.*820 ms/s);
  assert.match(await text("#replicas"), /failing\s+26% of requests fail.*unhealthy\s+\/health answers 503/s);
  assert.ok((await text("#exceptions")).includes(MARKUP) && (await text("#failing")).includes(MARKUP));
  assert.equal(await page.locator("main img").count(), 0);
  await visible('#log pre:has-text("scored batch 64")');
});

test("the charts mark deployments, and are read by keyboard", async () => {
  assert.deepEqual(await page.locator('[data-chart="errors"] .deployment').allTextContents(), ["v2", "v3 ✕"]);
  await page.focus('[data-chart="errors"] .plot');
  await visible('[data-chart="errors"] [aria-valuetext$="failed 13/s"]');
  await page.keyboard.press("Home");
  await visible('[data-chart="errors"] [aria-valuetext$="failed 0/s"]');
  await page.click("button:text('1 h')");
  await visible('[data-chart="latency"] [aria-valuemax="719"]');
});

test("an event opens to its stack or dumps, a replica to its log, and nothing is wider than a phone", async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.keyboard.press("t");
  await page.keyboard.press("Enter");
  await visible('#timeline pre:has-text("EmbeddingVerticle.embed")');
  await page.click('#timeline summary:has-text("heap is 98% full")');
  assert.match(await text("#timeline li:last-child"), /Thread dump\s+Class histogram\s*$/);
  await page.click('summary:text("Class histogram")');
  await visible('#timeline pre:text-is("1: 912 MB [B")');
  await page.click("#replicas a:text-is('1')");
  await visible('#log pre[aria-label="Log of shop-procs.1.e1"]');
  await page.selectOption("#log select", "#/service/shop/log/shop-procs.2.e0");
  await visible('#log pre[aria-label="Log of shop-procs.2.e0"]');
  assert.match(await text("#log option:checked"), /replica 2, crashed at/);
  const width = () => page.evaluate(() => document.documentElement.scrollWidth);
  assert.equal(await width(), 360);
  await page.keyboard.press("Escape");
  await visible('[data-service="shop"] h3 a:focus');
  assert.equal(await width(), 360);
});

test("an update shows its progress, and why it waits", async () => {
  const billing = server.cluster.meshes.at(-1);
  const desired = { ...billing.desired, updated: 1, waiting: [{ ranks: "1", reason: "no host has room" }] };
  server.tell("mesh", { ...billing, desired, roll: { "under-way": true, message: "updating replica 1" } });
  await visible('article.trouble[data-service="billing"] progress[value="1"]');
  assert.match(await text('[data-service="billing"]'), /updating replica 1.*no host has room/s);
});

test("nothing on the page complained", () => {
  assert.deepEqual(browser.problems, []);
});
