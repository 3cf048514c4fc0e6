// The run as a diagram: time goes down, one line for each actor. The line of a node has the colour
// of whom it takes for the owner of the slot, and is thick while that is itself, so that the owner
// can be followed through time. Only what is in sight is drawn, so that thousands of events stay
// smooth.

import { at, cross, make, makeSvg, number, plural, sizeOf, tip } from "./dom.js";
import { about, goTo, here, onBranch, showQuiet, stateAt } from "./journey.js";
import { colourOf, ownerFor, shown, viewOf } from "./reading.js";

const ROW = 34;

// The columns of the diagram, and where the sentences begin.
function columns() {
  const width = sizeOf("actors").width || 300;
  const narrow = width < 520;
  const n = about.actors.length;
  const gap = Math.max(24, Math.min(78, (width * (narrow ? 0.46 : 0.5)) / n));
  return { width, narrow, gap, x: (i) => gap * (i + 0.5), text: gap * n + 6 };
}

function showActors(layout) {
  const heads = at("actors");
  heads.replaceChildren();
  about.actors.forEach(({ name, kind }, i) => {
    const last = i === about.actors.length - 1;  // there is room to the right of it
    const letters = Math.max(3, Math.floor(layout.gap / 8));
    const cut = !last && name.length > letters;
    const head = make("span", cut ? name.slice(0, letters - 1) + "…" : name);
    if (last && name.length > letters) head.className = "end";
    if (kind === "node") head.style.color = colourOf(name);
    head.style.left = `${layout.x(i)}px`;
    heads.append(head);
  });
}

let drawn = {};  // what the canvas shows; kept while only the place in it moves
let scrolled = 0;

export function showDiagram(follow) {
  const layout = columns();
  const current = here.rowOf[here.position];
  if (drawn.rows !== here.rows || drawn.width !== layout.width) {
    showActors(layout);
    showLegend();
    at("quiet-label").hidden = here.quiet === 0;
    at("quiet-label").querySelector("span").textContent =
        `all events, ${number(here.quiet)} more`;
    // What is under way at the end shows where to.
    at("canvas").style.height = `${(here.rows.length + 0.5) * ROW}px`;
    drawn = { height: at("rows").clientHeight };
  }
  const { height } = drawn;
  const top = current * ROW;
  if (follow && (top < scrolled + ROW || top > scrolled + height - 2 * ROW)) {
    at("rows").scrollTop = Math.max(0, top - height / 2);
    scrolled = at("rows").scrollTop;
  }
  const first = Math.max(0, Math.floor(scrolled / ROW) - 4);
  const last = Math.min(here.rows.length - 1, Math.ceil((scrolled + height) / ROW) + 4);
  const now = { rows: here.rows, slot: shown.slot, width: layout.width, height, first, last };
  if (Object.keys(now).some((what) => now[what] !== drawn[what])) {
    drawn = now;
    at("canvas").replaceChildren(make("div", undefined, "band"), drawing(layout, first, last));
    for (let row = first; row <= last; ++row) at("canvas").append(line(layout, row));
    markNoReturn(first, last);
  }
  markPlace(first, last, current);
}

function markPlace(first, last, current) {
  at("canvas").querySelector(".band").style.top = `${current * ROW}px`;
  for (let row = first; row <= last; ++row) {
    const element = at(`row-${row}`);
    element.setAttribute("aria-selected", String(row === current));
    element.classList.toggle("here", row === current);
    element.classList.toggle("ahead", row > current);
  }
  at("rows").setAttribute("aria-activedescendant", `row-${current}`);
}

// The event as words: the chip of its step, and what is said.
export function eventWords(event, narrow) {
  const words = make("span", undefined, "words");
  if (event.step) words.append(make("span", event.step, "chip"), " ");
  words.append(narrow ? event.label.replace("CLUSTER ", "") : event.label);
  return words;
}

function line(layout, row) {
  const { first, last, quiet } = here.rows[row];
  const element = make("div", undefined, quiet ? "row quiet" : "row");
  element.id = `row-${row}`;
  element.setAttribute("role", "option");
  element.setAttribute("aria-posinset", row + 1);
  element.setAttribute("aria-setsize", here.rows.length);
  element.style.top = `${row * ROW}px`;
  element.style.left = `${layout.text}px`;
  if (row === 0) element.append(make("span", "start", "words"));
  else if (last > first) {
    element.append(make("span", `${plural(last - first + 1, "event")}: no change`, "words"));
  } else {
    element.append(eventWords(here.path[first - 1].event, layout.narrow));
    element.title = here.path[first - 1].event.sentence;
  }
  element.addEventListener("click", () => goTo(last));
  return element;
}

// After how many events nothing can save the run any more; null: it never comes to that.
export function noReturn() {
  if (!about.explanation || about.explanation.no_return === null) return null;
  const mark = about.explanation.no_return;
  return onBranch() && here.prefix < mark ? null : mark;
}

