// What should hold, over the whole run: a strip for each property, under one cursor. Green is as it
// should be, and hatched is not, so that it can be told without colours.

import { at, make, makeSvg } from "./dom.js";
import { about, goTo, here, source, stateAt } from "./journey.js";
import { toneOf } from "./reading.js";

const MODALITIES = { "always": "at all times", "eventually always": "in the end",
                     "sometimes": "may happen", "leads to": "in the end" };
const SIGNS = { true: "✓", met: "✓", false: "✕", open: "…", unmet: "–" };
const WORDS = { true: "holds", met: "has happened", false: "broken", open: "not yet",
                unmet: "has not happened" };

let stripsOf = null;  // the path that the strips were stripsOf for
const cursors = [], values = [];

export function showHolds() {
  if (stripsOf !== here.path) drawStrips();
  const { truths, wrongs } = source.state(stateAt(here.position));
  about.properties.forEach((property, i) => {
    let tone = toneOf(property, truths[i]);
    if (tone === "unmet" && wasTrue(i)) tone = "met";
    values[i].textContent = `${SIGNS[tone]} ${WORDS[tone]}` + (wrongs[i] ? `: ${wrongs[i]}` : "");
    values[i].className = `value ${tone}`;
    cursors[i].setAttribute("x1", here.position + 0.5);
    cursors[i].setAttribute("x2", here.position + 0.5);
  });
}

const firsts = [];  // by property: from which position on it has been true at some time
function wasTrue(property) { return firsts[property] <= here.position; }

// Stretches of the path in which a property has one value: [value, first, last].
function stretches(property) {
  const list = [];
  for (let i = 0; i <= here.path.length; ++i) {
    const value = source.state(stateAt(i)).truths[property];
    const open = list[list.length - 1];
    if (open && open[0] === value) open[2] = i;
    else list.push([value, i, i]);
  }
  return list;
}

function drawStrips() {
  stripsOf = here.path;
  const box = at("properties");
  box.replaceChildren();
  const length = here.path.length + 1;
  about.properties.forEach((property, i) => {
    const parts = stretches(i);
    const found = parts.find(([value]) => value);
    firsts[i] = found ? found[1] : Infinity;
    const row = make("div", undefined, "property");
    const name = make("div", property.name, "name");
    name.title = property.means;
    name.append(make("small", MODALITIES[property.modality] || property.modality));
    values[i] = make("div", "", "value");
    row.append(name, values[i], strip(property, i, parts, length));
    box.append(row);
  });
}

function strip(property, i, parts, length) {
  const svg = makeSvg("svg", { viewBox: `0 0 ${length} 10`, preserveAspectRatio: "none",
                               role: "img" });
  // One shape for each value: a run may change it thousands of times.
  const shapes = { true: "", false: "" };
  const said = [];
  for (const [value, first, last] of parts) {
    shapes[value] += value ? `M${first} 0h${last - first + 1}v10H${first}Z`
                           : `M${first} 3h${last - first + 1}v4H${first}Z`;
    said.push(`${value} from ${first === 0 ? "the start" : `event ${first}`}`);
  }
  for (const value of [true, false]) {
    svg.append(makeSvg("path", { class: toneOf(property, value), d: shapes[value] }));
  }
  svg.setAttribute("aria-label", `${property.name}: ${said.slice(0, 20).join(", ")}`);
  cursors[i] = makeSvg("line", { class: "cursor", y1: 0, y2: 10 });
  svg.append(cursors[i]);
  svg.addEventListener("click", (event) => {
    const bounds = svg.getBoundingClientRect();
    goTo(Math.floor(((event.clientX - bounds.left) / bounds.width) * length));
  });
  return svg;
}
