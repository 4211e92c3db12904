// Checks that browsers produce the same outputs, errors, work counts and state hashes as wasmtime.
// Each seed generates three modules: a plain one, one with exceptions, and one of tuned idioms.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { BROWSERS, runCases } from "./browsers.js";
import { LONG, RUNTIMES, compileWasiProbe, execute, test } from "./harness.js";

const SAMPLE_SEEDS = 20;
const ALL_SEEDS = 700;
const WHOLE = { ...LONG, timeout: 3 * LONG.timeout };
const ADVICE = "If only the committed runtime differs, so do released workers: see README.md.";

function newFolder(t) {
  const folder = mkdtempSync(`${tmpdir()}/manyhands-cases-`);
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Writes the cases that these arguments select, with wasmtime's results. Returns their folder. */
async function writeCases(t, ...selection) {
  const folder = newFolder(t);
  const options = { signal: t.signal, timeout: LONG.timeout };
  await execute(process.env.TWIN, ["browser", "--to", folder, ...selection], options);
  return folder;
}

const writeWasiCase = async (t) => writeCases(t, await compileWasiProbe(newFolder(t)));

/** Returns a function that counts the equal cases whose names start with a prefix. */
async function compare(t, browser, runtime, folders) {
  const results = await runCases(browser, RUNTIMES[runtime], folders, t.signal);
  // A trap that the browser does not identify exactly is a host error, which casts no vote.
  const mayAbstain = ({ native, topic }) => native === "trap" && topic === "failed";
  const wrong = results.filter((r) => !r.isEqual && !mayAbstain(r));
  const count = (prefix) => results.filter((r) => r.isEqual && r.name.startsWith(prefix)).length;
  const abstained = results.filter(mayAbstain).length;
  t.diagnostic(`${count("")} cases were equal, and ${abstained} traps were host errors`);
  const examples = JSON.stringify(wrong.slice(0, 10), null, 2);
  assert.equal(wrong.length, 0, `${wrong.length} differ. ${ADVICE}\n${examples}`);
  assert.equal(results.find((r) => r.name === "wasi").native, "success");
  assert.ok(count("programs/") > 15);
  return count;
}

test("the committed runtime agrees with today's sandbox on a sample", async (t) => {
  const floats = ["floats/f32.min/", "floats/f64x2.add/"];
  const folders = [await writeWasiCase(t)];
  for (const prefix of ["programs/", ...floats, "smith/", "throwing/", "idioms/"]) {
    folders.push(await writeCases(t, "--only", prefix, "--seeds", `0..${SAMPLE_SEEDS}`));
  }
  const count = await compare(t, "chromium", "committed", folders);
  assert.equal(count("idioms/"), SAMPLE_SEEDS);
  assert.ok(count("smith/") + count("throwing/") >= SAMPLE_SEEDS && count("floats/") > 10);
});

test("the programs, the float corpus and generated modules", WHOLE, async (t) => {
  const folders = [await writeWasiCase(t), await writeCases(t, "--seeds", `0..${ALL_SEEDS}`)];
  // Firefox's engine is checked with today's sources, and the committed runtime's logic once.
  const pairs = [...BROWSERS.map((browser) => [browser, "built"]), ["chromium", "committed"]];
  for (const [browser, runtime] of pairs) {
    await t.test(`the ${runtime} runtime agrees in ${browser}`, async (t) => {
      const count = await compare(t, browser, runtime, folders);
      assert.equal(count("idioms/"), ALL_SEEDS);
      assert.ok(count("smith/") + count("throwing/") >= 1000 && count("floats/") > 3000);
    });
  }
});
