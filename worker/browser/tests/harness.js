// Node's `test` and `execFile` with timeouts, and the runtimes under test.

import { execFile } from "node:child_process";
import { test as nodeTest } from "node:test";
import { promisify } from "node:util";

/** Whether this is `check.sh --short`. */
export const SHORT = Boolean(process.env.SHORT);
const TIMEOUT_MS = 300_000;
const CLEANUP_MS = 60_000;
/** The options of a test that `check.sh --short` skips. */
export const LONG = { skip: SHORT && "long: run .ci/full browsers", timeout: 1_800_000 };

/** The runtime that `build.sh` has built from today's sources, and the one in the binary. */
export const RUNTIMES = { built: process.env.RUNTIME, committed: "web/runtime.wasm.gz" };

let watchdog;

/** Node's timeout covers neither `t.after`, nor a server that keeps the process from ending. */
function restartWatchdog(name, ms) {
  const fail = () => {
    console.error(`the cleanup of "${name}" has timed out`);
    process.exit(1);
  };
  clearTimeout(watchdog);
  watchdog = setTimeout(fail, ms).unref();
}

/** Takes a name, optional options, and a function. Subtests inherit the timeout. */
export function test(name, ...rest) {
  const body = rest.pop();
  const options = { timeout: TIMEOUT_MS, ...rest[0] };
  return nodeTest(name, options, (t) => {
    restartWatchdog(name, options.timeout + CLEANUP_MS);
    return body(t);
  });
}

/** Runs a program, and returns its standard output. */
export async function execute(program, args, options = {}) {
  const { stdout } = await promisify(execFile)(program, args, { timeout: TIMEOUT_MS, ...options });
  return stdout;
}

/** Compiles `wasi.c` into a folder, and returns the module's path. */
export async function compileWasiProbe(folder) {
  const path = `${folder}/wasi.wasm`;
  await execute("clang-22", ["--target=wasm32-wasi", "-O1", "-s", "tests/wasi.c", "-o", path]);
  return path;
}
