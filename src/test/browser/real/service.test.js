/** The page in Chromium, before a real host with a service whose versions throw. One page is open from the start. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { ShopCluster } from "../fixture/shop.js";

const CARD = 'article[data-service="shop"]';
const cluster = new ShopCluster();
const notFound = [];
let url;
let browser;
let page;

before(async () => {
  url = await cluster.start();
  browser = await openBrowser();
  page = browser.page;
  page.context().setDefaultTimeout(90_000);
  page.on("response", (response) => response.status() === 404 && notFound.push(response.url()));
  await page.goto(url);
  await page.waitForSelector("#touch.live");
});

after(async () => {
  await browser?.close();
  await cluster.stop();
});

async function openLater(context, hash) {
  const later = await page.context().newPage();
  context.after(() => later.close());
  later.on("pageerror", (problem) => browser.problems.push(problem.stack));
  await later.goto(url + hash);
  return later;
}

/** Runs `step`, and completes with all that the badge of the card has said meanwhile. */
async function badgesDuring(step) {
  await page.evaluate((card) => {
    const badges = (window.badges = new Set());
    new MutationObserver(() => badges.add(document.querySelector(`${card} .level`)?.textContent)).observe(document.body, { childList: true, characterData: true, subtree: true });
  }, CARD);
  await step();
  return page.evaluate(() => [...window.badges].join());
}

test("a first deployment is starting, and not restarting", async () => {
  const badges = await badgesDuring(async () => {
    await cluster.deploy("shop", "1.0", "none");
    await page.waitForSelector(`${CARD}.well`);
  });
  assert.match(badges, /1 replica starting/);
  assert.doesNotMatch(badges, /restarting/);
  cluster.visit("shop", 30);
});

for (const [version, fault, verb, frame] of [["1.1", "timer", "threw", "Shop.restock"], ["1.2", "start", "failed", "Shop.start"]]) {
  test(`a version that ${verb} is rolled back: the good replica has no mark, and the stack and the log are there`, async (context) => {
    await assert.rejects(cluster.deploy("shop", version, fault), /rolled back/);
    await page.waitForSelector(`${CARD}:has-text("was rolled back")`);
    const later = await openLater(context, "#/service/shop");
    await later.waitForSelector('#replicas tr[data-state="running"]');
    assert.equal(await later.locator('#replicas tr[data-state="throwing"]').count(), 0);
    const row = later.locator("#timeline li", { has: later.locator(`pre:has-text("at ${frame}(")`) }).filter({ hasText: verb }).first();
    await row.locator("summary").first().click();
    await row.locator('a:has-text("Log of")').click();
    await later.waitForSelector('#log pre:has-text("at Shop.")');
    await later.waitForSelector(`#log select:has(option:checked:has-text("shop-${version}.jar"))`);
    await page.waitForSelector(`${CARD}.well .replica[data-state="running"]`);
  });
}

test("a service that throws: one card, a marked replica, and its route, exception, charts and log", async (context) => {
  await cluster.deploy("shop", "2.0", "checkout", "--min-healthy", "0s");
  // A rate covers several minutes, so it reaches 100% only on a route that no earlier version has served.
  cluster.visit("shop", 1, [["POST", "/refund"]]);
  await page.waitForSelector(`${CARD}:has-text("NullPointerException at Shop.checkout") .replica[data-state="failing"]`);
  assert.equal(await page.locator("article").count(), 1);
  const later = await openLater(context, "");
  await later.click("article");
  await later.waitForSelector('#failing tbody tr:first-child:has-text("POST /checkout")');
  await later.waitForSelector('#failing tbody tr:nth-child(2):has-text("POST /refund"):has-text("100%")');
  await later.waitForSelector('#exceptions:has-text("NullPointerException at Shop.checkout")');
  await later.waitForSelector('[data-chart="latency"] [aria-valuetext*=" ms"]');
  await later.waitForSelector('#log pre:has-text("served")');
  await later.waitForSelector('#versions:has-text("shop-2.0.jar"):has-text("current · 1 replica")');
});

test("a page that is opened later has the same mark and events for a replica that throws", async (context) => {
  await cluster.deploy("quiet", "1.0", "timer", "--clustered");
  await page.waitForSelector('.events li:has-text("quiet replica 0 threw")');
  const later = await openLater(context, "");
  for (const one of [page, later]) {
    await one.waitForSelector('article[data-service="quiet"] .replica[data-state="throwing"]');
    await one.waitForSelector('.events li:has-text("quiet replica 0 threw"):has-text("no supplier")');
  }
  await cluster.command("stop", "quiet");
});

test("the time for which a replica was down includes the absence of its host", async () => {
  let away;
  await cluster.restart(async () => {
    away = Date.now();
    await page.waitForSelector("#touch.lost");
  });
  away = Date.now() - away;
  await page.waitForSelector("#touch.returned, #touch.live");
  await page.waitForSelector(`${CARD} .replica:is([data-state="running"], [data-state="failing"])`);
  const cause = await page.locator('.events .cause:has-text("down for")').first().innerText();
  const [, minutes = 0, seconds = 0] = /^down for (?:(\d+)m ?)?(?:([\d.]+)s)?$/.exec(cause);
  assert.ok(60_000 * minutes + 1_000 * seconds >= away - 1_000, `${cause}, after ${away} ms without a host`);
});

test("a service that is stopped says so", async () => {
  const badges = await badgesDuring(async () => {
    await cluster.command("stop", "shop");
    await page.waitForSelector(`${CARD}.ended .level:has-text("stopped")`);
  });
  assert.doesNotMatch(badges, /scaled/);
});

test("nothing on the page complained, except of a service that was not listed yet, or any more", () => {
  assert.deepEqual(notFound.filter((asked) => !/\/api\/v1\/meshes\/(shop|quiet)\b/.test(asked)), []);
  assert.deepEqual(browser.problems.filter((problem) => !problem.includes("status of 404")), []);
});
