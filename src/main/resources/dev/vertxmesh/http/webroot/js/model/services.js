/** Services: the one or two meshes of each as one thing with replicas and versions. Pure. */
import { plural } from "./format.js";
import { hasRank, parseRanks } from "./ranks.js";
import { status } from "./statuses.js";

/** From best to worst. */
const LEVELS = ["well", "idle", "trouble", "failure"];

/** What can be wrong with a replica that runs. */
export const MARKS = {
  failing: { name: "failing", label: "failing", glyph: "▲", level: "failure", meaning: "5% of its requests fail" },
  unhealthy: { name: "unhealthy", label: "unhealthy", glyph: "◆", level: "failure", meaning: "a health check fails" },
  throwing: { name: "throwing", label: "throwing", glyph: "△", level: "trouble", meaning: "uncaught exceptions" },
};

/** The service of each mesh that is part of one. An old record marks only the actor mesh. */
export function serviceNames({ meshes }) {
  const names = new Map();
  for (const mesh of meshes.values()) {
    if (mesh["service-name"]) {
      [mesh.name, mesh.kind === "actors" && mesh.on].filter(Boolean).forEach((part) => names.set(part, mesh["service-name"]));
    }
  }
  return names;
}

/** The meshes that are no part of a service. */
export function plainMeshes(state) {
  const names = serviceNames(state);
  return [...state.meshes.values()].filter(({ name }) => !names.has(name));
}

/** All services by name; those that have stopped come last. */
export function servicesOf(state) {
  const names = serviceNames(state);
  const partsOf = (name) => [...state.meshes.values()].filter((mesh) => names.get(mesh.name) === name);
  return [...new Set(names.values())]
    .map((name) => serviceOf(name, partsOf(name), state))
    .sort((left, right) => left.stopped - right.stopped || left.name.localeCompare(right.name));
}

function serviceOf(name, parts, state) {
  const procs = parts.find(({ kind }) => kind === "procs");
  const actors = parts.find(({ kind }) => kind === "actors");
  const clustered = actors && procs?.service?.runtime !== "standalone" && (actors.status !== "ended" || procs?.status !== "running");
  const mesh = clustered ? actors : procs;
  const events = state.events.filter((event) => parts.some((part) => part.name === event.mesh));
  const stopped = mesh.status === "ended";
  // An extent has at least one rank.
  const none = mesh.desired?.ranks === 0;
  const replicas = Array.from({ length: none ? 0 : mesh.size }, (_, rank) => replicaOf(mesh, rank, state));
  const beside = [...state.procs.values()]
    .filter((proc) => proc.mesh === procs?.name && replicas.every((replica) => replica.proc !== proc.proc))
    .map((proc) => besideOf(mesh, proc, replicas[proc.rank]?.process));
  const worst = replicas.reduce((found, replica) => (weight(replica.state.level) > weight(found?.state.level ?? "well") ? replica : found), undefined);
  const silent = mesh.health === "unknown";
  const levels = [worst?.state.level ?? "well", mesh.traffic?.problem && "failure", (silent || mesh.desired?.waiting.length) && "trouble"];
  return {
    name,
    mesh,
    events,
    replicas,
    beside,
    stopped,
    versions: mesh.desired?.versions ?? [],
    level: stopped || !replicas.length ? "idle" : LEVELS[Math.max(...levels.map(weight))],
    summary: stopped ? "stopped" : none && !isScaledToZero(procs ?? mesh) ? "stopping" : summary(replicas),
    problem: stopped ? "" : silent ? mesh.message : mesh.traffic?.problem ?? worst?.reason ?? "",
  };
}

/** A stop leaves no replica desired either, but it has a reason. */
function isScaledToZero({ desired, health, message }) {
  return desired?.ranks === 0 && (health === "stopped" ? !message : health !== "running");
}

export const weight = (level) => LEVELS.indexOf(level);

/** The version of the current instance of a rank, and the one to which an update is taking it. */
function versionsOf({ desired, roll }, rank) {
  const current = desired?.versions.find(({ ranks }) => hasRank(parseRanks(ranks), rank))?.number;
  return { current, next: roll?.["under-way"] && current !== desired?.version ? desired.version : undefined };
}

