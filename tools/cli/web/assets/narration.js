// Describes what a console line did, in Markdown: "**A** loses slot 7 to **B**." The result of a
// line is an entry, which has a frame for each event:
//   kind, from, to     "deliver" a message, a "step" of `from` (a timer or command), or a fault
//   args               the words that identify the event; for a message, its type and fields
//   description, text  the command or message, and the same with its sender and receiver
//   console_answers    {line, reply} for each typed command that the event answers
//   scenario_replies   the replies to a command of the scenario's own operator or clients
// A frame gets the sentence of the first explain* function that applies; the others return nothing.
// `before` and `after` are the cluster around the event, and `was` and `now` the affected node in
// each. Its `keys` are [key, value, slot], and its `master` is set on a replica. shows("epochs")
// tells whether the level displays that part; sentences omit the hidden parts.
import { listNames } from "./dom.js";
import { findNode, formatRange, listSegments, lookUp, summarizeSlot } from "./slots.js";
import { app, shows } from "./state.js";

// The importance of a sentence. Of an entry's events, the page describes the most important one.
export const RANK = {
  noEffect: 0, minor: 1, routine: 2, notable: 3, commandResult: 4,
  newClaim: 5, slotLoss: 6, dataReplaced: 7, promotion: 8, fault: 9,
};

const say = (rank, text) => ({ rank, text });
const subtractKeys = (keys, others) => keys.filter(([a]) => !others.some(([b]) => a === b));
const listKeys = (keys) =>
  keys.length > 3 ? `${keys.length} keys` : keys.map(([key]) => `\`${key}\``).join(" and ");

// Splits "A> GET k" into the node, the command and its words. `node` is null without "A> ".
export function splitLine(line) {
  const [, node, command] = line.match(/^(\S+)> (.*)$/) ?? [null, null, line];
  return { node, command, words: command.split(/\s+/) };
}

function explainError(node, { error, redirection }, cluster) {
  const { slot, target } = redirection ?? {};
  const peer = findNode(cluster, target) ? `**${target}**` : "another node";
  switch (error.code) {
    case "MOVED":
      if (lookUp(findNode(cluster, node).importing, slot) && shows("state")) {
        return `**${node}** is only importing slot ${slot}. Without \`ASKING\` right before the ` +
          `command, it replies **MOVED** and names the owner, ${peer}.`;
      }
      return `**${node}** replies **MOVED**: the key is in slot ${slot}, which ` +
        (shows("views") ? "in its view " : "") +
        `belongs to ${peer}. Send the command to ${peer} instead.`;
    case "ASK":
      return `**${node}** replies **ASK**: it is migrating slot ${slot} and does not have the ` +
        `key, so the client must try ${peer}, after \`ASKING\`.`;
    case "TRYAGAIN":
      return `**${node}** replies **TRYAGAIN**: the slot is open, and it lacks some of the keys.`;
    case "CROSSSLOT":
      return `**${node}** replies **CROSSSLOT**: the keys of one command must be in one slot.`;
    case "CLUSTERDOWN":
      return `**${node}** replies **CLUSTERDOWN**: in its view, some slot has no working owner.`;
    default:
      return `**${node}** refuses the command: ${error.message}`;
  }
}

function explainSetslot(node, [, , slot, action, peer], before, after) {
  const [was, now] = [findNode(before, node), findNode(after, node)];
  switch (action.toUpperCase()) {
    case "IMPORTING":
      return `**${node}** is now **importing** slot ${slot}: it will accept the slot's keys from ` +
        `**${peer}**. The owner does not change.`;
    case "MIGRATING":
      return `**${node}** is now **migrating** slot ${slot}: it serves the keys that it still ` +
        `has, and sends clients to **${peer}** for all others.`;
    case "STABLE":
      return `**${node}** closes slot ${slot}. The owner does not change, and no key moves.`;
  }
  if (peer === node) {
    const epoch = now.epoch > was.epoch ? ` and raises its epoch to ${now.epoch}`
      : ` and keeps epoch ${now.epoch}`;
    return `**${node}** takes slot ${slot}${shows("epochs") ? epoch : ""}. This changes only ` +
      "its own view; the other nodes do not know yet.";
  }
  if (lookUp(was.owners, Number(slot)) !== node) {
    return `**${node}** now sees **${peer}** as the owner of slot ${slot} and sends clients there.`;
  }
  const isLost = summarizeSlot(after, Number(slot)).kind === "unowned";
  return `**${node}** gives up slot ${slot} and sends clients to **${peer}**` +
    (isLost ? ". It does not check that any node serves the slot, and none does." : ".");
}

