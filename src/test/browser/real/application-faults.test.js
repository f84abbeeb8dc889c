/** What an application's page says at bad moments, in Chromium, about one real JVM. The tests build on each other. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { JavaProgram } from "../fixture/java.js";
import { freePort } from "../fixture/mesh.js";

const QUESTION = "**/api/v1/application?*";
const DESKTOP = { width: 1440, height: 1200 };
const ROOT_CAUSE = /caused by java.net.ConnectException: the broker refuses/;

const plant = new JavaProgram();
const confirmations = [];
let browser;
let page;
let site;
let webPort;
let shopPort;
/** The last one in the list, which moves to the top when it fails. */
let valve;

const card = (name) => page.locator(`article[data-name="${name}"]`);
const restartButton = (key) => page.getByRole("button", { name: `Restart key ${key}`, exact: true });
const shows = (locator, hasText) =>
  locator.filter({ hasText }).first().waitFor().catch(async (problem) => assert.fail(`${problem.message}\n${(await page.innerText("body")).slice(0, 4_000)}`));
const breakAll = (names) => fetch(`${site}/break?${new URLSearchParams({ names })}`);
const starts = () => fetch(`${site}/starts`).then((response) => response.json());
const hasFocus = (button) => button.and(page.locator(":focus")).waitFor();
const hasLevel = (name, level) => card(name).and(page.locator(`[data-level="${level}"]`)).waitFor();

before(async () => {
  await plant.compile("Plant");
  webPort = await freePort();
  shopPort = await freePort();
  [, site] = await plant.start([webPort, shopPort]).said(/^listening at (\S+)\n/m);
  browser = await openBrowser(DESKTOP);
  page = browser.page;
  page.setDefaultTimeout(90_000);
  page.on("dialog", (dialog) => confirmations.push(dialog.message()) && dialog.accept());
  await page.goto(`${site}/mesh/`);
  await shows(page.locator("#headline"), "Everything runs");
});

after(async () => {
  await browser?.close();
  await plant.stop();
});

test("a search lists the key itself first, also if it is pasted with blanks, and counts the matches", async () => {
  for (const [text, key, summary] of [["pump-1", "pump-1", "50 of 111 matches"], [" PUMP-29\u00a0", "pump-29", /^11 matches/], ["pump-2 ", "pump-2", "50 of 111 matches"]]) {
    await page.fill("#filter", text);
    await shows(card("pumps").locator(".keys summary"), summary);
    assert.equal(await card("pumps").locator(".key").first().innerText(), key);
  }
  for (const text of ["turbine", "pump.1", "pump-[", "pump-1&x=%", "pump+1#"]) {
    await page.fill("#filter", text);
    await shows(page.locator(".empty"), "No name or key matches.");
    await page.fill("#filter", "pumps ");
    await shows(card("pumps").locator(".keys summary"), "50 of 300 keys");
  }
  await page.fill("#filter", "");
});

test("an exception that a Router has caught is on the card", async () => {
  assert.equal((await fetch(`http://127.0.0.1:${webPort}/order`)).status, 500);

  await shows(card("Web").locator(".findings"), /threw .*NumberFormatException/);
  await shows(card("Web").locator("pre"), "Plant$Web");
  await hasLevel("Web", "trouble");
});

test("a card says that the exceptions of a Router that was not found are unknown, and how to see them", async () => {
  assert.equal((await fetch(`http://127.0.0.1:${shopPort}/order`)).status, 500);

  await shows(card("Shop"), /exceptions of its routes are unknown.*requestHandler/);
  assert.doesNotMatch(await card("Web").innerText(), /are unknown/);
  await hasLevel("Shop", "unknown");
  await hasLevel("Web", "trouble");
});

test("a deployed verticle whose successor does not start says so, also to a page that is opened later", async () => {
  await breakAll("Web");
  await card("Web").getByRole("button", { name: "Restart" }).click();
  await shows(card("Web").locator(".notice.failure"), "Web has no session");

  await page.reload();
  await shows(card("Web").locator(".findings"), /could not be replaced .*Web has no session/);
  await shows(card("Web").locator(".history summary"), "last: not replaced");
});

