/** Keeps the pointer and the keyboard on what the operator has chosen, while the rows of a page move. */

/** A click repeats an earlier one if it follows within this time and distance. */
const REPEAT_MILLISECONDS = 5_000;
const REPEAT_PIXELS = 8;

let previous;
/** A selector of the labelled button that has had the focus last. */
let lastButton;

document.addEventListener("pointerdown", () => (lastButton = undefined));

// After these, the operator has chosen what is under the pointer.
for (const type of ["input", "wheel", "touchmove", "keydown"]) {
  document.addEventListener(type, () => (previous = undefined), { passive: true });
}

/**
 * Whether a click repeats the previous one, but hits another button. Its place is that on the screen, because the
 * browser scrolls when the text above changes. A click by keyboard has no place.
 */
export function missesItsButton({ detail, clientX, clientY, timeStamp, currentTarget }) {
  const repeats = detail > 0 && previous && timeStamp - previous.timeStamp < REPEAT_MILLISECONDS && Math.hypot(clientX - previous.clientX, clientY - previous.clientY) <= REPEAT_PIXELS;
  const button = repeats ? previous.button : currentTarget;
  previous = { clientX, clientY, timeStamp, button };
  return button !== currentTarget;
}

/**
 * An element loses the focus when it is moved. If it is removed, the heading of its list gets the focus. If the whole
 * list is gone, as while its controller does not answer, the button gets the focus again when it returns.
 */
export function keepingFocus(draw) {
  const focused = document.activeElement;
  const heading = focused?.closest("details")?.querySelector("summary");
  if (focused !== document.body) {
    const name = focused?.closest("[data-name]")?.dataset.name;
    lastButton = name && focused.ariaLabel ? `[data-name="${CSS.escape(name)}"] [aria-label="${CSS.escape(focused.ariaLabel)}"]` : undefined;
  }
  draw();
  if (document.activeElement === document.body) {
    const candidates = [focused !== document.body && focused, heading, lastButton && document.querySelector(lastButton)];
    candidates.find((element) => element?.isConnected)?.focus({ preventScroll: true });
  }
}
