// Draws the trace as a sequence diagram with one lifeline per actor. A node's lifeline has the
// colour of the slot's owner in its local view, and is thick while the node claims the slot. Only
// visible rows are rendered, so traces with thousands of events scroll smoothly.

import {
  byId,
  drawCross,
  makeElement,
  makeSvg,
  formatNumber,
  pluralize,
  getSize,
  drawArrowHead,
} from "./dom.js";
import { page, goTo, nav, onBranch, showNoOps, stateAt } from "./navigation.js";
import {
  isReplica,
  nodeColour,
  nodes,
  ownerInView,
  selection,
  getLocalViews,
} from "./state_view.js";

const ROW_HEIGHT = 34;

// Returns the x coordinates of the lifelines and of the event captions.
function computeColumns() {
  const width = getSize("actors").width || 300;
  const narrow = width < 520;
  const n = page.actors.length;
  const gap = Math.max(24, Math.min(78, (width * (narrow ? 0.46 : 0.5)) / n));
  return { width, narrow, gap, x: (i) => gap * (i + 0.5), text: gap * n + 6 };
}

function showActors(layout) {
  const headers = byId("actors");
  headers.replaceChildren();
  page.actors.forEach(({ name, kind }, i) => {
    const last = i === page.actors.length - 1; // may overflow to the right
    const maxChars = Math.max(3, Math.floor(layout.gap / 8));
    const truncated = !last && name.length > maxChars;
    const header = makeElement("span", truncated ? name.slice(0, maxChars - 1) + "…" : name);
    if (last && name.length > maxChars) header.className = "end";
    if (kind === "node") header.style.color = nodeColour(name);
    header.style.left = `${layout.x(i)}px`;
    headers.append(header);
  });
}

let rendered = {}; // parameters of the last render, to skip redundant ones
let scrollOffset = 0;

export function showDiagram(follow) {
  const layout = computeColumns();
  const current = nav.rowOf[nav.position];
  if (rendered.rows !== nav.rows || rendered.width !== layout.width) {
    showActors(layout);
    showLegend();
    byId("no-ops-label").hidden = nav.noOpCount === 0;
    byId("no-ops-label").querySelector("span").textContent =
      `Show no-op events (${formatNumber(nav.noOpCount)})`;
    // The extra half row shows the direction of messages still in flight at the end.
    byId("canvas").style.height = `${(nav.rows.length + 0.5) * ROW_HEIGHT}px`;
    rendered = { height: byId("rows").clientHeight };
  }
  const { height } = rendered;
  const top = current * ROW_HEIGHT;
  if (follow && (top < scrollOffset + ROW_HEIGHT || top > scrollOffset + height - 2 * ROW_HEIGHT)) {
    byId("rows").scrollTop = Math.max(0, top - height / 2);
    scrollOffset = byId("rows").scrollTop;
  }
  const first = Math.max(0, Math.floor(scrollOffset / ROW_HEIGHT) - 4);
  const last = Math.min(nav.rows.length - 1, Math.ceil((scrollOffset + height) / ROW_HEIGHT) + 4);
  const viewport = {
    rows: nav.rows,
    slot: selection.slot,
    width: layout.width,
    height,
    first,
    last,
  };
  if (Object.keys(viewport).some((key) => viewport[key] !== rendered[key])) {
    rendered = viewport;
    byId("canvas").replaceChildren(
      makeElement("div", undefined, "band"),
      drawRows(layout, first, last),
    );
    for (let row = first; row <= last; ++row) byId("canvas").append(makeRow(layout, row));
    markNoReturn(first, last);
  }
  highlightRow(first, last, current);
}

function highlightRow(first, last, current) {
  byId("canvas").querySelector(".band").style.top = `${current * ROW_HEIGHT}px`;
  for (let row = first; row <= last; ++row) {
    const element = byId(`row-${row}`);
    element.setAttribute("aria-selected", String(row === current));
    element.classList.toggle("current", row === current);
    element.classList.toggle("future", row > current);
  }
  byId("rows").setAttribute("aria-activedescendant", `row-${current}`);
}

