// Derives local views, slot ownership and the headline from a state.

import { byId, capitalize } from "./dom.js";
import { page, findKeyPosition, nav, onBranch, source, stateAt } from "./navigation.js";

export const nodes = page.actors
  .filter((actor) => actor.kind === "node")
  .map((actor) => actor.name);

// The slot shown in the cluster and sequence diagrams.
export const selection = { slot: page.slots[0] };

// Selects the slot that a violation most likely concerns: one that does not have exactly one owner,
// or else the one that changed last.
export function selectDefaultSlot() {
  if (!page.explanation) return;
  const end = findKeyPosition();
  const view = getLocalViews(stateAt(end));
  let slot = page.slots.find((candidate) => findOwners(view, candidate).length !== 1);
  for (let position = end; !slot && position > 0; --position) {
    const before = source.state(stateAt(position - 1)).facts;
    const after = source.state(stateAt(position)).facts;
    const hasChanged = (fact) => before.includes(fact) !== after.includes(fact);
    slot = [...before, ...after].find((fact) => fact.slot && hasChanged(fact))?.slot;
  }
  byId("slots").value = selection.slot = slot || selection.slot;
}

const viewCache = new Map(); // by source, then by state
// Returns a map from actor name to {status, down, facts, values}. `status` is "" while the actor is
// up, and `values` maps the subject of each fact to its value.
export function getLocalViews(state, stateSource = source) {
  if (!viewCache.has(stateSource)) viewCache.set(stateSource, new Map());
  const views = viewCache.get(stateSource);
  if (views.has(state)) return views.get(state);
  const view = new Map(page.actors.map(({ name }) => [name, { status: "", facts: [] }]));
  for (const fact of stateSource.state(state).facts) {
    const actorView = view.get(fact.actor);
    if (fact.subject === "status") actorView.status = fact.value;
    else actorView.facts.push(fact);
  }
  for (const actorView of view.values()) {
    actorView.down = actorView.status !== "" && actorView.status !== "paused";
    actorView.values = new Map(actorView.facts.map((fact) => [fact.subject, fact.value]));
  }
  views.set(state, view);
  return view;
}

export function ownerInView(view, name, slot = selection.slot) {
  return view.get(name).values.get(`owner of ${slot}`);
}
export function findOwners(view, slot = selection.slot) {
  return nodes.filter((name) => !view.get(name).down && ownerInView(view, name, slot) === name);
}

// Returns the node's colour, or grey if `name` is not a node.
export function nodeColour(name) {
  const index = nodes.indexOf(name);
  return index < 0 ? "var(--soft)" : `var(--node-${index % 8})`;
}

// Returns the CSS class for a property value. A false invariant is "false", a false liveness
// condition is "pending", and a reachability goal is "met" or "unmet".
export function propertyStatus(property, value) {
  if (value) return property.modality === "sometimes" ? "met" : "true";
  return { always: "false", sometimes: "unmet" }[property.modality] || "pending";
}

export function isReplica(view, name) {
  return (view.get(name).values.get("role") ?? "master") !== "master";
}

function joinNames(names) {
  return names.length < 2
    ? names.join("")
    : `${names.slice(0, -1).join(", ")} and ` + names[names.length - 1];
}

const CONSEQUENCES = {
  "slot-has-owner": "No node serves its keys.",
  "one-owner": "Both nodes serve its keys until the epoch collision is resolved.",
};

// Summarizes the ownership of the selected slot as {tone, text, detail}. The optional
// `permanentDetail` replaces `detail` if the views never converge.
export function describeOwnership(view) {
  const { slot } = selection;
  const owners = findOwners(view, slot);
  if (owners.length === 0) {
    const downOwner = nodes.find((name) => ownerInView(view, name, slot) === name);
    return {
      tone: "bad",
      text: downOwner
        ? `Slot ${slot} belongs to ${downOwner}, which is down.`
        : `Slot ${slot} has no owner.`,
      detail: CONSEQUENCES["slot-has-owner"],
    };
  }
  if (owners.length > 1) {
    return {
      tone: "pending",
      text: `Slot ${slot} has ${owners.length} owners: ${joinNames(owners)}.`,
      detail: "Once they exchange heartbeats, the claim with the higher epoch wins.",
    };
  }
  const text = `Slot ${slot} belongs to ${owners[0]}.`;
  const others = nodes.filter(
    (name) => !view.get(name).down && ownerInView(view, name, slot) !== owners[0],
  );
  if (others.length > 0) {
    const auxiliary = others.length > 1 ? "have" : "has";
    return {
      tone: "pending",
      text,
      detail: `${joinNames(others)} ${auxiliary} a stale view.`,
      permanentDetail: `${joinNames(others)} ${auxiliary} a stale view that never converges.`,
    };
  }
  const destination = view.get(owners[0]).values.get(`migrating ${slot}`);
  return {
    tone: "good",
    text,
    detail: destination ? `It is migrating ${destination}.` : "All nodes agree.",
  };
}

// Returns {tone, text, detail} for the current state. In order of priority: a violated invariant, a
// liveness violation at the end of the trace, the slot's ownership.
export function computeHeadline() {
  const { truthValues, violations } = source.state(stateAt(nav.position));
  const violated = page.properties
    .map(({ name, modality }, i) => ({ name, modality, i }))
    .filter(({ i }) => !truthValues[i] && violations[i] !== "");
  const invariants = violated.filter(({ modality }) => modality === "always");
  const worst = invariants.find(({ name }) => name === page.property) || invariants[0];
  const ended = !onBranch() && nav.position === nav.path.length;
  const { severity, outcome } = (ended && page.explanation) || {};
  const severityText = severity ? `Severity: ${severity}.` : "";
  if (worst) {
    return {
      tone: "bad",
      text: `${capitalize(violations[worst.i])}.`,
      detail: [CONSEQUENCES[worst.name], worst.name === page.property && severityText]
        .filter((part) => part)
        .join(" "),
    };
  }
  const livenessViolation = violated.find(
    ({ name }) => ended && page.explanation && name === page.property,
  );
  const owner = describeOwnership(getLocalViews(stateAt(nav.position)));
  if (!livenessViolation) {
    if (!severity || severity === "transient") return owner;
    return {
      tone: "bad",
      text: `The violation has ${severity} consequences.`,
      detail: `Outcome: ${outcome}.`,
    };
  }
  const violation = capitalize(violations[livenessViolation.i]);
  if (livenessViolation.name !== "views-agree") {
    return { tone: "bad", text: `${violation}.`, detail: severityText };
  }
  return {
    tone: "bad",
    text: owner.text,
    detail: owner.permanentDetail || `${violation}, permanently.`,
  };
}
