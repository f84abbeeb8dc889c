/** The cluster in one sentence and a few numbers. Pure. */
import { number, plural } from "./format.js";
import { counts } from "./looks.js";
import { countRanks } from "./ranks.js";
import { plainMeshes, servicesOf, weight as weightOfLevel } from "./services.js";
import { STATUSES } from "./statuses.js";

/** Ranks of all meshes by look: a Map from status name to a count, heaviest first. */
export function totals(meshes) {
  const sums = new Map();
  for (const mesh of meshes) {
    for (const [name, ranks] of mesh.looks) {
      sums.set(name, (sums.get(name) ?? 0) + countRanks(ranks));
    }
  }
  return new Map([...STATUSES].reverse().filter(({ name }) => sums.has(name)).map(({ name }) => [name, sums.get(name)]));
}

/** What the launcher calls a cluster that it founds for one run. */
const GENERATED = /^mesh-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const MOST_NAMES = 3;

/** What people call the cluster: its name, or what runs on it if nobody gave it one. */
export function title(state) {
  const { cluster } = state.cluster;
  if (!GENERATED.test(cluster ?? "")) {
    return cluster ?? "vertx-mesh";
  }
  const names = [...state.meshes.values()].filter(({ kind, status: now }) => kind === "actors" && now !== "ended").map(({ name }) => name);
  const more = names.length - MOST_NAMES;
  const listed = names.slice(0, MOST_NAMES).join(", ");
  return names.length ? listed + (more > 0 ? ` and ${more} more` : "") : "A cluster without a name";
}

/** What the server says of a mesh; what has just happened to it comes first. */
const said = ({ name, sentence, news }) => news ?? `${name}: ${sentence}`;

/** `{level: "well" | "trouble" | "failure" | "nothing", text}`: what somebody who was just woken should know first. */
export function headline(state, services = servicesOf(state)) {
  const meshes = plainMeshes(state);
  if (!services.length) {
    return meshes.length ? ofMeshes(meshes) : { level: "nothing", text: "Nothing is deployed yet" };
  }
  const [own, rest] = [ofServices(services), meshes.length ? ofMeshes(meshes) : undefined];
  return rest && weightOfLevel(rest.level) > weightOfLevel(own.level) ? rest : own;
}

function ofServices(services) {
  const present = services.filter(({ stopped }) => !stopped);
  const [worst, ...others] = present.filter(({ level }) => level === "failure" || level === "trouble").sort((left, right) => weightOfLevel(right.level) - weightOfLevel(left.level));
  if (worst) {
    const more = others.length > 2 ? `${others.length} more services` : others.map(({ name }) => name).join(" and ");
    const { traffic, desired, health } = worst.mesh;
    const what = health === "unknown" ? "its controller does not answer" : traffic?.problem ?? desired?.waiting[0]?.reason ?? worst.summary;
    return { level: worst.level, text: `${worst.name}: ${what}${more && `; look at ${more} too`}` };
  }
  const updating = present.find(({ mesh }) => mesh.roll?.["under-way"] && mesh.desired);
  if (updating) {
    return { level: "well", text: `${updating.name}: updating to version ${updating.mesh.desired.version}` };
  }
  const one = present.find(({ level }) => level !== "well") ?? (present.length === 1 ? present[0] : undefined);
  return { level: "well", text: one ? `${one.name}: ${one.summary}` : present.length ? `All ${plural(present.length, "service")} running` : "No service is running" };
}

function ofMeshes(meshes) {
  const failing = meshes.find(({ traffic }) => traffic?.problem);
  if (failing) {
    return { level: "failure", text: `${failing.name}: ${failing.traffic.problem}` };
  }
  const weight = (mesh) => counts(mesh.looks)[0].weight;
  const [worst, ...others] = meshes.filter(({ troubled }) => troubled.length).sort((left, right) => weight(right) - weight(left));
  if (worst) {
    const more = others.length > 2 ? `${others.length} more meshes` : others.map(({ name }) => name).join(" and ");
    return { level: counts(worst.looks)[0].failure ? "failure" : "trouble", text: said(worst) + (more && `; look at ${more} too`) };
  }
  const orphan = meshes.find(({ status: now }) => now === "orphaned");
  if (orphan) {
    return { level: "trouble", text: `${orphan.name}: ${orphan.message}` };
  }
  const silent = meshes.filter(({ health }) => health === "unknown").map(({ name }) => name);
  if (silent.length) {
    return { level: "trouble", text: `No answer from the controller of ${silent.join(" and ")}` };
  }
  const present = meshes.filter(({ status: now }) => now !== "ended");
  const partly = present.find(({ looks }) => looks.size > 1 || !looks.has("running"));
  const one = partly ?? (present.length === 1 ? present[0] : undefined);
  return { level: "well", text: one ? said(one) : `All ${number(present.length)} meshes running` };
}
