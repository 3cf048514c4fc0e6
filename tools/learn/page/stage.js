// Draws the stage, the picture of the cluster; start at drawStage(). From top to bottom, it has:
//   - the slot bar, with a segment per range of slots, and a pin per key;
//   - a card per node, with its inbox of messages above and the last command and reply below;
//   - the outcome: the state of the slot, and the probes, which show what a GET would return.
// `cluster` is the JSON of cluster_json.h, and app.root.cluster is its initial value. `was` is a
// node before the last event; what differs from it is highlighted. shows(part) is false if the
// level (the lesson) hides that part. el(tag, attributes, ...children) omits false and null.
// A `reply` has its `text` and, if they apply, an `error` and a `redirection`.

import { runLine } from "./actions.js";
import { drawMessage, listFaults } from "./buttons.js";
import { markSelectedNode, talkTo } from "./console.js";
import { openMessages, openNodeMenu } from "./dialogs.js";
import { byId, capitalize, el, hues, isAnimated, keepFocus, nodeName, rich, setChildren, shorten,
  shrinkToFit, stripMarkup, wideOnly } from "./dom.js";
import { splitLine } from "./narration.js";
import { animateDeparture, drawRoutes, identifyMessage } from "./routes.js";
import { findNode, formatRange, hasPair, listSegments, listShownSlots, lookUp,
  summarizeSlot } from "./slots.js";
import { app, findLast, listPath, shows } from "./state.js";

const MAX_CARD_KEYS = 4;
const MIN_PIN_DISTANCE = 2400; // in slots; closer keys share a label
const SLOTS_PER_PERCENT = 16384 / 100;
let drawn = null; // the cluster on the screen

const tag = (kind, isNew, ...content) =>
  el("span", { class: `tag ${kind} ${isNew ? "changed" : ""}` }, content);
const softText = (...content) => el("span", { class: "soft" }, content);

// Returns the initial owner of each slot range, for the levels that hide the current state.
function listInitialSegments() {
  const merged = [];
  for (const { first, last, owners } of listSegments(app.root.cluster, null)) {
    const previous = merged.at(-1);
    if (previous?.owners.join() === owners.join()) previous.last = last;
    else merged.push({ first, last, owners, kind: "owned", text: `belongs to ${owners}` });
  }
  return merged;
}

const describeSegment = ({ first, last, text }) =>
  `${formatRange(first, last)} ${stripMarkup(text)}`;

// `share` is the segment's part of the bar. A narrow segment has no room for a label.
function drawSegment(segment, share) {
  const { first, last, kind, owners } = segment;
  const owner = owners.join(" + ") || "no owner";
  const range =
    el("span", { class: "range" }, wideOnly(" · slots"), ` ${formatRange(first, last)}`);
  const [fitsOwner, fitsRange] = [share > 0.03, share > 0.2];
  const label = first === last ? [wideOnly("slot "), `${first} · ${owner}`]
    : [fitsOwner && el("b", {}, owner), fitsRange && range];
  return el("span", {
    class: `${hues.get(owners[0]) ?? ""} ${kind} ${first === last ? "single" : ""}`,
    style: `flex: ${share * 100} 1 0`,
    title: describeSegment(segment),
  }, label);
}

function drawSlots(cluster) {
  const segments = shows("state") ? listSegments(cluster, cluster.slot) : listInitialSegments();
  for (const [first, last] of app.info.omitted_slots) {
    segments.push({ first, last, owners: ["omitted"], kind: "unserved", text: "is not searched" });
  }
  segments.sort((a, b) => a.first - b.first);
  const countSlots = ({ first, last }) => last - first + 1;
  const total = segments.reduce((sum, segment) => sum + countSlots(segment), 0);
  byId("slots").ariaLabel = `Slots: ${segments.map(describeSegment).join("; ")}`;
  setChildren(byId("slots"), segments.map((each) => drawSegment(each, countSlots(each) / total)));
}

