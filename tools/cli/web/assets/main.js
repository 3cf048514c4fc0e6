// Entry point: initializes the components and navigates to the position in the URL.

import { notifyParent } from "./embedding.js";
import { showComparison } from "./comparison.js";
import { showCluster, initCluster } from "./cluster.js";
import { showDiagram, initDiagram } from "./diagram.js";
import { byId, clearSizeCache, pluralize } from "./dom.js";
import { showLocalViews, initLocalViews } from "./local_views.js";
import { extractParams } from "./playground.js";
import { showProperties } from "./properties.js";
import { page, onMove, navigateToHash, redraw } from "./navigation.js";
import { selectDefaultSlot } from "./state_view.js";
import { showEnabledEvents, showExplanation } from "./enabled_events.js";
import { initToolbar, showStatus } from "./toolbar.js";
import { handleKey, showLastEvent, showTimeline, showVerdict, initTimeline } from "./timeline.js";

byId("title").textContent = page.title;
document.title = `${page.title}: trace`;
const isEmbedded = parent !== window; // The parent page describes the trace.
byId("no-engine").hidden = Boolean(page.playground) || isEmbedded;
byId("assumptions").textContent = `Assumptions: ${Object.values(page.assumptions).join("; ")}.`;

function showOrigin() {
  const trace = `, ${pluralize(page.run.length, "event")}: ${page.origin}`;
  byId("origin").textContent = page.dialect + (page.origin && !isEmbedded ? trace : "");
}

onMove(() => {
  showOrigin();
  showVerdict();
  showCluster();
  showComparison();
  showEnabledEvents();
  showLastEvent();
  showTimeline();
  showDiagram(true);
  showExplanation();
  showLocalViews();
  showProperties();
  notifyParent();
});
initCluster();
initTimeline();
initDiagram();
initLocalViews();
initToolbar();

byId("help").addEventListener("click", () => byId("help-dialog").showModal());
byId("share").addEventListener("click", async () => {
  try {
    await navigator.clipboard.writeText(location.href);
    byId("share").textContent = "Copied";
  } catch {
    // Clipboard access was denied.
    prompt("Link to this state:", location.href);
  }
  setTimeout(() => {
    byId("share").textContent = "Copy link";
  }, 2000);
});
let width = 0;
new ResizeObserver(([{ contentRect }]) => {
  if (contentRect.width === width) return;
  width = contentRect.width;
  clearSizeCache();
  showCluster();
  showComparison();
  showDiagram(false);
}).observe(document.querySelector("main"));
addEventListener("hashchange", () => {
  if (page.playground && extractParams(location.hash) !== page.params) location.reload();
  else navigateToHash();
});
addEventListener("keydown", (event) => {
  const handledElsewhere =
    document.querySelector("dialog[open]") || event.target.tagName === "SELECT";
  if (event.ctrlKey || event.altKey || event.metaKey || handledElsewhere) return;
  if (handleKey(event)) event.preventDefault();
});
if (!(await navigateToHash())) {
  showStatus("Only part of this link could be replayed. It may be from another version.", true);
}
selectDefaultSlot();
redraw();
