// Converts between the session and the fragment of the URL, which has these parameters:
//   level=NAME, finding=NAME or scenario=YAML; none of them for the embedded run
//   cell=N, which selects the embedded answer in a page with a map
//   ending=NAME, which selects a run of the embedded answer
//   dialect=NAME
//   do=LINES, the run with one action per line, and at=N for the position after N of them
//   version and defaults: the Slotlab that has made the link, and the defaults in force
// Without `do`, `at` and `version`, they are a place. A page from `slotlab show` embeds runs of
// the checker, `catalog.runs`, with the response of the engine (the simulator), so it can show them
// without one. A position in such a run needs no `do`.

import { giveFeedback } from "./actions.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { migrateLink } from "./old_links.js";
import { app, enqueue, findLast, findLevel, listLines, listPath, listSolved, notify, select,
  startSession } from "./state.js";

const findFinding = (name) => catalog.findings.find((each) => each.name === `findings/${name}`);

// Returns the number of a cell that has been checked, as text.
const resolveCell = (cell) => String([cell, catalog.map.example, ...catalog.map.cells.keys()]
  .find((each) => catalog.map.cells[each]?.answer));
// Returns the `name`, the `run` and the response `opened` of the embedded run.
function loadEmbedded({ cell, ending: requested }) {
  const page = cell ? JSON.parse(catalog.map.cells[cell].answer) : catalog;
  const ending = requested ?? page.ending;
  if (!Object.hasOwn(page.runs, ending)) throw { text: `there is no ending '${ending}'` };
  const { run, ...rest } = page.runs[ending];
  return { ...rest, run: { ...run, ending, answer: page.answer, title: page.answer?.title } };
}

// Returns the requested place, or else the embedded run or the first unsolved level.
function resolvePlace(requested) {
  const { finding, scenario, level, cell, ending, ...options } = requested;
  const embedded = { ...(catalog.map && { cell: resolveCell(cell) }), ...(ending && { ending }) };
  if (!hasEngine) return embedded;
  if (finding && !findFinding(finding)) throw { text: `there is no finding '${finding}'` };
  if (level && findLevel(level) < 0) throw { text: `there is no level '${level}'` };
  if (finding || scenario || level) return requested;
  if (catalog.runs || catalog.map) return { ...embedded, ...options };
  const unsolved = catalog.levels.find((_, i) => i > 0 && !listSolved().includes(i));
  return { level: (unsolved ?? catalog.levels[0]).name, ...options };
}

// Returns what the engine needs to open a place: the text of its level or scenario.
function makeSource({ finding, scenario, level, cell, ending, dialect, defaults }) {
  const options = { dialect, defaults };
  if (finding) {
    const { name, text } = findFinding(finding);
    return { name, scenario: scenario ?? text, ...options };
  }
  if (scenario) return { name: "scenario", scenario, ...options };
  if (level) return { level: catalog.levels[findLevel(level)].text, ...options };
  const { name, opened: { info } } = loadEmbedded({ cell, ending });
  const stored = { scenario: info.scenario, defaults: info.defaults };
  return { name, ...stored, dialect: dialect || info.dialect };
}

// These four return a session: its `source`, the checker's `run` or null, and the `response`.
async function executeLines(source, lines, run) {
  return { source, run, response: await callEngine({ op: "open", ...source, lines }) };
}

// The checker has the present defaults, and may find its run in a variant of the scenario, with
// other epochs or node IDs.
async function searchRun({ defaults, ...source }) {
  giveFeedback("", "The checker is searching for a counterexample…");
  const run = await callEngine({ op: "search", ...source });
  return executeLines({ ...source, scenario: run.scenario }, run.lines, run);
}

// A link has the run itself. The checker only adds the causes, if it still finds that run.
async function reopenFinding(place, lines) {
  const found = await searchRun(makeSource({ ...place, scenario: undefined }));
  const isSame = found.run.lines.join("\n") === lines.join("\n")
    && found.source.scenario === place.scenario && found.response.info.defaults === place.defaults;
  return isSame || lines.length === 0 ? found : executeLines(makeSource(place), lines, null);
}

