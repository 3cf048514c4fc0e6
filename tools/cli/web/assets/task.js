// The task panel: a level's text, goals, steps and hints, or the checker's result for a scenario.
// In most levels the learner types commands. In a level with a `procedure`, the learner edits a
// list of steps for the checker instead. An entry, such as `app.current`, is the state after one
// console line. `app.crashReplay` is set while a run from the level's table of crashes is shown.

import { byId, el, keepFocus, paragraphs, rich, setChildren, shrinkToFit } from "./dom.js";
import { fillConsole } from "./console.js";
import { goTo, play, runLine } from "./controls.js";
import { leaveReplay } from "./crashes.js";
import { catalog, hasEngine } from "./engine.js";
import { findCounterexample } from "./main.js";
import { checkProcedure, requestProcedureHint } from "./procedure.js";
import { app, askAboutSession, enqueue, findLast, isSolved, listPath } from "./state.js";

// Bit i of an entry's `progress.goals` or `progress.steps` is set if goal or step i is done.
const hasBit = (bits, i) => ((bits >>> i) & 1) === 1;
const button = (id, label, onclick, style = "quiet") => // or "normal" or "primary"
  el("button", { id, class: style, "data-key": id, onclick }, label);
export const toSentence = (text) => `${text[0].toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;

// Shows a message until another entry is selected. `kind` is "" (neutral), "bad", or "stuck" (bad,
// with an undo button). It can suggest console `lines`, or offer a button that calls `apply`.
export function giveFeedback(kind, text, { lines, apply } = {}) {
  app.feedback = { kind, text, lines, apply };
  drawTask();
}

// Shows the result of a hint search, with at most `count` lines of the solution.
function giveHint({ result, lines }, count) {
  if (result === "unknown") {
    giveFeedback("", "The search ran out of its budget. " +
      "It cannot tell whether the goal is reachable.");
  } else if (result === "unreachable") {
    giveFeedback("stuck", "The goal can no longer be reached with this level's commands.");
  } else {
    const text = count === 1 ? "Try this next:" : "One solution from here:";
    giveFeedback("", text, { lines: lines.slice(0, count) });
  }
}

// Whether the level asks to remove a rule of the protocol, and the learner has not done so.
const mustRemoveRule = () =>
  app.level.removable_rules.length > 0 && app.info.dialect === app.info.base_dialect;

const requestHint = (count) => enqueue(async () => {
  if (mustRemoveRule()) return giveFeedback("", "First remove a rule, in the menu at the top.");
  giveFeedback("", "Searching…");
  giveHint(await askAboutSession({ op: "hint" }), count);
});

let reachabilityTimer = 0;

// After a pause in the input, runs a quick hint search and warns if the goal is unreachable.
export function scheduleReachabilityCheck() {
  clearTimeout(reachabilityTimer);
  const entry = app.current;
  const progress = entry.progress;
  if (!entry.parent || !progress || progress.solved || progress.mistake) return;
  if (app.level.goals.length === 0 || app.level.procedure || mustRemoveRule()) return;
  reachabilityTimer = setTimeout(async () => {
    const hint = await askAboutSession({ op: "hint", quick: true }).catch(() => ({}));
    if (entry === app.current && !app.feedback && hint.result === "unreachable") giveHint(hint);
  }, 800);
}

let drawnFeedback = null;

function chooseFeedback() {
  const mistake = app.current.progress?.mistake;
  if (mistake) return { kind: "stuck", text: `**The goal can no longer be reached.** ${mistake}` };
  if (app.feedback) return app.feedback;
  // The verdict of the last check stays while the learner steps through its counterexample.
  return app.procedureVerdict && !app.crashReplay ? app.procedureVerdict : {};
}

function drawFeedback(feedback) {
  if (JSON.stringify(feedback) === drawnFeedback) return; // a screen reader would repeat it
  drawnFeedback = JSON.stringify(feedback);
  const { kind, text, lines, apply } = feedback;
  const findLastGood = () =>
    listPath().findLast((entry) => entry !== app.current && !entry.progress.mistake);
  byId("feedback").className = kind ? "bad" : "";
  setChildren(byId("feedback"),
    text && el("p", {}, rich(text)),
    lines && el("div", { class: "row" }, lines.map((line) =>
      el("button", { class: "line", onclick: () => fillConsole(line) }, line))),
    lines?.length > 1 && button("run-solution", "Run it", () => lines.forEach(runLine), "normal"),
    apply && button("apply-hint", "Do it", apply, "normal"),
    kind === "stuck" && button("undo-mistake", "↶ Undo that", () => goTo(findLastGood), "primary"));
}

// Returns the index of the step that the default button runs, or -1. A level offers only the steps
// of its solution, in that order.
function findOfferedStep({ steps, solution }, done) {
  const lines = steps.map(([, line]) => line);
  const order = (solution.length > 0 ? solution : lines).map((line) => lines.indexOf(line));
  return order.find((i) => i >= 0 && !hasBit(done, i)) ?? -1;
}

const drawGoal = (text, isDone) => el("li", { class: isDone ? "done" : "" },
  el("span", { class: "mark", role: "img", "aria-label": isDone ? "reached" : "open" },
    isDone && "✓"),
  el("span", {}, rich(text)));

function drawStep([text, line], i, doneSteps, offeredStep) {
  const pendingClass = i === offeredStep ? "current" : "";
  return el("li", { class: hasBit(doneSteps, i) ? "done" : pendingClass },
    el("button", { "data-key": `step ${i}`, title: line, onclick: () => fillConsole(line) },
      el("span", { class: "mark" }, i + 1), el("span", {}, text, el("code", {}, line))));
}

// drawLevel(), drawCrashReplay() and drawScenario() fill the task panel and return its buttons.
function drawLevel() {
  const { level } = app;
  const { goals: doneGoals = 0, steps: doneSteps = 0, mistake } = app.current.progress ?? {};
  const number = Number(app.place.level); // NaN for the sandbox
  const solved = isSolved();
  const last = catalog.levels.length - 1;
  byId("kicker").textContent =
    number ? `Level ${number} of ${last}${solved ? " · solved" : ""}` : "Free play";
  byId("title").textContent = level.title;
  setChildren(byId("intro"), solved && el("h3", {}, "What you have learned"),
    paragraphs(solved ? level.lesson : level.intro));
  setChildren(byId("goals"), level.goals.map((text, i) =>
    drawGoal(text, solved || hasBit(doneGoals, i))));
  const next = solved || mistake ? -1 : findOfferedStep(level, doneSteps);
  setChildren(byId("steps"), level.steps.map((step, i) => drawStep(step, i, doneSteps, next)));
  const restart = button("restart", "Restart", () => goTo(() => app.root));
  if (solved) {
    const [href, label] = number < last ? [number + 1, "Next level →"] : ["sandbox", "Sandbox →"];
    return [el("a", { id: "next-level", class: "button primary", href: `#level=${href}` }, label),
      level.procedure ? button("check", "Check again", checkProcedure) : restart];
  }
  if (level.procedure) {
    const reveal = () => (byId("procedure-text").value = level.solution.join("\n"));
    return [button("check", "Check it", checkProcedure, "primary"),
      button("hint", "Hint", requestProcedureHint, "normal"),
      button("solution", "Solution", reveal)];
  }
  const [, nextLine] = level.steps[next] ?? [];
  const runNext = () => runLine(nextLine);
  return [
    next >= 0 && button("run-step", `Run step ${next + 1}`, runNext, "primary"),
    number > 0 && !mistake && [button("hint", "Hint", () => requestHint(1), "normal"),
      button("solution", "Solution", () => requestHint(Infinity))],
    restart,
  ];
}

