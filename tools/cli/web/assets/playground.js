// Opens the playground: the embedded scenario, or the one in the URL fragment. The fragment is
// self-contained, so links can be shared: &s= holds a compressed custom scenario, and &d= selects
// the dialect.

import { Engine } from "./engine.js";
import { makeEngineSource, makeStaticSource } from "./state_source.js";

export let engine = null; // the engine that has the scenario open
export let loadError = null; // {text, line, column} if the URL's scenario failed to load
let embeddedConfig = null; // {name, text, dialect} of the scenario in the page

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

export async function formatParams(config) {
  const isCustom = config.text !== embeddedConfig.text;
  if (!isCustom && config.dialect === embeddedConfig.dialect) return "";
  const scenario = isCustom ? `&s=${await encodeScenario(config)}` : "";
  return scenario + (config.dialect ? `&d=${encodeURIComponent(config.dialect)}` : "");
}

async function parseConfig(params) {
  const search = new URLSearchParams(params);
  const { name, text } = search.get("s") ? await decodeScenario(search.get("s")) : embeddedConfig;
  return { name, text, dialect: search.get("d") || "" };
}

// Returns the playground's state source. The trace is embedded, so the page renders before the
// engine has started.
export async function openPlayground(embeddedData) {
  const { digest, run } = embeddedData;
  embeddedConfig = embeddedData.playground;
  engine = new Engine();
  const params = extractParams(location.hash);
  if (params) {
    try {
      const data = await engine.send({ op: "open", digest, ...(await parseConfig(params)) });
      return makeEngineSource(makeStaticSource({ ...data, params }), engine, Promise.resolve());
    } catch (error) {
      loadError = error.text ? error : { text: "the URL is malformed", line: 0 };
    }
  }
  const base = makeStaticSource(embeddedData);
  const events = [];
  let state = 0;
  for (const index of run) {
    const event = base.state(state).events[index];
    events.push(event.id);
    state = event.target;
  }
  const opened = engine.send({ op: "open", digest, ...embeddedConfig, events });
  return makeEngineSource(base, engine, opened);
}
