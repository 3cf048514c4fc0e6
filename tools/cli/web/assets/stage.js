// Draws the cluster: the slot bar, the nodes, the messages and what a client gets.

import { byId, el, hues, isAnimated, keepFocus, nodeName, rich, setChildren, svg } from "./dom.js";
import { shorten, shrinkToFit } from "./dom.js";
import { markSelectedNode, talkTo } from "./console.js";
import { runLine } from "./controls.js";
import { openMessages, openNodeMenu } from "./dialogs.js";
import { hasEngine } from "./engine.js";
import { labelMessage, splitLine } from "./narration.js";
import { findNode, formatRange, listSegments, listShownSlots, lookUp } from "./slots.js";
import { summarizeSlot } from "./slots.js";
import { app, shows } from "./state.js";

const MAX_CARD_KEYS = 4;
const MIN_PIN_DISTANCE = 2400; // in slots; closer keys share a label
let drawn = null; // the cluster on the screen

const tag = (kind, isNew, ...content) =>
  el("span", { class: `tag ${kind} ${isNew ? "changed" : ""}` }, content);
const findCard = (name) => document.querySelector(`.card[data-node="${CSS.escape(name)}"]`);
const identifyMessage = ({ from, to, connection }) => `${from} ${to} ${connection}`;
const findMessage = (id) => byId("shards").querySelector(`[data-message="${CSS.escape(id)}"]`);

function drawSlots(cluster) {
  const segments = shows("state") ? listSegments(cluster, cluster.slot)
    : listSegments(app.root.cluster, null).reduce((merged, { first, last, owners }) => {
      if (`${merged.at(-1)?.owners}` === `${owners}`) merged.at(-1).last = last;
      else merged.push({ first, last, owners, kind: "owned", text: `belongs to ${owners}` });
      return merged;
    }, []);
  const total = segments.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const describe = ({ first, last, text }) =>
    `${formatRange(first, last)} ${text.replaceAll("*", "")}`;
  byId("slots").ariaLabel = `Slots: ${segments.map(describe).join("; ")}`;
  setChildren(byId("slots"), segments.map((segment) => {
    const { first, last, kind, owners } = segment;
    const share = (last - first + 1) / total;
    const owner = owners.join(" + ") || "no owner";
    const long = (text) => el("span", { class: "long" }, text);
    const range = el("span", { class: "range" }, long(" · slots"), ` ${formatRange(first, last)}`);
    const label = first === last ? [long("slot "), `${first} · ${owner}`]
      : [share > 0.03 && el("b", {}, owner), share > 0.2 && range];
    return el("span", {
      class: `${hues.get(owners[0]) ?? ""} ${kind} ${first === last ? "single" : ""}`,
      style: `flex: ${share * 100} 1 0`,
      title: describe(segment),
    }, label);
  }));
}

// Marks the slot of each key on the bar, which is to scale in the levels that hide the views.
function drawPins(cluster) {
  byId("pins").hidden = shows("views");
  const keys = shows("views") ? [] : cluster.nodes
    .flatMap((node) => node.keys.map(([name, , slot]) => ({ name, slot, node: node.name })))
    .sort((a, b) => a.slot - b.slot);
  const groups = [];
  for (const key of keys) {
    if (key.slot - groups.at(-1)?.[0].slot < MIN_PIN_DISTANCE) groups.at(-1).push(key);
    else groups.push([key]);
  }
  const place = ({ slot, node }) => ({ class: hues.get(node), style: `--at: ${slot / 163.84}%` });
  setChildren(byId("pins"), keys.map((key) => el("i", place(key))), groups.map((group) => {
    const [first] = group;
    const names = group.slice(0, 2).map(({ name }) => shorten(name, 12)).join(", ");
    return el("span", place(first), names, group.length > 2 && ", …",
      first.slot === group.at(-1).slot && el("span", { class: "soft long" }, ` → ${first.slot}`));
  }));
}

function drawView(node, was, slot) {
  const [owner, target, source] = ["owners", "migrating", "importing"].map((part) => ({
    name: lookUp(node[part], slot),
    isNew: lookUp(node[part], slot) !== lookUp(was[part], slot),
  }));
  return el("p", { class: "row" },
    el("span", { class: "view" }, "thinks ",
      tag(owner.name ? `owner ${hues.get(owner.name)}` : "bad", owner.isNew, owner.name ?? "none"),
      ` owns ${slot}`),
    target.name && tag("warn", target.isNew, `migrating to ${target.name}`),
    source.name && tag("warn", source.isNew, `importing from ${source.name}`));
}