function replicaOf(mesh, rank, { procs }) {
  const proc = mesh.places.find(({ ranks }) => hasRank(ranks, rank))?.agent;
  const process = procs.get(proc);
  const rates = ratesOf(mesh, proc);
  const found = [...mesh.looks].find(([, ranks]) => hasRank(ranks, rank))?.[0];
  const look = status(found === "not-exist" ? "initializing" : found);
  // A replacement has the place of its rank while it is on trial, but is not its current instance yet.
  const replaces = (other) => other.mesh === process?.mesh && other.rank === rank && other.incarnation < process.incarnation;
  const { current, next } = versionsOf(mesh, rank);
  const version = next && [...procs.values()].some(replaces) ? next : current;
  const replica = { rank, proc, process, rates, version };
  if (look.name !== "running") {
    const level = look.failure ? "failure" : look.trouble ? "trouble" : "idle";
    return { ...replica, state: { ...look, level }, reason: level === "idle" ? "" : mesh.message };
  }
  const unhealthy = mesh.desired?.unhealthy?.find(({ ranks }) => hasRank(parseRanks(ranks), rank))?.reason ?? rates?.unhealthy;
  const thrown = mesh.throwing?.find((row) => row.proc === proc);
  const [state, reason] = [[MARKS.unhealthy, unhealthy], [MARKS.failing, rates?.problem], [MARKS.throwing, thrown?.cause]].find(([, why]) => why) ?? [];
  return { ...replica, state: state ?? { ...look, level: "well" }, reason: reason ?? "" };
}

/** A process that runs beside the replica of its rank: its replacement, or the one that it replaces. */
function besideOf(mesh, process, placed) {
  const isNew = process.rank < mesh.size && process.incarnation > (placed?.incarnation ?? 0);
  const { current, next } = versionsOf(mesh, process.rank);
  const isKept = !isNew && next && current;
  const state = isNew ? { ...status("initializing"), label: "new" } : isKept ? { ...status("running"), label: "previous" } : status("stopping");
  const rates = ratesOf(mesh, process.proc);
  return { rank: process.rank, proc: process.proc, process, rates, version: isNew ? next : isKept, state: { ...state, level: "idle" }, reason: rates?.problem ?? "" };
}

function ratesOf(mesh, proc) {
  return mesh.traffic?.replicas?.find((row) => row.proc === proc);
}

/** How many replicas are in each state, the worst first: `[{name, label, glyph, level, count}]`. */
export function tally(replicas) {
  const counts = new Map();
  for (const { state } of replicas) {
    counts.set(state.name, { ...state, count: (counts.get(state.name)?.count ?? 0) + 1 });
  }
  return [...counts.values()].sort((left, right) => weight(right.level) - weight(left.level));
}

/** "3 replicas running", "1 of 3 replicas failing, 1 restarting". */
function summary(replicas) {
  const all = plural(replicas.length, "replica");
  const states = tally(replicas);
  if (states.length < 2) {
    return states.length ? `${all} ${states[0].label}` : "scaled to 0 replicas";
  }
  const [first, ...rest] = states.filter(({ name }) => name !== "running");
  return [`${first.count} of ${all} ${first.label}`, ...rest.map(({ count, label }) => `${count} ${label}`)].join(", ");
}

/** "shop.jar@0123456789abcdef, standalone" as `{file: "shop.jar", digest: "0123456"}`. */
export function jarOf(description) {
  const [, file, digest = ""] = /^(.*?)(?:@([0-9a-f]{7})[0-9a-f]*)?(?:, standalone)?$/s.exec(description);
  return { file, digest };
}

/** The requests of a route that failed, were dropped or were left unanswered. */
export const errorsOf = (route) => route.failed + route.dropped + route.unanswered;

/** The routes with errors or rejections, the worst first. */
export function mostFailing(routes) {
  return routes.filter((route) => errorsOf(route) || route.rejected).sort((left, right) => errorsOf(right) - errorsOf(left) || right.rejected - left.rejected);
}

export function slowest(routes) {
  return [...routes].sort((left, right) => right["p90-ms"] - left["p90-ms"]);
}
