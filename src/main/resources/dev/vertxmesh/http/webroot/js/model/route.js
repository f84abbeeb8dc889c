/** What the address of the page shows, so that it can be pasted into a chat. Pure. */

/**
 * Reads "#/service/shop", "#/service/shop/replica/1", "#/service/shop/log/ID", "#/mesh/pi/rank/3", "#/mesh/pi",
 * "#/proc/ID", "#/host/NAME"; anything else shows nothing.
 */
export function parseRoute(hash) {
  const [kind, name, word, rank] = hash.replace(/^#\/?/, "").split("/").map(decode);
  if (kind === "mesh" && name && word === "rank" && /^\d+$/.test(rank ?? "")) {
    return { kind: "rank", mesh: name, rank: Number(rank) };
  }
  if (kind === "service" && name && word === "replica" && /^\d+$/.test(rank ?? "")) {
    return { kind, service: name, rank: Number(rank) };
  }
  if (kind === "service" && name && word === "log" && rank) {
    return { kind, service: name, log: rank };
  }
  return ["service", "mesh", "proc", "host"].includes(kind) && name && word === undefined ? { kind, [kind]: name } : { kind: "none" };
}

/** The hash of a route. */
export function formatRoute(route) {
  switch (route.kind) {
    case "rank":
      return `#/mesh/${encodeURIComponent(route.mesh)}/rank/${route.rank}`;
    case "service": {
      const log = route.log ? `/log/${encodeURIComponent(route.log)}` : route.rank === undefined ? "" : `/replica/${route.rank}`;
      return `#/service/${encodeURIComponent(route.service)}${log}`;
    }
    case "none":
      return "#/";
    default:
      return `#/${route.kind}/${encodeURIComponent(route[route.kind])}`;
  }
}

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
