/** Reads what the detail pane shows and the stream of events does not bring: a rank's evidence, logs, threads. */
import * as api from "./net/api.js";
import { isAbout, isPassing } from "./model/events.js";
import { hasRank, parseRanks } from "./model/ranks.js";

const LINES = 200;
const MOST_LINES = 2_000;
const KEYS = 50;
const QUERY = { stream: "out", previous: false, follow: false };

export class Detail {
  #route = { kind: "none" };
  #following;
  #followedProc;
  #logEnded = false;
  #streamChosen = false;
  #rankReads = 0;
  #searching = false;
  #searchDue = false;
  #onChange;

  /** What is known: `{query, proc?, exits?, rank?, event?, problem?, log?, logProblem?, threads?, threadsProblem?, keyFilter?, keys?, keysProblem?}`. */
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
    const exits = route.service === this.#route.service ? this.found.exits : undefined;
    this.#route = route;
    this.#streamChosen = false;
    this.#logEnded = false;
    this.found = { query: QUERY, exits };
    if (route.kind === "service") {
      this.#readExits();
    } else if (route.kind === "rank") {
      this.#readRank();
    } else if (route.kind === "proc") {
      this.showProc(route.proc, false);
    }
  }

  /** Shows the log of a proc. A rank gets another one with each restart, and nothing of the old one may stay. */
  showProc(proc, followAtFirst) {
    if (proc && proc !== this.found.proc) {
      const { log, logProblem, threads, threadsProblem, ...rest } = this.found;
      const follow = rest.proc ? rest.query.follow || this.#logEnded : followAtFirst;
      this.found = { ...rest, proc, query: this.#streamChosen ? rest.query : QUERY };
      this.readLog(proc, { previous: false, follow });
    }
  }

  /** Reads again what a message may have changed. */
  refresh({ type, body }) {
    const { kind, mesh, rank, proc } = this.#route;
    const loaded = type === "loaded";
    if (kind === "rank" && (loaded || (type === "failure" && isAbout(body, mesh, rank) && !isPassing(body)) || this.#hasMoved(type, body))) {
      this.#readRank();
    } else if (kind === "service" && (loaded || type === "proc-gone" || (type === "failure" && !isPassing(body)))) {
      this.#readExits();
    } else if (kind === "mesh" && (loaded || (type === "mesh" && body.mesh === mesh))) {
      this.findKeys(this.found.keyFilter);
    } else if (kind === "proc" && loaded && !this.found.query.follow) {
      this.readLog(proc, {});
    }
  }

  /** Whether a message has the open rank in another proc than the one that was read. */
  #hasMoved(type, body) {
    const { mesh, rank } = this.#route;
    if (type !== "mesh" || body.mesh !== mesh) {
      return false;
    }
    const agent = body.places?.find(({ ranks }) => hasRank(parseRanks(ranks), rank))?.agent ?? "";
    return Boolean(this.found.problem) || agent !== (this.found.rank?.proc || this.found.rank?.host);
  }

  /** Searches the keys of the open mesh, with one request at a time. Without a filter, the mesh itself has the first keys. */
  async findKeys(keyFilter) {
    this.#add({ keyFilter });
    this.#searchDue = true;
    while (this.#searchDue && !this.#searching && this.found.keyFilter) {
      this.#searchDue = false;
      this.#searching = true;
      const route = this.#route;
      await this.#read(() => route === this.#route, "keysProblem", async () => {
        const { keys } = await api.keys(route.mesh, this.found.keyFilter, KEYS);
        return { keys, keysProblem: undefined };
      });
      this.#searching = false;
    }
  }

  /** The replicas that have exited, newest first. If they cannot be read, those that are known stay. */
  async #readExits() {
    const { service } = this.#route;
    const answer = await api.exits(service).catch(() => undefined);
    if (answer && service === this.#route.service) {
      this.#add({ exits: answer.exits.reverse() });
    }
  }

  async #readRank() {
    const [route, number] = [this.#route, ++this.#rankReads];
    const isWanted = () => route === this.#route && number === this.#rankReads;
    await this.#read(isWanted, "problem", async () => {
      const rank = await api.rank(route.mesh, route.rank);
      return { rank, event: rank.event, problem: undefined };
    });
    if (isWanted()) {
      const { rank, proc, query } = this.found;
      if (rank?.proc !== proc) {
        this.showProc(rank?.proc, false);
      } else if (proc && !query.follow) {
        // The tail of a proc that has just failed says why.
        this.readLog(proc, {});
      }
    }
  }

  /** The tail of a log; with `follow` also what is written from now on. Until a stream is chosen, an empty stdout gives way to stderr. */
  async readLog(proc, change) {
    const query = { ...this.found.query, ...change };
    query.previous &&= !change.follow;
    query.follow &&= !query.previous;
    this.#following?.close();
    this.#logEnded = false;
    this.#streamChosen ||= "stream" in change;
    this.#add({ query });
    const { stream, previous } = query;
    if (query.follow) {
      this.#follow(proc, stream);
      return;
    }
    const tail = async (which) => (await api.log(proc, { stream: which, previous, lines: LINES })).lines;
    await this.#read(() => query === this.found.query, "logProblem", async () => {
      const lines = await tail(stream);
      const errors = lines.length || previous || this.#streamChosen ? [] : await tail("err");
      return errors.length ? { log: errors, query: { ...query, stream: "err" }, logProblem: undefined } : { log: lines, logProblem: undefined };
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
    await this.#read(() => proc === this.found.proc, "threadsProblem", async () => {
      const { lines } = await api.threads(proc);
      return { threads: lines, threadsProblem: undefined };
    });
  }

  async #read(isWanted, problemKey, ask) {
    let answer;
    try {
      answer = await ask();
    } catch (problem) {
      answer = { [problemKey]: problem.message };
    }
    if (isWanted()) {
      this.#add(answer);
    }
  }

  #add(more) {
    this.found = { ...this.found, ...more };
    this.#onChange();
  }
}
