// The task panel. It shows a level, a run from the level's crash map, or a scenario with the
// checker's result. A make*Panel() function returns the parts of each, and drawTask() places them.
// In a level with a `procedure`, the learner edits a list of steps instead of typing commands.

import { goTo, leaveReplay, replayFromStart, requestHint, runLine } from "./actions.js";
import { drawCheckResult } from "./answer.js";
import { fillConsole } from "./console.js";
import { openGuide } from "./dialogs.js";
import { button, byId, capitalize, el, keepFocus, paragraphs, rich, setChildren, shrinkToFit }
  from "./dom.js";
import { catalog, hasEngine } from "./engine.js";
import { drawFeedback } from "./feedback.js";
import { findCounterexample } from "./links.js";
import { returnToMap } from "./map.js";
import { checkProcedure, listEarlierProcedures, replaceProcedure, requestProcedureHint,
  showEarlierProcedure } from "./procedure.js";
import { app, findLast, findLevel, findUnsolvedLevel, isSolved } from "./state.js";

// Bit i of `goals` or `steps` in `app.current.progress` is set if goal or step i is done.
const hasBit = (bits, i) => ((bits >>> i) & 1) === 1;
const isSandbox = () => app.place.level === "sandbox";
const LAST_LEVEL = catalog.levels.length - 1;
const COURSE_END = "**You have finished the course.** Break a cluster in the **Sandbox**, or " +
  "replay the failures of real servers under **Findings**. In a terminal, `slotlab check --help` " +
  "shows how to ask about your own cluster.";

// Returns the level's steps. The first of its solution that is not done is offered on a button.
function listSteps({ steps, solution }, progress) {
  const lines = steps.map(([, line]) => line);
  const isDone = (i) => hasBit(progress?.steps, i);
  const isOpen = (line) => lines.includes(line) && !isDone(lines.indexOf(line));
  const next = lines.indexOf((solution.length > 0 ? solution : lines).find(isOpen));
  const canContinue = !isSolved() && !progress?.mistake;
  const unanswered = app.current.unanswered.map((line) => line.toUpperCase());
  return steps.map(([text, line], i) => ({ text, line, number: i + 1, isDone: isDone(i),
    isOffered: canContinue && i === next,
    isPending: canContinue && unanswered.includes(line.toUpperCase()) }));
}

const drawGoal = (text, isDone) => el("li", { class: isDone ? "done" : "" },
  el("span", { class: "mark", role: "img", "aria-label": isDone ? "reached" : "open" },
    isDone && "✓"),
  el("span", {}, rich(text)));

function drawStep({ text, line, number, isDone, isOffered }, i) {
  const pendingClass = isOffered ? "current" : "";
  return el("li", { class: isDone ? "done" : pendingClass },
    el("button", { "data-key": `step ${i}`, title: line, onclick: () => fillConsole(line) },
      el("span", { class: "mark" }, number), el("span", {}, text, el("code", {}, line))));
}

// The button sends nothing while the step, or any other line, is under way.
function drawStepButton({ line, number, isPending }) {
  const runStep = () => document.body.dataset.busy === "0" && runLine(line);
  const label = isPending ? `Step ${number} awaits its reply` : `Run step ${number}`;
  const result = button("run-step", label, runStep, "primary");
  result.disabled = isPending;
  return result;
}

const listProcedureActions = ({ procedure, solution }) => [
  button("hint", "Hint", requestProcedureHint, "normal"),
  button("solution", "Solution", () => replaceProcedure(solution.join("\n"))),
  button("restart", "Restart", () => replaceProcedure(procedure)),
];

function listLevelActions(level, offeredStep) {
  const restart = button("restart", "Restart", () => goTo(() => app.root));
  const earlier = level.procedure && listEarlierProcedures().length > 0 &&
    button("earlier-text", "Earlier text", showEarlierProcedure);
  if (isSolved()) {
    const next = catalog.levels[findLevel() + 1] ?? findUnsolvedLevel();
    const [name, label] = next ? [next.name, "Next level →"] : ["sandbox", "Sandbox →"];
    return [el("a", { id: "next-level", class: "button primary", href: `#level=${name}` }, label),
      level.procedure ? button("check", "Check again", checkProcedure) : restart, earlier];
  }
  if (level.procedure) {
    const check = button("check", "Check it", checkProcedure, "primary");
    return [check, listProcedureActions(level), earlier];
  }
  const hasHints = !isSandbox() && !app.current.progress?.mistake;
  return [offeredStep && drawStepButton(offeredStep),
    hasHints && button("hint", "Hint", () => requestHint(1), "normal"),
    hasHints && button("solution", "Solution", () => requestHint(Infinity)),
    restart];
}

