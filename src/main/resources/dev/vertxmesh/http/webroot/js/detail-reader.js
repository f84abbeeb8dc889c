/** Reads what the detail pane shows and the stream of events does not bring: a rank's evidence, logs, threads. */
import * as api from "./net/api.js";
import { isAbout } from "./model/events.js";

const LINES = 200;
const MOST_LINES = 2_000;
const KEYS = 50;
const QUERY = { stream: "out", previous: false, follow: false };

export class Detail {
  #route = { kind: "none" };
  #following;
  #followedProc;
  #logEnded = false;
  #searching = false;
  #searchDue = false;
  #onChange;

  /** What is known: `{query, proc?, crashes?, rank?, event?, problem?, log?, logProblem?, threads?, threadsProblem?, keyFilter?, keys?, keysProblem?}`. */
  found = { query: QUERY };

  constructor(onChange) {
    this.#onChange = onChange;
    document.addEventListener("visibilitychange", () => this.#onVisibility());
  }

  /** A browser has few connections for all of its pages: one that nobody sees keeps none. */
  #onVisibility() {
    const { follow, stream } = this.found.query;
    if (follow) {
      this.#following?.close();
      document.hidden || this.#follow(this.#followedProc, stream);
    }
  }

  /** Shows something else. */
  open(route) {
    this.#following?.close();
    const crashes = route.service === this.#route.service ? this.found.crashes : undefined;
    this.#route = route;
    this.found = { query: QUERY, crashes };
    if (route.kind === "service") {
      this.#readCrashes();
    } else if (route.kind === "rank") {
      this.#readRank(true);
    } else if (route.kind === "proc") {
      this.readLog(route.proc, {});
    }
  }

  /** Follows the log of a service's replica, which gets another proc with each restart. */
  showReplica(proc) {
    if (proc && proc !== this.found.proc) {
      const query = this.found.proc ? this.found.query : { ...QUERY, follow: true };
      this.#route = { ...this.#route };
      this.found = { proc, query, crashes: this.found.crashes };
      this.readLog(proc, { previous: false, follow: query.follow || this.#logEnded });
    }
  }

  /** Reads again what a message may have changed. */
  refresh(route, { type, body }) {
    if (route.kind === "rank" && (type === "loaded" || isAbout(body, route.mesh, route.rank))) {
      this.#readRank(this.found.log === undefined);
    } else if (route.kind === "service" && (type === "loaded" || body.event === "failed")) {
      this.#readCrashes();
    }
  }

  /** Searches the keys of the open mesh, with one request at a time. Without a filter, the mesh itself has the first keys. */
  async findKeys(keyFilter) {
    this.#add({ keyFilter });
    this.#searchDue = true;
    while (this.#searchDue && !this.#searching && this.found.keyFilter) {
      this.#searchDue = false;
      this.#searching = true;
      await this.#read(this.#route, "keysProblem", async () => {
        const { keys } = await api.keys(this.#route.mesh, this.found.keyFilter, KEYS);
        return { keys, keysProblem: undefined };
      });
      this.#searching = false;
    }
  }

  /** The replicas that have crashed, newest first. If they cannot be read, those that are known stay. */
  async #readCrashes() {
    const { service } = this.#route;
    const answer = await api.exits(service).catch(() => undefined);
    if (answer && service === this.#route.service) {
      this.#add({ crashes: answer.exits.filter(({ failed }) => failed).reverse() });
    }
  }

  async #readRank(withLog) {
    const route = this.#route;
    await this.#read(route, "problem", async () => {
      const rank = await api.rank(route.mesh, route.rank);
      return { rank, event: rank.event, problem: undefined };
    });
    const proc = this.found.rank?.proc;
    if (withLog && proc && route === this.#route) {
      await this.readLog(proc, {});
    }
  }

  /** The tail of a log; with `follow` also what is written from now on. */
  async readLog(proc, change) {
    const route = this.#route;
    const query = { ...this.found.query, ...change };
    query.previous &&= !change.follow;
    query.follow &&= !query.previous;
    this.#following?.close();
    this.#logEnded = false;
    this.found = { ...this.found, query };
    const { stream, previous } = query;
    if (query.follow) {
      this.#follow(proc, stream);
      return;
    }
    await this.#read(route, "logProblem", async () => {
      const { lines } = await api.log(proc, { stream, previous, lines: LINES });
      return { log: lines, logProblem: undefined };
    });
  }

  #follow(proc, stream) {
    const following = new EventSource(api.logStreamUrl(proc, { stream, lines: LINES }));
    this.#following = following;
    this.#followedProc = proc;
    following.addEventListener("open", () => this.#add({ log: [], logProblem: undefined }));
    following.addEventListener("line", ({ data }) => {
      this.#add({ log: [...(this.found.log ?? []), data].slice(-MOST_LINES) });
    });
    // The browser would open it again.
    const end = (more) => {
      following.close();
      this.#logEnded = true;
      this.#add({ query: { ...this.found.query, follow: false }, ...more });
    };
    following.addEventListener("end", () => end({}));
    following.addEventListener("problem", ({ data }) => end({ logProblem: JSON.parse(data).error.message }));
    following.addEventListener("error", () => this.#add({ logProblem: "The log cannot be followed at present." }));
  }

  /** A thread dump, which works also when the event loops are blocked. */
  async readThreads(proc) {
    const route = this.#route;
    await this.#read(route, "threadsProblem", async () => {
      const { lines } = await api.threads(proc);
      return { threads: lines, threadsProblem: undefined };
    });
  }

  async #read(route, problemKey, ask) {
    let answer;
    try {
      answer = await ask();
    } catch (problem) {
      answer = { [problemKey]: problem.message };
    }
    if (route === this.#route) {
      this.#add(answer);
    }
  }

  #add(more) {
    this.found = { ...this.found, ...more };
    this.#onChange();
  }
}
