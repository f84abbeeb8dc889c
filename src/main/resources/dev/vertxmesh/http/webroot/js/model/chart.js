/** The geometry of a chart over time, in a box of 100 by 100. Pure. */

/** Points that are more than this many steps apart are not joined. */
const GAP_STEPS = 3;

/** The points of a traffic history within the last `minutes`, each with `at` in milliseconds and `x`. */
export function frameOf(history, minutes, now) {
  const all = (history?.points ?? []).map((point) => ({ ...point, at: Date.parse(point.time) }));
  // The clock of the cluster counts, because that of the browser may differ.
  const end = all.at(-1)?.at ?? now;
  const span = minutes * 60_000;
  const xOf = (at) => 100 - ((end - at) / span) * 100;
  const points = all.filter(({ at }) => xOf(at) >= 0).map((point) => ({ ...point, x: xOf(point.at) }));
  return { points, end, span, xOf, gap: GAP_STEPS * (history?.["step-ms"] ?? 0) };
}

/** The least of 1, 2, 4, 6, 10, 20, … that is not below any value; half of it is a round number too. */
export function topOf(values) {
  const most = Math.max(1, ...values.filter(Number.isFinite));
  const power = 10 ** Math.floor(Math.log10(most));
  return power * [1, 2, 4, 6, 10].find((factor) => factor * power >= most);
}

/** The SVG paths `{line, area}` of one value of the points; they are interrupted where it is missing. */
export function pathsOf({ points, gap }, value, top) {
  const runs = [];
  points.forEach((point, index) => {
    const before = points[index - 1];
    if (value(point) !== undefined) {
      if (!before || value(before) === undefined || point.at - before.at > gap) {
        runs.push([]);
      }
      runs.at(-1).push([point.x.toFixed(2), (100 - (value(point) / top) * 100).toFixed(2)]);
    }
  });
  return {
    line: runs.map((run) => `M${run.join("L")}h0`).join(""),
    area: runs.map((run) => `M${run[0][0]},100L${run.join("L")}V100Z`).join(""),
  };
}

/** The point that is nearest in time; the latest if no time is given. */
export function pointAt({ points }, at = Infinity) {
  return points.reduce((found, point) => (Math.abs(point.at - at) <= Math.abs(found.at - at) ? point : found), points[0]);
}

/** Whole minutes for the time axis. */
export function ticksOf({ end, span }) {
  const step = span <= 300_000 ? 60_000 : span <= 900_000 ? 300_000 : 900_000;
  const last = Math.floor(end / step) * step;
  return Array.from({ length: span / step }, (_, index) => last - index * step);
}
