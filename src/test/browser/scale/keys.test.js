/** The page in Chromium, with 10,000 keys and a scheduled job. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { MockCluster, event, rankRow } from "../fixture/mock-cluster.js";
import { MockServer } from "../fixture/mock-server.js";

const MARKUP = "<b id=markup>a&b</b>/#?\u202e";
const SHOWN = "<b id=markup>a&b</b>/#?\\u202e";
const ROWS = Array.from({ length: 10_000 }, (_, rank) => ({ key: `device-${rank}`, rank, status: "running", jvm: `shop-${rank % 3}`, cause: "" }));
Object.assign(ROWS[0], { key: MARKUP, status: "failed", cause: "no route to the device" });
ROWS[1].key = "x".repeat(256);

class Application extends MockCluster {
  constructor() {
    super();
    const failed = { ...event(this.ago(1), "devices", "0", "failed", "actor devices[0]", ROWS[0].cause), keys: [MARKUP] };
    const run = { "planned-time": this.ago(5), attempt: 1, outcome: "timed-out", message: "it took over <i>1m</i>" };
    this.meshes = [
      this.mesh("devices", {
        on: "", actor: "mesh:spread", extent: "keys=10240", keys: this.keys("", 50), events: [failed],
        ranks: [rankRow("0", 1, "failed"), rankRow("1-9999", 9999, "running")],
      }),
      this.mesh("purge", {
        on: "", actor: "mesh:singleton", extent: "ranks=1", ranks: [rankRow("0", 1, "running")],
        job: { schedule: "0 3 * * * UTC", paused: false, "next-run": this.ago(-1435), "last-run": run },
      }),
    ];
  }

  keys(filter, limit) {
    return { total: ROWS.length, running: ROWS.length - 1, keys: ROWS.filter(({ key }) => key.includes(filter)).slice(0, limit) };
  }

  rank(name, rank) {
    return { ...super.rank(name, rank), key: ROWS[rank].key };
  }
}

const server = new MockServer(new Application());
let browser;
let page;

before(async () => {
  browser = await openBrowser();
  page = browser.page;
  await page.goto(await server.start());
});

after(async () => {
  await browser?.close();
  await server.stop();
});

const text = (selector) => page.locator(selector).innerText();
const shows = (selector, hasText) => page.locator(selector, { hasText }).waitFor();

test("cards and events name keys and runs, as text", async () => {
  assert.equal(await text(".card .key"), `Not running: ${SHOWN}`);
  await shows(".events li", `key ${SHOWN} failed`);
  assert.match(await text(".card .job"), /^0 3 \* \* \* UTC · next /);
  assert.match(await text(".card.trouble .run"), /timed out: it took over <i>1m<\/i>$/);
});

test("the first keys are listed, and a search finds any other", async () => {
  await page.click(".card[data-mesh=devices] h3 a");
  assert.equal(await text("#key-count"), "50 of 10,000 keys");
  assert.ok(await page.locator("#detail").evaluate((pane) => pane.scrollWidth <= pane.clientWidth));
  assert.equal(await page.locator("#markup").count(), 0);

  await page.fill("#key-filter", "a&b</b>/#");
  await shows("#key-count", /^1 of/);
  assert.equal(await text(".key-table a"), SHOWN);

  await page.fill("#key-filter", "");
  await page.locator("#key-filter").pressSequentially("9876");
  await shows(".key-table tr:only-child", "device-9876");
  ROWS[9876].status = "stopping";
  server.tell("mesh", server.cluster.meshes[0]);
  await shows(".key-table tr", "stopping");

  await page.click(".key-table a");
  await shows("#detail dd", "device-9876");
  assert.deepEqual(browser.problems, []);
});
