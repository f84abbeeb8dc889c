/** The view of an application: what is wrong, its JVMs, and a card for each name. */
import { callText, runMillis, stackText, statusText } from "../model/application.js";
import { clock, duration, latency, number, plural, visible } from "../model/format.js";
import { PHASES, touchBanner } from "./header.js";
import { html, nothing, repeat } from "./lit.js";

const SIGNS = { well: "✓", trouble: "!", failure: "✕", unknown: "?" };
const ROLES = { "no-quorum": "no quorum", chosen: "active", local: "running" };
const MOST_FINDINGS = 8;
const MINUTE = 60_000;

export function applicationPage(shown) {
  const { application, touch, theme, actions, failure, loggedOut } = shown;
  const phase = PHASES[touch.phase];
  return html`
    <header class="top">
      <img class="logo" src="icon.svg" alt="" width="32" height="32">
      <div class="where">
        <h1>${application?.name || "Application"}</h1>
        <p>${application ? html`seen from JVM <b>${application.jvm}</b>` : "vertx-mesh"}${failure ? ` · ${failure}` : ""}</p>
      </div>
      <span class="pill ${touch.phase}" id="touch" role="status">${phase.glyph} ${phase.text}</span>
      <div class="tools">
        <button type="button" @click=${actions.switchTheme} aria-label="Light or dark">${theme === "dark" ? "☀" : "☾"}</button>
      </div>
    </header>
    ${loggedOut ? loginBanner(shown) : touchBanner(touch)}
    ${application && !loggedOut ? html`<main class="application stale-when-lost">${overview(shown)}${jvms(application)}${cards(shown)}</main>` : nothing}
  `;
}

function loginBanner({ retrying, actions }) {
  const text = retrying ? "The request was redirected or refused. Your login may have expired." : "Your login has expired, or no longer admits you.";
  return html`<div class="banner lost" id="login-banner" role="alert">
    <b>${text}</b> ${retrying ? "The page keeps trying." : ""} <button type="button" @click=${actions.logIn}>Log in again</button>
  </div>`;
}

function overview({ application, touch }) {
  const lost = touch.phase === "lost";
  // One sentence says that a standby cannot see what fails over.
  const findings = application.findings.filter(({ level }) => !application.active || level !== "unknown");
  const level = lost ? "unknown" : application.level;
  return html`
    <section class="overview ${level}" aria-label="The application at a glance">
      <p class="headline" id="headline" role="status">
        <span class="sign" aria-hidden="true">${SIGNS[level]}</span>${lost ? "Unknown: no JVM answers" : headline(application)}
      </p>
      ${findings.length
        ? html`<ul class="findings" id="findings">
            ${findings.slice(0, MOST_FINDINGS).map(({ level, subject, text }) => html`<li class=${level}>${sign(level)}<b>${subject}</b> ${text}</li>`)}
            ${findings.length > MOST_FINDINGS ? html`<li class="quiet">and ${findings.length - MOST_FINDINGS} more</li>` : nothing}
          </ul>`
        : nothing}
    </section>
  `;
}

function headline({ active, findings, cards, jvms }) {
  if (active) {
    return `This JVM is a standby. ${active.length ? `${active.join(", ")} ${active.length > 1 ? "are" : "is"} active` : "Another JVM is active"}`;
  }
  // The findings are sorted, so each subject counts at its worst level.
  const levels = [...new Map(findings.toReversed().map(({ subject, level }) => [subject, level])).values()];
  const subjects = (level) => levels.filter((each) => each === level).length;
  const parts = [[subjects("failure"), "failing"], [subjects("unknown"), "unknown"], [subjects("trouble"), "to look at"]].filter(([count]) => count);
  if (parts.length) {
    return parts.map(([count, word]) => `${number(count)} ${word}`).join(", ");
  }
  return cards.length ? `Everything runs, in ${plural(jvms.length, "JVM")}` : "No verticle or job has been declared";
}

const sign = (level) => html`<span class="sign" aria-hidden="true">${SIGNS[level]}</span>`;

function jvms(application) {
  const hidden = !application.clustered && application.jvms.length === 1;
  return html`
    <section aria-labelledby="jvms-title">
      <h2 id="jvms-title">JVMs <small>${application.jvms.length}${hidden ? " · without a cluster, a JVM does not see the others" : ""}</small></h2>
      <div class="cards">${repeat(application.jvms, ({ jvm }) => jvm, jvmCard)}</div>
    </section>
  `;
}

