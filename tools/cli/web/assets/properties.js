// Shows the value of each property over the trace as a strip with a cursor. True is a thick bar and
// false a thin one, so the strips do not depend on colour.

import { byId, makeElement, makeSvg } from "./dom.js";
import { page, goTo, nav, source, stateAt } from "./navigation.js";
import { propertyStatus } from "./state_view.js";

const MODALITY_LABELS = {
  always: "invariant",
  "eventually-always": "liveness",
  sometimes: "reachability",
  "leads-to": "liveness",
};
const STATUS_SYMBOLS = { true: "✓", met: "✓", false: "✕", pending: "…", unmet: "–" };
const STATUS_LABELS = {
  true: "holds",
  met: "reached",
  false: "violated",
  pending: "pending",
  unmet: "not reached",
};

let renderedPath = null; // the path that the strips show
const cursors = [],
  valueElements = [];

export function showProperties() {
  if (renderedPath !== nav.path) drawStrips();
  const { truthValues, violations } = source.state(stateAt(nav.position));
  page.properties.forEach((property, i) => {
    let status = propertyStatus(property, truthValues[i]);
    if (status === "unmet" && wasTrue(i)) status = "met";
    valueElements[i].textContent =
      `${STATUS_SYMBOLS[status]} ${STATUS_LABELS[status]}` +
      (violations[i] ? `: ${violations[i]}` : "");
    valueElements[i].className = `value ${status}`;
    cursors[i].setAttribute("x1", nav.position + 0.5);
    cursors[i].setAttribute("x2", nav.position + 0.5);
  });
}

const firstTruePositions = []; // by property; Infinity if never true
function wasTrue(property) {
  return firstTruePositions[property] <= nav.position;
}

// Returns the intervals of the path in which a property is constant, as [value, first, last].
function computeIntervals(property) {
  const list = [];
  for (let i = 0; i <= nav.path.length; ++i) {
    const value = source.state(stateAt(i)).truthValues[property];
    const previous = list[list.length - 1];
    if (previous && previous[0] === value) previous[2] = i;
    else list.push([value, i, i]);
  }
  return list;
}

function drawStrips() {
  renderedPath = nav.path;
  const box = byId("properties");
  box.replaceChildren();
  const length = nav.path.length + 1;
  page.properties.forEach((property, i) => {
    const intervals = computeIntervals(i);
    const found = intervals.find(([value]) => value);
    firstTruePositions[i] = found ? found[1] : Infinity;
    const row = makeElement("div", undefined, "property");
    const name = makeElement("div", property.name, "name");
    name.title = property.description;
    name.append(makeElement("small", MODALITY_LABELS[property.modality] || property.modality));
    valueElements[i] = makeElement("div", "", "value");
    row.append(name, valueElements[i], drawStrip(property, i, intervals, length));
    box.append(row);
  });
}

function drawStrip(property, i, intervals, length) {
  const svg = makeSvg("svg", {
    viewBox: `0 0 ${length} 10`,
    preserveAspectRatio: "none",
    role: "img",
  });
  // Use one SVG path per value, since a trace may have thousands of intervals.
  const shapes = { true: "", false: "" };
  const descriptions = [];
  for (const [value, first, last] of intervals) {
    shapes[value] += value
      ? `M${first} 0h${last - first + 1}v10H${first}Z`
      : `M${first} 3h${last - first + 1}v4H${first}Z`;
    descriptions.push(`${value} from ${first === 0 ? "the start" : `event ${first}`}`);
  }
  for (const value of [true, false]) {
    svg.append(makeSvg("path", { class: propertyStatus(property, value), d: shapes[value] }));
  }
  svg.setAttribute("aria-label", `${property.name}: ${descriptions.slice(0, 20).join(", ")}`);
  cursors[i] = makeSvg("line", { class: "cursor", y1: 0, y2: 10 });
  svg.append(cursors[i]);
  svg.addEventListener("click", (event) => {
    const bounds = svg.getBoundingClientRect();
    goTo(Math.floor(((event.clientX - bounds.left) / bounds.width) * length));
  });
  return svg;
}
