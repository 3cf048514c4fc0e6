// The engine, as the page speaks to it: questions and promised answers (GameTable in game.h).

import { at } from "./dom.js";

let compiled = null;  // a promise of the module, which all workers share
function engineModule() {
  if (compiled) return compiled;
  const packed = Uint8Array.from(atob(at("engine").textContent), (c) => c.charCodeAt(0));
  at("engine").remove();
  const plain = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  compiled = WebAssembly.compileStreaming(
      new Response(plain, { headers: { "Content-Type": "application/wasm" } }));
  return compiled;
}

export class Engine {
  constructor() {
    const code = new Blob([at("worker").textContent], { type: "text/javascript" });
    this.worker = new Worker(URL.createObjectURL(code));
    this.waiting = new Map();
    this.progress = () => {};
    this.worker.onmessage = ({ data }) => {
      if (data.progress !== undefined) {
        this.progress(data.progress);
        return;
      }
      const { done, fail } = this.waiting.get(data.number);
      this.waiting.delete(data.number);
      if (data.told.error) fail(data.told.error);
      else done(data.told);
    };
    this.ready = engineModule().then((module) => this.worker.postMessage({ module }));
    this.asked = 0;
  }
  // An answer, or a failure {text, line, column}.
  async ask(question) {
    await this.ready;
    const number = ++this.asked;
    return new Promise((done, fail) => {
      this.waiting.set(number, { done, fail });
      this.worker.postMessage({ number, question });
    });
  }
  end() { this.worker.terminate(); }
}
