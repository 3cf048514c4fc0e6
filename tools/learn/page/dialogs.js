// The dialogs: levels, findings, a node's menu, its messages, the guide, the editor and the export.

import { giveFeedback, runLine } from "./actions.js";
import { drawMessage, listFaults } from "./buttons.js";
import { button, byId, el, paragraphs, rich, setChildren } from "./dom.js";
import { callEngine, catalog, hasEngine } from "./engine.js";
import { visitPlace } from "./links.js";
import { drawSequence } from "./sequence.js";
import { findNode, formatRange } from "./slots.js";
import { app, askAboutSession, enqueue, listSolved } from "./state.js";

function openDialog(title, kind, ...content) {
  byId("dialog-title").textContent = title;
  byId("dialog").className = kind;
  setChildren(byId("dialog-body"), content);
  if (!byId("dialog").open) byId("dialog").showModal();
}

// A click on a tile, on a button that runs a console line, or on the backdrop closes the dialog.
byId("dialog").onclick = ({ target, currentTarget, clientX, clientY }) => {
  const box = currentTarget.getBoundingClientRect();
  const isOutside = target === currentTarget &&
    (clientX < box.left || clientX > box.right || clientY < box.top || clientY > box.bottom);
  if (isOutside || target.closest(".tiles a, [data-line]")) currentTarget.close();
};

export function openNodeMenu(name) {
  const { cluster } = app.current;
  const node = findNode(cluster, name);
  const rows = [
    ...node.owners.map(([first, last, owner]) => `slots ${formatRange(first, last)}: ${owner}`),
    ...Object.entries(node.epochs).map(([peer, epoch]) => `config epoch of ${peer}: ${epoch}`),
    ...node.suspects.map((peer) => `${peer} is suspected (PFAIL)`),
    ...node.failed.map((peer) => `${peer} has failed (FAIL)`),
    ...node.jobs.map((job) => `atomic migration with ${job.peer}: ${job.state}`),
    ...node.keys.map(([key, value, slot]) => `key ${key} = ${value} (slot ${slot})`),
  ];
  openDialog(`Node ${name}`, "small",
    hasEngine && el("div", { class: "row" }, listFaults(node, cluster).map(([label, line]) =>
      el("button", { "data-line": line, onclick: () => runLine(line) }, label))),
    el("p", { class: "soft" }, node.status === "down" ? "Saved on its disk:" : "Its view:"),
    el("pre", {}, rows.join("\n")));
}

export const openMessages = (name, messages, cluster) =>
  openDialog(`Messages to ${name}`, "small", messages.map((each) => drawMessage(each, cluster)));

function drawLevelTile({ name, title }, number) {
  if (number === 0) return null; // the sandbox
  const isDone = listSolved().includes(number);
  return el("a", {
    class: `button ${isDone ? "done" : ""}`,
    href: `#level=${name}`,
    "aria-current": app.place.level === name && "page",
  }, el("span", { class: "mark" }, number),
  el("span", {}, title, isDone && el("small", {}, "solved")));
}
byId("open-levels").onclick = () =>
  openDialog("Levels", "", el("div", { class: "tiles" }, catalog.levels.map(drawLevelTile)));

byId("open-findings").onclick = () => openDialog("Findings", "",
  el("p", {}, "Failures of real servers and tools. The checker finds each again and replays it."),
  el("div", { class: "tiles" }, catalog.findings.map(({ name, title, description }) =>
    el("a", { class: "button", href: `#finding=${name.split("/")[1]}` },
      el("span", {}, title, el("small", {}, description))))));

byId("open-sequence").onclick = () => openDialog("Sequence diagram", "drawer", drawSequence());

// The page has the Markdown of one guide. Its commands and tables keep their lines.
function drawGuideBlock(text) {
  if (text.startsWith("#")) return el("h3", {}, rich(text.replace(/^#+ /, "")));
  if (text.startsWith("|")) return el("pre", {}, rich(text));
  const [lead, ...items] = text.split(/^(?:-|\d\.) /m);
  return [lead && paragraphs(lead), items.length > 0 &&
    el(/^\d/m.test(text) ? "ol" : "ul", {}, items.map((each) => el("li", {}, paragraphs(each))))];
}

export function openGuide() {
  const [, title, text] = byId("guide").textContent.match(/^# (.*)\n([^]*)/);
  const drawPart = (part, i) => (i % 2 === 1 ? el("pre", {}, part.trim())
    : part.replace(/\[([^\]]+)\]\([^)]+\)/g, "$1").trim().split(/\n\n+/).map(drawGuideBlock));
  openDialog(title, "", text.split(/^ *```.*$/m).map(drawPart));
}

const drafts = new Map(); // the editor's text, by the scenario with which it was opened

byId("open-editor").onclick = () => {
  const problem = el("p", { class: "error", role: "status" });
  const showError = ({ text, line }) =>
    (problem.textContent = line ? `Line ${line}: ${text}` : text);
  const editor = el("textarea", { id: "editor", "aria-label": "Scenario", spellcheck: "false" });
  editor.value = drafts.get(app.info.scenario) ?? app.info.scenario;
  const validate = async () => {
    await callEngine({ op: "open", scenario: editor.value })
      .then(() => (problem.textContent = ""), showError);
    return problem.textContent === "";
  };
  let timer = 0;
  editor.oninput = () => {
    drafts.set(app.info.scenario, editor.value);
    clearTimeout(timer);
    timer = setTimeout(validate, 300);
  };
  const open = async (place) => {
    byId("dialog").close();
    if (place.scenario === app.info.scenario && !("do" in place)) return; // The run goes on.
    await visitPlace(place);
    const offer = { apply: () => history.back(), label: "← Back to it" };
    if (!app.feedback) giveFeedback("", "This has replaced the earlier run.", offer);
  };
  const run = async () => { // The menu's choice holds, unless the text now names another dialect.
    const [before, after] = [app.info.scenario, editor.value].map((x) => `${x.match(/dialect.*/)}`);
    const choice = before === after && app.place.dialect && { dialect: app.place.dialect };
    if (await validate()) open({ scenario: editor.value, ...choice });
  };
  const load = async ({ target }) => {
    if (target.files.length === 0) return;
    const text = await target.files[0].text();
    if (!text.trimStart().startsWith("slotlab-trace ")) {
      editor.value = text;
      return editor.oninput();
    }
    callEngine({ op: "trace", text }).then(
      ({ name, lines, ...place }) => open({ ...place, do: lines.join("\n") }),
      showError);
  };
  openDialog("Edit the scenario", "", editor, problem, el("div", { class: "row" },
    el("button", { id: "run-scenario", class: "primary", onclick: run }, "Run it"),
    el("label", { class: "push" }, "Open a scenario or trace: ",
      el("input", { type: "file", onchange: load }))));
};

byId("open-export").onclick = () => enqueue(async () => {
  const { trace, scenario } = await askAboutSession({ op: "export" });
  const link = (download, text) => el("a", {
    class: "button", download, href: URL.createObjectURL(new Blob([text], { type: "text/plain" })),
  }, `Save ${download}`);
  openDialog("Export this run", "small",
    el("p", {}, "The trace has every event. Replay it on real servers:"),
    el("pre", {}, "slotlab check run.trace --server redis-server"),
    el("div", { class: "row" }, link("run.trace", trace)),
    el("p", {}, rich("The scenario has your commands and faults. Check *other* timings of them:")),
    el("pre", {}, "slotlab check run.yaml"),
    el("div", { class: "row" }, link("run.yaml", scenario)));
});
