// The log of the console, which shows the entries up to `app.current`. An entry is the result of
// one console `line`, with one of its `frames` per event; narration.js lists their fields.

import { finishAnimation } from "./actions.js";
import { byId, el, nodeName, setChildren, stripMarkup } from "./dom.js";
import { hasEngine } from "./engine.js";
import { narrateFrames, RANK, splitLine } from "./narration.js";
import { findNode } from "./slots.js";
import { app, listPath } from "./state.js";

const ALL_FRAMES = Infinity;
const showsLine = (entry) => !entry.line.startsWith("take "); // the log shows that event instead
const drawReply = ({ error, text }) => el("div", { class: error ? "error" : "reply" }, text);

function drawLine(line, kind = "") {
  const { node, command } = splitLine(line);
  if (!node) return el("div", { class: "control" }, line);
  return el("div", { class: kind }, nodeName(node), `> ${command}`);
}

// Whether the sentence about an event, which has this `rank`, tells more than the other rows.
function deservesNote(entry, frame, rank) {
  const repeatsReply = frame.console_answers.length > 0;
  const repeatsLine = rank === RANK.fault && showsLine(entry); // such as "crash B"
  const minRank = entry.frames.length > 3 ? RANK.notable : RANK.minor; // keeps a long entry short
  return rank >= minRank && !repeatsReply && !repeatsLine;
}

// Returns the rows for a command of the scenario's operator or client, or a note on another event.
function drawEventRows(entry, frame, { rank, text }) {
  const isSentToNode = !findNode(frame.cluster, frame.from) && findNode(frame.cluster, frame.to);
  if (isSentToNode) {
    const replies = frame.scenario_replies.map((r) => ({ ...r, text: r.text.slice(0, 600) }));
    return [drawLine(`${frame.to}> ${frame.description}`), ...replies.map(drawReply)];
  }
  return deservesNote(entry, frame, rank) ? [el("div", { class: "note" }, stripMarkup(text))] : [];
}

// A late reply, as from a node that the entry resumes, follows a copy of its earlier command.
const drawAnswerRows = (entry, frame) => frame.console_answers.flatMap(({ line, reply }) =>
  line === entry.line ? [drawReply(reply)] : [drawLine(line, "earlier"), drawReply(reply)]);

// Whether the entry's command has got no reply, neither at once nor up to the current entry.
const awaitsReply = ({ line, unanswered }) =>
  unanswered.includes(line) && app.current.unanswered.includes(line);

// Returns the rows of an entry. While it is animated, only `frameCount` events have happened.
function drawEntry(entry, frameCount) {
  const isRedisCommand = Boolean(splitLine(entry.line).node); // its reply says what has happened
  const rows = showsLine(entry) ? [drawLine(entry.line)] : [];
  const sentences = narrateFrames(entry);
  for (const [i, frame] of entry.frames.slice(0, frameCount).entries()) {
    if (!isRedisCommand) rows.push(...drawEventRows(entry, frame, sentences[i]));
    rows.push(...drawAnswerRows(entry, frame));
  }
  if (awaitsReply(entry)) rows.push(drawReply({ text: "(no reply yet; let time pass)" }));
  if (frameCount !== ALL_FRAMES) return rows;
  // The log repeats the level's result, because a phone cannot show the task panel beside it.
  const isNewly = (state) => entry.progress?.[state] && !entry.parent.progress?.[state];
  if (isNewly("solved")) rows.push(el("div", { class: "success" }, "✓ Level solved."));
  if (isNewly("mistake")) rows.push(el("div", { class: "error" }, "✗ Dead end. Undo it."));
  return rows;
}

const scrollLogToEnd = () => (byId("log").scrollTop = byId("log").scrollHeight);
new ResizeObserver(scrollLogToEnd).observe(byId("log"), { box: "border-box" });

// Logs a line that has no entry, such as "help" or one with an error. The next redraw removes it.
export function logUnrecorded(line, reply) {
  finishAnimation();
  byId("log").append(drawLine(line), drawReply(reply));
  scrollLogToEnd();
}

export function drawLog(frameCount = ALL_FRAMES) {
  const earlier = app.info.setup_commands.map((line) => drawLine(line, "earlier"));
  const entries = listPath().slice(1); // without the initial state
  const note = (text) => el("div", { class: "earlier" }, `# ${text}`);
  setChildren(byId("log"),
    earlier.length > 0 && [note("Already sent:"), earlier],
    hasEngine && !app.run?.is_recorded && earlier.length === 0 &&
      note("Type below and press Enter. Up repeats a command."),
    !hasEngine && note("This file only replays the run. To type commands, run: slotlab learn"),
    entries.map((each) => drawEntry(each, each === app.current ? frameCount : ALL_FRAMES)));
  scrollLogToEnd();
}
