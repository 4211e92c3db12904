// Measures the kernels' speed in each browser relative to wasmtime, as the best of three rounds.
//
//   RUNTIME=$(worker/browser/build.sh --release) worker/browser/check.sh tests/kernels.js

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { BROWSERS, runCases } from "./browsers.js";
import { RUNTIMES } from "./harness.js";

const KERNELS = ["pi", "lennard-jones", "fft", "sieve", "smith-waterman", "hash", "mandelbrot"];
const modules = KERNELS.map((name) => `${process.env.REPOSITORY}/tasks/wasm/${name}.wasm`);
const folder = mkdtempSync(`${tmpdir()}/manyhands-kernels-`);
execFileSync(process.env.TWIN, ["browser", "--to", folder, ...modules, ...modules, ...modules]);
for (const browser of BROWSERS) {
  const results = await runCases(browser, RUNTIMES.built, [folder]);
  if (!results.every((r) => r.isEqual && r.native === "success")) throw new Error("run failed");
  let product = 1;
  for (const name of KERNELS) {
    const runs = results.filter((r) => r.name === name);
    const best = (key) => Math.min(...runs.map((r) => r[key]));
    const speed = best("nativeMs") / best("ms");
    product *= speed;
    console.log(`figure ${browser}_${name}_over_native ${speed.toFixed(2)} ratio`);
  }
  const mean = product ** (1 / KERNELS.length);
  console.log(`figure ${browser}_over_native ${mean.toFixed(2)} ratio`);
}
rmSync(folder, { recursive: true });
