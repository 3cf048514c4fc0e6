// A state source hides whether states are embedded in the page or computed on demand:
//
//   page           title, actors, links, slots, properties, the trace and its explanation
//   state(index)   {facts, truthValues, violations, partitions, events}; the initial state is 0
//   expand(index)  optional; resolves once every event of the state has a target
//
// An event's `target` is the index of its successor state, or null if that has not been computed.

// Field order of a serialized event; must match PageGraph::state_to_json().
const EVENT_FIELDS = [
  "label",
  "caption",
  "target",
  "kind",
  "step",
  "to",
  "id",
  "hint",
  "actors",
  "link",
  "sent",
  "lost",
  "changes",
  "notes",
];

// Serves the states in `data`, and those passed to add() later.
export function makeStaticSource(data) {
  const states = new Map(data.states);
  const cache = new Map();
  const lookUpStrings = (indices) => indices.map((index) => data.strings[index]);

  function decodeEvent(fields, index) {
    const entry = { index, actors: [], link: -1, sent: [], lost: [], changes: [], notes: [] };
    fields.forEach((field, i) => {
      entry[EVENT_FIELDS[i]] = field;
    });
    for (const name of ["label", "step", "to", "id", "hint"]) {
      entry[name] = data.strings[entry[name]];
    }
    entry.changes = lookUpStrings(entry.changes);
    entry.notes = lookUpStrings(entry.notes);
    if (entry.target < 0) entry.target = null;
    return entry;
  }

  function state(index) {
    if (!cache.has(index)) {
      const { facts, truth_values: truthValues, violations, partitions, edges } = states.get(index);
      cache.set(index, {
        facts: facts.map((fact) => data.facts[fact]),
        truthValues,
        partitions,
        violations: lookUpStrings(violations),
        events: edges.map(decodeEvent),
      });
    }
    return cache.get(index);
  }

  function add(delta) {
    for (const text of delta.strings) data.strings.push(text);
    for (const fact of delta.facts) data.facts.push(fact);
    for (const [index, entry] of delta.states) {
      states.set(index, entry);
      cache.delete(index);
    }
  }
  return { page: data, state, add };
}

// Computes successor states on demand. The promise `opened` resolves once `engine` has the same
// states as the static source `base`.
export function makeEngineSource(base, engine, opened) {
  async function expand(index) {
    await opened;
    base.add(await engine.send({ op: "expand", state: index }));
  }
  return { ...base, expand };
}
