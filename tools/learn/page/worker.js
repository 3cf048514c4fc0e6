// Runs the WebAssembly engine in a Web Worker so that it does not block the page. Implements the
// few system calls (WASI) that the engine imports. Each returns 0 or an error number.

const decoder = new TextDecoder();
let engine = null;
const memory = () => new DataView(engine.memory.buffer);
const bytes = (pointer, length) => new Uint8Array(engine.memory.buffer, pointer, length);

const EBADF = 8; // returned by all unimplemented WASI calls
const host = {
  clock_time_get(clock, precision, pointer) {
    memory().setBigUint64(pointer, BigInt(Math.round(performance.now() * 1e6)), true);
    return 0;
  },
  fd_write(fd, iovecs, count, written) {
    let output = "",
      length = 0;
    // An iovec is a pointer and a size, each of 32 bits, little-endian.
    for (let i = 0; i < count; ++i) {
      const size = memory().getUint32(iovecs + 8 * i + 4, true);
      output += decoder.decode(bytes(memory().getUint32(iovecs + 8 * i, true), size));
      length += size;
    }
    memory().setUint32(written, length, true);
    console.warn(output);
    return 0;
  },
  random_get(pointer, length) {
    bytes(pointer, length).fill(0); // constant, so that runs repeat exactly
    return 0;
  },
  environ_sizes_get(count, size) {
    memory().setUint32(count, 0, true);
    memory().setUint32(size, 0, true);
    return 0;
  },
  environ_get: () => 0,
  proc_exit(status) {
    throw new Error(`the engine exited with status ${status}`);
  },
};

async function start(module) {
  const imports = {};
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    imports[from] ??= {};
    imports[from][name] = host[name] || (() => EBADF);
  }
  engine = (await WebAssembly.instantiate(module, imports)).exports;
  engine._initialize();
}

function handleRequest(request) {
  const encoded = new TextEncoder().encode(JSON.stringify(request));
  const pointer = engine.request(encoded.length);
  bytes(pointer, encoded.length).set(encoded);
  const length = engine.handle();
  return JSON.parse(decoder.decode(bytes(engine.response(), length)));
}

let started = null;
onmessage = async ({ data }) => {
  if (data.module) {
    started = start(data.module);
    return;
  }
  try {
    await started;
    postMessage(handleRequest(data.request));
  } catch (error) {
    // The engine trapped or exited and cannot continue.
    postMessage({ error: { text: String(error), line: 0 } });
  }
};