function drawKeys(node, was, cluster) {
  const isNew = (key) => !was.keys.some((old) => `${old}` === `${key}`);
  const weight = (key) => 2 * isNew(key) + (key[2] === cluster.slot);
  const keys = node.keys.length <= MAX_CARD_KEYS ? node.keys
    : node.keys.toSorted((a, b) => weight(b) - weight(a)).slice(0, MAX_CARD_KEYS - 1);
  return el("p", { class: "row" },
    keys.map((key) => tag("key", isNew(key), shorten(key[0], 16),
      el("span", { class: "soft value" }, `=${shorten(key[1], 16)}`))),
    node.key_count > keys.length && `+${node.key_count - keys.length}`,
    node.key_count === 0 && el("span", { class: "soft" }, "no keys"));
}

function listFlags(node, cluster) {
  if (node.status === "down") return [];
  const cutOff = cluster.partitions.filter(([from]) => from === node.name).map(([, to]) => to);
  return [
    cutOff.length > 0 && ["bad", `no link to ${cutOff.join(", ")}`],
    !node.master && node.suspects.length > 0 && ["warn", `suspects ${node.suspects.join(", ")}`],
    !node.master && !node.ok && ["bad", "refuses clients"],
    node.votes >= 0 && ["warn", `votes: ${node.votes}`],
    ...node.jobs.map((job) => ["warn", job.import ? "receiving a slot" : "sending a slot"]),
    node.writes_paused && ["warn", "writes paused"],
  ].filter(Boolean);
}

// Returns [label, line] for each fault or recovery of a node that the session allows now.
export function listFaults(node, cluster) {
  const isCut = (peer) => cluster.partitions.some((pair) => `${pair}` === `${node.name},${peer}`);
  const own = { up: ["crash", "pause"], paused: ["resume", "crash"], down: ["restart"] };
  const capitalize = (word) => word[0].toUpperCase() + word.slice(1);
  const faults = own[node.status].map((fault) => [capitalize(fault), `${fault} ${node.name}`]);
  if (!app.info.all_faults) {
    return faults.filter(([, line]) => app.current.faults.some((id) => id.split(":")[0] === line));
  }
  return faults.concat(cluster.nodes.filter((peer) => peer !== node).map(({ name }) =>
    isCut(name) ? [`Reconnect to ${name}`, `heal ${node.name} ${name}`]
      : [`Disconnect from ${name}`, `partition ${node.name} ${name}`]));
}

function drawMenu(node, cluster) {
  const attributes = { class: "menu push", "data-key": `menu ${node.name}` };
  if (app.info.all_faults) {
    const onclick = () => openNodeMenu(node.name);
    return el("button", { ...attributes, "aria-label": `Node ${node.name}`, onclick }, "⋯");
  }
  const [label, line] = listFaults(node, cluster)[0] ?? [];
  const onclick = () => runLine(line);
  return label && el("button", { ...attributes, "data-line": line, onclick }, label);
}

function drawCard(node, was, cluster, slots) {
  const hasRoles = app.root.cluster.nodes.some((each) => each.master) || shows("epochs");
  const epoch = node.epoch === was.epoch || was.master ? node.epoch
    : `${was.epoch} → ${node.epoch}`;
  const flags = listFlags(node, cluster).map(([kind, text]) => tag(kind, false, text));
  const classes = `card ${node.status} ${node.master ? "replica" : ""}`;
  const isPromoted = !node.master && findNode(app.root.cluster, node.name).master;
  const onclick = ({ target }) => target.closest("button") || talkTo(node.name);
  return el("div", { class: classes, "data-node": node.name, onclick },
    el("div", { class: "row heading" },
      el("h2", {}, node.name),
      node.status !== "up" ? tag("bad", node.status !== was.status, node.status)
        : isPromoted ? tag("good", Boolean(was.master), "new master")
        : node.master ? el("span", { class: "soft" }, "replica",
          el("span", { class: "long" }, ` of ${node.master}`))
        : el("span", { class: "soft role" }, hasRoles ? "master" : "node"),
      shows("epochs") && !node.master && tag("", node.epoch !== was.epoch, `epoch ${epoch}`),
      drawMenu(node, cluster)),
    shows("state")
      ? [shows("views") && slots.map((slot) => drawView(node, was, slot)),
        drawKeys(node, was, cluster), flags.length > 0 && el("p", { class: "row flags" }, flags)]
      : el("p", { class: "soft" }, "Its view and keys are hidden. Ask it in the console."));
}

