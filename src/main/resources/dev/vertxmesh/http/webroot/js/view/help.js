/** Keys, and what colours and patterns mean. */
import { MARKS } from "../model/services.js";
import { STATUSES } from "../model/statuses.js";
import { html } from "./lit.js";

const KEYS = [
  ["/", "filter services and meshes, by name, jar, class or status"],
  ["s", "to the next service"],
  ["m", "to the grid of the next mesh"],
  ["← ↑ ↓ →", "move among ranks, or along a chart; Page Up, Page Down, Home, End as well"],
  ["n p", "next, previous rank with a problem"],
  ["Enter", "open the service or the rank"],
  ["t", "to the events"],
  ["d", "light or dark"],
  ["?", "this"],
  ["Esc", "close, go back, or clear the filter"],
];

export function help({ theme, actions }) {
  return html`
    <dialog id="help" @close=${actions.helpClosed} aria-labelledby="help-title">
      <h2 id="help-title">Keys and colours</h2>
      <div class="columns">
        <dl class="keys">${KEYS.map(([key, text]) => html`<dt>${key.split(" ").map((each) => html`<kbd>${each}</kbd>`)}</dt><dd>${text}</dd>`)}</dl>
        <ul class="statuses">${STATUSES.map(({ name, label }) => html`<li><status-swatch status=${name} theme=${theme}></status-swatch>${label}</li>`)}
          ${Object.values(MARKS).map(({ glyph, label, level, meaning }) => html`<li><span class="level ${level}">${glyph} ${label}</span> ${meaning}</li>`)}</ul>
      </div>
      <p class="quiet">The URL identifies the open view, so you can share it.</p>
      <form method="dialog"><button autofocus>Close</button></form>
    </dialog>
  `;
}
