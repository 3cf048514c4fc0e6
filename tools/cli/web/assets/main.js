// Opens what the URL names, and keeps the URL up to date. Its fragment has these parameters:
//
//   level=8, level=sandbox, finding=NAME or scenario=YAML; none of them for the embedded run
//   dialect=NAME
//   do=LINES (the user's input, one action per line), or at=N for N lines of the checker's run
//
// These parameters, without `do` and `at`, are a place. load() turns a place into a source (the
// text of a level or scenario), and has the engine, Slotlab in WebAssembly, execute the lines. A
// page without an engine can only show the embedded run, `catalog.run`. state.js describes `app`.

import { byId, el, loadStored, setChildren, shrinkToFit, store } from "./dom.js";
import { drawLog, resetConsole } from "./console.js";
import { drawCurrent, drawTimeControls } from "./controls.js";
import { drawCrashMap } from "./crashes.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { splitLine } from "./narration.js";
import { layOutStage } from "./stage.js";
import { adopt, app, enqueue, listLines, listPath, listSolved } from "./state.js";
import { saveProgress, select, shows } from "./state.js";
import { drawTask, giveFeedback, scheduleReachabilityCheck } from "./task.js";

// Returns the user's input lines, even while a run of the crash map is shown in their place.
const listOwnLines = () => listLines(app.replay?.back.current);

function updateLink() {
  const place = { ...app.place };
  const lines = app.level?.procedure ? [] : listLines();
  // A prefix of the checker's run is written as its length, which keeps the link short.
  if (app.run && !place.scenario && lines.every((line, i) => line === app.run.lines[i])) {
    if (lines.length < app.run.lines.length) place.at = lines.length;
  } else if (lines.length > 0) {
    place.do = lines.join("\n");
    if (app.run?.hasOwnScenario) { // the lines replay only on that variant, so the link includes it
      delete place.finding;
      place.scenario = app.run.scenario;
    }
  }
  history.replaceState(null, "", `#${new URLSearchParams(place)}`);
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
  byId("dialect").hidden = hasGoals && app.level.without.length === 0;
  drawLog(isArriving ? 0 : Infinity);
  drawTimeControls();
  if (!app.replay) updateLink();
  // The task panel is updated at once after a Redis command. After other lines, it waits for the
  // end of the animation, so that it does not reveal the outcome.
  if (!isArriving || splitLine(app.current.line).node) drawTask();
  if (isArriving) return;
  drawProgress();
  drawCrashMap();
  drawCurrent();
  scheduleReachabilityCheck();
};

// Returns the `app.source` for the link parameters `place`. If they name nothing that exists,
// selects the embedded run, or else sets `place.level` to the first unsolved level.
function findSource(place) {
  if (hasEngine) {
    const finding = catalog.findings.find(({ name }) => name === `findings/${place.finding}`);
    if (finding) return { name: finding.name, scenario: finding.text };
    if (place.scenario) return { name: "scenario", scenario: place.scenario };
  }
  delete place.finding;
  const numbers = catalog.levels.map((_, i) => (i === 0 ? "sandbox" : `${i}`));
  if (!numbers.includes(place.level)) {
    delete place.level;
    if (catalog.opened) {
      const { scenario, dialect } = catalog.opened.info;
      return { name: catalog.name, scenario, dialect };
    }
    place.level = numbers.find((_, i) => i > 0 && !listSolved().includes(i)) ?? "sandbox";
  }
  return { level: catalog.levels[numbers.indexOf(place.level)].text };
}

// Returns the name and label of each dialect in the menu.
function listDialects() {
  const rules = app.level?.without ?? []; // the protocol rules that the learner may switch off
  if (rules.length === 0) {
    return [...new Set([...catalog.dialects, app.info.dialect])].map((name) => [name, name]);
  }
  // The dialect "NAME-RULE" is the dialect NAME without that rule.
  const base = rules.reduce((name, rule) => name.replace(`-${rule}`, ""), app.info.dialect);
  return [[base, "All rules"], ...rules.map((rule) => [`${base}-${rule}`, `No ${rule}`])];
}

// Opens the session that the link parameters name. With `searches`, shows the checker's run of it.
async function load({ do: typedLines, at, ...place }, { searches } = {}) {
  app.isPlaying = false;
  const source = findSource(place);
  const isEmbedded = !source.level && !place.finding && !place.scenario;
  const changesDialect = place.dialect && hasEngine;
  if (changesDialect) source.dialect = place.dialect;
  let run = isEmbedded && !changesDialect ? catalog.run : null;
  if (searches || (place.finding && !typedLines)) {
    giveFeedback("", "The checker is searching for a counterexample…");
    run = await callEngine({ op: "search", ...source });
    // The checker may find its run in a variant of the scenario, with other epochs or node IDs.
    run.hasOwnScenario = run.scenario !== source.scenario;
    source.scenario = run.scenario;
  }
  let lines = run?.lines ?? [];
  if (hasEngine && typedLines !== undefined) lines = typedLines.split("\n");
  // The page embeds the response for its own run, so that the run can be shown without an engine.
  const response = lines === catalog.run?.lines ? catalog.opened
    : await callEngine({ op: "open", ...source, lines });
  Object.assign(app, { place, run, level: response.info.level, verdict: null });
  app.accepted = app.replay = null;
  adopt(source, response); // builds the history of the session, and selects its end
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
byId("dialect").onchange = ({ target }) =>
  openPlace({ ...app.place, dialect: target.value, do: listOwnLines().join("\n") || undefined });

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
