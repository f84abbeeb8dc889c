/** Events: which is which, whom one concerns, and how many there were when. Pure. */
import { number, visible } from "./format.js";
import { countRanks, formatRanks, hasRank, parseRanks, union } from "./ranks.js";

const FAULTS = new Set(["failed", "gave-up", "controller-lost", "cluster-lost"]);
const WARNINGS = new Set(["restarting", "out-of-reach", "stalled", "threw", "observer-degraded"]);
const ENDS = ["failed", "stopped", "restarting", "restarted", "gave-up"];
const LOOKS = new Set([...ENDS, "out-of-reach", "back-in-reach", "stalled", "answers-again"]);
const PASSING = new Set(["threw", "stalled", "answers-again", "out-of-reach", "back-in-reach", "observer-degraded", "observer-recovered", "resized"]);
const GLYPHS = { fault: "▨", warning: "◉", note: "○" };

const STAYS = "it stays as it was: ";

const SERVICE_VERBS = {
  moving: "being replaced",
  moved: "replaced",
  resized: "scaled",
  "gave-up": "not restarted",
  "out-of-reach": "unreachable",
  "back-in-reach": "reachable again",
  stalled: "blocked",
  "answers-again": "responding again",
  ended: "stopped",
  other: "",
};

/** Equal events that are further apart than this are not grouped. */
const EPISODE_MILLISECONDS = 10 * 60_000;

/** What makes two tellings the same event. */
export function eventKey(event) {
  return [event.mesh, event.time, event.event, event.ranks, event.subject].join("\u0000");
}

/** fault, warning or note. */
export function severity(event) {
  const unhealthy = event.event === "moving" && event.learned === "ping";
  return FAULTS.has(event.event) ? "fault" : WARNINGS.has(event.event) || unhealthy || hasStayed(event) ? "warning" : "note";
}

/** Whether a replacement was called off. */
function hasStayed({ event, cause }) {
  return event === "moved" && cause.startsWith(STAYS);
}

/** Its cause, without what `verbOf` says already. */
export function causeOf(event) {
  return hasStayed(event) ? event.cause.slice(STAYS.length) : event.cause;
}

/** The sign of a severity, beside its colour. */
export function severityGlyph(event) {
  return GLYPHS[severity(event)];
}

/** Whether it changes how ranks look. */
export function hasLooks(event) {
  return LOOKS.has(event.event);
}

/** Whether the server keeps only its latest repetition. */
export function isPassing(event) {
  return PASSING.has(event.event);
}

/** Whether it concerns a rank of a mesh. */
export function isAbout(event, mesh, rank) {
  return event.mesh === mesh && (event.ranks === "all" || hasRank(parseRanks(event.ranks), rank));
}

/** "ranks 2-3", "rank 7", "all ranks"; `member` is what a rank is called. */
export function whom(event, member = "rank") {
  if (event.keys) {
    const others = countRanks(parseRanks(event.ranks)) - 1;
    return `key ${visible(event.keys[0])}${others ? ` and ${number(others)} more` : ""}`;
  }
  if (event.ranks === "all") {
    return `all ${member}s`;
  }
  return `${member}${/[-,]/.test(event.ranks) ? "s" : ""} ${event.ranks}`;
}

/** What has happened, in a word or two; `ofService` if it has happened to replicas. */
export function verbOf(event, ofService) {
  const verb = (ofService ? SERVICE_VERBS[event.event] : undefined) ?? event.event.replaceAll("-", " ");
  return hasStayed(event) ? `not ${verb}` : verb;
}

/**
 * Equal events as one, newest first: the latest of them with the `ranks` of all, their `count`, the `oldest`, and a
 * `key` that stays while the group grows.
 * Exceptions are equal if their type and top frame are. What both meshes of a service report counts once, and passing
 * events are not counted.
 *
 * @param services the service of each mesh that is part of one
 */
export function grouped(events, services) {
  const groups = [];
  const open = new Map();
  for (const event of withoutEchoes(events, services)) {
    const { thrown } = event;
    const key = JSON.stringify([services.get(event.mesh) ?? event.mesh, event.event, thrown?.stack.length ? [thrown.type, thrown.stack[0]] : event.cause]);
    if (!open.has(key) || Date.parse(open.get(key).oldest.time) - Date.parse(event.time) > EPISODE_MILLISECONDS) {
      open.set(key, { ...event, episode: (open.get(key)?.episode ?? 0) + 1, byMesh: new Map() });
      groups.push(open.get(key));
    }
    const group = open.get(key);
    group.byMesh.set(event.mesh, (group.byMesh.get(event.mesh) ?? 0) + 1);
    group.count = isPassing(event) ? 1 : Math.max(...group.byMesh.values());
    group.oldest = event;
    group.key = isPassing(event) ? `${key} ${group.episode}` : eventKey(event);
    group.ranks = bothRanks(group.ranks, event.ranks);
  }
  return groups;
}

/** Both meshes of a clustered service report these: its procs know why it is replaced, its actors when it serves again. */
function withoutEchoes(events, services) {
  const isOfActors = ({ mesh }) => services.get(mesh) === mesh;
  const keyOf = (event) => JSON.stringify([services.get(event.mesh), event.event, event.ranks]);
  const both = events.filter((event) => services.has(event.mesh) && ["moving", "moved", "restarted"].includes(event.event));
  const isOriginal = (event) => isOfActors(event) === (event.event === "restarted");
  const originals = new Set(both.filter(isOriginal).map(keyOf));
  const echoes = new Set(both.filter((event) => !isOriginal(event) && originals.has(keyOf(event))));
  return events.filter((event) => !echoes.has(event));
}

function bothRanks(left, right) {
  if (left === right || left === "all" || right === "all") {
    return left === right ? left : "all";
  }
  return formatRanks(union(parseRanks(left), parseRanks(right)));
}

/** How many faults, warnings and notes fall into each of `slots` equal spans that end now, oldest first. */
export function density(events, now, span, slots) {
  const counts = Array.from({ length: slots }, () => ({ fault: 0, warning: 0, note: 0 }));
  for (const event of events) {
    const age = Math.max(0, now - Date.parse(event.time));
    const slot = slots - 1 - Math.floor((age / span) * slots);
    if (slot >= 0) {
      counts[slot][severity(event)] += 1;
    }
  }
  return counts;
}

/** What is known of a mesh or a service, or of all if none is given. */
export function eventsOf({ events }, name, services = new Map()) {
  return name ? events.filter(({ mesh }) => (services.get(mesh) ?? mesh) === name) : events;
}

/** The meshes whose older events were not read yet, among those in view. */
export function unreadOf({ earlier }, name, services = new Map()) {
  return [...earlier.keys()].filter((mesh) => !name || (services.get(mesh) ?? mesh) === name);
}

/** The meshes and services that have events, by name. */
export function meshesOf(events, services = new Map()) {
  return [...new Set(events.map(({ mesh }) => services.get(mesh) ?? mesh))].sort();
}
