// The input line of the console, with its menu of nodes, history, help and completion.
// shows(part) is false while the level hides the passing of "time" or the nodes' "state".

import { goTo, requestHint, runLine, selectNode } from "./actions.js";
import { byId, el, hues, setChildren } from "./dom.js";
import { catalog, hasEngine } from "./engine.js";
import { parseLink, visitPlace } from "./links.js";
import { logUnrecorded } from "./log.js";
import { splitLine } from "./narration.js";
import { app, listPath, shows } from "./state.js";

const FAULT_CONTROLS = ["crash", "restart", "pause", "resume", "partition", "heal"];
const input = byId("input");
const typed = []; // the history of the input line
let historyIndex = 0;

const listNodeNames = () => app.root?.cluster.nodes.map(({ name }) => name) ?? [];
const hasGoals = () => app.level?.goals.length > 0;

export function markSelectedNode() {
  const name = hasEngine && !byId("console").hidden && byId("node").value;
  for (const card of document.querySelectorAll(".card")) {
    card.parentElement.classList.toggle("selected", card.dataset.node === name);
  }
}

export function drawSelectedNode() {
  byId("node").value = app.node;
  byId("node").className = hues.get(byId("node").value) ?? ""; // the colour of its shard
  markSelectedNode();
}

export function talkTo(name) {
  selectNode(name);
  input.focus();
}

export function resetConsole() { // also selects the node that received the latest command
  setChildren(byId("node"), listNodeNames().map((value) => el("option", { value }, `${value}>`)));
  const asked = listPath().map(({ line = "" }) => splitLine(line).node).findLast(Boolean);
  selectNode(asked || app.level?.node || listNodeNames()[0]);
  input.value = byId("completions").textContent = "";
}

export function fillConsole(line) {
  const { node, command } = splitLine(line);
  input.value = command;
  talkTo(node);
}

// Returns [name, arguments, help] of each control (a command not for Redis) that is available now.
const listControls = () => catalog.controls.filter(([name]) => {
  if (["step", "take"].includes(name)) return !app.level;
  if (!FAULT_CONTROLS.includes(name)) return shows("time");
  return app.info.allows_all_faults || app.current.allowed_faults.some(({ kind }) => kind === name);
});

function showHelp() {
  const rows = [
    ["SET KEY VALUE, GET KEY", "Any Redis command goes to the node at the left"],
    ["B> GET KEY", "Send a command to another node"],
    ["CLUSTER KEYSLOT KEY", "Show the slot of a key"],
    ...listControls().map(([name, args, text]) => [`${name} ${args}`, text]),
    ["undo, redo, reset", "Go back, forward, or to the start"],
    ...(hasGoals() ? [["hint", "Suggest the next command"]] : []),
    ["Tab, Up, Down", "Complete a word; repeat a command"],
  ];
  const text = rows.map(([usage, what]) => `${usage.padEnd(24)} ${what}`).join("\n");
  logUnrecorded("help", { text });
}

// Returns the words that can follow the complete `words` of a command.
function listNextWords(words) {
  const { nodes, slot } = app.current.cluster;
  const before = words.map((word) => `${word.toUpperCase()} `).join("");
  const keywords = catalog.commands.filter((command) => command.startsWith(before))
    .map((command) => command.slice(before.length).split(" ")[0]);
  if (words.length === 0) {
    return ["GET", "SET", "CLUSTER", ...listControls().map(([name]) => name), "help", ...keywords];
  }
  if (before.startsWith("CLUSTER SETSLOT ")) {
    const slots = shows("state") && slot != null ? [`${slot}`] : [];
    const byArgument = [slots, ["IMPORTING", "MIGRATING", "NODE", "STABLE"], listNodeNames()];
    return byArgument[words.length - 2] ?? [];
  }
  if (keywords.length > 0) return keywords;
  const isControl = catalog.controls.some(([name]) => name === words[0].toLowerCase());
  if (isControl || before === "MIGRATE ") return listNodeNames();
  return shows("state") ? nodes.flatMap((node) => node.keys.map(([key]) => key)) : [];
}

function listCompletions() { // of the last word of the input
  const words = input.value.replace(/^\S+>\s*/, "").split(/\s+/); // without a leading "B>"
  const prefix = words.pop().toUpperCase();
  return [...new Set(listNextWords(words))].filter((word) => word.toUpperCase().startsWith(prefix));
}

// Tab completes only a word that has been begun, so that it can also leave the field.
function showCompletions() {
  const words = input.value === "" ? [] : listCompletions().slice(0, 4);
  const key = /[\s>]$/.test(input.value) ? "" : "Tab: ";
  byId("completions").textContent = words.length > 0 ? key + words.join(" ") : "";
}

input.oninput = showCompletions;
input.onkeydown = (event) => {
  if (event.key === "Tab" && !event.shiftKey && byId("completions").textContent.startsWith("Tab")) {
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
byId("node").onchange = ({ target }) => selectNode(target.value);
byId("prompt").onsubmit = (event) => {
  event.preventDefault();
  const line = input.value.trim();
  if (line === "") return;
  historyIndex = typed.push(line);
  input.value = byId("completions").textContent = "";
  const word = line.toLowerCase();
  const node = listNodeNames().find((name) => name.toLowerCase() === word.replace(/>$/, ""));
  const moves = {
    undo: () => app.current.parent,
    redo: () => app.current.next,
    reset: () => app.root,
  };
  if (word === "help") showHelp();
  else if (word === "hint" && hasGoals()) requestHint(1);
  else if (Object.hasOwn(moves, word)) goTo(moves[word]);
  else if (node) selectNode(node); // "B" or "B>" alone
  else if (/^https?:\S*#/.test(line)) visitPlace(parseLink(line));
  else runLine(line);
};
