import assert from "node:assert/strict";
import { test } from "node:test";
import { event, killed, rankRow } from "../fixture/mock-cluster.js";
import { density, unreadOf, whom } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/events.js";
import { counts, lookRuns } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/looks.js";
import { headline } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/overview.js";
import { EMPTY, reduce, versionsOf } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/state.js";
import { formatRanks } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/ranks.js";
import { everything } from "../../../main/resources/dev/vertxmesh/http/webroot/js/net/api.js";

const NOW = Date.parse("2026-05-04T03:12:00Z");
const at = (seconds) => new Date(NOW - seconds * 1000).toISOString();
const pi = (more = {}) => ({ mesh: "pi", kind: "actors", extent: "actors=8", status: "running", ranks: [rankRow("0-7", 8, "running")], "out-of-reach": "", places: [], sentence: "8 actors running", ...more });
const loaded = (meshes = [pi()], since) => ({ type: "loaded", body: { cluster: { cluster: "test" }, hosts: [], procs: [], meshes, since } });
const told = (body) => ({ type: "failure", body });
const look = (state) => Object.fromEntries(counts(state.meshes.get("pi").looks).map(({ name, count }) => [name, count]));

test("a failure changes its ranks at once, and is told once", () => {
  const state = [loaded(), told(killed(at(1), "pi", "2-3")), told(killed(at(1), "pi", "2-3"))].reduce(reduce, EMPTY);
  assert.deepEqual(look(state), { failed: 2, running: 6 });
  assert.equal(state.events.length, 1);
  assert.deepEqual(headline(state), { level: "failure", text: state.events[0].sentence });
  const ranks = [rankRow("0-1,4-7", 6, "running"), rankRow("2-3", 2, "failed")];
  const confirmed = reduce(state, { type: "mesh", body: pi({ ranks, sentence: "6 of 8 actors running, 2 failed" }) });
  assert.deepEqual(headline(confirmed), { level: "failure", text: "pi: 6 of 8 actors running, 2 failed" });
});

test("running ranks whose requests fail are a failure", () => {
  const state = reduce(EMPTY, loaded([pi({ traffic: { problem: "100% of requests fail" } })]));
  assert.deepEqual(headline(state), { level: "failure", text: "pi: 100% of requests fail" });
});

test("out of reach and stalled are marks on ranks that live, and go away", () => {
  const steps = [["0-1", "out-of-reach"], ["4-5", "stalled"], ["0", "back-in-reach"], ["4", "answers-again"]];
  const events = steps.map(([ranks, kind], index) => told(event(at(9 - index), "pi", ranks, kind, "proc", "…")));
  const state = [loaded(), ...events].reduce(reduce, EMPTY);
  assert.deepEqual(look(state), { "out-of-reach": 1, stalled: 1, running: 6 });
});

test("ranks that are restarted look so from their end on, until they run", () => {
  const steps = [{ event: "failed", next: "restarting" }, { event: "restarting", status: "initializing" }];
  const events = steps.map((more, index) => told(event(at(9 - index), "pi", "2-3", "failed", "proc", "…", more)));
  for (const state of [[loaded(), events[0]], [loaded(), ...events]].map((messages) => messages.reduce(reduce, EMPTY))) {
    assert.deepEqual(look(state), { restarting: 2, running: 6 });
    assert.equal(headline(state).level, "trouble");
  }
  const state = [loaded(), ...events].reduce(reduce, EMPTY);
  const read = pi({ ranks: [rankRow("0-5", 6, "running"), rankRow("6-7", 2, "failed")], restarting: "6-7" });
  assert.deepEqual(look(reduce(EMPTY, loaded([read]))), { restarting: 2, running: 6 });
  const back = told({ ...event(at(1), "pi", "2-3", "restarted", "proc", "…"), status: "running" });
  assert.deepEqual(look(reduce(state, back)), { running: 8 });
});

test("ranks are told apart by the version of their procs", () => {
  const places = [["p0", "0-3"], ["p1", "4-5"], ["p2", "6-7"]].map(([agent, ranks]) => ({ agent, ranks }));
  const proc = (name, version) => ({ type: "proc", body: { proc: name, version } });
  const procs = [proc("p0", "app: v2/app.jar"), proc("p1", "app: v1/app.jar"), proc("p2", "app: v1/app.jar")];
  const state = [loaded([pi({ places })]), ...procs].reduce(reduce, EMPTY);
  const versions = [...versionsOf(state, state.meshes.get("pi"))].map(([version, ranks]) => [version, formatRanks(ranks)]);
  assert.deepEqual(versions, [["app: v2/app.jar", "0-3"], ["app: v1/app.jar", "4-7"]]);
});

test("a mesh whose controller does not answer is shown as the list has it, and hides no other", async (context) => {
  const row = { mesh: "pi", kind: "actors", extent: "actors=8", status: "running" };
  const answers = { cluster: {}, hosts: { hosts: [] }, procs: { procs: [] }, meshes: { meshes: [row, { ...row, mesh: "e" }, { ...row, mesh: "gone" }] }, "meshes/e": pi({ mesh: "e" }) };
  context.mock.method(globalThis, "fetch", async (url) => {
    const answer = answers[url.replace("api/v1/", "")];
    return answer ? Response.json(answer) : new Response("{}", { status: url.endsWith("gone") ? 404 : 504 });
  });
  const state = reduce(EMPTY, { type: "loaded", body: await everything() });
  assert.deepEqual([...state.meshes.keys()], ["e", "pi"]);
  assert.deepEqual(look(state), { unknown: 8 });
  assert.match(state.meshes.get("pi").message, /does not answer/);
});

