// The editor of the level in which the learner writes a procedure: a list of commands, in whose
// runs the checker searches for a failure. enqueue() runs an action after the earlier ones.

import { giveFeedback, play } from "./actions.js";
import { byId, loadStored, store, toSentence } from "./dom.js";
import { callEngine } from "./engine.js";
import { app, enqueue, getLevelText, notify, select, startSession } from "./state.js";

const procedureEditor = byId("procedure-text");

let lastPassed = loadStored("passed-procedure", null);

// The level counts as solved while the editor has the text that has last passed the check.
export const findPassedProcedure = () => (procedureEditor.value === lastPassed ? lastPassed : null);

// A failure stays while the learner repairs it, but an all-clear is only for its own text.
export function findProcedureVerdict() {
  const verdict = app.crashReplay ? null : app.procedureVerdict;
  if (!verdict || app.checkedProcedure === procedureEditor.value) return verdict;
  return verdict.kind ? { ...verdict, text: `For an earlier text: ${verdict.text}` } : null;
}

function saveProcedure() {
  store("procedure", procedureEditor.value);
  notify(app.passedProcedure === findPassedProcedure() ? "feedback" : "change");
}

export function restoreProcedure() {
  procedureEditor.value = loadStored("procedure", app.level.procedure);
}

// The texts that a button has replaced, the latest first.
export const listEarlierProcedures = () => [loadStored("earlier-procedures", [])].flat();

function showProcedure(text, earlier) {
  store("earlier-procedures", [...new Set(earlier)].filter((each) => each !== text));
  procedureEditor.value = text;
  saveProcedure();
  giveFeedback("", "Changed. **Earlier text** brings back what you had.");
}

export const replaceProcedure = (text) =>
  showProcedure(text, [procedureEditor.value, ...listEarlierProcedures()]);

export function showEarlierProcedure() { // The texts take turns, so that none is lost.
  const [text, ...others] = listEarlierProcedures();
  showProcedure(text, [...others, procedureEditor.value]);
}

// Checks the learner's procedure, shows the verdict, and plays the counterexample if there is one.
export const checkProcedure = () => enqueue(async () => {
  app.isPlaying = false;
  giveFeedback("", "Searching for a counterexample…");
  const text = procedureEditor.value;
  const result = await callEngine({ op: "procedure", level: getLevelText(), text });
  // A counterexample is a `scenario` and the `lines` of its run. Without one, reopen the level.
  const { scenario, lines } = result;
  const source = scenario ? { scenario, name: "procedure" } : { level: getLevelText() };
  startSession(source, await callEngine({ op: "open", ...source, lines }));
  select(app.root); // rewinds to the initial state
  app.crashReplay = null;
  app.checkedProcedure = text;
  if (result.status === "passed") store("passed-procedure", (lastPassed = text));
  const reason = toSentence(result.reason || "-");
  const causes = result.causes.map((cause, i) => ` **${i + 1}.** ${cause}`).join("");
  app.procedureVerdict = {
    passed: { kind: "", text: `**NO FAILURE FOUND** in ${result.extent}.` },
    failed: { kind: "bad", text: `**FAIL** ${reason}${causes}` },
    inconclusive: { kind: "", text: `**INCONCLUSIVE** ${reason}` },
  }[result.status];
  notify("change");
  if (lines.length > 0) play();
});

export const requestProcedureHint = () => enqueue(async () => {
  app.isPlaying = false;
  giveFeedback("", "Searching…");
  const hint = await callEngine({ op: "hint", level: getLevelText(), text: procedureEditor.value });
  const apply = () => replaceProcedure(hint.text);
  if (hint.status === "passed") return giveFeedback("", "No failure found. Press **Check it**.");
  if (!hint.advice) return giveFeedback("", `**No hint.** ${toSentence(hint.reason || "-")}`);
  giveFeedback("", toSentence(hint.advice), { apply, label: "Do it" });
});

byId("procedure-numbers").textContent = Array.from({ length: 99 }, (_, i) => i + 1).join("\n");
procedureEditor.onscroll = ({ target }) => (byId("procedure-numbers").scrollTop = target.scrollTop);
procedureEditor.oninput = saveProcedure;
