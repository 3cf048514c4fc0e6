// Asynchronous client for the WebAssembly engine. PlaygroundApi in tools/cli/web/playground.h
// documents the requests.

import { byId } from "./dom.js";

let compiled = null; // promise of the module, shared by all workers
function compileEngine() {
  if (compiled) return compiled;
  const compressed = Uint8Array.from(atob(byId("engine").textContent), (c) => c.charCodeAt(0));
  byId("engine").remove();
  const decompressed = new Blob([compressed]).stream().pipeThrough(new DecompressionStream("gzip"));
  compiled = WebAssembly.compileStreaming(
    new Response(decompressed, { headers: { "Content-Type": "application/wasm" } }),
  );
  return compiled;
}

export class Engine {
  constructor() {
    const code = new Blob([byId("worker").textContent], { type: "text/javascript" });
    this.worker = new Worker(URL.createObjectURL(code));
    this.pending = new Map();
    this.progress = () => {};
    this.worker.onmessage = ({ data }) => {
      if (data.progress !== undefined) {
        this.progress(data.progress);
        return;
      }
      const { resolve, reject } = this.pending.get(data.id);
      this.pending.delete(data.id);
      if (data.response.error) reject(data.response.error);
      else resolve(data.response);
    };
    this.ready = compileEngine().then((module) => this.worker.postMessage({ module }));
    this.lastRequestId = 0;
  }
  // Resolves to the response, or rejects with {text, line, column}.
  async send(request) {
    await this.ready;
    const id = ++this.lastRequestId;
    return new Promise((resolve, reject) => {
      this.pending.set(id, { resolve, reject });
      this.worker.postMessage({ id, request });
    });
  }
  terminate() {
    this.worker.terminate();
  }
}
