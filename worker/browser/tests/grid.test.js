// Tests real browsers against a real grid. With only one native worker, a quorum of two requires
// the tab's outputs and work counts to match that worker's.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { request } from "node:http";
import { BROWSERS, launch } from "./browsers.js";
import { Grid } from "./grid.js";
import { LONG, RUNTIMES, SHORT, compileWasiProbe, execute, test } from "./harness.js";
import { firstStep, openPage, startComputing, waitFor, waitForState } from "./page.js";

const { REPOSITORY, MANYHANDS_RUNTIMES, SCREENSHOTS } = process.env;
const RUNTIME_BYTES_MAX = 950_000;

/** Throws and catches, and writes an output that is uploaded in several parts. */
const THROWER = `#include <cstdio>
#include <stdexcept>
int main() {
    for (int i = 0; i < 300000; i++) {
        try { if (i % 1000 == 0) throw std::runtime_error("caught"); std::printf("%d\\n", i * 7); }
        catch (const std::exception &error) { std::puts(error.what()); }
    }
}`;

/** Four threads that need a 64-bit `long`, and whose sum does not depend on their order. */
const THREADS = `#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned long total;
static _Thread_local unsigned long state;
static void *work(void *seed) {
    state = (unsigned long)seed;
    for (int round = 0; round < 5000; round++) {
        for (int i = 0; i < 5000; i++) state = (state ^ state >> 31) * 6364136223846793005 + 1;
        pthread_mutex_lock(&lock), total += state, pthread_mutex_unlock(&lock);
    }
    return NULL;
}
int main(int count, char **values) {
    pthread_t threads[4];
    for (long i = 0; i < 4; i++) pthread_create(threads + i, 0, work, (void *)atol(values[1]) + i);
    for (int i = 0; i < 4; i++) pthread_join(threads[i], NULL);
    printf("%lu\\n", total);
}`;

const PYTHON = `import sys, manyhands
with manyhands.Grid(profile=sys.argv[1], quorum=2, progress=False) as grid:
    print(list(grid.map(lambda n: sum(k * k for k in range(n)), [10, 100, 1000])))`;

async function setUp(t, browserName, options) {
  const [grid, browser] = await Promise.all([Grid.start(options), launch(browserName)]);
  t.after(() => browser.close().finally(() => grid.stop()));
  return [grid, browser];
}

let thrower;

/** Writes `a.wasm`. The program is compiled only once. */
async function writeThrower(grid) {
  const path = `${grid.folder}/a.wasm`;
  if (thrower) return grid.write("a.wasm", thrower);
  await grid.run("c++", "-O1", grid.write("a.cc", THROWER), "-o", path);
  thrower = readFileSync(path);
}

