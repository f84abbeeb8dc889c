/** Durable entities on an application's page, in Chromium, with one real JVM. The tests build on each other. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openBrowser } from "../fixture/browser.js";
import { JavaProgram } from "../fixture/java.js";

const QUESTION = "**/api/v1/application?*";
const MARKUP = "<img src=x onerror=alert(1)>";

const bank = new JavaProgram();
const confirmations = [];
let agrees = true;
let browser;
let page;
let site;

const card = (name) => page.locator(`article[data-name="${name}"]`);
const failingCall = (name, hasText) => card(name).locator(".failing-calls tbody", { hasText });
const stopButton = (id) => page.getByRole("button", { name: `Stop id ${id}`, exact: true });
const thrownBy = (id) => card("wallets").locator(".exceptions .entry", { hasText: `key ${id}:` });
const shows = (locator, hasText) =>
  locator.filter({ hasText }).first().waitFor().catch(async (problem) => assert.fail(`${problem.message}\n${(await page.innerText("body")).slice(0, 4_000)}`));
const get = (path, query) => fetch(`${site}/${path}?${new URLSearchParams(query)}`).then((response) => response.text());

before(async () => {
  await bank.compile("Bank");
  [, site] = await bank.start([]).said(/^listening at (\S+)\n/m);
  browser = await openBrowser({ height: 1200 });
  page = browser.page;
  page.setDefaultTimeout(90_000);
  page.on("dialog", (dialog) => confirmations.push(dialog.message()) && (agrees ? dialog.accept() : dialog.dismiss()));
  await page.goto(`${site}/mesh/`);
  await shows(page.locator("#headline"), "Everything runs");
});

after(async () => {
  await browser?.close();
  await bank.stop();
});

test("a card counts the writes, and an entity that is stopped keeps its state", async () => {
  await shows(card("wallets").locator(".store"), /^0 writes · oldest due call: none$/);
  await get("pay", { id: "ada", name: "wallets", payee: "bob" });
  await shows(card("wallets").locator(".store"), /^2 writes · recently [\d.]+ m?s each/);

  await page.fill("#filter", "bob");
  await shows(card("wallets").locator(".keys tr"), /bob\s*running/);
  await shows(stopButton("bob"), /^Stop$/);
  await shows(card("wallets").locator(".actions"), /^Restart all shards$/);
  await stopButton("bob").press("Enter");
  await card("wallets").locator(".keys").waitFor({ state: "detached" });
  await shows(card("wallets").locator(".notice"), "bob stops until its next call.");
  assert.equal(await get("balance", { id: "bob" }), "7");
  await page.fill("#filter", "");
});

test("an id without an entity is no match, and was not running if it is stopped", async () => {
  const answered = page.waitForResponse(/filter=zzzz/).then(() => page.waitForRequest(/filter=zzzz/));
  await page.fill("#filter", "zzzz");
  await answered;
  await shows(page.locator(".empty"), "No entity with this id is active.");

  await page.fill("#filter", "ada");
  await page.route("**/restart-key", (route) => route.continue({ postData: { key: "adda" } }), { times: 1 });
  await stopButton("ada").press("Enter");
  await shows(card("wallets").locator(".notice"), "was not running");
  await page.fill("#filter", "");
});

test("two ids that throw at one line have their own counts, and a search finds the earlier one", async () => {
  await get("freeze", { ids: "kim|lee|guest.*" });
  for (const id of [...Array(30).fill("kim"), "lee"]) {
    await get("deposit", { id });
  }
  await shows(card("wallets").locator(".findings"), /key lee threw (just now|[^:]* ago) \(other keys: 30 times\).*lee is frozen/);
  await shows(thrownBy("kim"), "key kim: 30 times");
  await shows(thrownBy("lee"), "key lee: in ");

  await get("audit", { id: "max" });
  for (let guest = 0; guest < 12; guest++) {
    await get("deposit", { id: `guest-${guest}` });
  }
  await thrownBy("guest-11").waitFor();
  assert.deepEqual([await thrownBy("max").count(), await thrownBy("kim").count()], [1, 0]);
  await page.fill("#filter", "kim");
  await shows(card("wallets").locator(".exceptions .entry").first(), /30 times[^]*kim is frozen/);
  await page.fill("#filter", "");
});

