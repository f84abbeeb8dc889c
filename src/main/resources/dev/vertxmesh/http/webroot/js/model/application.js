/** What the answers of an application's JVMs mean together. Pure. */
import { ago, duration, number, plural, visible } from "./format.js";

/** How long the answer of one JVM counts while others answer. */
const ANSWER_MILLISECONDS = 2_000;
/** How long an exception or a failure keeps a verticle from being green. */
const RECENT_MILLISECONDS = 5 * 60_000;
/** How long a stored call may be due before it is a finding. */
const OVERDUE_MILLISECONDS = 60_000;
/** From the worst to the best. */
const LEVELS = ["failure", "unknown", "trouble", "well"];
const EVENT_LOOP = /^(io\.netty\.|io\.vertx\.|dev\.vertxmesh\.|java\.base\/|jdk\.internal\.)/;
const UNDER_WAY = ["initializing", "stopping", "not-exist", "waiting"];
/** The events that are failures, and their verbs. */
const FAILED = { failed: "failed", "not-replaced": "could not be replaced" };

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
  const [exceptions, ownEvents] = [tagged("exceptions"), tagged("events")];
  const outages = parts.filter((part) => part["past-outage"]).map(outageEnd);
  const events = newestFirst([...outages, ...ownEvents]);
  const failures = [...parts.flatMap((part) => part["last-failure"] ?? []), ...events.filter(({ event }) => event in FAILED)];
  const known = parts.every(({ size, unknown }) => size !== undefined && !unknown);
  const sum = (field) => parts.reduce((total, part) => total + part[field], 0);
  const current = parts.flatMap(problemsOf);
  const ended = parts.some(({ outage }) => outage) ? [] : newestFirst(outages).filter(({ time }) => isRecent(time, now));
  // What has failed before the end of an outage is a part of it.
  const later = [...exceptions, ...failures].filter(({ time }) => !ended.length || Date.parse(time) > Date.parse(ended[0].time));
  const findings = [
    ...current,
    ...problemsOfCalls(first),
    ...ended.map(({ time, jvm, cause }) => ({ level: "trouble", text: `an outage${jvm ? ` in ${jvm}` : ""} ended ${when(time, now)}, ${cause}` })),
    ...(current.some(({ level }) => level === "failure") ? [] : recent(first, later, now)),
  ].map((finding) => ({ ...finding, subject: first.name }));
  // Any text is an id, so one without a verticle is no match.
  const exists = ({ status }) => !first.entities || status !== "not-exist";
  const routerNotFound = parts.some((part) => part["router-not-found"]);
  return {
    ...first,
    parts,
    keys: first.call === "perKey" || first.entities ? parts.flatMap(({ keys, mesh }) => (keys ?? []).map((key) => ({ ...key, mesh }))).filter(exists) : undefined,
    matches: parts.some(({ matches }) => matches !== undefined) ? parts.reduce((total, { matches = 0 }) => total + matches, 0) : undefined,
    searchFailure: parts.find((part) => part["search-failure"])?.["search-failure"],
    routerNotFound,
    underWay: parts.some(isUnderWay),
    // By their first times, so that one which recurs keeps its place.
    exceptions: [...exceptions].sort(by(({ since, time }) => -Date.parse(since ?? time))),
    events,
    findings,
    level: routerNotFound && !findings.length ? "unknown" : worst(findings),
    places: parts.flatMap(({ places }) => places ?? []).map((place) => (first.entities ? { ...place, running: first.entities.jvms[place.jvm] } : place)),
    running: known ? sum("running") : undefined,
    size: known ? sum("size") : undefined,
  };
}

const unitOf = ({ call }) => ({ perKey: "key", onDemand: "shard" })[call] ?? "rank";
const isRecent = (time, now) => now - Date.parse(time) <= RECENT_MILLISECONDS;
const when = (time, now) => ago(time, now).replace(/^now$/, "just now");

/** The end of the latest outage, as an event. */
function outageEnd(part) {
  const { since, until, peak, cause } = part["past-outage"];
  const length = duration(Date.parse(until) - Date.parse(since)).replace(/^now$/, "less than a second");
  return { time: until, event: "outage-ended", jvm: part.jvm, keys: [], cause: `after ${length}: up to ${plural(peak, unitOf(part))} were down, with failures like ${cause}` };
}

/** Whether a run, a stop or a start may not have finished. */
function isUnderWay({ unknown, job, runs = [], problems = [], events = [] }) {
  const isBusy = runs.some(({ outcome }) => outcome === "running") || problems.some(({ status }) => UNDER_WAY.includes(status));
  return Boolean(unknown || job?.stale) || isBusy || events.at(-1)?.event === "moving";
}

