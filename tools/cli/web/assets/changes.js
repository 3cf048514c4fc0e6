// Explains how an event, a `frame` (see narration.js), has changed a node. `was` and `now` are the
// node before and after it, as in cluster_json.cc: its `keys` are [key, value, slot], and `master`
// is set on a replica. Each explain* function returns a sentence, or nothing if it does not apply.

import { RANK, say } from "./narration.js";
import { findNode, formatRange, listSegments, lookUp, summarizeSlot } from "./slots.js";
import { shows } from "./state.js";

const subtractKeys = (keys, others) => keys.filter(([a]) => !others.some(([b]) => a === b));
const listKeys = (keys) =>
  keys.length > 3 ? `${keys.length} keys` : keys.map(([key]) => `\`${key}\``).join(" and ");

// Says whether the promoted node has the slot that the page shows, if that is worth saying.
function describeInheritance(promoted, oldMaster, cluster) {
  const inherits = `It inherits the slots that it knew **${oldMaster}** to own`;
  const { slot } = cluster;
  const { kind, owners, text } = summarizeSlot(cluster, slot); // `text` is like "has no owner"
  if (owners.includes(promoted)) return `${inherits}, including slot ${slot}.`;
  const isUnsettled = slot != null && ["unowned", "open"].includes(kind);
  return isUnsettled ? `${inherits}. Slot ${slot} is not among them: it ${text}.` : `${inherits}.`;
}

function explainRoleChange({ cluster }, was, now) {
  if (now.master === was.master) return null;
  if (now.master) {
    return say(RANK.dataReplaced,
      `**${now.name}** becomes a replica of **${now.master}**, which has won the slots.`);
  }
  const epoch = shows("epochs") ? ` with epoch ${now.epoch}` : "";
  const keptKeys = cluster.nodes.flatMap((node) => (node.status === "down" ? [] : node.keys));
  const lostKeys = subtractKeys(findNode(cluster, was.master).keys, keptKeys);
  return say(RANK.promotion, `**${now.name}** replaces **${was.master}**${epoch}. ` +
    describeInheritance(now.name, was.master, cluster) +
    (lostKeys.length > 0 ? ` Only **${was.master}** had ${listKeys(lostKeys)}.` : ""));
}

// Returns the first `slots` ("slot 7") that pass from `old` to `owner` in the node's view, or null.
function findOwnerChange({ cluster }, was, now) {
  const hasChanged = ({ first }) => lookUp(was.owners, first) !== lookUp(now.owners, first);
  const segment = listSegments(cluster, cluster.slot).find(hasChanged);
  if (!segment) return null;
  const { first, last } = segment;
  const slots = `${first === last ? "slot" : "slots"} ${formatRange(first, last)}`;
  const [old, owner] = [lookUp(was.owners, first), lookUp(now.owners, first)];
  const [newEpoch, oldEpoch] = [now.epochs[owner], now.epochs[old] ?? was.epochs[old]];
  const why = shows("epochs") && newEpoch > oldEpoch
    ? `, because epoch ${newEpoch} beats ${oldEpoch}` : "";
  return { slots, old, owner, why };
}

function explainSlotGainOrLoss({ slots, old, owner, why }, was, now) {
  if (!owner) return say(RANK.notable, `**${now.name}** no longer knows an owner of ${slots}.`);
  if (owner === now.name) {
    return say(RANK.slotOrEpochGain,
      `**${owner}** takes over ${slots}. The other nodes do not know yet.`);
  }
  if (old !== now.name) return null;
  const lostKeys = subtractKeys(was.keys, now.keys);
  return say(RANK.slotLoss, `**${old}** loses ${slots} to **${owner}**${why}.` +
    (lostKeys.length > 0 ? ` It deletes ${listKeys(lostKeys)}.` : ""));
}

function explainEpochCollision(frame, was, now) {
  const hadSendersEpoch = frame.kind === "deliver" && now.epochs[frame.from] === was.epoch;
  if (now.master || !hadSendersEpoch || now.epoch === was.epoch) return null;
  return say(RANK.slotOrEpochGain, `**${now.name}** finds that **${frame.from}** has the same ` +
    `epoch, ${was.epoch}, and moves to epoch ${now.epoch}.`);
}

function explainTransferBetweenPeers({ slots, old, owner, why }, frame, was) {
  const name = `**${was.name}**`;
  const wasKnownAsMaster = was.epochs[owner] >= 0; // `epochs` lists only masters
  if (!wasKnownAsMaster) {
    return say(RANK.minor, `${name} learns that **${owner}** has replaced **${old}**.`);
  }
  const source = frame.from === owner || frame.kind !== "deliver" ? "" : ` from **${frame.from}**`;
  return say(RANK.routine, `${name} learns${source} that **${owner}** owns ${slots}${why}.`);
}

