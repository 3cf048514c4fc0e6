// The headline and the timeline bar: the last event, its effects, and the playback controls.

import { byId, makeElement, makeSvg } from "./dom.js";
import { page, hashInTrace, moveRows, goTo, nav, onBranch, source, stateAt } from "./navigation.js";
import { makeCaption } from "./diagram.js";
import { computeHeadline, propertyStatus } from "./state_view.js";

export function showVerdict() {
  const { tone, text, detail } = computeHeadline();
  byId("verdict").className = tone;
  byId("headline").textContent = text;
  byId("detail").textContent = detail;
}

export function showTimeline() {
  const length = nav.path.length;
  const slider = byId("slider");
  slider.max = length;
  slider.value = nav.position;
  slider.setAttribute("aria-valuetext", byId("event-caption").textContent);
  byId("count").textContent = `${nav.position} / ${length}`;
  byId("first").disabled = byId("previous").disabled = nav.position === 0;
  byId("last").disabled = byId("next").disabled = nav.position === length;
  byId("leave-branch").hidden = !onBranch() || page.run.length === 0;
  byId("leave-branch").href = hashInTrace(Math.min(nav.position, nav.prefix));
  if (renderedTickRows !== nav.rows) showTicks();
}

// Draws a tick for each event with an effect, on a red background where an invariant is violated.
let renderedTickRows = null;
function showTicks() {
  renderedTickRows = nav.rows;
  const length = nav.path.length;
  let changes = "",
    bad = "";
  for (const { first, noOp } of nav.rows) if (!noOp) changes += `M${first} 0v10`;
  for (let position = 0; position <= length; ++position) {
    const { truthValues } = source.state(stateAt(position));
    if (
      page.properties.some((property, i) => propertyStatus(property, truthValues[i]) === "false")
    ) {
      bad += `M${position - 0.5} 3h1v4h-1z`;
    }
  }
  byId("ticks").setAttribute("viewBox", `0 0 ${Math.max(1, length)} 10`);
  byId("ticks").replaceChildren(
    makeSvg("path", { class: "background", d: `M0 3h${length}v4H0z` }),
    makeSvg("path", { class: "bad", d: bad }),
    makeSvg("path", { class: "change", d: changes }),
  );
}

export function showLastEvent() {
  const list = byId("changes");
  list.replaceChildren();
  if (nav.position === 0) {
    byId("event-caption").textContent = "Initial state";
    return;
  }
  const { from, to, event } = nav.path[nav.position - 1];
  const content = makeCaption(event, false);
  if (event.kind === "step" && event.to) content.append(` (sent to ${event.to})`);
  byId("event-caption").replaceChildren(content);
  byId("event-caption").title = event.label;
  const before = source.state(from),
    after = source.state(to);
  page.properties.forEach((property, i) => {
    if (before.truthValues[i] === after.truthValues[i]) return;
    const tone = propertyStatus(property, after.truthValues[i]);
    const description =
      property.modality === "sometimes"
        ? after.truthValues[i]
          ? "reached"
          : "no longer true"
        : after.truthValues[i]
          ? "holds now"
          : after.violations[i] || "does not hold now";
    list.append(makeElement("li", `${property.name}: ${description}`, tone));
  });
  for (const line of event.changes) list.append(makeElement("li", line));
  for (const note of event.notes) list.append(makeElement("li", note, "note"));
  if (!list.firstChild) list.append(makeElement("li", "no change", "note"));
}

// Playback.

const PLAYBACK_ICONS = { start: "M7 4l13 8-13 8z", pause: "M7 4h3v16H7zM15 4h3v16h-3z" };
let timer = null;

export function setPlaying(on) {
  clearInterval(timer);
  timer = null;
  if (on) {
    if (nav.position === nav.path.length) goTo(0);
    timer = setInterval(() => {
      moveRows(1);
      if (nav.position === nav.path.length) setPlaying(false);
    }, 1200);
  }
  byId("play").setAttribute("aria-label", on ? "Pause" : "Play");
  byId("play-shape").setAttribute("d", on ? PLAYBACK_ICONS.pause : PLAYBACK_ICONS.start);
}

export function initTimeline() {
  const bindButton = (id, action) =>
    byId(id).addEventListener("click", () => {
      setPlaying(false);
      action();
    });
  bindButton("first", () => goTo(0));
  bindButton("previous", () => moveRows(-1));
  bindButton("next", () => moveRows(1));
  bindButton("last", () => goTo(nav.path.length));
  byId("play").addEventListener("click", () => setPlaying(timer === null));
  byId("slider").addEventListener("input", () => {
    setPlaying(false);
    goTo(Number(byId("slider").value));
  });
  setPlaying(false);
}

const ROWS_PER_KEY = { ArrowRight: 1, ArrowLeft: -1, PageDown: 10, PageUp: -10 };

// Handles a global keyboard shortcut. Returns false if the key was not handled.
export function handleKey(event) {
  const { key, target } = event;
  if (key === " " && target.closest("button, a, summary, input, [role=button]")) return false;
  const inDiagram = target.id === "rows" && { ArrowDown: 1, ArrowUp: -1 }[key];
  if (target.id === "slots" || (target.id === "slider" && key !== "b" && key !== "B")) return false;
  if (key === " ") setPlaying(timer === null);
  else if ((key === "b" || key === "B") && onBranch()) location.hash = byId("leave-branch").hash;
  else if (key in ROWS_PER_KEY || inDiagram) {
    setPlaying(false);
    moveRows(ROWS_PER_KEY[key] || inDiagram);
  } else if (key === "Home" || key === "End") goTo(key === "Home" ? 0 : nav.path.length);
  else return false;
  return true;
}
