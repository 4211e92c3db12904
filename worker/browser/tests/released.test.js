// A tab's IndexedDB from an earlier release opens with this one: same key, same checkpoint.
//
// With RELEASE set, this writes that release's fixture instead, with the program in MANYHANDS.

import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { test } from "node:test";
import { launch } from "./browsers.js";
import { Grid } from "./grid.js";
import { compute, firstStep, holds, reaches, visit } from "./page.js";

const { RELEASE, REPOSITORY } = process.env;
const RELEASED = `${REPOSITORY}/client/tests/released`;

/** Returns the database's version and each store's entries. Byte arrays become `{ base64 }`. */
async function exportDatabase() {
  const done = (it) => new Promise((resolve) => (it.onsuccess = () => resolve(it.result)));
  const database = await done(indexedDB.open("manyhands"));
  const encode = (it) => (it instanceof Uint8Array ? { base64: it.toBase64() } : it);
  const stores = {};
  for (const name of database.objectStoreNames) {
    const store = database.transaction(name).objectStore(name);
    const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(done));
    stores[name] = Object.fromEntries(keys.map((key, at) => [key, encode(values[at])]));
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
  const [grid, browser] = await Promise.all([Grid.start("anonymous", data), launch("chromium")]);
  t.after(() => browser.close().finally(() => grid.stop()));
  return [grid, await visit(browser, grid)];
}

async function writeFixture(t) {
  const [fixture, [grid, page]] = [`${RELEASED}/${RELEASE}/tab`, await setUp(t)];
  assert.ok(!existsSync(fixture), "what a release left is never changed");
  grid.write("steps.txt", "x".repeat(400));
  await grid.submit(grid.write("job.toml", `name = "steps"\nstdin.file = "steps.txt"
    module = "${RELEASED}/${RELEASE}/steps.wasm"\nmemory = "1 MiB"\nquorum.size = 2`));
  await compute(page);
  await holds(page, () => document.querySelector("#slots progress")?.value > 0);
  await page.click("#pause");
  await reaches(page, "paused");
  const storage = await page.evaluate(exportDatabase);
  await grid.stopCoordinator();
  const filter = (path) => basename(path) !== "lock" && !path.endsWith("-shm");
  cpSync(`${grid.folder}/data`, `${fixture}/coordinator`, { recursive: true, filter });
  writeFileSync(`${fixture}/storage.json`, `${JSON.stringify(storage, null, 2)}\n`);
}

async function resume(t, fixture) {
  const [grid, page] = await setUp(t, `${fixture}/coordinator`);
  await page.evaluate(importDatabase, JSON.parse(readFileSync(`${fixture}/storage.json`, "utf8")));
  await compute(page);
  assert.ok((await firstStep(page)) > 0, "the unit restarted");
  // The quorum needs equal results of the tab and a native worker.
  await grid.addWorker();
  await holds(page, () => document.querySelector("#verified").textContent === "1");
  const hosts = JSON.parse(await grid.run("hosts", "--json", "--data", `${grid.folder}/data`));
  assert.equal(hosts.length, 2, "the tab has a new identity");
}

if (RELEASE) {
  test(`writes the fixture of ${RELEASE}`, writeFixture);
} else {
  const releases = readdirSync(RELEASED).filter((it) => existsSync(`${RELEASED}/${it}/tab`));
  assert.ok(releases.length > 0, "no release left a tab's storage");
  for (const release of releases) {
    test(`a tab of ${release} resumes its unit`, (t) => resume(t, `${RELEASED}/${release}/tab`));
  }
}
