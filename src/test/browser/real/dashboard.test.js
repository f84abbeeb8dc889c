/**
 * The page in Chromium, before a real cluster: a mesh on a host with four procs, and a second host that serves the page. SCREENSHOT=1 writes docs/images/dashboard-mesh.png.
 *
 * How soon a kill is seen: the least of three kills is held to a second. A machine that has other work delays any of
 * the six processes on that way at any time, but seldom all of them in three kills; a step that waits for a timer (a
 * poll, a page that gathers changes) delays each kill, the least as well. That the page itself waits for no timer is
 * held without any time in scale/dashboard.test.js, where its clock stands still. What each step took is printed.
 */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { openBrowser, savePicture } from "../fixture/browser.js";
import { MeshProcess, freePort } from "../fixture/mesh.js";
import { startProxy } from "../fixture/proxy.js";
import { listen } from "../fixture/sse.js";

const IMAGES = fileURLToPath(new URL("../../../../docs/images/", import.meta.url));
const MOST_MILLISECONDS_TO_SEE = 1_000;
/** The log of a proc is cut when its host finds it larger than this: a few thread dumps are. */
const LOG_LIMIT = "100KB";
const PATIENCE = { timeout: 60_000 };

let mesh;
let host;
let port;
let browser;
let page;
let joining;
const heard = [];
const seen = [];
const listening = new AbortController();

before(async () => {
  port = await freePort();
  mesh = new MeshProcess("run", "dev.vertxmesh.cli.PiVerticle", "--name", "pi", "--procs", "4", "--actors", "150", "--conf", '{"darts": 100}', "--set", "mesh.admin.enabled=false", "--set", `mesh.host.log-limit=${LOG_LIMIT}`);
  [, ...joining] = await mesh.said(/up (--cluster) (\S+) (--members) (\S+)/);
  host = await startHost();
  browser = await openBrowser({ colorScheme: "dark", height: 860 });
  page = browser.page;
});

after(async () => {
  listening.abort();
  await browser?.close();
  await host?.stop();
  await mesh?.stop();
});

async function startHost() {
  const started = (host = new MeshProcess("up", "--host", "lookout", ...joining, "--set", `mesh.admin.port=${port}`, "--set", "mesh.admin.url=http://ops.localhost/mesh/"));
  await started.said(/dashboard +http:/);
  return started;
}

const api = async (path) => (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).json();
const text = (selector) => page.locator(selector).innerText();
const visible = (selector) => page.waitForSelector(selector, PATIENCE);

test("loads: every host, proc and mesh", async () => {
  await page.goto(`http://127.0.0.1:${port}/`);
  await visible('article[data-mesh="pi"] [data-status="running"]:has-text("600")');
  await page.waitForFunction(() => document.querySelectorAll(".rack").length === 2, undefined, PATIENCE);
  assert.equal(await page.locator(".slot:not(.free)").count(), 4);
  assert.equal(await text(".where h1"), "pi");
  assert.match(await text("#headline"), /All 3 meshes running/);
  assert.match(await text("#touch"), /live/);
});

for (const hours of [-5, 5]) {
  test(`ages are the server's in a browser whose clock is off by ${hours} hours`, async () => {
    // In its first seconds a mesh is "up now", as it would be with a negative age.
    await page.locator('article[data-mesh="pi"] .about', { hasText: /up \d+ (s|min)\b/ }).first().waitFor(PATIENCE);
    const other = await openBrowser();
    try {
      await other.page.clock.setSystemTime(Date.now() + hours * 3_600_000);
      await other.page.goto(`http://127.0.0.1:${port}/`);
      const about = other.page.locator('article[data-mesh="pi"] .about').first();
      assert.match(await about.innerText(PATIENCE), /up \d+ (s|min)\b/);
    } finally {
      await other.close();
    }
  });
}

for (const strip of [true, false]) {
  test(`works below a path, behind a proxy that ${strip ? "drops" : "leaves"} it`, async () => {
    const proxy = await startProxy(port, strip);
    const behind = await browser.page.context().newPage();
    try {
      await behind.goto(`http://ops.localhost:${proxy.port}/mesh/#/mesh/pi/rank/3`);
      await behind.waitForSelector('article[data-mesh="pi"] [data-status="running"]:has-text("600")', PATIENCE);
      await behind.waitForSelector("#touch.live", PATIENCE);
      await behind.waitForFunction(() => (document.querySelector("#log pre")?.textContent.length ?? 0) > 10, undefined, PATIENCE);
      assert.equal(await behind.locator(".problem").count(), 0);
      assert.ok(await behind.locator(".logo").evaluate((logo) => logo.naturalWidth > 0));
    } finally {
      await behind.close();
      proxy.close();
    }
  });
}

test("a proc that is killed is seen without a reload", async () => {
  await listen(`http://127.0.0.1:${port}/api/v1/events?mesh=pi`, (type, body) => heard.push({ type, body, at: Date.now() }), listening.signal);
  seen.push(await killAndWatch(1));
  await visible('article[data-mesh="pi"] [data-status="failed"]:has-text("150")');
  assert.match(await text(".events"), /pi ranks 150-299 failed/);
});

