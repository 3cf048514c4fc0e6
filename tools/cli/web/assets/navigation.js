// Navigation state: a path of events from the initial state, and a position on it. The path is a
// prefix of the trace followed by a branch that the user chose. Both are kept in the URL fragment.

import { byId } from "./dom.js";
import { openPlayground } from "./playground.js";
import { makeStaticSource } from "./state_source.js";

const embeddedData = JSON.parse(byId("data").textContent);
export const source = embeddedData.playground
  ? await openPlayground(embeddedData)
  : makeStaticSource(embeddedData);
export const page = source.page;
page.params ??= "";
// A search replaces these members of `page`.
const initialTrace = {
  run: page.run,
  explanation: page.explanation,
  property: page.property,
  origin: page.origin,
};

// path: [{from, event, to}]. rows: [{first, last, noOp}], the positions covered by each row of the
// sequence diagram. rowOf: the row of each position.
export const nav = {
  path: [],
  arrows: [],
  rows: [{ first: 0, last: 0, noOp: false }],
  rowOf: [0],
  position: 0,
  prefix: 0,
  branch: [],
  noOpCount: 0,
  showNoOps: false,
};

const listeners = [];
export function onMove(listener) {
  listeners.push(listener);
}

export function onBranch() {
  return nav.prefix < page.run.length || nav.branch.length > 0;
}
export function stateAt(position) {
  return position === 0 ? 0 : nav.path[position - 1].to;
}
export function lastEvent() {
  return nav.position === 0 ? null : nav.path[nav.position - 1].event;
}

// Returns whether an internal step or a delivery changes no local view and no property value.
export function isNoOp(from, event) {
  if (event.kind !== "internal" && event.kind !== "message") return false;
  if (event.target === null || event.changes.length > 0) return false;
  const now = source.state(event.target).truthValues;
  return source.state(from).truthValues.every((truth, i) => truth === now[i]);
}

function needsExpansion(state) {
  return source.expand && source.state(state).events.some(({ target }) => target === null);
}

async function resolvePath(indices) {
  const path = [];
  let state = 0;
  for (const index of indices) {
    if (source.state(state).events[index]?.target === null) await source.expand?.(state);
    const event = source.state(state).events[index];
    if (!event || event.target === null) break;
    path.push({ from: state, event, to: event.target });
    state = event.target;
  }
  return path;
}

// Pairs each send with the event that delivered or lost the message. Links are FIFO.
function computeArrows(path) {
  const queues = page.links.map(() => []);
  const arrows = [];
  path.forEach(({ event }, i) => {
    const end = i + 1;
    if (event.kind === "message" && event.link >= 0) {
      const sent = queues[event.link].shift();
      arrows.push({
        link: event.link,
        sent: sent === undefined ? end : sent,
        end,
        outcome: "delivered",
      });
    }
    for (const link of event.lost) {
      for (const sent of queues[link]) arrows.push({ link, sent, end, outcome: "lost" });
      queues[link] = [];
    }
    for (const link of event.sent) queues[link].push(end);
  });
  queues.forEach((queue, link) => {
    for (const sent of queue)
      arrows.push({ link, sent, end: path.length + 1, outcome: "in-flight" });
  });
  return arrows;
}

// Assigns a row to each event. Consecutive no-ops share a row unless `nav.showNoOps` is set. A send
// is not a no-op if the delivery of its message has an effect.
function computeRows() {
  const noOp = nav.path.map(({ from, event }) => isNoOp(from, event));
  for (const { sent, end, outcome } of nav.arrows) {
    if (outcome === "delivered" && !noOp[end - 1]) noOp[sent - 1] = false;
  }
  nav.noOpCount = noOp.filter((flag) => flag).length;
  nav.rows = [{ first: 0, last: 0, noOp: false }];
  nav.rowOf = [0];
  noOp.forEach((flag, i) => {
    const row = nav.rows[nav.rows.length - 1];
    if (flag && row.noOp && !nav.showNoOps) row.last = i + 1;
    else nav.rows.push({ first: i + 1, last: i + 1, noOp: flag });
    nav.rowOf.push(nav.rows.length - 1);
  });
}

export function showNoOps(all) {
  nav.showNoOps = all;
  computeRows();
  redraw();
}

export function redraw() {
  for (const listener of listeners) listener();
}

