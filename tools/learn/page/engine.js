// Sends the requests of tools/cli/web/page_api.h to `slotlab learn` or to the WebAssembly module.

import { byId } from "./dom.js";

// The data that render_page.cc has embedded. `levels[0]` is the sandbox, and `served` is true if
// the page comes from the HTTP server of `slotlab learn`.
export const catalog = JSON.parse(byId("data").textContent);
export const hasEngine = Boolean(catalog.served) || byId("engine").textContent !== "";

async function postToServer(request) {
  try {
    const response = await fetch("api", { method: "POST", body: JSON.stringify(request) });
    if (response.ok) return await response.json();
  } catch {}
  return { error: { text: "no answer from `slotlab learn`; start it again", line: 0 } };
}

const waiting = []; // the resolve function of each request; the worker answers in order
let workerStarted = null; // the promise of startWorker(), from the first request on

async function startWorker() {
  const compressed = Uint8Array.from(atob(byId("engine").textContent), (c) => c.charCodeAt(0));
  const bytes = new Blob([compressed]).stream().pipeThrough(new DecompressionStream("gzip"));
  const module = await WebAssembly.compile(await new Response(bytes).arrayBuffer());
  const code = new Blob([byId("worker").textContent], { type: "text/javascript" });
  const worker = new Worker(URL.createObjectURL(code));
  worker.onmessage = ({ data: response }) => waiting.shift()(response);
  worker.postMessage({ module });
  return { worker, failure: new Promise((_, reject) => (worker.onerror = reject)) };
}

async function postToWorker(request) {
  const { worker, failure } = await (workerStarted ??= startWorker());
  worker.postMessage({ request });
  return Promise.race([failure, new Promise((resolve) => waiting.push(resolve))]);
}

// Resolves to the response, or rejects with {text} and, for bad input, `line` and `column`.
export async function callEngine(request) {
  const post = catalog.served ? postToServer : postToWorker;
  const response = await post(request).catch(() => ({ error: { text: "the engine cannot run" } }));
  if (response.error) throw response.error;
  return response;
}
