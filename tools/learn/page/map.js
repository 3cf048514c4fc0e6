// The map of `crash-points --open`. `catalog.map` is the result of cell_map_to_json() in
// tools/cli/commands/report/cell_table.h. Selecting a cell opens its page of `check --open` below.

import { replayFromStart } from "./actions.js";
import { byId, capitalize, el, setChildren } from "./dom.js";
import { catalog } from "./engine.js";
import { visitPlace } from "./links.js";
import { app } from "./state.js";

const END_MEANINGS = {
  done: "the procedure has done its work",
  unfinished: "all keys are served, but work or a defect remains",
  outage: "some commands fail until someone acts",
  "data loss": "a key or an acknowledged write is gone",
  "no owner": "no running master claims a slot; the bar counts it as an outage or data loss",
};

const MAP_TERMS = "A node that crashes stays down, and one that restarts comes back after its " +
  "crash. A master fails over when its replica gets CLUSTER FAILOVER. The timed runs have " +
  "ordinary latencies. “Rarely” marks what only the search has found, so it is not in the bar.";

const NEEDS_TERMS = "What such an outcome needs follows the colon. “A race” is only an unlucky " +
  "instant, “lost packets” means that a crashed node’s last packets are lost with its host, and " +
  "“15 s late” means that a message, a node or the operator must be at least that late.";

const describeCellLine = ({ text, needs }) => (needs ? `${text}: ${needs}` : text);

const drawCellLine = ({ text, end, runs, needs }) =>
  el("span", { class: `end ${runs === 0 ? "rare" : ""}`, "data-end": end },
    text.replace(" %", "\u00a0%"), needs && [": ", el("span", { class: "needs" }, needs)]);

const drawOutcomeBar = (outcomes) => el("span", { class: "shares" },
  outcomes.map(({ end, runs }) => el("i", { "data-end": end, style: `flex-grow: ${runs}` })));

async function selectCell(cell) {
  await visitPlace({ cell });
  byId("task-body").focus({ preventScroll: true }); // The arrow keys now move through the run.
  byId("task").scrollIntoView();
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
  const { fault, outcomes, lines, answer } = catalog.map.cells[index];
  const counts = outcomes.map(({ end, runs }) => `${runs} ${end}`).join(", ");
  const label = `${capitalize(fault)}: ${lines.map(describeCellLine).join(", ")}` +
    (counts && `. Timed runs: ${counts}`);
  return el("button", {
    id: `cell-${index}`, "aria-label": label, title: label, disabled: !answer,
    onclick: () => selectCell(`${index}`), onkeydown: moveFocus,
  }, outcomes.length > 0 && drawOutcomeBar(outcomes), lines.map(drawCellLine));
}

// The terminal is too narrow for a table with all faults, so each node has one, with the same rows.
// This joins them. In a result, `corner` has the headings of the labels, and `rows` maps the first
// label of each row to all of them. Each of `groups` is an original table, whose `cells` map that
// label to the indices of the cells.
function joinMapTables(tables) {
  const joined = [];
  for (const { headings, rows } of tables) {
    const corner = headings.slice(0, rows[0].labels.length);
    const isNew = !joined.at(-1)?.rows.has(rows[0].labels[0]);
    if (isNew) joined.push({ corner, rows: new Map(), groups: [] });
    const table = joined.at(-1);
    for (const { labels } of rows) {
      if (!table.rows.has(labels[0])) table.rows.set(labels[0], labels);
    }
    table.groups.push({
      title: isNew ? null : corner[0],
      faults: headings.slice(corner.length),
      cells: new Map(rows.map(({ labels, cells }) => [labels[0], cells])),
    });
  }
  return joined;
}

const drawMapLabels = ([label, detail]) => [label, detail && el("small", {}, detail)];

// The faults of a group with a title are in a second row, below that title.
function drawMapHead({ corner, groups }) {
  const titled = groups.filter(({ title }) => title);
  const rowspan = titled.length > 0 ? 2 : 1;
  const drawFaults = ({ title, faults }) =>
    faults.map((fault) => el("th", { scope: "col", rowspan: title ? 1 : rowspan }, fault));
  const drawTitle = ({ title, faults }) =>
    el("th", { scope: "colgroup", colspan: faults.length }, title);
  return el("thead", {},
    el("tr", {}, el("th", { scope: "col", class: "corner", rowspan }, drawMapLabels(corner)),
      groups.map((group) => (group.title ? drawTitle(group) : drawFaults(group)))),
    titled.length > 0 && el("tr", {}, titled.map(drawFaults)));
}

// A narrow screen has no room for the head, and shows `data-title` and `data-fault` instead.
function drawMapRow(labels, groups) {
  const drawGroup = ({ title, faults, cells }) => faults.map((fault, column) => {
    const index = cells.get(labels[0])?.[column];
    return el("td", { "data-title": title && (column === 0 ? title : ""), "data-fault": fault },
      index !== undefined && drawMapCell(index));
  });
  return el("tr", {}, el("th", { scope: "row" }, drawMapLabels(labels)), groups.map(drawGroup));
}

function drawMapTable(table) {
  const groups = table.groups.filter(({ faults }) => faults.length > 0);
  const columns = groups.flatMap(({ faults }) => faults).length;
  return el("table", { style: `--columns: ${columns}` },
    el("colgroup"), groups.map(({ faults }) => el("colgroup", { span: faults.length })),
    drawMapHead(table),
    el("tbody", {}, [...table.rows.values()].map((labels) => drawMapRow(labels, groups))));
}

export function drawMap() {
  const { word, text, tables, cells, note } = catalog.map;
  const hasBars = cells.some(({ outcomes }) => outcomes.length > 0);
  const hasNeeds = cells.some(({ lines }) => lines.some(({ needs }) => needs));
  byId("map").hidden = false;
  setChildren(byId("map"),
    el("h2", { id: "map-title" }, `${word}: ${text}`),
    el("p", { class: "soft" }, hasBars && "A bar divides the timed runs of one fault by their " +
      "outcome. Below it are the usual outcome and the worse ones. ",
      "Select a cell to see why, and to play its run."),
    el("div", { id: "map-tables" }, joinMapTables(tables).map(drawMapTable),
      el("ul", {}, Object.entries(END_MEANINGS).map(([end, meaning]) =>
        el("li", { "data-end": end }, drawCellLine({ text: end, end }), `: ${meaning}`)))),
    el("p", { class: "soft" }, MAP_TERMS, hasNeeds && ` ${NEEDS_TERMS}`),
    el("p", { class: "soft" }, note));
}

export function markSelectedCell() {
  byId("map").hidden = !app.place.cell; // With an engine, the user can leave for a level.
  for (const cell of byId("map").querySelectorAll("button")) {
    cell.ariaPressed = cell.id === `cell-${app.place.cell}`;
  }
}