function drawLesson(level) {
  const onclick = (event) => {
    event.preventDefault();
    openGuide();
  };
  const guide = el("a", { id: "open-guide", href: "#", onclick }, "After an interrupted reshard");
  return [el("h3", {}, "What you have learned"), paragraphs(level.lesson),
    level.links_guide && el("p", {}, "For a real cluster, follow the guide ", guide, "."),
    !findUnsolvedLevel() && paragraphs(COURSE_END)];
}

function makeLevelPanel(level, progress) {
  const steps = listSteps(level, progress);
  const position = `Level ${findLevel()} of ${LAST_LEVEL}${isSolved() ? " · solved" : ""}`;
  const isRemoved = ([rule]) => app.info.dialect === `${app.info.base_dialect}-${rule}`;
  const intro = level.removable_rules.find(isRemoved)?.[1] ?? level.intro;
  return {
    kicker: isSandbox() ? "Free play" : position,
    title: level.title,
    intro: isSolved() ? drawLesson(level) : paragraphs(intro),
    goals: level.goals.map((text, i) => drawGoal(text, isSolved() || hasBit(progress?.goals, i))),
    steps: steps.map(drawStep),
    actions: listLevelActions(level,
      steps.find((step) => step.isPending) ?? steps.find((step) => step.isOffered)),
  };
}

const makeCrashReplayPanel = ({ title, kind, text }) => ({
  kicker: "Crash map",
  title,
  intro: [el("p", { class: `result ${kind}` }, text),
    el("p", {}, "This is the worst of the runs that Slotlab tried. Others may end better."),
    el("p", {}, "The operator sends the steps, and waits if a node does not reply. Drag the " +
      "slider to move through the run.")],
  actions: [button("leave-replay", "← Back", leaveReplay, "primary"),
    button("skip", "Skip to the end", () => goTo(findLast)),
    button("replay", "Replay", replayFromStart)],
});

// Offers the command that one of the scenario's operators or clients would send next.
const drawNextCommand = ([text, line], i) => el("li", { class: "current" },
  el("button", { "data-key": `command ${i}`, onclick: () => runLine(line) },
    el("span", { class: "mark", "aria-hidden": "true" }, "▸"), el("code", {}, text)));

const makeScenarioPanel = (info, run) => ({
  kicker: `${app.place.finding ? "Finding" : "Scenario"} · ${info.dialect}`,
  title: run?.title ?? info.title,
  intro: [el("p", {}, info.description), run && drawCheckResult(run)],
  steps: hasEngine ? app.current.next_commands.map(drawNextCommand) : [],
  actions: [app.root.next && button("replay", "Replay from the start", replayFromStart, "primary"),
    hasEngine && !run && button("search", "Find a counterexample", findCounterexample, "normal")],
});

function makeCellPanel({ fault, command }) {
  const panel = makeScenarioPanel(app.info, app.run);
  return { ...panel, title: capitalize(fault),
    intro: [panel.intro, command && el("p", {}, el("code", { id: "command" }, command))],
    actions: [button("to-map", "↑ Map", returnToMap, "normal"), panel.actions] };
}

function makePanel() {
  if (app.place.cell) return makeCellPanel(catalog.map.cells[app.place.cell]);
  if (app.crashReplay) return makeCrashReplayPanel(app.crashReplay);
  if (app.level) return makeLevelPanel(app.level, app.current.progress);
  return makeScenarioPanel(app.info, app.run);
}

let drawnActions = "";

export function drawTask() {
  if (!app.current) { // no session is open yet
    if (app.feedback?.kind) byId("title").textContent = "This link cannot be opened";
    return drawFeedback();
  }
  const panel = makePanel();
  byId("task").className = app.level && !app.crashReplay && isSolved() ? "solved" : "";
  keepFocus(() => {
    for (const id of ["kicker", "title", "intro", "goals", "steps"]) {
      setChildren(byId(id), panel[id]); // skips what is false or missing
    }
    // Replacing a button can discard a click on it, so replace the buttons only if they change.
    const signature = `${app.place.level} ${el("div", {}, panel.actions).innerHTML}`;
    if (signature !== drawnActions) setChildren(byId("task-actions"), panel.actions);
    drawnActions = signature;
    drawFeedback();
  });
  fitTask();
}

// A report is too long for that, and scrolls.
export function fitTask() {
  byId("task-body").style.zoom = 1;
  if (!app.run?.answer) shrinkToFit(byId("task-body"));
}
