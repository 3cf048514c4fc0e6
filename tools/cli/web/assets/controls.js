// Executes console lines, moves between their entries (see state.js), and animates both.

import { byId, el, isAnimated, setChildren, sleep } from "./dom.js";
import { selectNode } from "./console.js";
import { hasEngine } from "./engine.js";
import { drawLog, logUnrecorded } from "./log.js";
import { RANK, narrateEntry, narrateFrames, splitLine } from "./narration.js";
import { animateArrival } from "./routes.js";
import { drawStage } from "./stage.js";
import { addEntry, app, askAboutSession, enqueue, findLast, listLeaves } from "./state.js";
import { listPath, select, shows } from "./state.js";

let animation = 0; // the number of the latest animation; one with an older number stops
let isAnimating = false;
let playback = 0; // the number of the latest call of play(); an older call stops

// Cancels a running animation, and draws the cluster as it is after the current entry.
export function drawCurrent() {
  ++animation;
  isAnimating = false;
  const entry = app.current;
  const answer = entry.frames.flatMap((frame) => frame.console_answers).at(-1);
  drawStage(entry.cluster, (entry.parent ?? entry).cluster, narrateEntry(entry), answer);
}

// Skips to the end of a running animation, by redrawing the whole page in its final state.
export function finishAnimation() {
  if (isAnimating) app.onChange();
}

// Shows the events of the current entry one by one, in at most about six seconds.
async function animateEntry() {
  const entry = app.current;
  const id = ++animation;
  isAnimating = true;
  const duration = Math.min(700, 6000 / entry.frames.length);
  const sentences = narrateFrames(entry);
  for (const [i, frame] of entry.frames.entries()) {
    await animateArrival(frame, Math.min(320, duration / 2));
    if (id !== animation) return;
    if (i + 1 === entry.frames.length) break;
    drawStage(frame.cluster, (entry.frames[i - 1] ?? entry.parent).cluster, sentences[i].text);
    drawLog(i + 1);
    await sleep(duration / 2);
    if (id !== animation) return;
  }
  finishAnimation();
}

// Selects `entry` and animates its events. The promise resolves when the animation ends.
function advanceTo(entry) {
  finishAnimation();
  select(entry);
  app.onChange({ isArriving: isAnimated() });
  return isAnimated() ? animateEntry() : Promise.resolve();
}

async function execute(line) {
  const node = byId("node").value;
  const entry = await askAboutSession({ op: "run", input: line, node });
  selectNode(splitLine(entry.line).node);
  return addEntry(app.current, entry);
}

export function runLine(line) { // `void` lets the next line run without awaiting the animation
  app.isPlaying = false;
  return enqueue(() => execute(line).then((entry) => void advanceTo(entry), (error) => {
    if (error.text === undefined) throw error; // only an error of the engine has `text`
    logUnrecorded(line, { error, text: error.text });
  }));
}

// `findEntry` is called once the earlier actions have finished, and may return nothing.
export function goTo(findEntry) {
  app.isPlaying = false;
  return enqueue(() => {
    select(findEntry() ?? app.current);
    app.onChange();
  });
}

const canPassTime = () => hasEngine && shows("time") && app.current.next_ms != null;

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
  drawTimeControls();
}

export function drawTimeControls() {
  const { current } = app;
  byId("undo").disabled = !current.parent;
  byId("redo").disabled = !current.next;
  byId("next").disabled = byId("settle").disabled = !canPassTime();
  byId("play").disabled = !app.isPlaying && !current.next && !canPassTime();
  byId("play").textContent = app.isPlaying ? "Pause" : "Play";
  byId("play").classList.toggle("playing", app.isPlaying);
  byId("position").max = listPath(findLast()).length - 1;
  byId("position").value = listPath().length - 1;
  const leaves = listLeaves();
  byId("branches").hidden = leaves.length < 2;
  setChildren(byId("branches"), leaves.map((leaf, i) =>
    el("option", { selected: leaf === findLast() }, `Attempt ${i + 1}: ${leaf.line ?? ""}`)));
}

function togglePlay() {
  if (!app.isPlaying) return play();
  app.isPlaying = false;
  drawTimeControls();
}

const timeKeys = {
  ArrowLeft: () => goTo(() => app.current.parent),
  ArrowRight: () => goTo(() => app.current.next),
  Home: () => goTo(() => app.root),
  End: () => goTo(findLast),
  " ": togglePlay,
};
byId("undo").onclick = timeKeys.ArrowLeft;
byId("redo").onclick = timeKeys.ArrowRight;
byId("play").onclick = togglePlay;
byId("next").onclick = () => runLine("next");
byId("settle").onclick = () => runLine("settle");
byId("position").oninput = ({ target: { value } }) => goTo(() => listPath(findLast())[value]);
byId("branches").onchange = ({ target: { selectedIndex } }) =>
  goTo(() => listLeaves()[selectedIndex]);
addEventListener("keydown", (event) => {
  // Leaves the key to a focused element that uses it: Space also activates buttons and links.
  const controls = event.key === " " ? "button, a, summary, " : "";
  if (event.target.closest(`${controls}input, select, textarea, dialog`)) return;
  if (!timeKeys[event.key] || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  timeKeys[event.key]();
});
