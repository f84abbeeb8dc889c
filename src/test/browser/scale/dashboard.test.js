/** The page in Chromium, before a server that makes 100,000 ranks and faults that no real cluster has at hand. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { MockCluster, event, killed, rankRow } from "../fixture/mock-cluster.js";
import { MockServer } from "../fixture/mock-server.js";

const MOST_PAINT_MILLISECONDS = 100;
const FRAME_MILLISECONDS = 17;
const server = new MockServer(new MockCluster());
let url;
let browser;
let page;

before(async () => {
  url = await server.start();
  browser = await openBrowser();
  page = browser.page;
});

after(async () => {
  await browser?.close();
  await server.stop();
});

const text = (selector) => page.locator(selector).innerText();
const visible = (selector) => page.waitForSelector(selector, { timeout: 20_000 });
const grid = (mesh) => page.locator(`rank-grid[data-mesh="${mesh}"]`);
const focused = (mesh) => grid(mesh).evaluate((element) => element.focusedRank);

/** The distinct colours of the cell of a rank. */
async function coloursOf(mesh, rank) {
  return grid(mesh).evaluate((element, of) => {
    const { x, y } = element.placeOf(of);
    const canvas = element.querySelector("canvas");
    const scale = devicePixelRatio;
    const box = canvas.getContext("2d").getImageData((x - 4) * scale - 8, (y - 4) * scale - 8, 16, 16).data;
    const colours = new Set();
    for (let at = 0; at < box.length; at += 4) {
      colours.add([...box.slice(at, at + 3)].map((value) => Math.round(value / 48)).join());
    }
    return colours.size;
  }, rank);
}

test("loads: the cluster in a sentence, hosts, procs, meshes and events", async () => {
  await page.goto(url);
  await visible("rank-grid");
  assert.equal(await text(".where h1"), "production");
  assert.match(await text("#headline"), /▨embeddings: 100000 actors: 94587 running, 5000 failed, 1 failed, 412 stopping; look at 3 more meshes too/);
  assert.equal(await page.locator(".rack").count(), 5);
  assert.equal(await page.locator(".slot:not(.free)").count(), 20);
  assert.equal(await page.locator("rank-grid").count(), 6);
  assert.match(await text(".events li:first-child"), /embeddings rank 61234 failed/);
});

/** What a redraw costs the page's thread, in milliseconds of a processor: other work on the machine does not count. */
async function redraw(mesh, times) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable");
  const spent = async () => (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === "ThreadTime").value * 1_000;
  const before = await spent();
  await grid(mesh).evaluate((element, count) => Array.from({ length: count }, () => element.measurePaint()), times);
  const cost = ((await spent()) - before) / times;
  await session.detach();
  return cost;
}

test("100,000 ranks are painted within a frame or a few", async () => {
  const cost = await redraw("embeddings", 20);
  console.log(`100,000 ranks: a redraw takes ${cost.toFixed(1)} ms (mean of 20)`);
  assert.ok(cost < MOST_PAINT_MILLISECONDS);
});

test("100,000 ranks in the worst order, every second one failed, are painted as well", async () => {
  const odd = Array.from({ length: 50_000 }, (_, index) => 2 * index + 1).join();
  const even = Array.from({ length: 50_000 }, (_, index) => 2 * index).join();
  const before = server.cluster.meshes.find(({ mesh }) => mesh === "embeddings");
  server.tell("mesh", { ...before, "out-of-reach": "", ranks: [rankRow(odd, 50_000, "failed"), rankRow(even, 50_000, "running")] });
  await visible('article[data-mesh="embeddings"] [data-status="failed"]:has-text("50,000")');
  const cost = await redraw("embeddings", 3);
  console.log(`100,000 ranks in 100,000 runs: a redraw takes ${cost.toFixed(0)} ms`);
  assert.ok(cost < 10 * MOST_PAINT_MILLISECONDS);
  server.tell("mesh", before);
  await visible('article[data-mesh="embeddings"] [data-status="failed"]:has-text("5,001")');
});

test("an event changes the grid, the headline, the events and what is read aloud", async () => {
  server.tell("failure", killed(new Date().toISOString(), "shards", "120-239"));
  await visible('article[data-mesh="shards"] [data-status="failed"]:has-text("120")');
  assert.match(await text("#headline"), /look at 4 more meshes too/);
  assert.match(await text(".events li:first-child"), /shards ranks 120-239 failed/);
  await page.waitForFunction(() => document.getElementById("announcer").textContent.includes("shards, ranks 120-239"));
});

