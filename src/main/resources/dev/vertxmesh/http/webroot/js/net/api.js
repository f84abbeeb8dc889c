/** Calls of the HTTP API. Each fails with an Error that says what was asked and what came instead. */

const TIMEOUT_MILLISECONDS = 4_000;
const SLOW_TIMEOUT_MILLISECONDS = 15_000;
/** A clustered session store searches for an expired session for 5 s, before the login is asked for. */
const SESSION_TIMEOUT_MILLISECONDS = 7_000;
const TRIES = 5;
const ACTION_TRIES = 8;
const CSRF_TRIES = 3;
const BUSY_PAUSE_MILLISECONDS = 500;
/** A proxy may ask for an hour, and be back in seconds. */
const LONGEST_PAUSE_MILLISECONDS = 1_000;
const AT_ONCE = 3;

/** Relative to the page, which a proxy may serve below a path of its own. */
const path = (...parts) => `api/v1/${parts.map(encodeURIComponent).join("/")}`;

export const cluster = () => get(path("cluster"));
export const events = (mesh, before) => get(`${path("meshes", mesh, "events")}?${new URLSearchParams({ before })}`);
export const rank = (mesh, number) => get(path("meshes", mesh, "ranks", String(number)));
export const keys = (mesh, filter, limit) => get(`${path("meshes", mesh, "keys")}?${new URLSearchParams({ filter, limit })}`);
export const traffic = (service, minutes) => get(`${path("meshes", service, "traffic")}?${new URLSearchParams({ minutes })}`);
export const exits = (service) => get(path("services", service, "exits"), SLOW_TIMEOUT_MILLISECONDS);
export const threads = (proc) => get(path("procs", proc, "threads"), SLOW_TIMEOUT_MILLISECONDS);
export const log = (proc, query) => get(`${path("logs", proc)}?${new URLSearchParams(query)}`, SLOW_TIMEOUT_MILLISECONDS);
export const logStreamUrl = (proc, query) => `${path("logs", proc)}?${new URLSearchParams({ ...query, follow: "true" })}`;
export const application = (filter) => get(`${path("application")}?${new URLSearchParams({ filter })}`, SESSION_TIMEOUT_MILLISECONDS);
export const commandJob = (job, verb) => post(path("jobs", job, verb), {});
export const restart = (mesh) => post(path("meshes", mesh, "restart"), { reason: "restarted from the dashboard" });
export const restartKey = (mesh, key) => post(path("meshes", mesh, "restart-key"), { key });
export const commandCall = (call, verb) => post(path("stored-calls", call, verb), {});
export const EVENTS_URL = `${path("events")}?heartbeat=true`;

/** All of the cluster, as the message "loaded" wants it. */
export async function everything() {
  const [summary, hosts, procs, list] = await Promise.all([
    cluster(),
    get(path("hosts")),
    get(path("procs")),
    get(path("meshes")),
  ]);
  const meshes = await few(list.meshes, (row) => get(path("meshes", row.mesh)).catch((problem) => unanswered(row, problem)));
  return { cluster: summary, hosts: hosts.hosts, procs: procs.procs, meshes: meshes.filter(Boolean) };
}

/** A mesh may end between the list and the question; one whose controller does not answer is known from the list. */
function unanswered(row, problem) {
  return problem.status === 404 ? undefined : { ...row, health: "unknown", message: "Its controller does not answer." };
}

/** Asks for some at a time: the server bounds how many questions it takes at once. */
export async function few(items, ask) {
  const answers = new Array(items.length);
  let next = 0;
  const worker = async () => {
    while (next < items.length) {
      const index = next++;
      answers[index] = await ask(items[index]);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return answers;
}

/** The headers that the application's CSRFHandler wants with an action, from the latest response. */
let csrf = {};

/** How far the server's clock is ahead of the browser's. */
let skew = 0;

/** The time by the server's clock, with which the times in its answers can be compared. */
export const now = () => Date.now() + skew;

/** A Date header has whole seconds, so the skew changes only as far as it must. */
export function followClock(serverTime, sent) {
  const stated = Date.parse(serverTime);
  if (stated) {
    skew = Math.min(Math.max(skew, stated - Date.now()), stated + 1_000 - sent);
  }
}

/** Neither follows a redirect to a login, nor lets the browser ask for a password. */
async function send(url, timeout, { headers, ...options } = {}) {
  const sent = Date.now();
  const response = await fetch(url, {
    headers: { accept: "application/json", "x-requested-with": "XMLHttpRequest", ...headers },
    cache: "no-store",
    redirect: "manual",
    signal: AbortSignal.timeout(timeout),
    ...options,
  });
  followClock(response.headers.get("date"), sent);
  const tokens = response.headers.get("mesh-csrf");
  if (tokens) {
    csrf = Object.fromEntries(tokens.split(", ").map((pair) => pair.split(/=(.*)/)));
  }
  return response;
}

/** A login may also be a form that is sent in place of the answer. */
const isAnswer = (response) => response.ok && !response.headers.get("content-type")?.includes("html");

async function get(url, timeout = TIMEOUT_MILLISECONDS) {
  for (let attempt = 1; ; attempt++) {
    const response = await send(url, timeout);
    if (isAnswer(response)) {
      return response.json();
    }
    if (response.status !== 503 || attempt === TRIES) {
      throw await problem(url, response);
    }
    const pause = Math.min(Number(response.headers.get("retry-after")) * 1_000, LONGEST_PAUSE_MILLISECONDS) || BUSY_PAUSE_MILLISECONDS;
    await new Promise((resume) => setTimeout(resume, pause));
  }
}

/** Repeats an action that a JVM has refused without doing anything: behind a load balancer, another may take it. */
async function post(url, body) {
  for (let attempt = 1; ; attempt++) {
    const headers = { "content-type": "application/json", ...csrf };
    const response = await send(url, SLOW_TIMEOUT_MILLISECONDS, { method: "POST", headers, body: JSON.stringify(body) });
    if (isAnswer(response)) {
      return response.json();
    }
    const refusal = await problem(url, response);
    if (refusal.status === 403 && Object.keys(csrf).length && attempt < CSRF_TRIES) {
      // Another request has replaced the token. Any GET brings the current one.
      await send("./", SESSION_TIMEOUT_MILLISECONDS);
    } else if ((refusal.status !== 404 && refusal.outcome !== "no-quorum") || attempt === ACTION_TRIES) {
      throw refusal;
    }
  }
}

async function problem(url, response) {
  const body = await response.json().catch(() => ({}));
  const login = response.type === "opaqueredirect" || response.ok || response.status === 401;
  const message = body.error?.message ?? (login ? "a new login may be required" : `${url} answered ${response.status} ${response.statusText}`);
  return Object.assign(new Error(message), { status: response.status, outcome: body.error?.outcome, login });
}