function explainCommand(node, words, reply, before, after) {
  if (reply.error) return explainError(node, reply, after);
  const name = words.slice(0, /^cluster$/i.test(words[0]) ? 2 : 1).join(" ").toUpperCase();
  const stored = findNode(after, node).keys.find(([key]) => key === words[1]);
  if (name === "CLUSTER SETSLOT") return explainSetslot(node, words, before, after);
  if (name === "SET" && stored && reply.is_ok) {
    const [key, , slot] = stored;
    const isOwner = lookUp(findNode(after, node).owners, slot) === node;
    const isCopied = after.nodes.some((each) => each.master === node);
    return `**${node}** stores \`${key}\`: the key is in slot ${slot}, which it ` +
      (isOwner ? "owns." : "is importing.") + (isCopied ? " Its replica has no copy yet." : "");
  }
  if (name === "MIGRATE" && reply.is_ok) {
    return `**${node}** has moved data to **${words[1]}**: it sent each key, waited for OK, and ` +
      "then deleted its own copy.";
  }
  if (name === "MIGRATE") return `**${node}** has none of these keys, so nothing moves.`;
  if (name === "ASKING") {
    return `**${node}** will serve the next command, and only that one, if it is importing the ` +
      "key's slot.";
  }
  if (name === "GET" && reply.is_nil) return `**${node}** has no key \`${words[1]}\`.`;
  if (name === "MGET") return `**${node}** serves the command: all the keys are in one slot.`;
  if (name === "CLUSTER KEYSLOT") return `\`${words[2]}\` is in slot ${reply.integer}.`;
  if (name === "CLUSTER NODES") return `**${node}** lists the cluster as it sees it.`;
  const isLong = reply.text.includes("\n") || reply.text.length > 40;
  if (isLong) return `**${node}** executes \`${name}\`.`;
  return `**${node}** replies \`${reply.text}\` to \`${words.join(" ")}\`.`;
}

function explainFault({ kind, from, to, args, text }) {
  const ending = args.includes("permanent") ? " and will not return" : "";
  return {
    crash: `**${from}** crashes${ending}. Its undelivered messages are lost, and the others ` +
      "notice only when time passes.",
    restart: `**${from}** restarts with the view and the keys that it had saved to disk.`,
    pause: `**${from}** is paused. It does nothing, and messages to it wait.`,
    resume: `**${from}** resumes, unaware of what happened meanwhile.`,
    partition: `**${from}** and **${to}** can no longer reach each other.`,
    heal: `**${from}** and **${to}** can reach each other again.`,
    abort: `The ${from} stops in the middle of its procedure.`,
    "drop-reply": `${text}.`,
  }[kind];
}

