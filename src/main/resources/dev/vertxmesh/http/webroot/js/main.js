/**
 * The dashboard: holds what is shown, renders it at most once a frame, and passes keys, clicks and the address on.
 * Messages of the server go through one reducer (model/state.js); everything on the page follows from its state.
 */
import "./grid/rank-grid.js";
import "./grid/swatch.js";
import * as api from "./net/api.js";
import { Announcer } from "./view/announcer.js";
import { Detail } from "./detail-reader.js";
import { listenToKeys } from "./keys.js";
import { Live } from "./net/live.js";
import { TrafficReader } from "./traffic-reader.js";
import { eventsOf, grouped, unreadOf } from "./model/events.js";
import { nextRank } from "./model/ranks.js";
import { title } from "./model/overview.js";
import { formatRoute, parseRoute } from "./model/route.js";
import { serviceNames, servicesOf } from "./model/services.js";
import { EMPTY, reduce } from "./model/state.js";
import { applyTheme, initialTheme } from "./theme.js";
import { page } from "./view/page.js";
import { render } from "./view/lit.js";

const CLOCK_MILLISECONDS = 5_000;
const EVENTS_AT_A_TIME = 100;
const SERVICE_EVENTS_AT_FIRST = 8;
const TRAFFIC_MINUTES = 15;
const LOG = "#log select";

const root = document.getElementById("page");
const announcer = new Announcer(document.getElementById("announcer"));
const reader = new Detail(() => draw());
const traffic = new TrafficReader(() => draw());
let drawing = false;
/** What to focus once it has been rendered. */
let destination;

const shown = {
  state: EMPTY,
  touch: { phase: "connecting", since: new Date() },
  route: { kind: "none" },
  theme: initialTheme(),
  filter: "",
  timelineMesh: "",
  shownEvents: EVENTS_AT_A_TIME,
  /** The span of the charts if one was chosen, and the time that they are read at. */
  minutes: undefined,
  cursor: undefined,
};

const actions = {
  open: (route) => {
    location.hash = formatRoute(route);
  },
  filter: (text) => change({ filter: text }),
  timelineOf: (mesh) => change({ timelineMesh: mesh, shownEvents: EVENTS_AT_A_TIME }),
  moreEvents,
  showMinutes: (minutes) => change({ minutes }),
  moveCursor: (cursor) => change({ cursor }),
  readLog: (proc, query) => reader.readLog(proc, query),
  readThreads: (proc) => reader.readThreads(proc),
  findKeys: (filter) => reader.findKeys(filter),
  nextOf,
  switchTheme: () => {
    change({ theme: shown.theme === "dark" ? "light" : "dark" });
    applyTheme(shown.theme, true);
  },
  switchHelp: () => {
    const help = document.getElementById("help");
    return help.open ? help.close() : help.showModal();
  },
  helpClosed: () => root.focus(),
};

/** Shows more events, and reads older ones once those that are known are all shown. */
async function moreEvents() {
  change({ shownEvents: shown.shownEvents + EVENTS_AT_A_TIME });
  const { state, route } = shown;
  const [name, services] = [route.service ?? shown.timelineMesh, serviceNames(state)];
  if (shown.shownEvents > grouped(eventsOf(state, name, services), services).length) {
    await Promise.all(unreadOf(state, name, services).map(readOlder));
  }
}

async function readOlder(mesh) {
  const before = shown.state.events;
  while (shown.state.events === before && shown.state.earlier.has(mesh)) {
    const page = await api.events(mesh, shown.state.earlier.get(mesh)).catch(() => ({ events: [] }));
    onMessage({ type: "older", body: { mesh, ...page } });
  }
}

function nextOf(name, status) {
  const grid = gridOf(name);
  grid.focusRank(nextRank(shown.state.meshes.get(name).looks.get(status), grid.focusedRank));
}

function gridOf(name) {
  return root.querySelector(`rank-grid[data-mesh="${CSS.escape(name)}"]`);
}

function change(changes) {
  Object.assign(shown, changes);
  draw();
}

function draw() {
  if (!drawing) {
    drawing = true;
    requestAnimationFrame(() => {
      drawing = false;
      paint();
    });
  }
}

function paint() {
  const { state, route } = shown;
  const now = api.now();
  const services = servicesOf(state);
  const service = services.find(({ name }) => name === route.service);
  const inView = services.filter((each) => !each.stopped && (route.kind !== "service" || each === service));
  traffic.want(inView.map(({ name }) => name), Math.max(TRAFFIC_MINUTES, (service && shown.minutes) ?? 0));
  reader.showProc(route.log ?? service?.replicas[route.rank ?? 0]?.proc, !route.log);
  document.title = `${service ? `${service.name} · ` : ""}${title(state)} · vertx-mesh`;
  document.body.dataset.touch = shown.touch.phase;
  document.body.dataset.detail = route.kind;
  keepingLogEnd(() => render(page({ ...shown, services, service, traffic: traffic.found, detail: reader.found, actions, now }), root));
  // The charts above a log take their room only once they have been read.
  const early = destination === LOG && service && !service.stopped && !traffic.found.has(service.name);
  const target = destination && !early && root.querySelector(destination);
  if (target) {
    destination = undefined;
    target.focus({ preventScroll: true });
    target.id === "service" ? scrollTo(0, 0) : (target.closest("#log") ?? target).scrollIntoView({ block: "nearest" });
  }
}

/** A log stays at its end, unless the reader has scrolled up. */
function keepingLogEnd(update) {
  const log = () => root.querySelector("#log pre");
  const atEnd = !log() || log().scrollHeight - log().scrollTop - log().clientHeight < 20;
  update();
  if (atEnd) {
    log()?.scrollTo(0, log().scrollHeight);
  }
}

function onMessage(message) {
  const before = shown.state;
  change({ state: reduce(before, message) });
  if (message.type === "failure" && shown.state.events !== before.events) {
    announcer.tell(message.body);
  }
  if (!before.loaded && shown.state.loaded) {
    showMesh();
  }
  if (message.type === "loaded") {
    traffic.read();
  }
  reader.refresh(message);
}

function onTouch(touch) {
  change({ touch });
  announcer.touched(touch);
}

function onHash() {
  const [before, route] = [shown.route, parseRoute(location.hash)];
  if (route.service !== before.service) {
    change({ shownEvents: route.service ? SERVICE_EVENTS_AT_FIRST : EVENTS_AT_A_TIME });
  }
  destination = destinationOf(route, before);
  change({ route });
  reader.open(route);
  showMesh();
}

/** A service's page replaces the overview, so the focus has to move with it. */
function destinationOf(route, before) {
  if (route.service) {
    return route.log || route.rank !== undefined ? LOG : "#service";
  }
  return before.service && route.kind === "none" ? `article[data-service="${CSS.escape(before.service)}"] h3 a` : undefined;
}

/** Brings the mesh that is open into view, once what is known of it has been rendered. */
function showMesh() {
  if (shown.route.mesh) {
    requestAnimationFrame(() => gridOf(shown.route.mesh)?.closest("article").scrollIntoView({ block: "nearest" }));
  }
}

root.replaceChildren();
applyTheme(shown.theme, false);
addEventListener("hashchange", onHash);
listenToKeys({ actions, shown, root });
setInterval(draw, CLOCK_MILLISECONDS);
onHash();
new Live(onMessage, onTouch).start();
