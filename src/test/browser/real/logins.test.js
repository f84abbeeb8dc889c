/** The page in Chromium, behind each kind of login, in one shop that has sessions, customers and a CSRFHandler. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { openBrowser } from "../fixture/browser.js";
import { JavaProgram } from "../fixture/java.js";

const KEY = "a key that signs the tokens of this test";
/** Longer than two periods of the page. */
const QUIET_MILLISECONDS = 1_200;
const HOUR_MILLISECONDS = 3_600_000;

const shop = new JavaProgram();
let provider;
let browser;
let page;
let site;
let password = "secret";

/** An OAuth2 provider at which one click logs in. The code is the user's name. */
async function provide(asked, answer) {
  const { pathname, searchParams } = new URL(asked.url, "http://provider");
  if (pathname === "/token") {
    const username = new URLSearchParams(await text(asked)).get("code");
    answer.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify({ access_token: "opaque", token_type: "bearer", username }));
  } else {
    const back = `${searchParams.get("redirect_uri")}?${new URLSearchParams({ code: "ada", state: searchParams.get("state") })}`;
    answer.writeHead(200, { "content-type": "text/html" }).end(`<a href="${back}">Continue as ada</a>`);
  }
}

function sendToken(seconds) {
  const part = (json) => Buffer.from(JSON.stringify(json)).toString("base64url");
  const content = `${part({ alg: "HS256", typ: "JWT" })}.${part({ sub: "ada", exp: Math.floor(Date.now() / 1_000) + seconds })}`;
  return page.setExtraHTTPHeaders({ authorization: `Bearer ${content}.${createHmac("sha256", KEY).update(content).digest("base64url")}` });
}

async function submitForm(name) {
  await page.fill("[name=username]", name);
  await page.fill("[name=password]", password);
  await Promise.all([page.waitForResponse((response) => response.request().method() === "POST"), page.click("button")]);
  await page.waitForSelector("[name=password]", { state: "detached" });
}

/** Answers the browser's dialog, which then keeps the password as it does for a person. */
async function typePassword(open) {
  const devTools = await page.context().newCDPSession(page);
  devTools.on("Fetch.requestPaused", ({ requestId }) => devTools.send("Fetch.continueRequest", { requestId }));
  devTools.on("Fetch.authRequired", ({ requestId }) =>
    devTools.send("Fetch.continueWithAuth", { requestId, authChallengeResponse: { response: "ProvideCredentials", username: "ada", password } }),
  );
  await devTools.send("Fetch.enable", { handleAuthRequests: true, patterns: [{ resourceType: "Document" }] });
  await open();
  await page.waitForSelector("#headline");
  await devTools.detach();
}

/** Each logs the operator in, around a step that opens the page. */
const LOGINS = {
  basic: typePassword,
  jwt: (open) => sendToken(600).then(open),
  form: (open) => open().then(() => submitForm("ada")),
  oauth2: (open) => open().then(() => page.getByText("Continue as ada").click()),
};

const starts = () => fetch(`${site}/starts`).then((response) => response.json());
const card = (name) => page.locator(`article[data-name="${name}"]`);
const shows = (locator, hasText) => locator.filter({ hasText }).first().waitFor();

/** Lets the clock of the page stand still, so far ahead of its current time. A reload ends that. */
function stopClock(ahead) {
  return page.evaluate((milliseconds) => {
    const time = Date.now() + milliseconds;
    Date.now = () => time;
  }, ahead);
}

/** Ends all sessions, and changes the password. */
async function expire() {
  password += "x";
  await fetch(`${site}/expire/${password}`);
}

before(async () => {
  provider = createServer(provide).listen(0, "127.0.0.1");
  await once(provider, "listening");
  await shop.compile("Logins", /vertx-auth-(jwt|oauth2)-/);
  [, site] = await shop.start([`http://127.0.0.1:${provider.address().port}`, KEY]).said(/^listening at (\S+)\n/m);
  browser = await openBrowser();
  page = browser.page;
  page.setDefaultTimeout(45_000);
  page.on("dialog", (dialog) => dialog.accept());
});

after(async () => {
  await browser?.close();
  await shop.stop();
  provider.close().closeAllConnections();
});

for (const name of ["basic", "jwt", "form", "oauth2", "basic-guard", "jwt-guard"]) {
  const [kind, isGuard] = name.split("-");

  test(`${kind} ${isGuard ? "as the guard" : "with a role"}: a customer gets nothing, the buttons work, and an expired login is renewed`, async () => {
    const url = `${site}/mesh/${name}/`;
    await page.setExtraHTTPHeaders({});
    await page.goto(`${site}/login`);
    await expire();
    await page.reload();
    await submitForm("carl");
    const started = await starts();
    await page.goto(`${site}/login`);
    const statuses = await page.evaluate(async (url) => {
      const headers = { "x-requested-with": "XMLHttpRequest", "x-xsrf-token": document.querySelector("input").value };
      const status = (path, method) => fetch(url + path, { method, headers }).then((response) => response.status);
      return [await status("", "GET"), await status("api/v1/application", "GET"), await status("api/v1/meshes/billing/restart", "POST")];
    }, url);
    assert.deepEqual(statuses, Array(3).fill(isGuard ? 401 : 403));
    assert.equal(await starts(), started);

    if (!isGuard) {
      await expire();
    }
    await LOGINS[kind](() => page.goto(url));
    await card("billing").getByRole("button", { name: "Restart" }).click();
    await shows(card("billing"), "Restarted.");
    await card("report").getByRole("button", { name: "Trigger" }).click();
    await shows(card("report"), "Triggered run: succeeded");
    assert.equal(await starts(), started + 1);
    if (isGuard) {
      assert.equal(await page.evaluate(() => fetch("/me").then((response) => response.text())), "carl");
    }

    await stopClock(0);
    if (kind === "jwt") {
      await sendToken(-1);
    }
    await expire();
    await page.waitForSelector("#login-banner");
    const later = [];
    const note = (request) => later.push(request.url());
    page.on("request", note);
    // A redirect may come from a proxy, and is retried after a pause. A refused login is never retried.
    await stopClock(kind === "basic" || kind === "jwt" ? HOUR_MILLISECONDS : 0);
    await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    await pause(QUIET_MILLISECONDS);
    page.off("request", note);
    assert.deepEqual(later, []);

    await LOGINS[kind](() => page.getByRole("button", { name: "Log in again" }).click());
    await shows(card("billing"), "1 of 1");
    assert.equal(page.url(), url);
  });
}

test("an action is repeated once if its CSRF token has been replaced", async () => {
  const statuses = [];
  page.on("response", (response) => response.request().method() === "POST" && statuses.push(response.status()));
  await page.route("**/pause", (route) => route.continue({ headers: { ...route.request().headers(), "x-xsrf-token": "outdated" } }), { times: 1 });

  await card("report").getByRole("button", { name: "Pause" }).click();

  await shows(card("report").locator(".findings"), "paused");
  assert.deepEqual(statuses, [403, 200]);
});

test("the page has had no error, and the shop no warning about its guards", () => {
  assert.deepEqual(browser.problems.filter((problem) => !/status of 40[134]/.test(problem)), []);
  assert.doesNotMatch(shop.output, /admits everybody/);
});
