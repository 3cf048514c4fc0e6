// What a game offers besides its events: the shortest way to lose it, other scenarios and servers,
// one's own scenario, and runs as files.

import { startBeside } from "./beside.js";
import { at, make, plural } from "./dom.js";
import { Engine } from "./engine.js";
import { engine, partFor, partOf, refused } from "./game.js";
import { about, here, showRun, source, startOver } from "./journey.js";
import { chooseSlot } from "./reading.js";

function tell(text, bad) {
  at("found").textContent = text;
  at("found").className = bad ? "false" : "";
}

// Another game is another page: only the address tells which.
async function open(game, run) {
  const part = await partFor(game, about.scenarios);
  const place = run && run.length > 0 ? `#${run.length}/0~${run.join(".")}` : "#0";
  location.hash = place + part;
  if (part === about.game.part) startOver();
}

// --- the shortest way, looked for by an engine of its own, so that the game goes on meanwhile

let finder = null;
function stop() {
  if (finder) finder.end();
  finder = null;
  at("find").hidden = false;
  at("stop").hidden = true;
}

function foundText(events, later) {
  if (events === 0) return "It is lost already. The arrows below lead on to where it stays so.";
  const more = plural(events, later ? "more event" : "event");
  return `${more} ${events === 1 ? "is" : "are"} enough: the arrows below lead through them.`;
}

async function find() {
  const mine = finder = new Engine();
  const past = here.path.slice(0, here.position).map(({ event }) => event);
  at("find").hidden = true;
  at("stop").hidden = false;
  tell("Searching all orders of events…");
  mine.progress = (said) => {
    const states = /^[\d,]+ states/.exec(said);
    if (states && finder === mine) tell(`Searching: ${states[0]} so far`);
  };
  try {
    const found = await mine.ask({ do: "find", ...about.game,
                                   run: past.map(({ number }) => number) });
    if (finder !== mine) return;
    if (found.holds) {
      tell(`${past.length > 0 ? "From here nothing" : "Nothing"} goes wrong with the checked ` +
           "properties and the faults that the scenario allows. Assumptions: " +
           `${Object.values(found.assumptions).join("; ")}.`);
    } else if (!found.violated) {
      tell(`The result is ${found.origin.split(";")[0]}. Run slotlab check for details.`);
    } else {
      const sentences = past.map(({ sentence }) => sentence).concat(found.sentences);
      const { run, ...news } = await engine.ask({ do: "follow", sentences });
      source.add(news);
      const { explanation } = found;
      if (explanation?.no_return) explanation.no_return += past.length;
      else if (explanation && past.length > 0) explanation.no_return = null;  // in the past
      Object.assign(about, { run, explanation, about: found.about });
      chooseSlot();
      await showRun(past.length);
      tell(foundText(here.position - past.length, past.length > 0));
    }
  } catch (error) {
    if (finder === mine) tell(error.text || String(error), true);
  }
  if (finder === mine) stop();
}

// --- one's own scenario

function placeOf({ line, column }) { return line > 0 ? `Line ${line}, column ${column}: ` : ""; }

function complain(error) {
  const box = at("complaint");
  box.replaceChildren();
  at("play-own").disabled = error !== null;
  if (error === null) {
    box.append(make("span", "This can be played.", "true"));
    return;
  }
  box.append(make("span", `${placeOf(error)}${error.text}`, "false"));
  if (error.line === 0) return;
  const show = make("button", "Show");
  show.type = "button";
  show.addEventListener("click", () => {
    const area = at("own-text");
    const lines = area.value.split("\n");
    const begin = lines.slice(0, error.line - 1).join("\n").length + (error.line > 1 ? 1 : 0);
    area.focus();
    area.setSelectionRange(begin, begin + lines[error.line - 1].length);
    area.scrollTop = (error.line - 4) * area.scrollHeight / lines.length;
  });
  box.append(" ", show);
}

let checks = 0;
async function checkOwn() {
  const mine = ++checks;
  try {
    await engine.ask({ do: "check", name: "own.yaml", text: at("own-text").value });
    if (mine === checks) complain(null);
  } catch (error) {
    if (mine === checks) complain(error);
  }
}

function startWriting() {
  let pause = null;
  at("write").addEventListener("click", () => {
    at("own-text").value = about.game.text;
    at("writing").showModal();
    checkOwn();
  });
  at("own-text").addEventListener("input", () => {
    clearTimeout(pause);
    at("play-own").disabled = true;
    pause = setTimeout(checkOwn, 300);
  });
  at("play-own").addEventListener("click", () => {
    at("writing").close();
    open({ name: "own.yaml", text: at("own-text").value, dialect: "" });
  });
}

// --- runs as files, which `slotlab show` reads as well

async function save() {
  const run = here.path.map(({ event }) => event.number);
  const { text } = await engine.ask({ do: "save", run });
  const link = make("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = "run.trace";
  link.click();
  tell("Saved as run.trace: slotlab show run.trace");
}

async function read() {
  const [file] = at("run-file").files;
  at("run-file").value = "";
  if (!file) return;
  try {
    const { run, ...game } = await engine.ask({ do: "read", name: file.name,
                                                text: await file.text() });
    await open(game, run);
  } catch (error) {
    tell(`${file.name}: ${placeOf(error)}${error.text}`, true);
  }
}

function startChoices() {
  const scenarios = at("scenarios");
  about.scenarios.forEach(({ title }, i) => scenarios.append(new Option(title, i)));
  const now = about.scenarios.findIndex(({ text }) => text === about.game.text);
  if (now < 0) scenarios.append(new Option(about.title, -1));
  scenarios.value = now;
  scenarios.addEventListener("change", () => {
    const { name, text } = about.scenarios[scenarios.value];
    open({ name, text, dialect: "" });
  });
  const dialects = at("dialects");
  dialects.append(...about.dialects.map((name) => new Option(name)));
  dialects.value = about.dialect;
  dialects.addEventListener("change", () => open({ ...about.game, dialect: dialects.value }));
}

// A link may be of a page that another version made.
export function tellWhatIsMissing() {
  const asked = /~([\d.]+)/.exec(location.hash);
  if (!about.game || !asked || asked[1].split(".").length <= here.path.length) return;
  tell("This address is of another version of the page: only its beginning is possible.", true);
}

export function startGame() {
  if (!about.game) return;
  at("game").hidden = false;
  startChoices();
  startBeside();
  startWriting();
  at("find").addEventListener("click", find);
  at("stop").addEventListener("click", () => { stop(); tell("Stopped."); });
  at("again").addEventListener("click", () => { stop(); tell(""); startOver(); });
  at("save").addEventListener("click", save);
  at("read").addEventListener("click", () => at("run-file").click());
  at("run-file").addEventListener("change", read);
  addEventListener("hashchange", () => {
    if (partOf(location.hash) !== about.game.part) location.reload();
  });
  if (refused) tell(`The game of this address cannot be played: ${refused.text}`, true);
}
