// Browsers give wasmtime's outputs, errors, work counts and state hashes.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";
import { BROWSERS, runCases } from "./browsers.js";

const folder = mkdtempSync(`${tmpdir()}/manyhands-cases-`);

// Each seed makes two modules, one of them with exceptions.
before(() => execFileSync(process.env.TWIN, ["browser", "--seeds", "0..700", "--to", folder]));
after(() => rmSync(folder, { recursive: true }));

for (const browser of BROWSERS) {
  test(`${browser} agrees on the programs, the float corpus and generated modules`, async (t) => {
    const results = await runCases(browser, folder);
    // A trap that the engine does not name exactly is a host error, and so no vote.
    const mayAbstain = ({ native, topic }) => native === "trap" && topic === "failed";
    const wrong = results.filter((it) => !it.isEqual && !mayAbstain(it));
    const agreed = (kind) => results.filter((it) => it.isEqual && it.name.startsWith(kind)).length;
    const abstained = results.filter(mayAbstain);
    const generated = agreed("") - agreed("floats/") - agreed("programs/");
    t.diagnostic(`equal: ${agreed("floats/")} float cases, ${generated} generated modules`);
    t.diagnostic(`${abstained.length} traps were host errors`);
    assert.deepEqual(wrong.slice(0, 10), [], `${wrong.length} differ`);
    assert.ok(generated >= 1000 && agreed("floats/") > 3000 && agreed("programs/") > 15);
  });
}