test("a stack that is being read stays in its place when its exception recurs", async () => {
  const entries = () => card("wallets").locator(".exceptions pre").evaluateAll((all) => all.map((pre) => `${pre.matches(":focus")} ${pre.textContent}`));
  await thrownBy("kim").waitFor({ state: "detached" });
  await thrownBy("guest-9").waitFor();
  await thrownBy("max").locator("pre").focus();
  const before = await entries();

  await get("audit", { id: "max" });
  await get("deposit", { id: "guest-9" });

  await shows(thrownBy("max"), "2 times");
  await shows(thrownBy("guest-9"), "2 times");
  assert.deepEqual(await entries(), before);
});

test("a failing call, a failing reminder and a call to an unknown name each have their cause, as text", async () => {
  await get("freeze", { ids: "<.*|eve" });
  await get("pay", { id: "ada", name: "wallets", payee: MARKUP });
  await get("save-up", { id: "eve", label: "<b>rent</b>" });
  await get("pay", { id: "ada", name: "purses", payee: "bob" });

  await shows(failingCall("wallets", `deposit to ${MARKUP}`), `${MARKUP} is frozen`);
  await shows(failingCall("wallets", "reminder <b>rent</b>"), "eve is frozen");
  await shows(failingCall("purses", "deposit to bob"), "no JVM runs durable entities named 'purses'");
  await shows(card("purses").locator(".store"), /^oldest due call: \d/);
  await shows(page.locator("#findings"), /wallets 2 stored calls are failing, such as the call .*is frozen/);
  await shows(page.locator("#headline"), "2 failing");
  assert.equal(await page.locator("main :is(img, td b)").count(), 0);
});

test("a call is discarded only after a confirmation, and another succeeds at its retry", async () => {
  const discard = failingCall("wallets", "onerror").getByRole("button", { name: "Discard" });
  confirmations.length = 0;
  agrees = false;
  await discard.press("Enter");
  agrees = true;
  await discard.press("Enter");
  await shows(card("wallets").locator(".notice"), "was discarded");
  await shows(card("wallets").locator(".failing-calls summary"), /^1 failing call/);
  assert.equal(confirmations.length, 2);
  assert.match(confirmations[0], /^Discard the call \S*deposit to <img/);

  await failingCall("wallets", "rent").getByRole("button", { name: "Retry" }).press("Enter");
  await shows(card("wallets").locator(".notice"), "is due now");
  await get("freeze", { ids: "" });
  await card("wallets").locator(".failing-calls").waitFor({ state: "detached" });
  assert.deepEqual([await get("balance", { id: "eve" }), await get("balance", { id: MARKUP })], ["7", "0"]);

  await failingCall("purses", "bob").getByRole("button", { name: "Discard" }).press("Enter");
  await card("purses").waitFor({ state: "detached" });
});

test("what was not measured is unknown", async () => {
  await page.route(QUESTION, async (route) => {
    const json = await (await route.fetch()).json();
    const unmeasured = (call) => ({ ...call, writes: { ...call.writes, unmeasured: ["bank-2"] }, "stored-calls": { unknown: "connection refused" } });
    await route.fulfill({ json: { ...json, calls: json.calls.map((call) => (call.writes ? unmeasured(call) : call)) } });
  });
  await shows(card("wallets").locator(".store"), "unknown in bank-2 · oldest due call: unknown");
  await shows(page.locator("#findings .unknown"), "its stored calls are unknown: connection refused");
  await page.unrouteAll({ behavior: "wait" });
});

test("the page has had no error", () => assert.deepEqual(browser.problems, []));
