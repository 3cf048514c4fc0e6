// Draws the cluster. Each node has an arrow to the slot's owner in its local view, in the owner's
// colour. The slot is drawn next to each node that claims it, or in the middle if it has no owner.

import {
  screenReaderText,
  byId,
  drawCross,
  makeElement,
  makeSvg,
  getSize,
  drawArrowHead,
} from "./dom.js";
import { page, nav, lastEvent, redraw, source, stateAt } from "./navigation.js";
import { makeEventList } from "./enabled_events.js";
import {
  isReplica,
  nodeColour,
  nodes,
  ownerInView,
  findOwners,
  selection,
  getLocalViews,
} from "./state_view.js";

let selected = null; // one node name, or two for a link; shown in the card

export function showCluster() {
  const view = getLocalViews(stateAt(nav.position));
  byId("cluster-title").textContent = `Owner of slot ${selection.slot}`;
  const focused = document.activeElement && document.activeElement.id;
  byId("picture").replaceChildren(drawCluster("picture", view, true));
  if (focused && /^(node|link)-/.test(focused)) byId(focused).focus({ preventScroll: true });
  showCard(view);
}

// Returns an SVG sized for the element `id`. If `interactive`, it includes in-flight messages, and
// nodes and links can be selected.
export function drawCluster(id, view, interactive = false) {
  const width = getSize(id).width || 340;
  const layout = computeLayout(width);
  const svg = makeSvg("svg", {
    width,
    height: layout.height,
    role: interactive ? "group" : "img",
    "aria-label": "Cluster",
  });
  if (interactive) svg.append(...drawLinks(layout), ...drawPartitions(layout));
  svg.append(...drawOwnerArrows(layout, view));
  if (interactive) svg.append(...drawInFlightMessages(layout), ...drawLastEvent(layout));
  for (const { name, kind } of page.actors) {
    const shape = kind === "node" ? drawNode(layout, view, name) : drawActor(layout, view, name);
    if (interactive && kind === "node") makeSelectable(shape, [name], `node-${name}`);
    svg.append(shape);
  }
  svg.append(...drawSlotTokens(layout, view));
  return svg;
}

// Returns the order of the nodes on the ring. Replicas are next to their initial master, and those
// of the first master come last, so that the first two masters stay adjacent.
function orderNodes() {
  const replicasOf = (name) =>
    page.actors.filter(({ master }) => master === name).map((actor) => actor.name);
  const [first, ...others] = page.actors
    .filter(({ kind, master }) => kind === "node" && !master)
    .map(({ name }) => name);
  const shards = [first, ...others.flatMap((name) => [name, ...replicasOf(name)])];
  return [...new Set([...shards, ...replicasOf(first), ...nodes])].filter((name) => name);
}

// Places the nodes on a ring, the first two at the top, and operators and clients above it.
function computeLayout(width) {
  const count = nodes.length;
  const height = count < 3 ? 250 : count > 6 ? 400 : count > 4 ? 340 : 300;
  const r = Math.max(13, Math.min(27, (width / count) * 0.3));
  const ring = nodes.map((_, i) => -Math.PI / 2 + ((i - 0.5) * 2 * Math.PI) / count);
  const ys = ring.map(Math.sin);
  const top = 58 + r,
    ringHeight = height - 32 - r - top;
  const ySpan = Math.max(...ys) - Math.min(...ys);
  const xRadius = Math.min(width / 2 - r - 24, 230);
  const positions = new Map();
  orderNodes().forEach((name, i) => {
    positions.set(name, {
      x: width / 2 + xRadius * Math.cos(ring[i]),
      y: ySpan < 0.1 ? top + 35 : top + (ringHeight * (ys[i] - Math.min(...ys))) / ySpan,
      r,
    });
  });
  const nonNodes = page.actors.filter((actor) => actor.kind !== "node");
  nonNodes.forEach(({ name }, i) => {
    positions.set(name, { x: (width * (i + 1)) / (nonNodes.length + 1), y: 13, r: 12 });
  });
  const fraction = count === 3 ? 0.33 : 0.45; // keeps the middle clear of arrows
  const middle = { x: width / 2, y: count < 3 ? height - 50 : top + ringHeight * fraction };
  return {
    width,
    height,
    middle,
    positions,
    of: (actor) => positions.get(page.actors[actor].name),
  };
}

// Returns a line from the edge of one circle to the other, shifted left by `offset` pixels so that
// opposite directions do not overlap.
function connector(from, to, offset) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const ux = (to.x - from.x) / length,
    uy = (to.y - from.y) / length;
  const x1 = from.x + ux * (from.r + 4) + uy * offset,
    y1 = from.y + uy * (from.r + 4) - ux * offset;
  const x2 = to.x - ux * (to.r + 6) + uy * offset,
    y2 = to.y - uy * (to.r + 6) - ux * offset;
  return { x1, y1, x2, y2 };
}

