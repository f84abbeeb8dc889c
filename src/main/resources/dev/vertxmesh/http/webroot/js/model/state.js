/**
 * All that the page knows of the cluster, and how each message of the server changes it: `reduce(state, message)` gives
 * the next state and changes nothing. Messages are `{type, body}`, the types those of /api/v1/events and "loaded", the
 * answer to one complete reading. Pure.
 */
import { groupSize, parseExtent } from "./extent.js";
import { eventKey, hasLooks, isPassing } from "./events.js";
import { ranksByLook, troubledRanks } from "./looks.js";
import { NO_RANKS, minus, parseRanks, union } from "./ranks.js";

const MOST_EVENTS = 2_000;

/** Meshes of so many ranks have the width of the page. */
export const WIDE_FROM = 100;

export const EMPTY = Object.freeze({
  loaded: false,
  cluster: {},
  hosts: new Map(),
  procs: new Map(),
  meshes: new Map(),
  events: [],
  /** Where to read on, by mesh: the events before those that are known. */
  earlier: new Map(),
});

const REDUCERS = {
  hello: (state, body) => ({ ...state, cluster: { ...state.cluster, ...body } }),
  cluster: (state, body) => ({ ...state, cluster: { ...state.cluster, ...body } }),
  loaded: load,
  failure: addEvent,
  older: addOlder,
  mesh: (state, body) => ({ ...state, meshes: put(state.meshes, body.mesh, meshOf(body)), events: withWarnings(withoutPredecessor(state.events, state, body), body) }),
  "mesh-gone": (state, body) => ({ ...state, meshes: drop(state.meshes, body.mesh) }),
  host: (state, body) => ({ ...state, hosts: put(state.hosts, body.host, body) }),
  "host-gone": (state, body) => ({ ...state, hosts: drop(state.hosts, body.host) }),
  proc: (state, body) => ({ ...state, procs: put(state.procs, body.proc, body) }),
  "proc-gone": (state, body) => ({ ...state, procs: drop(state.procs, body.proc) }),
};

/** The state after a message; one of a type that is not known changes nothing. */
export function reduce(state, { type, body }) {
  return REDUCERS[type] ? REDUCERS[type](state, body) : state;
}

/** A mesh of the page, from what the server says of it. */
export function meshOf(body) {
  const extent = parseExtent(body.extent ?? "");
  const mesh = {
    ...body,
    name: body.mesh,
    size: extent.ranks,
    shape: extent,
    group: groupSize(extent),
    statuses: new Map(),
    outOfReach: parseRanks(body["out-of-reach"]),
    stalled: parseRanks(body.stalled),
    places: (body.places ?? []).map((place) => ({ agent: place.agent, ranks: parseRanks(place.ranks) })),
  };
  for (const row of body.ranks ?? [{ ranks: `0-${extent.ranks - 1}`, status: "unknown" }]) {
    mesh.statuses.set(row.status, union(mesh.statuses.get(row.status) ?? NO_RANKS, parseRanks(row.ranks)));
  }
  const restarting = parseRanks(body.restarting ?? "");
  return looked(restarting.length ? ended(mesh, restarting, "restarting") : mesh);
}

/** The ranks of a mesh by the version of their procs; none where procs have the classes of their hosts alone. */
export function versionsOf(state, mesh) {
  const versions = new Map();
  for (const { agent, ranks } of mesh.places) {
    const version = state.procs.get(agent)?.version;
    if (version) {
      versions.set(version, union(versions.get(version) ?? NO_RANKS, ranks));
    }
  }
  return versions;
}

function looked(mesh) {
  const looks = ranksByLook(mesh);
  return { ...mesh, looks, troubled: troubledRanks(looks) };
}

/** Lists may be older than what the stream told while they were read, so that is applied once more. */
function load(state, { cluster, hosts, procs, meshes, since = [] }) {
  const heard = new Set(since.map(({ body }) => body));
  const known = new Map();
  const earlier = new Map();
  let events = state.events.filter((event) => !heard.has(event));
  for (const body of meshes) {
    known.set(body.mesh, read(body, state.meshes.get(body.mesh)));
    events = withWarnings(merge(withoutPredecessor(events, state, body), (body.events ?? []).map((event) => ({ mesh: body.mesh, ...event }))), body);
    if (body.earlier) {
      earlier.set(body.mesh, body.earlier);
    }
  }
  const present = {
    ...state,
    loaded: true,
    cluster: { ...state.cluster, ...cluster },
    hosts: byKey(hosts, "host"),
    procs: byKey(procs, "proc"),
    meshes: sorted(known),
    events,
    earlier,
  };
  return since.reduce(reduce, present);
}

