/** The head of the page: which cluster, whether in touch, and the one sentence that matters. */
import { ago, clock, number, plural } from "../model/format.js";
import { headline, title, totals } from "../model/overview.js";
import { plainMeshes, tally } from "../model/services.js";
import { status } from "../model/statuses.js";
import { html, nothing } from "./lit.js";

export const PHASES = {
  connecting: { glyph: "◌", text: "connecting" },
  live: { glyph: "●", text: "live" },
  reconnecting: { glyph: "◐", text: "reconnecting" },
  lost: { glyph: "✕", text: "disconnected" },
  returned: { glyph: "●", text: "live again" },
};

const HEADLINE_GLYPHS = { well: "✓", trouble: "!", failure: "▨", nothing: "○" };

export function header({ state, touch, theme, actions }) {
  const name = title(state);
  const { cluster, host, version } = state.cluster;
  const phase = PHASES[touch.phase];
  return html`
    <header class="top">
      <img class="logo" src="icon.svg" alt="" width="32" height="32">
      <div class="where">
        <h1>${name}</h1>
        <p>${host ? html`seen from host <b>${host}</b>` : "vertx-mesh"}${cluster && cluster !== name ? html` · cluster ${cluster}` : nothing}${version ? html` · ${version}` : nothing}</p>
      </div>
      <span class="pill ${touch.phase}" id="touch" role="status">${phase.glyph} ${phase.text}</span>
      <div class="tools">
        <button type="button" @click=${actions.switchTheme} title="Light or dark (d)" aria-label="Light or dark">
          ${theme === "dark" ? "☀" : "☾"}
        </button>
        <button type="button" @click=${actions.switchHelp} title="Keys and colours (?)" aria-label="Help">?</button>
      </div>
    </header>
    ${touchBanner(touch)}
  `;
}

export function touchBanner(touch) {
  if (touch.phase === "lost") {
    const since = clock(touch.since);
    return html`<div class="banner lost" id="touch-banner" role="alert">
      <b>Lost the connection to the cluster at ${since}</b>, ${ago(touch.since.toISOString(), Date.now())}. Greyed-out data
      may be stale. Reconnecting…
    </div>`;
  }
  return touch.phase === "returned"
    ? html`<div class="banner returned" id="touch-banner" role="status">Reconnected. All data was reloaded.</div>`
    : nothing;
}

export function overview({ state, services, theme }) {
  const meshes = plainMeshes(state);
  const { level, text } = headline(state, services);
  const replicas = tally(services.filter(({ stopped }) => !stopped).flatMap((service) => service.replicas));
  const sums = [...totals(meshes)];
  return html`
    <section class="overview ${level}" aria-label="The cluster at a glance">
      <p class="headline" id="headline">
        <span class="sign" aria-hidden="true">${HEADLINE_GLYPHS[level]}</span>${state.loaded ? text : "Reading the cluster…"}
      </p>
      <p class="tally">
        ${services.length ? figure(services.length, "service") : nothing}
        ${replicas.map(({ count, label }) => figure(count, `replica ${label}`, `replicas ${label}`))}
        ${figure(state.hosts.size, "host")}
        ${meshes.length ? html`${figure(state.procs.size, "proc")}${figure(meshes.length, "mesh", "meshes")}` : nothing}
        ${sums.map(
          ([name, count]) => html`<span class="sum"
            ><status-swatch status=${name} theme=${theme}></status-swatch><b>${number(count)}</b> ${status(name).label}</span
          >`,
        )}
      </p>
    </section>
  `;
}

function figure(count, one, many) {
  const [value, ...word] = plural(count, one, many).split(" ");
  return html`<span class="sum"><b>${value}</b> ${word.join(" ")}</span>`;
}
