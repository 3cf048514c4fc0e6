// The lines between the nodes' cards, and the messages that move from card to card. stage.js has
// drawn the cards, and each waiting message above its receiver. Lengths are in pixels.

import { byId, el, hues, setChildren, svg } from "./dom.js";
import { isFault, labelFrame } from "./sequence.js";

const SAME_COLUMN = 40; // the greatest distance between the centres of elements in one column
const REPLICATION_INSET = 22; // of the line from a card's left edge
const CURVE_OFFSET = 0.4; // from a card's centre to the end of a curve, as a share of its width
const REPLY_HEIGHT = 30;

const findCard = (name) => document.querySelector(`.card[data-node="${CSS.escape(name)}"]`);
export const identifyMessage = ({ from, to, connection }) => `${from} ${to} ${connection}`;
const findMessage = (id) => byId("shards").querySelector(`[data-message="${CSS.escape(id)}"]`);

// Returns the centre (`x`, `y`), `top`, `bottom` and `width` of an element, relative to #routes,
// the SVG layer on which the lines between the cards are drawn.
function measure(element) {
  const origin = byId("routes").getBoundingClientRect();
  const { left, width, height, y } = element.getBoundingClientRect();
  const [x, top] = [left - origin.left + width / 2, y - origin.top];
  return { x, y: top + height / 2, top, bottom: top + height, width };
}

// A vertical line between a replica and its master, if their cards are in one column.
function drawReplicationRoute(node) {
  if (!node.master || !findCard(node.master)) return null;
  const [upper, lower] = [findCard(node.master), findCard(node.name)].map(measure)
    .sort((a, b) => a.top - b.top);
  if (Math.abs(upper.x - lower.x) > SAME_COLUMN) return null;
  const d = `M${lower.x - lower.width / 2 + REPLICATION_INSET} ${upper.bottom} V${lower.top}`;
  return svg("path", { d, class: `replication ${hues.get(node.name)}` });
}

// A curve from the sender's card to the nearer side of the message, if that is shown.
function drawMessageRoute(message) {
  const element = findMessage(identifyMessage(message));
  if (!element) return null;
  const [from, to] = [findCard(message.from), element].map(measure);
  const side = Math.abs(to.x - from.x) > SAME_COLUMN ? Math.sign(to.x - from.x) : 0;
  const x = from.x + side * from.width * CURVE_OFFSET;
  const y = to.top > from.top ? from.bottom : from.top;
  const d = `M${x} ${y} Q${x} ${to.y} ${to.x - (side * to.width) / 2} ${to.y}`;
  return svg("path", { d, class: element.className.replace("message", "") });
}

// An arrow from a MOVED or ASK reply to the card of the node that it names.
function drawRedirectionRoute() {
  const reply = byId("shards").querySelector("[data-target]");
  const isVisible = Boolean(reply?.offsetParent);
  if (!isVisible || !findCard(reply.dataset.target)) return null;
  const [from, to] = [reply, findCard(reply.dataset.target)].map(measure);
  const side = Math.sign(to.x - from.x);
  const [x, y] = [to.x - side * to.width * CURVE_OFFSET, to.bottom + 3]; // of the arrowhead
  const startY = from.bottom - REPLY_HEIGHT / 2;
  const d = `M${from.x + (side * from.width) / 2} ${startY} Q${x} ${startY} ${x} ${y}`;
  return [svg("path", { d, class: "redirect" }),
    svg("polygon", { points: `${x},${y - 2} ${x - 6},${y + 9} ${x + 6},${y + 9}` })];
}

export const drawRoutes = ({ nodes, messages }) => setChildren(byId("routes"),
  nodes.map(drawReplicationRoute), messages.map(drawMessageRoute), drawRedirectionRoute());

// Returns the CSS translation that moves the centre of the element `to` onto that of `from`.
function offsetBetween(from, to) {
  const [a, b] = [from, to].map(measure);
  return `${a.x - b.x}px ${a.y - b.y}px`;
}

// Moves the message or command of `frame`, one event, to its receiver. Resolves on arrival.
// Operators and clients have no card, so their commands start at the time controls (#time).
export async function animateArrival(frame, duration) {
  const receiver = findCard(frame.to);
  if (!receiver || isFault(frame)) return;
  const waiting = ["bus", "replication", "migration"]
    .map((connection) => findMessage(identifyMessage({ ...frame, connection }))).find(Boolean);
  const start = (frame.kind === "deliver" && waiting) || findCard(frame.from) || byId("time");
  const label = labelFrame(frame, 40);
  const moving = el("span", { class: `moving ${hues.get(frame.from) ?? ""}` }, label);
  document.body.append(moving);
  const target = receiver.getBoundingClientRect();
  moving.style.left = `${target.left + (target.width - moving.offsetWidth) / 2}px`;
  moving.style.top = `${target.top + (target.height - moving.offsetHeight) / 2}px`;
  const translate = [offsetBetween(start, receiver), "0 0"];
  if (start === waiting) waiting.style.visibility = "hidden";
  await moving.animate({ translate }, { duration, easing: "ease-in-out" }).finished;
  moving.remove();
}

// Moves a new message from its sender to its place above the receiver.
export function animateDeparture(message) {
  const element = findMessage(identifyMessage(message));
  if (!element) return;
  const translate = [offsetBetween(findCard(message.from), element), "0 0"];
  element.animate({ translate, opacity: [0.2, 1] }, { duration: 450, easing: "ease-out" });
}