function explainOwnerChange(frame, was, now, after) {
  const segment = listSegments(after, after.slot).find(
    ({ first }) => lookUp(was.owners, first) !== lookUp(now.owners, first),
  );
  if (!segment) return null;
  const [old, owner] = [was, now].map((node) => lookUp(node.owners, segment.first));
  const name = `**${now.name}**`;
  const range = formatRange(segment.first, segment.last);
  const slots = `slot${segment.first === segment.last ? "" : "s"} ${range}`;
  if (!owner) return say(RANK.notable, `${name} no longer knows an owner of ${slots}.`);
  if (owner === now.name) {
    return say(RANK.newClaim, `**${owner}** takes over ${slots}. The other nodes do not know yet.`);
  }
  const [newEpoch, oldEpoch] = [now.epochs[owner], now.epochs[old] ?? was.epochs[old]];
  const why = shows("epochs") && newEpoch > oldEpoch
    ? `, because epoch ${newEpoch} beats ${oldEpoch}` : "";
  if (old === now.name) {
    const lostKeys = subtractKeys(was.keys, now.keys);
    return say(RANK.slotLoss, `**${old}** loses ${slots} to **${owner}**${why}.` +
      (lostKeys.length > 0 ? ` It deletes ${listKeys(lostKeys)}.` : ""));
  }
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
    return say(RANK.commandResult, `${name} gives up the migration.${ending}`);
  }
  if (now.writes_paused) return say(RANK.routine, `${name} pauses writes and hands the slot over.`);
  if (!job.import) {
    return say(RANK.routine, `${name} sends **${job.peer}** a copy of the slot's keys.`);
  }
  return say(RANK.routine, now.key_count > was.key_count
    ? `${name} has a copy of the keys, but does not serve them yet.`
    : `${name} requests the slot from **${job.peer}**.`);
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

function explainGossip(frame, was, now, after) {
  const name = `**${now.name}**`;
  const peer = findNode(after, frame.from);
  if (frame.kind === "deliver" && peer && was.epochs[peer.name] !== now.epochs[peer.name]) {
    return say(RANK.minor, shows("epochs") && !peer.master
      ? `${name} learns that **${peer.name}** has epoch ${now.epochs[peer.name]}. No owner changes.`
      : `${name} receives the latest claim of **${peer.name}**.`);
  }
  if (was.ok === now.ok) return null;
  return say(RANK.minor, `${name} ${now.ok ? "serves" : "stops serving"} clients.`);
}

function explainPromotion(was, now, after) {
  const epoch = shows("epochs") ? ` with epoch ${now.epoch}` : "";
  const { kind, owners, text } = summarizeSlot(after, after.slot);
  let ending = ".";
  if (owners.includes(now.name)) ending = `, including slot ${after.slot}.`;
  else if (after.slot != null && ["unowned", "open"].includes(kind)) {
    ending = `. Slot ${after.slot} is not among them: it ${text}.`;
  }
  const running = after.nodes.filter((node) => node.status !== "down");
  const gone = subtractKeys(findNode(after, was.master).keys, running.flatMap((node) => node.keys));
  if (gone.length > 0) ending += ` Only **${was.master}** had ${listKeys(gone)}.`;
  return `**${now.name}** replaces **${was.master}**${epoch}. It inherits the slots that ` +
    `it knew **${was.master}** to own${ending}`;
}

