/** Numbers, times and counts as people read them. Pure: what time it is now is a parameter. */

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** 100,064 */
export function number(value) {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** "1 rank", "2 ranks"; `many` where an s is not enough. */
export function plural(count, one, many = `${one}s`) {
  return `${number(count)} ${count === 1 ? one : many}`;
}

/** "now", "12 s", "3 min", "4 h 10 min", "2 d 3 h"; never below zero. */
export function duration(milliseconds) {
  if (milliseconds < SECOND) {
    return "now";
  }
  if (milliseconds < MINUTE) {
    return `${Math.floor(milliseconds / SECOND)} s`;
  }
  if (milliseconds < HOUR) {
    return `${Math.floor(milliseconds / MINUTE)} min`;
  }
  const [unit, lesser, long, short] = milliseconds < DAY ? [HOUR, MINUTE, "h", "min"] : [DAY, HOUR, "d", "h"];
  const rest = Math.floor((milliseconds % unit) / lesser);
  return `${Math.floor(milliseconds / unit)} ${long}${rest ? ` ${rest} ${short}` : ""}`;
}

/** A rate per second: "0.4", "1,200". */
export function rate(perSecond) {
  return perSecond < 10 ? String(perSecond) : number(Math.round(perSecond));
}

/** One of the `rates` of a service. If they leave out some traffic, it is a lower bound, and zero says nothing. */
export function measured(rates, perSecond) {
  if (!rates["not-measured"]) {
    return rate(perSecond);
  }
  return perSecond ? `${rate(perSecond)}+` : "not measured";
}

/** "0.8 ms", "14 ms", "1.2 s". */
export function latency(milliseconds) {
  const short = (value) => (value < 10 ? String(Number(value.toFixed(value < 0.1 ? 2 : 1))) : number(Math.round(value)));
  return milliseconds < SECOND ? `${short(milliseconds)} ms` : `${short(milliseconds / SECOND)} s`;
}

/** "12%", "0.3%"; a part that is not zero never reads as zero. */
export function percent(part, whole) {
  const share = part ? (100 * part) / Math.max(part, whole) : 0;
  return share && share < 0.1 ? "<0.1%" : `${Number(share.toFixed(share < 10 ? 1 : 0))}%`;
}

/** "83 MiB" */
export function mebibytes(bytes) {
  return `${number(Math.round(bytes / 2 ** 20))} MiB`;
}

/** A sign for each value, as high as its part of the greatest, or of `top` if that is more: "▁▁▄█". */
export function curve(values, top = 1) {
  const signs = "▁▂▃▄▅▆▇█";
  const greatest = Math.max(top, ...values);
  return values.map((value) => signs[Math.floor((value * (signs.length - 1)) / greatest)]).join("");
}

/** How long ago: "12 s ago", "now". */
export function ago(instant, now) {
  const text = duration(now - Date.parse(instant));
  return text === "now" ? text : `${text} ago`;
}

/** The time of day in the reader's zone: 03:12:04, with the date before it unless it is today's. */
export function clock(instant, now = Date.now()) {
  const date = new Date(instant);
  const two = (value) => String(value).padStart(2, "0");
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  const today = new Date(now).toDateString() === date.toDateString();
  return today ? time : `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${time}`;
}

/** The last part of a class name. */
export function simpleName(className) {
  return className.slice(className.lastIndexOf(".") + 1);
}

/** Text of the application, with escapes for the characters that would be invisible, or would reverse what follows. */
export function visible(text) {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (found) => `\\u${found.codePointAt(0).toString(16).padStart(4, "0")}`);
}
