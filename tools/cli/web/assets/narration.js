// Describes what a console line did, in Markdown: "**A** loses slot 7 to **B**." The result of a
// line is an entry, which has a frame for each event:
//   kind, from, to     "deliver" a message, a "step" of `from` (a timer or command), or a fault
//   args               the words that identify the event; for a message, its type and fields
//   description, text  the command or message, and the same with its sender and receiver
//   console_answers    {line, reply} for each typed command that the event answers
//   scenario_replies   the replies to a command of the scenario's own operator or clients
//   cluster            the state after it

import { explainChange } from "./changes.js";
import { listNames } from "./dom.js";
import { explainReply } from "./replies.js";
import { findNode, summarizeSlot } from "./slots.js";
import { app, shows } from "./state.js";

// The importance of a sentence. An `outcome` is that of a command or an atomic migration.
export const RANK = {
  noEffect: 0, minor: 1, routine: 2, notable: 3, outcome: 4,
  slotOrEpochGain: 5, slotLoss: 6, dataReplaced: 7, promotion: 8, fault: 9,
};

export const say = (rank, text) => ({ rank, text }); // makes a sentence
const findMostImportant = (sentences) => // the last of those with the highest rank
  sentences.reduce((best, each) => (each.rank >= best.rank ? each : best));

// Splits "A> GET k" into the node, the command and its words. `node` is null without "A> ".
export function splitLine(line) {
  const [, node, command] = line.match(/^(\S+)> (.*)$/) ?? [null, null, line];
  return { node, command, words: command.split(/\s+/) };
}

function describeFault({ kind, from, to, args, text }) { // returns nothing for other events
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

function explainConsoleAnswer(frame, before, after) {
  if (frame.console_answers.length === 0) return null;
  const { line, reply } = frame.console_answers.at(-1);
  const { node, words } = splitLine(line);
  return say(RANK.outcome, explainReply(node, words, reply, before, after));
}

// Explains a command of the scenario's operator or clients, or a typed one that has no reply yet.
function explainSentCommand(frame, before, after) {
  const isFromOutside = frame.kind === "step" && !findNode(after, frame.from);
  if (!isFromOutside || !findNode(after, frame.to)) return null;
  const words = frame.description.split(/\s+/);
  const [reply] = frame.scenario_replies;
  if (reply) return say(RANK.outcome, explainReply(frame.to, words, reply, before, after));
  const [name, target] = words;
  return say(RANK.noEffect, /^migrate$/i.test(name) && findNode(after, target)
    ? `**${frame.to}** sends the keys to **${target}**, and keeps them until it gets OK.`
    : `**${frame.to}** receives \`${frame.description}\`.`);
}

function narrateFrame(frame, before) {
  const fault = describeFault(frame);
  if (fault) return say(RANK.fault, fault);
  const after = frame.cluster;
  const candidates = [say(RANK.noEffect, `${frame.text}.`), explainChange(frame, before),
    explainSentCommand(frame, before, after), explainConsoleAnswer(frame, before, after)];
  return findMostImportant(candidates.filter(Boolean));
}

export const narrateFrames = (entry) => entry.frames.map((frame, i) =>
  (frame.cachedSentence ??= narrateFrame(frame, (entry.frames[i - 1] ?? entry.parent).cluster)));

function describeStart(cluster) { // shows(part) is false if the level hides that part
  if (!shows("state")) return "Each node knows something different. Ask them in the console.";
  const { nodes, slot } = cluster; // `slot` is the one that the page follows, if any
  const masters = nodes.filter((node) => !node.master).map((node) => node.name);
  if (slot == null) return `${listNames(masters)} share the slots. Each stores only its own keys.`;
  const time = shows("time") && app.level ? " No time passes until you let it." : "";
  return `Slot ${slot} ${summarizeSlot(cluster, slot).text}.${time}`;
}

// Returns the text for the most important event of an entry.
export function narrateEntry(entry) {
  if (!entry.parent) return describeStart(entry.cluster);
  const [command, from, to] = entry.line.split(" ");
  if (command === "hold") return `Messages from **${from}** to **${to}** now wait for you.`;
  if (command === "release") return `Messages from **${from}** to **${to}** flow again.`;
  if (entry.frames.length > 0) return findMostImportant(narrateFrames(entry)).text;
  if (command === "take") return "An event without a visible effect."; // "take ID" is one event
  return "Time passes, and nothing changes.";
}