async function setPath(prefix, branch) {
  const path = await resolvePath(page.run.slice(0, prefix).concat(branch));
  nav.path = path;
  nav.prefix = Math.min(prefix, path.length);
  nav.branch = branch.slice(0, path.length - nav.prefix);
  nav.arrows = computeArrows(path);
  computeRows();
}

// URL fragments: #4 is position 4 of the trace; #5/4~2 is position 5 of a branch that leaves the
// trace after event 4. They refer to the initial trace, so that a link also works after a search.
// The parameters of playground.js may follow.

function commonPrefixLength(a, b) {
  let length = 0;
  while (length < a.length && a[length] === b[length]) ++length;
  return length;
}

function formatHash(position, prefix, branch) {
  const run = page.run.slice(0, prefix).concat(branch);
  const shared = commonPrefixLength(run, initialTrace.run);
  const isInitial = shared === run.length && shared === initialTrace.run.length;
  const path = isInitial ? "" : `/${shared}~${run.slice(shared).join(".")}`;
  return `#${position}${path}${page.params}`;
}

export function hashInTrace(position) {
  return formatHash(position, page.run.length, []);
}

// Returns the fragment of the position after `event`.
export function hashAfter(event) {
  if (!onBranch() && page.run[nav.position] === event.index) {
    return hashInTrace(nav.position + 1);
  }
  const prefix = Math.min(nav.prefix, nav.position);
  const branch = nav.branch.slice(0, Math.max(0, nav.position - nav.prefix));
  return formatHash(nav.position + 1, prefix, branch.concat([event.index]));
}

let pendingFrame = 0; // History updates are slow and rate-limited, so do one per frame.
function updateHash() {
  cancelAnimationFrame(pendingFrame);
  pendingFrame = requestAnimationFrame(() => {
    history.replaceState(null, "", formatHash(nav.position, nav.prefix, nav.branch));
  });
}

export function goTo(position, keepHash) {
  nav.position = Math.max(0, Math.min(nav.path.length, position));
  if (!keepHash) updateHash();
  redraw();
  expandCurrentState();
}

// Keeps at most one request pending, so that states are skipped while the user moves quickly.
let expanding = false;
async function expandCurrentState() {
  if (expanding || !needsExpansion(stateAt(nav.position))) return;
  expanding = true;
  byId("events").setAttribute("aria-busy", "true");
  while (needsExpansion(stateAt(nav.position))) await source.expand(stateAt(nav.position));
  byId("events").removeAttribute("aria-busy");
  expanding = false;
  redraw();
}

// Moves by `delta` rows, backwards if negative.
export function moveRows(delta) {
  const row = nav.rowOf[nav.position] + delta;
  goTo(nav.rows[Math.max(0, Math.min(nav.rows.length - 1, row))].last);
}

// Returns the first position, from `first` on, at which the trace's property is violated or
// reached. For liveness properties this is the end of the path.
export function findKeyPosition(first = 0) {
  const property = page.properties.findIndex(({ name }) => name === page.property);
  if (property < 0) return 0;
  const { modality } = page.properties[property];
  if (modality !== "always" && modality !== "sometimes") return nav.path.length;
  for (let position = first; position <= nav.path.length; ++position) {
    const truth = source.state(stateAt(position)).truthValues[property];
    if (truth === (modality === "sometimes")) return position;
  }
  return 0;
}

// Shows `page.run` at its key position, skipping the first `past` events.
export async function showTrace(past) {
  await setPath(page.run.length, []);
  history.pushState(null, "", location.hash);
  goTo(findKeyPosition(past));
}

// Returns to the start of the initial trace.
export async function resetPlayground() {
  Object.assign(page, initialTrace);
  history.pushState(null, "", `#0${page.params}`);
  await navigateToHash();
}

// Resolves to false if only a part of the path in the fragment exists.
export async function navigateToHash() {
  cancelAnimationFrame(pendingFrame);
  const [, position, shared, branch] =
    /^#(\d+)(?:\/(\d+)~([\d.]*))?(?:&|$)/.exec(location.hash) || [];
  const run = initialTrace.run
    .slice(0, shared ? Number(shared) : Infinity)
    .concat(branch ? branch.split(".").map(Number) : []);
  const prefix = commonPrefixLength(run, page.run);
  await setPath(prefix, run.slice(prefix));
  goTo(position ? Number(position) : findKeyPosition(), true);
  return nav.path.length === run.length;
}