function explainMigrationJob(was, now) {
  const [job] = now.jobs;
  if (JSON.stringify(was.jobs) === JSON.stringify(now.jobs)) return null;
  const name = `**${now.name}**`;
  if (!job) {
    const ending = was.writes_paused ? " It accepts writes for the slot again." : "";
    return say(RANK.outcome, `${name} gives up the migration.${ending}`);
  }
  if (now.writes_paused) return say(RANK.routine, `${name} pauses writes and hands the slot over.`);
  if (!job.import) {
    return say(RANK.routine, `${name} sends **${job.peer}** a copy of the slot's keys.`);
  }
  return say(RANK.routine, now.key_count > was.key_count
    ? `${name} has a copy of the keys, but does not serve them yet.`
    : `${name} requests the slot from **${job.peer}**.`);
}

function explainKeyChange(frame, was, now) {
  const lostKeys = subtractKeys(was.keys, now.keys);
  if (lostKeys.length > 0) {
    const why = now.master ? `, to match its master **${now.master}**` : "";
    const isFullSync = now.master && frame.args[0] !== "replicate";
    const rank = isFullSync ? RANK.dataReplaced : RANK.minor;
    return say(rank, `**${now.name}** deletes ${listKeys(lostKeys)}${why}.`);
  }
  const isUnchanged = ([key, value]) => was.keys.some(([k, v]) => k === key && v === value);
  const written = now.keys.filter((each) => !isUnchanged(each));
  if (written.length === 0) return null;
  const how = now.master ? "copies" : "receives";
  return say(RANK.minor, `**${now.name}** ${how} ${listKeys(written)} from **${frame.from}**.`);
}

function explainFailover(frame, was, now) {
  const name = `**${now.name}**`;
  const [failed] = now.failed.filter((each) => !was.failed.includes(each));
  const [suspect] = now.suspects.filter((each) => !was.suspects.includes(each));
  const [back] = [...was.failed, ...was.suspects].filter(
    (each) => !now.failed.includes(each) && !now.suspects.includes(each),
  );
  if (failed && frame.args[0] === "FAIL") {
    return say(RANK.minor, `${name} learns from **${frame.from}** that **${failed}** has failed.`);
  }
  if (failed) {
    return say(RANK.notable,
      `${name} declares **${failed}** failed: most masters cannot reach it.`);
  }
  if (suspect) {
    return say(RANK.routine, `${name} suspects **${suspect}**, which has been silent too long.`);
  }
  if (now.voted > was.voted) return say(RANK.routine, `${name} votes for **${frame.from}**.`);
  const startsElection = now.votes === 0 && was.votes !== 0; // `votes` is -1 without an election
  if (startsElection) {
    return say(RANK.notable, `${name} asks the masters to let it replace **${now.master}**.`);
  }
  if (now.votes > was.votes) return say(RANK.minor, `${name} has a vote, and needs a majority.`);
  if (back) return say(RANK.minor, `${name} sees that **${back}** is back.`);
}

function explainGossip(frame, was, now) {
  const name = `**${now.name}**`;
  const peer = findNode(frame.cluster, frame.from);
  if (frame.kind === "deliver" && peer && was.epochs[peer.name] !== now.epochs[peer.name]) {
    return say(RANK.minor, shows("epochs") && !peer.master
      ? `${name} learns that **${peer.name}** has epoch ${now.epochs[peer.name]}. No owner changes.`
      : `${name} receives the latest claim of **${peer.name}**.`);
  }
  if (was.ok === now.ok) return null;
  return say(RANK.minor, `${name} ${now.ok ? "serves" : "stops serving"} clients.`);
}

// Returns the first sentence that applies to the node that receives the message or takes the step.
export function explainChange(frame, before) {
  const name = frame.kind === "deliver" ? frame.to : frame.from;
  const [was, now] = [findNode(before, name), findNode(frame.cluster, name)];
  if (!now) return null; // an operator or a client
  const ownerChange = findOwnerChange(frame, was, now);
  return explainRoleChange(frame, was, now) ??
    (ownerChange && explainSlotGainOrLoss(ownerChange, was, now)) ??
    explainEpochCollision(frame, was, now) ??
    (ownerChange && explainTransferBetweenPeers(ownerChange, frame, was)) ??
    explainMigrationJob(was, now) ?? explainKeyChange(frame, was, now) ??
    explainFailover(frame, was, now) ?? explainGossip(frame, was, now);
}