function jvmCard({ jvm, pid, version, role, reason, arbiter, network, runs, level }) {
  return html`
    <article class="card ${level}" data-jvm=${jvm}>
      <header>
        <h3 title=${jvm}>${jvm}</h3>
        <span class="state role">${ROLES[role] ?? role}</span>
        <span class="extent"><small>${pid ? `pid ${pid}` : ""}</small></span>
      </header>
      ${role === "chosen" ? html`<p class="quiet">The arbiter has chosen it. What it runs is unknown here: open its own page.</p>` : nothing}
      ${version ? html`<p class="quiet version">version ${version}</p>` : nothing}
      ${reason ? html`<p class="quiet">${reason}</p>` : nothing}
      ${(network ?? []).map((problem) => html`<p class="arbiter failure">${sign("failure")}${problem}</p>`)}
      ${arbiter
        ? html`<p class="arbiter ${arbiter.answers ? "well" : "failure"}">${sign(arbiter.answers ? "well" : "failure")}${arbiter.answers ? "the arbiter answers" : `the arbiter does not answer: ${arbiter.problem}`}</p>`
        : nothing}
      <p class="chips">${runs.map(({ name, running }) => html`<span>${name}${running > 1 ? html` <small>×${number(running)}</small>` : nothing}</span>`)}</p>
    </article>
  `;
}

/** A card stays with the outcome of its action, even if that has removed the match. */
function isFound({ name, keys, searchFailure, exceptions, "stored-calls": stored }, { filter, notices }) {
  const wanted = filter.trim();
  const concernsId = exceptions.some((row) => row.keys.includes(wanted)) || stored?.calls?.some(({ id }) => id === wanted);
  return name.toLowerCase().includes(wanted.toLowerCase()) || keys?.length || searchFailure || concernsId || notices.get(name)?.filter === filter;
}

function cards(shown) {
  const { application, filter, actions } = shown;
  const found = application.cards.filter((each) => isFound(each, shown));
  return html`
    <section aria-labelledby="calls-title">
      <div class="bar">
        <h2 id="calls-title">Verticles and jobs <small>${found.length}</small></h2>
        <input id="filter" type="search" placeholder="Find a name, a key or an id" aria-label="Find a name, a key or an id" autocomplete="off" maxlength="256"
          .value=${filter} @input=${(event) => actions.filter(event.target.value)}>
      </div>
      ${filter.trim() && !found.length ? html`<p class="empty">No name or key matches.${application.cards.some(({ entities }) => entities) ? " No entity with this id is active." : ""}</p>` : nothing}
      <div class="cards">${repeat(found, ({ name, call }) => `${name} ${call}`, (each) => card(each, shown))}</div>
    </section>
  `;
}

function card(each, shown) {
  const { name, call, level, running, size, places, findings, entities } = each;
  const [count, unit] = each.undeclared ? ["not declared", ""] : size === undefined ? ["unknown", ""] : entities ? [number(entities.active), "active"] : [`${number(running)} of ${number(size)}`, "running"];
  const notice = shown.notices.get(name);
  return html`
    <article class="card ${level}" data-name=${name} data-level=${level}>
      <header>
        <h3 title=${name}>${name}</h3>
        <code class="kind">${call}</code>
        <span class="extent ${level}">${sign(level)}${count}<small>${unit}</small></span>
      </header>
      <p class="chips places">${places.map((place) => html`<span>${place.jvm}${place.running > 1 || entities ? html` <small>×${number(place.running)}</small>` : nothing}</span>`)}</p>
      <ul class="findings">${findings.map((finding) => html`<li class=${finding.level}>${finding.text}</li>`)}</ul>
      ${each.routerNotFound ? html`<p class="quiet">If it uses a <code>Router</code>, the exceptions of its routes are unknown. To see them, pass the router itself to <code>requestHandler</code>.</p>` : nothing}
      ${job(each, shown)}${counts(each)}${store(each)}${failingCalls(each, shown)}${keys(each, shown)}${exceptions(each, shown)}${events(each, shown)}
      ${shown.application.actions && !each.undeclared ? buttons(each, shown) : nothing}
      ${notice?.text ? html`<p class="notice ${notice.failed ? "failure" : ""}" role="status"><time>${clock(notice.time)}</time> · ${notice.text}</p>` : nothing}
    </article>
  `;
}

