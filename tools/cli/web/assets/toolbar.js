// The playground toolbar: counterexample search, dialect selection, the scenario editor, and saving
// and loading traces.

import { initComparison } from "./comparison.js";
import { byId, makeElement, pluralize } from "./dom.js";
import { Engine } from "./engine.js";
import { engine, formatParams, loadError } from "./playground.js";
import { page, nav, redraw, showTrace, source, resetPlayground } from "./navigation.js";
import { selectDefaultSlot } from "./state_view.js";

export function showStatus(text, isError) {
  byId("status").textContent = text;
  byId("status").className = isError ? "false" : "";
}

// Changes the URL fragment. The hashchange listener reloads the page if the scenario differs.
async function openScenario(playground, run) {
  const params = await formatParams(playground);
  const hash = run && run.length > 0 ? `#${run.length}/0~${run.join(".")}` : "#0";
  location.hash = hash + params;
}

// Counterexample search. It uses a separate engine so that the playground stays responsive.

let searchEngine = null;
function stopSearch() {
  if (searchEngine) searchEngine.terminate();
  searchEngine = null;
  byId("search").hidden = false;
  byId("stop").hidden = true;
}

function formatSearchResult(events, hasPrefix) {
  if (events === 0)
    return "The property is already violated. Use the arrows below to see the rest of the trace.";
  const count = pluralize(events, hasPrefix ? "more event" : "event");
  return `Counterexample found (${count}). Use the arrows below to step through it.`;
}

// Shows the events `past`, followed by the counterexample that was found from there.
async function showCounterexample({ events, explanation, property, origin }, past) {
  const ids = past.map(({ id }) => id).concat(events);
  const replayed = await engine.send({ op: "replay", events: ids });
  source.add(replayed);
  if (replayed.not_enabled) {
    throw new Error(`the counterexample does not replay: ${replayed.not_enabled} is not enabled`);
  }
  if (explanation && past.length > 0) {
    // If it is 0, the point of no return lies somewhere in `past`.
    explanation.no_return = explanation.no_return ? explanation.no_return + past.length : null;
    explanation.deciding = explanation.deciding.map((position) => position + past.length);
  }
  if (past.length > 0) origin = `your events, followed by ${origin}`;
  Object.assign(page, { run: replayed.run, explanation, property, origin });
  await showTrace(past.length);
  selectDefaultSlot();
  redraw();
  showStatus(formatSearchResult(nav.position - past.length, past.length > 0));
}

async function searchCounterexample() {
  const current = (searchEngine = new Engine());
  const past = nav.path.slice(0, nav.position).map(({ event }) => event);
  byId("search").hidden = true;
  byId("stop").hidden = false;
  showStatus("Searching…");
  current.progress = (states) => {
    if (searchEngine === current) showStatus(`Searching: ${pluralize(states, "state")} so far`);
  };
  try {
    const found = await current.send({
      op: "search",
      ...page.playground,
      run: past.map(({ index }) => index),
    });
    if (searchEngine !== current) return;
    if (found.verdict === "holds") {
      showStatus(
        `No checked property is violated${past.length > 0 ? " from this state" : ""} ` +
          "under the faults that the scenario allows. Assumptions: " +
          `${Object.values(found.assumptions).join("; ")}.`,
      );
    } else if (found.verdict === "bounded") {
      showStatus(
        `Bounded: ${found.inconclusive_reason}. This is not a proof. Assumptions: ` +
          `${Object.values(found.assumptions).join("; ")}.`,
      );
    } else if (found.verdict === "inconclusive") {
      showStatus(`Inconclusive: ${found.inconclusive_reason}. Run slotlab check for details.`);
    } else {
      await showCounterexample(found, past);
    }
  } catch (error) {
    if (searchEngine === current) showStatus(error.text || String(error), true);
  }
  if (searchEngine === current) stopSearch();
}

// Scenario editor.

function formatLocation({ line, column }) {
  return line > 0 ? `Line ${line}, column ${column}: ` : "";
}

function showValidationResult(error) {
  const box = byId("validation");
  box.replaceChildren();
  byId("editor-run").disabled = error !== null;
  if (error === null) {
    box.append(makeElement("span", "The scenario is valid.", "true"));
    return;
  }
  box.append(makeElement("span", `${formatLocation(error)}${error.text}`, "false"));
  if (error.line === 0) return;
  const button = makeElement("button", "Go to line");
  button.type = "button";
  button.addEventListener("click", () => {
    const area = byId("editor-text");
    const lines = area.value.split("\n");
    const begin = lines.slice(0, error.line - 1).join("\n").length + (error.line > 1 ? 1 : 0);
    area.focus();
    area.setSelectionRange(begin, begin + lines[error.line - 1].length);
    area.scrollTop = ((error.line - 4) * area.scrollHeight) / lines.length;
  });
  box.append(" ", button);
}

let validationCount = 0;
async function validateEditor() {
  const current = ++validationCount;
  try {
    await engine.send({ op: "validate", name: "custom.yaml", text: byId("editor-text").value });
    if (current === validationCount) showValidationResult(null);
  } catch (error) {
    if (current === validationCount) showValidationResult(error);
  }
}

function initEditor() {
  let debounceTimer = null;
  byId("edit").addEventListener("click", () => {
    byId("editor-text").value = page.playground.text;
    byId("editor").showModal();
    validateEditor();
  });
  byId("editor-text").addEventListener("input", () => {
    clearTimeout(debounceTimer);
    byId("editor-run").disabled = true;
    debounceTimer = setTimeout(validateEditor, 300);
  });
  byId("editor-run").addEventListener("click", () => {
    byId("editor").close();
    openScenario({ name: "custom.yaml", text: byId("editor-text").value, dialect: "" });
  });
}

// Trace files, in the format that `slotlab show` reads.

async function saveTrace() {
  const run = nav.path.map(({ event }) => event.index);
  const { text } = await engine.send({ op: "save", run });
  const link = makeElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = "run.trace";
  link.click();
  showStatus("Saved as run.trace: slotlab show run.trace");
}

async function loadTrace() {
  const [file] = byId("trace-file").files;
  byId("trace-file").value = "";
  if (!file) return;
  try {
    const { run, ...playground } = await engine.send({
      op: "load",
      name: file.name,
      text: await file.text(),
    });
    await openScenario(playground, run);
  } catch (error) {
    showStatus(`${file.name}: ${formatLocation(error)}${error.text}`, true);
  }
}

function initDialectSelector() {
  const dialects = byId("dialects");
  for (const name of new Set([...page.dialects, page.dialect])) dialects.append(new Option(name));
  dialects.value = page.dialect;
  dialects.addEventListener("change", () =>
    openScenario({ ...page.playground, dialect: dialects.value }),
  );
}

export function initToolbar() {
  if (!page.playground) return;
  byId("toolbar").hidden = false;
  addEventListener("unhandledrejection", ({ reason }) => {
    showStatus(`The WebAssembly engine failed: ${reason.text || reason}`, true);
  });
  initDialectSelector();
  initComparison();
  initEditor();
  byId("search").addEventListener("click", searchCounterexample);
  byId("stop").addEventListener("click", () => {
    stopSearch();
    showStatus("Stopped.");
  });
  byId("reset").addEventListener("click", () => {
    stopSearch();
    showStatus("");
    resetPlayground();
  });
  byId("save").addEventListener("click", saveTrace);
  byId("load").addEventListener("click", () => byId("trace-file").click());
  byId("trace-file").addEventListener("change", loadTrace);
  if (loadError) showStatus(`Cannot load the scenario in this link: ${loadError.text}`, true);
}