/** What is wrong at present. It ignores the listed keys, because a search chooses those. */
function problemsOf(part) {
  const where = part.jvm ? ` in ${part.jvm}` : "";
  const finding = (who, { status, cause, thrown }) => ({
    level: (UNDER_WAY.includes(status) && !thrown) || status === "stopped" ? "trouble" : "failure",
    text: `${who}${statusText(status)}${where}${cause ? `: ${cause}` : ""}`,
  });
  const who = ({ key, ranks }) => (key !== undefined ? `key ${visible(key)}: ` : part.size > 1 ? `${part.entities ? "shard" : "rank"} ${ranks}: ` : "");
  const problems = part.problems ?? [];
  const further = part.call === "perKey" && !part.unknown ? part.size - part.running - problems.filter(({ key }) => key !== undefined).length : 0;
  const finished = (part.runs ?? []).filter(({ outcome }) => outcome !== "running");
  const run = finished.find(({ outcome }) => outcome !== "skipped");
  return [
    part.unknown && { level: "unknown", text: `unknown${where}: ${part.unknown}` },
    part.job?.stale && !part.unknown && { level: "unknown", text: "unknown: the job does not answer" },
    part["read-failure"] && { level: "failure", text: `the keys cannot be read: ${part["read-failure"]}` },
    part.outage && { level: "failure", text: `outage${where}: ${part.outage}` },
    // In an outage, one key is an example of all.
    ...problems.filter(({ key }, index) => !part.outage || key === undefined || index === 0).map((problem) => finding(who(problem), problem)),
    further > 0 && !part.outage && { level: "trouble", text: `${plural(further, "further key")} not running` },
    run && run.outcome !== "succeeded" && { level: "failure", text: `last run ${run.outcome.replace("-", " ")}: ${causeOfRun(run, part.exceptions)}` },
    part.job?.problem && { level: "failure", text: part.job.problem },
    !part.job?.problem && finished[0]?.outcome === "skipped" && { level: "trouble", text: `times were skipped: ${finished[0].message}` },
    part.job?.paused && { level: "trouble", text: "paused" },
  ].filter(Boolean);
}

/** What is wrong with the stored calls to a name. */
function problemsOfCalls({ "stored-calls": { unknown, failing, calls: [first] = [], "oldest-due-ms": overdue } = {}, undeclared }) {
  const example = first ? `, ${failing > 1 ? "such as " : ""}the ${callText(first)}: ${first.cause}` : "";
  return [
    unknown && { level: "unknown", text: `its stored calls are unknown: ${unknown}` },
    failing > 0 && { level: "failure", text: `${plural(failing, "stored call is", "stored calls are")} failing${example}` },
    undeclared && !failing && { level: "trouble", text: "stored calls wait for it, but no JVM that answers has declared it" },
    overdue > OVERDUE_MILLISECONDS && { level: "trouble", text: `a stored call has been due for ${duration(overdue)}` },
  ].filter(Boolean);
}

/** "call Wallet.deposit to ada", "reminder expiry (Cart.clear) of ada" */
export function callText({ id, label, method }) {
  return visible(label === undefined ? `call ${method} to ${id}` : `reminder ${label} (${method}) of ${id}`);
}

/** The message of a run is short, and has no root cause. The JVM of the run may still know its exception. */
function causeOfRun({ outcome, message }, exceptions) {
  const latest = exceptions.find(({ cause }) => cause.includes(message));
  if (outcome !== "failed" || !latest) {
    return message;
  }
  return [latest.thrown, ...latest.thrown.causes.slice(-1)].map(title).join("; caused by ");
}

const title = ({ type, message }) => (!message ? type : type.includes(".NoStackTrace") ? message : `${type}: ${message}`);

/** The latest exception or failure, if it is recent. A job is judged by its last run instead. */
function recent(first, rows, now) {
  const [latest] = newestFirst(rows);
  if (first.call === "schedule" || !latest || !isRecent(latest.time, now)) {
    return [];
  }
  const { event, count, total, keys, time, cause } = latest;
  const key = keys.length ? `key ${visible(keys[0])} ` : "";
  const finding = (what, others = "") => [{ level: "trouble", text: `${what}${when(time, now)}${others}: ${cause}` }];
  const threw = (times) => (times > 1 ? `threw ${number(times)} times, last ` : "threw ");
  if (event) {
    return finding(count > 1 ? `${plural(count, unitOf(first))} ${FAILED[event]}, last ` : `${key}${FAILED[event]} `);
  }
  if (!key) {
    return finding(threw(total ?? count));
  }
  // A JVM of 0.11 has no total, because it counts all keys together.
  return total === undefined && count > 1
    ? finding(`${threw(count)}in ${key}`)
    : finding(`${key}${threw(count)}`, total > count ? ` (other keys: ${plural(total - count, "time")})` : "");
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
