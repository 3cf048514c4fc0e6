// The checker's result in the task panel: its table of endings, and the story of the shown run.

import { goTo } from "./actions.js";
import { el, revealStage, toSentence } from "./dom.js";
import { visitPlace } from "./links.js";
import { app, listLines, listPath, rejoinRun } from "./state.js";

const drawTerms = (pairs) => pairs.length > 0 &&
  el("dl", {}, pairs.map(([term, text]) => text && [el("dt", {}, term), el("dd", {}, text)]));

// A line of the story leads to its event, whose number is that of a line of the run.
function drawCause({ event, time, text }, i) {
  const findEntry = () => listPath(app.runEnd).findLast((each) => listLines(each).length <= event);
  const onclick = () => goTo(() => rejoinRun(findEntry())).then(revealStage);
  return el("li", { class: findEntry() === app.current ? "current" : "" },
    el("button", { "data-key": `cause ${i}`, onclick },
      el("span", { class: "when" }, time), el("span", {}, text)));
}

// The first paragraph answers the question, and any others are warnings.
function drawBanner([word, text], { has_warning: hasWarning, severity }) {
  const isClear = /^(PASS|NO FAILURE|FOUND)/.test(word) && !hasWarning;
  const isBad = word === "FAIL" && ["", "permanent"].includes(severity);
  return el("div", { class: `result ${isBad ? "bad" : isClear ? "good" : "warn"}` },
    `${word}: ${text}`.split("\n").map((paragraph) => el("p", {}, paragraph)));
}

const drawCells = (tag, cells) => cells.map((cell) => el(tag, {}, cell));

// Selecting a row plays its run. One that only another column has cannot be selected.
function drawEnding({ cells, ending }) {
  const select = () => visitPlace({ ...(app.place.cell && { cell: app.place.cell }), ending });
  const isShown = ending === app.run.ending;
  const attributes = { "data-key": `ending ${ending}`, "aria-pressed": `${isShown}` };
  const text = cells.at(-1);
  const last = ending ? el("button", { ...attributes, onclick: select }, text) : text;
  return el("tr", { class: isShown ? "current" : "" },
    drawCells("td", [...cells.slice(0, -1), last]));
}

// `answer` has the text of the terminal's report; see cli/web/server/render_page.cc.
function drawAnswer(answer, story) {
  const [head, ...rows] = answer.table;
  return [answer.banners.map((banner) => drawBanner(banner, answer)),
    head && el("table", { id: "endings", "aria-label": "Endings" },
      el("tr", {}, drawCells("th", head.cells)), rows.map(drawEnding)),
    drawTerms(answer.notes),
    story,
    answer.shards_heading && [el("p", {}, answer.shards_heading),
      el("table", { id: "shards-afterwards", "aria-label": "Shards" },
        answer.shards.map((row) => el("tr", {}, drawCells("td", row))))],
    drawTerms(answer.lines),
    answer.plan?.length ? [el("p", {}, answer.plan_heading),
      el("pre", { id: "plan" }, answer.plan.join("\n"))] : null,
    el("details", {}, el("summary", {}, "Setting and method"),
      drawTerms([["Setting", answer.setting], ["Method", answer.method]]))];
}

// Only `check` gives an `answer`. Without a violation, `origin` says which run is shown.
export function drawCheckResult(run) {
  const { answer, violation, severity, origin, story_title: title } = run;
  const assumptions = answer?.assumptions ?? run.assumptions;
  const story = run.causes.length > 0 && [title && el("h3", {}, title),
    el("ol", { id: "causes", "aria-label": "Events" }, run.causes.map(drawCause))];
  const drawResult = () => (violation
    ? drawBanner(["FAIL", violation + (severity && ` (${severity})`)], run)
    : [el("h3", {}, answer ? "Shown here" : "Result"), el("p", {}, toSentence(origin))]);
  return [answer ? drawAnswer(answer, story || (origin && drawResult())) : [drawResult(), story],
    assumptions && el("details", {}, el("summary", {}, "Assumptions"), assumptions)];
}
