// Describes what a console line did, in Markdown: "**A** loses slot 7 to **B**." The result of a
// line is an entry, which has a frame for each event:
//   kind, from, to     "deliver" a message, a "step" of `from` (a timer or command), or a fault
//   args               the words that identify the event; for a message, its type and fields
//   description, text  the command or message, and the same with its sender and receiver
//   console_answers    {line, reply} for each typed command that the event answers
//   scenario_replies   the replies to a command of the scenario's own operator or clients
//   narration          {rank, text, reasons} for each node, from the reasons that it has recorded
//   cluster            the state after it

import { listNames } from "./dom.js";
import { explainReply } from "./replies.js";
import { findNode, summarizeSlot } from "./slots.js";
import { app, shows } from "./state.js";

// The importance of a sentence, as in tools/learn/session/narration.h.
export const RANK = { none: 0, minor: 1, routine: 2, notable: 3, outcome: 4, fault: 9 };

// What a learner should know about a kind of reason. Each holds whenever that reason occurs.
const REMARKS = {
  "start-import/command": "It will accept the slot's keys. The owner does not change.",
  "start-migration/command": "It serves the keys that it still has, and redirects for all others.",
  "take-slot/setslot": "This changes only its own view.",
  "give-up-slot/setslot": "It does not check that the other node has taken the slot.",
  "promote/election": "It gets only the slots that it knew its master to own.",
  "remove-key/migrate": "It has deleted its own copy only after the destination's OK.",
  "redirect/owner": "Send the command there instead.",
  "redirect/missing-key": "The client must try there, after `ASKING`.",
};

const say = (rank, text) => ({ rank, text }); // makes a sentence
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

// Describes the last reply to a typed command, or else a command of an operator or a client.
function describeCommand(frame) {
  const answer = frame.console_answers.at(-1);
  if (answer) {
    const { node, words } = splitLine(answer.line);
    return say(RANK.notable, explainReply(node, words, answer.reply));
  }
  const isFromOutside = frame.kind === "step" && !findNode(frame.cluster, frame.from);
  if (!isFromOutside || !findNode(frame.cluster, frame.to)) return null;
  const [reply] = frame.scenario_replies;
  if (!reply) return say(RANK.none, `**${frame.to}** receives \`${frame.description}\`.`);
  return say(RANK.notable, explainReply(frame.to, frame.description.split(/\s+/), reply));
}

function addRemark({ rank, text, reasons }) {
  const remark = reasons.map((reason) => REMARKS[reason]).find(Boolean);
  return say(rank, remark ? `${text} ${remark}` : text);
}

function narrateFrame(frame) {
  const sentences = frame.narration.map(addRemark);
  const fault = describeFault(frame);
  if (fault) return say(RANK.fault, [fault, ...sentences.map(({ text }) => text)].join(" "));
  const candidates = [say(RANK.none, `${frame.text}.`), describeCommand(frame), ...sentences];
  return findMostImportant(candidates.filter(Boolean));
}

export const narrateFrames = (entry) => entry.frames.map(narrateFrame);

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
  if (command === "take" && app.run && !entry.next) return "This is how the run ends.";
  if (command === "take") return "An event without a visible effect."; // "take ID" is one event
  return "Time passes, and nothing changes.";
}
