import assert from "node:assert/strict";
import { test } from "node:test";
import { frameOf, pathsOf, pointAt, topOf } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/chart.js";
import { causeOf, grouped, verbOf } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/events.js";
import { latency, percent } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/format.js";
import { headline } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/overview.js";
import { plainMeshes, servicesOf } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/services.js";
import { EMPTY, reduce } from "../../../main/resources/dev/vertxmesh/http/webroot/js/model/state.js";
import { event, rankRow } from "../fixture/mock-cluster.js";
import { MockServices } from "../fixture/mock-services.js";

const cluster = new MockServices();
const [shop, shopProcs, billing] = cluster.meshes;
const stateOf = (meshes, procs = cluster.procs) => reduce(EMPTY, { type: "loaded", body: { hosts: [], procs, meshes } });
const only = (...meshes) => servicesOf(stateOf(meshes))[0];

test("the meshes of a service are one, whichever has its replicas", () => {
  assert.equal(only(shop, shopProcs).summary, "1 of 3 replicas failing, 1 unhealthy");
  assert.equal(only(shopProcs).mesh.name, "shop-procs", "before its actors start");
  assert.equal(only({ ...shop, status: "ended" }, shopProcs).mesh.name, "shop-procs", "once it is standalone");
  assert.deepEqual(plainMeshes(stateOf([shop, { ...shopProcs, "service-name": undefined }])), [], "of an earlier release");
});

test("uncaught exceptions mark only their own proc, and a replacement is listed beside its replica", () => {
  const threw = (proc) => only({ ...billing, throwing: [{ proc, cause: "boom" }], warnings: [event(cluster.ago(0), billing.mesh, "1", "threw", "", "boom")] });
  const [own, rolledBack] = [threw("billing-procs.1.e1"), threw("billing-procs.1.e1.2")];
  assert.deepEqual([own.summary, own.problem, rolledBack.summary], ["1 of 2 replicas throwing", "boom", "2 replicas running"]);
  const next = { ...cluster.procs.at(-1), proc: "next", incarnation: 2 };
  const [{ beside }] = servicesOf(stateOf([billing], [...cluster.procs, next]));
  assert.deepEqual(beside.map(({ rank, state }) => [rank, state.label]), [[1, "new"]]);
});

test("a replica that is not there yet is starting, and a stop is no scaling", () => {
  assert.equal(only({ ...billing, ranks: [rankRow("0", 1, "initializing"), rankRow("1", 1, "not-exist")] }).summary, "2 replicas starting");
  const none = { ...billing, health: "stopped", desired: { ...billing.desired, ranks: 0 } };
  const asked = { ...none, message: "billing: the service stopped: by the mesh command" };
  assert.deepEqual([none, asked, { ...asked, status: "ended" }].map((mesh) => only(mesh).summary), ["scaled to 0 replicas", "stopping", "stopped"]);
  assert.equal(only({ ...shop, health: "stopped", desired: none.desired }, shopProcs).summary, "stopping", "its actors have reported first");
});

test("a page that has heard every exception has the events of one that is opened later", () => {
  const heard = [3, 2, 1].map((minutes) => event(cluster.ago(minutes), billing.mesh, "1", "threw", "", "boom"));
  const now = { ...billing, warnings: [{ ...heard.at(-1), proc: "billing-procs.1.e1" }] };
  const early = [...heard.map((body) => ({ type: "failure", body })), { type: "mesh", body: now }].reduce(reduce, stateOf([billing]));
  assert.deepEqual([early.events, stateOf([now]).events], [now.warnings, now.warnings]);
});

test("the headline speaks of services, unless a mesh is worse off", () => {
  assert.deepEqual(headline(stateOf([billing])), { level: "well", text: "billing: 2 replicas running" });
  assert.match(headline(stateOf([billing, cluster.scores()])).text, /^scores: /);
  assert.deepEqual(headline(stateOf([{ ...billing, ranks: [rankRow("0", 1, "running"), rankRow("1", 1, "failed")] }])), { level: "failure", text: "billing: 1 of 2 replicas failed" });
});

test("equal events are grouped within an episode", () => {
  const groups = (kind) => {
    const events = [[1, "0", "a"], [2, "0", "b"], [3, "2", "a"], [60, "0", "a"]].map(([minutes, ranks, cause]) => event(cluster.ago(minutes), "pi", ranks, kind, "", cause));
    return grouped(events, new Map()).map(({ cause, ranks, count }) => [cause, ranks, count]);
  };
  assert.deepEqual(groups("failed"), [["a", "0,2", 2], ["b", "0", 1], ["a", "0", 1]]);
  assert.deepEqual(groups("threw"), [["a", "0,2", 1], ["b", "0", 1], ["a", "0", 1]], "the server keeps no repetition of an exception");
});

test("what both meshes of a service report is shown once, and a rollback is no replacement", () => {
  const events = [
    ["shop", "restarted", "away for 3s"], ["shop-procs", "restarted", "away for 2s"],
    ["shop-procs", "moved", "it stays as it was: the new version is worse"], ["shop", "moved", "it stays as it was: its proc stays"],
  ].map(([mesh, kind, cause]) => event(cluster.ago(1), mesh, "0", kind, "", cause));
  const shown = grouped(events, new Map([["shop", "shop"], ["shop-procs", "shop"]]));
  assert.deepEqual(shown.map((one) => `${verbOf(one, true)}: ${causeOf(one)}`), ["restarted: away for 3s", "not replaced: the new version is worse"]);
});

test("a line is interrupted where samples or values are missing", () => {
  const points = [[-70, 9], [-60, 0], [-54, 1], [-48], [-42, 2], [0, 1]].map(([seconds, value]) => ({ time: new Date(seconds * 1_000).toISOString(), value }));
  const frame = frameOf({ "step-ms": 5_000, points }, 1, 12_345);
  assert.equal(pathsOf(frame, ({ value }) => value, 2).line, "M0.00,100.00L10.00,50.00h0M30.00,0.00h0M100.00,50.00h0");
  assert.deepEqual([pointAt(frame).at, pointAt(frame, -53_000).at], [0, -54_000]);
  assert.deepEqual([[], [0.2], [3, undefined], [610]].map(topOf), [1, 1, 4, 1_000]);
  assert.deepEqual([latency(0.04), latency(14.2), latency(1_250), percent(1, 9_000), percent(0, 0)], ["0.04 ms", "14 ms", "1.3 s", "<0.1%", "0%"]);
});