// In the levels that hide the views, the bar is to scale; marks the slot of each key on it.
function drawPins(cluster) {
  byId("pins").hidden = shows("views");
  const keys = shows("views") ? [] : cluster.nodes
    .flatMap((node) => node.keys.map(([name, , slot]) => ({ name, slot, node: node.name })))
    .sort((a, b) => a.slot - b.slot);
  const groups = [];
  for (const key of keys) {
    const group = groups.at(-1);
    if (group && key.slot - group[0].slot < MIN_PIN_DISTANCE) group.push(key);
    else groups.push([key]);
  }
  const place = ({ slot, node }) =>
    ({ class: hues.get(node), style: `--at: ${slot / SLOTS_PER_PERCENT}%` });
  const drawLabel = (group) => {
    const [first] = group;
    const names = group.slice(0, 2).map(({ name }) => shorten(name, 12)).join(", ");
    return el("span", place(first), names, group.length > 2 && ", …",
      first.slot === group.at(-1).slot && el("span", { class: "soft long" }, ` → ${first.slot}`));
  };
  setChildren(byId("pins"), keys.map((key) => el("i", place(key))), groups.map(drawLabel));
}

function drawView(node, was, slot) {
  const owner = lookUp(node.owners, slot);
  const target = lookUp(node.migrating, slot);
  const source = lookUp(node.importing, slot);
  const isNew = (part) => lookUp(node[part], slot) !== lookUp(was[part], slot);
  const badge = tag(owner ? `owner ${hues.get(owner)}` : "bad", isNew("owners"), owner ?? "none");
  return el("p", { class: "row" },
    el("span", { class: "view" }, "thinks ", badge, ` owns ${slot}`),
    target && tag("warn", isNew("migrating"), `migrating to ${target}`),
    source && tag("warn", isNew("importing"), `importing from ${source}`));
}

// If there are too many keys, prefers those that have changed, then those in the shown slot.
function drawKeys(node, was, cluster) {
  const isNew = ([name, value]) => !hasPair(was.keys, name, value);
  const isInSlot = ([, , slot]) => slot === cluster.slot;
  const compare = (a, b) => isNew(b) - isNew(a) || isInSlot(b) - isInSlot(a);
  const keys = node.keys.length <= MAX_CARD_KEYS ? node.keys
    : node.keys.toSorted(compare).slice(0, MAX_CARD_KEYS - 1);
  const drawKey = ([name, value]) => tag("key", isNew([name, value]), shorten(name, 16),
    el("span", { class: "soft value" }, `=${shorten(value, 16)}`));
  return el("p", { class: "row" }, keys.map(drawKey),
    node.key_count > keys.length && `+${node.key_count - keys.length}`,
    node.key_count === 0 && softText("no keys"));
}

// Returns the nodes with a greater ID with which `node` collides, now or at any time of the run.
function listCollisions(node, cluster) {
  const isCollision = ({ reasons }) => reasons.includes("new-epoch/collision");
  const senders = listPath(findLast()).flatMap((entry) => entry.frames)
    .filter(({ to, narration }) => to === node.name && narration.some(isCollision))
    .map(({ from }) => from);
  const isTied = (peer) => !node.master && !peer.master && peer.epoch === node.epoch;
  return cluster.nodes.filter((peer) => senders.includes(peer.name) || isTied(peer))
    .filter((peer) => node.id < peer.id).map((peer) => peer.name);
}

// Returns [kind, text] for each warning on a node's card.
function listFlags(node, cluster) {
  if (node.status === "down") return [];
  const cutOff = cluster.partitions.filter(([from]) => from === node.name).map(([, to]) => to);
  const rivals = shows("epochs") && !node.slot_version ? listCollisions(node, cluster) : [];
  return [
    rivals.length > 0 && ["", `smaller ID than ${rivals.join(", ")}`],
    cutOff.length > 0 && ["bad", `no link to ${cutOff.join(", ")}`],
    !node.master && node.suspects.length > 0 && ["warn", `suspects ${node.suspects.join(", ")}`],
    !node.master && !node.ok && ["bad", "refuses clients"],
    node.votes >= 0 && ["warn", `votes: ${node.votes}`], // -1 without an election
    ...node.jobs.map((job) => ["warn", job.import ? "receiving a slot" : "sending a slot"]),
    node.writes_paused && ["warn", "writes paused"],
  ].filter(Boolean);
}

