// The state of the page: what is open, and the tree of entries that the user has visited. Typing
// after an undo adds a branch. The engine (the simulator) returns a result for each console line:
//   line      such as "A> GET k"
//   frames    its visible events
//   cluster   the state after it; absent, like the level's `progress`, if nothing visible happened
// An entry is a result with a `parent`, `children`, the `next` child for redo, and the `lines` that
// lead to it from its parent: any lines without a visible effect, and then `line`.

import { hues, loadStored, store } from "./dom.js";
import { callEngine, catalog } from "./engine.js";

export const app = {
  place: {}, // the URL parameters that open this session, such as {level: "epochs"}
  source: null, // the fields that identify the session in each request to the engine
  info: null, // the `info` field of the engine's response to the "open" request
  level: null, // the open level; stays set while it shows a run of the checker
  run: null, // the checker's result, if its run is shown
  root: null, // the entry of the initial state
  current: null, // the entry that is shown
  runEnd: null, // the last entry of the run with which the session has been opened
  unplayed: [], // the rest of its lines, if one of them is not possible
  feedback: null, // {kind, text, lines} about the current entry
  // In one level, the learner writes a procedure, a list of commands that the checker examines.
  procedureVerdict: null, // {kind, text} about its last check
  checkedProcedure: null, // the text of that check
  passedProcedure: null, // the editor's text, if a check has found no failure in it
  // The crash map is a table of runs with faults. While one of them is shown, this describes it,
  // and its `ownSession` is a copy of `app` with the learner's session.
  crashReplay: null,
  node: "", // the node to which the console sends commands
  isPlaying: false,
  isAnimating: false, // the events of the current entry are being shown one by one
};

// An action changes the state, and notifies a topic. main.js subscribes the view that draws it.
const views = new Map();
export const subscribe = (topic, view) => views.set(topic, view);
export const notify = (topic, ...details) => views.get(topic)(...details);

// Whether a part of the page is visible. A level can hide parts; solving it reveals the state.
export const shows = (part) =>
  !app.level?.hide.includes(part) || (part === "state" && isSolved());
// Returns the number of a level, which is 0 for the sandbox, or -1.
export const findLevel = (name = app.place.level) =>
  catalog.levels.findIndex((level) => level.name === name);
export const getLevelText = () => catalog.levels[Math.max(findLevel(), 0)].text;
export const getOwnEntry = () => (app.crashReplay?.ownSession ?? app).current;
export const isSolved = () => Boolean(app.passedProcedure || getOwnEntry().progress?.solved);
// The numbers of the solved levels. flat() gives an array even if the stored value is not one.
export const listSolved = () => [loadStored("solved", [])].flat();
export const findUnsolvedLevel = () =>
  catalog.levels.find((_, i) => i > 0 && !listSolved().includes(i));

export function saveProgress() {
  if (isSolved()) store("solved", [...new Set([...listSolved(), findLevel()])]);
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
export function listLeaves(root = app.root) { // the last entry of each branch
  const leaves = [];
  const pending = [root];
  while (pending.length > 0) {
    const entry = pending.shift();
    if (entry.children.length === 0) leaves.push(entry);
    pending.unshift(...entry.children);
  }
  return leaves;
}

// A run of the checker stays available, whatever branches the user adds. These return nothing
// without one.
const listRunEntries = () =>
  (app.run || (app.level && app.source.scenario) ? listPath(app.runEnd) : []);
export const findNextOfRun = () => listRunEntries().find(({ parent }) => parent === app.current);
export function findDeparture() { // the entry at which the user has left that run
  const entry = listRunEntries().findLast((each) => listPath().includes(each));
  return entry === app.current || entry === app.runEnd ? null : entry;
}
export function rejoinRun(entry) { // returns `entry`, from which redo then follows that run
  if (listRunEntries().length > 0) select(app.runEnd);
  return entry;
}

export function select(entry) { // makes `entry` current, and its branch the one that redo follows
  for (const each of listPath(entry)) if (each.parent) each.parent.next = each;
  app.current = entry;
  app.feedback = null;
}

// Returns the child of `parent` for these console lines, and creates it from `result` if it is new.
export function addEntry(parent, result, lines = [result.line]) {
  const known = parent.children.find((each) => each.lines.join("\n") === lines.join("\n"));
  if (known) return known;
  const state = result.cluster ? result : parent;
  const { line, frames } = result;
  parent.next = { ...state, line, frames, lines, parent, children: [], next: null };
  parent.children.push(parent.next);
  return parent.next;
}

function assignColours(nodes) { // each master gets one of six, which its replicas share
  hues.clear();
  const masters = nodes.filter((node) => !node.master).map((node) => node.name);
  for (const node of nodes) {
    hues.set(node.name, `hue${Math.max(0, masters.indexOf(node.master ?? node.name)) % 6}`);
  }
}

// Adds the entries of the engine's response to "open" as a branch, and selects the last.
export function addBranch({ entries: [, ...results] }) {
  let last = app.root;
  let lines = [];
  for (const result of results) {
    lines.push(result.line);
    for (const frame of result.frames) frame.cluster ??= result.cluster; // as in a timed run
    if (!result.cluster && result !== results.at(-1)) continue; // an undo of it would show nothing
    last = addEntry(last, result, lines);
    lines = [];
  }
  select(last);
}

export function startSession(source, response) {
  const root = { ...response.entries[0], lines: [], frames: [], children: [] };
  resumeSession({ source, info: response.info, root });
  addBranch(response);
  app.runEnd = app.current;
}

export function resumeSession(saved) { // `saved` has members of `app`
  Object.assign(app, saved, { isPlaying: false });
  assignColours(app.root.cluster.nodes);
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
      notify("change");
    })
    .finally(() => (document.body.dataset.busy = --queued));
  return queue;
}
