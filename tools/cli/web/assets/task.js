// The task panel: a level's text, goals, steps and hints, or the checker's result for a scenario.

import { byId, el, keepFocus, paragraphs, rich, setChildren, store } from "./dom.js";
import { fillConsole } from "./console.js";
import { goTo, play, runLine } from "./controls.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { findCounterexample } from "./main.js";
import { adopt, app, askAboutSession, enqueue, isSolved, listPath, select } from "./state.js";

const hasBit = (bits, i) => ((bits >>> i) & 1) === 1;
const action = (id, label, onclick, kind = "quiet") =>
  el("button", { id, class: kind, "data-key": id, onclick }, label);
const toSentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;

export function giveFeedback(kind, text, lines) {
  app.feedback = { kind, text, lines };
  drawTask();
}

function describeHint({ result, lines }, count) {
  if (result === "unknown") {
    return ["", "The search ran out of its budget. It cannot tell whether the goal is reachable."];
  }
  if (result === "unreachable") {
    return ["stuck", "The goal can no longer be reached with this level's commands."];
  }
  return ["", count === 1 ? "Try this next:" : "One solution from here:", lines.slice(0, count)];
}

const requestHint = (count) => enqueue(async () => {
  giveFeedback("", "Searching…");
  giveFeedback(...describeHint(await askAboutSession({ op: "hint" }), count));
});

let reachabilityTimer = 0;

// Tells the learner about a dead end without being asked.
export function scheduleReachabilityCheck() {
  clearTimeout(reachabilityTimer);
  const entry = app.current;
  const progress = entry.progress;
  if (!entry.parent || !progress || progress.solved || progress.mistake) return;
  if (app.level.goals.length === 0 || app.level.procedure) return;
  reachabilityTimer = setTimeout(async () => {
    const hint = await askAboutSession({ op: "hint", quick: true }).catch(() => ({}));
    if (entry !== app.current || app.feedback || hint.result !== "unreachable") return;
    giveFeedback(...describeHint(hint));
  }, 800);
}

const checkProcedure = () => enqueue(async () => {
  app.isPlaying = false;
  giveFeedback("", "Checking every timing…");
  const level = catalog.levels[app.place.level].text;
  const text = byId("procedure-text").value;
  store("procedure", text);
  const result = await callEngine({ op: "procedure", level, text });
  const source = result.scenario ? { scenario: result.scenario, name: "procedure" } : { level };
  adopt(source, await callEngine({ op: "open", ...source, lines: result.lines }));
  select(app.root);
  app.isProven = result.status === "passed";
  app.verdict = {
    passed: { kind: "", text: `No counterexample in any of ${result.states} states.` },
    failed: { kind: "bad", text: `**Not safe.** ${toSentence(result.reason || "-")}` },
    inconclusive: { kind: "", text: `**No verdict.** ${toSentence(result.reason || "-")}` },
  }[result.status];
  app.onChange();
  if (result.lines.length > 0) play();
});

function drawFeedback() {
  const mistake = app.current.progress?.mistake;
  const { kind, text, lines } =
    mistake ? { kind: "stuck", text: `**The goal can no longer be reached.** ${mistake}` }
      : (app.feedback ?? app.verdict ?? {});
  const findLastGood = () =>
    listPath().findLast((entry) => entry !== app.current && !entry.progress.mistake);
  byId("feedback").className = kind ? "bad" : "";
  setChildren(byId("feedback"),
    text && el("p", {}, rich(text)),
    lines && el("div", { class: "row" }, lines.map((line) =>
      el("button", { class: "line", onclick: () => fillConsole(line) }, line))),
    lines?.length > 1 && action("run-solution", "Run it", () => lines.forEach(runLine), ""),
    kind === "stuck" && action("undo-mistake", "↶ Undo that", () => goTo(findLastGood), ""));
}

