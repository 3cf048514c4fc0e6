// Where the reader is: a path of events from the start (the run, or its beginning and then a branch
// of the reader's own) and a position on it. Every place has an address, which can be sent.

import { at } from "./dom.js";
import { openGame } from "./game.js";
import { stillSource } from "./source.js";

const inPage = JSON.parse(at("data").textContent);
export const source = inPage.game ? await openGame(inPage) : stillSource(inPage);
export const about = source.about;

// path: [{from, event, to}]. rows: [{first, last}], the positions that one line of the story tells.
export const here = { path: [], arrows: [], rows: [{ first: 0, last: 0, quiet: false }],
                      rowOf: [0], position: 0, prefix: 0, branch: [], quiet: 0,
                      showQuiet: false };

const listeners = [];
export function onMove(listener) { listeners.push(listener); }

export function onBranch() { return here.prefix < about.run.length || here.branch.length > 0; }
export function stateAt(position) { return position === 0 ? 0 : here.path[position - 1].to; }
export function lastEvent() {
  return here.position === 0 ? null : here.path[here.position - 1].event;
}

// Whether nothing follows from the event but that a message goes out or has arrived: nothing that
// anybody believes has changed, nor whether anything holds.
export function isQuiet(from, event) {
  if (event.kind !== "own" && event.kind !== "message") return false;
  if (event.target === null || event.changes.length > 0) return false;
  const now = source.state(event.target).truths;
  return source.state(from).truths.every((truth, i) => truth === now[i]);
}

async function walk(numbers) {
  const path = [];
  let state = 0;
  for (const number of numbers) {
    const event = source.state(state).events[number];
    if (!event || event.target === null) break;
    path.push({ from: state, event, to: event.target });
    state = event.target;
    if (source.grow) await source.grow(state);
  }
  return path;
}

// Each message from the event that sent it to the one that delivered or lost it. Links are first
// in, first out, so a queue for each is all it takes.
function arrowsOf(path) {
  const queues = about.links.map(() => []);
  const arrows = [];
  path.forEach(({ event }, i) => {
    const end = i + 1;
    if (event.kind === "message" && event.link >= 0) {
      const sent = queues[event.link].shift();
      arrows.push({ link: event.link, sent: sent === undefined ? end : sent, end,
                    fate: "message" });
    }
    for (const link of event.lost) {
      for (const sent of queues[link]) arrows.push({ link, sent, end, fate: "lost" });
      queues[link] = [];
    }
    for (const link of event.sent) queues[link].push(end);
  });
  queues.forEach((queue, link) => {
    for (const sent of queue) arrows.push({ link, sent, end: path.length + 1, fate: "flying" });
  });
  return arrows;
}

// A line for each event; quiet ones that follow each other share one, unless all are asked for. The
// sending of a message that changes something belongs to the story.
function fold() {
  const quiet = here.path.map(({ from, event }) => isQuiet(from, event));
  for (const { sent, end, fate } of here.arrows) {
    if (fate === "message" && !quiet[end - 1]) quiet[sent - 1] = false;
  }
  here.quiet = quiet.filter((each) => each).length;
  here.rows = [{ first: 0, last: 0, quiet: false }];
  here.rowOf = [0];
  quiet.forEach((each, i) => {
    const row = here.rows[here.rows.length - 1];
    if (each && row.quiet && !here.showQuiet) row.last = i + 1;
    else here.rows.push({ first: i + 1, last: i + 1, quiet: each });
    here.rowOf.push(here.rows.length - 1);
  });
}

export function showQuiet(all) {
  here.showQuiet = all;
  fold();
  redraw();
}

export function redraw() { for (const listener of listeners) listener(); }

async function take(prefix, branch) {
  const path = await walk(about.run.slice(0, prefix).concat(branch));
  here.path = path;
  here.prefix = Math.min(prefix, path.length);
  here.branch = branch.slice(0, path.length - here.prefix);
  here.arrows = arrowsOf(path);
  fold();
}

// --- addresses: #4 in the run, #5/4~2 in a branch that leaves it after event 4. In a game no run
// is given, so the address has all events; then follows which game it is.

function addressOf(position, prefix, branch) {
  if (about.game) {
    const run = about.run.slice(0, prefix).concat(branch);
    return `#${position}${run.length > 0 ? `/0~${run.join(".")}` : ""}${about.game.part}`;
  }
  return branch.length === 0 ? `#${position}` : `#${position}/${prefix}~${branch.join(".")}`;
}

export function addressInRun(position) { return addressOf(position, about.run.length, []); }

// Of the place one event further.
export function addressAfter(event) {
  if (!onBranch() && about.run[here.position] === event.number) {
    return addressInRun(here.position + 1);
  }
  const prefix = Math.min(here.prefix, here.position);
  const branch = here.branch.slice(0, Math.max(0, here.position - here.prefix));
  return addressOf(here.position + 1, prefix, branch.concat([event.number]));
}

let writes = 0;  // browsers are slow to change an address, and refuse to do it all the time
function writeAddress() {
  cancelAnimationFrame(writes);
  writes = requestAnimationFrame(() => {
    history.replaceState(null, "", addressOf(here.position, here.prefix, here.branch));
  });
}

export function goTo(position, keepAddress) {
  here.position = Math.max(0, Math.min(here.path.length, position));
  if (!keepAddress) writeAddress();
  redraw();
}

// Lines on, or back if it is negative.
export function goLines(lines) {
  const row = here.rowOf[here.position] + lines;
  goTo(here.rows[Math.max(0, Math.min(here.rows.length - 1, row))].last);
}

// Where that happens which the run was chosen for, from `first` on.
function placeThatMatters(first = 0) {
  const property = about.properties.findIndex(({ name }) => name === about.about);
  if (property < 0) return 0;
  const { modality } = about.properties[property];
  if (modality !== "always" && modality !== "sometimes") return here.path.length;
  for (let position = first; position <= here.path.length; ++position) {
    const truth = source.state(stateAt(position)).truths[property];
    if (truth === (modality === "sometimes")) return position;
  }
  return 0;
}

// Shows the run that `about` has now, at the place that matters after `past` events.
export async function showRun(past) {
  await take(about.run.length, []);
  history.pushState(null, "", location.hash);
  goTo(placeThatMatters(past));
}

// Of a game: as if nothing had ever happened.
export async function startOver() {
  Object.assign(about, { run: [], explanation: null, about: "" });
  history.pushState(null, "", `#0${about.game.part}`);
  await readAddress();
}

export async function readAddress() {
  const match = /^#(\d+)(?:\/(\d+)~([\d.]+))?(?:&|$)/.exec(location.hash);
  let branch = match && match[3] ? match[3].split(".").map(Number) : [];
  let prefix = branch.length > 0 ? Number(match[2]) : about.run.length;
  if (about.game) {  // as much of it as is the run that was found
    prefix = 0;
    while (prefix < branch.length && branch[prefix] === about.run[prefix]) ++prefix;
    branch = branch.slice(prefix);
  }
  await take(prefix, branch);
  goTo(match ? Number(match[1]) : placeThatMatters(), true);
}