test("a key that fails is in the headline during any search, and its restart fails with the cause", async () => {
  valve = await card("valves").locator(".key").last().innerText();
  await breakAll(valve);
  await shows(page.locator("#findings"), new RegExp(`key ${valve}: .*no session`));
  for (const [text, result] of [["pump-299", page.locator(".keys summary", { hasText: /^1 match/ })], ["turbine", page.locator(".empty")]]) {
    await page.fill("#filter", text);
    await result.waitFor();
    await shows(page.locator("#headline"), /✕\s*1 failing/);
    await shows(page.locator("#findings"), new RegExp(`key ${valve}`));
  }
  await page.fill("#filter", "");

  await restartButton(valve).press("Enter");
  await shows(card("valves").locator(".notice.failure"), /does not run after its restart: .*no session.*the broker refuses/);
  await hasFocus(restartButton(valve));
});

test("on a phone, each cause is complete, with the exception that it wraps", async () => {
  await card("backup").getByRole("button", { name: "Trigger" }).click();
  await shows(card("backup").locator(".runs"), "running");
  await fetch(`${site}/fail`);
  await shows(card("backup").locator(".notice.failure"), "Triggered run: failed");
  await page.setViewportSize({ width: 360, height: 740 });

  for (const place of [page.locator("#findings"), card("valves").locator(".findings"), card("valves").locator(".keys"), card("backup").locator(".findings")]) {
    await shows(place, ROOT_CAUSE);
  }
  const clipped = await page.evaluate(() =>
    [document.documentElement, ...document.querySelectorAll("main :is(li, p, td, pre, h3, .rows)")]
      .filter((each) => each.scrollWidth > each.clientWidth + 1 || (!each.matches("html, .rows") && each.scrollHeight > each.clientHeight + 1))
      .map((each) => each.outerHTML.slice(0, 200)),
  );
  assert.deepEqual(clipped, []);
  await page.setViewportSize(DESKTOP);
});

test("a button keeps the focus while it is busy, and while its row moves or is briefly unknown", async () => {
  await breakAll("");
  await restartButton(valve).press("Enter");
  await shows(card("valves").locator(".notice"), "The key was restarted.");
  await shows(card("valves").locator(".extent"), "5 of 5");
  assert.notEqual(await card("valves").locator(".key").first().innerText(), valve);
  await hasFocus(restartButton(valve));

  await page.route(QUESTION, async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, calls: json.calls.map((call) => ({ ...call, keys: undefined, unknown: "it does not answer" })) } });
  });
  await restartButton(valve).waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "wait" });
  await hasFocus(restartButton(valve));

  await card("backup").getByRole("button", { name: "Trigger" }).press("Enter");
  await shows(card("backup").locator(".runs tr"), "running");
  await fetch(`${site}/finish`);
  await shows(card("backup").locator(".notice"), "Triggered run: succeeded");
  await hasFocus(card("backup").getByRole("button", { name: "Trigger" }));
});

test("a second click does not restart the key that has moved under the pointer", async () => {
  await page.fill("#filter", "valve-");
  await shows(card("valves").locator(".keys summary"), "5 matches");
  const [first, second] = await card("valves").locator(".key").allInnerTexts();
  const before = await starts();
  confirmations.length = 0;
  // Both clicks have one place, and a second between them, however busy the machine is.
  const click = (key, delay) =>
    restartButton(key).evaluate((button, delay) => {
      const event = new MouseEvent("click", { view: window, detail: 1, clientX: 400, clientY: 400 });
      button.dispatchEvent(Object.defineProperty(event, "timeStamp", { value: 1e9 + delay }));
    }, delay);

  await page.setViewportSize({ ...DESKTOP, height: 300 });
  await page.evaluate(() => scrollTo(0, 0));
  await click(first, 0);
  await shows(card("valves").locator(".notice"), "The key was restarted.");
  // So the browser keeps the rows in place when a finding above them appears.
  assert.equal(await page.evaluate(() => (scrollTo(0, 40), scrollY)), 40);
  await click(second, 1_000);

  await shows(card("valves").locator(".notice"), "Nothing was done");
  assert.deepEqual(confirmations, [`Restart ${first}, which is running?`]);
  assert.deepEqual(await starts(), { ...before, [first]: before[first] + 1 });
  await page.setViewportSize(DESKTOP);
  await page.fill("#filter", "");
});

