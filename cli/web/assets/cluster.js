// The cluster as a picture. Each node points at the one that it takes for the owner of the slot, in
// that one's colour; who takes himself for it has the slot beside him. Where all agree, all arrows
// end at one node; where the slot is nobody's, it lies in the middle and the arrows lead nowhere.

import { aside, at, cross, make, makeSvg, sizeOf, tip } from "./dom.js";
import { about, here, lastEvent, redraw, source, stateAt } from "./journey.js";
import { listOf } from "./possible.js";
import { colourOf, isPrivate, nodes, ownerFor, ownersOf, shown, viewOf } from "./reading.js";

let chosen = null;  // the node, or "A B" the link, that the card below the picture is about

export function showCluster() {
  const view = viewOf(stateAt(here.position));
  at("cluster-title").textContent = `Who has slot ${shown.slot}?`;
  const focused = document.activeElement && document.activeElement.id;
  at("picture").replaceChildren(clusterPicture("picture", view, true));
  if (focused && /^(node|link)-/.test(focused)) at(focused).focus({ preventScroll: true });
  showCard(view);
}

// To fill the element `id`. `live`: with what is on its way, and nodes and links to be chosen.
export function clusterPicture(id, view, live = false) {
  const width = sizeOf(id).width || 340;
  const layout = layoutOf(width);
  const svg = makeSvg("svg", { width, height: layout.height, role: live ? "group" : "img",
                               "aria-label": "The cluster" });
  if (live) svg.append(...links(layout), ...cuts(layout));
  svg.append(...pointers(layout, view));
  if (live) svg.append(...post(layout), ...deed(layout));
  for (const { name, kind } of about.actors) {
    const shape = kind === "node" ? nodeShape(layout, view, name) : person(layout, view, name);
    if (live && kind === "node") choosable(shape, name, `node-${name}`);
    svg.append(shape);
  }
  svg.append(...tokens(layout, view));
  return svg;
}

// Nodes on a ring that fills the width, the first two on top; operators and clients above it.
function layoutOf(width) {
  const many = nodes.length;
  const height = many < 3 ? 250 : many > 6 ? 400 : 300;
  const r = Math.max(13, Math.min(27, (width / many) * 0.3));
  const ring = nodes.map((_, i) => -Math.PI / 2 + ((i - 0.5) * 2 * Math.PI) / many);
  const ys = ring.map(Math.sin);
  const top = 58 + r, deep = height - 32 - r - top;
  const high = Math.max(...ys) - Math.min(...ys);
  const wide = Math.min(width / 2 - r - 24, 230);
  const place = new Map();
  nodes.forEach((name, i) => {
    place.set(name, { x: width / 2 + wide * Math.cos(ring[i]),
                      y: high < 0.1 ? top + 35 : top + (deep * (ys[i] - Math.min(...ys))) / high,
                      r });
  });
  const people = about.actors.filter((actor) => actor.kind !== "node");
  people.forEach(({ name }, i) => {
    place.set(name, { x: (width * (i + 1)) / (people.length + 1), y: 13, r: 12 });
  });
  const way = many === 3 ? 0.33 : 0.45;  // between the arrows
  const middle = { x: width / 2, y: many < 3 ? height - 50 : top + deep * way };
  return { width, height, middle, place, of: (actor) => place.get(about.actors[actor].name) };
}

// The line between two circles: from edge to edge, bent to its left so that two can pass.
function between(from, to, bend) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const ux = (to.x - from.x) / length, uy = (to.y - from.y) / length;
  const x1 = from.x + ux * (from.r + 4) + uy * bend, y1 = from.y + uy * (from.r + 4) - ux * bend;
  const x2 = to.x - ux * (to.r + 6) + uy * bend, y2 = to.y - uy * (to.r + 6) - ux * bend;
  return { x1, y1, x2, y2 };
}

function arrow(from, to, bend, className, colour) {
  const line = between(from, to, bend);
  const group = makeSvg("g", { class: className });
  if (colour) group.style.color = colour;
  group.append(makeSvg("line", line), tip(line.x1, line.y1, line.x2, line.y2, ""));
  return group;
}

function pointers(layout, view) {
  const shapes = [];
  for (const name of nodes) {
    const owner = ownerFor(view, name);
    if (view.get(name).down || owner === name || !layout.place.has(owner)) continue;
    shapes.push(arrow(layout.place.get(name), layout.place.get(owner), 7, "points",
                      colourOf(owner)));
  }
  return shapes;
}

