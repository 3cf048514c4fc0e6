// The bar that stays in sight: what the last event was and what it changed, and the way to and fro
// in time.

import { at, make, makeSvg } from "./dom.js";
import { about, addressInRun, goLines, goTo, here, onBranch, source,
         stateAt } from "./journey.js";
import { eventWords } from "./diagram.js";
import { headline, isPrivate, toneOf } from "./reading.js";

export function showVerdict() {
  const { tone, text, more } = headline();
  at("verdict").className = tone;
  at("headline").textContent = text;
  at("harm").textContent = more;
}

export function showTime() {
  const length = here.path.length;
  const slider = at("slider");
  slider.max = length;
  slider.value = here.position;
  slider.setAttribute("aria-valuetext", at("sentence").textContent);
  at("count").textContent = `${here.position} / ${length}`;
  at("first").disabled = at("previous").disabled = here.position === 0;
  at("last").disabled = at("next").disabled = here.position === length;
  at("leave").hidden = !onBranch() || about.run.length === 0;
  at("leave").href = addressInRun(Math.min(here.position, here.prefix));
  if (ticked !== here.rows) showTicks();
}

// A tick where something changed, and a red ground where what must always hold does not.
let ticked = null;
function showTicks() {
  ticked = here.rows;
  const length = here.path.length;
  let changes = "", bad = "";
  for (const { first, quiet } of here.rows) if (!quiet) changes += `M${first} 0v10`;
  for (let position = 0; position <= length; ++position) {
    const { truths } = source.state(stateAt(position));
    if (about.properties.some((property, i) => toneOf(property, truths[i]) === "false")) {
      bad += `M${position - 0.5} 3h1v4h-1z`;
    }
  }
  at("ticks").setAttribute("viewBox", `0 0 ${Math.max(1, length)} 10`);
  at("ticks").replaceChildren(makeSvg("path", { class: "ground", d: `M0 3h${length}v4H0z` }),
                              makeSvg("path", { class: "bad", d: bad }),
                              makeSvg("path", { class: "change", d: changes }));
}

export function showNow() {
  const list = at("changes");
  list.replaceChildren();
  if (here.position === 0) {
    at("sentence").textContent = "Nothing has happened yet";
    return;
  }
  const { from, to, event } = here.path[here.position - 1];
  const words = eventWords(event, false);
  if (event.kind === "step" && event.to) words.append(` to ${event.to}`);
  at("sentence").replaceChildren(words);
  at("sentence").title = event.sentence;
  const was = source.state(from), is = source.state(to);
  about.properties.forEach((property, i) => {
    if (was.truths[i] === is.truths[i]) return;
    const tone = toneOf(property, is.truths[i]);
    const says = property.modality === "sometimes" ? is.truths[i] ? "is so now" : "is over"
                 : is.truths[i] ? "holds now" : is.wrongs[i] || "does not hold now";
    list.append(make("li", `${property.name}: ${says}`, tone));
  });
  const telling = event.changes.filter((line) => !isPrivate(line));
  for (const line of telling.length > 0 ? telling : event.changes) list.append(make("li", line));
  for (const note of event.notes) list.append(make("li", note, "note"));
  if (!list.firstChild) list.append(make("li", "nothing changes", "note"));
}

// --- playing

const SHAPES = { play: "M7 4l13 8-13 8z", pause: "M7 4h3v16H7zM15 4h3v16h-3z" };
let timer = null;

export function play(on) {
  clearInterval(timer);
  timer = null;
  if (on) {
    if (here.position === here.path.length) goTo(0);
    timer = setInterval(() => {
      goLines(1);
      if (here.position === here.path.length) play(false);
    }, 1200);
  }
  at("play").setAttribute("aria-label", on ? "Pause" : "Play");
  at("play-shape").setAttribute("d", on ? SHAPES.pause : SHAPES.play);
}

export function startTime() {
  const by = (id, action) => at(id).addEventListener("click", () => { play(false); action(); });
  by("first", () => goTo(0));
  by("previous", () => goLines(-1));
  by("next", () => goLines(1));
  by("last", () => goTo(here.path.length));
  at("play").addEventListener("click", () => play(timer === null));
  at("slider").addEventListener("input", () => { play(false); goTo(Number(at("slider").value)); });
  play(false);
}

const LINES = { ArrowRight: 1, ArrowLeft: -1, PageDown: 10, PageUp: -10 };

// What a key does, wherever the focus is; false if it is not ours.
export function press(event) {
  const { key, target } = event;
  if (key === " " && target.closest("button, a, summary, input, [role=button]")) return false;
  const inDiagram = target.id === "rows" && { ArrowDown: 1, ArrowUp: -1 }[key];
  if (target.id === "slots" || target.id === "slider" && key !== "b" && key !== "B") return false;
  if (key === " ") play(timer === null);
  else if ((key === "b" || key === "B") && onBranch()) location.hash = at("leave").hash;
  else if (key in LINES || inDiagram) { play(false); goLines(LINES[key] || inDiagram); }
  else if (key === "Home" || key === "End") goTo(key === "Home" ? 0 : here.path.length);
  else return false;
  return true;
}