test("a page that is opened later shows restarts and what was given up, and reads on in pages", async () => {
  const ago = (index) => new Date(Date.now() - 3_600_000 - index * 1_000).toISOString();
  const kinds = ["gave-up", "restarted", "restarting"];
  const past = Array.from({ length: 250 }, (_, index) => event(ago(250 - index), "canary", "1", kinds[(249 - index) % 3], "canary", `cause ${index}`));
  const canary = server.cluster.meshes.find(({ mesh }) => mesh === "canary");
  Object.assign(canary, { past, events: past.slice(150), earlier: 151 });
  await page.goto("about:blank");
  await page.goto(url);
  await page.waitForSelector("#timeline option[value=canary]", { state: "attached" });
  await page.selectOption("#timeline select", "canary");
  await visible('#timeline h2:has-text("100+")');
  const first = page.locator(".events li");
  assert.deepEqual(await Promise.all([0, 1, 2].map((row) => first.nth(row).locator("em").innerText())), ["gave up", "restarted", "restarting"]);
  for (const shown of [200, 250]) {
    await page.click("#timeline .more");
    await page.waitForFunction((count) => document.querySelectorAll(".events li").length === count, shown);
  }
  assert.equal(await page.locator("#timeline .more").count(), 0);
  await page.selectOption("#timeline select", "");
});

test("what the page hears it shows with the next frame: no timer of its own stands between", async (context) => {
  // The clock of this page stands still from the kill on, and is moved by hand, so the load of the machine does not
  // matter: a page that polls, or gathers changes for longer than two frames, shows nothing however long one waits.
  const { page: still, problems, close } = await openBrowser();
  context.after(close);
  await still.addInitScript(() => {
    const { EventSource } = window;
    window.arrived = 0;
    window.EventSource = class extends EventSource {
      constructor(url) {
        super(url);
        this.addEventListener("failure", () => window.arrived++);
      }
    };
  });
  await still.clock.install();
  await still.goto(url);
  const loaded = () => document.querySelectorAll("rank-grid").length === 6 && document.querySelector('article[data-mesh="shards"] [data-status]');
  await still.waitForFunction(loaded, undefined, { polling: 50, timeout: 20_000 });
  // A jump of seconds, not more: after ten of silence the page would open its stream anew, and read everything again.
  await still.clock.pauseAt((await still.evaluate(() => Date.now())) + 2_000);
  const shown = () => still.evaluate(() => document.querySelector('article[data-mesh="shards"] [data-status="failed"]')?.textContent ?? "none");
  const painted = () => still.locator('rank-grid[data-mesh="shards"]').evaluate((element) => element.querySelector("canvas").toDataURL());
  const [before, picture] = [await shown(), await painted()];
  server.tell("failure", killed(new Date().toISOString(), "shards", "240-359"));
  await until(() => still.evaluate(() => window.arrived === 1));
  assert.equal(await shown(), before, "the clock does stand still");
  await still.clock.runFor(2 * FRAME_MILLISECONDS);
  assert.match(await shown(), /120/);
  assert.notEqual(await painted(), picture);
  assert.deepEqual(problems, []);
});

async function until(condition) {
  const deadline = Date.now() + 20_000;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `${condition} did not become true`);
    await new Promise((resume) => setTimeout(resume, 20));
  }
}

test("statuses are told by pattern as well as by colour", async () => {
  const plain = await coloursOf("canary", 0);
  for (const rank of [1, 2, 3, 4, 5, 6, 7]) {
    assert.ok((await coloursOf("canary", rank)) > plain, `rank ${rank} has no pattern`);
  }
});

test("keys: / filters, m and arrows move, Enter opens, Esc closes, ? helps, t and d", async () => {
  await page.keyboard.press("/");
  await page.keyboard.type("score");
  await page.waitForFunction(() => document.querySelectorAll("rank-grid").length < 6);
  assert.equal(await page.evaluate(() => document.activeElement.id), "filter");
  await page.keyboard.press("Escape");
  await page.waitForFunction(() => document.querySelectorAll("rank-grid").length === 6);

  await page.keyboard.press("m");
  await page.keyboard.press("n");
  assert.equal(await focused("embeddings"), 15_000);
  await page.keyboard.press("ArrowRight");
  assert.equal(await focused("embeddings"), 15_001);
  await page.keyboard.press("p");
  await page.keyboard.press("p");
  assert.equal(await focused("embeddings"), 61_234);
  assert.match(await text('rank-grid[data-mesh="embeddings"] .tip'), /embeddings\[61234\]\s+▨ failed\s+hosts 3\/5 · procs 0\/4 · actors 1234\/5000\s+workers\.12/);
  await page.keyboard.press("Enter");
  await visible("#cause");
  assert.equal(new URL(page.url()).hash, "#/mesh/embeddings/rank/61234");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#detail", { state: "detached" });

  await page.keyboard.press("?");
  await visible("#help[open]");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#help:not([open])", { state: "attached" });
  await page.keyboard.press("t");
  assert.ok(await page.evaluate(() => document.activeElement.closest("#timeline") !== null));
  const theme = await page.getAttribute("html", "data-theme");
  await page.keyboard.press("d");
  await page.waitForFunction((before) => document.documentElement.dataset.theme !== before, theme);
});

