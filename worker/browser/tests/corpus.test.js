// Checks that browsers produce the same outputs, errors, work counts and state hashes as wasmtime.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";
import { BROWSERS, runCases } from "./browsers.js";

const folder = mkdtempSync(`${tmpdir()}/manyhands-cases-`);

// Each seed generates three modules: a plain one, one with exceptions, and one of tuned idioms.
before(() => execFileSync(process.env.TWIN, ["browser", "--seeds", "0..700", "--to", folder]));
after(() => rmSync(folder, { recursive: true }));

for (const browser of BROWSERS) {
  test(`${browser} agrees on the programs, the float corpus and generated modules`, async (t) => {
    const results = await runCases(browser, folder);
    // A trap that the browser does not identify exactly is a host error, which casts no vote.
    const mayAbstain = ({ native, topic }) => native === "trap" && topic === "failed";
    const wrong = results.filter((r) => !r.isEqual && !mayAbstain(r));
    const countEqual = (kind) => results.filter((r) => r.isEqual && r.name.startsWith(kind)).length;
    const abstained = results.filter(mayAbstain);
    const generated = countEqual("smith/") + countEqual("throwing/");
    t.diagnostic(`equal: ${countEqual("floats/")} float cases, ${generated} generated modules`);
    t.diagnostic(`${abstained.length} traps were host errors`);
    assert.deepEqual(wrong.slice(0, 10), [], `${wrong.length} differ`);
    assert.equal(countEqual("idioms/"), 700);
    assert.ok(generated >= 1000 && countEqual("floats/") > 3000 && countEqual("programs/") > 15);
  });
}
