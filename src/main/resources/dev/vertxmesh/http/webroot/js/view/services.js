/** Services: a card for each, with its version, traffic and replicas. */
import { latency, measured, number, rate } from "../model/format.js";
import { formatRoute } from "../model/route.js";
import { jarOf, weight } from "../model/services.js";
import { sparkline } from "./charts.js";
import { html, nothing, repeat } from "./lit.js";
import { filterInput, matches } from "./meshes.js";
import { rollout } from "./rollout.js";

const MOST_REPLICAS = 16;
const LEVEL_GLYPHS = { well: "✓", idle: "○", trouble: "!", failure: "▲" };

export function services(page) {
  const all = page.services;
  const shown = all.filter(({ name, summary, mesh }) => matches([name, "service", summary, mesh.service?.jar], page.filter));
  if (!all.length) {
    return nothing;
  }
  return html`
    <section class="services" aria-labelledby="services-title">
      <div class="bar">
        <h2 id="services-title">Services <small>${shown.length === all.length ? all.length : `${shown.length} of ${all.length}`}</small></h2>
        ${filterInput(page)}
      </div>
      <div class="cards">${repeat(shown, ({ name }) => name, (service) => card(service, page))}</div>
      ${shown.length ? nothing : html`<p class="empty">No service matches “${page.filter}”. Esc clears the filter.</p>`}
    </section>
  `;
}

function card(service, { traffic, now }) {
  const { name, mesh, level, problem, stopped } = service;
  const replicas = [...service.replicas, ...service.beside];
  const history = traffic.get(name);
  const worstFirst = [...replicas].sort((left, right) => weight(right.state.level) - weight(left.state.level));
  const more = replicas.length - MOST_REPLICAS;
  return html`
    <article class="card service ${level} ${stopped ? "ended" : ""}" data-service=${name} aria-label=${`service ${name}`}>
      <header><h3><a href=${formatRoute({ kind: "service", service: name })}>${name}</a></h3>${badge(service)}</header>
      <p class="about">${about(service)}</p>
      ${stopped ? nothing : html`${figures(mesh.traffic, history)}${sparkline(service, history, now)}`}
      <p class="replicas">
        ${(more > 0 ? worstFirst.slice(0, MOST_REPLICAS) : replicas).map((replica) => chip(name, replica))}
        ${more > 0 ? html`<span class="quiet">and ${number(more)} more</span>` : nothing}
      </p>
      ${problem ? html`<p class="message">${problem}</p>` : nothing}
      ${level === "failure" ? commonest(mesh.traffic?.exception) : nothing}
      ${rollout(mesh, "replicas")}${lastUpdate(service)}
    </article>
  `;
}

export function badge({ level, summary }) {
  return html`<span class="level ${level}"><span aria-hidden="true">${LEVEL_GLYPHS[level]}</span> ${summary}</span>`;
}

/** The version, and where it listens. */
export function about({ mesh: { service, desired, traffic, roll } }) {
  const listeners = [...(traffic?.ports ?? []).map((port) => `port ${port}`), ...(traffic?.addresses ?? [])];
  return [desired && `${roll?.["under-way"] ? "changing to " : ""}version ${desired.version}`, service && jarOf(service.jar).file, ...listeners].filter(Boolean).join(" · ");
}

function figures(traffic, history) {
  if (!traffic) {
    return nothing;
  }
  const p90 = history?.problem ? undefined : history?.points?.at(-1)?.["p90-ms"];
  const rows = [
    (traffic.ports.length || traffic["http-rate"] === undefined) && [measured(traffic, traffic["http-rate"] ?? traffic["request-rate"]), "requests/s"],
    traffic["message-rate"] !== undefined && (traffic.addresses.length || traffic["message-rate"]) && [rate(traffic["message-rate"]), "messages/s"],
    [measured(traffic, traffic["error-rate"]), "errors/s", traffic["error-rate"] > 0],
    [p90 === undefined ? "–" : latency(p90), "p90 latency"],
  ];
  return html`<p class="figures">${rows.filter(Boolean).map(([value, unit, bad]) => html`<span class=${bad ? "bad" : ""}><b>${value}</b> ${unit}</span>`)}</p>`;
}

function chip(service, { rank, state, reason }) {
  const text = `replica ${rank}: ${state.label}${reason ? `, ${reason}` : ""}`;
  return html`<a class="replica ${state.level}" data-state=${state.name} href=${formatRoute({ kind: "service", service, rank })} title=${text} aria-label=${text}
    ><span class="glyph">${state.glyph}</span>#${rank}${["new", "previous"].includes(state.label) ? ` ${state.label}` : ""}</a>`;
}

function commonest(thrown) {
  return thrown ? html`<p class="about" title=${thrown.message}>${number(thrown.count)} × ${thrown.type.split(".").at(-1)}${thrown.frame ? ` at ${thrown.frame}` : ""}</p>` : nothing;
}

function lastUpdate({ versions, mesh }) {
  const last = versions.at(-1);
  return last?.outcome === "rolled back" && !mesh.roll ? html`<p class="about" title=${last.cause}>↩ version ${last.number} was rolled back</p>` : nothing;
}
