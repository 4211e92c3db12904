// Tests a volunteer's account, computers and pages in Chromium. Under `deploy/cluster/check.sh`,
// the coordinator uses PostgreSQL. SCREENSHOTS names a folder for pictures of the pages.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import axe from "axe-core";
import { launch } from "./browsers.js";
import { Grid } from "./grid.js";
import { execute, test } from "./harness.js";
import { openPage, waitFor } from "./page.js";

const { MANYHANDS_TEST_POSTGRES: POSTGRES, REPOSITORY, SCREENSHOTS } = process.env;
const [PHONE, DESKTOP] = [{ width: 375, height: 740 }, { width: 1200, height: 800 }];

async function databaseFlags() {
  if (!POSTGRES) return [];
  const name = `volunteer_${process.hrtime.bigint()}`;
  await execute("psql", [`${POSTGRES}/postgres`, "-Xqc", `create database ${name}`]);
  const certificate = process.env.MANYHANDS_TEST_POSTGRES_CERTIFICATE;
  return ["--database", `${POSTGRES}/${name}?sslmode=verify-full&sslrootcert=${certificate}`];
}

/** A grid whose site offers an invite, with another volunteer's worker to confirm results. */
async function setUp(t) {
  const starting = Grid.start({ flags: await databaseFlags() });
  const [grid, browser] = await Promise.all([starting, launch("chromium")]);
  t.after(() => browser.close().finally(() => grid.stop()));
  const invite = await grid.invite("worker", "--uses", "100", "--expires", "never");
  grid.write("grid.toml", `${readFileSync(`${grid.folder}/grid.toml`)}\ninvite = "${invite}"`);
  await grid.restart();
  await grid.addWorker();
  return [grid, browser, invite];
}

/** A page in a browser profile of its own. */
const newDevice = async (browser) => (await browser.createBrowserContext()).newPage();
const follow = (page, css) => Promise.all([page.waitForNavigation(), page.click(css)]);
const text = (page, css) => page.$eval(css, (element) => element.textContent);
const waitForText = (page, css, part) =>
  waitFor(page, (css, part) => document.querySelector(css)?.textContent.includes(part), css, part);
const json = async (grid, path) => (await fetch(`${grid.site}${path}`)).json();

async function signIn(page, link) {
  await page.goto(link);
  await follow(page, "main button");
  return page;
}

const signInWith = async (grid, page, worker) =>
  signIn(page, (await grid.command(worker, "site")).split("\n")[0]);

async function createSecret(grid, page, kind) {
  await page.goto(`${grid.site}/me/account`);
  await follow(page, `button[value=${kind}]`);
  return text(page, "#secret code");
}

async function saveProfile(grid, page, name, team) {
  await page.goto(`${grid.site}/me`);
  await page.locator("form:has([name=team]) [name=name]").fill(name);
  await page.locator("[name=team]").fill(team);
  await follow(page, "button[value=both]");
}

async function hosts(grid) {
  return JSON.parse(await grid.run("hosts", "--json", "--data", `${grid.folder}/data`));
}

/** Waits until the statistics give the only named volunteer the credit of these hosts. */
async function assertCredit(grid, page, isOwn) {
  const micro = (await hosts(grid)).filter(isOwn).reduce((sum, it) => sum + it.credit_micro, 0);
  assert.ok(micro > 0);
  // The totals follow the ledger in the background.
  const isWhole = async (micro) => {
    const response = await fetch("/stats/user.json");
    const users = response.ok ? await response.json() : [];
    return users.length === 1 && Math.round(users[0].total_credit * 1e6) === micro;
  };
  await page.waitForFunction(isWhole, { polling: 500, timeout: 60_000 }, micro);
  const ledger = `${grid.folder}/ledger-${process.hrtime.bigint()}.jsonl`;
  await grid.run("ledger", "export", ledger);
  await grid.run("ledger", "verify", ledger);
}

/** Checks accessibility and overflow, in light and dark mode, on a desktop and a phone. */
async function checkAppearance(page, name) {
  await page.bringToFront();
  await page.evaluate(axe.source);
  for (const [value, viewport] of ["light", "dark"].flatMap((it) => [[it, DESKTOP], [it, PHONE]])) {
    // Without transitions, which would be measured halfway.
    const still = { name: "prefers-reduced-motion", value: "reduce" };
    await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value }, still]);
    await page.setViewport(viewport);
    const label = `${name}-${value}-${viewport.width}`;
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${label}.png`, fullPage: true });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map((it) => it.html)}`);
    assert.deepEqual(found, [], label);
    const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.ok(overflow <= 0, `${label} overflows`);
  }
}