test("a few keys that have failed together are counted", async () => {
  await breakAll("valve-.*");
  await shows(card("valves").locator(".findings"), "2 further keys not running");
  await breakAll("");

  await shows(card("valves").locator(".findings"), /5 keys failed, last .*no session/);
});

test("an outage is shown with its size, and so is its end, also to a page that is opened later", async () => {
  await breakAll("pump-.*");
  await shows(page.locator("#findings"), /outage: 300 of 300 keys are down since .*no session/);
  await breakAll("");
  await shows(card("pumps").locator(".extent"), "300 of 300");

  await page.reload();
  await shows(card("pumps").locator(".findings li:only-child"), /^\s*an outage ended .*, after .*: up to 300 keys were down, with failures like .*the broker refuses/);
  await hasLevel("pumps", "trouble");
});

test("an outage has its own cause and end beside a key with a wrong password", async () => {
  await breakAll("pump-7");
  await shows(card("pumps").locator(".findings"), /key pump-7: .*password/);
  await breakAll("pump-(7|1..)");
  await shows(page.locator("#findings"), "outage: 101 of 300 keys are down");
  await breakAll("pump-7");

  await shows(card("pumps").locator(".findings li"), /^an outage ended .* up to 101 keys were down, with failures like .*the broker refuses/);
  await shows(card("pumps").locator(".findings li"), /key pump-7.*password/);
  await breakAll("");
});

test("a job that overruns its period is judged by its runs, and one with a wrong clock is failing", async () => {
  const setClock = (job, minutes) => fetch(`${site}/clock?${new URLSearchParams({ job, minutes })}`);
  const overrun = async (end) => {
    await shows(card("export").locator(".runs tr").first(), "running");
    await setClock("export", 1);
    await fetch(`${site}/export/${end}`);
  };
  await setClock("invoices", 60);
  await setClock("export", 1);
  await shows(card("invoices").locator(".runs tr"), "succeeded");
  await setClock("invoices", -60);

  await overrun("fail");
  await shows(card("export").locator(".findings:has(.trouble) .failure"), /last run failed: .*the broker refuses/);
  await overrun("finish");
  await hasLevel("export", "trouble");
  await shows(card("export").locator(".findings"), "times were skipped");
  await shows(card("invoices").locator(".findings .failure"), "Correct the clocks");
});

test("a job can be paused while its triggered run is open", async () => {
  const button = (name) => card("backup").getByRole("button", { name });
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route("**/trigger", (route) => released.then(() => route.fulfill({ json: { outcome: "succeeded" } })), { times: 1 });
  await button("Trigger").press("Enter");
  await button("Pause").press("Enter");

  await shows(card("backup").locator(".findings"), "paused");
  release();
  await button("Resume").press("Enter");
  await button("Pause").waitFor();
  await button("Trigger").and(page.locator('[aria-disabled="false"]')).waitFor();
});

test("that a run has no answer yet is said only until it has ended", async () => {
  await card("backup").getByRole("button", { name: "Trigger" }).click();
  await shows(card("backup").locator(".notice"), "no answer yet");
  await shows(card("backup").locator(".runs tr"), "running");

  await fetch(`${site}/finish`);

  await card("backup").locator(".notice").waitFor({ state: "detached" });
  assert.match(await card("backup").locator(".runs tr").first().innerText(), /succeeded/);
});

for (const [name, answer] of Object.entries({
  "a page of HTML": { contentType: "text/html", body: "<h1>Maintenance</h1>" },
  "a redirect": { status: 302, headers: { location: "/maintenance" } },
  "Retry-After: 3600": { status: 503, headers: { "retry-after": "3600" } },
  "other JSON": { json: { message: "maintenance" } },
})) {
  test(`the page recovers, with its search, after a proxy has answered with ${name}`, async () => {
    await page.fill("#filter", "valves");
    await page.route(QUESTION, (route) => route.fulfill(answer));
    await shows(page.locator("#touch"), "disconnected");

    await page.unroute(QUESTION);

    await shows(page.locator("#touch"), "live");
    await shows(card("valves"), "5 of 5");
    assert.equal(await page.inputValue("#filter"), "valves");
  });
}

test("the page has had no error", () => assert.deepEqual(browser.problems, []));
