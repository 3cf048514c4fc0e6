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
import { loadStored, store } from "./dom.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { migrateLink } from "./old_links.js";
import { addBranch, app, enqueue, findLast, findLevel, findUnsolvedLevel, getOwnEntry, listLines,
  listPath, notify, select, startSession } from "./state.js";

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
  return { level: (findUnsolvedLevel() ?? catalog.levels[0]).name, ...options };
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

// These five return a session: its `source`, the checker's `run` or null, and the `response`. It
// may also have the response for a `branch` of the user, and the lines that are `unplayed`.
async function executeLines(source, lines, run) {
  const response = await callEngine({ op: "open", ...source, lines });
  return { source, run, response, unplayed: lines.slice(response.entries.length - 1) };
}

async function addTypedLines(session, lines) {
  if (lines.length === 0) return session;
  const { response: branch, unplayed } = await executeLines(session.source, lines);
  return { ...session, branch, unplayed };
}

// The checker has the present defaults, and may find its run in a variant of the scenario, with
// other epochs or node IDs.
async function searchRun({ defaults, ...source }) {
  giveFeedback("", "The checker is searching for a counterexample…");
  const run = await callEngine({ op: "search", ...source });
  return executeLines({ ...source, scenario: run.scenario }, run.lines, run);
}

// A link has the run itself. The checker only adds its own run and the causes, if it still finds
// them in the same scenario.
async function reopenFinding(place, lines) {
  const found = await searchRun(makeSource({ ...place, scenario: undefined }));
  const isSame =
    found.source.scenario === place.scenario && found.response.info.defaults === place.defaults;
  if (isSame || lines.length === 0) return addTypedLines(found, lines);
  return executeLines(makeSource(place), lines, null);
}

async function fetchSession(place, typedLines, hasPosition) {
  const source = makeSource(place);
  const isOfChecker = typedLines.length === 0 || hasPosition;
  if (place.finding && isOfChecker) return reopenFinding(place, typedLines);
  if (place.level || place.finding || place.scenario) return executeLines(source, typedLines, null);
  const { run, opened } = loadEmbedded(place);
  if (source.dialect !== opened.info.dialect) return executeLines(source, typedLines, null);
  const canContinue = hasEngine && !run.is_recorded;
  return addTypedLines({ source, run, response: opened }, canContinue ? typedLines : []);
}

// A line of the checker, which begins with "take", means nothing to the user.
function describeStop({ stopped, entries }, unplayed) {
  const played = entries.length - 1;
  return `In ${app.info.dialect}, only ${played} of the run's ${played + unplayed.length} steps ` +
    `are possible${stopped.startsWith("take ") ? "" : `. It stops at ${stopped}`}.`;
}

// `attempts` are the responses for further branches.
function showSession(place, { source, run, response, branch, unplayed = [] }, at, attempts = []) {
  Object.assign(app, { place, run, unplayed, level: response.info.level });
  app.procedureVerdict = app.crashReplay = null; // of the previous level
  startSession(source, response);
  [...attempts, branch ?? response].forEach(addBranch);
  const isReached = (entry) => listLines(entry).length <= at;
  if (at) select(listPath().findLast(isReached) ?? app.root);
  if (unplayed.length > 0) {
    app.feedback = { kind: "bad", text: describeStop(branch ?? response, unplayed) };
  }
  notify("session");
}

// A level that is opened without further parameters goes on where the user has left it; see
// history.js.
function resolveLink(link, attempts) {
  const { level, ...others } = resolvePlace(link);
  const saved = level && Object.keys(others).length === 0 && loadStored(`run-${level}`, null);
  return saved || { link, attempts };
}

export const openPlace = (requestedLink, requestedAttempts = []) => enqueue(async () => {
  const { link, attempts } = resolveLink(requestedLink, requestedAttempts);
  const { do: typedText, at, version, ...requested } = link;
  app.isPlaying = false;
  const place = resolvePlace(requested);
  const lines = typedText ? typedText.split("\n") : [];
  const session = await fetchSession(place, lines, Boolean(at));
  const open = async (each) => (await executeLines(session.source, each)).response;
  showSession(place, session, at, await Promise.all(attempts.map(open)));
});

export function visitPlace(place) {
  history.pushState(null, "");
  return openPlace(place);
}

export const findCounterexample = () => enqueue(async () => {
  app.isPlaying = false;
  const session = await searchRun(makeSource(app.place));
  history.pushState(null, "");
  showSession(app.place, session);
});

// Returns the parameters for the user's run, including what has been undone, and for the position.
function describeOwnRun(current = getOwnEntry()) {
  const last = findLast(current);
  const lines = [...listLines(last), ...(last === app.runEnd ? app.unplayed : [])];
  if (lines.length === 0) return {};
  return { do: lines.join("\n"), ...(last !== current && { at: `${listLines(current).length}` }) };
}

// The checker finds a finding again, and each rule of a level needs an attack of its own.
// Otherwise, the run is repeated as far as it is possible.
export function visitDialect(dialect) {
  const { finding, level } = app.place;
  if (finding && app.run) return visitPlace({ finding, dialect });
  if (app.level?.removable_rules.length > 0) return visitPlace({ level, dialect });
  return visitPlace({ ...app.place, dialect, ...describeOwnRun() });
}

// Returns all that another version needs to open the shown scenario in the same way.
function describeScenario() {
  const { scenario, dialect, defaults } = app.info;
  return { version: catalog.version, scenario, dialect, defaults };
}

const describeWholeRun = () =>
  ({ ...describeScenario(), ...describeOwnRun(app.current), at: listLines().length });

// Returns the parameters with which openPlace() restores the session as it is shown.
export function makeLink() {
  const { place, run } = app;
  if (app.level?.procedure) return place; // such a level has an editor, and no typed lines
  const input = describeOwnRun();
  if (place.level) {
    const { defaults, ...level } = place;
    if (!input.do) return level;
    return { ...level, version: catalog.version, ...input, defaults: app.info.defaults };
  }
  if (place.finding && (run || !input.do)) return { finding: place.finding, ...describeWholeRun() };
  if (place.finding || place.scenario) return { ...place, ...describeScenario(), ...input };
  const isOwnScenario = app.info.scenario === loadEmbedded(place).opened.info.scenario;
  if (!isOwnScenario || (run && place.dialect)) return { ...describeScenario(), ...input };
  const { do: lines, ...position } = input;
  return { ...place, ...(run && findLast() === app.runEnd ? position : input) };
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
export const parseLink = (url) =>
  migrateLink(Object.fromEntries(new URLSearchParams(url.replace(/^[^#]*#?/, ""))));
