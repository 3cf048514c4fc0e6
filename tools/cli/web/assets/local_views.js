// Shows the local views of all nodes as a table. By default it lists the facts that differ between
// nodes, changed in the last event or concern the scenario's slots.

import { screenReaderText, byId, makeElement, pluralize } from "./dom.js";
import { page, nav, stateAt } from "./navigation.js";
import { nodeColour, nodes, getLocalViews } from "./state_view.js";

let expanded = false;
const isDense = nodes.length > 4;

// Returns the subjects of all facts, in the order in which the nodes list them.
function collectSubjects(views) {
  const order = [];
  for (const view of views) {
    for (const name of nodes.filter((item) => !view.get(item).down)) {
      let last = -1;
      for (const { subject } of view.get(name).facts) {
        const index = order.indexOf(subject);
        last = index >= 0 ? index : last + 1;
        if (index < 0) order.splice(last, 0, subject);
      }
    }
  }
  return order;
}

function isShown(subject, before, now) {
  const { anchor, slot } = page.facts.find((fact) => fact.subject === subject);
  if (anchor) return false;
  if (slot) return true;
  const values = nodes
    .filter((name) => !now.get(name).down)
    .map((name) => now.get(name).values.get(subject))
    .filter((value) => value !== undefined);
  // With many nodes, most facts differ somewhere, and the timeline lists the changes.
  if (isDense) return ["role", "current epoch", "cluster state"].includes(subject);
  if (new Set(values).size > 1) return true;
  return nodes.some((name) => hasChanged(before.get(name), now.get(name), subject));
}

function hasChanged(before, now, subject) {
  return !before.down && !now.down && before.values.get(subject) !== now.values.get(subject);
}

export function showLocalViews() {
  const now = getLocalViews(stateAt(nav.position));
  const before = nav.position > 0 ? getLocalViews(nav.path[nav.position - 1].from) : now;
  const head = makeElement("tr");
  const corner = makeElement("th");
  corner.append(screenReaderText("fact"));
  corner.scope = "col";
  head.append(corner);
  for (const name of nodes) {
    const title = makeElement("th", `${name} `);
    title.scope = "col";
    title.style.color = nodeColour(name);
    const { status, down } = now.get(name);
    if (status) title.append(makeElement("span", down && isDense ? "down" : status, "state"));
    head.append(title);
  }
  const body = makeElement("tbody");
  const subjects = collectSubjects([now, before]);
  const relevant = subjects.filter((subject) => isShown(subject, before, now));
  for (const subject of expanded
    ? relevant.concat(subjects.filter((item) => !relevant.includes(item)))
    : relevant) {
    const row = makeElement("tr");
    const title = makeElement("th", subject);
    title.scope = "row";
    row.append(title);
    for (const name of nodes) row.append(makeCell(before.get(name), now.get(name), subject));
    body.append(row);
  }
  const top = makeElement("thead");
  top.append(head);
  byId("facts").replaceChildren(
    makeElement("caption", "Values changed by the last event are highlighted", "hidden"),
    top,
    body,
  );
  const rest = subjects.length - relevant.length;
  byId("more").hidden = rest === 0;
  byId("more").textContent = expanded ? "Show less" : `${pluralize(rest, "more fact")}`;
  byId("more").setAttribute("aria-expanded", String(expanded));
  showOtherActors(before, now);
}

// A changed value is shown as "A → B". Node names have the node's colour.
function makeCell(before, now, subject) {
  const element = makeElement("td");
  if (now.down) return element;
  const value = now.values.get(subject);
  const old = before.values.get(subject);
  if (hasChanged(before, now, subject)) {
    element.className = "changed";
    element.append(
      screenReaderText("changed: "),
      makeValue(old),
      screenReaderText(" to"),
      makeElement("span", " → "),
    );
  }
  if (value !== undefined || element.className) element.append(makeValue(value));
  return element;
}

function makeValue(value) {
  const element = makeElement("span", value === undefined ? "–" : value);
  if (nodes.includes(value)) {
    element.className = "node-name";
    element.style.color = nodeColour(value);
  }
  return element;
}

function showOtherActors(before, now) {
  const list = byId("other-actors");
  list.replaceChildren();
  for (const { name, kind } of page.actors) {
    if (kind === "node") continue;
    const describe = (view) => {
      const actorView = view.get(name);
      const facts = actorView.facts.map(({ text }) => text);
      return [actorView.status, ...facts].filter((text) => text).join(", ");
    };
    list.append(
      makeElement(
        "li",
        `${name}: ${describe(now)}`,
        describe(now) === describe(before) ? "" : "changed",
      ),
    );
  }
}

export function initLocalViews() {
  byId("facts").classList.toggle("dense", isDense);
  byId("more").addEventListener("click", () => {
    expanded = !expanded;
    showLocalViews();
  });
}
