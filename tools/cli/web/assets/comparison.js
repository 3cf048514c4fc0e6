// Replays the current path under a second dialect, in a separate engine. Shows the resulting
// cluster next to the main one, and the first event at which the two diverge.

import { drawCluster, showCluster } from "./cluster.js";
import { byId, clearSizeCache, makeElement } from "./dom.js";
import { Engine } from "./engine.js";
import { page, goTo, nav, source } from "./navigation.js";
import { describeOwnership, getLocalViews } from "./state_view.js";
import { makeStaticSource } from "./state_source.js";

// {dialect, engine, source, path, result}, or null. `result` is set once the replay has finished:
// {states, divergence}, where `divergence` is the first position that differs, or null.
let comparison = null;

async function compareWith(dialect) {
  if (comparison) comparison.engine.terminate();
  const current = (comparison = dialect ? { dialect, engine: new Engine() } : null);
  byId("comparison").hidden = byId("main-name").hidden = byId("divergence").hidden = !dialect;
  clearSizeCache();
  showCluster();
  if (!current) return;
  byId("divergence").textContent = "Replaying…";
  try {
    current.source = makeStaticSource(
      await current.engine.send({ op: "open", ...page.playground, dialect }),
    );
  } catch (error) {
    byId("divergence").textContent = error.text;
  }
  if (comparison === current) showComparison();
}

// Serializes all local views and property values for comparison.
function formatState(source, state) {
  const { facts, truthValues } = source.state(state);
  return facts
    .filter(({ anchor }) => !anchor)
    .map(({ actor, text }) => `${actor} ${text}`)
    .sort()
    .concat(truthValues)
    .join("\n");
}

// Messages are matched by type, sender and receiver, because payloads differ between dialects.
async function replayPath(current) {
  const path = (current.path = nav.path);
  current.result = null;
  const { run, ...delta } = await current.engine.send({
    op: "replay",
    events: path.map(({ event }) => event.id),
    ignore_payload: true,
  });
  current.source.add(delta);
  if (current.path !== path) return;
  const states = [0];
  for (const event of run) {
    states.push(current.source.state(states[states.length - 1]).events[event].target);
  }
  const mainStates = [0, ...path.map(({ to }) => to)];
  const divergence = mainStates.findIndex(
    (state, i) =>
      states[i] === undefined ||
      formatState(source, state) !== formatState(current.source, states[i]),
  );
  current.result = { states, divergence: divergence < 0 ? null : divergence };
  if (comparison === current) showComparison();
}

export function showComparison() {
  if (!comparison || !comparison.source) return;
  if (comparison.path !== nav.path) {
    replayPath(comparison);
    return;
  }
  if (!comparison.result) return;
  const {
    dialect,
    result: { states, divergence },
  } = comparison;
  const state = states[Math.min(nav.position, states.length - 1)];
  const view = getLocalViews(state, comparison.source);
  byId("main-name").textContent = page.dialect;
  byId("comparison-name").textContent = `${dialect}: ${describeOwnership(view).text}`;
  byId("comparison-picture").replaceChildren(drawCluster("comparison-picture", view));
  showDivergence(dialect, states, divergence);
}

function showDivergence(dialect, states, divergence) {
  const box = byId("divergence");
  if (divergence === null) {
    box.textContent = `${page.dialect} and ${dialect} behave identically so far.`;
    return;
  }
  const notEnabled = divergence >= states.length;
  const { event } = nav.path[divergence - 1] || {};
  const button = makeElement("button", event ? event.step || event.caption : "the start");
  button.type = "button";
  button.addEventListener("click", () => goTo(divergence));
  box.replaceChildren(notEnabled ? `Not enabled in ${dialect}: ` : "First difference: ", button);
}

export function initComparison() {
  const select = byId("compare");
  byId("compare-label").hidden = false;
  select.append(
    ...page.dialects.filter((name) => name !== page.dialect).map((name) => new Option(name)),
  );
  select.addEventListener("change", () => compareWith(select.value));
}
