/** What the answers of an application's JVMs mean together. Pure. */
import { ago, plural, visible } from "./format.js";

/** How long the answer of one JVM counts while others answer. */
const ANSWER_MILLISECONDS = 2_000;
/** How long an exception or a failure keeps a verticle from being green. */
const RECENT_MILLISECONDS = 5 * 60_000;
/** From the worst to the best. */
const LEVELS = ["failure", "unknown", "trouble", "well"];
const EVENT_LOOP = /^(io\.netty\.|io\.vertx\.|dev\.vertxmesh\.|java\.base\/)/;
const UNDER_WAY = ["initializing", "stopping", "not-exist", "waiting"];

/** The latest answer of each JVM, newest first. */
export function remember(answers, body, at) {
  return [{ body, at }, ...answers.filter((other) => other.body.jvm !== body.jvm && at - other.at < ANSWER_MILLISECONDS)];
}

/** Prefers the answer of an active JVM, and adds what JVMs outside its cluster say about themselves. */
export function combine(answers) {
  const bodies = answers.map(({ body }) => body);
  const main = bodies.find((body) => ownJvm(body).role === "active") ?? bodies[0];
  const others = bodies.filter((body) => !main.jvms.some(({ jvm, pid }) => jvm === body.jvm && pid));
  const jvms = new Map([...main.jvms, ...others.map(ownJvm)].map((jvm) => [jvm.jvm, jvm]));
  const calls = [...main.calls, ...others.flatMap((body) => body.calls.filter(({ jvm }) => jvm === body.jvm))];
  const now = Date.parse(main.time);
  const cards = group(calls).map((parts) => card(parts, now));
  const members = [...jvms.values()].sort(by(({ jvm }) => jvm)).map((jvm) => member(jvm, cards));
  const findings = [
    ...(main.problem ? [{ level: "unknown", subject: "cluster", text: main.problem }] : []),
    ...members.flatMap((jvm) => jvm.findings),
    ...cards.flatMap((each) => each.findings),
  ].sort(by(({ level }) => LEVELS.indexOf(level)));
  const standby = ownJvm(main).role === "standby";
  return {
    name: main.application,
    jvm: main.jvm,
    actions: main.actions,
    clustered: main.clustered,
    partial: others.length > 0 || standby,
    active: standby ? members.filter(({ role }) => role === "chosen").map(({ jvm }) => jvm) : undefined,
    level: worst(findings),
    now,
    jvms: members,
    cards,
    findings,
  };
}

const ownJvm = (body) => body.jvms.find(({ jvm }) => jvm === body.jvm);
const by = (value) => (first, second) => (value(first) < value(second) ? -1 : value(first) > value(second) ? 1 : 0);
const worst = (findings) => LEVELS.find((level) => findings.some((finding) => finding.level === level)) ?? "well";
const newestFirst = (rows) => rows.sort(by(({ time }) => -Date.parse(time)));

/** A supervised or deployed verticle is one card, whatever the number of its JVMs. */
function group(calls) {
  const groups = new Map();
  for (const call of calls) {
    const id = `${call.name} ${call.call}`;
    groups.set(id, [...(groups.get(id) ?? []), call]);
  }
  return [...groups.keys()].sort().map((id) => groups.get(id).sort(by(({ jvm }) => jvm)));
}

function card(parts, now) {
  const [first] = parts;
  const tagged = (field) => newestFirst(parts.flatMap((part) => (part[field] ?? []).map((row) => ({ jvm: part.jvm, ...row })).reverse()));
  const [exceptions, events] = [tagged("exceptions"), tagged("events")];
  const known = parts.every(({ size, unknown }) => size !== undefined && !unknown);
  const sum = (field) => parts.reduce((total, part) => total + part[field], 0);
  const current = parts.flatMap(problemsOf);
  const findings = [...current, ...(current.some(({ level }) => level === "failure") ? [] : recent(first, exceptions, events, now))].map((finding) => ({
    ...finding,
    subject: first.name,
  }));
  return {
    ...first,
    parts,
    keys: first.call === "perKey" || first.entities ? parts.flatMap(({ keys, mesh }) => (keys ?? []).map((key) => ({ ...key, mesh }))) : undefined,
    exceptions,
    events,
    findings,
    level: worst(findings),
    places: parts.flatMap(({ places }) => places ?? []).map((place) => (first.entities ? { ...place, running: first.entities.jvms[place.jvm] } : place)),
    running: known ? sum("running") : undefined,
    size: known ? sum("size") : undefined,
  };
}

