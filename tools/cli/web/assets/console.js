// The console: its log, history and completion. The log shows the entries up to `app.current`. An
// entry is the result of one console `line`, with one of its `frames` per event. A frame has the
// `console_answers` to typed commands, and the `scenario_replies` to the scenario's own operator or
// clients. shows(part) is false while the level hides the passing of "time" or the nodes' "state".

import { byId, el, hues, nodeName, setChildren, stripMarkup } from "./dom.js";
import { finishAnimation, goTo, runLine } from "./controls.js";
import { catalog, hasEngine } from "./engine.js";
import { RANK, narrateFrames, splitLine } from "./narration.js";
import { findNode } from "./slots.js";
import { app, listPath, shows } from "./state.js";

const ALL_FRAMES = Infinity;
const input = byId("input");
const typed = []; // the history of the input line
let historyIndex = 0;

const isTaken = (entry) => entry.line.startsWith("take "); // one event, chosen by its ID
const drawReply = ({ error, text }) => el("div", { class: error ? "error" : "reply" }, text);

function drawLine(line, kind = "") {
  const { node, command } = splitLine(line);
  if (!node) return el("div", { class: "control" }, line);
  return el("div", { class: kind }, nodeName(node), `> ${command}`);
}

// Returns the log rows for an event that the user did not type: a command of the scenario's
// operator or client, or a note. `sentence` and its rank come from narration.js.
function drawEventRows(entry, frame, sentence) {
  const isSentToNode = !findNode(frame.cluster, frame.from) && findNode(frame.cluster, frame.to);
  if (isSentToNode) {
    const replies = frame.scenario_replies.map((r) => ({ ...r, text: r.text.slice(0, 600) }));
    return [drawLine(`${frame.to}> ${frame.description}`), replies.map(drawReply)];
  }
  if (frame.console_answers.length > 0) return []; // drawEntry() shows those instead
  if (sentence.rank === RANK.fault && !isTaken(entry)) return []; // the line says it: "crash B"
  const isLongEntry = entry.frames.length > 3; // its minor events would flood the log
  if (sentence.rank < (isLongEntry ? RANK.notable : RANK.minor)) return [];
  return el("div", { class: "note" }, stripMarkup(sentence.text));
}

// Returns the log rows of an entry. While it is animated, only `frameCount` events have happened.
function drawEntry(entry, frameCount) {
  const isRedisCommand = Boolean(splitLine(entry.line).node);
  const rows = isTaken(entry) ? [] : [drawLine(entry.line)];
  const sentences = narrateFrames(entry);
  for (const [i, frame] of entry.frames.slice(0, frameCount).entries()) {
    if (!isRedisCommand) rows.push(drawEventRows(entry, frame, sentences[i]));
    for (const { line, reply } of frame.console_answers) {
      rows.push(line !== entry.line && drawLine(line, "earlier"), drawReply(reply));
    }
  }
  const isStillUnanswered = [entry, app.current].every((at) => at.unanswered.includes(entry.line));
  if (isStillUnanswered) rows.push(drawReply({ text: "(no reply yet; let time pass)" }));
  if (frameCount !== ALL_FRAMES) return rows;
  // The log repeats the level's result, because a phone cannot show the task panel beside it.
  const isNewly = (state) => entry.progress?.[state] && !entry.parent.progress?.[state];
  if (isNewly("solved")) rows.push(el("div", { class: "success" }, "✓ Level solved."));
  if (isNewly("mistake")) rows.push(el("div", { class: "error" }, "✗ Dead end. Undo it."));
  return rows;
}

const scrollLogToEnd = () => (byId("log").scrollTop = byId("log").scrollHeight);

// Logs a line that has no entry, such as "help" or one with an error. The next redraw removes it.
export function logUnrecorded(line, reply) {
  finishAnimation();
  byId("log").append(drawLine(line), drawReply(reply));
  scrollLogToEnd();
}

export function drawLog(frameCount = ALL_FRAMES) {
  const earlier = app.info.setup_commands.map((line) => drawLine(line, "earlier"));
  const entries = listPath().slice(1); // without the initial state
  const note = (text) => el("div", { class: "earlier" }, `# ${text}`);
  setChildren(byId("log"),
    earlier.length > 0 && [note("Already sent:"), earlier],
    hasEngine && earlier.length === 0 && note("Type below and press Enter. Up repeats a command."),
    !hasEngine && note("This file only replays the run. To type commands, run: slotlab learn"),
    entries.map((each) => drawEntry(each, each === app.current ? frameCount : ALL_FRAMES)));
  scrollLogToEnd();
}

export function markSelectedNode() {
  const name = hasEngine && !byId("console").hidden && byId("node").value;
  for (const card of document.querySelectorAll(".card")) {
    card.parentElement.classList.toggle("selected", card.dataset.node === name);
  }
}

