// The message below the task: a hint, a warning or a verdict. It is {kind, text, lines, apply}.
// `kind` is "" (neutral), "bad", or "stuck" (bad, with an undo button). It can suggest console
// `lines`, or offer a button that calls `apply`. An entry is the state after one console line.

import { byId, el, rich, setChildren } from "./dom.js";
import { fillConsole } from "./console.js";
import { goTo, runLine } from "./controls.js";
import { app, askAboutSession, enqueue, listPath } from "./state.js";
import { button, drawTask } from "./task.js";

// Shows a message until another entry is selected.
export function giveFeedback(kind, text, { lines, apply } = {}) {
  app.feedback = { kind, text, lines, apply };
  drawTask();
}

function chooseFeedback() {
  const mistake = app.current?.progress?.mistake;
  if (mistake) return { kind: "stuck", text: `**The goal can no longer be reached.** ${mistake}` };
  if (app.feedback) return app.feedback;
  // The verdict of the last check stays while the learner steps through its counterexample.
  return app.procedureVerdict && !app.crashReplay ? app.procedureVerdict : {};
}

let drawnFeedback = null; // as JSON

export function drawFeedback() {
  const feedback = chooseFeedback();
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

// Whether the level asks to remove a rule of the protocol, and the learner has not done so.
const mustRemoveRule = () =>
  app.level.removable_rules.length > 0 && app.info.dialect === app.info.base_dialect;

const UNREACHABLE = "The goal can no longer be reached with this level's commands.";
const UNDECIDED = "The search ran out of its budget. It cannot tell whether the goal is reachable.";

// Searches for a solution from the current entry, and suggests its first `count` lines.
export const requestHint = (count) => enqueue(async () => {
  if (mustRemoveRule()) return giveFeedback("", "First remove a rule, in the menu at the top.");
  giveFeedback("", "Searching…");
  const { result, lines } = await askAboutSession({ op: "hint" });
  if (result === "unknown") return giveFeedback("", UNDECIDED);
  if (result === "unreachable") return giveFeedback("stuck", UNREACHABLE);
  const text = count === 1 ? "Try this next:" : "One solution from here:";
  giveFeedback("", text, { lines: lines.slice(0, count) });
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
    const isOutdated = entry !== app.current || app.feedback;
    if (hint.result === "unreachable" && !isOutdated) giveFeedback("stuck", UNREACHABLE);
  }, 800);
}
