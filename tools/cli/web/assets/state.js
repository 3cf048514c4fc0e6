// The state of the page: what is open, and the tree of entries that the user has visited. An entry
// is the engine's result for one console line (see page_api.h), with one of its `frames` per event.
// It has a `parent`, `children` and the `next` child for redo. Typing after an undo adds a branch.

import { hues, loadStored, store } from "./dom.js";
import { callEngine } from "./engine.js";

export const app = {
  place: {}, // the URL parameters that open this session, such as {level: "3"}
  source: null, // the fields that identify the session in each request to the engine
  info: null, // the `info` field of the engine's response to the "open" request
  level: null, // the open level; stays set while a counterexample to a procedure is shown
  run: null, // the checker's result, if its run is shown
  root: null, // the entry of the initial state
  current: null, // the entry that is shown
  feedback: null, // {kind, text, lines} about the current entry
  verdict: null, // {kind, text} about the last check of the learner's procedure
  accepted: null, // the learner's procedure, if its check has found no failure
  replay: null, // the crash map's `cell` that is being replayed, and the session to go `back` to
  isPlaying: false,
  onChange: () => {}, // redraws the page; main.js sets it
};

// Whether a part of the page is visible. A level can hide parts; solving it reveals the state.
export const shows = (part) =>
  !app.level?.hide.includes(part) || (part === "state" && isSolved());
export function isSolved() {
  const learnerSession = app.replay?.back ?? app; // a replay from the crash map solves nothing
  return Boolean(app.accepted || learnerSession.current.progress?.solved);
}
// The numbers of the solved levels. flat() gives an array even if the stored value is not one.
export const listSolved = () => [loadStored("solved", [])].flat();

export function saveProgress() {
  if (isSolved()) store("solved", [...new Set([...listSolved(), Number(app.place.level)])]);
}

export function listPath(entry = app.current) { // the entries from the root to `entry`
  const path = [];
  for (; entry; entry = entry.parent) path.unshift(entry);
  return path;
}
export const listLines = (entry) => listPath(entry).flatMap((each) => each.lines);
export function findLast(entry = app.current) {
  while (entry.next) entry = entry.next;
  return entry;
}
export function listLeaves() { // the last entry of each branch
  const leaves = [];
  const pending = [app.root];
  while (pending.length > 0) {
    const entry = pending.shift();
    if (entry.children.length === 0) leaves.push(entry);
    pending.unshift(...entry.children);
  }
  return leaves;
}

export function select(entry) { // makes `entry` current, and its branch the one that redo follows
  for (const each of listPath(entry)) if (each.parent) each.parent.next = each;
  app.current = entry;
  app.feedback = null;
}

// Returns the child of `parent` for these console lines, and creates it from `entry` if it is new.
export function addEntry(parent, entry, lines = [entry.line]) {
  const known = parent.children.find((each) => each.lines.join("\n") === lines.join("\n"));
  if (known) return known;
  // An entry without a visible effect has no state of its own, and inherits that of its parent.
  const added = { ...parent, ...entry, lines, parent, children: [], next: null };
  added.sentences = null; // the cache of narrateFrames(), which must not be the parent's
  parent.children.push(added);
  return (parent.next = added);
}

// Starts a session from the response to "open". A line without a visible effect has no `cluster`,
// and is merged into the next entry, so that each undo changes something.
export function adopt(source, response) {
  const [first, ...entries] = response.entries;
  Object.assign(app, { source, info: response.info });
  let last = (app.root = { ...first, lines: [], frames: [], children: [] });
  let lines = [];
  for (const entry of entries) {
    lines.push(entry.line);
    if (!entry.cluster && entry !== entries.at(-1)) continue;
    last = addEntry(last, entry, lines);
    lines = [];
  }
  hues.clear(); // each master gets one of six colours, which its replicas share
  const masters = first.cluster.nodes.filter((node) => !node.master).map((node) => node.name);
  for (const node of first.cluster.nodes) {
    hues.set(node.name, `hue${Math.max(0, masters.indexOf(node.master ?? node.name)) % 6}`);
  }
  select(last);
  if (response.stopped) app.feedback = { kind: "bad", text: `Stopped at ${response.stopped}.` };
}

export const askAboutSession = (request) =>
  callEngine({ ...app.source, lines: listLines(), ...request });

let queue = Promise.resolve();
let queued = 0;

// Runs actions one at a time, so that fast typing cannot overtake the engine.
export function enqueue(action) {
  document.body.dataset.busy = ++queued; // read by the style sheet and the browser tests
  queue = queue
    .then(action)
    .catch((error) => {
      if (error.text === undefined) return reportError(error); // only engine errors have `text`
      app.feedback = { kind: "bad", text: `Error: ${error.text}.` };
      app.onChange();
    })
    .finally(() => (document.body.dataset.busy = --queued));
  return queue;
}
