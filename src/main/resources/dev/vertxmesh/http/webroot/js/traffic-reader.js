/** Reads the traffic history of the services in view every few seconds, while somebody sees the page. */
import * as api from "./net/api.js";

const PAUSE_MILLISECONDS = 5_000;

export class TrafficReader {
  #wanted = { services: [], minutes: 0 };
  #reading;
  #onChange;

  /** By service: `{points, "step-ms", evidence?}`, or `{problem}`. */
  found = new Map();

  constructor(onChange) {
    this.#onChange = onChange;
    setInterval(() => this.read(), PAUSE_MILLISECONDS);
    document.addEventListener("visibilitychange", () => this.read());
  }

  /** Reads at once if something else is wanted than before. */
  want(services, minutes) {
    if (JSON.stringify({ services, minutes }) !== JSON.stringify(this.#wanted)) {
      this.#wanted = { services, minutes };
      this.read();
    }
  }

  async read() {
    const wanted = this.#wanted;
    if (document.hidden || this.#reading === wanted) {
      return;
    }
    this.#reading = wanted;
    await api.few(wanted.services, async (service) => {
      const history = await api.traffic(service, wanted.minutes).catch(({ message }) => ({ ...this.found.get(service), problem: message }));
      if (wanted === this.#wanted) {
        this.found.set(service, history);
        this.#onChange();
      }
    });
    if (this.#reading === wanted) {
      this.#reading = undefined;
    }
  }
}
