// What a state says to a reader: who takes whom for the owner of a slot, and the one sentence that
// matters most.

import { at, capital } from "./dom.js";
import { about, here, onBranch, source, stateAt } from "./journey.js";

export const nodes = about.actors.filter((actor) => actor.kind === "node")
    .map((actor) => actor.name);

// The slot that picture and diagram are about: the one that goes wrong, if the run has one.
export const shown = { slot: about.slots[0] };
export function chooseSlot() {
  const said = about.explanation ? about.explanation.violation.split(/[^\d-]+/) : [];
  shown.slot = about.slots.find((slot) => said.includes(slot)) || shown.slot;
  at("slots").value = shown.slot;
}

const known = new Map();  // by source, then by state
// By actor: its status, "" while it runs, and its facts, also by subject.
export function viewOf(state, from = source) {
  if (!known.has(from)) known.set(from, new Map());
  const views = known.get(from);
  if (views.has(state)) return views.get(state);
  const view = new Map(about.actors.map(({ name }) => [name, { status: "", facts: [] }]));
  for (const fact of from.state(state).facts) {
    const one = view.get(fact.who);
    if (fact.subject === "status") one.status = fact.value;
    else one.facts.push(fact);
  }
  for (const one of view.values()) {
    one.down = one.status.startsWith("down");
    one.values = new Map(one.facts.map((fact) => [fact.subject, fact.value]));
  }
  views.set(state, view);
  return view;
}

export function ownerFor(view, name, slot = shown.slot) {
  return view.get(name).values.get(`owner of ${slot}`);
}
export function ownersOf(view, slot = shown.slot) {
  return nodes.filter((name) => !view.get(name).down && ownerFor(view, name, slot) === name);
}

// Nodes have colours of their own, by number; who is nobody has none.
export function colourOf(name) {
  const number = nodes.indexOf(name);
  return number < 0 ? "var(--soft)" : `var(--node-${number % 8})`;
}

// What it means that a property has this value: what must never be false is bad when it is; what
// must become true in the end may be open for a while; what is to happen sometimes has not yet.
export function toneOf(property, value) {
  if (value) return property.modality === "sometimes" ? "met" : "true";
  return { always: "false", sometimes: "unmet" }[property.modality] || "open";
}

function listed(names) {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ` +
                                             names[names.length - 1];
}

// Whether an event's change concerns only a private slot, which is there for the simulator's sake.
export function isPrivate(text) {
  const found = /owner of ([\d-]+)/.exec(text);
  return found !== null && !about.slots.includes(found[1]);
}

const HARMS = {
  "owned": "Nobody serves its keys.",
  "one-owner": "Both serve its keys, and neither gives way.",
};

// Who has the slot, and who does not know it: {tone, text, more}; `ever`: if it stays so.
export function ownership(view) {
  const { slot } = shown;
  const owners = ownersOf(view, slot);
  if (owners.length === 0) {
    const away = nodes.find((name) => ownerFor(view, name, slot) === name);
    return { tone: "bad", text: away ? `Slot ${slot} belongs to ${away}, which is down.`
                                     : `Slot ${slot} has no owner.`, more: HARMS.owned };
  }
  if (owners.length > 1) {
    return { tone: "open", text: `Slot ${slot} has ${owners.length} owners: ${listed(owners)}.`,
             more: "When they hear of each other, the claim with the greater epoch wins." };
  }
  const text = `Slot ${slot} belongs to ${owners[0]}.`;
  const others = nodes.filter((name) => !view.get(name).down &&
                                        ownerFor(view, name, slot) !== owners[0]);
  if (others.length > 0) {
    const unaware = others.length > 1 ? "do not" : "does not";
    return { tone: "open", text, more: `${listed(others)} ${unaware} know it.`,
             ever: `${listed(others)} ${unaware} know it, and never will.` };
  }
  const goes = view.get(owners[0]).values.get(`migrating ${slot}`);
  return { tone: "good", text, more: goes ? `It is on its way ${goes}.` : "All nodes agree." };
}

// The verdict on this place. What must always hold comes first; then what the run ends without.
export function headline() {
  const { truths, wrongs } = source.state(stateAt(here.position));
  const broken = about.properties.map(({ name, modality }, i) => ({ name, modality, i }))
      .filter(({ i }) => !truths[i] && wrongs[i] !== "");
  const always = broken.filter(({ modality }) => modality === "always");
  const worst = always.find(({ name }) => name === about.about) || always[0];
  if (worst) {
    return { tone: "bad", text: `${capital(wrongs[worst.i])}.`, more: HARMS[worst.name] || "" };
  }
  const ended = !onBranch() && here.position === here.path.length;
  const missed = broken.find(({ name }) => ended && about.explanation && name === about.about);
  const owner = ownership(viewOf(stateAt(here.position)));
  if (!missed) return owner;
  const wrong = capital(wrongs[missed.i]);
  if (missed.name !== "agreed") {
    return { tone: "bad", text: `${wrong}.`, more: "It stays so." };
  }
  return { tone: "bad", text: owner.text, more: owner.ever || `${wrong}, for good.` };
}