async function screenshot(page, name) {
  if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${name}.png`, fullPage: true });
}

/** Whether the tab's saved spool contains a checkpoint, which is field 3 of `Rows`. */
async function hasCheckpoint() {
  const done = (req) => new Promise((resolve) => (req.onsuccess = () => resolve(req.result)));
  const database = await done(indexedDB.open("manyhands"));
  const rows = await done(database.transaction("state").objectStore("state").get("spool"));
  database.close();
  for (let pos = 0; pos < rows?.length; ) {
    if (rows[pos++] >> 3 === 3) return true;
    let length = 0;
    for (let shift = 0, more = true; more; shift += 7) {
      [length, more] = [length | ((rows[pos] & 127) << shift), rows[pos++] > 127];
    }
    pos += length;
  }
  return false;
}

async function formQuorum(t, browserName, runtime) {
  const [grid, browser] = await setUp(t, browserName, { runtime });
  await grid.addWorker();
  const page = await openPage(browser, grid);
  await page.click("#start");
  const jobs = [
    await grid.mersenne([521, 523, 4423]),
    await grid.submit(`${REPOSITORY}/examples/dedoppler/job.toml`),
  ];
  await Promise.all([writeThrower(grid), compileWasiProbe(grid.folder)]);
  jobs.push(
    await grid.submit(grid.write("a.toml", 'name = "a"\nmodule = "a.wasm"\n[quorum]\nsize = 2')),
    // Unlike the corpus, this job has a guest environment: devices, links and file times.
    await grid.submit(grid.write("wasi.toml", `name = "wasi"\nmodule = "wasi.wasm"\nseed = 7
      args = ["{n}"]\nenv.N = "{n}"\nquorum.size = 2\naxis = [{ name = "n", values = [1, 2] }]`)),
  );
  for (const job of jobs) await grid.run("watch", job);
  await waitFor(page, () => document.querySelector("#verified").textContent === "12");
  if (runtime === "built") assert.ok(grid.proxy.served > 0, "the tab ran the committed runtime");

  const skip = LONG.skip || (!MANYHANDS_RUNTIMES && "MANYHANDS_RUNTIMES is not set");
  await t.test("a Python call", { skip }, async () => {
    const env = { ...process.env, PYTHONPATH: `${REPOSITORY}/python` };
    const args = [grid.write("call.py", PYTHON), grid.profile];
    const printed = await execute("python3", args, { env, timeout: 600_000 });
    assert.equal(printed, "[285, 328350, 332833500]\n");
  });
}

// The short run has each browser and each runtime once.
for (const name of BROWSERS) {
  for (const runtime of Object.keys(RUNTIMES)) {
    const isShort = SHORT && (name === "chromium") === (runtime === "committed");
    const title = `${name} with the ${runtime} runtime and a native worker form a quorum`;
    test(title, isShort ? {} : LONG, (t) => formQuorum(t, name, runtime));
  }
}

test("a unit survives a closed tab, a pause and a coordinator's crash", LONG, async (t) => {
  const [grid, browser] = await setUp(t, "chromium");
  const job = await grid.mersenne([86243]);
  let page = await openPage(browser, grid);
  await screenshot(page, "ready");
  assert.match(await page.$eval("main", (el) => el.textContent), /mersenne-86243for <b>Number/);
  assert.deepEqual(await page.evaluate(() => indexedDB.databases()), []);
  const clickedAt = performance.now();
  await startComputing(page);
  console.log(`figure click_to_computing ${Math.round(performance.now() - clickedAt)} ms`);
  assert.equal(await firstStep(page), 0);

  const other = await openPage(browser, grid);
  await other.click("#start");
  await waitForState(other, "taken");
  await other.close();
  await waitFor(page, hasCheckpoint);
  await screenshot(page, "computing");
  await page.close();

  page = await openPage(browser, grid);
  await waitFor(page, async () => (await navigator.locks.query()).held.length === 0);
  await startComputing(page);
  const afterClose = await firstStep(page);
  assert.ok(afterClose > 0);
  await page.click("#pause");
  await waitForState(page, "paused");
  await screenshot(page, "paused");
  await startComputing(page);
  assert.ok((await firstStep(page)) > afterClose);
  await page.setViewport({ width: 360, height: 740 });
  await screenshot(page, "phone");

  await grid.restart();
  await grid.addWorker();
  await grid.run("watch", job);
  await waitFor(page, () => document.querySelector("#verified").textContent === "1");
});

test("a 64-bit job with threads survives a killed worker, with native results", async (t) => {
  const [grid, browser] = await setUp(t, "chromium");
  const [source, native] = [grid.write("a.c", THREADS), `${grid.folder}/native`];
  await execute("cc", ["-O2", "-pthread", source, "-o", native]);
  await grid.run("cc", "-pthread", source, "-o", `${grid.folder}/a.wasm`);
  const seeds = [1, 2, 3, 4, 5, 6].map((it) => it * 2 ** 40);
  const job = await grid.submit(grid.write("a.toml", `name = "a"\nmodule = "a.wasm"
    args = ["{seed}"]\nquorum.size = 2\n[[axis]]\nname = "seed"\nvalues = [${seeds}]`));
  await grid.addWorker();
  const page = await openPage(browser, grid);
  await page.click("#start");
  await waitFor(page, () => Number(document.querySelector("#verified").textContent) > 0);
  await grid.restartWorker();
  await grid.run("watch", job);
  await grid.run("fetch", job, "--to", `${grid.folder}/results`);
  for (const [unit, seed] of seeds.entries()) {
    const stdout = await execute(native, [String(seed)]);
    assert.equal(readFileSync(`${grid.folder}/results/${unit}-stdout`, "utf8"), stdout);
  }
});

test("a tab behind nginx runs a workflow, and skips jobs closed to browsers", async (t) => {
  const grid = await Grid.start({ runtime: "committed" });
  const browser = await launch("chromium", { acceptInsecureCerts: true });
  t.after(() => browser.close().finally(() => grid.stop()));
  await grid.addNginx();
  await grid.addWorker();
  await writeThrower(grid);
  const workflow = (name, keys) => grid.submit(grid.write("a.toml", `name = "${name}"
    module = "a.wasm"\n[[stage]]\nname = "first"\n${keys}
    [[stage]]\nname = "second"\nstdin = { stage = "first", output = "stdout" }`));
  await workflow("closed", "browsers = false");
  const page = await openPage(browser, grid);
  await page.click("#start");
  await grid.run("watch", await workflow("open", ""));
  await waitFor(page, () => document.querySelector("#verified").textContent === "2");
  assert.match(await grid.run("why", "job", "1"), /waiting for (another|more) volunteer/);
  await page.reload();
  assert.doesNotMatch(await page.$eval("main", (el) => el.textContent), /closed\//);
});

test("a tab pauses on battery, and ignores synthetic clicks", async (t) => {
  const [grid, browser] = await setUp(t, "chromium", { browsers: "independent" });
  await grid.mersenne([216091], 1);
  const page = await openPage(browser, grid);
  await page.evaluate(() => {
    self.battery = Object.assign(new EventTarget(), { charging: true, queries: 0 });
    navigator.getBattery = async () => (self.battery.queries++, self.battery);
    document.querySelector("#start").click();
  });
  assert.equal(await page.evaluate(() => self.battery.queries), 0);
  await startComputing(page);
  for (const [charging, state] of [[false, "battery"], [true, "computing"]]) {
    await page.evaluate((charging) => {
      Object.assign(self.battery, { charging }).dispatchEvent(new Event("chargingchange"));
    }, charging);
    await waitForState(page, state);
  }
});

test("only the site's own page connects, and only if the operator allows it", async (t) => {
  const status = async (grid, origin) => {
    const key = { "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==", "sec-websocket-version": 13 };
    const headers = { origin, connection: "upgrade", upgrade: "websocket", ...key };
    const upgrade = request(`${grid.site}/compute/socket`, { headers }).end();
    const [response] = await Promise.race([once(upgrade, "response"), once(upgrade, "upgrade")]);
    response.socket.destroy();
    return response.statusCode;
  };
  const start = (browsers) => Grid.start({ browsers, runtime: "committed" });
  const [on, off] = [await start("anonymous"), await start("off")];
  t.after(() => Promise.all([on.stop(), off.stop()]));
  assert.equal(await status(on, on.site), 101);
  assert.equal(await status(on, "https://other.example"), 403);
  assert.equal(await status(off, off.site), 404);
  const page = await fetch(`${on.site}/compute`);
  assert.match(page.headers.get("content-security-policy"), /frame-ancestors 'none'/);
  const [link, served] = (await page.text()).match(/(\/compute\/\w+\/)licences\.txt/);
  const notices = await fetch(`${on.site}${link}`);
  assert.match(notices.headers.get("content-type"), /^text\/plain/);
  assert.match(await notices.text(), /^ {2}curve25519-dalek .*^ {2}zstd-sys /ms);
  const runtime = await (await fetch(`${on.site}${served}runtime.wasm.gz`)).arrayBuffer();
  assert.ok(WebAssembly.validate(runtime) && statSync(RUNTIMES.committed).size < RUNTIME_BYTES_MAX);
  // Only the optimised build is this small.
  if (process.env.OPTIMISED) assert.ok(statSync(RUNTIMES.built).size < RUNTIME_BYTES_MAX);
});
