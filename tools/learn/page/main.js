// Starts the page, redraws it when the session (see state.js) changes, and runs its top bar.

import { scheduleReachabilityCheck } from "./actions.js";
import { drawSelectedNode, resetConsole } from "./console.js";
import { animateEntry, drawCurrent, drawTimeControls } from "./controls.js";
import { drawCrashMap } from "./crashes.js";
import { byId, el, loadStored, setChildren, store } from "./dom.js";
import { catalog, hasEngine } from "./engine.js";
import { openHistoryEntry, recordInHistory } from "./history.js";
import { makeSharedLink, visitDialect } from "./links.js";
import { drawLog, logUnrecorded } from "./log.js";
import { drawMap, markSelectedCell } from "./map.js";
import { splitLine } from "./narration.js";
import { drawReport } from "./plot.js";
import { findPassedProcedure, restoreProcedure } from "./procedure.js";
import { layOutStage } from "./stage.js";
import { app, findLevel, listSolved, saveProgress, shows, subscribe } from "./state.js";
import { drawTask, fitTask } from "./task.js";

function drawProgress() {
  const solved = listSolved(); // Level 0 is the sandbox, which does not count.
  byId("solved-count").textContent = `${solved.length}/${catalog.levels.length - 1}`;
  setChildren(byId("progress"), catalog.levels.map((_, i) => i > 0 && el("i", {
    class: `${solved.includes(i) ? "done" : ""} ${findLevel() === i ? "current" : ""}`,
  })));
}

// Redraws the page for `app.current`, the result of the latest line. `isArriving` means that the
// events of that line are about to be animated; another call without it follows the animation.
function drawPage({ isArriving } = {}) {
  if (!app.current) return drawTask();
  app.passedProcedure = app.level?.procedure ? findPassedProcedure() : null;
  if (app.level) saveProgress();
  const classes = document.body.classList;
  classes.toggle("replay-only", !hasEngine || Boolean(app.run?.is_recorded));
  byId("open-sequence").hidden = Boolean(app.run?.is_recorded);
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
  // The task panel is updated at once after a Redis command. After other lines, it waits for the
  // end of the animation, so that it does not reveal the outcome.
  if (!isArriving || splitLine(app.current.line).node) drawTask();
  if (isArriving) return;
  drawProgress();
  drawCrashMap();
  drawCurrent();
  scheduleReachabilityCheck();
  recordInHistory();
}

// Returns the name and label of each dialect in the menu.
function listDialects() {
  const rules = app.level?.removable_rules ?? [];
  if (rules.length === 0) {
    return [...new Set([...catalog.dialects, app.info.dialect])].map((name) => [name, name]);
  }
  const base = app.info.base_dialect; // "BASE-RULE" is that dialect without the rule
  return [[base, "All rules"], ...rules.map(([rule]) => [`${base}-${rule}`, `No ${rule}`])];
}

function drawNewSession() {
  setChildren(byId("dialect"), listDialects().map(([value, label]) =>
    el("option", { value, selected: value === app.info.dialect }, label)));
  if (app.level?.procedure) restoreProcedure();
  document.title = `${app.run?.title ?? app.info.title} · Slotlab`;
  resetConsole();
  markSelectedCell();
  drawReport();
  drawPage();
  if (matchMedia("(min-width: 861px)").matches && app.level) byId("input").focus();
}

subscribe("session", drawNewSession);
subscribe("change", drawPage);
subscribe("advance", animateEntry);
subscribe("playback", drawTimeControls);
subscribe("feedback", drawTask);
subscribe("node", drawSelectedNode);
subscribe("reply", logUnrecorded);

byId("dialect").onchange = ({ target }) => visitDialect(target.value);

byId("copy-link").onclick = async ({ target }) => {
  const copy = async () => navigator.clipboard.writeText(makeSharedLink());
  const isLocal = makeSharedLink().startsWith(catalog.url);
  const copied = isLocal ? "Copied; needs slotlab learn" : "Copied";
  target.textContent = await copy().then(() => copied, () => "Copy the address bar");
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
addEventListener("resize", fitTask);
addEventListener("resize", drawReport);
addEventListener("popstate", openHistoryEntry);
if (catalog.map) drawMap();
openHistoryEntry();