test("a volunteer goes from a tab to two computers, loses all, and recovers", async (t) => {
  const [grid, browser] = await setUp(t);
  const tab = await openPage(browser, grid);
  await tab.click("#start");
  await grid.run("watch", await grid.mersenne([521, 607]));
  await tab.waitForSelector("#keep:not([hidden])");
  // The offer stands without computing.
  await tab.reload();
  await tab.locator("#keep button").click();
  const login = await browser.waitForTarget((target) => target.url().includes("/login/"));
  const page = await login.page();
  await page.waitForSelector("main button");
  await tab.close();
  await follow(page, "main button");
  await saveProfile(grid, page, "Ada", "");

  for (const name of ["desktop", "laptop"]) {
    await grid.join(name, await createSecret(grid, page, "link"));
  }
  await checkAppearance(page, "add-computer");
  const code = await createSecret(grid, page, "recovery");
  await grid.restart();
  await grid.run("watch", await grid.mersenne([1279, 2203, 2281, 3217]));

  await signInWith(grid, page, "desktop");
  const phone = await signIn(await newDevice(browser), await createSecret(grid, page, "phone"));
  await phone.setViewport(PHONE);
  assert.equal(await phone.$("button[value=pause]"), null, "no computer has consented");
  await grid.command("laptop", "remote", "on");
  await phone.waitForSelector("button[value=pause]");
  await follow(phone, "button[value=pause]");
  await phone.waitForSelector("button[value=resume]");
  assert.match(await grid.command("laptop", "status"), /^paused/);
  await checkAppearance(phone, "computers");
  await follow(phone, "button[value=resume]");
  await phone.waitForSelector("button[value=pause]");
  await grid.command("laptop", "pause");
  await waitForText(phone, ".computers", "on the computer itself");
  assert.equal(await phone.$("button[value=resume]"), null, "a local pause is a local limit");

  await Promise.all([page.close(), grid.destroy("desktop"), grid.destroy("laptop")]);
  const fresh = await newDevice(browser);
  await fresh.goto(`${grid.site}/login`);
  await fresh.type("[name=code]", code);
  await follow(fresh, "button[value=recover]");
  assert.match(await text(fresh, "h1"), /Ada/);
  await grid.join("new", code);
  await grid.run("watch", await grid.mersenne([4253]));
  const all = await hosts(grid);
  const owner = all.find((host) => host.nickname === "new").volunteer;
  assert.equal(all.filter((host) => host.volunteer === owner).length, 4);
  await assertCredit(grid, fresh, (host) => host.volunteer === owner);

  await signInWith(grid, phone, "new");
  await phone.goto(`${grid.site}/me/account`);
  await phone.type("[name=recovery]", code);
  await follow(phone, "button[value=revoke-recovery]");
  await fresh.goto(`${grid.site}/me`);
  assert.doesNotMatch(await text(fresh, "h1"), /Ada/, "the code's session has ended");
});

