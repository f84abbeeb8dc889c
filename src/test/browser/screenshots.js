/** Writes the pictures of services in docs/images from a real host: a good update, and a bad one that is rolled back. */
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openBrowser, savePicture } from "./fixture/browser.js";
import { ShopCluster } from "./fixture/shop.js";

const IMAGES = fileURLToPath(new URL("../../../docs/images/", import.meta.url));
const cluster = new ShopCluster();
let browser;
try {
  const url = await cluster.start();
  await Promise.all([cluster.deploy("shop", "1.3", "none", "--replicas", "2"), cluster.deploy("billing", "2.0", "checkout")]);
  cluster.visit("shop", 80);
  cluster.visit("billing", 12);
  await pause(15_000);
  await cluster.deploy("shop", "1.4", "none", "--watch", "0s");
  await pause(10_000);
  await cluster.deploy("shop", "1.5", "all").catch(({ stderr }) => console.log(stderr));
  await pause(15_000);
  browser = await openBrowser({ width: 1280, height: 900, colorScheme: "dark" });
  const { page } = browser;
  await page.goto(`${url}#/service/shop`);
  await page.waitForSelector("#exceptions");
  await savePicture(page, `${IMAGES}dashboard.png`);
  await page.setViewportSize({ width: 1280, height: 620 });
  await page.keyboard.press("d");
  await page.click("nav a");
  await page.waitForSelector('[data-service="billing"] .sparkline .errors');
  await savePicture(page, `${IMAGES}dashboard-light.png`);
} finally {
  await browser?.close();
  await cluster.stop();
}