/** A busy button is not `disabled`, which would take the focus from it. */
function actionButton({ busy, actions }, name, text, action, label) {
  const id = `${name} ${label ?? text}`;
  return html`<button type="button" aria-label=${label ?? nothing} aria-disabled=${busy.has(id)} @click=${(click) => actions.press(click, name, id, action)}>${text}</button>`;
}

function buttons({ name, call, job, parts }, shown) {
  const { actions } = shown;
  const button = (text, action) => actionButton(shown, name, text, action);
  if (call === "schedule") {
    const verb = job?.paused ? "resume" : "pause";
    return html`<p class="actions">${button("Trigger", () => actions.job(name, "trigger"))}${button(job?.paused ? "Resume" : "Pause", () => actions.job(name, verb))}</p>`;
  }
  if (call === "onDemand") {
    return html`<p class="actions">${button("Restart all shards", () => actions.restart(name, parts[0].mesh, `all shards of ${name}, which stops all its entities`))}</p>`;
  }
  return call === "perKey"
    ? nothing
    : html`<p class="actions">${repeat(parts, ({ mesh }) => mesh, ({ mesh, jvm }) => button(parts.length > 1 ? `Restart in ${jvm}` : "Restart", () => actions.restart(name, mesh, name)))}</p>`;
}

function job({ job, runs }, { application: { now } }) {
  if (!runs) {
    return nothing;
  }
  const next = job?.["next-run"] ? ` · next ${clock(job["next-run"], now)}` : "";
  const longest = Math.max(1, ...runs.map((run) => runMillis(run) ?? 0));
  return html`
    ${job ? html`<p class="about"><code>${job.schedule}</code>${next}</p>` : nothing}
    <details class="runs" open>
      <summary>${plural(runs.length, "recent run")}</summary>
      <div class="rows"><table>
        ${runs.map((run) => html`<tr class=${run.message ? "failure" : ""} title=${run.jvm ? `in ${run.jvm}` : nothing}>
          <td><time>${clock(run["started-at"] ?? run["planned-time"], now)}</time></td>
          <td class="wide">${run.outcome.replace("-", " ")}${run.triggered ? " (triggered)" : ""}</td>
          <td class="took">${took(runMillis(run))}</td>
          <td><svg width="40" height="8" aria-hidden="true"><rect height="8" width=${(40 * (runMillis(run) ?? 0)) / longest}></rect></svg></td>
        </tr>${causeRow(run.message)}`)}
      </table></div>
    </details>
  `;
}

const took = (millis) => (millis === undefined ? "" : millis < 1 ? "<1 ms" : millis < MINUTE ? latency(millis) : duration(millis));
const causeRow = (cause) => (cause ? html`<tr><td class="wide quiet" colspan="4">${cause}</td></tr>` : nothing);

function counts({ entities }) {
  return entities ? html`<p class="about counts">${plural(entities.starts, "start")} · ${plural(entities.stops, "stop")} · ${plural(entities.failures, "failure")}</p>` : nothing;
}

function store({ writes, "stored-calls": stored }) {
  const overdue = stored?.["oldest-due-ms"];
  const facts = [
    writes && plural(writes.stored, "write"),
    writes?.failed && `${number(writes.failed)} failed`,
    writes?.["latency-ms"] !== undefined && `recently ${latency(writes["latency-ms"])} each`,
    writes?.unmeasured.length && `unknown in ${writes.unmeasured.join(", ")}`,
    stored && `oldest due call: ${overdue === undefined ? "unknown" : overdue === 0 ? "none" : took(overdue)}`,
  ].filter(Boolean);
  return facts.length ? html`<p class="about store">${facts.join(" · ")}</p>` : nothing;
}

function failingCalls({ name, "stored-calls": { failing, calls = [], "list-failure": listFailure } = {} }, shown) {
  if (listFailure) {
    return html`<p class="about list-failure">The failing calls cannot be listed: ${listFailure}</p>`;
  }
  return calls.length
    ? html`<details class="failing-calls" open>
        <summary>${calls.length < failing ? `${calls.length} of ` : ""}${plural(Math.max(failing, calls.length), "failing call")}</summary>
        <div class="rows"><table>${repeat(calls, ({ call }) => call, (stored) => callRow(stored, name, shown))}</table></div>
      </details>`
    : nothing;
}

