/** The time line: how much happened in the last quarter of an hour, and what, newest first. */
import { causeOf, density, eventsOf, grouped, meshesOf, severity, severityGlyph, unreadOf, verbOf, whom } from "../model/events.js";
import { ago, clock, number, plural } from "../model/format.js";
import { parseRanks } from "../model/ranks.js";
import { formatRoute } from "../model/route.js";
import { serviceNames } from "../model/services.js";
import { html, nothing, repeat, svg } from "./lit.js";

const SPAN_MILLISECONDS = 15 * 60_000;
const SLOTS = 60;
const SLOT_WIDTH = 6;
const STRIP_HEIGHT = 44;

export function timeline({ state, timelineMesh, shownEvents, actions, now }) {
  const services = serviceNames(state);
  const events = eventsOf(state, timelineMesh, services);
  const groups = grouped(events, services);
  const hidden = Math.max(0, groups.length - shownEvents);
  const unread = unreadOf(state, timelineMesh, services).length > 0;
  return html`
    <section class="timeline" id="timeline" tabindex="-1" aria-labelledby="timeline-title">
      <div class="bar">
        <h2 id="timeline-title">Events <small>${events.length}${unread ? "+" : ""}</small></h2>
        <select aria-label="Events of which service or mesh" @change=${(event) => actions.timelineOf(event.target.value)}>
          <option value="" ?selected=${!timelineMesh}>all</option>
          ${meshesOf(state.events, services).map((mesh) => html`<option value=${mesh} ?selected=${mesh === timelineMesh}>${mesh}</option>`)}
        </select>
      </div>
      ${strip(events, now)}
      <ol class="events">
        ${repeat(groups.slice(0, shownEvents), ({ key }) => key, (event) => row(event, services.get(event.mesh), now))}
      </ol>
      ${hidden || unread
        ? html`<button type="button" class="more" @click=${actions.moreEvents}>
            ${hidden ? plural(hidden, "older event") : "Older events"}
          </button>`
        : nothing}
      ${events.length ? nothing : html`<p class="empty">No events.</p>`}
    </section>
  `;
}

function strip(events, now) {
  const slots = density(events, now, SPAN_MILLISECONDS, SLOTS);
  const most = Math.max(4, ...slots.map(({ fault, warning, note }) => fault + warning + note));
  return html`
    <svg class="strip" viewBox=${`0 0 ${SLOTS * SLOT_WIDTH} ${STRIP_HEIGHT}`} preserveAspectRatio="none" role="img"
      aria-label=${`${events.length} events, the last 15 minutes`}>
      ${slots.map((slot, index) => column(slot, index, most))}
    </svg>
    <p class="axis" aria-hidden="true"><span>15 min ago</span><span>10</span><span>5</span><span>now</span></p>
  `;
}

function column(slot, index, most) {
  let top = STRIP_HEIGHT;
  const bars = ["note", "warning", "fault"].map((kind) => {
    const height = slot[kind] ? Math.max(3, (slot[kind] / most) * STRIP_HEIGHT) : 0;
    top -= height;
    return { kind, height, top };
  });
  return [...bars, { kind: "base", height: 1, top: STRIP_HEIGHT - 1 }]
    .filter(({ height }) => height)
    .map(
      (bar) => svg`<rect class=${bar.kind} x=${index * SLOT_WIDTH} y=${Math.max(0, bar.top)} width=${SLOT_WIDTH - 1.5}
        height=${bar.height}></rect>`,
    );
}

/** How many events a group stands for. */
export function times({ count }) {
  return count > 1 ? html` <span class="times" aria-label=${plural(count, "time")}>${number(count)} ×</span>` : nothing;
}

function row(event, service, now) {
  const first = event.ranks === "all" ? 0 : parseRanks(event.ranks)[0];
  const hash = formatRoute(service ? { kind: "service", service } : { kind: "rank", mesh: event.mesh, rank: first });
  return html`
    <li class=${severity(event)}>
      <a href=${hash}>
        <span class="sign" aria-hidden="true">${severityGlyph(event)}</span>
        <span class="what"><b>${service ?? event.mesh}</b> ${whom(event, service && "replica")} <em>${verbOf(event, service)}</em>${times(event)}</span>
        <time datetime=${event.time} title=${`${clock(event.time, now)} (${event.time})`}>${ago(event.time, now)}</time>
        <span class="cause">${causeOf(event)}</span>
      </a>
    </li>
  `;
}