// Returns an element with the step name, if any, and the caption of the event.
export function makeCaption(event, narrow) {
  const content = makeElement("span", undefined, "caption");
  if (event.step) content.append(makeElement("span", event.step, "chip"), " ");
  content.append(narrow ? event.caption.replace("CLUSTER ", "") : event.caption);
  return content;
}

// Marks promotions and demotions, which the caption of a message does not reveal.
function makeRoleChips({ from, to }) {
  const [before, after] = [getLocalViews(from), getLocalViews(to)];
  return nodes
    .filter((name) => isReplica(before, name) !== isReplica(after, name))
    .map((name) => `${name} ${isReplica(after, name) ? "demoted" : "promoted"}`)
    .flatMap((text) => [makeElement("span", text, "chip"), " "]);
}

function makeRow(layout, row) {
  const { first, last, noOp } = nav.rows[row];
  const element = makeElement("div", undefined, noOp ? "row no-op" : "row");
  element.id = `row-${row}`;
  element.setAttribute("role", "option");
  element.setAttribute("aria-posinset", row + 1);
  element.setAttribute("aria-setsize", nav.rows.length);
  element.style.top = `${row * ROW_HEIGHT}px`;
  element.style.left = `${layout.text}px`;
  if (row === 0) element.append(makeElement("span", "start", "caption"));
  else if (last > first) {
    element.append(
      makeElement("span", `${pluralize(last - first + 1, "event")}: no change`, "caption"),
    );
  } else {
    const caption = makeCaption(nav.path[first - 1].event, layout.narrow);
    caption.prepend(...makeRoleChips(nav.path[first - 1]));
    element.append(caption);
    element.title = nav.path[first - 1].event.label;
  }
  element.addEventListener("click", () => goTo(last));
  return element;
}

// Returns the number of events after which the violation is inevitable, or null if the current path
// does not reach that point.
export function findPointOfNoReturn() {
  if (!page.explanation || page.explanation.no_return === null) return null;
  const position = page.explanation.no_return;
  return onBranch() && nav.prefix < position ? null : position;
}

function markNoReturn(first, last) {
  const position = findPointOfNoReturn();
  if (position === null || position >= nav.rowOf.length) return;
  const row = nav.rowOf[position];
  if (row < first || row > last) return;
  const content = byId(`row-${row}`).querySelector(".caption");
  content.prepend(makeElement("span", "point of no return", "no-return"), " ");
}

function drawRows(layout, first, last) {
  const top = first * ROW_HEIGHT;
  const svg = makeSvg("svg", {
    width: layout.width,
    height: (last - first + 1) * ROW_HEIGHT,
    "aria-hidden": "true",
  });
  svg.style.top = `${top}px`;
  const y = (row) => row * ROW_HEIGHT + ROW_HEIGHT / 2 - top;
  for (let row = first; row <= last; ++row) drawLifelines(svg, layout, row, y);
  const rowOf = (position) => (position < nav.rowOf.length ? nav.rowOf[position] : nav.rows.length);
  for (const arrow of nav.arrows) {
    const sent = rowOf(arrow.sent),
      end = rowOf(arrow.end);
    if (end < first || sent > last || sent === end) continue;
    drawMessage(svg, layout, { ...arrow, sent, end }, y);
  }
  for (let row = Math.max(1, first); row <= last; ++row) drawEvent(svg, layout, row, y);
  return svg;
}

