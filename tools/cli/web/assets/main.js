// Opens what the URL names, and keeps the URL up to date. Its fragment has these parameters:
//
//   level=8, level=sandbox, finding=NAME or scenario=YAML; none of them for the embedded run
//   dialect=NAME
//   do=LINES (the user's input, one action per line), or at=N for N lines of the checker's run
//
// These parameters, without `do` and `at`, are a place. load() turns a place into a source (the
// text of a level or scenario), and has the engine, the simulator, execute the lines. The result of
// each line is an entry. A page from `slotlab show` embeds a run of the checker, `catalog.run`, and
// the engine's response to it, `catalog.opened`, so that it can show that run without an engine.

import { byId, el, loadStored, setChildren, shrinkToFit, store } from "./dom.js";
import { drawLog, resetConsole } from "./console.js";
import { drawCurrent, drawTimeControls } from "./controls.js";
import { drawCrashMap } from "./crashes.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { splitLine } from "./narration.js";
import { layOutStage } from "./stage.js";
import { app, enqueue, getOwnEntry, listLines, listPath, listSolved, saveProgress, select, shows,
  startSession } from "./state.js";
import { drawTask, giveFeedback, scheduleReachabilityCheck } from "./task.js";

function makeLink() {
  const { place, run } = app;
  if (app.level?.procedure) return place; // such a level has an editor, and no typed lines
  const lines = listLines();
  // The link to a finding or to the embedded run implies the run, so a position in it suffices.
  const followsRun = run && !place.scenario && lines.every((line, i) => line === run.lines[i]);
  if (followsRun) return lines.length < run.lines.length ? { ...place, at: lines.length } : place;
  if (lines.length === 0) return place;
  if (!run?.isInVariant) return { ...place, do: lines.join("\n") };
  const { finding, ...rest } = place; // the lines replay only on the variant; see searchRun()
  return { ...rest, do: lines.join("\n"), scenario: run.scenario };
}

function drawProgress() {
  const solved = listSolved(); // Level 0 is the sandbox, which does not count.
  byId("solved-count").textContent = `${solved.length}/${catalog.levels.length - 1}`;
  setChildren(byId("progress"), catalog.levels.map((_, i) => i > 0 && el("i", {
    class: `${solved.includes(i) ? "done" : ""} ${app.place.level === `${i}` ? "current" : ""}`,
  })));
}

// Redraws the page for `app.current`, the result of the latest line. `isArriving` means that the
// events of that line are about to be animated; another call without it follows the animation.
app.onChange = ({ isArriving } = {}) => {
  if (!app.current) return drawTask();
  if (app.level) saveProgress();
  const classes = document.body.classList;
  classes.toggle("no-time", !shows("time"));
  classes.toggle("spacious", !app.root.cluster.nodes.some((node) => node.master));
  classes.toggle("has-procedure", Boolean(app.level?.procedure));
  byId("procedure").hidden = !app.level?.procedure;
  byId("console").hidden = Boolean(app.level?.procedure);
  const hasGoals = app.level?.goals.length > 0;
  byId("open-editor").hidden = hasGoals;
  byId("dialect").hidden = hasGoals && app.level.removable_rules.length === 0;
  drawLog(isArriving ? 0 : Infinity);
  drawTimeControls();
  // A run of the crash map only covers the learner's session, which the link still names.
  if (!app.crashReplay) history.replaceState(null, "", `#${new URLSearchParams(makeLink())}`);
  // The task panel is updated at once after a Redis command. After other lines, it waits for the
  // end of the animation, so that it does not reveal the outcome.
  if (!isArriving || splitLine(app.current.line).node) drawTask();
  if (isArriving) return;
  drawProgress();
  drawCrashMap();
  drawCurrent();
  scheduleReachabilityCheck();
};

const LEVEL_NAMES = catalog.levels.map((_, i) => (i === 0 ? "sandbox" : `${i}`));
const findFinding = (name) => catalog.findings.find((each) => each.name === `findings/${name}`);

// Returns a place that exists: the requested one, the embedded run, or the first unsolved level.
function resolvePlace({ finding, scenario, level, ...options }) {
  if (!hasEngine) return {};
  if (findFinding(finding)) return { finding, ...options };
  if (scenario) return { scenario, ...options };
  if (LEVEL_NAMES.includes(level)) return { level, ...options };
  if (catalog.run) return options;
  const unsolved = LEVEL_NAMES.find((_, i) => i > 0 && !listSolved().includes(i));
  return { level: unsolved ?? "sandbox", ...options };
}

