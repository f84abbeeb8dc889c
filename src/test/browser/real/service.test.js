/** The page in Chromium, before a real host with a service whose checkout throws. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { ShopCluster } from "../fixture/shop.js";

test("a service that throws: one card, a marked replica, and its route, exception, charts and log", async (context) => {
  const cluster = new ShopCluster();
  context.after(() => cluster.stop());
  const url = await cluster.start();
  await cluster.deploy("shop", "1.0", "checkout");
  cluster.visit("shop", 30);
  const { page, problems, close } = await openBrowser();
  context.after(close);
  page.setDefaultTimeout(90_000);

  await page.goto(url);
  await page.waitForSelector('article[data-service="shop"] .replica[data-state="failing"]');
  assert.equal(await page.locator("article").count(), 1);
  await page.click("article");
  await page.waitForSelector('#failing tbody tr:first-child:has-text("POST /checkout"):has-text("100%")');
  await page.waitForSelector('#exceptions:has-text("NullPointerException at Shop.checkout")');
  await page.waitForSelector('[data-chart="latency"] [aria-valuetext*=" ms"]');
  await page.waitForSelector('#log pre:has-text("served")');
  await page.waitForSelector('#versions:has-text("shop-1.0.jar"):has-text("current · 1 replica")');
  assert.deepEqual(problems, []);
});