async function fetchSession(place, typedLines, hasPosition) {
  const source = makeSource(place);
  const isOfChecker = typedLines.length === 0 || hasPosition;
  if (place.finding && isOfChecker) return reopenFinding(place, typedLines);
  const isEmbeddedRun = !place.level && !place.finding && !place.scenario && !place.dialect;
  if (!isEmbeddedRun) return executeLines(source, typedLines, null);
  const { run, opened } = loadEmbedded(place);
  const isContinued = hasEngine && typedLines.length > 0 && !run.is_recorded;
  if (isContinued) return executeLines(source, typedLines, run);
  return { source, run, response: opened };
}

function showSession(place, { source, run, response }, at = null) {
  Object.assign(app, { place, run, level: response.info.level });
  app.procedureVerdict = app.passedProcedure = app.crashReplay = null; // of the previous level
  startSession(source, response);
  const isReached = (entry) => listLines(entry).length <= at;
  if (at && !response.stopped) select(listPath().findLast(isReached) ?? app.root);
  notify("session");
}

export const openPlace = ({ do: typedText, at, version, ...requested }) => enqueue(async () => {
  app.isPlaying = false;
  const place = resolvePlace(requested);
  const lines = typedText ? typedText.split("\n") : [];
  showSession(place, await fetchSession(place, lines, Boolean(at)), at);
});

export const findCounterexample = () => enqueue(async () => {
  app.isPlaying = false;
  showSession(app.place, await searchRun(makeSource(app.place)));
});

// Returns all that another version needs to open the shown scenario in the same way.
function describeScenario() {
  const { scenario, dialect, defaults } = app.info;
  return { version: catalog.version, scenario, dialect, defaults };
}

const describeWholeRun = () =>
  ({ ...describeScenario(), do: listLines(findLast()).join("\n"), at: listLines().length });

// Returns the parameters with which openPlace() restores the session as it is shown.
export function makeLink() {
  const { place, run } = app;
  if (app.level?.procedure) return place; // such a level has an editor, and no typed lines
  const lines = listLines();
  const input = lines.length > 0 ? { do: lines.join("\n") } : {};
  const followsRun = run && lines.every((line, i) => line === run.lines[i]);
  if (place.level) {
    const { defaults, ...level } = place;
    if (lines.length === 0) return level;
    return { ...level, version: catalog.version, ...input, defaults: app.info.defaults };
  }
  if (place.finding && followsRun) {
    const position = { do: run.lines.join("\n"), at: lines.length };
    return { finding: place.finding, ...describeScenario(), ...position };
  }
  if (place.finding && lines.length === 0) return { ...place, ...describeScenario(), at: 0 };
  if (place.finding || place.scenario) return { ...place, ...describeScenario(), ...input };
  const isOwnScenario = app.info.scenario === loadEmbedded(place).opened.info.scenario;
  if (!isOwnScenario || (run && place.dialect)) return { ...describeScenario(), ...input };
  if (followsRun) return lines.length < run.lines.length ? { ...place, at: lines.length } : place;
  return { ...place, ...input };
}

// Returns the URL of "Copy link". Nobody else has this file, so a link to its embedded run leads to
// `slotlab learn`, and has the whole run. So does a link to a run of the checker in a level.
export function makeSharedLink() {
  const isFile = location.protocol === "file:";
  if (app.run?.is_recorded) return location.href; // Only this file has that run.
  const needsRun = app.level ? app.source.scenario : isFile && !app.place.finding;
  const link = needsRun ? describeWholeRun() : makeLink();
  const base = isFile || catalog.served ? catalog.url : location.href;
  return new URL(`#${new URLSearchParams(link)}`, base).href;
}

// Uses only the fragment, so the link may come from a server on another port.
export function openLink(url) {
  const link = Object.fromEntries(new URLSearchParams(url.replace(/^[^#]*#?/, "")));
  return openPlace(migrateLink(link));
}