// In a game links can be chosen, to be cut; more than those of five nodes would be in the way.
function links(layout) {
  if (!about.game || nodes.length > 5) return [];
  return nodes.flatMap((a, i) => nodes.slice(i + 1).map((b) => {
    const line = between(layout.place.get(a), layout.place.get(b), 0);
    const group = makeSvg("g", { class: "link", "aria-label": `The link between ${a} and ${b}` });
    group.append(makeSvg("line", { ...line, class: "reach" }), makeSvg("line", line));
    return choosable(group, `${a} ${b}`, `link-${a}-${b}`);
  }));
}

function choosable(group, what, id) {
  const button = { id, role: "button", tabindex: 0, "aria-pressed": chosen === what };
  for (const [name, value] of Object.entries(button)) group.setAttribute(name, value);
  const choose = () => { chosen = chosen === what ? null : what; showCluster(); };
  group.addEventListener("click", choose);
  group.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation();
    choose();
  });
  return group;
}

// Links that were cut by an event and not mended by a later one.
function cuts(layout) {
  const cut = new Map();
  for (const { event } of here.path.slice(0, here.position)) {
    if (event.actors.length !== 2) continue;
    const pair = [...event.actors].sort().join();
    if (event.kind === "fault" && event.label.includes(" cut")) cut.set(pair, event.actors);
    if (event.kind === "mending") cut.delete(pair);
  }
  return [...cut.values()].map(([a, b]) => {
    const line = between(layout.of(a), layout.of(b), -12);
    const group = makeSvg("g", { class: "cut" });
    group.append(makeSvg("line", line),
                 cross((line.x1 + line.x2) / 2, (line.y1 + line.y2) / 2, 6));
    return group;
  });
}

// Messages on their way, as envelopes; several on one link lie behind each other.
function post(layout) {
  const shapes = [], count = new Map();
  for (const { link, sent, end } of here.arrows) {
    if (sent > here.position || end <= here.position) continue;
    const [from, to] = about.links[link];
    const pair = `${from} ${to}`;
    const before = count.get(pair) || 0;
    count.set(pair, before + 1);
    if (before > 2) continue;
    const line = between(layout.of(from), layout.of(to), 18);
    const way = 0.3 + before * 0.12;
    const x = line.x1 + (line.x2 - line.x1) * way, y = line.y1 + (line.y2 - line.y1) * way;
    const shape = makeSvg("path", { class: "letter", d: `M${x - 7} ${y - 5}h14v10h-14zl7 6l7 -6` });
    shape.append(makeSvg("title", {}, `from ${about.actors[from].name} to ` +
                                      about.actors[to].name));
    shapes.push(shape);
  }
  return shapes;
}

// What has just happened: who told whom.
function deed(layout) {
  const event = lastEvent();
  if (!event || event.kind === "fault" || event.kind === "mending") return [];
  const [from, ...others] = event.actors;
  if (event.kind === "message") {
    return others.map((to) => arrow(layout.of(from), layout.of(to), 18, "message deed"));
  }
  return others.map((to) => {  // from above, where the node's answer stands
    const place = layout.of(to);
    const r = place.y <= layout.middle.y ? place.r + 26 : place.r;
    return arrow(layout.of(from), { ...place, r }, 0, "call deed");
  });
}

function says(view, name) {
  const owner = ownerFor(view, name);
  const { status } = view.get(name);
  if (status) return status;
  return owner === name ? "I have it" : owner === "nobody" || !owner ? "nobody has it"
                                                                       : `${owner} has it`;
}

function nodeShape(layout, view, name) {
  const { x, y, r } = layout.place.get(name);
  const one = view.get(name);
  const marked = ["migrating", "importing"].some((word) => one.values.has(`${word} ${shown.slot}`));
  const group = makeSvg("g", { class: `node${one.status ? " away" : ""}`,
                               "aria-label": `${name}: ${says(view, name)}` });
  group.style.color = colourOf(name);
  if (marked && !one.down) {
    group.append(makeSvg("circle", { class: "mark", cx: x, cy: y, r: r + 5 }));
  }
  group.append(makeSvg("circle", { class: "disc", cx: x, cy: y, r }));
  if (one.down) group.append(cross(x, y, r * 0.7));
  group.append(makeSvg("text", { class: "name", x, y: y + 5 }, name), bubble(layout, view, name));
  return group;
}