function drawLifelines(svg, layout, row, y) {
  const view = getLocalViews(stateAt(nav.rows[row].last));
  const before = getLocalViews(stateAt(nav.rows[Math.max(0, row - 1)].last));
  const isAborted = (actor) => actor.values.get("progress") === "aborted";
  page.actors.forEach(({ name, kind }, i) => {
    const actorView = view.get(name);
    if (isAborted(actorView)) {
      // The lifeline ends here.
      if (isAborted(before.get(name))) return;
      svg.append(
        makeSvg("line", {
          class: "lifeline",
          x1: layout.x(i) - 7,
          x2: layout.x(i) + 7,
          y1: y(row) + 10,
          y2: y(row) + 10,
        }),
      );
      return;
    }
    const owner = ownerInView(view, name);
    const isOwner = kind === "node" && owner === name;
    const lifeline = makeSvg("line", {
      class: `lifeline${actorView.status ? " down" : isOwner ? " owner" : ""}`,
      x1: layout.x(i),
      x2: layout.x(i),
      y1: y(row),
      y2: y(row + 1),
    });
    if (kind === "node" && !actorView.status) lifeline.style.stroke = nodeColour(owner);
    svg.append(lifeline);
  });
}

function drawMessage(svg, layout, { link, sent, end, outcome }, y) {
  const [from, to] = page.links[link];
  const x1 = layout.x(from),
    y1 = y(sent);
  let x2 = layout.x(to),
    y2 = y(end);
  const delivered = outcome === "delivered";
  if (!delivered) {
    // Undelivered messages stop halfway.
    x2 = x1 + (x2 - x1) * 0.55;
    y2 = y1 + Math.min(y2 - y1, ROW_HEIGHT) * 0.75;
  }
  const kind = outcome === "lost" ? "lost" : delivered ? "message" : "message in-flight";
  svg.append(makeSvg("line", { class: kind, x1, y1, x2, y2 }));
  if (delivered) svg.append(drawArrowHead(x1, y1, x2, y2, "message"));
  else if (outcome === "lost") svg.append(drawCross(x2, y2, 4));
}

function drawEvent(svg, layout, row, y) {
  const { first, last } = nav.rows[row];
  if (last > first) return;
  const { actors, kind } = nav.path[first - 1].event;
  if (kind === "fault") {
    for (const actor of actors) svg.append(drawCross(layout.x(actor), y(row), 7));
    return;
  }
  if (kind === "step") {
    const x1 = layout.x(actors[0]);
    for (const other of actors.slice(1)) {
      const x2 = layout.x(other);
      svg.append(
        makeSvg("line", { class: "call", x1, x2, y1: y(row), y2: y(row) }),
        drawArrowHead(x1, y(row), x2, y(row), "call"),
      );
    }
  }
  const actorIndex = kind === "message" ? actors[1] : actors[0];
  svg.append(
    makeSvg("circle", {
      class: kind === "recovery" ? "recovery" : "dot",
      cx: layout.x(actorIndex),
      cy: y(row),
      r: 4.5,
    }),
  );
}

// Lists only the symbols that occur in this trace.
function showLegend() {
  const outcomes = new Set(nav.arrows.map(({ outcome }) => outcome));
  const kinds = new Set(nav.path.map(({ event }) => event.kind));
  const down = nav.path.some(({ to }) =>
    [...getLocalViews(to).values()].some(({ status }) => status),
  );
  const entries = [
    ["owner", "slot owner", true],
    ["call", "command", kinds.has("step")],
    ["message", "message", outcomes.has("delivered")],
    ["in-flight", "in flight", outcomes.has("in-flight")],
    ["lost", "lost", outcomes.has("lost")],
    ["down", "down", down],
    ["fault", "fault", kinds.has("fault")],
  ];
  byId("legend").replaceChildren(makeElement("span", "time runs downwards"));
  for (const [name, text, occurs] of entries) {
    if (!occurs) continue;
    const item = makeElement("span");
    item.append(makeElement("i", undefined, `key ${name}`), text);
    byId("legend").append(item);
  }
}

export function initDiagram() {
  let framePending = false;
  byId("rows").addEventListener("scroll", () => {
    if (framePending) return;
    framePending = true;
    requestAnimationFrame(() => {
      framePending = false;
      scrollOffset = byId("rows").scrollTop;
      showDiagram(false);
    });
  });
  byId("no-ops").addEventListener("change", () => showNoOps(byId("no-ops").checked));
}
