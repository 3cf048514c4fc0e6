// Checks each scenario with the native program and the WebAssembly module, under a state limit.
// Exit status and output must be identical, including counterexamples and explanations.
//
// Usage: node compare_output.mjs PROGRAM COMMAND_LINE.wasm [--max-states N] [FILE ...]

import { execFile } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { WASI } from "node:wasi";

const self = fileURLToPath(import.meta.url);
const root = path.resolve(path.dirname(self), "../..");

// Runs the command in the module and exits with its status. Exits immediately, because Node 20
// occasionally crashes after a long WebAssembly call returns.
async function runInWasm(engine, command) {
  const wasi = new WASI({ version: "preview1", preopens: { ".": root } });
  const module = await WebAssembly.compile(fs.readFileSync(engine));
  const instance = await WebAssembly.instantiate(
      module, { wasi_snapshot_preview1: wasi.wasiImport });
  wasi.initialize(instance);
  const { memory, request, program } = instance.exports;
  const text = new TextEncoder().encode(command.join("\n"));
  const pointer = request(text.length);
  new Uint8Array(memory.buffer, pointer, text.length).set(text);
  process.exit(program());
}

const [program, engine, ...args] = process.argv.slice(2);
// Each command runs in its own process with --liftoff-only: Node 20 occasionally crashes in
// optimized WebAssembly code. This has not been observed in Chromium.
if (program === "--in-wasm") await runInWasm(engine, args);
const bound = args[0] === "--max-states" ? args.splice(0, 2)[1] : "20000";

// Skips large/ and operations/, whose scenarios need too much memory or time.
function findScenarios(dir) {
  return fs.readdirSync(path.join(root, dir), { withFileTypes: true }).flatMap((entry) => {
    const name = `${dir}/${entry.name}`;
    if (entry.isDirectory())
      return /^(large|operations)$/.test(entry.name) ? [] : findScenarios(name);
    return name.endsWith(".yaml") ? [name] : [];
  }).sort();
}

function run(file, command) {
  return new Promise((resolve) => {
    execFile(file, command, { cwd: root, maxBuffer: 1 << 28 }, (error, stdout, stderr) => {
      resolve({ status: error ? error.code : 0, output: stdout + stderr });
    });
  });
}

function firstDifference(a, b) {
  const [native, wasm] = [a.split("\n"), b.split("\n")];
  const line = native.findIndex((text, i) => text !== wasm[i]);
  return `  native  ${native[line]}\n  wasm    ${wasm[line]}`;
}

// Returns a description of the first difference, or "" if there is none.
async function compare(file, ...options) {
  const command = ["check", file, "--max-states", bound, ...options];
  const expected = await run(path.resolve(program), [...command, "--threads", "1"]);
  const actual = await run(process.execPath, ["--no-warnings", "--liftoff-only", self, "--in-wasm",
                                              path.resolve(engine), ...command]);
  if (expected.status === actual.status && expected.output === actual.output) return "";
  return `${file}: status ${expected.status} and ${actual.status}\n` +
         firstDifference(expected.output, actual.output);
}

const files =
    args.length > 0 ? args : findScenarios("scenarios").concat(["tests/data/no-such-file"]);
const differences = [];
let next = 0;
async function work() {
  while (next < files.length) {
    const index = next++;
    differences[index] = await compare(files[index], "--no-frequency");
  }
}
await Promise.all(os.cpus().map(work));
if (args.length === 0) {
  differences.push(await compare("tests/data/ladder/3-wrong-order-3+3.yaml", "--delays", "0",
                                 "--no-frequency"));
  differences.push(await compare("tests/data/frequency/reshard.yaml", "--crash", "B", "--delays",
                                 "0", "--runs", "10"));
}
const failed = differences.filter((text) => text !== "");
for (const text of failed) console.log(text);
console.log(`${differences.length - failed.length} passed, ${failed.length} failed`);
process.exit(failed.length > 0 ? 1 : 0);
