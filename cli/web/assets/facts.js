// What everybody believes, as a table: first what differs between nodes, what the last event has
// changed and what concerns the slots of the run; all else only if asked for.

import { aside, at, make, plural } from "./dom.js";
import { about, here, stateAt } from "./journey.js";
import { nextStep } from "./cluster.js";
import { colourOf, isPrivate, nodes, viewOf } from "./reading.js";

let all = false;

// All subjects, in the order in which nodes tell them.
function subjectsOf(views) {
  const order = [];
  for (const view of views) {
    for (const name of nodes.filter((each) => !view.get(each).down)) {
      let last = -1;
      for (const { subject } of view.get(name).facts) {
        const known = order.indexOf(subject);
        last = known >= 0 ? known : last + 1;
        if (known < 0) order.splice(last, 0, subject);
      }
    }
  }
  return order;
}

function isShown(subject, before, now) {
  if (isPrivate(subject)) return false;
  if (about.slots.some((slot) => subject.endsWith(` ${slot}`))) return true;
  const values = nodes.filter((name) => !now.get(name).down)
      .map((name) => now.get(name).values.get(subject)).filter((value) => value !== undefined);
  if (new Set(values).size > 1) return true;
  return nodes.some((name) => hasChanged(before.get(name), now.get(name), subject));
}

function hasChanged(before, now, subject) {
  return !before.down && !now.down && before.values.get(subject) !== now.values.get(subject);
}

export function showFacts() {
  const now = viewOf(stateAt(here.position));
  const before = here.position > 0 ? viewOf(here.path[here.position - 1].from) : now;
  const head = make("tr");
  const corner = make("th");
  corner.append(aside("fact"));
  corner.scope = "col";
  head.append(corner);
  for (const name of nodes) {
    const title = make("th", `${name} `);
    title.scope = "col";
    title.style.color = colourOf(name);
    if (now.get(name).status) title.append(make("span", now.get(name).status, "state"));
    head.append(title);
  }
  const body = make("tbody");
  const subjects = subjectsOf([now, before]);
  const first = subjects.filter((subject) => isShown(subject, before, now));
  for (const subject of all ? first.concat(subjects.filter((each) => !first.includes(each)))
                            : first) {
    const row = make("tr");
    const title = make("th", subject);
    title.scope = "row";
    row.append(title);
    for (const name of nodes) row.append(cell(before.get(name), now.get(name), subject));
    body.append(row);
  }
  const top = make("thead");
  top.append(head);
  at("beliefs").replaceChildren(make("caption", "Changes of the last event are marked", "hidden"),
                                top, body);
  const rest = subjects.length - first.length;
  at("more").hidden = rest === 0;
  at("more").textContent = all ? "Less" : `${plural(rest, "more fact")}`;
  at("more").setAttribute("aria-expanded", String(all));
  showOthers(before, now);
}

// "A → B", each in its colour if it is a node.
function cell(before, now, subject) {
  const element = make("td");
  if (now.down) return element;
  const value = now.values.get(subject);
  const old = before.values.get(subject);
  if (hasChanged(before, now, subject)) {
    element.className = "changed";
    element.append(aside("changed: "), spoken(old), aside(" to"), make("span", " → "));
  }
  if (value !== undefined || element.className) element.append(spoken(value));
  return element;
}

function spoken(value) {
  const element = make("span", value === undefined ? "–" : value);
  if (nodes.includes(value)) {
    element.className = "who";
    element.style.color = colourOf(value);
  }
  return element;
}

function showOthers(before, now) {
  const list = at("others");
  list.replaceChildren();
  for (const { name, kind } of about.actors) {
    if (kind === "node") continue;
    const say = (view) => {
      const one = view.get(name);
      const facts = one.facts.map(({ subject, value, text }) =>
          subject === "progress" && text.endsWith(" next") ? nextStep(value) : text);
      return [one.status, ...facts].filter((text) => text).join(", ");
    };
    list.append(make("li", `${name}: ${say(now)}`, say(now) === say(before) ? "" : "changed"));
  }
}

export function startFacts() {
  at("more").addEventListener("click", () => { all = !all; showFacts(); });
}
