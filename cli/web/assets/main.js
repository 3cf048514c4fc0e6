// Puts the parts of the page together and begins at the place of the address.

import { tellAround } from "./around.js";
import { showBeside } from "./beside.js";
import { showCluster, startCluster } from "./cluster.js";
import { showDiagram, startDiagram } from "./diagram.js";
import { at, forgetSizes, plural } from "./dom.js";
import { showFacts, startFacts } from "./facts.js";
import { showHolds } from "./holds.js";
import { about, onMove, readAddress } from "./journey.js";
import { chooseSlot } from "./reading.js";
import { showPossible, showWhy } from "./possible.js";
import { startGame, tellWhatIsMissing } from "./play.js";
import { press, showNow, showTime, showVerdict, startTime } from "./time.js";

at("title").textContent = about.title;
document.title = `${about.title}: a run`;
const inAnother = parent !== window;  // which has told what this is
at("origin").textContent = about.game
    ? `Choose what happens next. Can you make it so that nobody has slot ${about.slots[0]}?`
    : inAnother ? about.dialect
                : `${about.dialect}, ${plural(about.run.length, "event")}: ${about.origin}`;

onMove(() => {
  showVerdict();
  showCluster();
  showBeside();
  showPossible();
  showNow();
  showTime();
  showDiagram(true);
  showWhy();
  showFacts();
  showHolds();
  tellAround();
});
startCluster();
startTime();
startDiagram();
startFacts();
chooseSlot();
startGame();

at("help").addEventListener("click", () => at("words").showModal());
at("share").addEventListener("click", async () => {
  try {
    await navigator.clipboard.writeText(location.href);
    at("share").textContent = "Copied";
  } catch {  // the reader has forbidden it
    prompt("The address of this place:", location.href);
  }
  setTimeout(() => { at("share").textContent = "Copy link"; }, 2000);
});
let width = 0;
new ResizeObserver(([{ contentRect }]) => {
  if (contentRect.width === width) return;
  width = contentRect.width;
  forgetSizes();
  showCluster();
  showBeside();
  showDiagram(false);
}).observe(document.querySelector("main"));
addEventListener("hashchange", readAddress);
addEventListener("keydown", (event) => {
  const elsewhere = document.querySelector("dialog[open]") || event.target.tagName === "SELECT";
  if (event.ctrlKey || event.altKey || event.metaKey || elsewhere) return;
  if (press(event)) event.preventDefault();
});
readAddress().then(tellWhatIsMissing);