export function selectNode(name) {
  if (name) byId("node").value = name;
  byId("node").className = hues.get(byId("node").value) ?? "";
  markSelectedNode();
}

export function talkTo(name) {
  selectNode(name);
  input.focus();
}

export function resetConsole() { // also selects the node that received the latest command
  const names = app.root.cluster.nodes.map(({ name }) => name);
  setChildren(byId("node"), names.map((name) => el("option", { value: name }, `${name}>`)));
  const asked = listPath().map(({ line = "" }) => splitLine(line).node).findLast(Boolean);
  selectNode(asked ?? app.level?.node);
  input.value = byId("completions").textContent = "";
}

export function fillConsole(line) {
  const { node, command } = splitLine(line);
  input.value = command;
  talkTo(node);
}

// Returns the console commands that are available now, other than Redis commands.
function listControls() {
  const isFault = (name) => /crash|restart|pause|resume|partition|heal/.test(name);
  return catalog.controls.filter(([name]) => {
    if (["step", "take"].includes(name)) return !app.level;
    const isAllowed = app.current.allowed_faults.some(({ kind }) => kind === name);
    return isFault(name) ? app.info.allows_all_faults || isAllowed : shows("time");
  });
}

function showHelp() {
  const rows = [
    ["SET KEY VALUE, GET KEY", "Any Redis command goes to the node at the left"],
    ["B> GET KEY", "Send a command to another node"],
    ["CLUSTER KEYSLOT KEY", "Show the slot of a key"],
    ...listControls().map(([name, args, text]) => [`${name} ${args}`, text]),
    ["undo, redo, reset", "Go back, forward, or to the start"],
    ["Tab, Up, Down", "Complete a word; repeat a command"],
  ];
  const text = rows.map(([usage, what]) => `${usage.padEnd(24)} ${what}`).join("\n");
  logUnrecorded("help", { text });
}

// Returns the candidates for the last word of the input.
function listCompletions() {
  const words = input.value.replace(/^\S+>\s*/, "").split(/\s+/);
  const prefix = words.pop().toUpperCase();
  const before = words.map((word) => `${word.toUpperCase()} `).join("");
  const { nodes, slot } = app.current.cluster;
  const names = nodes.map(({ name }) => name);
  let candidates = catalog.commands.filter((command) => command.startsWith(before))
    .map((command) => command.slice(before.length).split(" ")[0]);
  if (words.length === 0) {
    candidates.unshift("GET", "SET", "CLUSTER", ...listControls().map(([name]) => name), "help");
  } else if (before.startsWith("CLUSTER SETSLOT ")) {
    const slots = shows("state") && slot != null ? [`${slot}`] : [];
    const choicesByArgument = [slots, ["IMPORTING", "MIGRATING", "NODE", "STABLE"], names];
    candidates = choicesByArgument[words.length - 2];
  } else if (candidates.length === 0) {
    const isControl = catalog.controls.some(([name]) => name === words[0]);
    const keys = shows("state") ? nodes.flatMap((node) => node.keys.map(([key]) => key)) : [];
    candidates = isControl || before === "MIGRATE " ? names : keys;
  }
  return [...new Set(candidates)].filter((word) => word.toUpperCase().startsWith(prefix));
}

function showCompletions() {
  const words = input.value === "" ? [] : listCompletions();
  byId("completions").textContent = words.length > 0 ? `Tab: ${words.slice(0, 4).join(" ")}` : "";
}

new ResizeObserver(scrollLogToEnd).observe(byId("log"), { box: "border-box" });
input.oninput = showCompletions;
input.onkeydown = (event) => {
  if (event.key === "Tab" && !event.shiftKey && byId("completions").textContent !== "") {
    input.value = input.value.replace(/[^\s>]*$/, () => `${listCompletions()[0]} `);
    showCompletions();
  } else if (event.key === "ArrowUp" || event.key === "ArrowDown") {
    historyIndex += event.key === "ArrowUp" ? -1 : 1;
    historyIndex = Math.max(0, Math.min(typed.length, historyIndex));
    input.value = typed[historyIndex] ?? "";
    showCompletions();
  } else {
    if (event.key === "Escape") byId("completions").textContent = "";
    return;
  }
  event.preventDefault();
};
byId("node").onchange = () => selectNode();
byId("prompt").onsubmit = (event) => {
  event.preventDefault();
  const line = input.value.trim();
  if (line === "") return;
  historyIndex = typed.push(line);
  input.value = byId("completions").textContent = "";
  const nodeOnly = line.replace(/>$/, ""); // "B" or "B>" alone selects the node
  const moves = {
    undo: () => app.current.parent,
    redo: () => app.current.next,
    reset: () => app.root,
  };
  if (line.toLowerCase() === "help") showHelp();
  else if (Object.hasOwn(moves, line)) goTo(moves[line]);
  else if (hues.has(nodeOnly)) selectNode(nodeOnly);
  else runLine(line);
};
