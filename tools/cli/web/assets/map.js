// The map of `crash-points --open`. `catalog.map` is the result of cell_map_to_json() in
// tools/cli/commands/report/cell_table.h. Selecting a cell opens its page of `check --open` below.

import { replayFromStart } from "./actions.js";
import { byId, capitalize, el, isAnimated, setChildren } from "./dom.js";
import { catalog } from "./engine.js";
import { openPlace } from "./links.js";
import { app } from "./state.js";

const END_MEANINGS = {
  done: "the procedure has done its work",
  unfinished: "all keys are served, but work or a defect remains",
  outage: "some commands fail until someone acts",
  "no owner": "no running master claims a slot",
  "data loss": "a key or an acknowledged write is gone",
};

const MAP_TERMS = "A node that crashes stays down, and one that restarts comes back after its " +
  "crash. A master fails over when its replica gets CLUSTER FAILOVER. A percentage is a share of " +
  "the timed runs, which have ordinary latencies. “Rarely” marks what only the search has found.";

// An end that no timed run has has no fill.
const drawEnd = ({ text, end, runs }) =>
  el("span", { class: `end ${runs === 0 ? "rare" : ""}`, "data-end": end },
    text.replace(" %", "\u00a0%"));

async function selectCell(cell) {
  await openPlace({ cell });
  byId("task-body").focus({ preventScroll: true }); // The arrow keys now move through the run.
  byId("task").scrollIntoView({ behavior: isAnimated() ? "smooth" : "instant" });
  replayFromStart();
}

export function returnToMap() {
  scrollTo(0, 0);
  byId(`cell-${app.place.cell}`).focus();
}

// The arrow keys move the focus within a table.
function moveFocus(event) {
  const move = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] };
  if (!move[event.key] || event.altKey) return;
  event.preventDefault();
  event.stopPropagation();
  const [down, right] = move[event.key];
  const from = event.target.closest("td");
  from.closest("table").rows[from.parentNode.rowIndex + down]
    ?.cells[from.cellIndex + right]?.querySelector("button")?.focus();
}

function drawMapCell(index) {
  const { fault, lines, answer } = catalog.map.cells[index];
  const label = `${capitalize(fault)}: ${lines.map(({ text }) => text).join(", ")}`;
  return el("td", {}, el("button", {
    id: `cell-${index}`, "aria-label": label, title: label, disabled: !answer,
    onclick: () => selectCell(`${index}`), onkeydown: moveFocus,
  }, lines.map(drawEnd)));
}

const drawMapTable = ({ headings, rows, lines }) => el("table", { "data-lines": lines },
  el("tr", {}, headings.map((text) => el("th", { scope: "col" }, text))),
  rows.map(({ labels, cells }) => el("tr", {},
    labels.map((text) => el("th", { scope: "row" }, text)), cells.map(drawMapCell))));

export function drawMap() {
  const { word, text, tables, note } = catalog.map;
  byId("map").hidden = false;
  setChildren(byId("map"),
    el("h2", { id: "map-title" }, `${word}: ${text}`),
    el("p", { class: "soft" }, "Each cell has the usual outcome of one fault, and then the worse " +
      "ones. Select a cell to see why, and to play its run."),
    el("div", { id: "map-tables" }, tables.map(drawMapTable)),
    el("ul", { class: "row" }, Object.entries(END_MEANINGS).map(([end, meaning]) =>
      el("li", {}, drawEnd({ text: end, end }), ` ${meaning}`))),
    el("p", { class: "soft" }, MAP_TERMS), el("p", { class: "soft" }, note));
}

export function markSelectedCell() {
  byId("map").hidden = !app.place.cell; // With an engine, the user can leave for a level.
  for (const cell of byId("map").querySelectorAll("button")) {
    cell.ariaPressed = cell.id === `cell-${app.place.cell}`;
  }
}
