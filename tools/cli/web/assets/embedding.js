// Posts the current property values to the parent window when the page is embedded in an iframe.
// Lessons use this to detect that an exercise has been solved.

import { page, nav, source, stateAt } from "./navigation.js";

export function notifyParent() {
  if (parent === window) return;
  const { truthValues } = source.state(stateAt(nav.position));
  const holds = Object.fromEntries(page.properties.map(({ name }, i) => [name, truthValues[i]]));
  parent.postMessage({ slotlab: "state", events: nav.position, holds }, "*");
}
