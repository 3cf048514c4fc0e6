// Converts between the session and the fragment of the URL, which has these parameters:
//   level=8, level=sandbox, finding=NAME or scenario=YAML; none of them for the embedded run
//   cell=N, which selects the embedded run in a page with a map
//   dialect=NAME
//   do=LINES (the user's input, one action per line), or at=N for N lines of the checker's run
// Without `do` and `at`, they are a place. A page from `slotlab show` embeds a run of the checker,
// `catalog.run`, with the response of the engine (the simulator), so it can show it without one.

import { giveFeedback } from "./actions.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { app, enqueue, findLast, listLines, listPath, listSolved, notify, select,
  startSession } from "./state.js";

const LEVEL_NAMES = catalog.levels.map((_, i) => (i === 0 ? "sandbox" : `${i}`));
const findFinding = (name) => catalog.findings.find((each) => each.name === `findings/${name}`);

// Returns the number of a cell that has been checked, as text.
const resolveCell = (cell) => String([cell, catalog.map.example, ...catalog.map.cells.keys()]
  .find((each) => catalog.map.cells[each]?.answer));
// Returns the `name`, the `run` and the response `opened` of the embedded run.
const loadEmbedded = (cell) => (cell ? JSON.parse(catalog.map.cells[cell].answer) : catalog);

// Returns a place that exists: the requested one, the embedded run, or the first unsolved level.
function resolvePlace({ finding, scenario, level, cell, ...options }) {
  const embedded = catalog.map ? { cell: resolveCell(cell) } : {};
  if (!hasEngine) return embedded;
  if (findFinding(finding)) return { finding, ...options };
  if (scenario) return { scenario, ...options };
  if (LEVEL_NAMES.includes(level)) return { level, ...options };
  if (catalog.run || catalog.map) return { ...embedded, ...options };
  const unsolved = LEVEL_NAMES.find((_, i) => i > 0 && !listSolved().includes(i));
  return { level: unsolved ?? "sandbox", ...options };
}

// Returns what the engine needs to open a place: the text of its level or scenario.
function makeSource({ finding, scenario, level, cell, dialect }) {
  if (finding) return { name: `findings/${finding}`, scenario: findFinding(finding).text, dialect };
  if (scenario) return { name: "scenario", scenario, dialect };
  if (level) return { level: catalog.levels[LEVEL_NAMES.indexOf(level)].text, dialect };
  const { name, opened: { info } } = loadEmbedded(cell);
  return { name, scenario: info.scenario, dialect: dialect || info.dialect };
}

// These three return a session: its `source`, the checker's `run` or null, and the `response`.
async function executeLines(source, lines, run) {
  return { source, run, response: await callEngine({ op: "open", ...source, lines }) };
}

// The checker may find its run in a variant of the scenario, with other epochs or node IDs.
async function searchRun(source) {
  giveFeedback("", "The checker is searching for a counterexample…");
  const run = await callEngine({ op: "search", ...source });
  const isInVariant = run.scenario !== source.scenario;
  return executeLines({ ...source, scenario: run.scenario }, run.lines, { ...run, isInVariant });
}

async function fetchSession(place, typedLines) {
  const source = makeSource(place);
  if (place.finding && typedLines.length === 0) return searchRun(source);
  const isEmbeddedRun = !place.level && !place.finding && !place.scenario && !place.dialect;
  if (!isEmbeddedRun) return executeLines(source, typedLines, null);
  const { run, opened } = loadEmbedded(place.cell);
  if (hasEngine && typedLines.length > 0) return executeLines(source, typedLines, run);
  return { source, run, response: opened };
}

function showSession(place, { source, run, response }, at = null) {
  Object.assign(app, { place, run, level: response.info.level });
  app.procedureVerdict = app.passedProcedure = app.crashReplay = null; // of the previous level
  startSession(source, response);
  if (at) select(listPath().findLast((entry) => listLines(entry).length <= at) ?? app.root);
  notify("session");
}

export const openPlace = ({ do: typedText, at, ...requested }) => enqueue(async () => {
  app.isPlaying = false;
  const place = resolvePlace(requested);
  showSession(place, await fetchSession(place, typedText ? typedText.split("\n") : []), at);
});

export const findCounterexample = () => enqueue(async () => {
  app.isPlaying = false;
  showSession(app.place, await searchRun(makeSource(app.place)));
});

// Returns the parameters with which openPlace() restores the session as it is shown.
export function makeLink() {
  const { place, run } = app;
  if (app.level?.procedure) return place; // such a level has an editor, and no typed lines
  const lines = listLines();
  // The link to a finding or to the embedded run implies the run, so a position in it suffices.
  const followsRun = run && !place.scenario && lines.every((line, i) => line === run.lines[i]);
  if (followsRun) return lines.length < run.lines.length ? { ...place, at: lines.length } : place;
  if (lines.length === 0) return place.finding ? { ...place, at: 0 } : place;
  const { finding, ...options } = place;
  const input = { do: lines.join("\n") };
  // The lines need the epochs and node IDs of a variant, so the link carries its text.
  if (run?.isInVariant) return { ...options, ...input, scenario: run.scenario };
  return { ...place, ...input };
}

// Returns the URL of "Copy link". Nobody else has this file, so a link from a file leads to
// `slotlab learn`, and has the whole run. So does a link to a run of the checker in a level.
export function makeSharedLink() {
  const { scenario, dialect = "" } = app.source;
  const isFile = location.protocol === "file:";
  const needsRun = app.level ? scenario : isFile && !app.place.finding;
  const link = needsRun
    ? { scenario, dialect, do: listLines(findLast()).join("\n"), at: listLines().length }
    : makeLink();
  const base = isFile || catalog.served ? catalog.url : location.href;
  return new URL(`#${new URLSearchParams(link)}`, base).href;
}

// Uses only the fragment, so the link may come from a server on another port.
export const openLink = (url) =>
  openPlace(Object.fromEntries(new URLSearchParams(url.replace(/^[^#]*#?/, ""))));