export function drawMessage(message, cluster) {
  const { from, to, connection } = message;
  const isHeld = cluster.held.some((pair) => `${pair}` === `${from},${to}`);
  const [label, details] = labelMessage(message);
  const id = identifyMessage(message);
  const button = (kind, line, title, ...content) => el("button", {
    class: kind, title, "data-line": line, "data-key": `${kind} ${id}`,
    disabled: !hasEngine, onclick: () => runLine(line),
  }, content);
  const suffix = connection === "bus" ? "" : ` ${connection}`;
  const hold = isHeld ? "release" : "hold";
  const effect = isHeld ? "Stop holding the messages" : "While time passes, keep back the messages";
  const classes = `message ${hues.get(from)} ${isHeld ? "held" : ""}`;
  return el("span", { class: classes, "data-message": id },
    button("deliver", `deliver ${from} ${to}${suffix}`,
      `Deliver to ${to}${shows("epochs") ? `: ${message.text}` : ""}`,
      nodeName(from), `: ${label}`, el("span", { class: "long" }, details)),
    hasEngine && button("hold", `${hold} ${from} ${to}`, `${effect} from ${from} to ${to}`, hold));
}

function drawInbox(node, cluster) {
  const messages = shows("time") ? cluster.messages.filter(({ to }) => to === node.name) : [];
  const onclick = () => openMessages(node.name, messages, cluster);
  return el("div", { class: "inbox" },
    messages.length > 0 && drawMessage(messages[0], cluster),
    messages.length > 1 &&
      el("button", { class: "more", title: `All messages to ${node.name}`, onclick },
        `+${messages.length - 1}`));
}

// Shows the last command and its reply under the node that has answered.
function drawExchange(name, [line, reply] = [""]) {
  const { node, command } = splitLine(line);
  if (node !== name) {
    return el("div", { class: "exchange" }, el("p", { class: "next" }, "Your commands go here"));
  }
  const [, target] = reply.match(/^\(error\) (?:MOVED|ASK) \d+ (\S+)/) ?? [];
  const kind = target ? "warn" : reply.startsWith("(error)") ? "bad" : "good";
  const text = reply.replace(/^\(error\) /, "").replaceAll(/\s+/g, " ");
  return el("div", { class: "exchange" },
    el("p", { "data-target": target },
      el("code", {}, shorten(command, 60)),
      el("code", { class: kind }, kind === "bad" ? text.split(" ")[0] : shorten(text, 28))));
}

// A node keeps the place of its initial role, so that a failover moves nothing.
function drawNodes(cluster, before, answer) {
  const initial = app.root.cluster.nodes;
  const masters = initial.filter((node) => !node.master);
  const rows = masters.map(() => 0);
  const slots = listShownSlots(cluster);
  const replicas = initial.filter((node) => node.master);
  setChildren(byId("shards"), [...masters, ...replicas].map((first) => {
    const shard = masters.findIndex(({ name }) => name === (first.master ?? first.name));
    const column = Math.max(0, shard);
    const node = findNode(cluster, first.name);
    const style = `grid-area: ${++rows[column]} / ${column + 1}`;
    return el("div", { class: `place ${hues.get(node.name)}`, style },
      drawInbox(node, cluster), drawCard(node, findNode(before, node.name), cluster, slots),
      replicas.length === 0 && app.level && drawExchange(node.name, answer));
  }));
  markSelectedNode();
}

// Scales the cards to the stage, and connects them.
export function layOutStage() {
  if (!drawn) return;
  shrinkToFit(byId("cluster"), byId("shards"));
  const origin = byId("routes").getBoundingClientRect();
  const measure = (element) => {
    const { left, width, height, y } = element.getBoundingClientRect();
    const top = y - origin.top;
    return { x: left - origin.left + width / 2, top, bottom: top + height, width };
  };
  const paths = [];
  for (const node of drawn.nodes.filter((each) => each.master && findCard(each.master))) {
    const [a, b] = [node.master, node.name].map((name) => measure(findCard(name)))
      .sort((p, q) => p.top - q.top);
    const x = b.x - b.width / 2 + 22;
    if (Math.abs(a.x - b.x) > 20) continue;
    const d = `M${x} ${a.bottom} V${b.top}`;
    paths.push(svg("path", { d, class: `replication ${hues.get(node.name)}` }));
  }
  for (const message of drawn.messages) {
    const element = findMessage(identifyMessage(message));
    if (!element) continue;
    const [from, to] = [measure(findCard(message.from)), measure(element)];
    const side = Math.sign(to.x - from.x) * (Math.abs(to.x - from.x) > 40);
    const [x, y] = [from.x + side * from.width * 0.42, to.top > from.top ? from.bottom : from.top];
    const middle = (to.top + to.bottom) / 2;
    const d = `M${x} ${y} Q${x} ${middle} ${to.x - (side * to.width) / 2} ${middle}`;
    paths.push(svg("path", { d, class: element.className.replace("message", "") }));
  }
  const redirection = byId("shards").querySelector("[data-target]");
  if (redirection?.offsetParent && findCard(redirection.dataset.target)) {
    const [from, to] = [redirection, findCard(redirection.dataset.target)].map(measure);
    const side = Math.sign(to.x - from.x);
    const [x, y] = [to.x - side * to.width * 0.4, to.bottom + 3];
    const start = `M${from.x + (side * from.width) / 2} ${from.bottom - 15}`;
    const d = `${start} Q${x} ${from.bottom - 15} ${x} ${y}`;
    paths.push(svg("path", { d, class: "redirect" }),
      svg("polygon", { points: `${x},${y - 2} ${x - 6},${y + 9} ${x + 6},${y + 9}` }));
  }
  setChildren(byId("routes"), paths);
}

