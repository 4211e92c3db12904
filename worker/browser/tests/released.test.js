// Checks that a tab's IndexedDB from an earlier release keeps its key and checkpoint in this one.
//
// If RELEASE is set, this writes that release's fixture instead, using the binary in MANYHANDS.

import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { launch } from "./browsers.js";
import { Grid } from "./grid.js";
import { test } from "./harness.js";
import { firstStep, openPage, startComputing, waitFor, waitForState } from "./page.js";

const { RELEASE, REPOSITORY } = process.env;
const RELEASED = `${REPOSITORY}/client/tests/released`;

/** Returns the database's version and each store's entries. Byte arrays become `{ base64 }`. */
async function exportDatabase() {
  const done = (req) => new Promise((resolve) => (req.onsuccess = () => resolve(req.result)));
  const database = await done(indexedDB.open("manyhands"));
  const encode = (value) => (value instanceof Uint8Array ? { base64: value.toBase64() } : value);
  const stores = {};
  for (const name of database.objectStoreNames) {
    const store = database.transaction(name).objectStore(name);
    const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(done));
    stores[name] = Object.fromEntries(keys.map((key, i) => [key, encode(values[i])]));
  }
  database.close();
  return { version: database.version, stores };
}

async function importDatabase({ version, stores }) {
  const request = indexedDB.open("manyhands", version);
  request.onupgradeneeded = () => {
    for (const [name, entries] of Object.entries(stores)) {
      const store = request.result.createObjectStore(name);
      for (const [key, value] of Object.entries(entries)) {
        store.put("base64" in value ? Uint8Array.fromBase64(value.base64) : value, key);
      }
    }
  };
  await new Promise((resolve) => (request.onsuccess = resolve));
  request.result.close();
}

async function setUp(t, data) {
  // A fixture comes from the runtime that its release ships.
  const starting = Grid.start({ data, runtime: RELEASE ? "committed" : "built" });
  const [grid, browser] = await Promise.all([starting, launch("chromium")]);
  t.after(() => browser.close().finally(() => grid.stop()));
  return [grid, await openPage(browser, grid)];
}

async function writeFixture(t) {
  const [fixture, [grid, page]] = [`${RELEASED}/${RELEASE}/tab`, await setUp(t)];
  assert.ok(!existsSync(fixture), "a release's fixture must not be overwritten");
  grid.write("steps.txt", "x".repeat(400));
  await grid.submit(grid.write("job.toml", `name = "steps"\nstdin.file = "steps.txt"
    module = "${RELEASED}/${RELEASE}/steps.wasm"\nmemory = "1 MiB"\nquorum.size = 2`));
  await startComputing(page);
  await waitFor(page, () => document.querySelector("#slots progress")?.value > 0);
  await page.click("#pause");
  await waitForState(page, "paused");
  const storage = await page.evaluate(exportDatabase);
  await grid.stopCoordinator();
  const filter = (path) => basename(path) !== "lock" && !path.endsWith("-shm");
  cpSync(`${grid.folder}/data`, `${fixture}/coordinator`, { recursive: true, filter });
  writeFileSync(`${fixture}/storage.json`, `${JSON.stringify(storage, null, 2)}\n`);
}

async function resume(t, fixture) {
  const [grid, page] = await setUp(t, `${fixture}/coordinator`);
  await page.evaluate(importDatabase, JSON.parse(readFileSync(`${fixture}/storage.json`, "utf8")));
  await startComputing(page);
  assert.ok((await firstStep(page)) > 0, "the unit restarted");
  // The quorum needs equal results of the tab and a native worker.
  await grid.addWorker();
  await waitFor(page, () => document.querySelector("#verified").textContent === "1");
  const hosts = JSON.parse(await grid.run("hosts", "--json", "--data", `${grid.folder}/data`));
  assert.equal(hosts.length, 2, "the tab has a new identity");
}

if (RELEASE) {
  test(`writes the fixture of ${RELEASE}`, writeFixture);
} else {
  const releases = readdirSync(RELEASED).filter((name) => existsSync(`${RELEASED}/${name}/tab`));
  assert.ok(releases.length > 0, "no release has a tab fixture");
  for (const release of releases) {
    test(`a tab of ${release} resumes its unit`, (t) => resume(t, `${RELEASED}/${release}/tab`));
  }
}
