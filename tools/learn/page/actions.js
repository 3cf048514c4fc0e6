// The actions of the user on a session: they execute console lines, move between their entries (see
// state.js) and ask for hints. links.js and procedure.js have further actions. None of them draws.

import { isAnimated, revealStage, sleep } from "./dom.js";
import { callEngine, hasEngine } from "./engine.js";
import { narrateFrames, RANK, splitLine } from "./narration.js";
import { addEntry, app, askAboutSession, enqueue, findNextOfRun, notify, rejoinRun, resumeSession,
  select, shows, startSession } from "./state.js";

let playback = 0; // the number of the latest call of play(); an older call stops

export function selectNode(name) {
  if (name) app.node = name;
  notify("node");
}

// Skips to the end of a running animation, by redrawing the whole page in its final state.
export function finishAnimation() {
  if (app.isAnimating) notify("change");
}

// Selects `entry` and animates its events. The promise resolves when the animation ends.
function advanceTo(entry) {
  finishAnimation();
  select(entry);
  notify("change", { isArriving: isAnimated() });
  return isAnimated() ? notify("advance") : Promise.resolve();
}

async function execute(line) {
  const entry = await askAboutSession({ op: "run", input: line, node: app.node });
  selectNode(splitLine(entry.line).node);
  return addEntry(app.current, entry);
}

export function runLine(line) { // `void` lets the next line run without awaiting the animation
  app.isPlaying = false;
  return enqueue(() => execute(line).then((entry) => void advanceTo(entry), (error) => {
    if (error.text === undefined) throw error; // only an error of the engine has `text`
    notify("reply", line, { error, text: error.text });
  }));
}

// `findEntry` is called once the earlier actions have finished, and may return nothing.
export function goTo(findEntry) {
  app.isPlaying = false;
  return enqueue(() => {
    if (!app.current) return; // The link could not be opened.
    select(findEntry() ?? app.current);
    notify("change");
  });
}

export const canPassTime = () => hasEngine && shows("time") && app.current.next_ms != null;

// Within a run of the checker, the next change is that of the run.
export function showNextChange() {
  return findNextOfRun() ? goTo(() => rejoinRun(findNextOfRun())) : runLine("next");
}

// Redoes the undone entries one by one if there are any, and otherwise lets time pass.
export async function play() {
  const id = ++playback;
  app.isPlaying = true;
  const isActive = () => app.isPlaying && id === playback;
  const isReplay = Boolean(app.current.next);
  while (isActive() && (isReplay ? app.current.next : canPassTime())) {
    let animationEnd = null; // stays null if playback is stopped or the engine fails
    await enqueue(async () => {
      const entry = isReplay ? app.current.next : await execute("next");
      if (isActive()) animationEnd = advanceTo(entry);
    });
    if (!animationEnd) break;
    await animationEnd;
    // A replay pauses only briefly after minor events, because a failover has dozens of them.
    const isMinor = isReplay && narrateFrames(app.current).every(({ rank }) => rank < RANK.notable);
    const readingMs = isAnimated() ? 1100 : 500;
    await sleep(isMinor ? 100 : readingMs);
  }
  if (isActive()) app.isPlaying = false;
  notify("playback");
}

export const replayFromStart = () => goTo(() => rejoinRun(app.root)).then(revealStage).then(play);

export function togglePlay() {
  if (!app.isPlaying) return play();
  app.isPlaying = false;
  notify("playback");
}

// Shows a message until another entry is selected.
export function giveFeedback(kind, text, { lines, apply, label } = {}) {
  app.feedback = { kind, text, lines, apply, label };
  notify("feedback");
}

// Whether the level asks to remove a rule of the protocol, and the learner has not done so.
const mustRemoveRule = () =>
  app.level.removable_rules.length > 0 && app.info.dialect === app.info.base_dialect;

const UNREACHABLE = "The goal can no longer be reached with this level's commands.";
const UNDECIDED = "The search ran out of its budget. It cannot tell whether the goal is reachable.";

// Searches for a solution from the current entry, and suggests its first `count` lines.
export const requestHint = (count) => enqueue(async () => {
  if (mustRemoveRule()) return giveFeedback("", "First remove a rule, in the menu at the top.");
  giveFeedback("", "Searching…");
  const { result, lines } = await askAboutSession({ op: "hint" });
  if (result === "unknown") return giveFeedback("", UNDECIDED);
  if (result === "unreachable") return giveFeedback("stuck", UNREACHABLE);
  const text = count === 1 ? "Try this next:" : "One solution from here:";
  giveFeedback("", text, { lines: lines.slice(0, count) });
});

let reachabilityTimer = 0;

// After a pause in the input, runs a quick hint search and warns if the goal is unreachable.
export function scheduleReachabilityCheck() {
  clearTimeout(reachabilityTimer);
  const entry = app.current;
  const progress = entry.progress;
  if (!entry.parent || !progress || progress.solved || progress.mistake) return;
  if (app.level.goals.length === 0 || app.level.procedure || mustRemoveRule()) return;
  reachabilityTimer = setTimeout(async () => {
    const hint = await askAboutSession({ op: "hint", quick: true }).catch(() => ({}));
    const isOutdated = entry !== app.current || app.feedback;
    if (hint.result === "unreachable" && !isOutdated) giveFeedback("stuck", UNREACHABLE);
  }, 800);
}

// Plays the run of a cell of the crash map in a new session. `summary` is its {title, kind, text},
// and `ownSession` keeps the learner's session for leaveReplay().
export const replayCrash = (cell, summary) => enqueue(async () => {
  const source = { name: "crash map", scenario: cell.scenario, dialect: app.place.dialect };
  const ownSession = app.crashReplay?.ownSession ?? { ...app, feedback: null };
  if (!cell.session) { // It keeps what the learner types there.
    startSession(source, await callEngine({ op: "open", ...source, lines: cell.lines }));
    cell.session = { source, info: app.info, root: app.root, runEnd: app.runEnd };
  }
  resumeSession({ ...cell.session, crashReplay: { cell, ...summary, ownSession } });
  select(rejoinRun(app.root));
  notify("change");
  revealStage();
  play();
});

export const leaveReplay = () => enqueue(() => {
  resumeSession(app.crashReplay?.ownSession);
  notify("change");
});
