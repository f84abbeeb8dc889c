/** The detail pane: one rank, proc, host or mesh, with all that is known of it. */
import { severity, severityGlyph, whom } from "../model/events.js";
import { ago, clock, curve, duration, mebibytes, number, plural, visible } from "../model/format.js";
import { counts } from "../model/looks.js";
import { formatRanks, hasRank } from "../model/ranks.js";
import { formatRoute } from "../model/route.js";
import { serviceNames } from "../model/services.js";
import { versionsOf } from "../model/state.js";
import { status } from "../model/statuses.js";
import { evidence } from "./evidence.js";
import { keyTable, keysAndRuns } from "./keys-and-runs.js";
import { html, nothing } from "./lit.js";
import { log, threads } from "./log.js";
import { traffic } from "./meshes.js";
import { versions } from "./rollout.js";

const VIEWS = { rank: rankView, proc: procView, host: hostView, mesh: meshView };
const MOST_EVENTS = 50;

export function detail(page) {
  const view = VIEWS[page.route.kind];
  if (!view || !page.state.loaded) {
    return nothing;
  }
  return html`
    <aside class="detail" id="detail" tabindex="-1" aria-label="Detail">
      <button type="button" class="close" @click=${() => page.actions.open({ kind: "none" })} title="Close (Esc)" aria-label="Close">✕</button>
      <div class="stale-when-lost">${view(page)}</div>
    </aside>
  `;
}

function rankView(page) {
  const { state, route, detail: found, theme, now } = page;
  const { rank, event, problem } = found;
  const mesh = state.meshes.get(route.mesh);
  const title = html`<h2>${link("mesh", route.mesh)}<span class="rank">[${route.rank}]</span></h2>`;
  if (!mesh || route.rank >= mesh.size) {
    return html`${title}<p class="badge"><span class="kind">rank</span><b>not found in the cluster</b></p>`;
  }
  const name = counts(mesh.looks).find((look) => hasRank(mesh.looks.get(look.name), route.rank))?.name ?? "unknown";
  return html`
    ${title}
    <p class="badge ${name}"><status-swatch status=${name} theme=${theme}></status-swatch>${status(name).label}
      ${event && name !== "running" ? html`<time>${clock(event.time, now)}, ${ago(event.time, now)}</time>` : nothing}</p>
    ${problem ? html`<p class="problem" role="alert">${problem}</p>` : nothing}
    ${facts([
      rank?.key ? ["key", html`<span class="key">${visible(rank.key)}</span>`] : ["place", rank?.point?.replace(/^\{|\}$/g, "")],
      ["proc", rank?.proc && link("proc", rank.proc)],
      ["host", rank?.host && link("host", rank.host)],
    ])}
    ${event ? evidence(event, now) : nothing}
    ${rank && !event ? html`<p class="quiet">No events.</p>` : nothing}
    ${rank?.proc ? html`${log(page, rank.proc)}${threads(page, rank.proc)}` : nothing}
    ${commands([`mesh logs ${route.mesh}/${route.rank} --follow`, `mesh describe ${route.mesh}`])}
  `;
}

function procView(page) {
  const { state, route, now } = page;
  const proc = state.procs.get(route.proc);
  const usage = proc?.usage;
  const service = serviceNames(state).get(proc?.mesh);
  const here = [...state.meshes.values()].flatMap((mesh) =>
    mesh.places.filter(({ agent }) => agent === route.proc).map(({ ranks }) => ({ mesh, ranks })));
  return html`
    <h2>${route.proc}</h2>
    <p class="badge"><span class="kind">proc</span>${proc ? nothing : html`<b>not found in the cluster</b>`}</p>
    ${facts([
      service ? ["replica", html`<a href=${formatRoute({ kind: "service", service, rank: proc.rank })}>${service} ${proc.rank}</a>`] : ["rank", proc?.mesh && rankLink(proc.mesh, proc.rank)],
      ["incarnation", proc && proc.incarnation > 1 ? `${proc.incarnation} (restarted)` : undefined],
      ["host", proc?.host && link("host", proc.host)],
      ["pid", proc && String(proc.pid)],
      ["cpu", usage && html`${usage["cpu-percent"].at(-1)} % <span aria-hidden="true">${curve(usage["cpu-percent"], 100)}</span>`],
      ["memory", usage && html`${mebibytes(usage["memory-bytes"].at(-1))} <span aria-hidden="true">${curve(usage["memory-bytes"])}</span>`],
      ["threads", usage && String(usage.threads)],
      ["version", proc?.version],
      ["up", proc && `${duration(now - Date.parse(proc.started))}, since ${clock(proc.started, now)}`],
      ["runs", here.length && !service ? here.map(({ mesh, ranks }) => html`${link("mesh", mesh.name)} ranks ${formatRanks(ranks)} `) : undefined],
    ])}
    ${log(page, route.proc)}${threads(page, route.proc)}
    ${commands([`mesh logs ${route.proc} --follow`])}
  `;
}