function drawArrow(from, to, offset, className, colour) {
  const line = connector(from, to, offset);
  const group = makeSvg("g", { class: className });
  if (colour) group.style.color = colour;
  group.append(makeSvg("line", line), drawArrowHead(line.x1, line.y1, line.x2, line.y2, ""));
  return group;
}

function drawOwnerArrows(layout, view) {
  const shapes = [];
  for (const name of nodes) {
    const owner = ownerInView(view, name);
    if (nodes.length > 4 && isReplica(view, name)) continue; // its label names the owner
    if (view.get(name).down || owner === name || !layout.positions.has(owner)) continue;
    shapes.push(
      drawArrow(
        layout.positions.get(name),
        layout.positions.get(owner),
        7,
        "owner-arrow",
        nodeColour(owner),
      ),
    );
  }
  return shapes;
}

// In a playground, a link can be selected to partition it. Omitted above six nodes for legibility.
function drawLinks(layout) {
  if (!page.playground || nodes.length > 6) return [];
  return nodes.flatMap((a, i) =>
    nodes.slice(i + 1).map((b) => {
      const line = connector(layout.positions.get(a), layout.positions.get(b), 0);
      const group = makeSvg("g", { class: "link", "aria-label": `Link between ${a} and ${b}` });
      group.append(makeSvg("line", { ...line, class: "hit-area" }), makeSvg("line", line));
      return makeSelectable(group, [a, b], `link-${a}-${b}`);
    }),
  );
}

function makeSelectable(group, endpoints, id) {
  const isSelected = String(selected) === String(endpoints);
  const button = { id, role: "button", tabindex: 0, "aria-pressed": isSelected };
  for (const [name, value] of Object.entries(button)) group.setAttribute(name, value);
  const toggle = () => {
    selected = isSelected ? null : endpoints;
    showCluster();
  };
  group.addEventListener("click", toggle);
  group.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation();
    toggle();
  });
  return group;
}

// Draws the links that are partitioned at the current position.
function drawPartitions(layout) {
  return source.state(stateAt(nav.position)).partitions.map(([a, b]) => {
    const line = connector(layout.of(a), layout.of(b), -12);
    const group = makeSvg("g", { class: "partition" });
    group.append(
      makeSvg("line", line),
      drawCross((line.x1 + line.x2) / 2, (line.y1 + line.y2) / 2, 6),
    );
    return group;
  });
}

// Draws in-flight messages as envelopes, at most three per sender and receiver.
function drawInFlightMessages(layout) {
  const shapes = [],
    count = new Map();
  for (const { link, sent, end } of nav.arrows) {
    if (sent > nav.position || end <= nav.position) continue;
    const [from, to] = page.links[link];
    const pair = `${from} ${to}`;
    const before = count.get(pair) || 0;
    count.set(pair, before + 1);
    if (before > 2) continue;
    const line = connector(layout.of(from), layout.of(to), 18);
    const fraction = 0.3 + before * 0.12;
    const x = line.x1 + (line.x2 - line.x1) * fraction,
      y = line.y1 + (line.y2 - line.y1) * fraction;
    const shape = makeSvg("path", {
      class: "envelope",
      d: `M${x - 7} ${y - 5}h14v10h-14zl7 6l7 -6`,
    });
    shape.append(makeSvg("title", {}, `from ${page.actors[from].name} to ` + page.actors[to].name));
    shapes.push(shape);
  }
  return shapes;
}

// Draws arrows from the sender of the last event to its receivers.
function drawLastEvent(layout) {
  const event = lastEvent();
  if (!event || event.kind === "fault" || event.kind === "recovery") return [];
  const [from, ...others] = event.actors;
  if (event.kind === "message") {
    return others.map((to) => drawArrow(layout.of(from), layout.of(to), 18, "message last-event"));
  }
  return others.map((to) => {
    const circle = layout.of(to);
    // Stop short of the owner label if it is above the node.
    const r = circle.y <= layout.middle.y ? circle.r + 26 : circle.r;
    return drawArrow(layout.of(from), { ...circle, r }, 0, "call last-event");
  });
}

function formatOwner(view, name) {
  const owner = ownerInView(view, name);
  const { status } = view.get(name);
  if (status) return status;
  return owner === name
    ? "owner: self"
    : owner === "none" || !owner
      ? "unassigned"
      : `owner: ${owner}`;
}

function drawNode(layout, view, name) {
  const { x, y, r } = layout.positions.get(name);
  const actorView = view.get(name);
  const slotIsOpen = ["migrating", "importing"].some((word) =>
    actorView.values.has(`${word} ${selection.slot}`),
  );
  const group = makeSvg("g", {
    class: `node${actorView.status ? " unavailable" : ""}`,
    "aria-label": `${name}: ${formatOwner(view, name)}`,
  });
  group.classList.toggle("replica", !actorView.status && isReplica(view, name));
  group.style.color = nodeColour(name);
  if (slotIsOpen && !actorView.down) {
    group.append(makeSvg("circle", { class: "open-slot", cx: x, cy: y, r: r + 5 }));
  }
  group.append(makeSvg("circle", { class: "disc", cx: x, cy: y, r }));
  if (actorView.down) group.append(drawCross(x, y, r * 0.7));
  group.append(
    makeSvg("text", { class: "name", x, y: y + 5 }, name),
    drawOwnerLabel(layout, view, name),
  );
  return group;
}

