// The crash map: the answer of `check` for each fault at each step. A failure replays its run.
// A row is a `process` (a node or the operator) and a `kind` of fault: "A crashes". A cell is one
// response of the engine; its `lines` are the console commands that reproduce its failure, if any.

import { replayCrash } from "./actions.js";
import { byId, el, hues, keepFocus, nodeName, rich, setChildren, toSentence } from "./dom.js";
import { callEngine } from "./engine.js";
import { app, getLevelText, isSolved } from "./state.js";

const CRASH_CLASSES = { FAIL: "bad", PASS: "good", "NO FAILURE FOUND": "plain" }; // else "warn"
const CRASH_CAPTION = "Point for the meaning; click a failure to replay it.";
const crashMaps = new Map(); // by request: {rows, count, isRunning}

function makeCrashRequest() {
  const { level, place } = app;
  // The procedure is the one that the learner has written, or else the level's own steps.
  const text = app.passedProcedure ?? level.steps.map(([, line]) => line).join("\n");
  return { op: "crashes", level: getLevelText(), dialect: place.dialect, text };
}

// Sends one request per cell, so that the cells appear one by one and the learner's commands can
// run in between. The engine numbers the cells of a process row by row, and marks the `last`.
async function addCrashRows(map, request, process) {
  let previous = null;
  for (let index = 0; !previous?.last; ++index) {
    drawCrashMap();
    const cell = await callEngine({ ...request, process, cell: index });
    if (cell.kind !== previous?.kind) map.rows.push({ process, kind: cell.kind, cells: [] });
    map.rows.at(-1).cells.push(cell);
    ++map.count;
    previous = cell;
  }
}

async function computeCrashMap() {
  const request = makeCrashRequest();
  const map = { rows: [], count: 0, isRunning: true };
  crashMaps.set(JSON.stringify(request), map);
  try {
    for (const process of app.level.crash_map) await addCrashRows(map, request, process);
  } catch (error) {
    map.error = error.text ?? `${error}`;
  }
  map.isRunning = false;
  drawCrashMap();
}

function drawCrashCell(row, column, label) {
  const cell = row.cells[column];
  if (!cell) return el("td");
  const who = hues.has(row.process) ? row.process : `The ${row.process}`; // only nodes have a hue
  const title = `${who} ${row.kind} ${label ? `before step ${label}` : "after the last step"}`;
  const [kind, text] = [CRASH_CLASSES[cell.answer] ?? "warn", toSentence(cell.meaning)];
  const caption = (content) => () => (byId("crash-caption").textContent = content);
  return el("td", {}, el("button", {
    class: kind, title: `${title}. ${text}`, "data-key": `crash ${title}`,
    "aria-pressed": `${app.crashReplay?.cell === cell}`,
    onclick: cell.lines.length > 0 ? () => replayCrash(cell, { title, kind, text }) : caption(text),
    onfocus: caption(text), onmouseenter: caption(text), onmouseleave: caption(CRASH_CAPTION),
  }, cell.label.replaceAll(" %", "\u00a0%")));
}

function drawCrashTable(rows, procedure) {
  // A step is labelled with its line number. Blank lines and comments are not steps.
  const labels = procedure.split("\n").flatMap((line, i) => (/^\s*[^#\s]/.test(line) ? i + 1 : []));
  return el("table", {},
    el("tr", {}, el("th", { scope: "col" }, "before step"),
      [...labels, "after"].map((label) => el("th", { scope: "col" }, label))),
    rows.map((row) => el("tr", {},
      el("th", { scope: "row" },
        hues.has(row.process) ? nodeName(row.process) : row.process, ` ${row.kind}`),
      [...labels, null].map((label, column) => drawCrashCell(row, column, label)))));
}

const drawCrashOffer = () => el("div", { class: "offer" },
  el("p", {}, rich("What if a node crashes or restarts at some step? What if the " +
    "**operator**, who sends the steps, stops? Slotlab can try all of these.")),
  el("button", { id: "map-crashes", onclick: computeCrashMap }, "Try every failure"));

let drawnCrashMap = "";

export function drawCrashMap() {
  const { level } = app;
  const isShown = level?.crash_map.length > 0 && (level.goals.length === 0 || isSolved());
  byId("crashes").hidden = !isShown;
  if (!isShown) return;
  const request = makeCrashRequest();
  const map = crashMaps.get(JSON.stringify(request));
  // Redraws only after a change: replacing a button during playback would swallow a click on it.
  const signature = JSON.stringify([request, map?.count, map?.isRunning, app.crashReplay?.title]);
  if (signature === drawnCrashMap) return;
  drawnCrashMap = signature;
  const hasTable = map && !map.error;
  const caption = hasTable ? CRASH_CAPTION : (map?.error ?? "");
  byId("crash-caption").textContent = map?.isRunning ? "Trying every failure…" : caption;
  const content = hasTable ? drawCrashTable(map.rows, request.text) : drawCrashOffer();
  keepFocus(() => setChildren(byId("crash-grid"), content));
}