function drawProbe({ key, hops, loops }) {
  return el("p", { class: "row" },
    el("code", {}, `GET ${key}`),
    hops.slice(0, 4).map(([name, reply], i) => {
      const error = reply.match(/^\(error\) (\S+)/)?.[1];
      const kind = ["MOVED", "ASK"].includes(error) ? "warn" : reply[0] === '"' ? "good" : "bad";
      return [i === 0 ? "at" : "→", nodeName(name), tag(kind, false, error ?? reply.slice(0, 20))];
    }),
    loops && ["→", tag("bad", false, "loop")]);
}

function drawOutcome(cluster) {
  const isShown = shows("state") && shows("views") && cluster.slot != null;
  const summaries = (isShown ? listShownSlots(cluster) : [])
    .map((slot) => ({ slot, ...summarizeSlot(cluster, slot) }));
  const summary = summaries.find(({ kind }) => kind === "unowned") ??
    summaries.find(({ kind }) => kind !== "owned") ?? summaries[0];
  const [, violation] = (app.level ? null : cluster.violations[0]) ?? [];
  const text = violation ? violation[0].toUpperCase() + violation.slice(1)
    : summary && `Slot ${summary.slot} ${summary.text.replaceAll("*", "")}`;
  const kinds = { owned: "good", unowned: "bad", unserved: "bad" };
  byId("slot-status").className = violation ? "bad" : (kinds[summary?.kind] ?? "warn");
  byId("slot-status").textContent = text ?? "";
  setChildren(byId("probes"), isShown && cluster.probes.length > 0 && [
    el("span", { class: "soft" }, "A client gets now"),
    el("div", {}, cluster.probes.map(drawProbe))]);
  byId("outcome").hidden = !isShown && !violation;
}

function offsetBetween(from, to) {
  const centre = (box) => [box.left + box.width / 2, box.top + box.height / 2];
  const [[x, y], [toX, toY]] = [centre(from), centre(to)];
  return `${x - toX}px ${y - toY}px`;
}

// Moves the message or command of `frame` to its receiver. Resolves when it has arrived.
export async function animateArrival(frame, duration) {
  const receiver = findCard(frame.to);
  if (!receiver || !["deliver", "step"].includes(frame.kind)) return;
  const isDelivery = frame.kind === "deliver";
  const waiting = ["bus", "replication", "migration"]
    .map((connection) => findMessage(identifyMessage({ ...frame, connection }))).find(Boolean);
  const start = (isDelivery && waiting) || findCard(frame.from) || byId("time");
  const label = isDelivery ? labelMessage({ ...frame, text: frame.description }).join("")
    : frame.description.slice(0, 40);
  const moving = el("span", { class: `moving ${hues.get(frame.from) ?? ""}` }, label);
  document.body.append(moving);
  const target = receiver.getBoundingClientRect();
  moving.style.left = `${target.left + (target.width - moving.offsetWidth) / 2}px`;
  moving.style.top = `${target.top + (target.height - moving.offsetHeight) / 2}px`;
  const translate = [offsetBetween(start.getBoundingClientRect(), target), "0 0"];
  if (start === waiting) waiting.style.visibility = "hidden";
  await moving.animate({ translate }, { duration, easing: "ease-in-out" }).finished;
  moving.remove();
}

// Highlights what differs from `before`. `answer` is the last [line, reply], if there is one.
export function drawStage(cluster, before, sentence, answer) {
  const known = new Set(drawn?.messages.map(identifyMessage));
  drawn = cluster;
  setChildren(byId("narration"), rich(sentence));
  byId("clock").textContent = `${((cluster.ms - app.root.cluster.ms) / 1000).toFixed(3)} s`;
  drawSlots(cluster);
  drawPins(cluster);
  keepFocus(() => drawNodes(cluster, before, answer));
  drawOutcome(cluster);
  layOutStage();
  for (const message of isAnimated() ? cluster.messages : []) {
    const element = findMessage(identifyMessage(message));
    if (!element || known.has(identifyMessage(message))) continue;
    const boxes = [findCard(message.from), element].map((each) => each.getBoundingClientRect());
    element.animate({ translate: [offsetBetween(...boxes), "0 0"], opacity: [0.2, 1] },
      { duration: 450, easing: "ease-out" });
  }
}