function makeSource({ finding, scenario, level, dialect }) {
  if (finding) return { name: `findings/${finding}`, scenario: findFinding(finding).text, dialect };
  if (scenario) return { name: "scenario", scenario, dialect };
  if (level) return { level: catalog.levels[LEVEL_NAMES.indexOf(level)].text, dialect };
  const embedded = catalog.opened.info;
  return { name: catalog.name, scenario: embedded.scenario, dialect: dialect || embedded.dialect };
}

// Returns the name and label of each dialect in the menu.
function listDialects() {
  const rules = app.level?.removable_rules ?? [];
  if (rules.length === 0) {
    return [...new Set([...catalog.dialects, app.info.dialect])].map((name) => [name, name]);
  }
  const base = app.info.base_dialect; // "BASE-RULE" is that dialect without the rule
  return [[base, "All rules"], ...rules.map((rule) => [`${base}-${rule}`, `No ${rule}`])];
}

// The checker may find its run in a variant of the scenario, with other epochs or node IDs.
async function searchRun(source) {
  giveFeedback("", "The checker is searching for a counterexample…");
  const run = await callEngine({ op: "search", ...source });
  return { ...run, isInVariant: run.scenario !== source.scenario };
}

// Returns the `source`, the checker's `run` if there is one, and the engine's `response` to "open".
async function fetchSession(place, typedLines, searches) {
  const open = async (source, run) => {
    const lines = typedLines?.split("\n") ?? run?.lines ?? [];
    return { source, run, response: await callEngine({ op: "open", ...source, lines }) };
  };
  const source = makeSource(place);
  if (searches || (place.finding && !typedLines)) {
    const run = await searchRun(source);
    return open({ ...source, scenario: run.scenario }, run);
  }
  if (place.level || place.finding || place.scenario || place.dialect) return open(source, null);
  if (hasEngine && typedLines !== undefined) return open(source, catalog.run);
  return { source, run: catalog.run, response: catalog.opened };
}

// Opens the session that the link parameters name. With `searches`, shows the checker's run of it.
async function load({ do: typedLines, at, ...requested }, { searches } = {}) {
  app.isPlaying = false;
  const place = resolvePlace(requested);
  const { source, run, response } = await fetchSession(place, typedLines, searches);
  Object.assign(app, { place, run, level: response.info.level });
  app.procedureVerdict = app.passedProcedure = app.crashReplay = null; // of the previous level
  startSession(source, response);
  if (at) select(listPath().findLast((entry) => listLines(entry).length <= at) ?? app.root);
  drawNewSession();
}

function drawNewSession() {
  setChildren(byId("dialect"), listDialects().map(([value, label]) =>
    el("option", { value, selected: value === app.info.dialect }, label)));
  if (app.level?.procedure) {
    byId("procedure-text").value = loadStored("procedure", app.level.procedure);
  }
  document.title = `${app.info.title} · Slotlab`;
  resetConsole();
  app.onChange();
  if (matchMedia("(min-width: 861px)").matches && app.level) byId("input").focus();
}

export const openPlace = (place) => enqueue(() => load(place));
export const findCounterexample = () => enqueue(() => load(app.place, { searches: true }));
const openLink = () => openPlace(Object.fromEntries(new URLSearchParams(location.hash.slice(1))));

// Replays the user's lines in another dialect, and stops at the first that is not possible there.
byId("dialect").onchange = ({ target: { value: dialect } }) =>
  openPlace({ ...app.place, dialect, do: listLines(getOwnEntry()).join("\n") || undefined });

byId("copy-link").onclick = async ({ target }) => {
  const copy = async () => navigator.clipboard.writeText(location.href);
  target.textContent = await copy().then(() => "Copied", () => "Copy the address bar");
  setTimeout(() => (target.textContent = "Copy link"), 1500);
};

const { dataset: rootData } = document.documentElement;
rootData.theme = loadStored("theme", "");
byId("theme").onclick = () => {
  const prefersDark = matchMedia("(prefers-color-scheme: dark)").matches;
  const isDark = rootData.theme ? rootData.theme === "dark" : prefersDark;
  store("theme", (rootData.theme = isDark ? "light" : "dark"));
};

document.body.classList.toggle("replay-only", !hasEngine);
new ResizeObserver(layOutStage).observe(byId("cluster"), { box: "border-box" });
addEventListener("resize", () => shrinkToFit(byId("task-body")));
addEventListener("hashchange", openLink);
openLink();