/** Drops the events of an earlier mesh of the same name. */
function withoutPredecessor(events, { meshes }, { mesh, started }) {
  return meshes.get(mesh)?.started === started ? events : events.filter((event) => event.mesh !== mesh || !(Date.parse(event.time) < Date.parse(started)));
}

/** The warnings that the server keeps replace those that the page has heard, so that every page has the same. */
function withWarnings(events, { mesh, warnings }) {
  return warnings ? merge(events.filter((event) => event.mesh !== mesh || !isPassing(event)), warnings) : events;
}

/** A mesh that was just read; of one whose controller does not answer, the last known ranks without their figures. */
function read(body, before) {
  return before && !body.ranks
    ? { ...before, health: body.health, message: body.message, traffic: undefined, throwing: undefined }
    : meshOf(body);
}

/** An event changes at once how its ranks look; the state of the mesh that the server sends next confirms it. */
function addEvent(state, event) {
  const events = merge(state.events, [event]);
  if (events === state.events) {
    return state;
  }
  const mesh = state.meshes.get(event.mesh);
  return mesh && hasLooks(event)
    ? { ...state, events, meshes: put(state.meshes, event.mesh, applied(mesh, event)) }
    : { ...state, events };
}

/** A page of older events; `earlier` says where the one before it ends. */
function addOlder(state, { mesh, events, earlier }) {
  const rest = new Map(state.earlier);
  earlier ? rest.set(mesh, earlier) : rest.delete(mesh);
  return { ...state, events: merge(state.events, events, Infinity), earlier: rest };
}

/** What the server says of the mesh comes with its next message; until then the event says it. */
function applied(before, event) {
  const mesh = { ...before, news: event.sentence };
  const ranks = event.ranks === "all" ? [0, mesh.size] : parseRanks(event.ranks);
  switch (event.event) {
    case "out-of-reach":
      return looked({ ...mesh, outOfReach: union(mesh.outOfReach, ranks) });
    case "back-in-reach":
      return looked({ ...mesh, outOfReach: minus(mesh.outOfReach, ranks) });
    case "stalled":
      return looked({ ...mesh, stalled: union(mesh.stalled, ranks) });
    case "answers-again":
      return looked({ ...mesh, stalled: minus(mesh.stalled, ranks) });
    default:
      return looked(ended(mesh, ranks, isRestarting(event) ? "restarting" : event.status ?? event.event));
  }
}

function isRestarting({ event, next }) {
  return event === "restarting" || next === "restarting" || next === "moving";
}

function ended(mesh, ranks, name) {
  const statuses = new Map();
  for (const [each, those] of mesh.statuses) {
    statuses.set(each, minus(those, ranks));
  }
  statuses.set(name, union(statuses.get(name) ?? NO_RANKS, ranks));
  return { ...mesh, statuses, stalled: minus(mesh.stalled, ranks) };
}

/** Newest first, each once, at most so many; who asked for older ones keeps them. The same array if there is nothing new. */
function merge(events, more, most = Math.max(MOST_EVENTS, events.length)) {
  const known = new Set(events.map(eventKey));
  const fresh = more.filter((event) => !known.has(eventKey(event)));
  if (!fresh.length) {
    return events;
  }
  const all = [...fresh.reverse(), ...events];
  return all.sort((left, right) => Date.parse(right.time) - Date.parse(left.time)).slice(0, most);
}

const KINDS = ["actors", "procs", "hosts"];

/** Wide meshes first, what has ended last; actors before procs before hosts; then by name. */
function sorted(meshes) {
  const rank = (mesh) => (mesh.status === "ended" ? 2 : mesh.size >= WIDE_FROM ? 0 : 1);
  const place = (mesh) => rank(mesh) * KINDS.length + KINDS.indexOf(mesh.kind);
  const order = ([, left], [, right]) => place(left) - place(right) || left.name.localeCompare(right.name);
  return new Map([...meshes].sort(order));
}

function put(map, key, value) {
  const next = new Map(map).set(key, value);
  return value.looks ? sorted(next) : map.has(key) ? next : new Map([...next].sort(([a], [b]) => a.localeCompare(b)));
}

function drop(map, key) {
  const next = new Map(map);
  next.delete(key);
  return next;
}

function byKey(rows, key) {
  return new Map([...rows].sort((left, right) => left[key].localeCompare(right[key])).map((row) => [row[key], row]));
}
