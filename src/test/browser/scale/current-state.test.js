/** The hosts' page in Chromium: what it shows is the current state of a server that changes behind its back. */
import assert from "node:assert/strict";
import { after, afterEach, before, beforeEach, test } from "node:test";
import { RETURN_MILLISECONDS, SILENCE_MILLISECONDS } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/touch.js";
import { openBrowser } from "../fixture/browser.js";
import { MockCluster, event, thrown } from "../fixture/mock-cluster.js";
import { MockServer } from "../fixture/mock-server.js";
import { MockServices } from "../fixture/mock-services.js";

const PHONE = { width: 360, height: 740 };
let browser;
let page;
let server;

before(async () => {
  browser = await openBrowser();
  await browser.page.clock.install();
});

beforeEach(async () => {
  page = await browser.page.context().newPage();
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (problem) => browser.problems.push(problem.stack));
});

afterEach(async () => {
  await page.close();
  await server?.stop();
  server = undefined;
});

after(() => browser?.close());

async function open(cluster, hash = "") {
  server = new MockServer(cluster);
  await page.goto((await server.start()) + hash);
  await visible("#touch.live");
  return cluster;
}

const text = (selector) => page.locator(selector).innerText();
const visible = (selector) => page.waitForSelector(selector);
const isGrey = () => page.locator("main").evaluate((main) => getComputedStyle(main).filter.includes("grayscale"));
/** Moves the clock of the page forward. It also runs by itself. */
const skip = (milliseconds) => page.clock.fastForward(milliseconds);
/** Skips to the next question of the page, and waits for the answer. */
const skipToAnswer = () => Promise.all([page.waitForResponse(/api\/v1\/cluster/), skip(SILENCE_MILLISECONDS / 2)]);
const meshOf = (name) => server.cluster.meshes.find(({ mesh }) => mesh === name);

test("the pane of a rank says that it is not found, after a restart without its mesh or a scaling", async () => {
  const cluster = await open(new MockCluster(), "#/mesh/shards/rank/7");
  await visible('#detail .badge:has-text("running")');
  const shards = meshOf("shards");
  cluster.meshes = cluster.meshes.filter((mesh) => mesh !== shards);
  server.cutStreams();
  await visible('#detail .badge:has-text("not found")');
  assert.doesNotMatch(await text("#detail"), /running|scored batch/);

  cluster.meshes.push(shards);
  server.tell("mesh", shards);
  await visible('#detail:has-text("running"):has-text("scored batch"):not(:has(.problem))');
  server.tell("mesh", { ...shards, extent: "shards=4" });
  await visible('#detail .badge:has-text("not found")');
});

test("after a loss, the page stays grey until it has read everything", async () => {
  await open(new MockCluster());
  server.ignored = /meshes$/;
  server.cutStreams();
  await visible("#touch.reconnecting");
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch.lost");
  await skipToAnswer();
  await Promise.all([page.waitForRequest(/api\/v1\/meshes$/), skip(SILENCE_MILLISECONDS)]);
  assert.match(await text("#touch"), /disconnected/);
  assert.ok(await isGrey());
  server.ignored = /^$/;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch.returned");
  assert.ok(!(await isGrey()));
});

test("a stream that falls silent greys the page, although the server answers questions", async () => {
  const cluster = await open(new MockCluster());
  server.ignored = /v1\/events/;
  await skipToAnswer();
  await skipToAnswer();
  await visible("#touch.reconnecting, #touch.lost");
  assert.ok(await isGrey());
  cluster.meshes.pop();
  server.ignored = /^$/;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch.live, #touch.returned");
  assert.equal(await page.locator("rank-grid").count(), 5);
});

