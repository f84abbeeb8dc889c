/** What a mesh serves, how far it has reached its desired state, and its recent versions. */
import { clock, number } from "../model/format.js";
import { html, nothing } from "./lit.js";

const rate = (perSecond) => (perSecond < 10 ? String(perSecond) : number(Math.round(perSecond)));

export function traffic({ service, traffic: served }) {
  const version = service ? html`<p class="about" title=${service.jar}>${service.jar}</p>` : nothing;
  if (!served) {
    return version;
  }
  const listeners = [...served.ports.map((port) => `port ${port}`), ...served.addresses].join(" · ");
  return html`
    ${version}
    <p class="about" title=${listeners}>${listeners}</p>
    <p class="traffic"><b>${rate(served["request-rate"])}</b> requests/s · <b>${rate(served["error-rate"])}</b> errors/s</p>
    ${served.problem ? html`<p class="message">${served.problem}</p>` : nothing}
  `;
}

export function rollout({ roll, desired }) {
  const progressing = roll?.["under-way"];
  return html`
    ${progressing && desired ? html`<progress aria-label="Updated ranks" max=${desired.ranks} value=${desired.updated}></progress>` : nothing}
    ${roll ? html`<p class="message ${progressing ? "planned" : ""}">${roll.message}</p>` : nothing}
    ${desired?.waiting.map(({ ranks, reason }) => html`<p class="message">Waiting (${ranks}): ${reason}</p>`)}
  `;
}

export function history({ desired }, now) {
  if (!desired?.versions.length) {
    return nothing;
  }
  const row = (version) => html`<tr>
    <td>${version.number}<td>${clock(version["created-at"], now)}<td>${version.outcome}<td>${[version.description, version.cause].filter(Boolean).join(": ")}
  </tr>`;
  return html`<table class="history">
    <thead><tr><th>version<th>created<th>outcome<th>details</tr></thead>
    <tbody>${[...desired.versions].reverse().map(row)}</tbody>
  </table>`;
}
