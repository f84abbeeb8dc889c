/** Request rate, errors and latency over time, with deployments marked. One cursor reads all three. */
import { frameOf, pathsOf, pointAt, ticksOf, topOf } from "../model/chart.js";
import { clock, latency, rate } from "../model/format.js";
import { html, nothing, svg } from "./lit.js";

const SPANS = [[5, "5 min"], [15, "15 min"], [60, "1 h"]];
const KEYS = { ArrowLeft: -1, ArrowRight: 1, PageDown: -12, PageUp: 12, Home: -Infinity, End: Infinity };
/** The least distance of two labels, in percent of the width. */
const LABEL_ROOM = 9;

const perSecond = (value) => `${rate(value)}/s`;
const field = (name) => (point) => point[name];
/** Where traffic was not measured, a zero is a gap. */
const known = (value) => (point) => (point["not-measured"] && !value(point) ? undefined : value(point));

/** A point without evidence has only the sum of both rates. */
const HTTP = { label: "HTTP", style: "first", filled: true, value: known((point) => point["http-rate"] ?? point["request-rate"]) };
const MESSAGES = { label: "messages", style: "second", value: field("message-rate") };
const ERRORS = { label: "failed", style: "errors", filled: true, value: known(field("error-rate")) };
const QUANTILES = [["p50", "first"], ["p90", "second"], ["p99", "third"]].map(([label, style]) => ({ label, style, value: field(`${label}-ms`) }));

/** The span of the charts: as chosen, else up to a quarter of an hour, as far as there are points. */
function minutesOf(chosen, history) {
  const points = history?.points ?? [];
  const known = points.length ? Math.ceil((Date.parse(points.at(-1).time) - Date.parse(points[0].time)) / 60_000) : 0;
  return chosen ?? (known > 5 ? 15 : Math.max(2, known));
}

function rateSeries({ points }) {
  const messages = points.some(MESSAGES.value);
  const http = points.some((point) => point["http-rate"] === undefined) ? { ...HTTP, label: "requests" } : HTTP;
  return [(points.some(HTTP.value) || !messages) && http, messages && MESSAGES].filter(Boolean);
}

export function charts({ versions }, history, page) {
  const minutes = minutesOf(page.minutes, history);
  const frame = frameOf(history, minutes, page.now);
  const common = { frame, versions, page };
  return html`
    <section class="traffic-charts" aria-labelledby="charts-title">
      <div class="bar">
        <h3 id="charts-title">Traffic <small>${caption(frame, history, page)}</small></h3>
        <div class="choices" role="group" aria-label="Period of the charts">
          ${SPANS.map(([each, label]) => html`<button type="button" aria-pressed=${each === minutes} @click=${() => page.actions.showMinutes(each)}>${label}</button>`)}
        </div>
      </div>
      ${history?.problem ? html`<p class="problem">The traffic cannot be read: ${history.problem}</p>` : nothing}
      <div class="charts">
        ${chart("Requests", rateSeries(frame), perSecond, common)}${chart("Errors", [ERRORS], perSecond, common)}${chart("Latency", QUANTILES, latency, common)}
      </div>
    </section>
  `;
}

function caption(frame, history, { cursor, now }) {
  if (!frame.points.length) {
    return history ? "the first values arrive within seconds" : "";
  }
  return `at ${clock(pointAt(frame, cursor).at, now)}`;
}