test("a server that falls silent: says since when, greys what may be wrong, and recovers", async () => {
  await open(new MockCluster());
  server.mute = true;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch-banner.lost");
  assert.match(await text("#touch-banner"), /Lost the connection to the cluster at (\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d/);
  assert.ok(await isGrey());
  server.mute = false;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch-banner.returned");
  await skip(RETURN_MILLISECONDS);
  await page.waitForSelector("#touch-banner", { state: "detached" });
  assert.match(await text("#touch"), /live/);
});

test("a controller that stops answering is shown, without its old figures", async () => {
  await open(new MockServices());
  await visible('[data-service="billing"].well .figures');
  server.unanswered = ["billing-procs"];
  const { mesh, kind, extent, status, "service-name": service } = meshOf("billing-procs");
  await page.route(/v1\/meshes$/, (route) => route.fulfill({ json: { meshes: [{ mesh, kind, extent, status, "service-name": service }] } }));
  await visible('[data-service="billing"].trouble:has-text("does not answer")');
  assert.equal(await page.locator('[data-service="billing"] .figures').count(), 0);
  server.unanswered = [];
  await visible('[data-service="billing"].well .figures');
});

test("the pane of a rank has the log of its new proc, and not the threads of the old one", async () => {
  const cluster = new MockCluster();
  cluster.logOf = (proc) => [`written by ${proc}.`];
  await open(cluster, "#/mesh/shards/rank/0");
  await visible('#log pre:has-text("written by workers.0.k3v9x.")');
  await page.click("#threads button");
  await visible("#threads pre");
  cluster.procs[0].proc = "workers.0.next";
  server.tell("mesh", { ...meshOf("shards"), places: [{ agent: "workers.0.next", ranks: "0-599" }] });
  await visible('#log pre[aria-label="Log of workers.0.next"]:has-text("written by workers.0.next.")');
  assert.equal(await page.locator("#threads pre").count(), 0);
});

test("a card blames the exception that is thrown now, and not the commonest of the last minutes", async () => {
  await open(new MockServices());
  await visible('[data-service="shop"]:has-text("NullPointerException at Cart.total")');
  const shop = meshOf("shop");
  const exception = { type: "java.sql.SQLException", frame: "Stock.take(Stock.java:9)", message: "", route: "", count: 2 };
  server.tell("mesh", { ...shop, traffic: { ...shop.traffic, exception } });
  await visible('[data-service="shop"]:has-text("2 × SQLException at Stock.take")');
  assert.doesNotMatch(await text('[data-service="shop"]'), /NullPointerException/);
});

test("an exception stays open while it recurs, and links to a log that is on stderr", async () => {
  const cluster = new MockServices();
  cluster.logOf = (proc, stream) => (stream === "err" ? [`stack of ${proc}`] : []);
  const threw = (minutes, cause) => ({ ...thrown(cluster.ago(minutes), "billing-procs", "0"), event: "threw", cause, proc: "billing-procs.0.e1.2" });
  cluster.meshes.at(-1).warnings = [threw(1, "first")];
  await open(cluster, "#/service/billing");
  await page.click('#timeline summary:has-text("threw")');
  server.tell("mesh", { ...meshOf("billing-procs"), warnings: [threw(0, "again"), event(cluster.ago(0), "billing-procs", "1", "stalled", "", "blocked")] });
  await visible('#timeline summary:has-text("again")');
  await visible('#timeline pre:has-text("EmbeddingVerticle.embed")');
  await page.click('#timeline a:has-text("Log of")');
  await visible('#log pre:has-text("stack of billing-procs.0.e1.2")');
  await visible("#log button[aria-pressed=true]:text('stderr')");
  await page.click("#log button:text('stdout')");
  await visible('#log pre:text-is("(empty)")');
});

test("a version on trial has its own number and fault, beside the unhealthy replica of another", async () => {
  const cluster = new MockServices();
  const billing = cluster.meshes.at(-1);
  cluster.procs.push({ ...cluster.procs.at(-1), proc: "billing-procs.1.e1.2", incarnation: 2 });
  billing.places[1].agent = "billing-procs.1.e1.2";
  billing.roll = { "under-way": true, message: "replica 1 is on trial" };
  billing.throwing = [{ proc: "billing-procs.1.e1.2", cause: "no supplier" }];
  const rollbacks = [2, 3, 4, 5].map((number) => cluster.version(number, "billing.jar", 9, "rolled back"));
  Object.assign(billing.desired, { version: 6, unhealthy: [{ ranks: "0", reason: "503" }] });
  billing.desired.versions.push(...rollbacks, cluster.version(6, "billing.jar", 0, "rolling"));
  await open(cluster, "#/service/billing");

  const rows = await page.locator("#replicas tbody tr").allInnerTexts();
  assert.deepEqual(rows.map((row) => /^(\d)\s+\S+ (\w+)[^]*?\s(v\d)/.exec(row).slice(1).join(" ")), ["0 unhealthy v1", "1 throwing v6", "1 previous v1"]);
  assert.deepEqual(await page.locator("#versions li:visible b").allInnerTexts(), ["v6", "v5", "v4", "v3", "v1"]);
});

test("a replica that does not exist has no log, and a stopped service cannot be scaled", async () => {
  await open(new MockServices(), "#/service/billing/replica/99");
  await visible('#no-replica:has-text("billing has no replica 99")');
  assert.equal(await page.locator("#log").count(), 0);

  const billing = meshOf("billing-procs");
  server.cluster.procs.filter(({ mesh }) => mesh === billing.mesh).forEach(({ proc }) => server.tell("proc-gone", { proc }));
  server.tell("mesh", { ...billing, status: "ended", desired: { ...billing.desired, ranks: 0 } });
  await visible('#replicas:has-text("mesh deploy")');
});

for (const isMissed of [false, true]) {
  test(`a mesh does not have the events of an earlier one of its name, ${isMissed ? "after a lost stream" : "in the stream"}`, async () => {
    const cluster = new MockServices();
    cluster.meshes.at(-1).events = [event(cluster.ago(5), "billing-procs", "0", "failed", "", "the disk is full")];
    await open(cluster);
    await visible('.events li:has-text("the disk is full")');

    Object.assign(meshOf("billing-procs"), { started: cluster.ago(1), events: [] });
    isMissed ? server.cutStreams() : server.tell("mesh", meshOf("billing-procs"));

    await page.waitForSelector('.events li:has-text("the disk is full")', { state: "detached" });
    await visible('.events li:has-text("shop replica 2 failed")');
  });
}

test("a tab that was hidden dates a loss by its last answer, although its timers were slow", async () => {
  const setHidden = (hidden) =>
    page.evaluate((value) => Object.defineProperty(document, "hidden", { value, configurable: true }).dispatchEvent(new Event("visibilitychange")), hidden);
  await open(new MockCluster());
  await setHidden(true);
  server.ignored = /v1\/cluster/;
  await skip(60 * 60_000);
  await page.waitForSelector("#touch.lost");
  server.ignored = /^$/;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch.returned, #touch.live");

  server.mute = true;
  await setHidden(false);
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch-banner.lost");
  assert.doesNotMatch(await text("#touch-banner"), /\d h\b/);
});

for (const link of ["replica/1", "log/shop-procs.2.e0"]) {
  test(`the link ${link} shows that log on a phone`, async () => {
    await page.setViewportSize(PHONE);
    await open(new MockServices(), `#/service/shop/${link}`);
    await visible("#exceptions");
    await visible('#log:has(select:focus) pre:has-text("scored batch")');
    const { y, height } = await page.locator("#log").boundingBox();
    assert.ok(y >= 0 && y + height <= PHONE.height + 1, `the log is at ${y}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  });
}

test("on a phone that is disconnected, a pane hides what is behind it, and can be closed", async () => {
  await page.setViewportSize(PHONE);
  await open(new MockCluster(), "#/mesh/scores/rank/13");
  server.mute = true;
  await skip(SILENCE_MILLISECONDS);
  await visible("#touch-banner.lost");
  await page.locator("#detail").evaluate((pane) => Promise.all(pane.getAnimations().map(({ finished }) => finished)));
  assert.deepEqual(await page.locator("#detail").evaluate((pane) => [getComputedStyle(pane).filter, getComputedStyle(pane).opacity]), ["none", "1"]);
  assert.match(await page.locator("#detail .stale-when-lost").evaluate((content) => getComputedStyle(content).filter), /grayscale/);
  const [banner, title] = [await page.locator("#touch-banner").boundingBox(), await page.locator("#detail h2").boundingBox()];
  assert.ok(title.y + title.height <= banner.y, "the banner covers the title");
  await page.click("#detail .close");
  await page.waitForSelector("#detail", { state: "detached" });
});

test("nothing on the page complained", () => {
  assert.deepEqual(browser.problems, []);
});