test("a reading does not undo what the stream told while it was made", () => {
  const proc = { proc: "w.0.1", mesh: "w" };
  const since = [
    { type: "mesh", body: pi({ ranks: [rankRow("0-3", 4, "stopped"), rankRow("4-7", 4, "running")] }) },
    told(event(at(1), "pi", "5", "stalled", "proc", "…")),
    { type: "mesh-gone", body: { mesh: "old" } },
    { type: "proc", body: proc },
    { type: "host-gone", body: { host: "a" } },
  ];
  const lists = loaded([pi(), pi({ mesh: "old" })], since);
  lists.body.hosts = [{ host: "a" }];
  const state = [...since, lists].reduce(reduce, EMPTY);
  assert.deepEqual(look(state), { stopped: 4, stalled: 1, running: 3 });
  assert.deepEqual([[...state.meshes.keys()], [...state.procs.values()], state.hosts.size], [["pi"], [proc], 0]);
  assert.equal(state.events.length, 1);
});

test("a reading says what is stalled, also if its event was missed", () => {
  const stalled = reduce(EMPTY, loaded([pi({ stalled: "5" })]));
  assert.deepEqual(look(stalled), { stalled: 1, running: 7 });
  assert.deepEqual(look(reduce(stalled, told(event(at(9), "pi", "5", "answers-again", "proc", "…")))), { running: 8 });
  assert.deepEqual(look(reduce(stalled, loaded())), { running: 8 });
});

test("the headline names an orphan, with the time that remains", () => {
  const message = "orphaned: its owner has left the cluster, and its ranks stop within 52 s";
  const state = reduce(EMPTY, loaded([pi({ status: "orphaned", health: "unknown", message })]));
  assert.deepEqual(headline(state), { level: "trouble", text: `pi: ${message}` });
});

test("a mesh whose controller does not answer is shown as it was, and the headline says so", () => {
  const { ranks, ...row } = pi({ health: "unknown", message: "Its controller does not answer." });
  const state = [loaded(), loaded([row])].reduce(reduce, EMPTY);
  assert.deepEqual(look(state), { running: 8 });
  assert.deepEqual(headline(state), { level: "trouble", text: "No answer from the controller of pi" });
});

test("meshes, hosts and procs come and go", () => {
  const host = { type: "host", body: { host: "b" } };
  const state = [loaded(), host, { type: "host", body: { host: "a" } }, { type: "mesh-gone", body: { mesh: "pi" } }].reduce(reduce, EMPTY);
  assert.deepEqual([...state.hosts.keys()], ["a", "b"]);
  assert.equal(state.meshes.size, 0);
  assert.equal(reduce(state, { type: "host-gone", body: { host: "a" } }).hosts.size, 1);
  assert.equal(reduce(state, { type: "of tomorrow", body: {} }), state);
});

test("the heaviest look is painted last", () => {
  const state = [loaded(), told(killed(at(1), "pi", "0"))].reduce(reduce, EMPTY);
  assert.deepEqual(lookRuns(state.meshes.get("pi").looks).map(({ status }) => status), ["running", "failed"]);
});

test("the headline is what the server says of the mesh that most needs a look", () => {
  const well = [pi(), pi({ mesh: "old", status: "ended", ranks: [rankRow("0-7", 8, "stopped")] })];
  assert.deepEqual(headline(reduce(EMPTY, loaded(well))), { level: "well", text: "pi: 8 actors running" });
  const partly = pi({ ranks: [rankRow("0-5", 6, "running"), rankRow("6-7", 2, "stopped")], sentence: "6 of 8 actors running, 2 stopped" });
  assert.deepEqual(headline(reduce(EMPTY, loaded([partly]))), { level: "well", text: "pi: 6 of 8 actors running, 2 stopped" });
  const failed = pi({ mesh: "e", ranks: [rankRow("0-7", 8, "failed")], sentence: "8 actors failed" });
  const restarting = pi({ restarting: "6-7", sentence: "6 of 8 actors running, 2 restarting" });
  assert.deepEqual(headline(reduce(EMPTY, loaded([restarting, failed]))), { level: "failure", text: "e: 8 actors failed; look at pi too" });
  assert.deepEqual(headline(reduce(EMPTY, loaded([restarting]))), { level: "trouble", text: "pi: 6 of 8 actors running, 2 restarting" });
});

test("older events come in pages, and stay when more happens", () => {
  const newest = Array.from({ length: 2_100 }, (_, index) => event(at(index), "pi", "1", "restarted", "proc", "…"));
  const first = reduce(EMPTY, loaded([pi({ events: newest.slice(0, 100), earlier: 2_001 })]));
  assert.deepEqual(unreadOf(first, ""), ["pi"]);
  const read = reduce(first, { type: "older", body: { mesh: "pi", events: newest.slice(100) } });
  assert.deepEqual([read.events.length, read.events.at(-1), unreadOf(read, "")], [2_100, newest.at(-1), []]);
  assert.equal(reduce(read, told(killed(at(-1), "pi", "2"))).events.length, 2_100);
});

test("density counts by kind, the last slot being now", () => {
  const events = [killed(at(0), "pi", "1"), event(at(59), "pi", "1", "stalled", "a", "b"), killed(at(3600), "pi", "2")];
  assert.deepEqual(density(events, NOW, 60_000, 2), [{ fault: 0, warning: 1, note: 0 }, { fault: 1, warning: 0, note: 0 }]);
  assert.deepEqual(["all", "3", "2-3"].map((ranks) => whom({ ranks })), ["all ranks", "rank 3", "ranks 2-3"]);
});
