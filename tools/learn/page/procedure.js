// The editor of the level in which the learner writes a procedure: a list of commands, in whose
// runs the checker searches for a failure. enqueue() runs an action after the earlier ones.

import { giveFeedback, play } from "./actions.js";
import { byId, store, toSentence } from "./dom.js";
import { callEngine } from "./engine.js";
import { app, enqueue, getLevelText, notify, select, startSession } from "./state.js";

// Checks the learner's procedure, shows the verdict, and plays the counterexample if there is one.
export const checkProcedure = () => enqueue(async () => {
  app.isPlaying = false;
  giveFeedback("", "Searching for a counterexample…");
  const text = byId("procedure-text").value;
  store("procedure", text);
  const result = await callEngine({ op: "procedure", level: getLevelText(), text });
  // A counterexample is a `scenario` and the `lines` of its run. Without one, reopen the level.
  const { scenario, lines } = result;
  const source = scenario ? { scenario, name: "procedure" } : { level: getLevelText() };
  startSession(source, await callEngine({ op: "open", ...source, lines }));
  select(app.root); // rewinds to the initial state
  app.crashReplay = null;
  app.passedProcedure = result.status === "passed" ? text : null;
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
  const editor = byId("procedure-text");
  const hint = await callEngine({ op: "hint", level: getLevelText(), text: editor.value });
  const apply = () => {
    editor.value = hint.text;
    app.procedureVerdict = null;
    giveFeedback("", "Changed. Check it again.");
  };
  if (hint.status === "passed") return giveFeedback("", "No failure found. Press **Check it**.");
  if (!hint.advice) return giveFeedback("", `**No hint.** ${toSentence(hint.reason || "-")}`);
  giveFeedback("", toSentence(hint.advice), { apply });
});

byId("procedure-numbers").textContent = Array.from({ length: 99 }, (_, i) => i + 1).join("\n");
byId("procedure-text").onscroll = ({ target }) =>
  (byId("procedure-numbers").scrollTop = target.scrollTop);
