// A page may stand in another one, such as a lesson that asks the reader to bring something about.
// That one is told what holds wherever the reader goes.

import { about, here, source, stateAt } from "./journey.js";

export function tellAround() {
  if (parent === window) return;
  const { truths } = source.state(stateAt(here.position));
  const holds = Object.fromEntries(about.properties.map(({ name }, i) => [name, truths[i]]));
  parent.postMessage({ slotlab: "here", events: here.position, holds }, "*");
}
