// The crash map: the worst result of each failure at each step. A cell replays its run.

import { byId, el, hues, keepFocus, nodeName, rich, setChildren } from "./dom.js";
import { play } from "./controls.js";
import { callEngine, catalog } from "./engine.js";
import { adopt, app, enqueue, isSolved, select } from "./state.js";

// [CSS class, explanation] for each result that `slotlab crash-points` prints.
const CRASH_RESULTS = {
  ok: ["good", "Nothing is lost, and the slot is not left open."],
  open: ["warn", "The move is stuck, and the slot stays open."],
  damaged: ["warn", "A loss that Redis documents, such as a key with no copy."],
  OPEN: ["bad", "All steps succeed, but the slot stays open."],
  SPLIT: ["bad", "The nodes never agree on the owner."],
  WRITES: ["bad", "A failover is undone, which loses writes."],
  KEYS: ["bad", "Keys are lost, or no client can read them."],
  LOST: ["bad", "The slot is left without an owner."],
};
const CRASH_CAPTION = "Point for the meaning; click to replay.";
const crashMaps = new Map(); // by request: {rows, isRunning}

function makeCrashRequest() {
  const { level, place } = app;
  const text = level.procedure ? app.proven : level.steps.map(([, line]) => line).join("\n");
  const source = catalog.levels[Number(place.level) || 0].text;
  return { op: "crashes", level: source, dialect: place.dialect, text };
}

// Sends one request per failing process (a node or the operator), so that the rows appear one by
// one and the learner's commands can run in between.
async function computeCrashMap() {
  const request = makeCrashRequest();
  const map = { rows: [], isRunning: true };
  crashMaps.set(JSON.stringify(request), map);
  try {
    for (const process of app.level.crash_map) {
      drawCrashMap();
      const { rows } = await callEngine({ ...request, process });
      map.rows.push(...rows.map((row) => ({ ...row, process })));
    }
  } catch (error) {
    map.error = error.text ?? `${error}`;
  }
  map.isRunning = false;
  drawCrashMap();
}

const replayCrash = (row, cell, title) => enqueue(async () => {
  const source = { name: "crash map", scenario: row.scenario, dialect: app.place.dialect };
  const response = await callEngine({ op: "open", ...source, lines: cell.lines });
  const { info, root, current } = app;
  const back = app.replay?.back ?? { source: app.source, info, root, current }; // for leaveReplay()
  const [kind, text] = CRASH_RESULTS[cell.result];
  app.replay = { cell, title, kind, text, back };
  adopt(source, response);
  select(app.root);
  app.onChange();
  play();
});

export const leaveReplay = () => enqueue(() => {
  Object.assign(app, app.replay?.back, { replay: null, isPlaying: false, feedback: null });
  app.onChange();
});

function drawCrashCell(row, column, label) {
  const cell = row.cells[column];
  if (!row.complete && (!cell || cell.result === "ok")) {
    return el("td", { title: "The search ran out of its budget" }, "?");
  }
  if (!cell) return el("td", { title: "It cannot fail here" }, "–");
  const who = hues.has(row.process) ? row.process : `The ${row.process}`; // only nodes have a hue
  const title = `${who} ${row.kind} ${label ? `before step ${label}` : "after the last step"}`;
  const [kind, text] = CRASH_RESULTS[cell.result];
  const caption = (content) => () => (byId("crash-caption").textContent = content);
  return el("td", {}, el("button", {
    class: kind, title: `${title}. ${text}`, "data-key": `crash ${title}`,
    "aria-pressed": `${app.replay?.cell === cell}`, onclick: () => replayCrash(row, cell, title),
    onfocus: caption(text), onmouseenter: caption(text), onmouseleave: caption(CRASH_CAPTION),
  }, cell.result));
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
      row.cells.map((_, column) => drawCrashCell(row, column, labels[column])))));
}

let drawnCrashMap = "";

export function drawCrashMap() {
  const { level } = app;
  const isShown = level?.crash_map.length > 0 && (level.goals.length === 0 || isSolved());
  byId("crashes").hidden = !isShown;
  if (!isShown) return;
  const request = makeCrashRequest();
  const map = crashMaps.get(JSON.stringify(request));
  // Redraws only after a change: replacing a button during playback would swallow a click on it.
  const signature = JSON.stringify([request, map?.rows.length, map?.isRunning, app.replay?.title]);
  if (signature === drawnCrashMap) return;
  drawnCrashMap = signature;
  byId("crash-caption").textContent =
    map?.isRunning ? "Trying every failure…" : (map?.error ?? (map ? CRASH_CAPTION : ""));
  keepFocus(() => setChildren(byId("crash-grid"), map && !map.error
    ? drawCrashTable(map.rows, request.text)
    : el("div", { class: "offer" },
      el("p", {}, rich("What if a node crashes or restarts at some step? What if the " +
        "**operator**, who sends the steps, stops? Slotlab can try all of these.")),
      el("button", { id: "map-crashes", onclick: computeCrashMap }, "Try every failure"))));
}
