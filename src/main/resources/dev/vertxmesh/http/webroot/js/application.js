/**
 * The view of an application. It repeats one question while it is visible, and keeps no connection: behind a load
 * balancer, any JVM may answer the next one.
 */
import * as api from "./net/api.js";
import { combine, remember } from "./model/application.js";
import { applyTheme, initialTheme } from "./theme.js";
import { applicationPage } from "./view/application.js";
import { render } from "./view/lit.js";

const PERIOD_MILLISECONDS = 500;
/** While several JVMs take turns, and each knows only a part. */
const SHORT_PERIOD_MILLISECONDS = 200;
/** With more names than this, an answer is costly for the JVM and the browser, and each period is twice as long. */
const MANY_NAMES = 100;
/** Without an answer for this long, what is shown counts as unknown. */
const LOST_MILLISECONDS = 3_000;

const root = document.getElementById("page");
const shown = { theme: initialTheme(), filter: "", application: undefined, failure: "", loggedOut: false, notices: new Map() };
let answers = [];
let heardAt = Date.now();
let asking = false;
let timer;

const actions = {
  filter: (filter) => change({ filter }),
  logIn: () => location.reload(),
  switchTheme: () => {
    change({ theme: shown.theme === "dark" ? "light" : "dark" });
    applyTheme(shown.theme, true);
  },
  job: (name, verb) => act(name, `${verb} …`, () => api.commandJob(name, verb).then(({ outcome }) => (outcome ? `Triggered run: ${outcome.replace("-", " ")}` : ""))),
  restart: (name, mesh) => confirm(`Restart ${name}?`) && act(name, "restart …", () => api.restart(mesh).then(({ away }) => (away ? "It does not run yet." : "Restarted."))),
  restartKey: (name, mesh, key, isEntity) => act(name, "restart …", () => api.restartKey(mesh, key).then(() => (isEntity ? "It has stopped, and starts at its next call." : "The key was restarted."))),
};

/** Runs an action, and shows its outcome on the card of that name. */
async function act(name, progress, request) {
  const notify = (notice) => change({ notices: new Map(shown.notices).set(name, notice) });
  notify({ text: progress, busy: true });
  try {
    notify({ text: await request() });
  } catch (problem) {
    notify(problem.name === "TimeoutError" ? { text: "There is no answer yet. The action continues." } : { text: problem.message, failed: true });
  }
}

async function ask() {
  clearTimeout(timer);
  // Each request without a login would overwrite what the session holds for a login in another window.
  if (asking || document.hidden || shown.loggedOut) {
    return;
  }
  asking = true;
  const began = performance.now();
  try {
    answers = remember(answers, await api.application(shown.filter), performance.now());
    heardAt = Date.now();
    change({ application: combine(answers), failure: "" });
  } catch (problem) {
    change({ failure: problem.message, loggedOut: problem.login || problem.status === 403 });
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
  render(applicationPage({ ...shown, touch: { phase, since: new Date(heardAt) }, actions }), root);
}

root.replaceChildren();
applyTheme(shown.theme, false);
document.addEventListener("visibilitychange", ask);
setInterval(() => change({}), PERIOD_MILLISECONDS);
ask();
