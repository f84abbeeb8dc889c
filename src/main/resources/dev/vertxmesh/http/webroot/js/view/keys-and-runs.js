/** The keys of a mesh that has a verticle for each, and the runs of a scheduled job. */
import { clock, number, plural, visible } from "../model/format.js";
import { formatRoute } from "../model/route.js";
import { html, nothing } from "./lit.js";

const MOST_ON_CARD = 3;

/** Whether the keys cannot be read, or the last run has not succeeded. */
export function needsAttention({ keys, job }) {
  return Boolean(keys?.["read-failure"] || job?.["last-run"]?.message);
}

/** The lines on the card of a mesh. */
export function keysAndRuns({ keys, job }, now) {
  if (job) {
    const last = job["last-run"];
    const next = job.paused ? " · paused" : job["next-run"] && ` · next ${clock(job["next-run"], now)}`;
    return html`
      <p class="about job"><code>${job.schedule}</code>${next}</p>
      ${last ? html`<p class="run ${last.message ? "message" : "about"}">run for ${clock(last["planned-time"], now)}: ${last.outcome.replace("-", " ")}${last.message && `: ${last.message}`}</p>` : nothing}
    `;
  }
  if (!keys) {
    return nothing;
  }
  const down = keys.keys.filter(({ status }) => status !== "running").slice(0, MOST_ON_CARD);
  const others = keys.total - keys.running - down.length;
  return html`
    ${keys["read-failure"] ? html`<p class="message">The keys cannot be read: ${keys["read-failure"]}</p>` : nothing}
    ${down.length ? html`<p class="message key">Not running: ${down.map(({ key }) => visible(key)).join(", ")}${others > 0 ? ` and ${number(others)} more` : ""}</p>` : nothing}
    ${down[0]?.cause ? html`<p class="about" title=${down[0].cause}>${down[0].cause}</p>` : nothing}
  `;
}

/** The first keys, or those that the server has found for a search. */
export function keyTable({ name, keys }, { detail, theme, actions }) {
  if (!keys) {
    return nothing;
  }
  const rows = (detail.keyFilter && detail.keys) || keys.keys;
  return html`
    <p class="quiet"><input id="key-filter" type="search" placeholder="Find a key" aria-label="Find a key" autocomplete="off" maxlength="256"
      .value=${detail.keyFilter ?? ""} @input=${(event) => actions.findKeys(event.target.value)}>
      <span id="key-count">${rows.length} of ${plural(keys.total, "key")}</span></p>
    ${detail.keyFilter && detail.keysProblem ? html`<p class="problem" role="alert">${detail.keysProblem}</p>` : nothing}
    <table class="key-table"><thead><tr><th>key<th>status<th>JVM</tr></thead><tbody>
      ${rows.map(({ key, rank, status, jvm, cause }) => html`<tr>
        <td class="key"><a href=${formatRoute({ kind: "rank", mesh: name, rank })}>${visible(key) || '""'}</a>${cause ? html`<br><small class="quiet">${cause}</small>` : nothing}</td>
        <td><status-swatch status=${status} theme=${theme}></status-swatch> ${status}</td><td>${jvm}</td>
      </tr>`)}
    </tbody></table>
  `;
}