test("a rank is opened by a click, and its address can be opened by somebody else", async () => {
  const place = await grid("scores").evaluate((element) => element.placeOf(13));
  await grid("scores").click({ position: place });
  await visible("#cause");
  const hash = "#/mesh/scores/rank/13";
  assert.equal(new URL(page.url()).hash, hash);
  await page.goto("about:blank");
  await page.goto(url + hash);
  await visible("#cause");
  assert.match(await text(".sentence"), /was killed by signal 9 \(KILL\)/);
  assert.match(await text("#detail"), /probably killed by the kernel for lack of memory/);
  assert.match(await text("#detail"), /heap 96 % full/);
  await visible('#log pre:has-text("scored batch 64")');
  await page.click("#threads button");
  await visible('#threads pre:has-text("vert.x-eventloop-thread-0")');
  await page.click(".close");
});

test("a log that has ended is followed no more, and stays", async () => {
  await page.goto(`${url}#/mesh/scores/rank/13`);
  await page.click("#log button:text('follow')");
  await visible('#log pre:has-text("scored batch 64")');
  await visible("#log button[aria-pressed=false]:text('follow')");
  await page.click(".close");
});

test("a page that nobody sees holds no stream, and knows all when it is seen again", async () => {
  const hide = (hidden) =>
    page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, hidden);
  await until(() => server.listeners === 1);
  await hide(true);
  await until(() => server.listeners === 0);
  server.cluster.meshes.push(server.cluster.mesh("fresh", { ranks: [rankRow("0", 1, "running")] }));
  await hide(false);
  await visible('rank-grid[data-mesh="fresh"]');
  server.cluster.meshes.pop();
  server.tell("mesh-gone", { mesh: "fresh" });
  await page.waitForFunction(() => document.querySelectorAll("rank-grid").length === 6);
});

test("a server that is started again: what changed meanwhile is there", async () => {
  const { port } = server;
  await server.stop();
  await visible("#touch.reconnecting, #touch.lost");
  server.cluster.meshes.pop();
  await server.start(port);
  await page.waitForFunction(() => document.querySelectorAll("rank-grid").length === 5, undefined, { timeout: 20_000 });
  await visible("#touch.live, #touch.returned");
});

test("a mesh shows its traffic, rollout, waiting ranks and history", async () => {
  const versions = [{ number: 2, description: "shop-2.jar", "created-at": new Date().toISOString(), outcome: "rolling", cause: "" }];
  server.tell("mesh", {
    mesh: "shop", kind: "actors", extent: "replicas=3", status: "running", started: new Date().toISOString(), "out-of-reach": "",
    ranks: [rankRow("0-2", 3, "running")],
    traffic: { ports: [8888], addresses: ["orders"], "request-rate": 1200.4, "error-rate": 400, problem: "33% of requests fail" },
    roll: { "under-way": true, message: "updating rank 1" },
    desired: { ranks: 3, ready: 3, updated: 1, version: 2, waiting: [{ ranks: "1", reason: "no host has room" }], versions },
  });
  await visible('article.failure[data-mesh="shop"] progress[value="1"]');
  assert.match(await text('article[data-mesh="shop"]'), /port 8888 · orders.*1,200 requests\/s · 400 errors\/s.*no host has room/s);
  assert.match(await text("#headline"), /shop: 33% of requests fail/);
  await page.evaluate(() => (location.hash = "#/mesh/shop"));
  await visible('#detail .versions:has-text("shop-2.jar"):has-text("rolling")');
  assert.match(await text("#detail"), /3 ranks of version 2: 3 ready, 1 updated/);
});

test("nothing on the page complained", () => {
  assert.deepEqual(browser.problems, []);
});