/** Ends a proc, and tells what each step took until the page shows it: `{total, …}` in milliseconds. */
async function killAndWatch(rank) {
  const { procs } = await api("procs");
  const victim = procs.find((proc) => proc.rank === rank);
  const before = heard.length;
  // The page notes the time itself: asking it in turns would measure the asking.
  await page.evaluate(() => {
    const card = document.querySelector('article[data-mesh="pi"]');
    const shown = () => card.querySelector('[data-status="failed"]')?.textContent;
    const earlier = shown();
    window.seen = new Promise((done) => {
      new MutationObserver(() => shown() !== earlier && done(Date.now())).observe(card, { childList: true, characterData: true, subtree: true, attributes: true });
    });
  });
  const killed = Date.now();
  process.kill(victim.pid, "SIGKILL");
  const shown = await page.evaluate(() => window.seen);
  await until(() => failure(before));
  const { body, at } = failure(before);
  const ended = Date.parse(body["post-mortem"].ended);
  const judged = Date.parse(body.time);
  const took = { total: shown - killed, exit: ended - killed, judge: judged - ended, stream: at - judged, page: shown - at };
  console.log(
    `a kill was seen after ${took.total} ms: its host saw the exit after ${took.exit}, the controller judged it ${took.judge} later, ` +
      `a plain client had the event ${took.stream} later, the page showed it ${took.page} after that`,
  );
  return took;
}

const failure = (from) => heard.slice(from).find(({ type, body }) => type === "failure" && body["post-mortem"]);

async function until(condition) {
  const deadline = Date.now() + PATIENCE.timeout;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `${condition} did not become true`);
    await new Promise((resume) => setTimeout(resume, 20));
  }
}

test("from the grid to the cause and the log of the dead", async () => {
  const grid = page.locator('rank-grid[data-mesh="pi"]');
  await grid.click({ position: await grid.evaluate((element) => element.placeOf(207)) });
  await visible("#cause");
  assert.match(await text(".sentence"), /killed by signal 9 \(KILL\)/);
  assert.match(await text("#detail"), /Post-mortem/);
  await page.waitForFunction(() => (document.querySelector("#log pre")?.textContent.length ?? 0) > 10, undefined, PATIENCE);
  assert.equal(await page.locator("#log .problem").count(), 0);
  await page.mouse.move(5, 700);
  await picture("dashboard-mesh.png");
  await page.keyboard.press("Escape");
});

test("from a host to its proc, and to a thread dump of it", async () => {
  await page.click(".slot:not(.free) >> nth=0");
  await visible("#detail .kind:has-text('proc')");
  await page.click("#threads button");
  await visible("#threads pre");
  assert.match(await text("#threads"), /vert\.x-eventloop-thread/);
  assert.equal(await page.locator("#threads .problem").count(), 0);
});

test("a log is followed line by line, and what was cut off it is read as the previous one", async () => {
  const { procs } = await api("procs");
  const { proc, pid } = procs.find(({ rank }) => rank === 0);
  await page.goto(`http://127.0.0.1:${port}/#/proc/${proc}`);
  await visible("#log pre:has-text('takes actors at')");
  assert.doesNotMatch(await text("#log pre"), /Full thread dump/);
  // A stream begins with a tail that is shorter than a thread dump, so it must have sent that before the dump is written.
  await page.evaluate(() => {
    window.EventSource = class extends EventSource {
      constructor(url) {
        super(url);
        this.addEventListener("line", () => (window.following = true));
      }
    };
  });
  await page.click("#log button:text('follow')");
  await visible("#log button[aria-pressed=true]:text('follow')");
  await page.waitForFunction(() => window.following, undefined, PATIENCE);
  // A JVM that gets QUIT writes to its stdout where its threads are.
  process.kill(pid, "SIGQUIT");
  await page.waitForFunction(() => /Full thread dump[^]*JNI global ref/.test(document.querySelector("#log pre").textContent), undefined, PATIENCE);
  const below = await page.locator("#log pre").evaluate((log) => log.scrollHeight - log.scrollTop - log.clientHeight);
  assert.ok(below < 2, `what is written last is in view, and not ${below} pixels below`);
  await until(async () => {
    process.kill(pid, "SIGQUIT");
    return (await api(`logs/${proc}?previous=true`)).lines.length > 0;
  });
  await page.click("#log button:text('previous')");
  await visible("#log button[aria-pressed=true]:text('previous')");
  assert.equal(await page.getAttribute("#log button:text('follow')", "aria-pressed"), "false");
  await visible("#log pre:has-text('os_prio=')");
  await page.click("#log button:text('previous')");
  await visible("#log button[aria-pressed=false]:text('previous')");
  const { lines } = await api(`logs/${proc}?lines=200`);
  await until(async () => (await text("#log pre")).trim() === (lines.join("\n").trim() || "(empty)"));
  assert.equal(await page.locator("#log .problem").count(), 0);
  await page.keyboard.press("Escape");
});

test("the best of three kills is seen within a second", async () => {
  seen.push(await killAndWatch(2), await killAndWatch(3));
  const best = Math.min(...seen.map(({ total }) => total));
  assert.ok(best < MOST_MILLISECONDS_TO_SEE, `the best took ${best} ms`);
});

test("a server that stops and starts again: the page says that it lost touch, and recovers", async () => {
  listening.abort();
  await host.stop();
  await visible("#touch-banner.lost");
  assert.match(await text("#touch-banner"), /Lost the connection to the cluster at/);
  host = await startHost();
  await visible("#touch.live, #touch.returned");
  await visible('article[data-mesh="pi"] [data-status="failed"]:has-text("450")');
  await page.waitForSelector("#touch-banner", { state: "detached", ...PATIENCE });
});

test("nothing on the page complained", () => {
  assert.deepEqual(browser.problems, []);
});

async function picture(name) {
  if (process.env.SCREENSHOT) {
    await page.waitForTimeout(1_500);
    await savePicture(page, IMAGES + name);
  }
}