function callRow(stored, name, shown) {
  const { actions, application } = shown;
  const button = (text, action) => html`<td>${actionButton(shown, name, text, () => action(name, stored), `${text} ${callText(stored)}, ${stored.call}`)}</td>`;
  const next = Date.parse(stored.due) > application.now ? `next ${clock(stored.due, application.now)}` : "due";
  return html`<tbody class="failure">
    <tr><td class="wide" title=${stored.call}>${callText(stored)}</td>${application.actions ? [button("Retry", actions.retry), button("Discard", actions.discard)] : nothing}</tr>
    ${causeRow(`${plural(stored.attempts, "attempt")}, ${next}: ${stored.cause}`)}
  </tbody>`;
}

function keys({ name, keys, size, matches, entities, searchFailure }, shown) {
  if (searchFailure) {
    return html`<p class="about search-failure">The search has failed: ${searchFailure}</p>`;
  }
  if (!keys?.length) {
    return nothing;
  }
  const total = matches ?? size ?? keys.length;
  const all = matches === undefined ? plural(total, "key") : plural(total, "match", "matches");
  return html`<details class="keys" open>
    <summary>${entities ? "this id" : `${keys.length < total ? `${keys.length} of ` : ""}${all}`}</summary>
    <div class="rows"><table>${repeat(keys, ({ key, mesh }) => `${mesh} ${key}`, (key) => keyRow(key, name, Boolean(entities), shown))}</table></div>
  </details>`;
}

function keyRow({ key, mesh, status, jvm, cause }, name, isEntity, shown) {
  const well = status === "running" || (isEntity && status !== "failed");
  const [verb, action] = isEntity ? ["Stop", shown.actions.stopEntity] : ["Restart", shown.actions.restartKey];
  return html`<tbody class=${well ? "" : "failure"}>
    <tr>
      <td class="wide key">${visible(key) || '""'}</td><td>${statusText(status)}</td><td class="quiet">${jvm}</td>
      ${shown.application.actions ? html`<td>${actionButton(shown, name, verb, () => action(name, mesh, key, status === "running"), `${verb} ${isEntity ? "id" : "key"} ${key}`)}</td>` : nothing}
    </tr>
    ${well ? nothing : causeRow(cause)}
  </tbody>`;
}

function exceptions({ exceptions, parts: [{ size }] }, { application: { now }, filter }) {
  const isWanted = ({ keys }) => keys.includes(filter.trim());
  const rows = [...exceptions.filter(isWanted), ...exceptions.filter((row) => !isWanted(row))];
  const times = ({ count }) => (count > 1 ? `${number(count)} times, last ` : "");
  const others = ({ count, total }) => (total > count ? ` · ${plural(total - count, "more time")} in other verticles` : "");
  return history("exceptions", "recent exception", rows, true, (row) => entry(row, `${times(row)}in ${row.jvm}${others(row)}`, size, now));
}

function events({ events, parts: [{ size }] }, { application: { now } }) {
  const [latest] = events;
  const word = ({ event }) => event.replace("-", " ");
  const summary = latest && `, last: ${word(latest)} at ${clock(latest.time, now)}`;
  return history("history", "event", events, false, (row) => entry(row, `${word(row)}${row.jvm ? ` in ${row.jvm}` : ""}`, size, now), summary);
}

function history(kind, noun, rows, open, row, summary = "") {
  return rows.length
    ? html`<details class=${kind} ?open=${open}><summary>${plural(rows.length, noun)}${summary}</summary><div class="rows">${repeat(rows, (each, index) => (each.since ? `${each.jvm} ${each.since} ${each.ranks} ${each.keys}` : index), row)}</div></details>`
    : nothing;
}

function entry({ time, ranks, keys, cause, thrown }, what, size, now) {
  const who = keys.length ? `key ${keys.map(visible).join(", ")}: ` : ranks && size > 1 ? `rank ${ranks}: ` : "";
  return html`<div class="entry">
    <p class="quiet"><time>${clock(time, now)}</time> · ${who}${what}</p>
    ${thrown ? html`<pre tabindex="0">${stackText(thrown)}</pre>` : html`<p>${cause}</p>`}
  </div>`;
}
