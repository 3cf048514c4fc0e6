// Summarizes the nodes' views of the slots.

import { listNames } from "./dom.js";
import { app } from "./state.js";

// `ranges` is a list of [first slot, last slot, node]. Returns the node of `slot`, if any.
export const lookUp = (ranges, slot) =>
  ranges.find(([first, last]) => first <= slot && slot <= last)?.[2];
export const findNode = (cluster, name) => cluster.nodes.find((node) => node.name === name);
export const formatRange = (first, last) => (first === last ? `${first}` : `${first}–${last}`);

// Returns {kind, owners, text}. `owners` are the masters that claim the slot. `kind` is owned,
// stale (a view differs), open (in migration), contested, unserved (the owner is down) or unowned.
export function summarizeSlot(cluster, slot) {
  const live = cluster.nodes.filter((node) => node.status !== "down");
  const claiming = (nodes) =>
    nodes.filter((node) => lookUp(node.owners, slot) === node.name).map((node) => node.name);
  const owners = claiming(live);
  const result = (kind, text, names = owners) => ({ kind, owners: names, text });
  if (owners.length > 1) return result("contested", `is claimed by ${listNames(owners)}`);
  if (owners.length === 0) {
    // A crashed master still counts as the owner if a running node regards it as such, and none of
    // its replicas in the initial state (`app.root`) has been promoted.
    const isKnown = (name) => live.some((node) => lookUp(node.owners, slot) === name);
    const isReplaced = (name) =>
      live.some((node) => !node.master && findNode(app.root.cluster, node.name).master === name);
    const crashed = claiming(cluster.nodes);
    if (crashed.length === 0) return result("unowned", "has no owner");
    const down = crashed.find((name) => isKnown(name) && !isReplaced(name));
    if (down) return result("unserved", `belongs to **${down}**, which is down`, [down]);
    return result("unowned", "has no owner among the running nodes");
  }
  const text = `belongs to **${owners[0]}**`;
  const target = lookUp(findNode(cluster, owners[0]).migrating, slot);
  if (findNode(cluster, target)?.status === "down") {
    return result("open", `${text}, which still migrates it to the crashed **${target}**`);
  }
  if (live.some((node) => lookUp(node.migrating, slot) || lookUp(node.importing, slot))) {
    return result("open", `${text} and is open`);
  }
  const stale = live.filter((node) => lookUp(node.owners, slot) !== owners[0]);
  if (stale.length === 0) return result("owned", text);
  const who = stale.length > 2 ? `${stale.length} nodes` : listNames(stale.map((n) => n.name));
  return result("stale", `${text}; ${who} ${stale.length > 1 ? "do" : "does"} not know yet`);
}

// Splits the slots into segments at the ends of every range in an initial or a current view. Omits
// the slots that no view mentions. `apart` is a slot that gets a segment of its own.
export function listSegments(cluster, apart) {
  const nodes = [...app.root.cluster.nodes, ...cluster.nodes];
  const ranges = nodes.flatMap((node) => [...node.owners, ...node.migrating, ...node.importing]);
  const cuts = new Set(ranges.flatMap(([first, last]) => [first, last + 1]));
  if (apart != null) cuts.add(apart).add(apart + 1);
  const sorted = [...cuts].sort((a, b) => a - b);
  return sorted
    .slice(0, -1)
    .map((first, i) => ({ first, last: sorted[i + 1] - 1, ...summarizeSlot(cluster, first) }))
    .filter(({ first }) => lookUp(ranges, first));
}

// Returns up to 3 slots for the nodes' cards: the selected `cluster.slot`, then one-slot segments.
export function listShownSlots(cluster) {
  const singles = listSegments(cluster, cluster.slot).filter(({ first, last }) => first === last);
  const slots = new Set([cluster.slot, ...singles.map(({ first }) => first)]);
  return [...slots].filter((slot) => slot != null).slice(0, 3);
}

export const hasPair = (pairs, from, to) => pairs.some(([a, b]) => a === from && b === to);
