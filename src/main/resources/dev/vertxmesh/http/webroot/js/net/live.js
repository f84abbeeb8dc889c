/**
 * Keeps the page in touch: the stream of events, a complete reading after each hello, and a small question every few
 * seconds, which shows that the server can read its cluster. The page is live only while it has all three.
 */
import * as api from "./api.js";
import * as touching from "../model/touch.js";

const ASK_MILLISECONDS = 5_000;
const TICK_MILLISECONDS = 500;
const REOPEN_MILLISECONDS = 1_500;
const BODY_TYPES = ["failure", "mesh", "mesh-gone", "host", "host-gone", "proc", "proc-gone"];

export class Live {
  /**
   * The stream and what depends on it: `{source, timer, reading?, heard, current?}`. It is `current` once a reading that
   * began after its hello has ended. A stream that breaks is replaced, because it has missed changes.
   */
  #stream;
  #asking = false;
  #touch = touching.start(performance.now());

  /**
   * @param onMessage what the reducer takes
   * @param onTouch how the touch is, each time that it changes
   */
  constructor(onMessage, onTouch) {
    this.onMessage = onMessage;
    this.onTouch = onTouch;
  }

  start() {
    this.#open();
    setInterval(() => this.#ask(), ASK_MILLISECONDS);
    setInterval(() => this.#change(touching.tick(this.#touch, performance.now())), TICK_MILLISECONDS);
    document.addEventListener("visibilitychange", () => this.#open());
  }

  /** Only while somebody sees the page: a browser has few connections for all of its pages. */
  #open() {
    this.#close();
    if (document.hidden) {
      return;
    }
    this.#change(touching.broken(this.#touch));
    const opened = Date.now();
    const source = new EventSource(api.EVENTS_URL);
    const stream = (this.#stream = { source, heard: [] });
    const on = (type, handle) => source.addEventListener(type, ({ data }) => handle(JSON.parse(data)));
    this.#reopenIn(touching.SILENCE_MILLISECONDS);
    on("hello", (body) => {
      clearTimeout(stream.timer);
      // Its first messages may be drawn before any request has been answered.
      api.followClock(body.time, opened);
      this.onMessage({ type: "hello", body });
      this.#load(stream);
    });
    on("heartbeat", ({ unanswered }) => {
      this.#reopenIn(touching.SILENCE_MILLISECONDS);
      unanswered.length && this.#load(stream);
    });
    BODY_TYPES.forEach((type) => on(type, (body) => this.#onBody(stream, { type, body })));
    source.addEventListener("error", () => {
      this.#close();
      this.#change(touching.broken(this.#touch));
      this.#stream = { source };
      this.#reopenIn(REOPEN_MILLISECONDS);
    });
  }

  #close() {
    clearTimeout(this.#stream?.timer);
    this.#stream?.source.close();
    this.#stream = undefined;
  }

  #reopenIn(milliseconds) {
    clearTimeout(this.#stream.timer);
    this.#stream.timer = setTimeout(() => this.#open(), milliseconds);
  }

  #onBody(stream, message) {
    this.#hear();
    if (stream.reading) {
      stream.heard.push(message);
    }
    this.onMessage(message);
  }

  async #ask() {
    if (this.#asking) {
      return;
    }
    this.#asking = true;
    try {
      const body = await api.cluster();
      if (this.#touch.phase === "lost" && this.#stream?.current) {
        this.#open();
      }
      this.#hear();
      this.onMessage({ type: "cluster", body });
    } catch {
      this.#change(touching.broken(this.#touch));
    } finally {
      this.#asking = false;
    }
  }

  /** Reads everything, and again until every controller has answered. */
  async #load(stream) {
    if (stream.reading) {
      return;
    }
    stream.reading = true;
    while (stream === this.#stream) {
      stream.heard = [];
      const body = await api.everything().catch(() => undefined);
      if (body && stream === this.#stream) {
        this.onMessage({ type: "loaded", body: { ...body, since: stream.heard } });
        stream.current = true;
        this.#change(touching.heard(this.#touch, performance.now()));
        if (body.meshes.every(({ ranks }) => ranks)) {
          break;
        }
      }
      await new Promise((resume) => setTimeout(resume, REOPEN_MILLISECONDS));
    }
    stream.reading = false;
  }

  /**
   * Only a complete reading ends a loss. A hidden page has no stream, and reads when it is seen again. Its timers may
   * run only once a minute, so each answer ends what has looked like a loss.
   */
  #hear() {
    if (document.hidden || (this.#touch.phase !== "lost" && this.#stream?.current)) {
      this.#change(touching.heard(this.#touch, performance.now()));
    }
  }

  #change(touch) {
    const changed = touch.phase !== this.#touch.phase;
    this.#touch = touch;
    if (changed) {
      const silent = performance.now() - touch.lostAt;
      this.onTouch({ phase: touch.phase, since: new Date(Date.now() - silent) });
    }
  }
}
