// The buttons and keys that move through time, and the animation of the events of an entry.

import { canPassTime, finishAnimation, goTo, runLine, showNextChange, togglePlay }
  from "./actions.js";
import { byId, el, setChildren, sleep } from "./dom.js";
import { drawLog } from "./log.js";
import { narrateEntry, narrateFrames } from "./narration.js";
import { animateArrival } from "./routes.js";
import { drawStage } from "./stage.js";
import { app, findLast, findNextOfRun, listLeaves, listPath } from "./state.js";

let animation = 0; // the number of the latest animation; one with an older number stops

// Cancels a running animation, and draws the cluster as it is after the current entry.
export function drawCurrent() {
  ++animation;
  app.isAnimating = false;
  const entry = app.current;
  const answer = entry.frames.flatMap((frame) => frame.console_answers).at(-1);
  drawStage(entry.cluster, (entry.parent ?? entry).cluster, narrateEntry(entry), answer);
}

// Shows the events of the current entry one by one, in at most about six seconds.
export async function animateEntry() {
  const entry = app.current;
  const id = ++animation;
  app.isAnimating = true;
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

export function drawTimeControls() {
  const { current } = app;
  byId("undo").disabled = !current.parent;
  byId("redo").disabled = !current.next;
  byId("next").disabled = !canPassTime() && !findNextOfRun();
  byId("settle").disabled = !canPassTime();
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
byId("next").onclick = showNextChange;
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
