/** Meshes that are no part of a service: a card for each, with its grid and a legend that counts. */
import { formatPoint } from "../model/extent.js";
import { duration, number, plural, rate, simpleName, visible } from "../model/format.js";
import { counts } from "../model/looks.js";
import { hasRank } from "../model/ranks.js";
import { formatRoute } from "../model/route.js";
import { plainMeshes } from "../model/services.js";
import { WIDE_FROM } from "../model/state.js";
import { keysAndRuns, needsAttention } from "./keys-and-runs.js";
import { html, nothing, repeat } from "./lit.js";
import { rollout } from "./rollout.js";

export function meshes({ state, services, route, theme, filter, actions, now }) {
  const all = plainMeshes(state);
  const shown = all.filter((mesh) => matches([mesh.name, mesh.kind, mesh.on, mesh.actor, mesh.status, ...mesh.looks.keys()], filter));
  if (services.length && !all.length) {
    return nothing;
  }
  return html`
    <section class="meshes" aria-labelledby="meshes-title">
      <div class="bar">
        <h2 id="meshes-title">Meshes <small>${shown.length === all.length ? all.length : `${shown.length} of ${all.length}`}</small></h2>
        ${all.some(({ actor }) => actor?.startsWith("mesh:")) ? html`<a href="application.html">Show applications by JVM</a>` : nothing}
        ${services.length ? nothing : filterInput({ filter, actions })}
      </div>
      <div class="cards" @open-rank=${(event) => actions.open({ kind: "rank", ...event.detail })}>
        ${repeat(shown, (mesh) => mesh.name, (mesh) => card(mesh, { state, route, theme, now, actions }))}
      </div>
      ${state.loaded && !all.length
        ? html`<p class="empty">Deploy a jar: <code>mesh deploy app.jar</code>, or see a mesh at work: <code>mesh demo</code></p>`
        : nothing}
      ${all.length && !shown.length ? html`<p class="empty">No mesh matches “${filter}”. Esc clears the filter.</p>` : nothing}
    </section>
  `;
}

export function filterInput({ filter, actions }) {
  return html`<input id="filter" type="search" placeholder="Filter   /" aria-label="Filter services and meshes" autocomplete="off"
    .value=${filter} @input=${(event) => actions.filter(event.target.value)}>`;
}

/** Whether each word of the filter occurs in one of the texts. */
export function matches(texts, filter) {
  const text = texts.join(" ").toLowerCase();
  return filter.toLowerCase().split(/\s+/).every((word) => text.includes(word));
}

export function traffic({ traffic: served }) {
  if (!served) {
    return nothing;
  }
  const listeners = [...served.ports.map((port) => `port ${port}`), ...served.addresses].join(" · ");
  return html`
    <p class="about" title=${listeners}>${listeners}</p>
    <p class="traffic"><b>${rate(served["request-rate"])}</b> requests/s · <b>${rate(served["error-rate"])}</b> errors/s</p>
    ${served.problem ? html`<p class="message">${served.problem}</p>` : nothing}
  `;
}

function card(mesh, { state, route, theme, now, actions }) {
  const open = route.kind === "rank" && route.mesh === mesh.name ? route.rank : -1;
  const classes = [
    "card",
    mesh.size >= WIDE_FROM ? "wide" : "",
    mesh.looks.has("failed") || mesh.looks.has("timeout") || mesh.traffic?.problem ? "failure" : mesh.troubled.length || mesh.status === "orphaned" || needsAttention(mesh) || mesh.desired?.waiting.length ? "trouble" : "",
    mesh.status === "ended" ? "ended" : "",
    route.mesh === mesh.name ? "selected" : "",
  ];
  return html`
    <article class=${classes.join(" ")} data-mesh=${mesh.name} aria-label=${`mesh ${mesh.name}`}>
      <header>
        <h3><a href=${formatRoute({ kind: "mesh", mesh: mesh.name })}>${mesh.name}</a></h3>
        <span class="kind">${mesh.kind}</span>
        ${mesh.status === "running" ? nothing : html`<span class="state">${mesh.status}</span>`}
        <span class="extent">${number(mesh.keys?.total ?? mesh.size)}<small>${mesh.keys ? "keys" : mesh.extent || "1 rank"}</small></span>
      </header>
      <p class="about">${about(mesh, now)}</p>
      ${mesh.message && mesh.health !== "running" ? html`<p class="message">${mesh.message}</p>` : nothing}
      ${keysAndRuns(mesh, now)}${traffic(mesh)}${mesh.keys ? nothing : rollout(mesh, "ranks")}
      <rank-grid .mesh=${mesh} .theme=${theme} .open=${open} .describe=${(rank) => describe(state, mesh.name, rank)}
        aria-label=${label(mesh)} data-mesh=${mesh.name}></rank-grid>
      ${legend(mesh, theme, actions)}
    </article>
  `;
}

function about(mesh, now) {
  const parts = [
    mesh.actor ? html`<code title=${mesh.actor}>${simpleName(mesh.actor)}</code>` : nothing,
    mesh.on ? html`on <a href=${formatRoute({ kind: "mesh", mesh: mesh.on })}>${mesh.on}</a>` : nothing,
    html`up ${duration(now - Date.parse(mesh.started))}`,
  ].filter((part) => part !== nothing);
  return parts.map((part, index) => html`${index ? " · " : nothing}${part}`);
}

function legend(mesh, theme, actions) {
  return html`<p class="legend">
    ${counts(mesh.looks).map(
      ({ name, label, count }) => html`<button type="button" data-status=${name} title=${`To the next rank that is ${label}`}
        @click=${() => actions.nextOf(mesh.name, name)}>
        <status-swatch status=${name} theme=${theme}></status-swatch><b>${number(count)}</b> ${label}
      </button>`,
    )}
  </p>`;
}

function label(mesh) {
  const parts = counts(mesh.looks).map(({ label, count }) => `${number(count)} ${label}`);
  return `${mesh.name}: ${plural(mesh.size, "rank")}, ${parts.join(", ")}`;
}

/** What the tip of a rank says. */
function describe(state, name, rank) {
  const mesh = state.meshes.get(name);
  const look = counts(mesh.looks).find((each) => hasRank(mesh.looks.get(each.name), rank));
  const point = mesh.keys ? visible(mesh.keys.keys.find((row) => row.rank === rank)?.key ?? "") : formatPoint(mesh.shape, rank);
  const place = mesh.places.find(({ ranks }) => hasRank(ranks, rank))?.agent;
  return [`${name}[${rank}]  ${look ? `${look.glyph} ${look.label}` : ""}`, point, place].filter(Boolean).join("\n");
}