/** What is wrong at present. */
function problemsOf(part) {
  const where = part.jvm ? ` in ${part.jvm}` : "";
  const finding = (who, { status, cause, thrown }) => ({
    level: (UNDER_WAY.includes(status) && !thrown) || status === "stopped" ? "trouble" : "failure",
    text: `${who}${statusText(status)}${where}${cause ? `: ${cause}` : ""}`,
  });
  // An id that was searched for says nothing about the others.
  const keys = part.entities ? undefined : part.keys;
  const down = (keys ?? []).filter(({ status }) => status !== "running");
  const unlisted = keys && !part.unknown ? part.size - part.running - down.length : 0;
  const run = part.runs?.find(({ outcome }) => outcome !== "running");
  return [
    part.unknown && { level: "unknown", text: `unknown${where}: ${part.unknown}` },
    part.job?.stale && !part.unknown && { level: "unknown", text: "unknown: the job does not answer" },
    part["read-failure"] && { level: "failure", text: `the keys cannot be read: ${part["read-failure"]}` },
    part.outage && { level: "failure", text: `outage${where}: ${part.outage}` },
    ...(part.problems ?? []).map((problem) => finding(part.size > 1 ? `${part.entities ? "shard" : "rank"} ${problem.ranks}: ` : "", problem)),
    ...down.slice(0, 3).map((key) => finding(`key ${visible(key.key)}: `, key)),
    Math.max(0, down.length - 3) + unlisted > 0 && { level: "trouble", text: `${plural(Math.max(0, down.length - 3) + unlisted, "further key")} not running` },
    run && run.outcome !== "succeeded" && { level: "failure", text: `last run ${run.outcome.replace("-", " ")}: ${run.message}` },
    part.job?.paused && { level: "trouble", text: "paused" },
  ].filter(Boolean);
}

/** The latest exception or failure, if it is recent. A job is judged by its last run instead. */
function recent({ call }, exceptions, events, now) {
  const [latest] = newestFirst([...exceptions, ...events.filter(({ event }) => event === "failed")]);
  if (call === "schedule" || !latest || now - Date.parse(latest.time) > RECENT_MILLISECONDS) {
    return [];
  }
  const verb = latest.event ? "failed" : `threw${latest.count > 1 ? ` ${latest.count} times, last` : ""}`;
  return [{ level: "trouble", text: `${latest.keys.length ? `key ${visible(latest.keys[0])} ` : ""}${verb} ${ago(latest.time, now).replace(/^now$/, "just now")}: ${latest.cause}` }];
}

export function statusText(status) {
  return { initializing: "starting", "not-exist": "not started", timeout: "timed out" }[status] ?? status;
}

function member(jvm, cards) {
  const findings = [
    jvm.role === "unknown" && { level: "unknown", text: `unknown: ${jvm.reason}` },
    jvm.role === "no-quorum" && { level: "failure", text: jvm.reason },
    jvm.arbiter?.answers === false && { level: "failure", text: `the arbiter does not answer: ${jvm.arbiter.problem}` },
    ...(jvm.network ?? []).map((text) => ({ level: "failure", text })),
  ]
    .filter(Boolean)
    .map((finding) => ({ ...finding, subject: jvm.jvm }));
  const runs = cards.flatMap(({ name, places }) => places.filter((place) => place.jvm === jvm.jvm).map(({ running }) => ({ name, running })));
  return { ...jvm, findings, runs, level: jvm.role === "chosen" ? "unknown" : worst(findings) };
}

/** An exception as Java prints it, without the frames of the event loop below the application's. */
export function stackText(thrown) {
  const one = ({ type, message, stack }) => {
    const shown = stack.findLastIndex((frame) => !EVENT_LOOP.test(frame)) + 1 || stack.length;
    const more = shown < stack.length ? [`  ... ${stack.length - shown} more`] : [];
    return [message ? `${type}: ${message}` : type, ...stack.slice(0, shown).map((frame) => `  at ${frame}`), ...more].join("\n");
  };
  return [thrown, ...(thrown.causes ?? [])].map(one).join("\nCaused by: ");
}

/** How long a run took in milliseconds; undefined if that is not known. */
export function runMillis(run) {
  return run["started-at"] && run["finished-at"] ? Date.parse(run["finished-at"]) - Date.parse(run["started-at"]) : undefined;
}