function chart(title, series, format, { frame, versions, page }) {
  const top = topOf(series.flatMap(({ value }) => frame.points.map(value)));
  const point = pointAt(frame, page.cursor);
  const shown = ({ value }) => (point && value(point) !== undefined ? format(value(point)) : point?.["not-measured"] ? "not measured" : "–");
  const reading = point ? `${clock(point.at, page.now)}: ${series.map((one) => `${one.label} ${shown(one)}`).join(", ")}` : "no values";
  return html`
    <figure class="panel chart" data-chart=${title.toLowerCase()}>
      <figcaption>
        <h4>${title}</h4>
        <p class="series">${series.map((one) => html`<span><svg width="16" height="8" aria-hidden="true"><path class="line ${one.style}" d="M1,4H15"/></svg>${one.label} <b>${shown(one)}</b></span>`)}</p>
      </figcaption>
      <div class="plot" tabindex="0" role="slider" aria-label=${`${title} over time`} aria-valuemin="0" aria-valuemax=${Math.max(0, frame.points.length - 1)}
        aria-valuenow=${Math.max(0, frame.points.indexOf(point))} aria-valuetext=${reading}
        @pointermove=${(event) => onPointer(event, frame, page)} @keydown=${(event) => onKey(event, frame, page)}
        @pointerleave=${() => page.actions.moveCursor(undefined)} @blur=${() => page.actions.moveCursor(undefined)}>
        <svg aria-hidden="true">
          ${[0, 50, 100].map((y) => svg`<line class="rule" x1="0" x2="100%" y1="${y}%" y2="${y}%"/><text class="scale" x="-7" y="${y}%" dy="4">${y < 100 ? format(top * (1 - y / 100)) : 0}</text>`)}
          ${ticksOf(frame).filter((at) => frame.xOf(at) < 97).map((at) => svg`<text class="tick" x="${frame.xOf(at)}%" y="100%" dy="16">${clock(at, at).slice(0, 5)}</text>`)}
          ${lines(frame, series, top)}${deployments(frame, versions, true)}
          ${point && page.cursor !== undefined ? svg`<line class="cursor" x1="${point.x}%" x2="${point.x}%" y1="0" y2="100%"/>` : nothing}
        </svg>
      </div>
    </figure>
  `;
}

function lines(frame, series, top) {
  return svg`<svg viewBox="0 0 100 100" preserveAspectRatio="none">${[...series].reverse().map(({ value, style, filled }) => {
    const { line, area } = pathsOf(frame, value, top);
    return svg`${filled ? svg`<path class="area ${style}" d=${area}></path>` : nothing}<path class="line ${style}" d=${line}></path>`;
  })}</svg>`;
}

function deployments(frame, versions, labelled) {
  const marks = versions.map((version) => ({ ...version, x: Math.min(100, frame.xOf(Date.parse(version["created-at"]))) })).filter(({ x }) => x >= 0);
  return marks.map(({ number, outcome, x }, index) => {
    const bad = outcome === "rolled back" || outcome === "failed";
    const hasRoom = labelled && (marks[index + 1]?.x ?? Infinity) - x >= LABEL_ROOM;
    return svg`<g class="deployment ${bad ? "bad" : ""}"><line x1="${x}%" x2="${x}%" y1="-3" y2="100%"/>${hasRoom ? svg`<text x="${x}%" y="-7">v${number}${bad ? " ✕" : ""}</text>` : nothing}</g>`;
  });
}

function onPointer({ clientX, currentTarget }, frame, { actions }) {
  const { right, width } = currentTarget.firstElementChild.getBoundingClientRect();
  actions.moveCursor(frame.end - ((right - clientX) / width) * frame.span);
}

function onKey(event, frame, { cursor, actions }) {
  const { points } = frame;
  if (KEYS[event.key] && points.length) {
    event.preventDefault();
    const index = points.indexOf(pointAt(frame, cursor)) + KEYS[event.key];
    actions.moveCursor(points[Math.max(0, Math.min(points.length - 1, index))].at);
  }
}

/** Requests and errors on one scale, for a card. */
export function sparkline({ versions }, history, now) {
  const frame = frameOf(history, minutesOf(undefined, history), now);
  const series = [frame.points.some(ERRORS.value) && ERRORS, ...rateSeries(frame)].filter(Boolean);
  const top = Math.max(1, ...series.flatMap(({ value }) => frame.points.map((point) => value(point) ?? 0)));
  return html`<svg class="sparkline" aria-hidden="true">
    <line class="rule" x1="0" x2="100%" y1="100%" y2="100%"/>${lines(frame, series, top)}${deployments(frame, versions, false)}
  </svg>`;
}