function hostView({ state, route, now }) {
  const host = state.hosts.get(route.host);
  const procs = [...state.procs.values()].filter((proc) => proc.host === route.host);
  return html`
    <h2>${route.host}</h2>
    <p class="badge"><span class="kind">host</span>${host ? nothing : html`<b>not found in the cluster</b>`}</p>
    ${facts([
      ["machine", host?.machine],
      ["version", host?.version],
      ["pid", host && String(host.pid)],
      ["up", host && `${duration(now - Date.parse(host.started))}, since ${clock(host.started, now)}`],
      ["procs", host && `${procs.length} of ${host["max-procs"]}`],
    ])}
    <table><thead><tr><th>proc<th>rank<th>pid<th>up<th>cpu<th>memory</tr></thead><tbody>
      ${procs.map((proc) => html`<tr><td>${link("proc", proc.proc)}<td>${proc.mesh ? rankLink(proc.mesh, proc.rank) : "–"}<td>${proc.pid}<td>${duration(now - Date.parse(proc.started))}</td>${used(proc)}</tr>`)}
    </tbody></table>
    ${commands(["mesh hosts", "mesh procs"])}
  `;
}

function used({ usage }) {
  return usage ? html`<td>${usage["cpu-percent"].at(-1)} %<td>${mebibytes(usage["memory-bytes"].at(-1))}` : html`<td>–<td>–`;
}

function meshView(page) {
  const { state, route, theme, now } = page;
  const mesh = state.meshes.get(route.mesh);
  const events = state.events.filter((event) => event.mesh === route.mesh).slice(0, MOST_EVENTS);
  return html`
    <h2>${route.mesh}</h2>
    <p class="badge"><span class="kind">${mesh?.kind ?? "mesh"}</span>${mesh ? mesh.status : html`<b>not found in the cluster</b>`}</p>
    ${mesh?.message ? html`<p class="quiet">${mesh.message}</p>` : nothing}
    ${mesh ? html`${keysAndRuns(mesh, now)}${keyTable(mesh, page)}` : nothing}
    ${mesh ? facts([
      ["ranks", counts(mesh.looks).map(({ name, label }) => html`<span class="ranks"><status-swatch status=${name} theme=${theme}></status-swatch> ${label} <span class="runs">${formatRanks(mesh.looks.get(name))}</span></span>`)],
      ["shape", mesh.extent],
      ["desired", mesh.desired && `${plural(mesh.desired.ranks, "rank")} of version ${mesh.desired.version}: ${mesh.desired.ready} ready, ${mesh.desired.updated} updated`],
      ["blocked", mesh.desired?.waiting.map(({ ranks, reason }) => `${ranks}: ${reason}`).join("; ")],
      ["actor", mesh.service?.verticle ?? mesh.actor],
      ["on", mesh.on && link("mesh", mesh.on)],
      ["owner", mesh.owner || "none (resident)"],
      ["up", `${duration(now - Date.parse(mesh.started))}, since ${clock(mesh.started, now)}`],
      ["versions", [...versionsOf(state, mesh)].map(([version, ranks]) => html`<span class="ranks">${version} <span class="runs">${formatRanks(ranks)}</span></span>`)],
      ["roll", mesh.roll?.message],
      ["restarts", mesh.restart && `${mesh.restart}: ${mesh.restarts} lately${mesh.restarting ? `, now ranks ${mesh.restarting}` : ""}`],
      ["queue depth", mesh.waiting && mesh.waiting.map(({ rank, messages, "idle-ms": idle }) => html`${rankLink(mesh.name, rank)}: ${plural(messages, "message")}, no progress for ${duration(idle)} `)],
      ["subscribers", plural(mesh.subscribers ?? 0, "subscriber")],
    ]) : nothing}
    ${mesh ? html`${traffic(mesh)}${versions(mesh, "rank", now)}` : nothing}
    ${mesh?.places.length ? html`<details><summary>${plural(mesh.places.length, "place")}</summary><table><tbody>
      ${mesh.places.map(({ agent, ranks }) => html`<tr><td>${link(mesh.kind === "hosts" ? "host" : "proc", agent)}<td>${formatRanks(ranks)}</tr>`)}
    </tbody></table></details>` : nothing}
    ${events.map((event) => html`<p class="told ${severity(event)}"><span class="sign">${severityGlyph(event)}</span>${clock(event.time, now)} ${whom(event)}: ${event.cause}</p>`)}
    ${mesh?.forgotten ? html`<p class="quiet">${number(mesh.forgotten)} older events were discarded.</p>` : nothing}
    ${commands([`mesh describe ${route.mesh}`, `mesh events ${route.mesh}`])}
  `;
}

function facts(rows) {
  const known = rows.filter(([, value]) => value && value.length !== 0);
  return known.length ? html`<dl>${known.map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>` : nothing;
}

function link(kind, name) {
  return html`<a href=${formatRoute({ kind, [kind]: name })}>${name}</a>`;
}

function rankLink(mesh, rank) {
  return html`<a href=${formatRoute({ kind: "rank", mesh, rank })}>${mesh}[${rank}]</a>`;
}

export function commands(lines) {
  return html`<p class="commands" aria-label="Equivalent commands">${lines.map((line) => html`<code>${line}</code>`)}</p>`;
}
