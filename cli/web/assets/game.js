// Which game is played: the one that came with the page, or the one that the address names. An
// address carries all of it, so that it can be sent: &n= a scenario of the page, &s= one that
// somebody wrote, &d= other servers.

import { Engine } from "./engine.js";
import { liveSource } from "./source.js";

export let engine = null;   // has the game open
export let refused = null;  // why the game of the address cannot be played: {text, line, column}

async function piped(bytes, stream) {
  return new Uint8Array(
      await new Response(new Blob([bytes]).stream().pipeThrough(stream)).arrayBuffer());
}
async function packed(game) {
  const text = new TextEncoder().encode(`${game.name}\n${game.text}`);
  const bytes = await piped(text, new CompressionStream("deflate-raw"));
  return btoa(String.fromCharCode(...bytes)).replace(/\+/g, "-").replace(/\//g, "_")
      .replace(/=+$/, "");
}
async function unpacked(text) {
  const bytes = Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")),
                                (c) => c.charCodeAt(0));
  const unpack = new DecompressionStream("deflate-raw");
  const plain = new TextDecoder().decode(await piped(bytes, unpack));
  const end = plain.indexOf("\n");
  return { name: plain.slice(0, end), text: plain.slice(end + 1) };
}

// What an address says of its game: all from the first "&" on.
export function partOf(hash) {
  const begin = hash.indexOf("&");
  return begin < 0 ? "" : hash.slice(begin);
}

export async function partFor(game, scenarios) {
  const number = scenarios.findIndex(({ text }) => text === game.text);
  const which = number === 0 ? "" : number > 0 ? `&n=${encodeURIComponent(scenarios[number].name)}`
                                               : `&s=${await packed(game)}`;
  return which + (game.dialect ? `&d=${encodeURIComponent(game.dialect)}` : "");
}

async function gameIn(part, scenarios) {
  const said = new URLSearchParams(part);
  const named = said.get("n") && scenarios.find(({ name }) => name === said.get("n"));
  const { name, text } = said.get("s") ? await unpacked(said.get("s")) : named || scenarios[0];
  return { name, text, dialect: said.get("d") || "" };
}

// The source of a page with a game in it. Its first state is in the page, so that there is
// something to see before the engine has started.
export async function openGame(inPage) {
  const { scenarios, game } = inPage;
  engine = new Engine();
  const part = partOf(location.hash);
  if (part) {
    try {
      const wanted = await gameIn(part, scenarios);
      const data = await engine.ask({ do: "open", ...wanted });
      return liveSource({ ...data, scenarios, game: { ...wanted, part } }, engine);
    } catch (error) {
      refused = error.text ? error : { text: "the address is damaged", line: 0 };
    }
  }
  engine.ask({ do: "open", ...game });  // it numbers states as those in the page are
  return liveSource({ ...inPage, game: { ...game, part: "" } }, engine);
}
