/** How far a mesh or a service has reached its desired state, and its recent versions. */
import { ago, clock, plural } from "../model/format.js";
import { countRanks, parseRanks } from "../model/ranks.js";
import { jarOf } from "../model/services.js";
import { html, nothing } from "./lit.js";

const RECENT = 4;

const OUTCOMES = {
  current: ["well", "✓"],
  rolling: ["trouble", "◐"],
  "rolled back": ["failure", "↩"],
  failed: ["failure", "✕"],
};

const VERDICTS = {
  worse: (requests) => `Worse than the previous version (${requests} compared)`,
  "not-worse": (requests) => `Not worse than the previous version (${requests} compared)`,
  "too-little-traffic": (requests) => `Too little traffic for a comparison (${requests})`,
  "not-measured": () => "Not measured",
};

/** `members` is what its ranks are called. */
export function rollout({ roll, desired }, members) {
  const progressing = roll?.["under-way"];
  return html`
    ${progressing && desired ? html`<progress aria-label=${`Updated ${members}`} max=${desired.ranks} value=${desired.updated}></progress>` : nothing}
    ${roll ? html`<p class="message ${progressing ? "planned" : ""}">${roll.message}</p>` : nothing}
    ${desired?.waiting.map(({ ranks, reason }) => html`<p class="message">Waiting (${members} ${ranks}): ${reason}</p>`)}
  `;
}

/** Newest first; the older ones are collapsed, except the current one and those that run. */
export function versions({ desired }, member, now) {
  const all = [...(desired?.versions ?? [])].reverse();
  const list = (some) => html`<ol class="versions">${some.map((one) => version(one, member, now))}</ol>`;
  const older = all.slice(RECENT).filter(({ outcome, ranks }) => outcome !== "current" && !ranks);
  return html`${list(all.filter((one) => !older.includes(one)))}${older.length ? html`<details><summary>${plural(older.length, "older version")}</summary>${list(older)}</details>` : nothing}`;
}

function version({ number, description, "created-at": created, outcome, cause, ranks, verdict }, member, now) {
  const [level, glyph] = OUTCOMES[outcome] ?? ["idle", "○"];
  const { file, digest } = jarOf(description);
  const running = countRanks(parseRanks(ranks));
  const judged = verdict && VERDICTS[verdict.result]?.(plural(verdict.requests, "request"));
  return html`<li data-version=${number}>
    <p class="what">
      <b>v${number}</b><span class="jar" title=${description}>${file} <code>${digest}</code></span>
      <span class="level ${level}"><span aria-hidden="true">${glyph}</span> ${outcome}${running ? ` · ${plural(running, member)}` : ""}</span>
      <time datetime=${created} title=${clock(created, now)}>${ago(created, now)}</time>
    </p>
    ${judged ? html`<p class="quiet">${judged}</p>` : nothing}
    ${verdict?.warnings?.map((warning) => html`<p class="message">${warning}</p>`)}
    ${verdict?.findings.length ? findings(verdict.findings, number) : cause ? html`<p class="why">${cause}</p>` : nothing}
  </li>`;
}

function findings(rows, number) {
  return html`<table class="findings">
    <thead><tr><th scope="col">evidence<th scope="col">previous version<th scope="col">v${number}</tr></thead>
    <tbody>${rows.map(({ subject, before, after }) => html`<tr><th scope="row"><code>${subject}</code><td>${before}<td class="bad">${after}</tr>`)}</tbody>
  </table>`;
}