// The sandbox has a menu of faults. A level has a button for the fault that it allows, if any.
function drawMenu(node, cluster) {
  const attributes = { class: "menu push", "data-key": `menu ${node.name}` };
  if (app.info.allows_all_faults) {
    const onclick = () => openNodeMenu(node.name);
    return el("button", { ...attributes, "aria-label": `Node ${node.name}`, onclick }, "⋯");
  }
  const [label, line] = listFaults(node, cluster)[0] ?? [];
  const onclick = () => runLine(line);
  return label && el("button", { ...attributes, "data-line": line, onclick }, label);
}

function drawRole(node, was) {
  if (node.status !== "up") return tag("bad", node.status !== was.status, node.status);
  if (node.master) return softText("replica", wideOnly(` of ${node.master}`));
  const isPromoted = Boolean(findNode(app.root.cluster, node.name).master); // began as a replica
  if (isPromoted) return tag("good", Boolean(was.master), "new master");
  const hasRoles = app.root.cluster.nodes.some((each) => each.master) || shows("epochs");
  return el("span", { class: "soft role" }, hasRoles ? "master" : "node");
}

function drawEpoch(node, was) {
  const version = node.slot_version; // the handover proposal orders claims by it, not by epochs
  if (version) return tag("", version !== was.slot_version, `version ${version}`);
  if (!shows("epochs") || node.master) return null;
  const isNew = node.epoch !== was.epoch;
  const previous = isNew && !was.master ? `${was.epoch} → ` : "";
  return tag("", isNew, `epoch ${previous}${node.epoch}`);
}

function drawCardBody(node, was, cluster, slots) {
  if (!shows("state")) {
    return el("p", { class: "soft" }, "Its view and keys are hidden. Ask it in the console.");
  }
  const flags = listFlags(node, cluster).map(([kind, text]) => tag(kind, false, text));
  return [
    shows("views") && slots.map((slot) => drawView(node, was, slot)),
    drawKeys(node, was, cluster),
    flags.length > 0 && el("p", { class: "row flags" }, flags),
  ];
}