// Draws the owner in the node's local view, on the outer side of the node, in the owner's colour.
function drawOwnerLabel(layout, view, name) {
  const { x, y, r } = layout.positions.get(name);
  const text =
    layout.width / nodes.length < 50 ? ownerInView(view, name) || "" : formatOwner(view, name);
  const width = text.length * 6.6 + 14;
  const above = y <= layout.middle.y;
  const top = above ? y - r - 28 : y + r + 8;
  const left = Math.max(1, Math.min(layout.width - width - 1, x - width / 2));
  const group = makeSvg("g", { class: "owner-label" });
  group.style.color = view.get(name).status ? "var(--soft)" : nodeColour(ownerInView(view, name));
  group.append(
    makeSvg("rect", { x: left, y: top, width, height: 20, rx: 10 }),
    makeSvg("text", { x: left + width / 2, y: top + 14 }, text),
  );
  return group;
}

function drawActor(layout, view, name) {
  const { x, y } = layout.positions.get(name);
  const progress = view.get(name).facts.find((fact) => fact.subject === "progress");
  const ended = progress && !progress.routine;
  const text = progress ? `${name}: ${ended ? progress.value : progress.text}` : name;
  const width = text.length * 6.8 + 20;
  const group = makeSvg("g", { class: ended ? "actor ended" : "actor" });
  group.append(
    makeSvg("rect", { x: x - width / 2, y: y - 12, width, height: 24, rx: 4 }),
    makeSvg("text", { x, y: y + 4 }, text),
  );
  return group;
}

// Draws the slot next to each node that claims it, or in the middle if none does.
function drawSlotTokens(layout, view) {
  const owners = findOwners(view);
  const width = Math.max(30, selection.slot.length * 8 + 14);
  const draw = (x, y, className) => {
    const group = makeSvg("g", { class: className });
    group.append(
      makeSvg("rect", { x: x - width / 2, y: y - 12, width, height: 24, rx: 5 }),
      makeSvg("text", { x, y: y + 5 }, selection.slot),
    );
    return group;
  };
  if (owners.length === 0) {
    // With more nodes, arrows cross the middle.
    const x = layout.middle.x - (nodes.length > 4 ? layout.width * 0.12 : 0);
    const { y } = layout.middle;
    const group = draw(x, y, "token unowned");
    group.append(makeSvg("text", { class: "outlined", x, y: y + 28 }, "no owner"));
    return [group];
  }
  return owners.map((name) => {
    const { x, y, r } = layout.positions.get(name);
    const outwards = x < layout.middle.x - 1 ? -1 : 1;
    const tokenX = x + outwards * (r + 8 + width / 2);
    const fits = tokenX > width / 2 && tokenX < layout.width - width / 2;
    const group = fits ? draw(tokenX, y, "token") : draw(x, y + r + 18, "token");
    group.style.color = nodeColour(name);
    return group;
  });
}

function showCard(view) {
  const card = byId("card");
  card.hidden = selected === null;
  if (selected === null) return;
  const endpoints = selected;
  if (endpoints.length === 2) {
    card.replaceChildren(makeElement("strong", `Link between ${endpoints[0]} and ${endpoints[1]}`));
  } else {
    const { facts, status } = view.get(endpoints[0]);
    const visible = facts.filter((fact) => !fact.anchor);
    card.replaceChildren(
      makeElement("strong", `Local view of ${endpoints[0]}${status ? ` (${status})` : ""}: `),
      visible.map((fact) => fact.text).join(" · "),
      screenReaderText("."),
    );
  }
  if (page.playground)
    card.append(
      makeEventList(
        source
          .state(stateAt(nav.position))
          .events.filter((event) => affectsSelection(event, endpoints)),
        null,
      ),
    );
}

// Matches faults and recoveries of the selected node or link, and traffic on the selected link.
function affectsSelection({ kind, actors }, endpoints) {
  const names = actors.map((actor) => page.actors[actor].name);
  const all = endpoints.every((name) => names.includes(name));
  if (endpoints.length === 1)
    return all && names.length === 1 && ["fault", "recovery"].includes(kind);
  return all && kind !== "step";
}

export function initCluster() {
  const select = byId("slots");
  select.hidden = page.slots.length < 2;
  select.append(...page.slots.map((slot) => makeElement("option", slot)));
  select.value = selection.slot;
  select.addEventListener("change", () => {
    selection.slot = select.value;
    redraw();
  });
}