function drawLevel() {
  const { level } = app;
  const { goals = 0, steps = 0, mistake } = app.current.progress ?? {};
  const number = Number(app.place.level);
  const solved = isSolved();
  const last = catalog.levels.length - 1;
  byId("kicker").textContent =
    number ? `Level ${number} of ${last}${solved ? " · solved" : ""}` : "Free play";
  byId("title").textContent = level.title;
  setChildren(byId("intro"), paragraphs(solved ? level.lesson : level.intro));
  setChildren(byId("goals"), level.goals.map((text, i) => {
    const isDone = solved || hasBit(goals, i);
    return el("li", { class: isDone ? "done" : "" },
      el("span", { class: "mark", role: "img", "aria-label": isDone ? "reached" : "open" },
        isDone && "✓"),
      el("span", {}, rich(text)));
  }));
  const next = level.steps.findIndex((_, i) => !hasBit(steps, i));
  setChildren(byId("steps"), level.steps.map(([text, line], i) =>
    el("li", { class: hasBit(steps, i) ? "done" : i === next ? "current" : "" },
      el("button", { "data-key": `step ${i}`, title: line, onclick: () => fillConsole(line) },
        el("span", { class: "mark" }, i + 1), el("span", {}, text, el("code", {}, line))))));
  const restart = action("restart", "Restart", () => goTo(() => app.root));
  if (solved) {
    const [href, label] = number < last ? [number + 1, "Next level →"] : ["sandbox", "Sandbox →"];
    return [el("a", { id: "next-level", class: "button primary", href: `#level=${href}` }, label),
      level.procedure ? action("check", "Check again", checkProcedure) : restart];
  }
  if (level.procedure) {
    const reveal = () => (byId("procedure-text").value = level.solution.join("\n"));
    const hint = () => giveFeedback("", "Watch the counterexample. What must be true before the " +
      "step that goes wrong, and which node must know it? Wait for that first.");
    return [action("check", "Check it", checkProcedure, "primary"), action("hint", "Hint", hint),
      action("solution", "Solution", reveal)];
  }
  const runNext = () => runLine(level.steps[next][1]);
  return [
    next >= 0 && action("run-step", `Run step ${next + 1}`, runNext, "primary"),
    number > 0 && !mistake && [action("hint", "Hint", () => requestHint(1)),
      action("solution", "Solution", () => requestHint(Infinity))],
    restart,
  ];
}

function drawScenario() {
  const { info, run } = app;
  const section = (title, text) => text && [el("h3", {}, title), el("p", {}, toSentence(text))];
  byId("kicker").textContent = `${app.place.finding ? "Finding" : "Scenario"} · ${info.dialect}`;
  byId("title").textContent = info.title;
  setChildren(byId("intro"),
    el("p", {}, info.description),
    run && [
      section("Result", run.violation ? `${run.violation} (${run.severity || "violated"})`
        : run.origin),
      section("Cause", run.cause),
      run.assumptions && el("details", {}, el("summary", {}, "Assumptions"), run.assumptions),
    ]);
  setChildren(byId("goals"));
  setChildren(byId("steps"), hasEngine && app.current.commands.map(([text, line], i) =>
    el("li", { class: "current" },
      el("button", { "data-key": `command ${i}`, onclick: () => runLine(line) },
        el("span", { class: "mark", "aria-hidden": "true" }, "▸"), el("code", {}, text)))));
  const replay = () => goTo(() => app.root).then(play);
  return [
    app.root.next && action("replay", "Replay from the start", replay, "primary"),
    hasEngine && !run && action("search", "Find a counterexample", findCounterexample, ""),
  ];
}

let drawnActions = "";

export function drawTask() {
  if (!app.current) return (byId("feedback").textContent = app.feedback?.text ?? "");
  keepFocus(() => {
    byId("task").className = app.level && isSolved() ? "solved" : "";
    // Replacing a button during playback would swallow a click on it.
    const actions = el("div", {}, app.level ? drawLevel() : drawScenario());
    const signature = `${app.place.level} ${actions.innerHTML}`;
    if (signature !== drawnActions) setChildren(byId("task-actions"), [...actions.children]);
    drawnActions = signature;
    drawFeedback();
  });
}
