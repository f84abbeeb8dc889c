import assert from "node:assert/strict";
import { test } from "node:test";
import { combine, remember, stackText } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/application.js";

const TIME = "2030-01-01T12:00:00Z";
const billing = { name: "billing", call: "singleton", mesh: "billing", exceptions: [] };
const running = { ...billing, size: 1, running: 1, places: [{ jvm: "a", running: 1 }] };
const answer = (jvm, jvms, ...calls) => ({ time: TIME, jvm, jvms, calls });
const active = (...calls) => answer("a", [{ jvm: "a", pid: 1, role: "active" }], ...calls);
const standby = answer("b", [{ jvm: "a", role: "chosen" }, { jvm: "b", pid: 1, role: "standby" }], { ...billing, unknown: "a standby cannot see it" });

test("a standby's answer adds to the active JVM's, until that is two seconds old", () => {
  const answers = remember([], active(running), 0);

  const both = combine(remember(answers, standby, 1_999));
  assert.deepEqual([both.level, both.jvms.map(({ role }) => role)], ["well", ["active", "standby"]]);

  const alone = combine(remember(answers, standby, 2_000));
  assert.deepEqual([alone.level, alone.active, alone.cards[0].running], ["unknown", ["a"], undefined]);
});

test("an exception keeps a verticle from being green for five minutes", () => {
  const level = (time) => combine([{ body: active({ ...running, exceptions: [{ time, keys: [], count: 3, cause: "broken" }] }) }]).level;
  assert.deepEqual([level("2030-01-01T11:55:00Z"), level("2030-01-01T11:54:59Z")], ["trouble", "well"]);
});

const findings = (call) => combine([{ body: active({ ...running, ...call }) }]).cards[0].findings.map(({ level, text }) => `${level}: ${text}`);

test("the keys that a search lists do not change the findings", () => {
  const failed = { key: "a", status: "failed", cause: "broken" };
  for (const keys of [[], [failed], [{ key: "b", status: "running" }], [{ key: "c", status: "failed" }]]) {
    assert.deepEqual(findings({ call: "perKey", size: 3, problems: [failed], keys }), ["failure: key a: failed: broken", "trouble: 1 further key not running"]);
  }
});

test("the end of an outage takes the place of its failures for five minutes, but not of later ones", () => {
  const after = (until, time) =>
    findings({
      call: "perKey",
      "past-outage": { since: "2030-01-01T11:54:00Z", until, peak: 1000, cause: "refused" },
      "last-failure": { time, event: "failed", count: 1, keys: ["a"], cause: "broken" },
    });
  const ended = "trouble: an outage ended 5 min ago, after 1 min: up to 1,000 keys were down, with failures like";

  assert.deepEqual(after("2030-01-01T11:55:00Z", "2030-01-01T11:55:00Z"), [`${ended} refused`]);
  assert.deepEqual(after("2030-01-01T11:55:00Z", TIME), [`${ended} refused`, "trouble: key a failed just now: broken"]);
  assert.deepEqual(after("2030-01-01T11:54:59Z", "2030-01-01T11:54:58Z"), []);
});

test("the exceptions that a JVM of 0.11 has counted for many keys are not blamed on the last one", () => {
  const exceptions = [{ time: TIME, keys: ["a"], count: 300, cause: "broken" }];
  assert.deepEqual(findings({ call: "perKey", exceptions }), ["trouble: threw 300 times, last in key a just now: broken"]);
});

test("a stack ends with the application's last frame", () => {
  const thrown = { type: "E", message: "m", stack: ["io.vertx.A.a()", "shop.B.b()", "io.netty.C.c()"], causes: [] };
  assert.equal(stackText(thrown), "E: m\n  at io.vertx.A.a()\n  at shop.B.b()\n  ... 1 more");
});

test("each JVM shows its entities instead of its shards, and an id that is asleep is no finding and no match", () => {
  const places = [{ jvm: "a", running: 128 }, { jvm: "b", running: 128 }];
  const entities = { active: 5, starts: 5, stops: 0, failures: 0, jvms: { a: 5, b: 0 } };
  const keys = [{ key: "ada", status: "not-exist", jvm: "a" }];
  const [card] = combine([{ body: active({ ...billing, call: "onDemand", size: 256, running: 256, places, entities, keys }) }]).cards;
  assert.deepEqual([card.places.map(({ running }) => running), card.keys.length, card.findings], [[5, 0], 0, []]);
});
