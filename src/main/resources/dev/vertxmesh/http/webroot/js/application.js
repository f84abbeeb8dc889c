/**
 * The view of an application. It repeats one question while it is visible, and keeps no connection: behind a load
 * balancer, any JVM may answer the next one.
 */
import * as api from "./net/api.js";
import { callText, combine, remember } from "./model/application.js";
import { visible } from "./model/format.js";
import { applyTheme, initialTheme } from "./theme.js";
import { applicationPage } from "./view/application.js";
import { render } from "./view/lit.js";
import { keepingFocus, missesItsButton } from "./view/steady.js";

const PERIOD_MILLISECONDS = 500;
/** While several JVMs take turns, and each knows only a part. */
const SHORT_PERIOD_MILLISECONDS = 200;
/** With more names than this, an answer is costly for the JVM and the browser, and each period is twice as long. */
const MANY_NAMES = 100;
/** Without an answer for this long, what is shown counts as unknown. */
const LOST_MILLISECONDS = 3_000;
/** The pauses after what may be a missing login: the shortest, and the longest with and without the focus. */
const LOGIN_PAUSES = { shortest: 3_000, focused: 10_000, unfocused: 300_000 };

const root = document.getElementById("page");
const shown = { theme: initialTheme(), filter: "", application: undefined, failure: "", loggedOut: false, retrying: false, notices: new Map(), busy: new Set() };
let answers = [];
let heardAt = Date.now();
let askedAt = 0;
let asking = false;
let timer;

const actions = {
  filter: (filter) => change({ filter }),
  logIn: () => location.reload(),
  switchTheme: () => {
    change({ theme: shown.theme === "dark" ? "light" : "dark" });
    applyTheme(shown.theme, true);
  },
  /** A button waits for its own action, and for no other. */
  press: async (click, name, id, action) => {
    const missed = missesItsButton(click);
    if (shown.busy.has(id)) {
      return;
    }
    shown.busy.add(id);
    await (missed ? notify(name, { text: "Nothing was done, because this button has just moved under the pointer." }) : action());
    shown.busy.delete(id);
    change({});
  },
  job: (name, verb) =>
    act(name, verb, api.commandJob(name, verb), ({ outcome }) => (outcome ? { text: `Triggered run: ${outcome.replace("-", " ")}`, failed: outcome !== "succeeded" } : {})),
  restart: (name, mesh, what) =>
    confirm(`Restart ${what}?`) && act(name, "restart", api.restart(mesh), ({ away }) => (away ? { text: "It did not run again in time.", failed: true } : { text: "Restarted." })),
  restartKey: (name, mesh, key, isRunning) =>
    (!isRunning || confirm(`Restart ${visible(key)}, which is running?`)) && act(name, "restart", api.restartKey(mesh, key), () => ({ text: "The key was restarted." })),
  stopEntity: (name, mesh, id, isRunning) =>
    (!isRunning || confirm(`Stop ${visible(id)} until its next call?`)) &&
    act(name, "stop", api.restartKey(mesh, id), (answer) => ({ text: `${visible(id)} ${answer["was-running"] === false ? "was not running" : "stops until its next call"}.` })),
  retry: (name, stored) => act(name, "retry", api.commandCall(stored.call, "retry"), () => ({ text: `The ${callText(stored)} is due now.` })),
  discard: (name, stored) =>
    confirm(`Discard the ${callText(stored)}? It will never run, and what its sender has stored stays.`) &&
    act(name, "discard", api.commandCall(stored.call, "discard"), () => ({ text: `The ${callText(stored)} was discarded.` })),
};

function notify(name, notice) {
  shown.notices.set(name, { ...notice, time: Date.now(), filter: shown.filter });
  change({});
}

/** Shows the outcome of an action on the card of that name. */
async function act(name, verb, request, outcome) {
  notify(name, { text: `${verb} …` });
  try {
    notify(name, outcome(await request));
  } catch (problem) {
    const unanswered = problem.name === "TimeoutError" || problem.status === 504;
    notify(name, unanswered ? { text: "There is no answer yet. The action continues.", unanswered } : { text: problem.message, failed: true });
  }
}

/** The card itself shows how an action without an answer has ended. */
function dropFinishedNotices({ cards }) {
  for (const [name, { unanswered }] of shown.notices) {
    if (unanswered && !cards.some((card) => card.name === name && card.underWay)) {
      shown.notices.delete(name);
    }
  }
}

/**
 * A redirect or a page of HTML may come from a proxy, or from a login. Each request without a login overwrites what the
 * session holds for a login in another window, so they become rare while another window has the focus. A refused
 * password is never repeated, because that could lock its account.
 */
function loginPause() {
  const longest = document.hasFocus() ? LOGIN_PAUSES.focused : LOGIN_PAUSES.unfocused;
  return shown.retrying ? Math.min(longest, Math.max(LOGIN_PAUSES.shortest, (askedAt - heardAt) / 4)) : Infinity;
}

async function ask() {
  clearTimeout(timer);
  if (asking || document.hidden) {
    return;
  }
  if (shown.loggedOut && Date.now() - askedAt < loginPause()) {
    timer = setTimeout(ask, PERIOD_MILLISECONDS);
    return;
  }
  asking = true;
  askedAt = Date.now();
  const began = performance.now();
  try {
    const latest = remember(answers, await api.application(shown.filter.trim()), performance.now());
    const application = combine(latest);
    answers = latest;
    heardAt = Date.now();
    dropFinishedNotices(application);
    change({ application, failure: "", loggedOut: false });
  } catch (problem) {
    change({ failure: problem.message, loggedOut: problem.login || problem.status === 403, retrying: problem.status !== 401 });
  }
  asking = false;
  const period = shown.application?.partial && !shown.failure ? SHORT_PERIOD_MILLISECONDS : PERIOD_MILLISECONDS;
  const factor = shown.application?.cards.length > MANY_NAMES ? 2 : 1;
  const took = performance.now() - began;
  // An application that is slow to answer is asked less often.
  timer = setTimeout(ask, Math.max(factor * period - took, took / 2));
}

function change(changes) {
  Object.assign(shown, changes);
  const phase = shown.loggedOut || Date.now() - heardAt > LOST_MILLISECONDS ? "lost" : shown.failure ? "reconnecting" : shown.application ? "live" : "connecting";
  document.body.dataset.touch = phase;
  document.title = `${shown.application?.name || "Application"} · vertx-mesh`;
  keepingFocus(() => render(applicationPage({ ...shown, touch: { phase, since: new Date(heardAt) }, actions }), root));
}

root.replaceChildren();
applyTheme(shown.theme, false);
document.addEventListener("visibilitychange", ask);
setInterval(() => change({}), PERIOD_MILLISECONDS);
ask();