function drawCard(node, was, cluster, slots) {
  const classes = `card ${node.status} ${node.master ? "replica" : ""}`;
  const onclick = ({ target }) => target.closest("button") || talkTo(node.name);
  const name = el("button", {
    "data-key": `node ${node.name}`, title: `Send commands to ${node.name}`,
    onclick: () => talkTo(node.name),
  }, node.name);
  return el("div", { class: classes, "data-node": node.name, onclick },
    el("div", { class: "row heading" },
      el("h2", {}, name), drawRole(node, was), drawEpoch(node, was), drawMenu(node, cluster)),
    drawCardBody(node, was, cluster, slots));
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

function summarizeReply({ text, error, redirection }) { // returns [style, short text]
  if (redirection) return ["warn", `${error.code} ${redirection.slot} ${redirection.target}`];
  return error ? ["bad", error.code] : ["good", text.replaceAll(/\s+/g, " ")];
}

// Shows the last command and its reply under the node that has answered.
function drawExchange(name, answer) {
  if (!answer || splitLine(answer.line).node !== name) {
    return el("div", { class: "exchange" }, el("p", { class: "next" }, "Your commands go here"));
  }
  const [style, text] = summarizeReply(answer.reply);
  return el("div", { class: "exchange" },
    el("p", { "data-target": answer.reply.redirection?.target },
      el("code", {}, shorten(splitLine(answer.line).command, 60)),
      el("code", { class: style }, shorten(text, 28))));
}

// Draws a column per shard. Cards are placed by their initial roles, so a failover moves none.
function drawNodes(cluster, before, answer) {
  const initial = app.root.cluster.nodes;
  const masters = initial.filter((node) => !node.master);
  const rows = masters.map(() => 0); // the number of cards in each column
  const slots = listShownSlots(cluster);
  const replicas = initial.filter((node) => node.master);
  const hasRoomBelow = replicas.length === 0;
  setChildren(byId("shards"), [...masters, ...replicas].map((atStart) => {
    const shard = masters.findIndex(({ name }) => name === (atStart.master ?? atStart.name));
    const column = Math.max(0, shard); // the replica of a replica has no shard, and goes first
    const node = findNode(cluster, atStart.name);
    const style = `grid-area: ${++rows[column]} / ${column + 1}`;
    return el("div", { class: `place ${hues.get(node.name)}`, style },
      drawInbox(node, cluster), drawCard(node, findNode(before, node.name), cluster, slots),
      hasRoomBelow && app.level && drawExchange(node.name, answer));
  }));
  markSelectedNode();
}

// Scales the cards to the stage, and connects them.
export function layOutStage() {
  if (!drawn) return;
  shrinkToFit(byId("cluster"), byId("shards"));
  drawRoutes(drawn);
}

function drawHop({ node, reply }, i) {
  const finalKind = reply.is_string ? "good" : "bad";
  const text = reply.error?.code ?? reply.text.slice(0, 20);
  return [i === 0 ? "at" : "→", nodeName(node),
    tag(reply.redirection ? "warn" : finalKind, false, text)];
}

// Shows the redirections that a client would follow to read a key.
const drawProbe = ({ key, hops, loops }) => el("p", { class: "row" }, el("code", {}, `GET ${key}`),
  hops.slice(0, 4).map(drawHop), loops && ["→", tag("bad", false, "loop")]);

// Returns the summary of the shown slot that is in the worst state, if any slot is shown.
function findWorstSlot(cluster) {
  const slots = listShownSlots(cluster).map((slot) => ({ slot, ...summarizeSlot(cluster, slot) }));
  return slots.find(({ kind }) => kind === "unowned") ??
    slots.find(({ kind }) => kind !== "owned") ?? slots[0];
}

function describeLostKeys({ count, names }) {
  const [first, second] = names.map((name) => shorten(name, 24));
  if (count > 2) return `${count} keys are lost, such as ${first}`;
  return ["", `the key ${first} is lost`, `the keys ${first} and ${second} are lost`][count];
}

// Draws the text below the cards: the damage, or else the state of the slot. In a level, that state
// stands for the properties.
function drawOutcome(cluster) {
  const isShown = shows("state") && shows("views") && cluster.slot != null;
  const summary = isShown ? findWorstSlot(cluster) : null;
  const state = summary && `Slot ${summary.slot} ${stripMarkup(summary.text)}`;
  const kind = { owned: "good", unowned: "bad", unserved: "bad" }[summary?.kind] ?? "warn";
  const loss = shows("state") && describeLostKeys(cluster.lost_keys);
  const isCovered = ({ property }) =>
    property === "no-key-loss" || (loss && property === "no-lost-writes");
  const violation = !app.level && cluster.violations.find((each) => !isCovered(each))?.text;
  const damage = [violation || (kind === "bad" && state), loss].filter(Boolean).join(", and ");
  byId("slot-status").className = damage ? "bad" : kind;
  byId("slot-status").textContent = damage ? capitalize(damage) : (state ?? "");
  setChildren(byId("probes"), isShown && cluster.probes.length > 0 && [
    softText("A client gets now"),
    el("div", {}, cluster.probes.map(drawProbe))]);
  byId("outcome").hidden = !isShown && !damage;
}

// Highlights what differs from `before`. `answer` is the last {line, reply}, if there is one.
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
  if (!isAnimated()) return;
  cluster.messages.filter((each) => !known.has(identifyMessage(each))).forEach(animateDeparture);
}
