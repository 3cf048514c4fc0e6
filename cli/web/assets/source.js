// Where states come from. The view asks a source and nothing else, so that it need not know whether
// a state was in the page or has just been computed:
//
//   about          title, actors, links, slots, properties, the run, its explanation
//   state(number)  {facts, truths, wrongs, events}; the first state is 0
//   grow(number)   optional: a promise after which all events of the state have their targets
//
// An event has a target, the number of the state after it; without one it leads to a state that the
// source does not have yet, or, if it cannot grow, never will.

// The order of an event's parts in the data (PageGraph::json_of()).
const PARTS = ["sentence", "label", "target", "kind", "step", "to", "actors", "link", "sent",
               "lost", "changes", "notes"];

// The states that the page holds: the run and those near it; and what `add` brings later.
export function stillSource(data) {
  const states = new Map(data.states);
  const known = new Map();
  const words = (numbers) => numbers.map((number) => data.strings[number]);

  function event(parts, number) {
    const one = { number, actors: [], link: -1, sent: [], lost: [], changes: [], notes: [] };
    parts.forEach((part, i) => { one[PARTS[i]] = part; });
    for (const name of ["sentence", "step", "to"]) one[name] = data.strings[one[name]];
    one.changes = words(one.changes);
    one.notes = words(one.notes);
    if (one.target < 0) one.target = null;
    return one;
  }

  function state(number) {
    if (!known.has(number)) {
      const { beliefs, truths, wrongs, edges } = states.get(number);
      known.set(number, {
        facts: beliefs.map((fact) => data.facts[fact]),
        truths: data.properties.map((_, i) => Math.floor(truths / 2 ** i) % 2 === 1),
        wrongs: words(wrongs),
        events: edges.map(event),
      });
    }
    return known.get(number);
  }

  function add(news) {
    for (const text of news.strings) data.strings.push(text);
    for (const fact of news.facts) data.facts.push(fact);
    for (const [number, one] of news.states) {
      states.set(number, one);
      known.delete(number);
    }
  }
  return { about: data, state, add };
}

// A game: states are computed when somebody comes to them. `engine` has opened what `data` is of.
export function liveSource(data, engine) {
  const still = stillSource(data);
  const around = new Set([0]);
  async function grow(number) {
    if (around.has(number)) return;
    still.add(await engine.ask({ do: "arrive", state: number }));
    around.add(number);
  }
  return { ...still, grow };
}
