// What can happen now, as links: each leads to the place after its event, on the run or into a
// branch of the reader's own. Below it, why the run goes wrong.

import { at, capital, make, plural } from "./dom.js";
import { eventWords, noReturn } from "./diagram.js";
import { about, addressAfter, goTo, here, isQuiet, onBranch, source, stateAt } from "./journey.js";
import { toneOf } from "./reading.js";

const KINDS = [["step", "Next steps"], ["message", "Messages that could arrive"],
               ["own", "What nodes do by themselves"], ["fault", "What could go wrong"],
               ["mending", "What could be mended"]];

// What a step asks of its node, for whoever does not know the commands.
const PLAINLY = [
  [/SETSLOT (\S+) IMPORTING (\S+)/, "expect slot $1 from $2"],
  [/SETSLOT (\S+) MIGRATING (\S+)/, "hand slot $1 over to $2"],
  [/SETSLOT (\S+) NODE (\S+)/, "slot $1 is $2's now"],
  [/GETKEYSINSLOT (\S+).*/, "which keys are left in slot $1?"],
];
function plainly({ label, to }) {
  const found = PLAINLY.find(([command]) => command.test(label));
  return found ? `to ${to}: ${label.replace(/^CLUSTER /, "").replace(...found)}` : `to ${to}`;
}

export function showPossible() {
  const box = at("events");
  const focused = box.contains(document.activeElement);
  box.replaceChildren();
  const state = stateAt(here.position);
  const { events } = source.state(state);
  const taken = here.position < here.path.length ? here.path[here.position].event : null;
  const reached = events.filter((event) => event.target !== null || source.grow);
  const quiet = reached.filter((event) => event !== taken && isQuiet(state, event));
  for (const [kind, title] of KINDS) {
    const list = reached.filter((event) => event.kind === kind && !quiet.includes(event));
    // In a game everything can break at any time.
    if (about.game && kind === "fault") {
      foldAway(box, `${title}: ${list.length} things`, list, taken);
    } else if (list.length > 0) {
      box.append(make("h3", title), listOf(list, taken));
    }
  }
  foldAway(box, `${plural(quiet.length, "message")} without effect`, quiet, taken);
  const beyond = events.filter((event) => !reached.includes(event));
  foldAway(box, `${plural(beyond.length, "event")} beyond this page`, beyond, taken);
  if (events.length === 0) box.append(make("p", "Nothing is possible any more.", "soft"));
  // Whoever chooses by key goes on choosing.
  if (focused && box.querySelector("a")) box.querySelector("a").focus({ preventScroll: true });
}

// The list is made when it is opened: there may be a hundred of them, at each place.
function foldAway(box, title, events, taken) {
  if (events.length === 0) return;
  const details = make("details");
  details.append(make("summary", title));
  details.addEventListener("toggle", () => {
    if (details.children.length === 1) details.append(listOf(events, taken));
  });
  box.append(details);
}

export function listOf(events, taken) {
  const list = make("ul");
  for (const event of events) {
    const item = make("li");
    const known = event.target !== null || source.grow;
    const link = make(known ? "a" : "span", undefined, known ? "event" : "event beyond");
    if (known) link.href = addressAfter(event);
    link.append(eventWords(event, false));
    if (event.kind === "step" && event.to) link.append(make("small", ` ${plainly(event)}`));
    if (event === taken) link.append(make("small", onBranch() ? "as you did" : "as in the run",
                                          "taken"));
    item.append(link);
    list.append(item);
  }
  return list;
}

// The explanation is of the run; a branch may end otherwise.
let explained = null;  // the path for which it was written
let broken = false;    // whoever plays is not told before it has gone wrong
export function showWhy() {
  const why = about.explanation;
  const { truths } = source.state(stateAt(here.position));
  broken = broken || (!onBranch() && here.position === here.path.length) ||
           about.properties.some((property, i) => toneOf(property, truths[i]) === "false");
  at("why").hidden = !why || !broken;
  if (!why || explained === here.path) return;
  explained = here.path;
  at("why-title").textContent = onBranch() ? "Why it went wrong in the run that you have left"
                                           : "Why";
  at("cause").textContent = `${capital(why.why)}.`;
  at("remedy").hidden = !why.remedy;
  at("remedy").textContent = why.remedy ? `Try ${why.remedy}.` : "";
  const list = at("deciding");
  list.replaceChildren();
  if (onBranch()) return;
  const mark = noReturn();
  if (mark !== null) list.append(jumps("No return after", [mark]));
  const deciding = new Set(why.orderings.flatMap(({ before, after }) => [before, after]));
  const places = here.path.map((_, i) => i + 1)
      .filter((position) => deciding.has(here.path[position - 1].event.sentence));
  if (places.length > 0) list.append(jumps("What decides is", places));
}

function jumps(text, positions) {
  const item = make("li", `${text} `);
  for (const position of positions) {
    const event = position > 0 ? here.path[position - 1].event : null;
    const button = make("button", event ? event.step || event.label : "the start");
    button.type = "button";
    button.addEventListener("click", () => goTo(position));
    item.append(button, " ");
  }
  return item;
}
