/**
 * An application's page in Chromium, behind a load balancer whose two real JVMs take turns: on Hazelcast, and as an
 * active JVM with its standby. SCREENSHOT=1 writes docs/images/application.png.
 *
 * A loaded machine delays any single step, so each suite holds the median of its delays to two seconds, and prints all.
 */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { Application } from "../fixture/application.js";
import { openBrowser, savePicture } from "../fixture/browser.js";

const IMAGES = fileURLToPath(new URL("../../../../docs/images/", import.meta.url));
const PATIENCE = { timeout: 45_000 };
const MARKUP = "<img src=x onerror=alert(1)>";

for (const clustered of [true, false]) {
  describe(clustered ? "on Hazelcast" : "with a standby", () => {
    const application = new Application();
    const delays = [];
    let browser;
    let page;

    const card = (name) => page.locator(`article[data-name="${name}"]`);
    const jvm = (name) => page.locator(`article[data-jvm="${name}"]`);
    const shows = (locator, text) =>
      locator.filter({ hasText: text }).first().waitFor(PATIENCE).catch(async (problem) => assert.fail(`${problem.message}\n${await page.innerText("body")}\n${application.output.slice(-3_000)}`));
    async function showsSoon(locator, text) {
      const began = performance.now();
      await shows(locator, text);
      delays.push(Math.round(performance.now() - began));
    }

    before(async () => {
      const url = await application.start(clustered);
      for (let request = 0; request < 3; request++) {
        await application.get("shop-a", "/order?amount=many");
      }
      browser = await openBrowser({ height: 1200, colorScheme: "dark" });
      page = browser.page;
      page.on("dialog", (dialog) => (dialog.type() === "confirm" ? dialog.accept() : assert.fail("text was run as a script")));
      await page.goto(url);
    });

    after(async () => {
      await browser?.close();
      await application.stop();
    });

    test("it shows the six calls, their JVMs, and what was thrown before it was opened", async () => {
      const calls = { Web: "deployVerticle", printer: "supervise", billing: "singleton", customers: "spread", devices: "perKey", report: "schedule" };
      for (const [name, call] of Object.entries(calls)) {
        await shows(card(name).locator(".kind"), call);
      }
      await shows(card("printer"), "2 of 2");
      await shows(card("customers"), "6 of 6");
      await shows(card("billing").locator(".places"), "shop-");
      await shows(jvm("shop-a"), "active");
      await shows(jvm("shop-b").locator(".role"), clustered ? "active" : "standby");
      await shows(card("Web"), "threw 3 times");
      assert.notEqual(await card("Web").getAttribute("data-level"), "well");
    });

    test("it shows an exception with its stack, a failing key with its cause, and a failed run, all as text", async () => {
      await application.get("shop-b", `/order?amount=${encodeURIComponent(MARKUP)}`);
      await showsSoon(card("Web").locator("pre"), /onerror[^]*Application\$Web\.total/);

      application.keys[MARKUP] = { password: "hunter2-secret", broken: true };
      await application.get("shop-a", "/refresh");
      await showsSoon(page.locator("#findings"), /key <img.*ConnectException/);

      const succeeded = /succeeded\s+\S+ m?s/;
      await shows(card("report").locator(".runs tr"), succeeded);
      application.failure = MARKUP;
      await card("report").getByRole("button", { name: "Trigger" }).click();
      await showsSoon(card("report"), /last run failed: .*<img/);
      await shows(card("report").locator(".runs tr"), succeeded);

      assert.equal(await page.locator("main img").count(), 0);
      assert.doesNotMatch(await application.get("shop-a", "/ops/mesh/api/v1/application"), /hunter2/);
      if (process.env.SCREENSHOT && clustered) {
        delete application.keys[MARKUP];
        application.keys["pump-7"] = { password: "hunter2-secret", broken: true };
        application.failure = "the table revenue is locked";
        await application.get("shop-b", "/order?amount=12.50");
        await application.get("shop-a", "/refresh");
        await page.waitForFunction(() => [...document.querySelectorAll(".runs tr")].slice(0, 8).every((row) => !row.innerText.includes("<img")), undefined, PATIENCE);
        await page.evaluate(() => scrollTo(0, 0));
        await savePicture(page, `${IMAGES}application.png`);
      }
      application.failure = undefined;
    });

    test("its actions pause a job, and restart a key and a verticle", async () => {
      await card("report").getByRole("button", { name: "Pause" }).click();
      await shows(card("report").locator(".findings"), "paused");
      await card("report").getByRole("button", { name: "Resume" }).click();
      await shows(card("report").locator(".about"), "next");
      await card("devices").getByRole("button", { name: "Restart key pump-1" }).click();
      await shows(card("devices"), "The key was restarted.");
      for (const [name, button] of [["billing", "Restart"], ["printer", "Restart in shop-b"], ["Web", "Restart in shop-a"]]) {
        await card(name).getByRole("button", { name: button }).click();
        await shows(card(name).locator(".notice"), "Restarted.");
      }
    });

    if (clustered) {
      test("it shows a move, and a frozen JVM as unknown", async () => {
        // The page may still show the restart above, during which the singleton has no place.
        const from = await card("billing").locator(".places span").innerText();
        const to = from === "shop-a" ? "shop-b" : "shop-a";
        await application.get(from, "/leave");
        await showsSoon(card("billing").locator(".places"), to);
        await shows(card("billing").locator(".history"), "moved");

        await page.goto(application.url(from, "/ops/mesh/"));
        await shows(card("billing"), "1 of 1");
        application.signal(to, "SIGSTOP");
        await shows(card("billing").locator(".extent"), "unknown");
        await shows(page.locator("#findings"), "does not answer");
      });
    } else {
      test("it counts entities without listing them, and finds one id without starting it", async () => {
        await shows(card("carts").locator(".kind"), "onDemand");
        await shows(card("carts").locator(".extent"), /^\W*0\s*active/);
        assert.match(await application.get("shop-a", `/carts?${Array.from({ length: 200 }, (_, index) => `id=cart-${index}`).join("&")}`), /done/);
        await showsSoon(card("carts").locator(".extent"), /200\s*active/);
        assert.doesNotMatch(await application.get("shop-a", "/ops/mesh/api/v1/application"), /cart-\d/);

        const row = card("carts").locator(".keys tr");
        const answered = page.waitForResponse(async (response) => /filter=cart-200/.test(response.url()) && /not-exist/.test(await response.text()), PATIENCE);
        await page.fill("#filter", "cart-200");
        await answered;
        await shows(page.locator(".empty"), "No entity with this id is active.");
        await page.fill("#filter", "cart-7");
        await shows(row, /cart-7\s*running\s*shop-/);
        await row.getByRole("button").click();
        await row.waitFor({ state: "detached", ...PATIENCE });
        await card("carts").and(page.locator('[data-level="well"]')).waitFor(PATIENCE);
        await shows(card("carts").locator(".counts"), "200 starts · 1 stop · 0 failures");

        assert.match(await application.get("shop-a", `/carts?id=${encodeURIComponent(MARKUP)}`), /failed/);
        await page.fill("#filter", "");
        await shows(card("carts").locator(".counts"), "1 failure");
        await shows(card("carts").locator(".exceptions"), /key <img[^]*no row for <img/);
        assert.equal(await page.locator("main img").count(), 0);
      });

      test("it shows a lost arbiter, and a standby names the active JVM", async () => {
        for (const fault of ["refusing", "frozen"]) {
          application.arbiter = fault;
          await showsSoon(page.locator("#findings"), "the arbiter does not answer");
          application.arbiter = "up";
          await shows(jvm("shop-a"), "the arbiter answers");
          await shows(jvm("shop-b"), "the arbiter answers");
        }

        await page.goto(application.url("shop-b", "/ops/mesh/"));
        await shows(page.locator("#headline"), "This JVM is a standby. shop-a is active");
        assert.equal(await card("billing").getAttribute("data-level"), "unknown");

        await application.get("shop-a", "/leave");
        await shows(card("billing").locator(".places"), "shop-b");
        application.signal("shop-b", "SIGKILL");
        await shows(page.locator("#headline"), "Unknown");
      });
    }

    test("it has taken two seconds at most, and has had no error", (context) => {
      context.diagnostic(`delays: ${delays.join(", ")} ms`);
      assert.ok([...delays].sort((first, second) => first - second)[delays.length >> 1] <= 2_000);
      assert.deepEqual(browser.problems.filter((text) => !text.includes("status of 404")), []);
    });
  });
}
