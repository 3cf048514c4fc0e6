// The engine in a thread of its own, so that the page never waits for it. What it needs of a system
// it gets here: a clock, and somebody who hears how far a search is.

const text = new TextDecoder();
let engine = null;
const memory = () => new DataView(engine.memory.buffer);
const bytes = (at, length) => new Uint8Array(engine.memory.buffer, at, length);

const BAD_FILE = 8;  // what WASI answers about a file that nobody has opened
const host = {
  clock_time_get(clock, precision, at) {
    memory().setBigUint64(at, BigInt(Math.round(performance.now() * 1e6)), true);
    return 0;
  },
  fd_write(file, parts, count, written) {
    let said = "", length = 0;
    for (let i = 0; i < count; ++i) {
      const size = memory().getUint32(parts + 8 * i + 4, true);
      said += text.decode(bytes(memory().getUint32(parts + 8 * i, true), size));
      length += size;
    }
    memory().setUint32(written, length, true);
    postMessage({ progress: said.replace(/\r|\x1b\[\w/g, "") });
    return 0;
  },
  // Standard error is a terminal: there the engine tells its progress.
  fd_fdstat_get(file, at) {
    bytes(at, 24).fill(0);
    memory().setUint8(at, file === 2 ? 2 : 4);
    return 0;
  },
  random_get(at, length) { bytes(at, length).fill(0); return 0; },
  environ_sizes_get(count, size) {
    memory().setUint32(count, 0, true);
    memory().setUint32(size, 0, true);
    return 0;
  },
  environ_get: () => 0,
  proc_exit(status) { throw new Error(`the engine has ended with status ${status}`); },
};

async function start(module) {
  const wanted = {};
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    wanted[from] = wanted[from] || {};
    wanted[from][name] = host[name] || (() => BAD_FILE);
  }
  engine = (await WebAssembly.instantiate(module, wanted)).exports;
  engine._initialize();
}

function answer(question) {
  const asked = new TextEncoder().encode(JSON.stringify(question));
  const at = engine.request(asked.length);
  bytes(at, asked.length).set(asked);
  const length = engine.answer();
  return JSON.parse(text.decode(bytes(engine.answered(), length)));
}

let started = null;
onmessage = async ({ data }) => {
  if (data.module) {
    started = start(data.module);
    return;
  }
  try {
    await started;
    postMessage({ number: data.number, told: answer(data.question) });
  } catch (error) {  // of the engine itself, which cannot go on
    postMessage({ number: data.number, told: { error: { text: String(error), line: 0 } } });
  }
};