function explainEpochCollision(frame, was, now) {
  const hadSendersEpoch = frame.kind === "deliver" && now.epochs[frame.from] === was.epoch;
  if (now.master || !hadSendersEpoch || now.epoch === was.epoch) return null;
  return say(RANK.newClaim, `**${now.name}** finds that **${frame.from}** has the same epoch, ` +
    `${was.epoch}, and moves to epoch ${now.epoch}.`);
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

// Explains the change of the node that receives a message or takes a step of its own.
function explainChange(frame, before, after) {
  const name = frame.kind === "deliver" ? frame.to : frame.from;
  const [was, now] = [findNode(before, name), findNode(after, name)];
  if (!now) return null;
  if (was.master && !now.master) return say(RANK.promotion, explainPromotion(was, now, after));
  if (now.master !== was.master) {
    return say(RANK.dataReplaced,
      `**${name}** becomes a replica of **${now.master}**, which has won the slots.`);
  }
  const ownerChange = explainOwnerChange(frame, was, now, after);
  if (ownerChange?.rank >= RANK.notable) return ownerChange; // a lesser one yields to a collision
  return explainEpochCollision(frame, was, now) ?? ownerChange ?? explainMigrationJob(was, now) ??
    explainKeyChange(frame, was, now) ?? explainFailover(frame, was, now) ??
    explainGossip(frame, was, now, after);
}

function explainConsoleAnswer(frame, before, after) {
  if (frame.console_answers.length === 0) return null;
  const { line, reply } = frame.console_answers.at(-1);
  const { node, words } = splitLine(line);
  return say(RANK.commandResult, explainCommand(node, words, reply, before, after));
}

// Explains a command of the scenario's operator or clients, or a typed one that has no reply yet.
function explainSentCommand(frame, before, after) {
  const isFromOutside = frame.kind === "step" && !findNode(after, frame.from);
  if (!isFromOutside || !findNode(after, frame.to)) return null;
  const words = frame.description.split(/\s+/);
  const [reply] = frame.scenario_replies;
  if (reply) return say(RANK.commandResult, explainCommand(frame.to, words, reply, before, after));
  const [name, target] = words;
  return say(RANK.noEffect, /^migrate$/i.test(name) && findNode(after, target)
    ? `**${frame.to}** sends the keys to **${target}**, and keeps them until it gets OK.`
    : `**${frame.to}** receives \`${frame.description}\`.`);
}

function narrateFrame(frame, before) {
  const after = frame.cluster;
  const fault = explainFault(frame);
  if (fault) return say(RANK.fault, fault);
  const change = explainChange(frame, before, after);
  if (change?.rank > RANK.commandResult) return change; // a lesser one yields to a typed command
  return explainConsoleAnswer(frame, before, after) ?? change ??
    explainSentCommand(frame, before, after) ?? say(RANK.noEffect, `${frame.text}.`);
}

export const narrateFrames = (entry) => entry.frames.map((frame, i) =>
  (frame.cachedSentence ??= narrateFrame(frame, (entry.frames[i - 1] ?? entry.parent).cluster)));

// Returns the sentence for the most important event of an entry.
export function narrateEntry(entry) {
  if (!entry.parent) {
    const names = entry.cluster.nodes.filter((node) => !node.master).map((node) => node.name);
    if (!shows("state")) return "Each node knows something different. Ask them in the console.";
    const slot = entry.cluster.slot;
    if (slot == null) return `${listNames(names)} share the slots. Each stores only its own keys.`;
    const time = shows("time") && app.level ? " No time passes until you let it." : "";
    return `Slot ${slot} ${summarizeSlot(entry.cluster, slot).text}.${time}`;
  }
  const sentences = narrateFrames(entry);
  const [command, from, to] = entry.line.split(" ");
  if (command === "hold") return `Messages from **${from}** to **${to}** now wait for you.`;
  if (command === "release") return `Messages from **${from}** to **${to}** flow again.`;
  const isSingleEvent = command === "take"; // "take ID" executes the event with that ID
  if (isSingleEvent && sentences.length === 0) return "An event without a visible effect.";
  if (sentences.length === 0) return "Time passes, and nothing changes.";
  return sentences.reduce((best, each) => (each.rank >= best.rank ? each : best)).text;
}

// Returns [a short label, details] for a message. Its `args` are those of a trace file
// (docs/reference/formats.md): the type, and fields that are positional or named, as "pfail=B".
export function labelMessage({ args, text }) {
  const findField = (name) => args.find((arg) => arg.startsWith(`${name}=`))?.split("=")[1];
  const [type, , epoch] = args; // `epoch` applies only to heartbeats
  if (["HEARTBEAT", "PING", "PONG"].includes(type)) {
    if (findField("pfail")) return [`${findField("pfail")} is silent`, ""];
    return ["claim", shows("epochs") ? `, epoch ${epoch}` : ""];
  }
  const about = findField("about");
  const labels = {
    FAIL: [`${about} failed`, ""],
    UPDATE: ["update", ` about ${about}`],
    AUTH_REQUEST: ["vote for me", ""],
    AUTH_ACK: ["vote", ""],
    replicate: [args[2], ` ${args[3] ?? ""}`], // "replicate OFFSET SET k v" becomes "SET k"
    "RESTORE-ASKING": ["key", ` ${args[1]}`],
    status: [args[1], ""],
    "job-start": ["request", " for the slot"],
    "job-snapshot": ["keys", ""],
    "job-ready": ["ready", ""],
    "job-grant": ["handover", ""],
    "job-close": ["hung up", ""],
  };
  return labels[type] ?? [text.split(" ").slice(0, 2).join(" "), ""];
}
