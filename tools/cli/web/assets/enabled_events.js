// Lists the enabled events as links to their successor states, on the trace or on a new branch.
// Also shows the explanation of the violation.

import { byId, capitalize, makeElement, pluralize } from "./dom.js";
import { makeCaption, findPointOfNoReturn } from "./diagram.js";
import { page, hashAfter, goTo, nav, isNoOp, onBranch, source, stateAt } from "./navigation.js";
import { propertyStatus } from "./state_view.js";

const EVENT_GROUPS = [
  ["step", "Operator and client steps"],
  ["message", "Message deliveries"],
  ["internal", "Internal node steps"],
  ["fault", "Faults"],
  ["recovery", "Recoveries"],
];

export function showEnabledEvents() {
  const box = byId("events");
  const focused = box.contains(document.activeElement);
  box.replaceChildren();
  const state = stateAt(nav.position);
  const { events } = source.state(state);
  const taken = nav.position < nav.path.length ? events[nav.path[nav.position].event.index] : null;
  const available = events.filter((event) => event.target !== null || source.expand);
  const noOps = available.filter((event) => event !== taken && isNoOp(state, event));
  for (const [kind, title] of EVENT_GROUPS) {
    const list = available.filter((event) => event.kind === kind && !noOps.includes(event));
    // A playground enables every fault in every state, so collapse the list.
    if (page.playground && kind === "fault") {
      const others = list.filter((event) => event !== taken);
      if (list.includes(taken)) box.append(makeElement("h3", title), makeEventList([taken], taken));
      appendCollapsed(box, `Inject a fault (${others.length})`, others, taken);
    } else if (list.length > 0) {
      box.append(makeElement("h3", title), makeEventList(list, taken));
    }
  }
  appendCollapsed(box, `${pluralize(noOps.length, "event")} without effect`, noOps, taken);
  const unexplored = events.filter((event) => !available.includes(event));
  appendCollapsed(
    box,
    `${pluralize(unexplored.length, "event")} not included in this page`,
    unexplored,
    taken,
  );
  if (events.length === 0) box.append(makeElement("p", "No event is enabled.", "soft"));
  // Keep the keyboard focus in the list.
  if (focused && box.querySelector("a")) box.querySelector("a").focus({ preventScroll: true });
}

// Builds the list on first expansion, since a state may have around a hundred events.
function appendCollapsed(box, title, events, taken) {
  if (events.length === 0) return;
  const details = makeElement("details");
  details.append(makeElement("summary", title));
  details.addEventListener("toggle", () => {
    if (details.children.length === 1) details.append(makeEventList(events, taken));
  });
  box.append(details);
}

export function makeEventList(events, taken) {
  const list = makeElement("ul");
  for (const event of events) {
    const item = makeElement("li");
    const known = event.target !== null || source.expand;
    const link = makeElement(known ? "a" : "span", undefined, known ? "event" : "event unexplored");
    if (known) link.href = hashAfter(event);
    link.append(makeCaption(event, false));
    const hint = ` Send to ${event.to}${event.hint && ": "}${event.hint}`;
    if (event.kind === "step" && event.to) link.append(makeElement("small", hint, "hint"));
    if (event === taken)
      link.prepend(makeElement("small", onBranch() ? "your choice" : "next in the trace", "taken"));
    item.append(link);
    list.append(item);
  }
  return list;
}

// The explanation applies to the trace; a branch may have a different outcome.
let explainedPath = null; // the path that the panel was rendered for
let violationSeen = false; // The explanation is hidden until the user reaches the violation.
export function showExplanation() {
  const explanation = page.explanation;
  const { truthValues } = source.state(stateAt(nav.position));
  violationSeen =
    violationSeen ||
    (!onBranch() && nav.position === nav.path.length) ||
    page.properties.some((property, i) => propertyStatus(property, truthValues[i]) === "false");
  byId("explanation").hidden = !explanation || !violationSeen;
  if (!explanation || explainedPath === nav.path) return;
  explainedPath = nav.path;
  byId("explanation-title").textContent = onBranch()
    ? "Cause of the violation in the original trace"
    : "Cause";
  byId("cause").textContent = `${capitalize(explanation.violation)}, because ${explanation.cause}.`;
  showSeverity(explanation);
  byId("suggestion").hidden = !explanation.suggestion;
  byId("suggestion").textContent = explanation.suggestion
    ? `Suggestion: ${explanation.suggestion}`
    : "";
  const list = byId("deciding");
  list.replaceChildren();
  if (onBranch()) return;
  const noReturnPosition = findPointOfNoReturn();
  if (noReturnPosition !== null)
    list.append(makeJumpButtons("Point of no return:", [noReturnPosition]));
  const positions = explanation.deciding;
  if (positions.length > 0) list.append(makeJumpButtons("Deciding events:", positions));
}

function showSeverity({ severity, outcome, severity_search: search, delays }) {
  byId("severity").hidden = byId("delays").hidden = !severity;
  if (!severity) return;
  byId("severity").replaceChildren(
    makeElement("strong", `Severity: ${severity}.`),
    ` Outcome: ${outcome}.${search ? ` ${capitalize(search)}.` : ""}`,
  );
  byId("delays").textContent = `Delays: ${delays.join("; ") || "none needed"}.`;
}

function makeJumpButtons(text, positions) {
  const item = makeElement("li", `${text} `);
  for (const position of positions) {
    const event = position > 0 ? nav.path[position - 1].event : null;
    const button = makeElement("button", event ? event.step || event.caption : "the start");
    button.type = "button";
    button.addEventListener("click", () => goTo(position));
    item.append(button, " ");
  }
  return item;
}
