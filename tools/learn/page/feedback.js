// The message below the task: a hint, a warning or a verdict. It is {kind, text, lines, apply}.
// `kind` is "" (neutral), "bad", or "stuck" (bad, with an undo button). It can suggest console
// `lines`, or offer a button with a `label` that calls `apply`.

import { goTo, runLine } from "./actions.js";
import { fillConsole } from "./console.js";
import { button, byId, el, rich, setChildren } from "./dom.js";
import { findProcedureVerdict } from "./procedure.js";
import { app, findDeparture, listPath, rejoinRun } from "./state.js";

function chooseFeedback() {
  const mistake = app.current?.progress?.mistake;
  if (mistake) return { kind: "stuck", text: `**The goal can no longer be reached.** ${mistake}` };
  if (app.feedback) return app.feedback;
  if (app.current && findDeparture()) {
    const apply = () => goTo(() => rejoinRun(findDeparture()));
    return { text: "You have left the run that is described above.", apply, label: "Back to it" };
  }
  // The verdict of the last check stays while the learner steps through its counterexample.
  return findProcedureVerdict() ?? {};
}

let drawnFeedback = null; // as JSON

export function drawFeedback() {
  const feedback = chooseFeedback();
  if (JSON.stringify(feedback) === drawnFeedback) return; // a screen reader would repeat it
  drawnFeedback = JSON.stringify(feedback);
  const { kind, text, lines, apply, label } = feedback;
  const findLastGood = () =>
    listPath().findLast((entry) => entry !== app.current && !entry.progress.mistake);
  byId("feedback").className = kind ? "bad" : "";
  setChildren(byId("feedback"),
    text && el("p", {}, rich(text)),
    lines && el("div", { class: "row" }, lines.map((line) =>
      el("button", { class: "line", onclick: () => fillConsole(line) }, line))),
    lines?.length > 1 && button("run-solution", "Run it", () => lines.forEach(runLine), "normal"),
    apply && button("apply", label, apply, "normal"),
    kind === "stuck" && button("undo-mistake", "↶ Undo that", () => goTo(findLastGood), "primary"));
}