test("two accounts merge, and the statistics have only what is public", async (t) => {
  const [grid, browser, invite] = await setUp(t);
  const [names, pages, NAME] = [["desktop", "laptop"], [], "Zoë <b>& Co"];
  for (const name of names) {
    await grid.join(name, invite);
    pages.push(await signInWith(grid, await newDevice(browser), name));
  }
  const [desktop, laptop] = pages;
  await grid.run("watch", await grid.mersenne([521, 607, 1279], 3));
  assert.deepEqual(await json(grid, "/stats/user.json"), []);
  await saveProfile(grid, desktop, NAME, "Zürich");
  await saveProfile(grid, laptop, NAME, "Zürich".normalize("NFD"));
  // A team is exported once the totals, which follow the ledger in the background, have its credit.
  const hasTeam = async () => (await (await fetch("/stats/team.json")).json()).length > 0;
  await laptop.waitForFunction(hasTeam, { polling: 500, timeout: 60_000 });
  assert.deepEqual((await json(grid, "/stats/team.json")).map((team) => team.nusers), [2]);

  const link = await createSecret(grid, desktop, "link");
  await grid.rejoin("laptop", link, "already has its own account");
  await follow(laptop, "a[href$='#merge']");
  await checkAppearance(laptop, "account");
  await laptop.type("[name=code]", ` ${link} `);
  await follow(laptop, "button[value=check]");
  await follow(laptop, "button[value=merge]");
  await grid.restart();
  await assertCredit(grid, laptop, (host) => names.includes(host.nickname));

  assert.deepEqual(await json(grid, "/stats/host.json"), []);
  await signInWith(grid, laptop, "laptop");
  await laptop.click(".computers summary");
  await laptop.click("[name=listed]");
  await follow(laptop, "button[value=rename]");
  const table = async (name, field) => {
    const xml = gunzipSync(await (await fetch(`${grid.site}/stats/${name}.gz`)).arrayBuffer());
    assert.doesNotMatch(String(xml), /desktop|laptop|127\.0/);
    return laptop.evaluate((xml, css) => {
      const found = new DOMParser().parseFromString(xml, "text/xml").querySelectorAll(css);
      return [...found].map((element) => element.textContent);
    }, String(xml), `${name}s > ${name} > ${field}`);
  };
  assert.deepEqual(await table("user", "name"), [NAME]);
  assert.deepEqual(await table("user", "teamid"), await table("team", "id"));
  assert.deepEqual(await table("host", "userid"), await table("user", "id"));

  const removeDesktop = async (page) => {
    await page.click(".computers summary");
    await page.click("[name=sure]");
    await follow(page, "button[value=remove]");
  };
  await removeDesktop(laptop);
  assert.match(await text(laptop, ".computers > li"), /Removed/);
  await checkAppearance(laptop, "removed");
  await signInWith(grid, desktop, "desktop");
  await follow(desktop, "button[value=undo]");
  assert.doesNotMatch(await text(desktop, ".computers > li"), /Removed/);
  // Only a computer that removes itself is erased at once.
  await removeDesktop(desktop);
  await laptop.reload();
  assert.equal((await laptop.$$(".computers > li")).length, 1);
  assert.deepEqual(await json(grid, "/stats/host.json"), []);
});

test("the site, the tab and the worker's page show the science", async (t) => {
  const [grid, browser, invite] = await setUp(t);
  const TITLE = "How the <villin> headpiece folds";
  const job = await grid.submit(grid.write("fold.toml", `name = "fold"\ndescription = "unpublished"
    module = "${REPOSITORY}/tasks/wasm/fold.wasm"\noutputs = ["state.txt"]\nquorum.size = 3
    args = ["start", "villin.txt", "100000000000", "0.94", "1"]
    input = [{ file = "${REPOSITORY}/tasks/fold/villin.txt" }]
    [public]\ntitle = "${TITLE}"\nlink = "https://example.org/villin"
    summary = "A small protein folds and unfolds, to find the temperature at which it melts."
    picture = "${REPOSITORY}/examples/fold/protein.png"`));
  await grid.run("worker", "pause", "--data", `${grid.folder}/worker`);
  const page = await newDevice(browser);
  for (const path of ["/", `/jobs/${job}`]) {
    await page.goto(`${grid.site}${path}`);
    const shown = await text(page, "main");
    assert.ok(shown.includes(TITLE) && !shown.includes("unpublished"), shown);
    await waitFor(page, () => document.querySelector("main img").naturalWidth === 192);
  }
  await checkAppearance(page, "job");
  await page.goto(`${grid.site}/compute`);
  await page.locator("#start").click();
  await page.waitForSelector("#preview:not([hidden])");
  await waitForText(page, "main", TITLE);
  await checkAppearance(page, "tab");

  await page.goto("about:blank");
  await grid.join("attic", invite);
  const address = await grid.command("attic", "page");
  await page.goto(address);
  await page.waitForSelector("#preview:not([hidden])");
  await waitForText(page, "#science-title", TITLE);
  assert.match(await text(page, "#headline"), /^Computing/);
  assert.match(await grid.command("attic", "status"), /^Computing 1 unit for Primes[^]*<villin>/);
  await checkAppearance(page, "worker");
  await page.click("#advanced > summary");
  await checkAppearance(page, "worker-advanced");
  const listed = JSON.parse(await grid.run("jobs", "--json"));
  assert.ok(listed[0].replicas_leased > 0);

  await grid.command("attic", "remote", "on");
  await signInWith(grid, page, "attic");
  await page.waitForSelector("button[value=pause]");
  await page.click(".computers summary");
  await follow(page, "button[value=finish]");
  await waitForText(page, ".computers", "Finishing");
  await follow(page, "button[value=resume]");
  await waitForText(page, ".computers", "Computing");

  await (await page.createCDPSession()).send("Network.setUserAgentOverride",
    { userAgent: "test", acceptLanguage: "de-AT" });
  await page.goto(address);
  await page.click("[data-wish=pause]");
  await waitForText(page, "#headline", "Pausiert: Sie haben den Worker angehalten");
});