// What the node answers, on the side away from the middle, on the colour of whom it names.
function bubble(layout, view, name) {
  const { x, y, r } = layout.place.get(name);
  const text = layout.width / nodes.length < 60 ? ownerFor(view, name) || "" : says(view, name);
  const width = text.length * 6.6 + 14;
  const above = y <= layout.middle.y;
  const top = above ? y - r - 28 : y + r + 8;
  const left = Math.max(1, Math.min(layout.width - width - 1, x - width / 2));
  const group = makeSvg("g", { class: "bubble" });
  group.style.color = view.get(name).status ? "var(--soft)" : colourOf(ownerFor(view, name));
  group.append(makeSvg("rect", { x: left, y: top, width, height: 20, rx: 10 }),
               makeSvg("text", { x: left + width / 2, y: top + 14 }, text));
  return group;
}

function person(layout, view, name) {
  const { x, y } = layout.place.get(name);
  const progress = view.get(name).facts.find((fact) => fact.subject === "progress");
  const next = progress && progress.text.endsWith(" next");
  const text = !progress ? name : next ? `${name}: ${nextStep(progress.value)}`
                                       : `${name}: ${progress.value}`;
  const ended = progress && !next;
  const width = text.length * 6.8 + 20;
  const group = makeSvg("g", { class: ended ? "person ended" : "person" });
  group.append(makeSvg("rect", { x: x - width / 2, y: y - 12, width, height: 24, rx: 4 }),
               makeSvg("text", { x, y: y + 4 }, text));
  return group;
}

export function nextStep(label) {
  return `${/^\d/.test(label) ? "step " : ""}${label} next`;
}

// The slot itself: beside each node that claims it, or in the middle if none does.
function tokens(layout, view) {
  const owners = ownersOf(view);
  const width = Math.max(30, shown.slot.length * 8 + 14);
  const draw = (x, y, className) => {
    const group = makeSvg("g", { class: className });
    group.append(makeSvg("rect", { x: x - width / 2, y: y - 12, width, height: 24, rx: 5 }),
                 makeSvg("text", { x, y: y + 5 }, shown.slot));
    return group;
  };
  if (owners.length === 0) {
    const { x, y } = layout.middle;
    const group = draw(x, y, "token nobody");
    group.append(makeSvg("text", { class: "whose", x, y: y + 28 }, "nobody's"));
    return [group];
  }
  return owners.map((name) => {
    const { x, y, r } = layout.place.get(name);
    const outwards = x < layout.middle.x - 1 ? -1 : 1;
    const beside = x + outwards * (r + 8 + width / 2);
    const fits = beside > width / 2 && beside < layout.width - width / 2;
    const group = fits ? draw(beside, y, "token") : draw(x, y + r + 18, "token");
    group.style.color = colourOf(name);
    return group;
  });
}

function showCard(view) {
  const card = at("card");
  card.hidden = chosen === null;
  if (chosen === null) return;
  const ends = chosen.split(" ");
  if (ends.length === 2) {
    card.replaceChildren(make("strong", `The link between ${ends[0]} and ${ends[1]}`));
  } else {
    const { facts, status } = view.get(chosen);
    const own = facts.filter((fact) => !isPrivate(fact.subject));
    card.replaceChildren(make("strong", `${chosen} ${status || "believes"}: `),
                         own.map((fact) => fact.text).join(" · "), aside("."));
  }
  if (about.game) card.append(listOf(source.state(stateAt(here.position)).events
      .filter((event) => befalls(event, ends)), null));
}

// What breaks or mends the node, or the link, and what arrives on that.
function befalls({ kind, actors }, ends) {
  const names = actors.map((actor) => about.actors[actor].name);
  const all = ends.every((name) => names.includes(name));
  if (ends.length === 1) return all && names.length === 1 && ["fault", "mending"].includes(kind);
  return all && kind !== "step";
}

export function startCluster() {
  const choice = at("slots");
  choice.hidden = about.slots.length < 2;
  choice.append(...about.slots.map((slot) => make("option", slot)));
  choice.value = shown.slot;
  choice.addEventListener("change", () => { shown.slot = choice.value; redraw(); });
}
