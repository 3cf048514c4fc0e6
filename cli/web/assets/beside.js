// Other servers beside those of the game: the same steps taken there, as a second picture, and
// where the two part. They have an engine of their own.

import { clusterPicture, showCluster } from "./cluster.js";
import { at, forgetSizes, make } from "./dom.js";
import { Engine } from "./engine.js";
import { about, goTo, here, source } from "./journey.js";
import { isPrivate, ownership, viewOf } from "./reading.js";
import { stillSource } from "./source.js";

// {dialect, engine, source, path, taken}; `taken`: what became of the path there, once it is known:
// its states, and the first position at which something differs, or null.
let beside = null;

async function compareWith(dialect) {
  if (beside) beside.engine.end();
  const mine = beside = dialect ? { dialect, engine: new Engine() } : null;
  at("beside").hidden = at("name-here").hidden = at("parting").hidden = !dialect;
  forgetSizes();
  showCluster();
  if (!mine) return;
  at("parting").textContent = "Taking the same steps…";
  try {
    mine.source = stillSource(await mine.engine.ask({ do: "open", ...about.game, dialect }));
  } catch (error) {
    at("parting").textContent = error.text;
  }
  if (beside === mine) showBeside();
}

// What everybody believes, and what holds, as one text.
function believed(source, state) {
  const { facts, truths } = source.state(state);
  return facts.filter(({ subject }) => !isPrivate(subject))
      .map(({ who, text }) => `${who} ${text}`).sort().concat(truths).join("\n");
}

// Takes the path there. What a message says may differ, but not who sends it to whom.
async function takePath(mine) {
  const path = mine.path = here.path;
  mine.taken = null;
  const sentences = path.map(({ event }) => event.sentence);
  const { run, ...news } = await mine.engine.ask({ do: "follow", sentences, alike: true });
  mine.source.add(news);
  if (mine.path !== path) return;
  const states = [0];
  for (const event of run) {
    states.push(mine.source.state(states[states.length - 1]).events[event].target);
  }
  const ours = [0, ...path.map(({ to }) => to)];
  const parting = ours.findIndex((state, i) => states[i] === undefined ||
      believed(source, state) !== believed(mine.source, states[i]));
  mine.taken = { states, parting: parting < 0 ? null : parting };
  if (beside === mine) showBeside();
}

export function showBeside() {
  if (!beside || !beside.source) return;
  if (beside.path !== here.path) {
    takePath(beside);
    return;
  }
  if (!beside.taken) return;
  const { dialect, taken: { states, parting } } = beside;
  const state = states[Math.min(here.position, states.length - 1)];
  const view = viewOf(state, beside.source);
  at("name-here").textContent = about.dialect;
  at("name-beside").textContent = `${dialect}: ${ownership(view).text}`;
  at("picture-beside").replaceChildren(clusterPicture("picture-beside", view));
  tellParting(dialect, states, parting);
}

function tellParting(dialect, states, parting) {
  const box = at("parting");
  if (parting === null) {
    box.textContent = `So far ${about.dialect} and ${dialect} do the same.`;
    return;
  }
  const impossible = parting >= states.length;
  const { event } = here.path[parting - 1] || {};
  const jump = make("button", event ? event.step || event.label : "the start");
  jump.type = "button";
  jump.addEventListener("click", () => goTo(parting));
  box.replaceChildren(impossible ? `With ${dialect} this cannot happen any more: `
                                 : "The two part here: ", jump);
}

export function startBeside() {
  const choice = at("besides");
  at("besides-label").hidden = false;
  choice.append(...about.dialects.filter((name) => name !== about.dialect)
      .map((name) => new Option(name)));
  choice.addEventListener("change", () => compareWith(choice.value));
}
