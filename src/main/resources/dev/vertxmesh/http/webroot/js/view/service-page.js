/** The page of one service: charts, versions, replicas, what is wrong, events and logs. */
import { causeOf, grouped, severity, severityGlyph, unreadOf, verbOf, whom } from "../model/events.js";
import { ago, clock, duration, measured, mebibytes, number, plural } from "../model/format.js";
import { formatRoute, parseRoute } from "../model/route.js";
import { jarOf, serviceNames } from "../model/services.js";
import { charts } from "./charts.js";
import { commands } from "./detail.js";
import { diagnosis, panel } from "./diagnosis.js";
import { attachments } from "./evidence.js";
import { html, nothing, repeat } from "./lit.js";
import { log, threads } from "./log.js";
import { rollout, versions } from "./rollout.js";
import { about, badge } from "./services.js";
import { times } from "./timeline.js";

export function servicePage(page) {
  const { state, route, service } = page;
  const missing = state.loaded ? `The cluster has no service “${route.service}”.` : "Reading the cluster…";
  return html`
    <main class="service-page stale-when-lost" id="service" tabindex="-1" aria-label=${`service ${route.service}`}>
      <nav aria-label="Back"><a href="#/">← All services</a></nav>
      ${service ? content(service, page) : html`<p class="empty">${missing}</p>`}
    </main>
  `;
}

function content(service, page) {
  const { name, mesh, level, problem } = service;
  const history = page.traffic.get(name);
  const options = [mesh.service?.runtime, mesh.service?.health && `health path ${mesh.service.health}`];
  return html`
    <header class="overview ${level}">
      <h2 class="headline" id="headline">${name} ${badge(service)}</h2>
      <p class="quiet">${[about(service), ...options].filter(Boolean).join(" · ")}</p>
      ${problem ? html`<p class="message">${problem}</p>` : nothing}${rollout(mesh, "replicas")}
    </header>
    ${charts(service, history, page)}
    <div class="pairs">
      ${panel("versions", "Versions", "", versions(mesh, "replica", page.now))}
      ${panel("replicas", "Replicas", number(service.replicas.length), replicas(service, page))}
    </div>
    ${diagnosis(history)}
    ${panel("timeline", "Events", "", events(service, page))}
    ${logs(service, page)}
    ${commands([`mesh describe ${name}`, `mesh logs ${name} --follow`, `mesh events ${name}`])}
  `;
}

function replicas({ name, replicas: placed, beside, stopped }, { now }) {
  const all = [...placed, ...beside].sort((left, right) => left.rank - right.rank);
  const row = ({ rank, state, reason, version, process, rates }) => html`<tr data-state=${state.name}>
    <th scope="row"><a href=${formatRoute({ kind: "service", service: name, rank })} title="Show its log">${rank}</a>
    <td class="text"><span class="level ${state.level}"><span aria-hidden="true">${state.glyph}</span> ${state.label}</span>${reason ? html`<small>${reason}</small>` : nothing}
    <td>${version ? `v${version}` : "–"}
    <td class="optional">${process?.host ? html`<a href=${formatRoute({ kind: "host", host: process.host })}>${process.host}</a>` : "–"}
    <td class="optional">${process ? duration(Math.max(1_000, now - Date.parse(process.started))) : "–"}
    <td>${rates ? measured(rates, rates["request-rate"]) : "–"}
    <td class=${rates?.["error-rate"] ? "bad" : ""}>${rates ? measured(rates, rates["error-rate"]) : "–"}
    <td class="optional">${process?.usage ? `${process.usage["cpu-percent"].at(-1)} %` : "–"}
    <td class="optional">${process?.usage ? mebibytes(process.usage["memory-bytes"].at(-1)) : "–"}
  </tr>`;
  return all.length
    ? html`<table class="numbers replica-table">
        <thead><tr><th scope="col" aria-label="replica">#<th scope="col" class="text">state<th scope="col">version<th scope="col" class="optional">host<th scope="col" class="optional">up
          <th scope="col" title="HTTP requests and messages">handled/s<th scope="col">errors/s<th scope="col" class="optional">cpu<th scope="col" class="optional">memory</tr></thead>
        <tbody>${all.map(row)}</tbody>
      </table>`
    : html`<p class="empty">None. ${stopped ? html`Start it again with <code>mesh deploy</code>.` : html`Start some: <code>mesh scale ${name} 2</code>`}</p>`;
}

function events(service, { state, now, shownEvents, actions }) {
  const names = serviceNames(state);
  const groups = grouped(service.events, names);
  const more = groups.length > shownEvents || unreadOf(state, service.name, names).length > 0;
  const row = (event) => html`<li class=${severity(event)}><details>
    <summary>
      <span class="sign" aria-hidden="true">${severityGlyph(event)}</span>
      <span class="what">${whom(event, "replica")} <em>${verbOf(event, true)}</em>${times(event)}</span>
      <span class="cause">${causeOf(event)}</span>
      <time datetime=${event.time}>${ago(event.time, now)}</time>
    </summary>
    <p class="quiet">${event.count > 1 ? `${plural(event.count, "time")} from ${clock(event.oldest.time, now)} to ` : "At "}${clock(event.time, now)}</p>
    ${attachments(event, now)}
    ${event.proc ? html`<p><a href=${formatRoute({ kind: "service", service: service.name, log: event.proc })}>Log of ${event.proc}</a></p>` : nothing}
  </details></li>`;
  return html`
    <ol class="event-list">${repeat(groups.slice(0, shownEvents), ({ key }) => key, row)}</ol>
    ${more ? html`<button type="button" class="more" @click=${actions.moreEvents}>Older events</button>` : nothing}
    ${groups.length ? nothing : html`<p class="empty">No events.</p>`}
  `;
}

function logs({ name, replicas: all }, page) {
  if (page.route.rank >= all.length) {
    return html`<p class="empty" id="no-replica">${name} has no replica ${page.route.rank}.</p>`;
  }
  const { proc, exits = [] } = page.detail;
  const option = (target, text, id) => html`<option value=${formatRoute({ kind: "service", service: name, ...target })} .selected=${id === proc}>${text}</option>`;
  const chooser = html`<select aria-label="Log of which replica" @change=${(event) => page.actions.open(parseRoute(event.target.value))}>
    ${all.filter((one) => one.proc).map(({ rank, proc: id }) => option({ rank }, `replica ${rank}`, id))}
    ${exits.map((one) => option({ log: one.proc }, `replica ${one.replica}, ${one.failed ? "crashed" : "stopped"} at ${clock(one.ended, page.now)}, ${jarOf(one.jar).file}`, one.proc))}
    ${[...all, ...exits].some((one) => one.proc === proc) ? nothing : option({ log: proc }, proc, proc)}
  </select>`;
  const isRunning = page.state.procs.has(proc);
  return proc ? html`<div class="panel">${log(page, proc, chooser)}${isRunning ? threads(page, proc) : nothing}</div>` : nothing;
}