function markNoReturn(first, last) {
  const mark = noReturn();
  if (mark === null || mark >= here.rowOf.length) return;
  const row = here.rowOf[mark];
  if (row < first || row > last) return;
  const words = at(`row-${row}`).querySelector(".words");
  words.prepend(make("span", "no return", "no-return"), " ");
}

function drawing(layout, first, last) {
  const top = first * ROW;
  const svg = makeSvg("svg", { width: layout.width, height: (last - first + 1) * ROW,
                               "aria-hidden": "true" });
  svg.style.top = `${top}px`;
  const y = (row) => row * ROW + ROW / 2 - top;
  for (let row = first; row <= last; ++row) drawLives(svg, layout, row, y);
  const rowOf = (position) => position < here.rowOf.length ? here.rowOf[position]
                                                           : here.rows.length;
  for (const arrow of here.arrows) {
    const sent = rowOf(arrow.sent), end = rowOf(arrow.end);
    if (end < first || sent > last || sent === end) continue;
    drawMessage(svg, layout, { ...arrow, sent, end }, y);
  }
  for (let row = Math.max(1, first); row <= last; ++row) drawEvent(svg, layout, row, y);
  return svg;
}

function drawLives(svg, layout, row, y) {
  const view = viewOf(stateAt(here.rows[row].last));
  const before = viewOf(stateAt(here.rows[Math.max(0, row - 1)].last));
  const stopped = (actor) => actor.values.get("progress") === "stopped";
  about.actors.forEach(({ name, kind }, i) => {
    const one = view.get(name);
    if (stopped(one)) {  // the line ends
      if (stopped(before.get(name))) return;
      svg.append(makeSvg("line", { class: "life", x1: layout.x(i) - 7, x2: layout.x(i) + 7,
                                   y1: y(row) + 10, y2: y(row) + 10 }));
      return;
    }
    const owner = ownerFor(view, name);
    const own = kind === "node" && owner === name;
    const life = makeSvg("line", { class: `life${one.status ? " down" : own ? " own" : ""}`,
                                   x1: layout.x(i), x2: layout.x(i), y1: y(row), y2: y(row + 1) });
    if (kind === "node" && !one.status) life.style.stroke = colourOf(owner);
    svg.append(life);
  });
}

function drawMessage(svg, layout, { link, sent, end, fate }, y) {
  const [from, to] = about.links[link];
  const x1 = layout.x(from), y1 = y(sent);
  let x2 = layout.x(to), y2 = y(end);
  const whole = fate === "message";
  if (!whole) {  // it never arrived: half the way
    x2 = x1 + (x2 - x1) * 0.55;
    y2 = y1 + Math.min(y2 - y1, ROW) * 0.75;
  }
  const kind = fate === "lost" ? "missed" : whole ? "message" : "message flying";
  svg.append(makeSvg("line", { class: kind, x1, y1, x2, y2 }));
  if (whole) svg.append(tip(x1, y1, x2, y2, "message"));
  else if (fate === "lost") svg.append(cross(x2, y2, 4));
}

function drawEvent(svg, layout, row, y) {
  const { first, last } = here.rows[row];
  if (last > first) return;
  const { actors, kind } = here.path[first - 1].event;
  if (kind === "fault") {
    for (const actor of actors) svg.append(cross(layout.x(actor), y(row), 7));
    return;
  }
  if (kind === "step") {
    const x1 = layout.x(actors[0]);
    for (const other of actors.slice(1)) {
      const x2 = layout.x(other);
      svg.append(makeSvg("line", { class: "call", x1, x2, y1: y(row), y2: y(row) }),
                 tip(x1, y(row), x2, y(row), "call"));
    }
  }
  const who = kind === "message" ? actors[1] : actors[0];
  svg.append(makeSvg("circle", { class: kind === "mending" ? "mending" : "dot", cx: layout.x(who),
                                 cy: y(row), r: 4.5 }));
}

// Only what occurs in this run.
function showLegend() {
  const fates = new Set(here.arrows.map(({ fate }) => fate));
  const kinds = new Set(here.path.map(({ event }) => event.kind));
  const down = here.path.some(({ to }) => [...viewOf(to).values()].some(({ status }) => status));
  const keys = [["own", "is the owner", true], ["call", "command", kinds.has("step")],
                ["message", "message", fates.has("message")],
                ["flying", "not yet arrived", fates.has("flying")],
                ["lost", "lost", fates.has("lost")], ["down", "down", down],
                ["fault", "fault", kinds.has("fault")]];
  at("legend").replaceChildren(make("span", "time goes down"));
  for (const [name, text, occurs] of keys) {
    if (!occurs) continue;
    const item = make("span");
    item.append(make("i", undefined, `key ${name}`), text);
    at("legend").append(item);
  }
}

export function startDiagram() {
  let waits = false;
  at("rows").addEventListener("scroll", () => {
    if (waits) return;
    waits = true;
    requestAnimationFrame(() => {
      waits = false;
      scrolled = at("rows").scrollTop;
      showDiagram(false);
    });
  });
  at("quiet").addEventListener("change", () => showQuiet(at("quiet").checked));
}