const replayFromStart = () => goTo(() => app.root).then(play);

function drawCrashReplay() {
  const { title, kind, text } = app.crashReplay;
  byId("kicker").textContent = "Crash map";
  byId("title").textContent = title;
  setChildren(byId("intro"),
    el("p", { class: `result ${kind}` }, text),
    el("p", {}, "This is the worst of the runs that Slotlab tried. Others may end better."),
    el("p", {}, "The operator sends the steps, and waits if a node does not reply. Drag the " +
      "slider to move through the run."));
  setChildren(byId("goals"));
  setChildren(byId("steps"));
  return [button("leave-replay", "← Back", leaveReplay, "primary"),
    button("skip", "Skip to the end", () => goTo(findLast)),
    button("replay", "Replay", replayFromStart)];
}

function drawScenario() {
  const { info, run } = app;
  const section = (title, text) => text && [el("h3", {}, title), el("p", {}, toSentence(text))];
  byId("kicker").textContent = `${app.place.finding ? "Finding" : "Scenario"} · ${info.dialect}`;
  byId("title").textContent = info.title;
  setChildren(byId("intro"),
    el("p", {}, info.description),
    run && [
      run.violation
        ? el("p", { class: `result ${run.severity === "permanent" ? "bad" : "warn"}` },
          `FAIL: ${run.violation} (${run.severity || "violated"})`)
        : section("Result", run.origin), // the check's answer, and which run is shown instead
      section("Cause", run.cause),
      run.assumptions && el("details", {}, el("summary", {}, "Assumptions"), run.assumptions),
    ]);
  setChildren(byId("goals"));
  // Offer the command that each of the scenario's operators and clients would send next.
  setChildren(byId("steps"), hasEngine && app.current.next_commands.map(([text, line], i) =>
    el("li", { class: "current" },
      el("button", { "data-key": `command ${i}`, onclick: () => runLine(line) },
        el("span", { class: "mark", "aria-hidden": "true" }, "▸"), el("code", {}, text)))));
  return [
    app.root.next && button("replay", "Replay from the start", replayFromStart, "primary"),
    hasEngine && !run && button("search", "Find a counterexample", findCounterexample, "normal"),
  ];
}

let drawnActions = "";

export function drawTask() {
  if (!app.current) return (byId("feedback").textContent = app.feedback?.text ?? "");
  keepFocus(() => {
    byId("task").className = app.level && !app.crashReplay && isSolved() ? "solved" : "";
    const drawSession = app.level ? drawLevel : drawScenario;
    const actions = el("div", {}, app.crashReplay ? drawCrashReplay() : drawSession());
    // Replacing a button can discard a click on it, so replace the buttons only if they change.
    const signature = `${app.place.level} ${actions.innerHTML}`;
    if (signature !== drawnActions) setChildren(byId("task-actions"), [...actions.children]);
    drawnActions = signature;
    drawFeedback(chooseFeedback());
  });
  shrinkToFit(byId("task-body"));
}
