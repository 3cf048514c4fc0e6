// Opens the playground: the embedded scenario, or the one in the URL fragment. The fragment is
// self-contained, so links can be shared: &n= names an embedded scenario, &s= holds a compressed
// custom scenario, and &d= selects the dialect.

import { Engine } from "./engine.js";
import { makeEngineSource } from "./state_source.js";

export let engine = null; // the engine that has the scenario open
export let loadError = null; // {text, line, column} if the URL's scenario failed to load

async function pipeBytes(bytes, stream) {
  return new Uint8Array(
    await new Response(new Blob([bytes]).stream().pipeThrough(stream)).arrayBuffer(),
  );
}
async function encodeScenario(config) {
  const text = new TextEncoder().encode(`${config.name}\n${config.text}`);
  const bytes = await pipeBytes(text, new CompressionStream("deflate-raw"));
  return btoa(String.fromCharCode(...bytes))
    .replace(/\+/g, "-")
    .replace(/\//g, "_")
    .replace(/=+$/, "");
}
async function decodeScenario(text) {
  const bytes = Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) =>
    c.charCodeAt(0),
  );
  const decompressor = new DecompressionStream("deflate-raw");
  const plain = new TextDecoder().decode(await pipeBytes(bytes, decompressor));
  const end = plain.indexOf("\n");
  return { name: plain.slice(0, end), text: plain.slice(end + 1) };
}

// Returns the parameters of a URL fragment, starting at the first "&".
export function extractParams(hash) {
  const begin = hash.indexOf("&");
  return begin < 0 ? "" : hash.slice(begin);
}

export async function formatParams(config, scenarios) {
  const index = scenarios.findIndex(({ text }) => text === config.text);
  const scenarioParam =
    index === 0
      ? ""
      : index > 0
        ? `&n=${encodeURIComponent(scenarios[index].name)}`
        : `&s=${await encodeScenario(config)}`;
  return scenarioParam + (config.dialect ? `&d=${encodeURIComponent(config.dialect)}` : "");
}

async function parseConfig(params, scenarios) {
  const search = new URLSearchParams(params);
  const named = search.get("n") && scenarios.find(({ name }) => name === search.get("n"));
  const { name, text } = search.get("s")
    ? await decodeScenario(search.get("s"))
    : named || scenarios[0];
  return { name, text, dialect: search.get("d") || "" };
}

// Returns the playground's state source. The initial state is embedded, so the page renders before
// the engine has started.
export async function openPlayground(embeddedData) {
  const { scenarios, playground: config } = embeddedData;
  engine = new Engine();
  const params = extractParams(location.hash);
  if (params) {
    try {
      const requested = await parseConfig(params, scenarios);
      const data = await engine.send({ op: "open", ...requested });
      return makeEngineSource({ ...data, scenarios, playground: { ...requested, params } }, engine);
    } catch (error) {
      loadError = error.text ? error : { text: "the URL is malformed", line: 0 };
    }
  }
  engine.send({ op: "open", ...config }); // State ids match those of the embedded data.
  return makeEngineSource({ ...embeddedData, playground: { ...config, params: "" } }, engine);
}
